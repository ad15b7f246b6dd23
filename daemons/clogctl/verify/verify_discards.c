/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/verify/verify_discards.h"

#include <inttypes.h>
#include <stdio.h>

#include "daemons/clogctl/cli/propose.h"
#include "daemons/shared/start/node_discards.h"
#include "daemons/shared/start/node_task.h"

#define TASK_MS 10000
/* Not the mirror's UUID: the question must not hold up a change of its legs. */
#define SUBJECT "clogctl-discards"

static uint64_t ask_node(const char *uuid, uint64_t node)
{
	char id[24];
	const char *words[] = {id, uuid};
	struct proposal proposal = {.kind = PROPOSAL_TASK, .timeout_ms = TASK_MS};
	struct propose_refusal refusal;
	struct json_object *task;
	bool is_refused;

	(void)snprintf(id, sizeof(id), "%" PRIu64, node);
	task = node_task_encode(ON_NODE_CHECK_DISCARDS, words, 2);
	is_refused = propose_set_text(&proposal, task, &refusal) &&
		     propose(SUBJECT, &proposal, &refusal) != CTL_FINE;
	json_object_put(task);
	return is_refused ? node_discards_parse(refusal.text) : 0;
}

uint64_t verify_discards_of_nodes(const char *uuid, const struct id_list *nodes)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < nodes->count; i++)
		bytes += ask_node(uuid, nodes->ids[i]);
	return bytes;
}

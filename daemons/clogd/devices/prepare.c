/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/prepare.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/printable.h"
#include "daemons/clogd/devices/prepare_redefine.h"
#include "daemons/shared/device_dm.h"
#include "daemons/shared/proposal_line.h"

static bool dispatch(const struct prepare_request *request, struct vote *vote)
{
	const char *name = json_object_get_string(json_object_object_get(request->json, "task"));
	prepare_function *task = name ? prepare_find_task(name) : NULL;

	if (request->proposal->kind == PROPOSAL_REDEFINE)
		return prepare_redefine(request, vote);
	if (!task)
		return vote_refuse(vote, "its clogd does not know the task '%s': upgrade it",
				   name ? name : "");
	return task(request, vote);
}

static int print_vote(const struct vote *vote)
{
	char reason[VOTE_REASON_SIZE];

	for (unsigned place = 0; place < DISK_PLACES; place++)
		if (*vote->ids[place])
			printf(PREPARE_ID " %u %s\n", place, vote->ids[place]);
	printable_copy(reason, sizeof(reason), vote->reason);
	if (vote->agrees)
		printf(PREPARE_AGREES "\n");
	else
		printf(PREPARE_REFUSES " %s\n", reason);
	return fflush(stdout) ? -EIO : 0;
}

int prepare_main(char *const *words)
{
	struct proposal proposal;
	struct prepare_request request = {.uuid = words[0],
					  .node_directory = words[1],
					  .serial = strtoull(words[2], NULL, 10),
					  .proposal = &proposal};
	struct vote vote = {0};

	if (!proposal_line_parse(words[3], &proposal))
		return -EINVAL;
	(void)alarm(proposal.timeout_ms / 1000 + 1);
	device_dm_init();
	request.json = json_tokener_parse(proposal.text);
	vote.agrees = json_object_is_type(request.json, json_type_object)
			      ? dispatch(&request, &vote)
			      : vote_refuse(&vote, "its clogd cannot read the request");
	json_object_put(request.json);
	return print_vote(&vote);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks all nodes for something through this node's daemon (cluster/state/record/proposal.h), and waits for their votes. It tries
 * again for as long as the proposal's timeout while the cluster is only busy, and says on a terminal for whom it waits.
 * Needs root.
 */
#ifndef CLOGD_CLOGCTL_PROPOSE_H
#define CLOGD_CLOGCTL_PROPOSE_H

#include "cluster/state/record/proposal.h"
#include "daemons/clogctl/cli/command.h"

struct json_object;

struct propose_refusal {
	char text[VOTE_REASON_SIZE + 32]; /* begins with "node N: " if one has refused */
	bool is_uncertain; /* the daemon was lost during the vote: the nodes may have accepted */
};

/* Sets the proposal's text. False: it is too long. */
bool propose_set_text(struct proposal *proposal, struct json_object *json,
		      struct propose_refusal *refusal);
/* CTL_FINE if all nodes have accepted; else the exit status, with the refusal, which has not been printed. */
int propose(const char *uuid, const struct proposal *proposal, struct propose_refusal *refusal);
/* The same for a PROPOSAL_TASK, and prints the refusal. `task` is borrowed. */
int propose_task(const struct command *command, const char *uuid, struct json_object *task,
		 uint32_t timeout_s);

#endif

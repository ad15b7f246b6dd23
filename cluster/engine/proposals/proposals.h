/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A command on one node asks something of all nodes (cluster/state/record/proposal.h). One proposal is open for a mirror at a time.
 *
 *  1. The proposal is ordered. Each member has its helper prepare for it (ports->prepare), and votes.
 *  2. The last vote closes it, on all members at the same position. If all have agreed to a redefinition, the record changes
 *     there, and stack/ changes the tables.
 *  3. A timeout or a change of the membership closes it early, and it counts as refused.
 *
 * Nothing is saved before step 2, and nothing is left to do after it. So the command may die at any time.
 */
#ifndef CLOGD_CLUSTER_PROPOSALS_H
#define CLOGD_CLUSTER_PROPOSALS_H

#include <stdint.h>

#include "cluster/state/record/proposal.h"

struct engine;
struct wire_op;

void proposals_free(struct engine *engine);

/* As engine_propose(), engine_proposal_status() and engine_prepared(). */
void proposals_propose(struct engine *engine, const char *uuid, const struct proposal *proposal,
		       struct proposal_status *answer);
void proposals_status(const struct engine *engine, const char *uuid, uint64_t serial,
		      struct proposal_status *status);
void proposals_prepared(struct engine *engine, const char *uuid, uint64_t serial,
			const struct vote *vote);

/* Every ordered operation. */
void proposals_hear(struct engine *engine, uint32_t node, const struct wire_op *op);
/* The membership has changed, or this node has left it. */
void proposals_cancel_all(struct engine *engine);
/* To be called after each input. */
void proposals_follow(struct engine *engine);
/* When proposals_follow() has something to do. */
uint64_t proposals_deadline_ms(const struct engine *engine);

#endif

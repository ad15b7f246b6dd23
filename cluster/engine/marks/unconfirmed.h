/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes of this node that have ended, but of which the cluster may not have
 * heard: marks that were let go, copies that were reported or broken off. A node
 * that is cut off learns of it late, and what it says then is ordered nowhere or
 * among the few; the others have given these regions away, and may have written
 * them at the same time. So they are kept until the message that ended them has
 * come back with quorum, and named after a cut.
 */
#ifndef CLOGD_CLUSTER_UNCONFIRMED_H
#define CLOGD_CLUSTER_UNCONFIRMED_H

#include <stdint.h>

#include "cluster/state/wire/wire.h"
#include "common/regionset.h"

/* Two generations: the older one goes when its last message has come back, however many are sent meanwhile. */
struct unconfirmed {
	struct regionset *older, *newer;
	uint64_t older_ticket, newer_ticket; /* of the last message of each */
	uint64_t ordered_ticket;             /* of what came back last */
};

void unconfirmed_init(struct unconfirmed *unconfirmed);
void unconfirmed_free(struct unconfirmed *unconfirmed); /* what it holds */
void unconfirmed_forget(struct unconfirmed *unconfirmed);
/* An OP_UPDATE or OP_WORK of this node, with its ticket. */
void unconfirmed_sent(struct unconfirmed *unconfirmed, const struct wire_op *op);
void unconfirmed_ordered(struct unconfirmed *unconfirmed, uint64_t ticket);
/* There is quorum, so what was ordered by now holds: forgets what came back. */
void unconfirmed_settle(struct unconfirmed *unconfirmed);
/* Adds them to `into`. */
void unconfirmed_collect(const struct unconfirmed *unconfirmed, struct regionset *into);

#endif

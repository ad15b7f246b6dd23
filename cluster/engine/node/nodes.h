/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of nodes: one row for each node that this daemon knows anything of, apart from what the replicated state has.
 * Each flag is set and cleared by the one file that its comment names. Any file may read it.
 */
#ifndef CLOGD_CLUSTER_NODES_H
#define CLOGD_CLUSTER_NODES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"

enum node_flag {
	/* engine.c: it is in Corosync's present membership, with or without a daemon. */
	NODE_IN_RING = 1 << 0,

	/* May it be writing? */
	/* peers.c, saved: a daemon was seen on it, and it was neither fenced nor removed since. */
	NODE_KNOWN = 1 << 1,
	/* split_brain.c, saved: it was in the ring since it was last fenced, or may have been while no daemon ran here. */
	NODE_MAY_RUN = 1 << 2,
	/* split_brain.c: its daemon was seen to end, and the node has not joined again. */
	NODE_DAEMON_ENDED = 1 << 3,
	/* unseen.c: its daemon has told the present state what its kernel has. */
	NODE_REPORTED = 1 << 4,
	/* unseen.c: it has not, and an OP_UNSEEN that says so is on its way. */
	NODE_SUSPECTED = 1 << 5,
	/* old_writes.c: writes of a killed daemon may still reach a log device. */
	NODE_OLD_WRITES = 1 << 6,
	/* fenced.c, saved: it was fenced in `fenced_ring`, and its daemon is not back. */
	NODE_FENCED = 1 << 7,
	/* fenced.c: this daemon has seen that itself, and cannot have missed its return. */
	NODE_SEEN_FENCED = 1 << 8,

	/* May it be reading former legs? */
	/* unfenced.c: it has failed, and is neither fenced nor back. Never set without fencing. */
	NODE_UNFENCED = 1 << 9,

	/* May it know a later record of a mirror? All of these belong to identity_witness.c. */
	/* Saved: it has run a daemon according to any member. Fencing does not clear this; removal from the cluster does. */
	NODE_EVER_RAN = 1 << 10,
	NODE_DECLARED = 1 << 11,      /* a member that has said whether it is a witness */
	NODE_WITNESS = 1 << 12,       /* a member that is one */
	NODE_EVER_DECLARED = 1 << 13, /* it has said so to this daemon, and may have left since */
	NODE_NO_WITNESS = 1 << 14,    /* the same, and the last time it was none */

	/* fencing_setting.c, saved: another node that had `fencing = on` when it was last heard of. */
	NODE_FENCING_ON = 1 << 15,
	/* split_brain.c: it has left the ring while its daemon ran, and has neither joined again nor been fenced. */
	NODE_DROPPED_OUT = 1 << 16,
};
#define NODE_FLAG_COUNT 17

struct node_row {
	uint32_t id;
	unsigned int flags;   /* never 0: such a row is removed */
	uint64_t fenced_ring; /* with NODE_FENCED, as in struct fencing */
};

/* {0} is an empty table. At most VIEW_NODES_MAX nodes have any one flag, so the rows never run out. */
struct nodes {
	struct node_row rows[NODE_FLAG_COUNT * VIEW_NODES_MAX]; /* ascending by ID */
	uint32_t row_count;
};

/* The node has at least one of these flags. */
bool nodes_has(const struct nodes *nodes, uint32_t id, unsigned int flags);
/* How many nodes have at least one of them. */
uint32_t nodes_count(const struct nodes *nodes, unsigned int flags);
/* The nodes that have at least one flag of `any` and none of `none`, ascending. */
struct nodelist nodes_list(const struct nodes *nodes, unsigned int any, unsigned int none);
/* False: nothing has changed, because the node has the flag already, or VIEW_NODES_MAX others have it. */
bool nodes_set(struct nodes *nodes, uint32_t id, enum node_flag flag);
/* False: the node had none of these flags. */
bool nodes_clear(struct nodes *nodes, uint32_t id, unsigned int flags);
/* Afterwards exactly these nodes have the flag. `ids` may be NULL if `count` is 0. */
void nodes_assign(struct nodes *nodes, enum node_flag flag, const uint32_t *ids, size_t count);

/* Sets NODE_FENCED. False: nothing has changed, as for nodes_set() or because a fencing as late is known. */
bool nodes_set_fenced(struct nodes *nodes, uint32_t id, uint64_t ring);
/* The node is known to have been fenced in that ring of Corosync, or a later one. */
bool nodes_fenced_since(const struct nodes *nodes, uint32_t id, uint64_t ring);

#endif

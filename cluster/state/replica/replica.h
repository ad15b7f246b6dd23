/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The replicated state: every log of the cluster at one position in the order
 * of events. Changed only by ordered operations and views, the same on every
 * node; knows nothing of kernels, devices or this node.
 */
#ifndef CLOGD_CLUSTER_REPLICA_H
#define CLOGD_CLUSTER_REPLICA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/log/regionlog.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/replica/changedbits.h"
#include "cluster/state/wire/wire.h"

struct replica;

struct attendance;

struct replica *replica_new(void);
void replica_free(struct replica *replica);

/* The number of ordered events that the state contains; replica_advance() counts one more. */
uint64_t replica_position(const struct replica *replica);
void replica_advance(struct replica *replica);

/* NULL when no node has that log. Pointers to logs are good until the next operation. */
struct regionlog *replica_find(const struct replica *replica, const char *uuid);
size_t replica_log_count(const struct replica *replica);
/* Ascending by uuid; `index` is below replica_log_count(). */
struct regionlog *replica_log(const struct replica *replica, size_t index);

/* When this number changes, what was read from the log's device before is stale. There is one for unknown logs too. */
uint64_t replica_generation(const struct replica *replica, const char *uuid);

/* The node that is sending what it read from the log's device (staged_bitmaps.h); 0: none. */
uint32_t replica_staging_node(const struct replica *replica, const char *uuid);

/* What an operation did, so that each node can act on it. */
struct replica_outcome {
	struct regionlog *log; /* that of the operation; NULL: none, or no node has it any more */
	enum attach_result attach; /* of an ATTACH */
	const struct changed_bit
		*changed; /* bits of the log device; good until the next operation */
	uint32_t changed_count;
	bool bits_changed; /* besides, all bits from region `changed_from` on may have changed */
	uint64_t changed_from;
	bool slots_changed; /* they count from here on, or no longer */
	bool map_changed;   /* regions count as written that did not */
	bool refused;       /* the operation does not fit the state; its sender has to act */
};
/* Such an operation changes nothing here. It is ordered for the accounts that each node keeps itself. */
bool replica_ignores(enum wire_op_kind kind);
/* Applies an operation that node `origin` sent. It stays the caller's, but regionlog_attach() may empty attach.unsynced. */
void replica_apply(struct replica *replica, uint32_t origin, const struct wire_op *op,
		   struct replica_outcome *outcome);
/* What membership says of a node, for every log: see regionlog_daemon_gone() and regionlog_node_down(). */
void replica_daemon_gone(struct replica *replica, uint32_t node);
void replica_node_down(struct replica *replica, uint32_t node);
/* Is it unknown what that node's kernel writes, so that regions wait until it is fenced, or a daemon there says it? */
bool replica_awaits_fencing(const struct replica *replica, uint32_t node);
/* The node awaits fencing because it left the cluster while it used a mirror. It may be up again. */
bool replica_went_down(const struct replica *replica, uint32_t node);
/* The node awaits fencing because no daemon has said what its kernel writes. It is not known to have left the cluster. */
bool replica_is_unheard(const struct replica *replica, uint32_t node);
/* Adds the strangers, and the nodes that have a part in some log. */
void replica_collect_nodes(const struct replica *replica, struct nodelist *into);

/*
 * The state was founded anew, empty or from what one node knew; `lineage` is a
 * random number that tells it from others. Nothing in it is to be relied on until
 * OP_FOUNDED says whether other nodes may have gone on without that one, and which
 * nodes may be strangers (attendance.h).
 */
void replica_set_unproven(struct replica *replica, uint64_t lineage);
uint64_t replica_lineage(const struct replica *replica);
bool replica_is_unproven(const struct replica *replica);
/* Has that node's daemon said what its kernel may hold, since the state was founded? */
bool replica_is_present(const struct replica *replica, uint32_t node);
/* Borrowed. */
const struct attendance *replica_attendance(const struct replica *replica);

/* The whole state with its position, as nodes that join get it. */
void replica_encode(const struct replica *replica, struct bytes_buffer *buffer);
/* For the caller to free; NULL when the bytes are malformed. */
struct replica *replica_decode(const void *bytes, size_t size);
/* Nodes with equal states have equal digests. */
uint64_t replica_digest(const struct replica *replica);

#endif

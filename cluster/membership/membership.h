/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who is in the group, who has the state, and how the others get it.
 *
 * After a view with joins the lowest member calls a state exchange and every member says
 * hello with what it knows. When all have, each decides alike: those with the
 * live state keep it; with none, the furthest of those that were cut off founds
 * it anew; with none of these either, the lowest node starts with an empty
 * state (state_exchange.c). The lowest live member
 * serves: it announces a snapshot by an ordered message, so that its place in
 * the order is known to all, and sends the bytes behind it. The joiner keeps
 * what is ordered after the announcement and applies it on top.
 *
 * A daemon that is older than 1.0 takes part in state exchanges, but gets no snapshot, and so never answers its kernel. To the
 * engine it is no member. If it has the state already, or a daemon of 1.0 would send it one, this daemon has to leave instead.
 */
#ifndef CLOGD_CLUSTER_MEMBERSHIP_H
#define CLOGD_CLUSTER_MEMBERSHIP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/group/view.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/wire/wire.h"

struct membership;

/* What membership needs of its owner. Nothing here may call back into it. */
struct membership_ports {
	void *context;
	uint32_t
		capabilities; /* that this daemon says it has: WIRE_CAPABILITIES, or some of them */
	uint32_t piece_bytes; /* of a snapshot in one message */
	/* Queue a message; the buffer is taken over. */
	void (*send)(void *context, struct bytes_buffer *message);
	uint64_t (*position)(void *context);
	/* The whole state as it is now. */
	void (*save)(void *context, struct bytes_buffer *buffer);
	/* Replace the state; -EBADMSG when malformed. */
	int (*load)(void *context, const void *bytes, size_t size);
	uint64_t (*lineage)(void *context);
	/* The state was founded, and nobody goes on with it before that is confirmed: see membership_proven(). */
	bool (*is_unproven)(void *context);
	/* Start with an empty state, of that lineage. */
	void (*start_empty)(void *context, uint64_t lineage);
	/* The state is founded anew on what this node knows; others may have gone on without it. */
	void (*founded)(void *context, uint64_t lineage);
	/* An ordered event of the state: exactly those that the live members apply. */
	void (*apply_ops)(void *context, uint32_t node, const void *bytes, size_t size);
	void (*apply_view)(void *context, const struct view *view);
	/* This node has the state from here on. */
	void (*live)(void *context);
	/* This node's state is not the cluster's any more; it will be replaced. */
	void (*outdated)(void *context);
	/* A state exchange has found a daemon older than 1.0 on `node`. With `must_leave`, this daemon gets no state beside it. */
	void (*found_too_old)(void *context, uint32_t node, bool must_leave);
};

struct membership *membership_new(uint32_t node, uint64_t join_seed,
				  const struct membership_ports *ports);
void membership_free(struct membership *membership);

/*
 * Nodes that earlier daemons of this node met count as named by quorum. A new daemon may have to say for all whether others
 * can have gone on, and that some of these were fenced says nothing of what they wrote before.
 */
void membership_recall_nodes(struct membership *membership, const uint32_t *nodes, size_t count);
/* How many nodes Corosync's node list has; 0: unknown. */
void membership_configure(struct membership *membership, size_t node_count);

/* Inputs, in their order. */
void membership_view(struct membership *membership, const struct view *view);
void membership_exchange(struct membership *membership, uint64_t exchange);
void membership_hello(struct membership *membership, uint32_t node, const struct wire_hello *hello);
void membership_snapshot_begin(struct membership *membership, uint32_t node,
			       const struct wire_snapshot_begin *begin);
void membership_snapshot_data(struct membership *membership, uint32_t node,
			      const struct wire_snapshot_data *data);
void membership_ops(struct membership *membership, uint32_t node, const void *bytes, size_t size);
/* `ring`, and the nodes in it, as in group.h; 0: not known. */
void membership_quorum(struct membership *membership, enum quorum quorum, uint64_t ring,
		       const uint32_t *nodes, size_t count);
/* As in group.h. It takes effect with the next quorum. */
void membership_arrived(struct membership *membership, uint64_t ring, const uint32_t *nodes,
			size_t count);
/* The connection to the cluster is gone. */
void membership_disconnected(struct membership *membership);
/* Sends more of the snapshots that are under way; call when the outbox has room. */
void membership_pump(struct membership *membership);

bool membership_is_live(const struct membership *membership);
/* It has joined, and follows the order of its partition. That also holds while it is cut off, and so not live. */
bool membership_applies_ops(const struct membership *membership);
bool membership_is_member(const struct membership *membership, uint32_t node);
/*
 * When the state was founded anew, this member was no further behind than the
 * last quorum that its node was part of. If that holds for each node of a
 * quorate cluster, nobody can have gone on without all of them.
 */
bool membership_vouches(const struct membership *membership, uint32_t node);
/* The state that was founded is the cluster's from here on: an ordered event. */
void membership_proven(struct membership *membership);
/* This node does not wait for quorum or fencing (any more): it goes on with the nodes that quorum named last. */
void membership_thawed(struct membership *membership);
/* How many nodes that quorum ever named are not in the quorate cluster now. */
size_t membership_missing(const struct membership *membership);
/* This node has lost quorum since membership_thawed(). */
bool membership_lost_quorum(const struct membership *membership);
/*
 * Since then most of all nodes that quorum ever named were together without quorum: a few others may have had it without
 * them.
 */
bool membership_majority_lost_quorum(const struct membership *membership);
/* The lowest live member: it does what one node must do for all. */
bool membership_is_server(const struct membership *membership);
/* The version all members speak. */
uint8_t membership_version(const struct membership *membership);
/* What all members are able to (wire.h says how to use it); nothing unless membership_is_settled(). */
uint32_t membership_capabilities(const struct membership *membership);
/* This daemon is connected, and no state exchange is under way: what it sends now reaches all members that it knows of. */
bool membership_is_settled(const struct membership *membership);
/* The nodes whose daemons are refused, because they are older than 1.0. */
struct nodelist membership_list_refused(const struct membership *membership);
/* Some members have not answered the state exchange yet. */
bool membership_is_in_exchange(const struct membership *membership);
const uint32_t *membership_members(const struct membership *membership, size_t *count);

#endif

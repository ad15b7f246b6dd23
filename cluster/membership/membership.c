/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Views, quorum and snapshots as membership sees them; who has the state is state_exchange.c. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/membership/membership_internal.h"
#include "common/memory.h"
#include "common/planted.h"

struct membership *membership_new(uint32_t node, uint64_t join_seed,
				  const struct membership_ports *ports)
{
	struct membership *membership = memory_new(1, sizeof(*membership));

	membership->node = node;
	membership->ports = *ports;
	membership->join_id = join_seed;
	membership->version = WIRE_VERSION_MAX;
	membership->incoming = transfer_in_new();
	membership->outgoing = transfer_out_new(node);
	return membership;
}

void membership_free(struct membership *membership)
{
	if (!membership)
		return;
	transfer_in_free(membership->incoming);
	transfer_out_free(membership->outgoing);
	free(membership);
}

/* All come to the same, without a message: whoever founded the state may be gone by now. */
static void take_owed_era(struct membership *membership)
{
	if (!membership->owes_era || membership->quorum != QUORUM_YES ||
	    !membership_is_live(membership))
		return;
	membership->owes_era = false;
	if (membership->ring > membership->era)
		membership->era = membership->ring;
}

void membership_proven(struct membership *membership)
{
	membership->outdated = false;
	membership->owes_era = true;
	take_owed_era(membership);
}

static void take_members(struct membership *membership, const struct view *view)
{
	struct member kept[VIEW_NODES_MAX];

	assert(view->member_count <= VIEW_NODES_MAX);
	for (size_t i = 0; i < view->member_count; i++) {
		const struct member *old = membership_find(membership, view->members[i]);

		kept[i] = old ? *old : (struct member){.node = view->members[i]};
		membership->nodes[i] = view->members[i];
	}
	membership->member_count = view->member_count;
	memcpy(membership->members, kept, view->member_count * sizeof(kept[0]));
	membership_update_accepted(membership);
}

static void note_merged(struct membership *membership, const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++) {
		struct member *member = membership_find(membership, view->changes[i].node);

		if (member && member->node != membership->node &&
		    view->changes[i].change == VIEW_JOINED)
			member->merged = view->changes[i].with_ring;
	}
}

static bool has_joins(const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++)
		if (view->changes[i].change == VIEW_JOINED)
			return true;
	return false;
}

static void drop_leavers(struct membership *membership, const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++) {
		struct member *member = membership_find(membership, view->changes[i].node);

		if (view->changes[i].change == VIEW_JOINED)
			continue;
		transfer_out_stop(membership->outgoing, view->changes[i].node);
		transfer_in_sender_left(membership->incoming, view->changes[i].node);
		if (member)
			*member = (struct member){.node = member->node};
	}
}

/*
 * Nodes are found while it is not known that we were the ones to go on without
 * those that were lost. A snapshot that is under way is of one that was parted
 * with us, and so no more the latest than what it has itself.
 */
static void cut_off_by_parting(struct membership *membership)
{
	membership->cut_off = true;
	if (membership->live)
		return;
	transfer_in_reset(membership->incoming);
	membership->join_id++;
}

/*
 * It was in the ring of our last quorum, and comes out of another one: the two were parted in between, though no view
 * said so, for its node had no daemon then.
 */
static bool was_parted_unseen(const struct membership *membership, uint32_t node, bool with_ring)
{
	return with_ring && membership_was_in_last_quorum(membership, node);
}

static void note_parting(struct membership *membership, const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++) {
		if (view->changes[i].change == VIEW_NODEDOWN && !view->corrects)
			nodelist_add(&membership->lost, view->changes[i].node);
		if (view->changes[i].change == VIEW_NODEDOWN ||
		    was_parted_unseen(membership, view->changes[i].node,
				      view->changes[i].with_ring))
			membership->parted = true;
		if (view->changes[i].change == VIEW_JOINED && membership->parted)
			cut_off_by_parting(membership);
	}
}

static bool has_leavers(const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++)
		if (view->changes[i].change != VIEW_JOINED)
			return true;
	return false;
}

static void follow_view(struct membership *membership, const struct view *view)
{
	/* No event of the order (view.h). */
	if (view->corrects)
		return;
	if (membership->live)
		membership->ports.apply_view(membership->ports.context, view);
	else
		transfer_in_keep_view(membership->incoming, view);
}

void membership_view(struct membership *membership, const struct view *view)
{
	if (view->corrects && PLANTED(WAIT_FOR_ABSENT))
		return;
	note_parting(membership, view);
	drop_leavers(membership, view);
	take_members(membership, view);
	note_merged(membership, view);
	follow_view(membership, view);
	/* The one that was to ask, or to answer, may have left: ask again. */
	if (has_joins(view) || !exchange_lowest_live(membership) ||
	    (membership->is_exchanging && has_leavers(view)))
		exchange_start(membership);
	else
		exchange_serve(membership);
	if (!membership->is_exchanging)
		exchange_agree(membership);
}

void membership_snapshot_begin(struct membership *membership, uint32_t node,
			       const struct wire_snapshot_begin *begin)
{
	if (node == membership->node) {
		transfer_out_begin(membership->outgoing, &membership->ports, begin);
	} else {
		transfer_out_overtaken(membership->outgoing, begin);
		exchange_serve(membership);
	}
	if (begin->joiner == membership->node && begin->join_id == membership->join_id &&
	    !membership->live && !membership->must_leave)
		transfer_in_begin(membership->incoming, node, begin->transfer_id);
}

static void finish_join(struct membership *membership)
{
	struct member *self = membership_find(membership, membership->node);

	membership->era = membership_known_era(membership);
	if (transfer_in_finish(membership->incoming, &membership->ports) < 0) {
		membership->join_id++;
		exchange_say_hello(membership, true);
		return;
	}
	/* In a state exchange its answer counts, not what it has become since: everybody has to decide alike. */
	if (self && !membership->is_exchanging)
		self->state = HELLO_LIVE;
	membership_become_live(membership);
	membership->proven_era = membership->era;
	membership->took_over = true;
	/* It was sent before quorum was lost. */
	membership->cut_off = membership->quorum == QUORUM_NO;
	exchange_say_hello(membership, true);
}

void membership_snapshot_data(struct membership *membership, uint32_t node,
			      const struct wire_snapshot_data *data)
{
	if (node == membership->node)
		transfer_out_delivered(membership->outgoing, data->transfer_id);
	if (data->joiner != membership->node || membership->live)
		return;
	if (transfer_in_data(membership->incoming, node, data))
		finish_join(membership);
}

void membership_ops(struct membership *membership, uint32_t node, const void *bytes, size_t size)
{
	/* As of this place in the order: what is kept for later is judged here as well. */
	size = wire_common_ops_bytes(bytes, size, membership->capabilities);
	if (membership->live)
		membership->ports.apply_ops(membership->ports.context, node, bytes, size);
	else
		transfer_in_keep_ops(membership->incoming, node, bytes, size);
}

/* Others may have gone on while this node was cut off, and their daemons be gone by now: no view tells of them then. */
static bool may_be_behind(const struct membership *membership)
{
	return membership->live && membership->cut_off && membership->era > 0;
}

void membership_recall_nodes(struct membership *membership, const uint32_t *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (nodes[i] != 0)
			nodelist_add(&membership->named, nodes[i]);
}

void membership_configure(struct membership *membership, size_t node_count)
{
	membership->configured_count = node_count;
}

void membership_arrived(struct membership *membership, uint64_t ring, const uint32_t *nodes,
			size_t count)
{
	for (size_t i = 0; i < count; i++)
		nodelist_add(&membership->arrived, nodes[i]);
	membership->arrived_ring = ring;
}

static void hear_nodes(struct membership *membership, enum quorum quorum, const uint32_t *nodes,
		       size_t count)
{
	membership_recall_nodes(membership, nodes, count);
	if (quorum != QUORUM_NO)
		return;
	membership->refused = true;
	if (2 * count > membership->named.count)
		membership->majority_refused = true;
	if (count > membership->most_refused)
		membership->most_refused = count;
}

void membership_thawed(struct membership *membership)
{
	membership->went_on = true;
	membership->refused = membership->majority_refused = false;
	membership->most_refused = 0;
}

size_t membership_missing(const struct membership *membership)
{
	/* Whom quorum speaks of now it has named as well. */
	return membership->named.count - membership->quorate_count;
}

bool membership_lost_quorum(const struct membership *membership)
{
	return membership->refused && membership->went_on;
}

bool membership_majority_lost_quorum(const struct membership *membership)
{
	/* A daemon that was started meanwhile may have been refused alone, before it heard of the others. */
	if (!membership->went_on)
		return membership->took_over &&
		       2 * membership->most_refused > membership->named.count;
	return membership->majority_refused;
}

void membership_quorum(struct membership *membership, enum quorum quorum, uint64_t ring,
		       const uint32_t *nodes, size_t count)
{
	assert(count <= VIEW_NODES_MAX);
	hear_nodes(membership, quorum, nodes, count);
	/* A change of nodes on top of an unknown quorum: the others may have had it meanwhile. */
	if (quorum == QUORUM_NO || (quorum == QUORUM_UNSURE && membership->quorum != QUORUM_YES))
		membership->cut_off = true;
	membership->quorum = quorum;
	if (quorum != QUORUM_YES)
		return;
	if (membership_others_may_have_had_quorum(membership, nodes, count))
		membership->cut_off = true;
	membership->lost.count = 0;
	if (ring >= membership->arrived_ring)
		membership->arrived.count = 0;
	membership->ring = ring;
	membership->quorate_count = count;
	if (count > 0)
		memcpy(membership->quorate, nodes, count * sizeof(nodes[0]));
	/* In a state exchange, the decision shows whether another one is needed. */
	if (!membership->is_exchanging && may_be_behind(membership)) {
		exchange_call(membership);
		return;
	}
	if (!membership->is_exchanging)
		membership->cut_off = false;
	take_owed_era(membership);
	exchange_count_quorum(membership);
	/* Who has the state is still to be decided: if this node founds it, it has to count this quorum. */
	if (membership->is_exchanging || membership->member_count == 0)
		return;
	membership->parted = false;
	exchange_serve(membership);
}

void membership_disconnected(struct membership *membership)
{
	membership->cut_off = true;
	membership->parted = true;
	membership->member_count = membership->accepted.count = 0;
	membership->is_exchanging = false;
	membership->capabilities = 0;
	membership->quorum = QUORUM_NO;
	membership->refused = true;
	membership->join_id++;
	transfer_in_reset(membership->incoming);
	transfer_out_reset(membership->outgoing);
	membership_step_down(membership);
}

void membership_pump(struct membership *membership)
{
	transfer_out_pump(membership->outgoing, &membership->ports);
}

bool membership_applies_ops(const struct membership *membership)
{
	return membership->live;
}

bool membership_is_member(const struct membership *membership, uint32_t node)
{
	return nodelist_has(&membership->accepted, node);
}

uint32_t membership_capabilities(const struct membership *membership)
{
	return membership->is_exchanging ? 0 : membership->capabilities;
}

bool membership_is_settled(const struct membership *membership)
{
	return membership->member_count > 0 && !membership->is_exchanging;
}

bool membership_is_in_exchange(const struct membership *membership)
{
	return membership->is_exchanging;
}

uint8_t membership_version(const struct membership *membership)
{
	return membership->version;
}

const uint32_t *membership_members(const struct membership *membership, size_t *count)
{
	*count = membership->accepted.count;
	return membership->accepted.nodes;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/fenced.h"

#include <errno.h>

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/state/fencings.h"
#include "common/planted.h"

/* A table that waits for its first attach has no old writes. */
static bool has_used_any_mirror(const struct engine *engine)
{
	for (const struct locallog *log = engine->logs; log; log = log->next)
		if (log->active && !instance_is_attaching(log->active))
			return true;
	/* An earlier daemon's table may not have met this one yet. */
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const char *uuid = replica_log(engine->replica, i)->uuid;

		if (node_own_part(engine, uuid) && livetable_luid(engine, uuid))
			return true;
	}
	return peers_was_attached(engine);
}

static void stop_if_stale(struct engine *engine)
{
	if (engine->was_fenced || !has_used_any_mirror(engine) || PLANTED(RETURN_FENCED))
		return;
	engine->was_fenced = true;
	node_report(engine, REPORT_ERROR,
		    "this node was fenced while it used mirrors, and may hold outdated writes: "
		    "stopping; reboot the node");
	if (engine->ports.fenced)
		engine->ports.fenced(engine->ports.context);
}

struct fencings fenced_list(const struct engine *engine)
{
	struct fencings list = {0};

	for (uint32_t i = 0; i < engine->nodes.row_count; i++) {
		const struct node_row *row = &engine->nodes.rows[i];

		if (row->flags & NODE_FENCED)
			list.entries[list.count++] = (struct fencing){row->id, row->fenced_ring};
	}
	return list;
}

static void save(const struct engine *engine)
{
	const struct fencings list = fenced_list(engine);
	uint32_t numbers[FENCINGS_NUMBERS_MAX];
	size_t count = fencings_encode(&list, numbers);

	node_save(engine, (struct saved){SAVED_FENCINGS, .numbers = numbers, .count = count});
}

void fenced_recall(struct engine *engine, const struct saved *saved)
{
	const struct fencings list = fencings_decode(saved->numbers, saved->count);

	for (uint32_t i = 0; i < list.count; i++)
		(void)nodes_set_fenced(&engine->nodes, list.entries[i].node, list.entries[i].ring);
}

static void add(struct engine *engine, uint32_t node, uint64_t ring)
{
	if (node && nodes_set_fenced(&engine->nodes, node, ring))
		save(engine);
}

/* Only quorate rings have numbers that rise across the cluster. A node that was alone has counted on by itself. */
static uint64_t last_quorate_ring(const struct engine *engine)
{
	return engine->quorate_ring > engine->serving_ring ? engine->quorate_ring
							   : engine->serving_ring;
}

int fenced_confirm(struct engine *engine, uint32_t node)
{
	struct wire_op op = {.kind = OP_CONFIRMED, .node = node, .ring = last_quorate_ring(engine)};

	/* It would be queued behind this daemon's OP_PRESENT, for any length of time, and nobody could tell that it is late. */
	if (!membership_is_member(engine->membership, engine->settings.node) ||
	    !replica_is_present(engine->replica, engine->settings.node))
		return -EAGAIN;
	node_send(engine, NULL, &op);
	return 0;
}

enum wire_op_kind fenced_judge_confirmation(struct engine *engine, uint32_t origin, uint32_t node)
{
	if (replica_is_present(engine->replica, origin))
		return OP_FENCED;
	node_report(engine, REPORT_WARNING,
		    "node %u was out of the cluster when it confirmed the fencing of node %u: "
		    "that does not count; confirm it again if clogctl status still asks for it",
		    origin, node);
	return OP_WAS_FENCED;
}

/*
 * A confirmation that is ordered after the node has got the state was meant for the node before its reboot. `ring`: in which it
 * was given; 0: unknown.
 */
static void hear_confirmation(struct engine *engine, uint32_t node, uint64_t ring)
{
	if (node == engine->settings.node && !membership_is_live(engine->membership)) {
		stop_if_stale(engine);
	} else if (!membership_is_member(engine->membership, node)) {
		add(engine, node, ring ? ring : last_quorate_ring(engine));
		(void)nodes_set(&engine->nodes, node, NODE_SEEN_FENCED);
	}
}

/*
 * The sender may have been away while this node was rebooted. Until a node has served its kernel, no write there is old. If
 * it has a proven state it has gone on in a later quorum, whose ring may have a lower number if the two had no common node.
 */
static void hear_reminder(struct engine *engine, uint32_t node, uint64_t ring)
{
	bool has_gone_on =
		membership_is_live(engine->membership) && !replica_is_unproven(engine->replica);

	if (node != engine->settings.node)
		add(engine, node, ring);
	else if (!has_gone_on && engine->serving_ring && ring > engine->serving_ring)
		stop_if_stale(engine);
}

void fenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_FENCED && node_waits_for_fencing(engine))
		hear_confirmation(engine, op->node, op->ring);
	else if (op->kind == OP_WAS_FENCED && node_waits_for_fencing(engine))
		hear_reminder(engine, op->node, op->ring);
	else if (op->kind == OP_PRESENT)
		(void)nodes_clear(&engine->nodes, origin, NODE_SEEN_FENCED);
}

void fenced_lost_track(struct engine *engine)
{
	nodes_assign(&engine->nodes, NODE_SEEN_FENCED, NULL, 0);
}

void fenced_tell(struct engine *engine)
{
	const struct fencings list = fenced_list(engine);

	for (uint32_t i = 0; i < list.count; i++) {
		const struct fencing *fencing = &list.entries[i];
		struct wire_op op = {
			.kind = OP_WAS_FENCED, .node = fencing->node, .ring = fencing->ring};

		node_send(engine, NULL, &op);
	}
}

/* A majority has a node in common with any that has fenced this one. Nodes that never ran clogd are not waited for. */
bool fenced_awaits_daemons(const struct engine *engine)
{
	const struct nodelist ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	uint32_t heard = 0;
	bool any_unheard = false;

	if (!node_waits_for_fencing(engine) || !replica_is_unproven(engine->replica) ||
	    !engine->serving_ring || engine->serving_ring == engine->quorum_ring ||
	    !has_used_any_mirror(engine) || PLANTED(FOUND_FENCED))
		return false;
	for (uint32_t i = 0; i < ring.count; i++) {
		uint32_t node = ring.nodes[i];

		if (replica_is_present(engine->replica, node) ||
		    membership_vouches(engine->membership, node))
			heard++;
		else if (nodes_has(&engine->nodes, node, NODE_KNOWN))
			any_unheard = true;
	}
	return any_unheard && !node_is_majority(engine, heard);
}

void fenced_drop_returned(struct engine *engine)
{
	const struct nodelist fenced = nodes_list(&engine->nodes, NODE_FENCED, 0);

	for (uint32_t i = 0; i < fenced.count; i++)
		if (replica_is_present(engine->replica, fenced.nodes[i]) &&
		    nodes_clear(&engine->nodes, fenced.nodes[i], NODE_FENCED))
			save(engine);
}

void fenced_note_serving(struct engine *engine)
{
	if (!node_waits_for_fencing(engine) || engine->serving_ring == engine->quorum_ring ||
	    node_is_frozen(engine))
		return;
	engine->serving_ring = engine->quorum_ring;
	node_save(engine, (struct saved){SAVED_SERVING_RING, .value = engine->serving_ring});
}

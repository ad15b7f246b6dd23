/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/fenced.h"

#include <errno.h>

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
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

static void keep(const struct engine *engine)
{
	uint32_t numbers[FENCINGS_NUMBERS_MAX];
	size_t count = fencings_encode(&engine->fencings, numbers);

	node_save(engine, (struct saved){SAVED_FENCINGS, .numbers = numbers, .count = count});
}

static void add(struct engine *engine, uint32_t node, uint64_t ring)
{
	if (fencings_add(&engine->fencings, (struct fencing){.node = node, .ring = ring}))
		keep(engine);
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
	if (membership_find_unable(engine->membership, wire_capability(OP_CONFIRMED)))
		op.kind = OP_FENCED;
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
		nodelist_add(&engine->seen_fenced, node);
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
	if (op->kind == OP_FENCED && engine->settings.fencing)
		hear_confirmation(engine, op->node, op->ring);
	else if (op->kind == OP_WAS_FENCED && engine->settings.fencing)
		hear_reminder(engine, op->node, op->ring);
	else if (op->kind == OP_PRESENT)
		nodelist_drop(&engine->seen_fenced, origin);
}

void fenced_lost_track(struct engine *engine)
{
	engine->seen_fenced.count = 0;
}

bool fenced_since(const struct engine *engine, uint32_t node, uint64_t ring)
{
	for (uint32_t i = 0; i < engine->fencings.count; i++)
		if (engine->fencings.entries[i].node == node)
			return engine->fencings.entries[i].ring >= ring;
	return false;
}

void fenced_tell(struct engine *engine)
{
	for (uint32_t i = 0; i < engine->fencings.count; i++) {
		const struct fencing *fencing = &engine->fencings.entries[i];
		struct wire_op op = {
			.kind = OP_WAS_FENCED, .node = fencing->node, .ring = fencing->ring};

		node_send(engine, NULL, &op);
	}
}

/*
 * For a node that nothing waits for, OP_FENCED changes nothing in the state. It has no ring, so it would also stop a node that
 * was rebooted and has used mirrors since. So it is only repeated by a daemon that would have seen that.
 */
void fenced_tell_joiner(struct engine *engine)
{
	fenced_tell(engine);
	if (!node_some_cannot_read(engine, OP_WAS_FENCED))
		return;
	for (uint32_t i = 0; i < engine->seen_fenced.count; i++) {
		uint32_t node = engine->seen_fenced.nodes[i];

		if (membership_is_member(engine->membership, node) &&
		    !replica_is_present(engine->replica, node) &&
		    !replica_awaits_fencing(engine->replica, node) &&
		    !nodelist_has(&engine->unfenced, node))
			node_send(engine, NULL, &(struct wire_op){.kind = OP_FENCED, .node = node});
	}
}

/* A majority has a node in common with any that has fenced this one. Nodes that never ran clogd are not waited for. */
bool fenced_awaits_daemons(const struct engine *engine)
{
	uint32_t heard = 0;
	bool any_unheard = false;

	if (!engine->settings.fencing || !replica_is_unproven(engine->replica) ||
	    !engine->serving_ring || engine->serving_ring == engine->quorum_ring ||
	    !has_used_any_mirror(engine) || PLANTED(FOUND_FENCED))
		return false;
	for (size_t i = 0; i < engine->cluster_node_count; i++) {
		uint32_t node = engine->cluster_nodes[i];

		if (replica_is_present(engine->replica, node) ||
		    membership_vouches(engine->membership, node))
			heard++;
		else if (nodelist_has(&engine->met, node))
			any_unheard = true;
	}
	return any_unheard && !node_is_majority(engine, heard);
}

void fenced_drop_returned(struct engine *engine)
{
	for (uint32_t i = engine->fencings.count; i-- > 0;)
		if (replica_is_present(engine->replica, engine->fencings.entries[i].node) &&
		    fencings_drop(&engine->fencings, engine->fencings.entries[i].node))
			keep(engine);
}

void fenced_note_serving(struct engine *engine)
{
	if (!engine->settings.fencing || engine->serving_ring == engine->quorum_ring ||
	    node_is_frozen(engine))
		return;
	engine->serving_ring = engine->quorum_ring;
	node_save(engine, (struct saved){SAVED_SERVING_RING, .value = engine->serving_ring});
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/fenced.h"

#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "common/planted.h"

/* A table that waits for its first attach has no old writes. */
static bool has_used_any_mirror(const struct engine *engine)
{
	for (const struct locallog *log = engine->logs; log; log = log->next)
		if (log->active && !instance_is_attaching(log->active))
			return true;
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
	if (engine->ports.keep_fencings)
		engine->ports.keep_fencings(engine->ports.context, &engine->fencings);
}

static void add(struct engine *engine, uint32_t node, uint64_t ring)
{
	if (fencings_add(&engine->fencings, (struct fencing){.node = node, .ring = ring}))
		keep(engine);
}

static void drop(struct engine *engine, uint32_t node)
{
	if (fencings_drop(&engine->fencings, node))
		keep(engine);
}

/* A confirmation that is ordered after the node has got the state was meant for the node before its reboot. */
static void hear_confirmation(struct engine *engine, uint32_t node)
{
	if (node == engine->settings.node && !membership_is_live(engine->membership))
		stop_if_stale(engine);
	else if (!membership_is_member(engine->membership, node))
		add(engine, node, engine->quorum_ring);
}

/* The sender may have been away while that node was rebooted and joined. */
static void hear_reminder(struct engine *engine, uint32_t node, uint64_t ring)
{
	if (node == engine->settings.node) {
		if (ring > engine->serving_ring)
			stop_if_stale(engine);
	} else if (!replica_is_present(engine->replica, node)) {
		add(engine, node, ring);
	}
}

void fenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_PRESENT)
		drop(engine, origin);
	else if (op->kind == OP_FENCED && engine->settings.fencing)
		hear_confirmation(engine, op->node);
	else if (op->kind == OP_WAS_FENCED && engine->settings.fencing)
		hear_reminder(engine, op->node, op->ring);
}

void fenced_tell(struct engine *engine)
{
	for (uint32_t i = engine->fencings.count; i-- > 0;) {
		const struct fencing fencing = engine->fencings.entries[i];
		struct wire_op op = {
			.kind = OP_WAS_FENCED, .node = fencing.node, .ring = fencing.ring};

		if (replica_is_present(engine->replica, fencing.node))
			drop(engine, fencing.node);
		else
			node_send(engine, NULL, &op);
	}
}

void fenced_note_serving(struct engine *engine)
{
	if (!engine->settings.fencing || engine->serving_ring == engine->quorum_ring)
		return;
	engine->serving_ring = engine->quorum_ring;
	if (engine->ports.keep_serving_ring)
		engine->ports.keep_serving_ring(engine->ports.context, engine->serving_ring);
}

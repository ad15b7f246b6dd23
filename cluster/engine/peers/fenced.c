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
	if (engine->was_fenced || membership_is_live(engine->membership) ||
	    !has_used_any_mirror(engine) || PLANTED(RETURN_FENCED))
		return;
	engine->was_fenced = true;
	node_report(engine, REPORT_ERROR,
		    "this node was fenced while it used mirrors, and may hold outdated writes: "
		    "stopping; reboot the node");
	if (engine->ports.fenced)
		engine->ports.fenced(engine->ports.context);
}

void fenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_PRESENT)
		nodelist_drop(&engine->fenced, origin);
	if (op->kind != OP_FENCED || !engine->settings.fencing)
		return;
	if (op->node == engine->settings.node)
		stop_if_stale(engine);
	else if (!membership_is_member(engine->membership, op->node))
		nodelist_add(&engine->fenced, op->node);
}

/* For a node that nothing waits for, OP_FENCED changes nothing in the state. */
void fenced_tell(struct engine *engine)
{
	for (uint32_t i = 0; i < engine->fenced.count; i++) {
		uint32_t node = engine->fenced.nodes[i];

		if (membership_is_member(engine->membership, node) &&
		    !replica_awaits_fencing(engine->replica, node))
			node_send(engine, NULL, &(struct wire_op){.kind = OP_FENCED, .node = node});
	}
}

void fenced_forget(struct engine *engine)
{
	engine->fenced.count = 0;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/old_writes.h"

#include "cluster/engine/node/node.h"

static void tell(struct engine *engine, uint32_t node, bool pending)
{
	node_send(engine, NULL,
		  &(struct wire_op){.kind = OP_OLD_WRITES, .node = node, .pending = pending});
}

void old_writes_follow(struct engine *engine)
{
	bool pending =
		engine->ports.has_old_writes && engine->ports.has_old_writes(engine->ports.context);

	if (pending != nodes_has(&engine->nodes, engine->settings.node, NODE_OLD_WRITES))
		tell(engine, engine->settings.node, pending);
}

void old_writes_hear(struct engine *engine, const struct wire_op *op)
{
	if (op->kind == OP_OLD_WRITES && op->pending)
		(void)nodes_set(&engine->nodes, op->node, NODE_OLD_WRITES);
	else if (op->kind == OP_OLD_WRITES ||
		 (op->kind == OP_FENCED && node_waits_for_fencing(engine)))
		(void)nodes_clear(&engine->nodes, op->node, NODE_OLD_WRITES);
}

void old_writes_tell_joiner(struct engine *engine)
{
	const struct nodelist writers = nodes_list(&engine->nodes, NODE_OLD_WRITES, 0);

	for (uint32_t i = 0; i < writers.count; i++)
		tell(engine, writers.nodes[i], true);
}

void old_writes_forget(struct engine *engine)
{
	nodes_assign(&engine->nodes, NODE_OLD_WRITES, NULL, 0);
}

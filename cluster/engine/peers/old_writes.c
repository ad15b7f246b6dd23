/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/old_writes.h"

#include "cluster/engine/node/node.h"

const struct nodelist *old_writes_nodes(const struct engine *engine)
{
	return &engine->old_writes;
}

static void tell(struct engine *engine, uint32_t node, bool pending)
{
	node_send(engine, NULL,
		  &(struct wire_op){.kind = OP_OLD_WRITES, .node = node, .pending = pending});
}

void old_writes_follow(struct engine *engine)
{
	bool pending =
		engine->ports.has_old_writes && engine->ports.has_old_writes(engine->ports.context);

	if (pending != nodelist_has(&engine->old_writes, engine->settings.node))
		tell(engine, engine->settings.node, pending);
}

void old_writes_hear(struct engine *engine, const struct wire_op *op)
{
	if (op->kind == OP_OLD_WRITES && op->pending)
		nodelist_add(&engine->old_writes, op->node);
	else if (op->kind == OP_OLD_WRITES || (op->kind == OP_FENCED && engine->settings.fencing))
		nodelist_drop(&engine->old_writes, op->node);
}

void old_writes_tell_joiner(struct engine *engine)
{
	for (uint32_t i = 0; i < engine->old_writes.count; i++)
		tell(engine, engine->old_writes.nodes[i], true);
}

void old_writes_forget(struct engine *engine)
{
	engine->old_writes = (struct nodelist){0};
}

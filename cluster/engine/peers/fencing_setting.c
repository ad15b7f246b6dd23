/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/fencing_setting.h"

#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/peers/unfenced.h"
#include "common/planted.h"

void fencing_setting_recall(struct engine *engine, const struct saved *saved)
{
	for (size_t i = 0; i < saved->count; i++)
		if (saved->numbers[i] && saved->numbers[i] != engine->settings.node)
			(void)nodes_set(&engine->nodes, saved->numbers[i], NODE_FENCING_ON);
}

static void announce(struct engine *engine, uint32_t node, bool is_on)
{
	node_send(engine, NULL,
		  &(struct wire_op){.kind = OP_FENCING_SETTING, .node = node, .is_on = is_on});
}

void fencing_setting_tell(struct engine *engine)
{
	const struct nodelist others = nodes_list(&engine->nodes, NODE_FENCING_ON, 0);

	announce(engine, engine->settings.node, engine->settings.fencing);
	/* This node's own `on` is reason enough for the listeners. */
	for (uint32_t i = 0; i < others.count && !engine->settings.fencing; i++)
		announce(engine, others.nodes[i], true);
}

static void begin_waiting(struct engine *engine, uint32_t node)
{
	node_report(engine, REPORT_WARNING,
		    "'fencing = off' has no effect, because node %u has fencing on", node);
	unfenced_follow_state(engine);
	split_brain_decide_again(engine);
}

static void end_waiting(struct engine *engine)
{
	node_report(engine, REPORT_NOTICE, "fencing is off now, because all nodes have it off");
	unfenced_forget_all(engine);
}

static void note(struct engine *engine, uint32_t node, bool is_on)
{
	bool has_waited = node_waits_for_fencing(engine);
	struct nodelist nodes;

	if (is_on ? !nodes_set(&engine->nodes, node, NODE_FENCING_ON)
		  : !nodes_clear(&engine->nodes, node, NODE_FENCING_ON))
		return;
	nodes = nodes_list(&engine->nodes, NODE_FENCING_ON, 0);
	node_save(engine, (struct saved){SAVED_FENCING_NODES, .numbers = nodes.nodes,
					 .count = nodes.count});
	if (!has_waited)
		begin_waiting(engine, node);
	else if (!node_waits_for_fencing(engine))
		end_waiting(engine);
}

void fencing_setting_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	uint32_t own = engine->settings.node;

	/* An earlier announcement was dropped if a member could not read it, and that member may have been upgraded just now. */
	if (op->kind == OP_PRESENT && origin != own && engine->settings.fencing)
		announce(engine, own, true);
	if (op->kind != OP_FENCING_SETTING || !op->node || PLANTED(OWN_FENCING_SETTING))
		return;
	if (op->node != own)
		note(engine, op->node, op->is_on);
	else if (op->is_on != engine->settings.fencing)
		announce(engine, own, engine->settings.fencing);
}

void fencing_setting_forget(struct engine *engine, uint32_t node)
{
	note(engine, node, false);
}

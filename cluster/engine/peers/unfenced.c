/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/unfenced.h"

#include "cluster/engine/node/node.h"
#include "cluster/state/record/mirror_record.h"
#include "common/planted.h"

const struct nodelist *unfenced_nodes(const struct engine *engine)
{
	return &engine->unfenced;
}

struct nodelist unfenced_may_run(const struct engine *engine)
{
	const struct nodelist met = node_list_met(engine);
	struct nodelist nodes = {0};

	if (engine->settings.fencing)
		return engine->unfenced;
	for (uint32_t i = 0; i < met.count; i++)
		if (node_may_be_partitioned(engine, met.nodes[i]))
			nodelist_add(&nodes, met.nodes[i]);
	return nodes;
}

bool unfenced_hold_up(const struct engine *engine, const struct mirror_record *record)
{
	return engine->unfenced.count > 0 &&
	       legs_entry_is_change(replica_find(engine->replica, record->uuid), &record->entry);
}

void unfenced_add(struct engine *engine, uint32_t node)
{
	if (engine->settings.fencing && node != engine->settings.node && !PLANTED(FORGET_READER))
		nodelist_add(&engine->unfenced, node);
}

static void follow_nodes(struct engine *engine, const uint32_t *nodes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (replica_is_present(engine->replica, nodes[i]))
			nodelist_drop(&engine->unfenced, nodes[i]);
		else if (replica_went_down(engine->replica, nodes[i]) ||
			 (replica_awaits_fencing(engine->replica, nodes[i]) &&
			  !node_sees(engine, nodes[i])))
			unfenced_add(engine, nodes[i]);
	}
}

void unfenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_NODE_DOWN && !membership_is_member(engine->membership, op->node))
		unfenced_add(engine, op->node);
	else if (op->kind == OP_FENCED)
		nodelist_drop(&engine->unfenced, op->node);
	else if (op->kind == OP_PRESENT)
		nodelist_drop(&engine->unfenced, origin);
	else if (op->kind == OP_FOUNDED || op->kind == OP_UNSEEN)
		follow_nodes(engine, op->regions, op->region_count);
}

void unfenced_follow_state(struct engine *engine)
{
	struct nodelist nodes = engine->met;

	/* A new or reinstalled node has met none of those that failed before it came. */
	replica_collect_nodes(engine->replica, &nodes);
	follow_nodes(engine, nodes.nodes, nodes.count);
}

/* For a node that the state has forgotten, OP_NODE_DOWN changes nothing there. The joiner finds the others in the state. */
void unfenced_tell(struct engine *engine)
{
	for (uint32_t i = 0; i < engine->unfenced.count; i++) {
		uint32_t node = engine->unfenced.nodes[i];

		if (!node_sees(engine, node) && !replica_is_present(engine->replica, node) &&
		    !replica_awaits_fencing(engine->replica, node))
			node_send(engine, NULL,
				  &(struct wire_op){.kind = OP_NODE_DOWN, .node = node});
	}
}

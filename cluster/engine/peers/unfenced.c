/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/unfenced.h"

#include "cluster/engine/node/node.h"
#include "cluster/state/record/mirror_record.h"
#include "common/planted.h"

bool unfenced_any(const struct engine *engine)
{
	return nodes_count(&engine->nodes, NODE_UNFENCED) > 0;
}

struct nodelist unfenced_may_run(const struct engine *engine)
{
	const struct nodelist known = node_list_known(engine);
	struct nodelist nodes = {0};

	if (node_waits_for_fencing(engine))
		return nodes_list(&engine->nodes, NODE_UNFENCED, 0);
	for (uint32_t i = 0; i < known.count; i++)
		if (node_may_be_partitioned(engine, known.nodes[i]))
			nodelist_add(&nodes, known.nodes[i]);
	return nodes;
}

bool unfenced_hold_up(const struct engine *engine, const struct mirror_record *record)
{
	return unfenced_any(engine) &&
	       legs_entry_is_change(replica_find(engine->replica, record->uuid), &record->entry);
}

void unfenced_add(struct engine *engine, uint32_t node)
{
	if (node_waits_for_fencing(engine) && node != engine->settings.node &&
	    !PLANTED(FORGET_READER))
		(void)nodes_set(&engine->nodes, node, NODE_UNFENCED);
}

static void follow_nodes(struct engine *engine, const uint32_t *nodes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (replica_is_present(engine->replica, nodes[i]))
			(void)nodes_clear(&engine->nodes, nodes[i], NODE_UNFENCED);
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
		(void)nodes_clear(&engine->nodes, op->node, NODE_UNFENCED);
	else if (op->kind == OP_PRESENT)
		(void)nodes_clear(&engine->nodes, origin, NODE_UNFENCED);
	else if (op->kind == OP_FOUNDED || op->kind == OP_UNSEEN)
		follow_nodes(engine, op->regions, op->region_count);
}

void unfenced_follow_state(struct engine *engine)
{
	struct nodelist nodes = nodes_list(&engine->nodes, NODE_KNOWN, 0);

	/* A new or reinstalled node has met none of those that failed before it came. */
	replica_collect_nodes(engine->replica, &nodes);
	follow_nodes(engine, nodes.nodes, nodes.count);
}

void unfenced_forget_all(struct engine *engine)
{
	nodes_assign(&engine->nodes, NODE_UNFENCED, NULL, 0);
}

/* For a node that the state has forgotten, OP_NODE_DOWN changes nothing there. The joiner finds the others in the state. */
void unfenced_tell(struct engine *engine)
{
	const struct nodelist absent = nodes_list(&engine->nodes, NODE_UNFENCED, NODE_IN_RING);

	for (uint32_t i = 0; i < absent.count; i++) {
		uint32_t node = absent.nodes[i];

		if (!replica_is_present(engine->replica, node) &&
		    !replica_awaits_fencing(engine->replica, node))
			node_send(engine, NULL,
				  &(struct wire_op){.kind = OP_NODE_DOWN, .node = node});
	}
}

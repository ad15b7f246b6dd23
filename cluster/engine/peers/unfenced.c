/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/unfenced.h"

#include "cluster/engine/node/node.h"
#include "cluster/state/mirror_record.h"
#include "common/planted.h"

const struct nodelist *unfenced_nodes(const struct engine *engine)
{
	return &engine->unfenced;
}

bool unfenced_hold_up(const struct engine *engine, const struct mirror_record *record)
{
	const struct regionlog *state = replica_find(engine->replica, record->uuid);

	if (state && state->devices_id)
		return engine->unfenced.count > 0 &&
		       record->entry.layout.devices_id != state->devices_id;
	return engine->unfenced.count > 0 && !legs_entry_was_used(&record->entry);
}

void unfenced_add(struct engine *engine, uint32_t node)
{
	if (engine->settings.fencing && node != engine->settings.node && !PLANTED(FORGET_READER))
		nodelist_add(&engine->unfenced, node);
}

void unfenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_NODE_DOWN && !membership_is_member(engine->membership, op->node))
		unfenced_add(engine, op->node);
	else if (op->kind == OP_FENCED)
		nodelist_drop(&engine->unfenced, op->node);
	else if (op->kind == OP_PRESENT)
		nodelist_drop(&engine->unfenced, origin);
	else if (op->kind == OP_FOUNDED)
		unfenced_follow_state(engine);
}

void unfenced_follow_state(struct engine *engine)
{
	for (uint32_t i = 0; i < engine->met.count; i++) {
		uint32_t node = engine->met.nodes[i];

		if (replica_is_present(engine->replica, node))
			nodelist_drop(&engine->unfenced, node);
		else if (replica_went_down(engine->replica, node) ||
			 (replica_awaits_fencing(engine->replica, node) &&
			  !node_sees(engine, node)))
			unfenced_add(engine, node);
	}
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

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mirror's writes pause while it gets another table. When an array returns, all its mirrors need one, and each would pause until
 * the nodes have done the work for all. So changes for which no write waits take turns.
 */
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

/* A change that takes longer waits for something else, such as a fencing. */
#define TURN_MS 3000

static bool is_changing(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	for (size_t i = 0; state && i < state->node_count; i++)
		if (state->nodes[i].replaces)
			return true;
	return (watch && watch->proposal.sent_ms) ||
	       (state && record && record->entry.layout.devices_id != state->devices_id);
}

bool legs_take_turn(struct engine *engine, const char *uuid)
{
	for (struct legs_turn *turn = engine->legs->turns; turn < engine->legs->turns + LEGS_TURNS;
	     turn++) {
		if (engine->now_ms < turn->until_ms && is_changing(engine, turn->uuid))
			continue;
		ulog_uuid_copy(turn->uuid, uuid);
		turn->until_ms = engine->now_ms + TURN_MS;
		return true;
	}
	return false;
}

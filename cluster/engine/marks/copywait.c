/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/copywait.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

/* Two nodes that resync and wait for each other: recovery_yield.c prevents that, except after a reconnect. */
#define MUTUAL_MS 10000

bool copywait_applies(const struct engine *engine, const struct locallog *log)
{
	return log->active && (log->active->writes_beside_resync ||
			       legs_are_complete(engine, log->uuid, log->active->args.devices_id));
}

/* A region whose copy has failed stays with its node, perhaps for ever. */
static bool may_copy_any(const struct regionlog_node *other, const struct ulog_request *request)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		if (regionset_contains(other->working, (uint32_t)request->regions[i]) &&
		    !regionset_contains(other->primary_only, (uint32_t)request->regions[i]))
			return true;
	return false;
}

/* All I/O of the mirror waits behind the MARK. */
static bool is_worth_waiting(const struct engine *engine, const struct locallog *log,
			     const struct regionlog_node *other, uint64_t since_ms)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint64_t unreported_ms = instance_unreported_copy_ms(log->active);

	/* Without a daemon its kernel ends the copy that it has begun, and begins no other. */
	if (other->absent)
		return engine->now_ms < engine->daemon_ended_ms + unreported_ms;
	/* The other node may be waiting itself, for what is to be repaired behind this suspend. */
	if (log->active->suspending || locallog_state(engine, log)->failed)
		return engine->now_ms < since_ms + unreported_ms;
	return !own || regionset_is_empty(own->working) || engine->now_ms < since_ms + MUTUAL_MS;
}

bool copywait_holds(const struct engine *engine, const struct locallog *log,
		    const struct ulog_request *request, uint64_t since_ms)
{
	const struct regionlog *state = request->region_count ? locallog_state(engine, log) : NULL;

	if (!state || PLANTED(WRITE_UNDER_COPY) || regionset_is_empty(state->unsynced) ||
	    (request->type != ULOG_MARK_REGION && request->type != ULOG_FLUSH))
		return false;
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *other = &state->nodes[i];

		if (other->node != engine->settings.node && may_copy_any(other, request) &&
		    copywait_applies(engine, log) && is_worth_waiting(engine, log, other, since_ms))
			return true;
	}
	return false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/copywait.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

/* A wait that may not end by itself is given up after this. */
#define STUCK_MS 10000

bool copywait_applies(const struct engine *engine, const struct locallog *log)
{
	struct table_legs legs;

	if (!log->active)
		return false;
	legs = legs_of_table(engine, log->uuid, &log->active->args);
	/* The next table may lack the very leg from which the former ones copy. */
	return log->active->writes_beside_resync || legs.has_second_leg || legs.are_outdated;
}

static bool has_any(const struct regionset *regions, const struct regionset *also,
		    const struct ulog_request *request)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		if (regionset_contains(regions, (uint32_t)request->regions[i]) &&
		    regionset_contains(also, (uint32_t)request->regions[i]))
			return true;
	return false;
}

static bool may_copy_any(const struct regionlog *state, const struct regionlog_node *other,
			 const struct ulog_request *request)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		if (regionlog_may_copy(state, other, (uint32_t)request->regions[i]))
			return true;
	return false;
}

static const struct regionlog_node *find_copier(const struct engine *engine,
						const struct locallog *log,
						const struct ulog_request *request)
{
	const struct regionlog *state = request->region_count ? locallog_state(engine, log) : NULL;

	if (!state || PLANTED(WRITE_UNDER_COPY) || regionset_is_empty(state->unsynced) ||
	    (request->type != ULOG_MARK_REGION && request->type != ULOG_FLUSH))
		return NULL;
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *other = &state->nodes[i];

		if (other->node != engine->settings.node && may_copy_any(state, other, request))
			return copywait_applies(engine, log) ? other : NULL;
	}
	return NULL;
}

/*
 * A region whose copy has failed stays with its node, perhaps for ever. And two nodes that resync may wait for each other:
 * recovery_yield.c prevents that, except after a reconnect, or if their copies began before the legs changed.
 */
static bool may_be_stuck(const struct engine *engine, const struct locallog *log,
			 const struct regionlog_node *other, const struct ulog_request *request)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return !other->absent && !other->lost &&
	       (has_any(other->working, other->primary_only, request) ||
		(own && !regionset_is_empty(own->working)));
}

/* Only its suspend shows that a node copies nothing unknown, and a suspend waits for the node's writes. */
static bool is_deadlock(const struct engine *engine, const struct locallog *log,
			const struct regionlog_node *other)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return other->opaque && own && own->opaque;
}

/*
 * A refusal costs little if the table has to be replaced anyway. While the legs change, a deadlock would also hold up all
 * other nodes, which wait for this table's suspend. It takes a mark of the other node on a region that this one copies.
 */
static bool need_not_wait(const struct engine *engine, const struct locallog *log,
			  const struct regionlog_node *other)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return log->active->needs_table ||
	       (own && regionset_overlaps(own->working, other->marked) &&
		legs_table_is_outdated(engine, log->uuid));
}

enum copywait copywait_judge(const struct engine *engine, const struct locallog *log,
			     const struct ulog_request *request, uint64_t since_ms)
{
	const struct regionlog_node *other = find_copier(engine, log, request);

	if (!other)
		return COPYWAIT_PASS;
	if (is_deadlock(engine, log, other))
		return COPYWAIT_REFUSE;
	/* The kernel repeats a refused group of marks one by one. */
	if (may_be_stuck(engine, log, other, request) &&
	    (need_not_wait(engine, log, other) || engine->now_ms >= since_ms + STUCK_MS))
		return COPYWAIT_REFUSE;
	return COPYWAIT_HOLD;
}

uint32_t copywait_missing_node(const struct engine *engine, const struct locallog *log)
{
	for (const struct pending *pending = log->pending; pending; pending = pending->next) {
		const struct regionlog_node *other = find_copier(engine, log, &pending->request);

		if (other && (other->absent || regionlog_awaits_fencing(other)))
			return other->node;
	}
	return 0;
}

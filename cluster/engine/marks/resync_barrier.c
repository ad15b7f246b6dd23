/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/resync_barrier.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"

/* The copier may be dead, hang, or copy slowly: then the write goes on, and the region is copied later. */
#define WAIT_MS  1000
#define PAUSE_MS 3000
/* Most kernels clear their marks within some writes: a suspend stops all writes for a moment. */
#define BLOCKED_MS 10000
/* For all nodes that hold the region to suspend and resume. */
#define SUSPENDS_MS 1500
/* So many operations make a turn of regionlog_copier(): some seconds of many writes. */
#define TURN_OPERATIONS 8192

static uint64_t wait_ms(const struct locallog *log)
{
	return WAIT_MS + instance_long_copy_ms(log->active);
}

/* Under other tables writes wait for the copy before they are marked. */
static bool gives_way(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (!instance_quirks(log->active).waits_for_resync)
		return true;
	/* While it has regions to resync, no other node that writes copies any: recovery_yield.c. */
	if (log->active->writes_beside_resync)
		return own && regionset_is_empty(own->working);
	return legs_of_table(engine, log->uuid, &log->active->args).writes_may_pass;
}

/* Returns the node that is to copy `*region` now, while no node writes it; 0: there is none. */
static uint32_t find_copier(const struct engine *engine, const struct locallog *log,
			    uint64_t *region)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct instance *instance = log->active;

	*region = state ? regionlog_contested(state) : REGION_NONE;
	/* A suspend waits for the write, and ends all copies. */
	if (*region == REGION_NONE || !instance || instance->suspending || !gives_way(engine, log))
		return 0;
	return regionlog_copier(state, (uint32_t)*region,
				replica_position(engine->replica) / TURN_OPERATIONS);
}

/* REGION_NONE: no other node is to copy one now. */
static uint64_t copied_elsewhere(const struct engine *engine, const struct locallog *log)
{
	uint64_t region;
	uint32_t copier = find_copier(engine, log, &region);

	return copier != 0 && copier != engine->settings.node ? region : REGION_NONE;
}

static bool names(const struct ulog_request *request, uint64_t region)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		if (request->regions[i] == region)
			return true;
	return false;
}

bool resync_barrier_must_wait(const struct engine *engine, const struct locallog *log,
			      const struct ulog_request *request, uint64_t since_ms)
{
	uint64_t region;

	if ((request->type != ULOG_MARK_REGION && request->type != ULOG_FLUSH) ||
	    request->region_count == 0 || engine->now_ms >= since_ms + wait_ms(log) ||
	    engine->now_ms < log->marks->barrier_again_ms)
		return false;
	region = copied_elsewhere(engine, log);
	/* What is marked already delays no copy more than before. */
	return region != REGION_NONE && names(request, region) &&
	       !regionset_contains(log->marks->claimed, (uint32_t)region);
}

uint64_t resync_barrier_deadline(const struct engine *engine, const struct locallog *log)
{
	/* The first that waits has come first. */
	for (const struct pending *pending = log->pending; pending; pending = pending->next)
		if (pending->wait == WAIT_STATE &&
		    engine->now_ms < pending->since_ms + wait_ms(log))
			return pending->since_ms + wait_ms(log);
	return UINT64_MAX;
}

/* It is copied before others then, and reported at once. */
static void hurry_copy(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {.kind = OP_WANT, .region_count = 1};

	op.regions = memory_new(1, sizeof(uint32_t));
	op.regions[0] = (uint32_t)copied_elsewhere(engine, log);
	node_send(engine, log, &op);
}

bool resync_barrier_begin(struct engine *engine, struct locallog *log,
			  const struct ulog_request *request)
{
	if (resync_barrier_must_wait(engine, log, request, engine->asked_ms)) {
		hurry_copy(engine, log);
		return true;
	}
	if (engine->now_ms >= engine->asked_ms + wait_ms(log))
		log->marks->barrier_again_ms = engine->now_ms + PAUSE_MS;
	/* It was cleared in between. */
	if (names(request, log->marks->blocked))
		log->marks->blocked_since_ms = 0;
	return false;
}

bool resync_barrier_needs_suspend(const struct engine *engine, struct locallog *log)
{
	struct marks *marks = log->marks;
	bool holds_any = marks->kernel_marked.count || !regionset_is_empty(marks->lent);
	uint64_t region;

	if (!holds_any || !find_copier(engine, log, &region) ||
	    !marks_is_held(log, (uint32_t)region)) {
		marks->blocked_since_ms = 0;
		return false;
	}
	if (marks->blocked_since_ms == 0 || marks->blocked != region) {
		marks->blocked = region;
		marks->blocked_since_ms = engine->now_ms;
	}
	if (engine->now_ms < marks->blocked_since_ms + BLOCKED_MS)
		return false;
	marks->way_until_ms = engine->now_ms + SUSPENDS_MS + wait_ms(log);
	return true;
}

bool resync_barrier_makes_way(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return engine->now_ms < log->marks->way_until_ms && state &&
	       regionset_contains(state->unsynced, (uint32_t)log->marks->blocked);
}

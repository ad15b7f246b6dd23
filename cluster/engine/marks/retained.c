/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks that this node's kernel has cleared, and those it is about to make: kept
 * in the window, until they are let go.
 */
#include "cluster/engine/marks/retained.h"

#include <assert.h>
#include <errno.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

/* So many regions before a resync are not retained, even if it stands still. */
#define RESYNC_LEAD 16
/* Bytes per second, until this daemon has seen a resync: a hard disk. */
#define ASSUMED_RESYNC_RATE (100ULL << 20)

static void give_back(struct locallog *log, struct clears *clears, uint32_t region)
{
	bool was_claimed = regionset_remove(log->marks->claimed, region);

	if (!clears->regions)
		clears->regions = memory_new(WIRE_REGIONS_MAX, sizeof(uint32_t));
	assert(was_claimed && clears->count < WIRE_REGIONS_MAX);
	clears->regions[clears->count++] = region;
}

static void send_clears(struct engine *engine, struct locallog *log, struct clears *clears)
{
	struct wire_op op = {
		.kind = OP_UPDATE, .others = clears->regions, .other_count = clears->count};

	if (clears->count > 0)
		updates_send(engine, log, &op);
	*clears = (struct clears){0};
}

/* It is to be copied, and not by this node. That one flushes the legs itself before it counts. */
static bool others_copy(const struct engine *engine, const struct regionlog *state, uint32_t region)
{
	const struct regionlog_node *own;

	if (!regionset_contains(state->unsynced, region))
		return false;
	own = regionlog_find_node(state, engine->settings.node);
	return !own || !regionset_contains(own->working, region);
}

/* How many regions the resync may copy until the next call: more than since the last one, so that it can gain speed. */
static uint64_t measure_resync_lead(struct marks *marks, const struct regionlog *state)
{
	uint64_t left = state ? regionset_count(state->unsynced) : 0;
	uint64_t copied = marks->resync_left > left ? marks->resync_left - left : 0;
	uint64_t most = window_capacity(marks->window);

	marks->resync_left = left;
	return RESYNC_LEAD + (copied < most ? copied : most);
}

/* The last region that the resync reaches soon. Where writes wait for it, it goes wherever they are. */
static uint64_t find_resync_front(const struct engine *engine, const struct locallog *log,
				  const struct regionlog *state, uint64_t lead)
{
	uint64_t region = state ? regionlog_contested(state) : REGION_NONE;

	if (region == REGION_NONE ||
	    (!log->active->writes_beside_resync &&
	     !legs_of_table(engine, log->uuid, &log->active->args).writes_may_pass))
		return REGION_NONE;
	for (uint64_t i = 0; i < lead && region != REGION_NONE; i++)
		region = regionset_next(state->unsynced, region + 1);
	return region;
}

static bool is_copied_soon(const struct locallog *log, const struct regionlog *state,
			   uint32_t region)
{
	return regionset_contains(state->unsynced, region) &&
	       (region <= log->marks->resync_front || regionlog_is_wanted(state, region));
}

static bool is_worth_keeping(const struct engine *engine, const struct locallog *log,
			     const struct regionlog *state, uint32_t region)
{
	return engine->settings.window_regions > 0 && !engine->quiescing && state &&
	       !(is_copied_soon(log, state, region) && others_copy(engine, state, region));
}

bool retained_is_worth_marking(const struct engine *engine, const struct locallog *log,
			       uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);

	return is_worth_keeping(engine, log, state, region) && !is_copied_soon(log, state, region);
}

/* Its writes had ended at that time, and it is not kept any longer. */
static void let_go(struct engine *engine, struct locallog *log, struct clears *clears,
		   uint32_t region, uint64_t ended_ms)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (unflushed_may_lose(engine, log, ended_ms) && state &&
	    !others_copy(engine, state, region))
		unflushed_add_written(&log->marks->unflushed, region);
	else
		give_back(log, clears, region);
}

/* The oldest first, until no more than `keep` are left, or none that was cleared by `cleared_ms`. */
static void take_oldest(struct engine *engine, struct locallog *log, struct clears *clears,
			uint32_t keep, uint64_t cleared_ms)
{
	uint32_t oldest;
	uint64_t since;

	while (window_count(log->marks->window) > keep && clears->count < WIRE_REGIONS_MAX &&
	       window_oldest(log->marks->window, &oldest, &since) && since <= cleared_ms) {
		if (window_remove(log->marks->window, oldest) == WINDOW_AHEAD) {
			/* It was never written, so it need not wait for a flush of the legs. */
			neighbours_ended(&log->marks->neighbours, false);
			give_back(log, clears, oldest);
		} else {
			let_go(engine, log, clears, oldest, since);
		}
	}
}

void retained_make_room(struct engine *engine, struct locallog *log, struct clears *clears,
			uint32_t wanted)
{
	uint32_t capacity = window_capacity(log->marks->window);
	uint32_t keep = capacity - capacity / 8 - 1;

	if (window_count(log->marks->window) + wanted <= capacity)
		return;
	if (wanted > capacity - keep)
		keep = wanted < capacity ? capacity - wanted : 0;
	take_oldest(engine, log, clears, keep, UINT64_MAX);
}

void retained_take_old(struct engine *engine, struct locallog *log, struct clears *clears)
{
	if (engine->now_ms >= engine->settings.hold_ms)
		take_oldest(engine, log, clears, 0, engine->now_ms - engine->settings.hold_ms);
}

static void clear(struct engine *engine, struct locallog *log, const struct regionlog *state,
		  struct clears *clears, uint32_t region)
{
	log->counters[COUNTER_CLEARS]++;
	heldset_remove(&log->marks->kernel_marked, region);
	/* A write to it may have missed a leg: it stays marked until the suspend, which says that it is out of sync. */
	if (regionset_contains(log->marks->missed, region))
		return;
	if (state && PLANTED(CLEAR_BEFORE_ORDER))
		regionlog_clear(locallog_state(engine, log), engine->settings.node, region);
	regionset_remove(log->marks->inherited, region);
	if (log->active)
		regionset_remove(log->active->told_clear, region);
	/* What was never sent is marked for nobody else. */
	if (regionset_remove(log->marks->staged, region) ||
	    !regionset_contains(log->marks->claimed, region))
		return;
	if (window_contains(log->marks->window, region) ||
	    unflushed_contains(&log->marks->unflushed, region))
		return;
	/* Room for the regions before this one may have filled the message. */
	if (clears->count == WIRE_REGIONS_MAX)
		send_clears(engine, log, clears);
	if (!is_worth_keeping(engine, log, state, region)) {
		let_go(engine, log, clears, region, engine->now_ms);
		return;
	}
	retained_make_room(engine, log, clears, 1);
	window_add(log->marks->window, region, WINDOW_CLEARED, engine->now_ms);
}

int retained_clear(struct engine *engine, struct locallog *log, const uint64_t *regions,
		   uint32_t count)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct clears clears = {0};

	if (!locallog_has_regions(log, regions, count))
		return -EINVAL;
	for (uint32_t i = 0; i < count; i++)
		clear(engine, log, state, &clears, (uint32_t)regions[i]);
	send_clears(engine, log, &clears);
	return 0;
}

static bool may_let_go(const struct engine *engine, const struct locallog *log)
{
	return !node_is_frozen(engine) && log->active && log->active->state == INSTANCE_ACTIVE;
}

bool retained_may_mark_ahead(const struct engine *engine, const struct locallog *log)
{
	return !legs_are_missing_writes(engine, log->uuid) && !legs_are_failing(engine, log->uuid);
}

void retained_withdraw_ahead(struct engine *engine, struct locallog *log)
{
	if (!window_has_ahead(log->marks->window) || !may_let_go(engine, log) ||
	    retained_may_mark_ahead(engine, log))
		return;
	while (window_has_ahead(log->marks->window)) {
		uint32_t regions[WIRE_REGIONS_MAX];
		uint32_t count = window_list_ahead(log->marks->window, regions, WIRE_REGIONS_MAX);
		struct clears clears = {0};

		for (uint32_t i = 0; i < count; i++) {
			window_remove(log->marks->window, regions[i]);
			give_back(log, &clears, regions[i]);
		}
		send_clears(engine, log, &clears);
	}
}

/* As large as the settings allow, at the speed of the last resync. */
static void fit_window(struct engine *engine, struct locallog *log, struct clears *clears)
{
	uint64_t rate = log->trend.last_rate ? log->trend.last_rate : ASSUMED_RESYNC_RATE;
	uint64_t sectors = rate / 512 * engine->settings.crash_resync_ms / 1000;
	uint64_t regions = sectors / log->active->args.region_size_sectors;

	if (regions < engine->settings.window_regions || engine->settings.window_regions == 0)
		regions = engine->settings.window_regions;
	if (regions > ENGINE_WINDOW_MAX)
		regions = ENGINE_WINDOW_MAX;
	take_oldest(engine, log, clears, (uint32_t)regions, UINT64_MAX);
	window_resize(log->marks->window, (uint32_t)regions);
}

void retained_let_go(struct engine *engine, struct locallog *log, bool everything)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct clears clears = {0};

	if (!may_let_go(engine, log))
		return;
	fit_window(engine, log, &clears);
	if (everything)
		take_oldest(engine, log, &clears, 0, UINT64_MAX);
	else if (retained_deadline(engine, log) <= engine->now_ms)
		retained_take_old(engine, log, &clears);
	log->marks->resync_front =
		find_resync_front(engine, log, state, measure_resync_lead(log->marks, state));
	/* Somebody waits to copy what is out of sync: that is let go at once. */
	for (uint64_t wanted = state && window_count(log->marks->window)
				       ? regionset_next(state->unsynced, 0)
				       : REGION_NONE;
	     wanted != REGION_NONE && clears.count < WIRE_REGIONS_MAX;) {
		uint64_t claimed = regionset_next(log->marks->claimed, wanted);

		if (claimed == REGION_NONE)
			break;
		if (claimed != wanted) {
			wanted = regionset_next(state->unsynced, claimed);
			continue;
		}
		if (is_copied_soon(log, state, (uint32_t)wanted) &&
		    others_copy(engine, state, (uint32_t)wanted) &&
		    window_remove(log->marks->window, (uint32_t)wanted))
			give_back(log, &clears, (uint32_t)wanted);
		wanted = regionset_next(state->unsynced, wanted + 1);
	}
	send_clears(engine, log, &clears);
	unflushed_follow_resync(engine, log);
	unflushed_follow(engine, log);
}

void retained_copied(struct engine *engine, struct locallog *log, const uint32_t *regions,
		     uint32_t count)
{
	struct wire_op op = {.kind = OP_UPDATE};

	if (count == 0 || !unflushed_may_lose(engine, log, engine->now_ms))
		return;
	op.regions = memory_new(count, sizeof(*regions));
	for (uint32_t i = 0; i < count; i++) {
		/* Its CLEAR is still to come. */
		if (heldset_contains(&log->marks->kernel_marked, regions[i]))
			continue;
		window_remove(log->marks->window, regions[i]);
		regionset_remove(log->marks->unflushed.begun, regions[i]);
		regionset_add(log->marks->unflushed.waiting, regions[i]);
		if (!regionset_contains(log->marks->claimed, regions[i]))
			op.regions[op.region_count++] = regions[i];
	}
	if (op.region_count == 0) {
		wire_op_free(&op);
		return;
	}
	updates_claim(log, &op);
	updates_send(engine, log, &op);
}

void retained_legs_flushed(struct engine *engine, struct locallog *log, int result)
{
	struct unflushed *unflushed = &log->marks->unflushed;
	struct clears clears = {0};

	if (!unflushed_ended(engine, log, result))
		return;
	/* What cannot be said now is said after the next flush. */
	if (!may_let_go(engine, log))
		regionset_add_all(unflushed->waiting, unflushed->begun);
	for (uint64_t region = regionset_next(unflushed->begun, 0);
	     region != REGION_NONE && may_let_go(engine, log);
	     region = regionset_next(unflushed->begun, region + 1)) {
		if (clears.count == WIRE_REGIONS_MAX)
			send_clears(engine, log, &clears);
		give_back(log, &clears, (uint32_t)region);
	}
	regionset_clear(unflushed->begun);
	send_clears(engine, log, &clears);
}

uint64_t retained_deadline(const struct engine *engine, const struct locallog *log)
{
	uint32_t region;
	uint64_t since;

	if (!may_let_go(engine, log) || !window_oldest(log->marks->window, &region, &since))
		return UINT64_MAX;
	/* Later than its time, so that what comes behind it shares the message. */
	return since + engine->settings.hold_ms + engine->settings.hold_ms / 4;
}

void retained_drop_all(struct locallog *log)
{
	uint32_t region;
	uint64_t since;

	while (window_oldest(log->marks->window, &region, &since))
		window_remove(log->marks->window, region);
}

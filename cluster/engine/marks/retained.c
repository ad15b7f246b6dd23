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

/* So that the default of mark-ahead allows a whole extent also with small regions. */
#define EXTENT_REGIONS_MAX 256
/* A first write marks less than its extent if the window has no room for so many. */
#define EXTENTS_IN_WINDOW 16

/* So many regions before a resync are not retained, even if it stands still. */
#define RESYNC_LEAD 16
/* Bytes per second, until this daemon has seen a resync: a hard disk. */
#define ASSUMED_RESYNC_RATE (100ULL << 20)

/* Millions of marks may end at once. They go in small steps, so that no mark that a write waits for is queued behind them. */
#define LEAVE_AGAIN_MS      2
#define LEAVE_IN_FLIGHT_MAX 2

static bool may_let_go(const struct engine *engine, const struct locallog *log)
{
	return !node_is_frozen(engine) && log->active && log->active->state == INSTANCE_ACTIVE;
}

static void spare_needed(const struct marks *marks, struct regionset *regions)
{
	heldset_subtract(&marks->kernel_marked, regions);
	regionset_remove_all(regions, marks->lent);
	regionset_remove_all(regions, marks->inherited);
	regionset_remove_all(regions, marks->missed);
}

/* Ends as many of the marks that are leaving as one operation can name. Its message leaves at `due_ms`. */
static void give_back(struct engine *engine, struct locallog *log, uint64_t due_ms)
{
	struct marks *marks = log->marks;
	struct wire_op op = {.kind = OP_UPDATE};

	if (regionset_is_empty(marks->leaving) || !may_let_go(engine, log))
		return;
	marks->leave_again_ms = engine->now_ms + LEAVE_AGAIN_MS;
	if (regionset_count(marks->leaving) > WIRE_REGIONS_MAX &&
	    outbox_in_flight(engine->outbox) >= LEAVE_IN_FLIGHT_MAX)
		return;
	spare_needed(marks, marks->leaving);
	op.others = wire_op_regions(marks->leaving, 0, &op.other_count);
	if (op.other_count == 0)
		return;
	for (uint32_t i = 0; i < op.other_count; i++)
		regionset_remove(marks->claimed, op.others[i]);
	regionset_remove_range(marks->leaving, op.others[0],
			       (uint64_t)op.others[op.other_count - 1] + 1);
	updates_send_by(engine, log, &op, due_ms);
}

/* Keeps only the regions that are to be copied, and not by this node. That one flushes the legs itself before it counts. */
static void keep_others_copies(const struct engine *engine, const struct regionlog *state,
			       struct regionset *regions)
{
	const struct regionlog_node *own = regionlog_find_node(state, engine->settings.node);

	regionset_intersect(regions, state->unsynced);
	if (own)
		regionset_remove_all(regions, own->working);
}

/* Their writes had ended at that time, and they are not kept any longer. Frees the set. */
static void let_go(struct engine *engine, struct locallog *log, struct regionset *regions,
		   uint64_t ended_ms)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct marks *marks = log->marks;

	window_remove(marks->window, regions);
	spare_needed(marks, regions);
	if (state && unflushed_may_lose(engine, log, ended_ms)) {
		struct regionset *written = regionset_copy(regions);
		struct regionset *copied = regionset_copy(regions);

		keep_others_copies(engine, state, copied);
		regionset_remove_all(written, copied);
		regionset_remove_all(written, marks->unwritten);
		regionset_remove_all(regions, written);
		regionset_free(copied);
		unflushed_add_written(&marks->unflushed, written);
		regionset_free(written);
	}
	regionset_remove_all(marks->unwritten, regions);
	regionset_add_all(marks->leaving, regions);
	regionset_free(regions);
}

/* How many regions the resync may copy until the next call: more than since the last one, so that it can gain speed. */
static uint64_t measure_resync_lead(struct marks *marks, const struct regionlog *state)
{
	uint64_t left = state ? regionset_count(state->unsynced) : 0;
	uint64_t copied = marks->resync_left > left ? marks->resync_left - left : 0;
	uint64_t most = marks->limit;

	marks->resync_left = left;
	copied += copied / 2;
	return RESYNC_LEAD + (copied < most ? copied : most);
}

static bool writes_pass_resyncs(const struct engine *engine, const struct locallog *log)
{
	return legs_are_complete(engine, log->uuid, log->active->args.devices_id) ||
	       legs_of_table(engine, log->uuid, &log->active->args).writes_may_pass;
}

/* The last region that the resync reaches soon. Where writes wait for it, it goes wherever they are. */
static uint64_t find_resync_front(const struct engine *engine, const struct locallog *log,
				  const struct regionlog *state, uint64_t lead)
{
	uint64_t region = state ? regionlog_contested(state) : REGION_NONE;

	if (region == REGION_NONE ||
	    (!log->active->writes_beside_resync && instance_quirks(log->active).waits_for_resync &&
	     !legs_of_table(engine, log->uuid, &log->active->args).writes_may_pass))
		return REGION_NONE;
	for (uint64_t i = 0; i < lead && region != REGION_NONE; i++)
		region = regionset_next(state->unsynced, region + 1);
	return region;
}

/* Regions stay out of sync while only one leg is in use, but nothing copies them. */
static bool is_resyncing(const struct engine *engine, const struct locallog *log,
			 const struct regionlog *state)
{
	return state && !regionset_is_empty(state->unsynced) &&
	       !legs_of_table(engine, log->uuid, &log->active->args).is_only_one;
}

/* A new set: those of `regions` that the resync reaches soon. */
static struct regionset *copied_soon(const struct locallog *log, const struct regionlog *state,
				     const struct regionset *regions)
{
	struct regionset *soon = regionset_copy(regions);

	if (log->marks->resync_front != REGION_NONE)
		regionset_remove_range(soon, log->marks->resync_front + 1, LOGARGS_REGIONS_MAX);
	for (size_t i = 0; i < state->wanted_count; i++)
		if (regionset_contains(regions, state->wanted[i]))
			regionset_add(soon, state->wanted[i]);
	regionset_intersect(soon, state->unsynced);
	return soon;
}

/* Somebody waits to copy these, so they are let go at once. */
static void make_way(struct engine *engine, struct locallog *log, const struct regionset *regions)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct regionset *soon;

	if (!is_resyncing(engine, log, state))
		return;
	soon = copied_soon(log, state, regions);
	keep_others_copies(engine, state, soon);
	let_go(engine, log, soon, engine->now_ms);
}

uint32_t retained_extent_regions(const struct engine *engine, const struct locallog *log)
{
	uint32_t regions;

	assert(log->active);
	regions = engine->settings.extent_sectors / log->active->args.region_size_sectors;
	if (regions == 0)
		return 1;
	return regions < EXTENT_REGIONS_MAX ? regions : EXTENT_REGIONS_MAX;
}

static bool retains(const struct engine *engine, const struct locallog *log)
{
	return log->marks->limit > 0 && !engine->quiescing && locallog_state(engine, log);
}

static uint64_t used(const struct marks *marks)
{
	return window_count(marks->window) + regionset_count(marks->lent);
}

static struct busy_limits limits_of_busy(const struct engine *engine)
{
	return (struct busy_limits){engine->settings.widen_after_writes, engine->settings.hold_ms};
}

static bool is_busy(const struct engine *engine, const struct locallog *log)
{
	const struct busy_limits limits = limits_of_busy(engine);

	return log->active &&
	       busy_is(&log->marks->busy, &limits,
		       used(log->marks) / retained_extent_regions(engine, log), engine->now_ms);
}

uint32_t retained_hold_ms(const struct engine *engine, const struct locallog *log)
{
	uint32_t hold_ms = engine->settings.hold_ms;

	return is_busy(engine, log) ? hold_ms * BUSY_HOLD_PERCENT / 100 : hold_ms;
}

/* The oldest first, until no more than `keep` are left. */
static void shrink(struct engine *engine, struct locallog *log, uint64_t keep)
{
	struct marks *marks = log->marks;
	uint64_t first_ms, last_ms;

	while (used(marks) > keep && window_oldest(marks->window, &first_ms, &last_ms))
		let_go(engine, log, window_take_oldest(marks->window, used(marks) - keep), last_ms);
}

/* Many go at once: each message is the same work, whatever it carries. */
static void make_room(struct engine *engine, struct locallog *log)
{
	uint32_t limit = log->marks->limit;

	if (used(log->marks) > limit)
		shrink(engine, log, limit - limit / 8);
}

static void take_old(struct engine *engine, struct locallog *log)
{
	uint64_t ended_ms;
	struct regionset *idle = window_take_aged(log->marks->window, retained_hold_ms(engine, log),
						  engine->now_ms, &ended_ms);

	if (idle)
		let_go(engine, log, idle, ended_ms);
}

bool retained_take_back(struct locallog *log, uint32_t region)
{
	struct marks *marks = log->marks;

	regionset_remove(marks->unwritten, region);
	return unflushed_remove(&marks->unflushed, region) ||
	       regionset_remove(marks->leaving, region) ||
	       regionset_contains(window_regions(marks->window), region);
}

void retained_take_back_all(struct locallog *log, const struct regionset *regions)
{
	struct marks *marks = log->marks;

	regionset_remove_all(marks->unflushed.waiting, regions);
	regionset_remove_all(marks->unflushed.begun, regions);
	regionset_remove_all(marks->leaving, regions);
}

/* --- marks ahead --- */

bool retained_may_mark_ahead(const struct engine *engine, const struct locallog *log)
{
	return !legs_are_missing_writes(engine, log->uuid) && !legs_are_failing(engine, log->uuid);
}

/* A mark would make the copy of these regions wait, or count for nothing. */
static void spare_resync(const struct engine *engine, const struct locallog *log,
			 struct regionset *regions)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct regionset *soon;

	if (!is_resyncing(engine, log, state))
		return;
	soon = copied_soon(log, state, regions);
	regionset_remove_all(regions, soon);
	regionset_free(soon);
	for (size_t i = 0; i < state->node_count; i++)
		regionset_remove_all(regions, state->nodes[i].working);
}

void retained_mark_ahead(struct engine *engine, struct locallog *log, uint64_t first, uint64_t end)
{
	uint64_t count = log->active->args.region_count;
	struct marks *marks = log->marks;
	struct regionset *regions;

	if (!retains(engine, log) || !retained_may_mark_ahead(engine, log))
		return;
	regions = regionset_new();
	regionset_add_range(regions, first, end < count ? end : count);
	regionset_remove_all(regions, marks->lent);
	spare_resync(engine, log, regions);
	retained_take_back_all(log, regions);
	window_add(marks->window, regions, engine->now_ms);
	regionset_remove_all(regions, marks->claimed);
	regionset_remove_all(regions, marks->staged);
	regionset_add_all(marks->unwritten, regions);
	regionset_add_all(marks->staged, regions);
	regionset_free(regions);
}

/*
 * Where the window is limited, regions that nobody has written must not displace those in use. And a write map would count them as
 * written for good, so a write to unwritten space marks only its own region.
 */
static void mark_extent(struct engine *engine, struct locallog *log, uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint32_t regions = retained_extent_regions(engine, log);
	uint32_t limit = log->marks->limit;
	uint64_t first;

	if (used(log->marks) > limit - limit / 4 ||
	    (state && state->unwritten && regionset_contains(state->unwritten, region)))
		return;
	while (regions > engine->settings.mark_ahead_regions || regions > limit / EXTENTS_IN_WINDOW)
		regions /= 2;
	if (regions <= 1)
		return;
	first = region - region % regions;
	retained_mark_ahead(engine, log, first, first + regions);
}

void retained_follow_first_write(struct engine *engine, struct locallog *log, uint32_t region)
{
	const struct busy_limits limits = limits_of_busy(engine);
	const struct regionset *staged = log->marks->staged;

	/* The kernel splits a large write into adjacent regions. */
	if (!regionset_contains(staged, region - 1) && !regionset_contains(staged, region + 1))
		busy_count_first_write(&log->marks->busy, &limits, engine->now_ms);
	if (is_busy(engine, log))
		mark_extent(engine, log, region);
}

void retained_withdraw_ahead(struct engine *engine, struct locallog *log)
{
	if (regionset_is_empty(log->marks->unwritten) || !may_let_go(engine, log) ||
	    retained_may_mark_ahead(engine, log))
		return;
	let_go(engine, log, regionset_copy(log->marks->unwritten), engine->now_ms);
	regionset_clear(log->marks->unwritten);
	give_back(engine, log, 0);
}

void retained_pass(struct engine *engine, struct locallog *log, uint64_t first, uint64_t end)
{
	struct regionset *passed = regionset_part(window_regions(log->marks->window), first, end);

	regionset_remove_all(passed, log->marks->unwritten);
	let_go(engine, log, passed, engine->now_ms);
	unflushed_follow_stream(engine, log);
}

void retained_follow_marks(struct engine *engine, struct locallog *log, bool sends)
{
	make_room(engine, log);
	if (sends)
		take_old(engine, log);
	/* Nobody waits for these, so they can share the next message of a stream. */
	give_back(engine, log, engine->now_ms + STREAM_PERIOD_MS);
}

/* --- clears --- */

static struct regionset *set_of(uint32_t region)
{
	struct regionset *set = regionset_new();

	regionset_add(set, region);
	return set;
}

static void clear(struct engine *engine, struct locallog *log, uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct marks *marks = log->marks;

	log->counters[COUNTER_CLEARS]++;
	heldset_remove(&marks->kernel_marked, region);
	regionset_remove(marks->lent, region);
	/* A write to it may have missed a leg: it stays marked until the suspend, which says that it is out of sync. */
	if (regionset_contains(marks->missed, region))
		return;
	if (state && PLANTED(CLEAR_BEFORE_ORDER))
		regionlog_clear(locallog_state(engine, log), engine->settings.node, region);
	if (log->active)
		regionset_remove(log->active->told_clear, region);
	/* The kernel also clears what it has copied. That is not worth keeping. */
	if (!regionset_remove(marks->inherited, region) &&
	    unflushed_contains(&marks->unflushed, region))
		return;
	if (!regionset_contains(marks->claimed, region))
		return;
	retained_take_back(log, region);
	if (!state || !retains(engine, log)) {
		let_go(engine, log, set_of(region), engine->now_ms);
		return;
	}
	window_touch(marks->window, region, retained_extent_regions(engine, log), engine->now_ms);
	if (regionset_contains(state->unsynced, region)) {
		struct regionset *one = set_of(region);

		make_way(engine, log, one);
		regionset_free(one);
	}
}

/* The module has kept them for the hold time already, unless a suspend or a failure ends them. */
static void clear_extents(struct engine *engine, struct locallog *log, uint64_t range)
{
	struct regionset *regions =
		regionset_part(log->marks->lent, (uint32_t)range,
			       ulog_range_end(range, log->active->args.region_count));

	regionset_remove_all(log->marks->lent, regions);
	/* A suspend ends all marks with one operation. */
	if (retains(engine, log) && log->active->suspending) {
		window_add(log->marks->window, regions, engine->now_ms);
		regionset_clear(regions);
	}
	let_go(engine, log, regions, engine->now_ms);
}

int retained_clear(struct engine *engine, struct locallog *log, const uint64_t *regions,
		   uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (!ulog_is_range(regions[i]) && !locallog_has_regions(log, &regions[i], 1))
			return -EINVAL;
	for (uint32_t i = 0; i < count; i++)
		if (ulog_is_range(regions[i]))
			clear_extents(engine, log, regions[i]);
		else
			clear(engine, log, (uint32_t)regions[i]);
	make_room(engine, log);
	give_back(engine, log, 0);
	return 0;
}

/* --- time --- */

static uint32_t find_limit(const struct engine *engine, const struct locallog *log)
{
	const struct engine_settings *settings = &engine->settings;
	uint64_t rate = log->trend.last_rate ? log->trend.last_rate : ASSUMED_RESYNC_RATE;
	uint64_t regions = rate / 512 * settings->crash_resync_ms / 1000 /
			   log->active->args.region_size_sectors;

	if (settings->window_regions == 0)
		return 0;
	if (settings->window_adapts && settings->crash_resync_ms == 0 &&
	    writes_pass_resyncs(engine, log))
		return RETAINED_MAX;
	if (regions < settings->window_regions)
		return settings->window_regions;
	return regions < ENGINE_WINDOW_MAX ? (uint32_t)regions : ENGINE_WINDOW_MAX;
}

static void set_limit(const struct engine *engine, struct locallog *log, uint32_t limit)
{
	log->marks->limit = limit;
	window_size_generations(log->marks->window, engine->settings.hold_ms / 4, limit / 8);
}

/* Later than its time, so that what comes behind it shares the message. */
static uint64_t oldest_due_ms(const struct engine *engine, const struct locallog *log)
{
	uint64_t span_ms = engine->settings.hold_ms / 4;
	uint64_t first_ms, last_ms;

	if (!window_oldest(log->marks->window, &first_ms, &last_ms))
		return UINT64_MAX;
	return retained_hold_ms(engine, log) +
	       (last_ms > first_ms + span_ms ? last_ms : first_ms + span_ms);
}

void retained_let_go(struct engine *engine, struct locallog *log, bool everything)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct marks *marks = log->marks;
	uint64_t lead;

	if (!may_let_go(engine, log))
		return;
	set_limit(engine, log, find_limit(engine, log));
	shrink(engine, log, everything ? 0 : marks->limit);
	if (oldest_due_ms(engine, log) <= engine->now_ms)
		take_old(engine, log);
	lead = measure_resync_lead(marks, state);
	marks->resync_front = find_resync_front(engine, log, state, lead);
	make_way(engine, log, window_regions(marks->window));
	give_back(engine, log, 0);
	(void)retained_follow_labels(engine, log);
	unflushed_follow_resync(engine, log);
	unflushed_follow(engine, log);
}

void retained_copied(struct engine *engine, struct locallog *log, const uint32_t *regions,
		     uint32_t count)
{
	struct marks *marks = log->marks;
	struct wire_op op = {.kind = OP_UPDATE};
	struct regionset *copied;

	if (count == 0 || !unflushed_may_lose(engine, log, engine->now_ms))
		return;
	copied = regionset_new();
	regionset_add_many(copied, regions, count);
	/* The CLEARs of these are still to come. */
	heldset_subtract(&marks->kernel_marked, copied);
	regionset_remove_all(copied, marks->lent);
	window_remove(marks->window, copied);
	regionset_remove_all(marks->unwritten, copied);
	retained_take_back_all(log, copied);
	regionset_add_all(marks->unflushed.waiting, copied);
	regionset_remove_all(copied, marks->claimed);
	op.regions = wire_op_regions(copied, 0, &op.region_count);
	regionset_free(copied);
	if (op.region_count == 0)
		return;
	updates_claim(log, &op);
	updates_send(engine, log, &op);
}

static void give_back_flushed(struct engine *engine, struct locallog *log)
{
	struct marks *marks = log->marks;

	regionset_add_all(marks->leaving, marks->unflushed.begun);
	regionset_clear(marks->unflushed.begun);
	give_back(engine, log, 0);
}

void retained_legs_flushed(struct engine *engine, struct locallog *log, int result)
{
	if (unflushed_ended(engine, log, result))
		give_back_flushed(engine, log);
}

bool retained_follow_labels(struct engine *engine, struct locallog *log)
{
	if (!unflushed_checked(engine, log))
		return false;
	give_back_flushed(engine, log);
	return true;
}

bool retained_are_leaving(const struct locallog *log)
{
	return !regionset_is_empty(log->marks->leaving) && log->active &&
	       log->active->state == INSTANCE_ACTIVE;
}

uint64_t retained_deadline(const struct engine *engine, const struct locallog *log)
{
	if (!may_let_go(engine, log))
		return UINT64_MAX;
	return retained_are_leaving(log) ? log->marks->leave_again_ms : oldest_due_ms(engine, log);
}

void retained_drop_all(const struct engine *engine, struct locallog *log)
{
	struct marks *marks = log->marks;

	window_clear(marks->window);
	regionset_clear(marks->unwritten);
	regionset_clear(marks->leaving);
	set_limit(engine, log, log->active ? find_limit(engine, log) : marks->limit);
}

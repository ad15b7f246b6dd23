/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/unflushed.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks_internal.h"
#include "common/planted.h"

/* Between the beginnings of two: while a window is too small for all that is written, marks are let go all the time. */
#define PAUSE_MS  1000
#define FAILED_MS 5000
/* The same for copies alone. Each flush takes a process and the disks' time from writers; a crash repeats so much of a resync. */
#define RESYNC_PAUSE_MS 5000
/* The same behind a sequential writer. What it has written since the last flush is most of what its crash costs. */
#define STREAM_PAUSE_MS 400
/* How long legs without a volatile cache are taken to have none. */
#define NO_CACHE_MS 60000

void unflushed_init(struct unflushed *unflushed)
{
	*unflushed = (struct unflushed){.waiting = regionset_new(), .begun = regionset_new()};
}

void unflushed_free(struct unflushed *unflushed)
{
	regionset_free(unflushed->waiting);
	regionset_free(unflushed->begun);
}

void unflushed_forget(struct unflushed *unflushed)
{
	regionset_clear(unflushed->waiting);
	regionset_clear(unflushed->begun);
	unflushed->outdated = unflushed->flushing != 0;
	unflushed->has_writes = unflushed->has_stream = false;
	unflushed->safe_ms = unflushed->begun_ms = unflushed->retry_ms = unflushed->copied_ms = 0;
	unflushed->checking = unflushed->cacheless_ms = 0;
	unflushed->last = LAST_FLUSH_NONE;
}

bool unflushed_may_lose(const struct engine *engine, const struct locallog *log, uint64_t ended_ms)
{
	return engine->ports.flush_legs && ended_ms >= log->marks->unflushed.safe_ms &&
	       !PLANTED(CLEAN_UNFLUSHED);
}

bool unflushed_contains(const struct unflushed *unflushed, uint32_t region)
{
	return regionset_contains(unflushed->waiting, region) ||
	       regionset_contains(unflushed->begun, region);
}

void unflushed_add_written(struct unflushed *unflushed, const struct regionset *regions)
{
	regionset_add_all(unflushed->waiting, regions);
	unflushed->has_writes = unflushed->has_writes || !regionset_is_empty(regions);
}

bool unflushed_remove(struct unflushed *unflushed, uint32_t region)
{
	return regionset_remove(unflushed->waiting, region) ||
	       regionset_remove(unflushed->begun, region);
}

uint64_t unflushed_count(const struct unflushed *unflushed)
{
	return regionset_count(unflushed->waiting) + regionset_count(unflushed->begun);
}

static bool resyncs(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return own && !regionset_is_empty(own->working);
}

/* What this node resyncs it marks only later, when it reports the copies. */
static bool may_write(const struct engine *engine, const struct locallog *log)
{
	return !regionset_is_empty(log->marks->claimed) || resyncs(engine, log);
}

/* The copies had ended before they were reported. */
static bool may_lose_copies(const struct engine *engine, const struct locallog *log)
{
	uint64_t copied_ms = log->marks->unflushed.copied_ms;

	return copied_ms && unflushed_may_lose(engine, log, copied_ms - 1);
}

static uint64_t pause_ms(const struct engine *engine, const struct locallog *log)
{
	const struct unflushed *unflushed = &log->marks->unflushed;

	if (unflushed->begun_ms == 0 || may_lose_copies(engine, log))
		return 0;
	if (!unflushed->has_writes && resyncs(engine, log))
		return RESYNC_PAUSE_MS;
	return unflushed->has_stream ? STREAM_PAUSE_MS : PAUSE_MS;
}

static bool is_due(const struct engine *engine, const struct locallog *log)
{
	const struct unflushed *unflushed = &log->marks->unflushed;

	if (unflushed->last == LAST_FLUSH_WANTED || engine->quiescing)
		return true;
	if (unflushed->retry_ms)
		return engine->now_ms >= unflushed->retry_ms;
	return engine->now_ms >= unflushed->begun_ms + pause_ms(engine, log);
}

/* The first one only finds the legs, and whether they have such caches: who removes a mirror gives no time for that. */
static bool is_wanted(const struct engine *engine, const struct locallog *log)
{
	const struct unflushed *unflushed = &log->marks->unflushed;

	return !regionset_is_empty(unflushed->waiting) || unflushed->last == LAST_FLUSH_WANTED ||
	       (unflushed->safe_ms == 0 && may_write(engine, log)) || may_lose_copies(engine, log);
}

void unflushed_follow(struct engine *engine, struct locallog *log)
{
	struct unflushed *unflushed = &log->marks->unflushed;

	if (!engine->ports.flush_legs || unflushed->flushing || unflushed->checking ||
	    !log->active || !is_wanted(engine, log) || !is_due(engine, log))
		return;
	regionset_move(unflushed->begun, unflushed->waiting);
	if (unflushed->last == LAST_FLUSH_WANTED)
		unflushed->last = LAST_FLUSH_BEGUN;
	unflushed->has_writes = unflushed->has_stream = false;
	unflushed->begun_ms = engine->now_ms;
	if (engine->now_ms < unflushed->cacheless_ms)
		unflushed->checking = label_check_begin(engine, log->uuid);
	if (unflushed->checking)
		return;
	log->counters[COUNTER_LEG_FLUSHES]++;
	unflushed->flushing = node_flush_legs(engine, log->uuid);
}

void unflushed_follow_stream(struct engine *engine, struct locallog *log)
{
	log->marks->unflushed.has_stream = true;
	unflushed_follow(engine, log);
}

void unflushed_follow_resync(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct unflushed *unflushed = &log->marks->unflushed;

	if (!log->active || !state || !legs_ends_resyncs(engine, state) ||
	    !regionset_is_empty(state->unsynced) ||
	    !legs_are_being_filled(engine, log->uuid, &log->active->args))
		unflushed->copied_ms = 0;
	else if (!unflushed->copied_ms)
		unflushed->copied_ms = engine->now_ms;
	log->are_copies_flushed = unflushed->copied_ms && !may_lose_copies(engine, log);
	if (may_lose_copies(engine, log))
		unflushed_follow(engine, log);
}

static void end_flush(const struct engine *engine, struct unflushed *unflushed, bool has_failed)
{
	if (unflushed->last == LAST_FLUSH_BEGUN)
		unflushed->last = has_failed ? LAST_FLUSH_FAILED : LAST_FLUSH_DONE;
	unflushed->retry_ms = has_failed ? engine->now_ms + FAILED_MS : 0;
	if (has_failed) {
		regionset_add_all(unflushed->waiting, unflushed->begun);
		regionset_clear(unflushed->begun);
	} else {
		unflushed->safe_ms = unflushed->begun_ms;
	}
}

bool unflushed_awaits(const struct locallog *log, uint64_t serial)
{
	return log->marks->unflushed.flushing == serial;
}

bool unflushed_ended(struct engine *engine, struct locallog *log, int result)
{
	struct unflushed *unflushed = &log->marks->unflushed;
	bool outdated = unflushed->outdated;

	unflushed->flushing = 0;
	unflushed->outdated = false;
	if (outdated)
		return false;
	/* Only another table ends the belief that the legs have no cache. */
	if (result == LEGS_WITHOUT_CACHE && !instance_quirks(log->active).reloads_for_cache)
		result = 0;
	if (result < 0 && !unflushed->retry_ms && unflushed->last == LAST_FLUSH_NONE)
		node_report(engine, REPORT_WARNING,
			    "%s: cannot flush the write caches of the legs: %s; regions stay dirty",
			    node_log_name(log->uuid), device_strerror(result));
	if (result == LEGS_WITHOUT_CACHE)
		unflushed->cacheless_ms = engine->now_ms + NO_CACHE_MS;
	if (result >= 0)
		unflushed->checking = label_check_begin(engine, log->uuid);
	if (unflushed->checking)
		return false;
	end_flush(engine, unflushed, result < 0);
	if (result == LEGS_WITHOUT_CACHE) {
		unflushed->safe_ms = unflushed->cacheless_ms;
		regionset_add_all(unflushed->begun, unflushed->waiting);
		regionset_clear(unflushed->waiting);
		if (unflushed->last == LAST_FLUSH_WANTED)
			unflushed->last = LAST_FLUSH_DONE;
	}
	return result >= 0;
}

bool unflushed_checked(struct engine *engine, struct locallog *log)
{
	struct unflushed *unflushed = &log->marks->unflushed;
	int result = unflushed->checking
			     ? label_check_result(engine, log->uuid, unflushed->checking)
			     : -EINPROGRESS;

	if (result == -EINPROGRESS)
		return false;
	unflushed->checking = 0;
	end_flush(engine, unflushed, result < 0);
	return true;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/errors/synccount.h"

#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/tables/errors/silentfailure.h"
#include "common/planted.h"

/* Device-mapper tells of an error a moment after the kernel's worker has met it. */
#define TOLD_MS 5
/* Reading errors takes some milliseconds. */
#define READ_MS 2000

static uint64_t count_in_sync(const struct engine *engine, const struct locallog *log,
			      const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct table_legs legs = legs_of_table(engine, log->uuid, &instance->args);
	uint64_t count = state && instance_knows_its_legs(engine, log, instance)
				 ? regionlog_sync_count(state, instance->args.region_count)
				 : 0;

	/*
	 * A leg lacks data, or the mirror has a device that keeps nothing beside the only leg. Told "all", the kernel would
	 * take that one for the source of copies after an error of the first leg (fail_mirror() in dm-raid1.c). An
	 * outdated table may be such a one.
	 */
	if (count == instance->args.region_count && (legs.is_split || legs.are_outdated))
		count--;
	return count;
}

/* Nobody knows what an earlier daemon has told the worker. Whether it or a status got less shows only after a moment. */
static bool is_too_late_for_all(const struct instance *instance)
{
	return instance->args.kind == MIRROR_LABELLED && !silentfailure_has_heard_all(instance) &&
	       (instance->reconnect || instance->errors.got_less) && !PLANTED(ALL_AFTER_WRITES);
}

static void answer(struct engine *engine, const struct locallog *log, struct instance *instance,
		   const struct ulog_request *request, uint64_t count)
{
	bool all = count == instance->args.region_count;
	bool is_reader = instance->errors.reader == READER_EXPECTED;

	instance->errors.was_asked = instance->state != INSTANCE_INACTIVE;
	if (is_reader)
		instance->errors.reader = READER_HAS_ASKED;
	if (!all && instance->errors.was_asked && !is_reader)
		instance->errors.got_less = true;
	recovery_told_count(instance, count);
	/* Never told "all", that kernel forgets no error, and the looks at its legs find each. Its marks may be kept ones. */
	if (!legs_of_table(engine, log->uuid, &instance->args).is_only_one)
		silentfailure_counted(engine, instance, all);
	reply_u64(engine, request, count);
}

static uint64_t count_events(const struct engine *engine)
{
	return engine->ports.events ? engine->ports.events(engine->ports.context) : 0;
}

void synccount_get(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request)
{
	uint64_t count = count_in_sync(engine, log, instance);
	/* Its worker asks before it does anything else. */
	bool is_first = !instance->errors.was_asked && !instance->reconnect;

	if (recovery_give_hint(engine, instance, request))
		return;
	if (count == instance->args.region_count && is_too_late_for_all(instance)) {
		/* Not for a mere status. After a reconnect, the module asks like one. */
		instance->wants_table = log->counters[COUNTER_MARKS] > 0 &&
					(instance->reconnect || instance->count.asked > 1);
		count--;
	}
	if (is_first && count == instance->args.region_count) {
		instance->errors.clean_events = count_events(engine);
		instance->errors.tells_sync = true;
	}
	/* What a kernel has not cleared matters only if it was told so. */
	if (PLANTED(FORGET_ERRORS) || PLANTED(FORGET_UNCLEARED))
		is_first = true;
	if (count < instance->args.region_count || is_first || !engine->ports.read_errors) {
		answer(engine, log, instance, request, count);
		return;
	}
	/* Who reads them asks this too, and is not interested in the answer. */
	if (instance->errors.has_any || instance->errors.reader != READER_NONE) {
		answer(engine, log, instance, request, count - 1);
		return;
	}
	if (!instance->errors.check_ms)
		instance->errors.check_ms = engine->now_ms + TOLD_MS;
	pending_add(engine, log, request, WAIT_ERRORS, 0);
}

static void answer_waiting(struct engine *engine, struct locallog *log, struct instance *instance,
			   bool has_none)
{
	struct pending *pending;

	while ((pending = pending_take(log, WAIT_ERRORS, instance->luid))) {
		uint64_t count = count_in_sync(engine, log, instance);

		if (count == instance->args.region_count &&
		    (!has_none || is_too_late_for_all(instance)))
			count--;
		answer(engine, log, instance, &pending->request, count);
		free(pending);
	}
}

static void found_errors(struct engine *engine, struct locallog *log, struct instance *instance)
{
	instance->errors.has_any = true;
	/* All regions are in sync, so the kernel has told of no write that missed a leg. */
	if (legs_are_watched(engine, log->uuid, &instance->args))
		legs_had_error(engine, log->uuid);
	else
		silentfailure_noticed(engine, log, instance);
}

void synccount_errors_read(struct engine *engine, struct locallog *log, int result)
{
	for (struct instance *instance = log->instances; instance; instance = instance->next) {
		if (instance->errors.reader == READER_NONE)
			continue;
		instance->errors.reader = READER_NONE;
		instance->errors.check_ms = 0;
		if (result == 0) {
			instance->errors.clean_events = instance->errors.read_events;
			instance->errors.tells_sync = false;
		} else if (result == LEGS_HAD_ERRORS) {
			found_errors(engine, log, instance);
		}
		answer_waiting(engine, log, instance, result == 0);
	}
}

/* With the first "all" that it hears, a new table makes device-mapper tell of it. */
static bool is_clean_since(const struct instance *instance, uint64_t events)
{
	return events == instance->errors.clean_events ||
	       (instance->errors.tells_sync && events == instance->errors.clean_events + 1);
}

static void check(struct engine *engine, struct locallog *log, struct instance *instance)
{
	uint64_t events = count_events(engine);

	if (instance->errors.reader != READER_NONE) {
		/* The kernel does not wait for ever for who is to read. */
		instance->errors.check_ms = 0;
		instance->errors.reader = READER_HAS_ASKED;
		answer_waiting(engine, log, instance, false);
	} else if (events && is_clean_since(instance, events)) {
		instance->errors.check_ms = 0;
		answer_waiting(engine, log, instance, true);
	} else {
		instance->errors.reader = READER_EXPECTED;
		instance->errors.read_events = events;
		instance->errors.check_ms = engine->now_ms + READ_MS;
		engine->ports.read_errors(engine->ports.context, log->uuid);
	}
}

void synccount_follow(struct engine *engine, struct locallog *log)
{
	for (struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->errors.check_ms && engine->now_ms >= instance->errors.check_ms)
			check(engine, log, instance);
}

uint64_t synccount_deadline(const struct locallog *log)
{
	uint64_t deadline = UINT64_MAX;

	for (const struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->errors.check_ms && instance->errors.check_ms < deadline)
			deadline = instance->errors.check_ms;
	return deadline;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What has to be done for copies as time passes: a kernel that was told that there is none asks no more by itself. */
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery_internal.h"

#define WORK_AGAIN_MS 250

/* Its kernel was told that there is nothing to copy, and now there is. */
static bool misses_work(const struct engine *engine, const struct locallog *log)
{
	const struct instance *instance = log->active;

	return instance->wants_work && instance_quirks(instance).stops_asking &&
	       instance->hint < instance->args.region_count &&
	       recovery_may_copy(engine, log, instance) && !recovery_must_yield(engine, log) &&
	       (recovery_count_left(engine, log) > 0 ||
		regionlog_has_work(locallog_state(engine, log), engine->settings.node));
}

static bool may_copy(const struct engine *engine, const struct locallog *log)
{
	return log->active && log->active->state == INSTANCE_ACTIVE &&
	       locallog_state(engine, log) && !node_is_frozen(engine);
}

/* A write waits for a region that this node has, or could have, to copy. */
static bool is_waited_for(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t next = recovery_next(engine, log);

	return (next != REGION_NONE && regionlog_is_wanted(state, (uint32_t)next)) ||
	       regionlog_has_wanted_work(state, engine->settings.node);
}

/* When the kernel may be woken for work. */
static uint64_t next_wake(const struct engine *engine, const struct locallog *log)
{
	uint64_t pays_ms = recovery_pays_ms(engine, log);

	if (pays_ms <= log->recovery->wake_again_ms || is_waited_for(engine, log))
		return log->recovery->wake_again_ms;
	return pays_ms;
}

uint64_t recovery_deadline(const struct engine *engine, const struct locallog *log)
{
	uint64_t turn_ms = recovery_turn_deadline(log);
	uint64_t wake_ms = UINT64_MAX;

	/* Without a limit, work that comes may wait for the housekeeping. */
	if (recovery_limit(engine, log) > 0 && may_copy(engine, log) && misses_work(engine, log))
		wake_ms = next_wake(engine, log);
	return turn_ms < wake_ms ? turn_ms : wake_ms;
}

void recovery_tick(struct engine *engine, struct locallog *log)
{
	const struct instance *instance = log->active;

	recovery_end_turn(engine, log);
	recovery_check_hint(engine, log);
	recovery_follow_source(engine, log);
	recovery_forget_healed(engine, log);
	if (!may_copy(engine, log))
		return;
	recovery_retry_failed(engine, log);
	recovery_examine_failed(engine, log);
	recovery_yield(engine, log);
	/* An idle kernel does not ask again by itself: what it has copied would not be reported. */
	if (!regionset_is_empty(log->recovery->copied) && log->recovery->started == REGION_NONE &&
	    !log->recovery->work_asked)
		recovery_report(engine, log);
	/* A kernel that was told that all is in sync does not fetch what was handed out to it: others can have that. */
	if (log->recovery->started == REGION_NONE && regionset_is_empty(log->recovery->inherited) &&
	    !log->recovery->work_asked && instance->hint >= instance->args.region_count &&
	    recovery_count_left(engine, log) > 0)
		recovery_stop(engine, log);
	if (misses_work(engine, log) && engine->now_ms >= next_wake(engine, log)) {
		log->recovery->wake_again_ms = engine->now_ms + WORK_AGAIN_MS;
		engine->ports.wake_device(engine->ports.context, log->uuid);
	}
}

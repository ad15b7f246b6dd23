/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When this node's device has to be suspended and resumed: its kernel was told
 * too much, or the state has what was left by an earlier daemon and only a
 * suspend can end.
 */
#include <errno.h>
#include <string.h>

#include "cluster/engine/hangs/hangs.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery_internal.h"
#include "cluster/engine/stack/reconciler.h"

#define CYCLE_AGAIN_MS      5000
#define CYCLE_PAUSE_MS      500
#define OLD_MARKS_MS        10000
#define BLOCKED_MS          3000
#define RELOAD_AGAIN_MS     10000
#define RELOAD_PAUSE_MAX_MS 60000
#define MISSED_MS           5000 /* most paths that fail for a moment are back by then */

/* An earlier daemon made these marks, most of them in its window, and the kernel neither repeats nor clears them. A suspend ends them. */
static bool has_old_marks(const struct engine *engine, const struct locallog *log)
{
	return marks_has_inherited(log) && engine->now_ms >= log->adopted_ms + OLD_MARKS_MS;
}

/* The state has what the live table knows nothing of: it was written under one that is gone. */
static bool is_one_leg_stale(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	struct regionset *left;
	bool any;

	if (!own || regionset_is_empty(own->primary_only))
		return false;
	left = regionset_copy(own->primary_only);
	regionset_remove_all(left, log->active->one_leg);
	/* These are copied by this very table, and the report is on its way. */
	regionset_remove_all(left, log->recovery->copied);
	regionset_remove_all(left, log->recovery->reported);
	any = !regionset_is_empty(left);
	regionset_free(left);
	return any;
}

/* The table was reloaded while no daemon ran. Nobody else may copy these regions, and this kernel knows nothing of them: a suspend ends that. */
static bool has_stale_one_leg(const struct engine *engine, const struct locallog *log)
{
	return engine->now_ms >= log->adopted_ms + OLD_MARKS_MS && is_one_leg_stale(engine, log);
}

/* These were handed out to an earlier daemon, and the kernel neither ends a copy nor asks for work: a suspend gives them back. */
static bool has_old_work(const struct engine *engine, const struct locallog *log)
{
	return !regionset_is_empty(log->recovery->inherited) &&
	       engine->now_ms >= log->adopted_ms + OLD_MARKS_MS;
}

/* The log device works again, and nobody has loaded another table: a suspend tells the others which writes may have missed a leg. */
static bool has_untold_writes(const struct engine *engine, const struct locallog *log,
			      const struct regionlog *state)
{
	return !state->failed && marks_any_missed(engine, log, OLD_MARKS_MS);
}

/*
 * Told too much, it would write what others copy, and never ask for what is out of sync. Where writes may pass, it is told
 * so of regions that are out of sync, and asks for these until it is told that there are none.
 */
static bool never_asks(const struct engine *engine, struct locallog *log,
		       const struct regionlog *state)
{
	const struct logargs *args = &log->active->args;
	uint64_t first = regionset_next(state->unsynced, 0);

	if (log->active->leaves_resync)
		return recovery_is_needed_again(engine, log);
	if (recovery_a_leg_failed(state) || legs_of_table(engine, log->uuid, args).is_only_one ||
	    !log->recovery->cycle_wanted)
		return false;
	log->recovery->cycle_wanted = false;
	if (legs_of_table(engine, log->uuid, args).writes_may_pass ||
	    legs_are_complete(engine, log->uuid, args->devices_id))
		return first < args->region_count && log->active->hint >= args->region_count;
	return first < args->region_count && first < instance_first_asked(log->active);
}

/* Its writes to the regions that it is to copy overlap without a pause. After a resume it asks for work before it writes. */
static bool is_blocked_by_writes(const struct engine *engine, struct locallog *log)
{
	struct recovery *recovery = log->recovery;

	if (recovery_is_copying(log) || recovery_count_left(engine, log) == 0 ||
	    recovery_next(engine, log) != REGION_NONE)
		recovery->blocked_ms = 0;
	else if (!recovery->blocked_ms)
		recovery->blocked_ms = engine->now_ms;
	return recovery->blocked_ms && engine->now_ms >= recovery->blocked_ms + BLOCKED_MS;
}

/* Why the mirror has to suspend; NULL: it has not. */
static const char *reason_to_cycle(const struct engine *engine, struct locallog *log,
				   const struct regionlog *state)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	/* Nobody may copy anything before it has suspended. */
	if (own && own->opaque)
		return "its kernel may be writing regions that no daemon knows";
	/* A failed leg is repaired by a table reload, which asks anew; resuming before would let held writes through. */
	if (!regionset_is_empty(log->active->one_leg))
		return NULL;
	if (has_old_marks(engine, log))
		return "its kernel does not end the writes of an earlier daemon";
	if (has_old_work(engine, log))
		return "its kernel does not end the resync of an earlier daemon";
	if (has_stale_one_leg(engine, log))
		return "its table was reloaded while no daemon ran";
	if (has_untold_writes(engine, log, state))
		return "writes may have missed a leg while the log device failed";
	if (log->active->count.must_prove)
		return "a leg may have failed a cache flush";
	if (resync_barrier_needs_suspend(engine, log) || is_blocked_by_writes(engine, log))
		return "a region is to be resynced that this node writes all the time";
	return never_asks(engine, log, state) ? "its kernel does not ask for regions to resync"
					      : NULL;
}

bool recovery_holds_writes(const struct engine *engine, const struct locallog *log)
{
	struct regionset *missed;
	bool any;

	if (!log->active || legs_are_watched(engine, log->uuid, &log->active->args))
		return false;
	missed = regionset_copy(log->active->one_leg);
	regionset_remove_all(missed, log->recovery->failed);
	any = !regionset_is_empty(missed) ||
	      regionset_overlaps(log->recovery->failed, log->recovery->want_sent);
	regionset_free(missed);
	return any;
}

/*
 * The kernel holds what missed a leg until it has another table, and nobody sees whether that leg works again: it is tried.
 * Where legs are watched it has one by then, unless the error was not seen: and it may copy nothing before.
 */
static bool holds_writes(const struct engine *engine, const struct locallog *log)
{
	return !regionset_is_empty(log->active->one_leg) &&
	       (!legs_are_watched(engine, log->uuid, &log->active->args) ||
		recovery_copy_source(engine, log, log->active) != SOURCE_IS_GOOD ||
		recovery_may_write_unmarked(engine, log, log->active)) &&
	       engine->now_ms >= log->recovery->missed_ms + MISSED_MS;
}

/*
 * Nobody knows what an earlier daemon has told the kernel, and never_asks() waits for a table that repairs a leg. Where a
 * place of the only complete leg cannot be read none comes, and this kernel would copy nothing.
 */
static bool is_left_alone(const struct engine *engine, const struct locallog *log)
{
	return log->recovery->is_hint_guessed &&
	       recovery_a_leg_failed(locallog_state(engine, log)) &&
	       legs_are_watched(engine, log->uuid, &log->active->args);
}

/* Nobody may copy a region that two kernels write to one leg only. The node with the lower number keeps it. */
static bool blocks_another(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (regionset_is_empty(log->active->one_leg) ||
	    engine->now_ms < log->recovery->missed_ms + MISSED_MS)
		return false;
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].node < engine->settings.node &&
		    regionset_overlaps(state->nodes[i].primary_only, log->active->one_leg))
			return recovery_may_copy(engine, log, log->active);
	return false;
}

/* Each write leaves a region on one leg until its kernel has another table. A leg may go on failing under that, too. */
static bool needs_table(const struct engine *engine, const struct locallog *log)
{
	return (log->active->needs_table || holds_writes(engine, log) ||
		is_left_alone(engine, log) || blocks_another(engine, log) ||
		recovery_copy_source(engine, log, log->active) == SOURCE_MAY_BE_BLANK) &&
	       engine->now_ms >= log->recovery->reload_again_ms;
}

/* A leg that goes on failing costs fewer and fewer of them. */
static void count_reload(const struct engine *engine, struct recovery *recovery)
{
	bool helped = engine->now_ms > recovery->reload_again_ms + recovery->reload_pause_ms;
	uint64_t pause = helped ? RELOAD_AGAIN_MS : 2 * recovery->reload_pause_ms;

	recovery->reload_pause_ms = pause < RELOAD_PAUSE_MAX_MS ? pause : RELOAD_PAUSE_MAX_MS;
	recovery->reload_again_ms = engine->now_ms + recovery->reload_pause_ms;
}

/* A table that is only wanted is tried once, and is no sign of a failing leg. */
static bool reload_if_due(struct engine *engine, struct locallog *log)
{
	if (needs_table(engine, log)) {
		log->recovery->cycle = CYCLE_RELOADING;
	} else if (log->active->wants_table) {
		log->active->wants_table = false;
		log->recovery->cycle = CYCLE_RUNNING;
	} else {
		return false;
	}
	reconciler_want(engine, log->uuid, (struct device_change){.kind = DEVICE_RELOAD});
	return true;
}

void recovery_check_hint(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const char *reason;

	if (recovery_is_cycling(log) || node_is_frozen(engine) || !state || !log->active ||
	    log->active->state != INSTANCE_ACTIVE || engine->now_ms < log->recovery->cycle_again_ms)
		return;
	/* It is being given a table with other legs, which does as much. */
	if (legs_table_is_outdated(engine, log->uuid))
		return;
	/* The suspend would wait until that disk is given up, and the resume might have to read the log from it. */
	if (hangs_any_here(engine, log->uuid))
		return;
	if (reload_if_due(engine, log))
		return;
	reason = reason_to_cycle(engine, log, state);
	if (!reason)
		return;
	node_report(engine, REPORT_INFO, "%s: suspending the mirror for a moment: %s",
		    node_log_name(log->uuid), reason);
	log->recovery->cycle = CYCLE_RUNNING;
	reconciler_want(engine, log->uuid, (struct device_change){.kind = DEVICE_SUSPEND_RESUME});
}

bool recovery_is_cycling(const struct locallog *log)
{
	return log->recovery->cycle != CYCLE_NONE;
}

bool recovery_cycle_is_overtaken(const struct engine *engine, const struct locallog *log)
{
	return recovery_is_cycling(log) && legs_table_is_outdated(engine, log->uuid);
}

void recovery_cycled(struct engine *engine, struct locallog *log, int result)
{
	bool is_overtaken = recovery_cycle_is_overtaken(engine, log);

	/* On a busy device, no table was tried. */
	if (log->recovery->cycle == CYCLE_RELOADING && result != -EBUSY)
		count_reload(engine, log->recovery);
	log->recovery->cycle = CYCLE_NONE;
	log->recovery->cycle_again_ms = engine->now_ms + CYCLE_PAUSE_MS;
	if (result == 0)
		return;
	reconciler_reload_failed(engine, log->uuid, result);
	/* Who changes its table holds it for a moment. */
	if (!is_overtaken)
		node_report(engine, result == -EBUSY ? REPORT_INFO : REPORT_WARNING,
			    "%s: cannot suspend and resume the mirror: %s; retrying in %d s",
			    node_log_name(log->uuid), device_strerror(result),
			    CYCLE_AGAIN_MS / 1000);
	log->recovery->cycle_wanted = true;
	log->recovery->cycle_again_ms = engine->now_ms + CYCLE_AGAIN_MS;
}

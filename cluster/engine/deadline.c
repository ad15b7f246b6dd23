/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When the engine wants its next tick, and what for. Asked after each input, so with a thousand logs only the one
 * that the input was about is looked at. What is not noticed here waits for the next housekeeping, which passes
 * over logs at rest: 1,000 of them, looked at twice a second, cost most of what an idle daemon burnt.
 */
#include "cluster/engine/deadline.h"
#include "cluster/engine/commands/commands.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/engine.h"
#include "cluster/engine/housekeeping.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/proposals/proposals.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/tables/errors/synccount.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/suspend.h"

#define SEND_AGAIN_MS 5

static void take_log(struct engine *engine, const struct locallog *log)
{
	const uint64_t deadlines_ms[] = {
		retained_deadline(engine, log),       logdisk_deadline(engine, log),
		logdisk_slots_deadline(engine, log),  recovery_deadline(engine, log),
		suspend_deadline(engine, log),        synccount_deadline(log),
		resync_barrier_deadline(engine, log),
	};

	for (size_t i = 0; i < sizeof(deadlines_ms) / sizeof(deadlines_ms[0]); i++)
		if (deadlines_ms[i] < engine->logs_deadline_ms)
			engine->logs_deadline_ms = deadlines_ms[i];
}

void deadline_recount(struct engine *engine)
{
	engine->logs_deadline_ms = UINT64_MAX;
	for (const struct locallog *log = engine->logs; log; log = log->next)
		if (!log->resting)
			take_log(engine, log);
}

void deadline_settle(struct engine *engine)
{
	if (engine->touched_all) {
		for (struct locallog *log = engine->logs; log; log = log->next)
			log->resting = false;
		deadline_recount(engine);
	} else if (engine->touched) {
		take_log(engine, engine->touched);
	}
	engine->touched = NULL;
	engine->touched_all = false;
}

bool deadline_log_may_rest(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (!state || state->failed || state->slots.epoch || !regionset_is_empty(state->unsynced) ||
	    !own || own->opaque || !regionset_is_empty(own->primary_only) ||
	    !regionset_is_empty(own->working))
		return false;
	if (!log->active || log->active->state != INSTANCE_ACTIVE || log->active->suspending ||
	    log->active->in_place.step || log->active->needs_table || log->active->wants_table ||
	    log->active->count.asked_all > 0 || !regionset_is_empty(log->active->one_leg) ||
	    log->pending || locallog_refused_table(log))
		return false;
	return marks_may_rest(log) && recovery_may_rest(log) && logdisk_may_rest(engine, log) &&
	       unmarked_may_rest(log) && !orders_are_untold(engine, log);
}

uint64_t engine_deadline_ms(const struct engine *engine)
{
	uint64_t deadline = housekeeping_deadline(engine);
	uint64_t send_ms = outbox_due_ms(engine->outbox);

	if (send_ms > engine->now_ms && send_ms < deadline)
		deadline = send_ms;
	if (engine->send_refused && engine->now_ms + SEND_AGAIN_MS < deadline)
		deadline = engine->now_ms + SEND_AGAIN_MS;
	if (legs_deadline_ms(engine) < deadline)
		deadline = legs_deadline_ms(engine);
	if (engine->hangs_due_ms && engine->hangs_due_ms < deadline)
		deadline = engine->hangs_due_ms;
	if (proposals_deadline_ms(engine) < deadline)
		deadline = proposals_deadline_ms(engine);
	if (commands_deadline_ms(engine) < deadline)
		deadline = commands_deadline_ms(engine);
	return engine->logs_deadline_ms < deadline ? engine->logs_deadline_ms : deadline;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/errors/logfailure.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/tables/log/tables_log.h"

/* While the log was fine, a suspend that was under way when its kernel reconnected has ended in that time. */
#define SUSPEND_MS 60000U

/* clogd cannot load the table that the cluster has agreed on while somebody's suspend has the device's lock. */
static bool has_next_table(const struct engine *engine, const struct locallog *log)
{
	return locallog_has_new_table(log) || legs_table_is_outdated(engine, log->uuid);
}

/*
 * A suspend waits for the kernel's mark, and with a device that is gone for good nothing else would end it. Before it
 * says PRESUSPEND it waits for its copy, whose end the same thread tells: so during a resync it shows by the next
 * table. It says it once, perhaps before its mark made it reconnect: then it does not show at all. Of its
 * own suspends the daemon knows anyway.
 */
static bool is_being_replaced(const struct engine *engine, const struct locallog *log,
			      const struct regionlog *state)
{
	return log->active->suspending || recovery_is_cycling(log) ||
	       log->tables->failed_ms < log->active->unheard_until_ms ||
	       (!regionset_is_empty(state->unsynced) && has_next_table(engine, log));
}

uint64_t logfailure_unheard_until(const struct engine *engine, const struct instance *instance)
{
	return instance_is_reconnecting(instance) ? engine->now_ms + SUSPEND_MS : 0;
}

static bool is_held(const struct engine *engine, const struct locallog *log,
		    const struct regionlog *state)
{
	return log->active &&
	       (log->active->args.block_on_error || !instance_quirks(log->active).hides_failures) &&
	       !is_being_replaced(engine, log, state);
}

bool logfailure_is_answered(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return state && state->failed && !is_held(engine, log, state);
}

/*
 * Told that its log failed, a kernel reports no more which of the writes that are under way miss a leg: it holds them
 * until its device is suspended, as it holds all that come later. Nor is it known whether it took this for a failure:
 * it repeats a group of marks one by one.
 */
void logfailure_answer(struct engine *engine, struct locallog *log,
		       const struct ulog_request *request)
{
	marks_miss_held(engine, log);
	reply_error(engine, request, -EIO);
}

void logfailure_answer_unheld(struct engine *engine, struct locallog *log)
{
	struct pending *pending;

	if (!logfailure_is_answered(engine, log))
		return;
	while ((pending = pending_take(log, WAIT_SETTLED, 0))) {
		logfailure_answer(engine, log, &pending->request);
		free(pending);
	}
}

void logfailure_follow(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	/* While the legs change, no table is active. */
	const struct instance *table = log->active ? log->active : log->instances;
	bool is_on_legs = table && table->is_on_legs;

	if (!state || state->failed == log->tables->has_failed)
		return;
	log->tables->has_failed = state->failed;
	legs_log_health_changed(engine, log->uuid);
	if (state->failed)
		log->tables->failed_ms = engine->now_ms;
	if (state->failed && is_on_legs) {
		node_report(engine, REPORT_ERROR,
			    "%s: the log cannot be written to all legs; writes wait until %s",
			    node_log_name(log->uuid),
			    legs_are_handled(engine, log->uuid)
				    ? "clogd has taken the failed leg out of use"
				    : "that leg works again, or 'replace-legs' is on");
	} else if (state->failed) {
		node_report(engine, REPORT_ERROR,
			    "%s: log device failed: %s; writes may wait until then",
			    node_log_name(log->uuid),
			    legs_are_handled(engine, log->uuid)
				    ? "clogd is going to move the log to memory"
				    : "reload its table");
	} else if (state->type == LOG_TYPE_DISK) {
		node_report(engine, REPORT_NOTICE, "%s: %s", node_log_name(log->uuid),
			    is_on_legs ? "the log can be written again" : "log device works again");
	}
}

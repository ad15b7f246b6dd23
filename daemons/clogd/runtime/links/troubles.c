/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/troubles.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogd/control/status_json.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/start/labelled_expected.h"

#define PERIOD_NS (5ULL * 1000 * 1000 * 1000)
/* Mirrors start, change their legs, and are suspended by other programs in less time than this. */
#define PATIENCE_MS 60000

/* Pacemaker gives this variable to its agents. clogd-up.service runs only with clogd.service. */
static bool starts_at_boot(void)
{
	return !getenv("OCF_RESOURCE_INSTANCE");
}

/* The default event-command needs a mail system, which may be installed at any time. */
static bool is_mute(const char *command)
{
	static const char *const mailers[] = {"/usr/sbin/sendmail", "/usr/bin/sendmail",
					      "/usr/local/sbin/sendmail",
					      "/usr/local/bin/sendmail"};

	if (strcmp(command, OPTIONS_MAIL_EVENT) != 0)
		return false;
	for (size_t i = 0; i < sizeof(mailers) / sizeof(mailers[0]); i++)
		if (access(mailers[i], X_OK) == 0)
			return access(command, X_OK) != 0;
	return true;
}

/* --- mirrors that do not run --- */

static void note_if_used_elsewhere(void *context, const struct engine_log_status *log)
{
	(void)context;
	if (!log->instance_count && log->attached_count && log->leg_count &&
	    label_is_id(log->legs[log->leg_count - 1].id))
		labelled_expected_note_user(log->uuid);
}

void troubles_find_missing(const struct runtime *runtime, struct uuidmap *missing)
{
	if (!runtime->engine)
		return;
	if (starts_at_boot())
		engine_status_logs(runtime->engine, NULL, note_if_used_elsewhere);
	labelled_expected_list(starts_at_boot(), missing);
	for (size_t i = missing->count; i-- > 0;) {
		const struct expected_mirror *mirror = uuidmap_at(missing, i);
		bool has_table = engine_has_table(runtime->engine, mirror->uuid);
		/* An idle kernel has not reconnected to a daemon that was restarted. */
		bool has_device = *device_name(runtime->devices, mirror->uuid);

		if (has_table || has_device)
			free(uuidmap_remove(missing, mirror->uuid));
		/* That name may be of a device that has been removed since. */
		if (!has_table && has_device)
			devices_refresh_seldom(runtime->devices);
	}
}

/* --- one round --- */

struct round {
	struct runtime *runtime;
	uint64_t now_ms;
	bool awaits_fencing;
	struct uuidmap found; /* becomes runtime->troubles */
	struct uuidmap due;   /* borrows from `found` */
};

/* The caller adds the reason. */
static struct mirror_trouble *add(struct round *round, const char *uuid, uint64_t patience_ms)
{
	const struct mirror_trouble *former = uuidmap_find(&round->runtime->troubles, uuid);
	struct mirror_trouble *trouble = memory_new(1, sizeof(*trouble));

	ulog_uuid_copy(trouble->critical.uuid, uuid);
	trouble->since_ms = former ? former->since_ms : round->now_ms;
	trouble->lasted_ms = round->now_ms - trouble->since_ms;
	trouble->is_due = (former && former->is_due) || trouble->lasted_ms >= patience_ms;
	uuidmap_add(&round->found, trouble->critical.uuid, trouble);
	if (trouble->is_due)
		uuidmap_add(&round->due, trouble->critical.uuid, &trouble->critical);
	return trouble;
}

static void add_missing(struct round *round)
{
	struct uuidmap missing = {0};

	troubles_find_missing(round->runtime, &missing);
	for (size_t i = 0; i < missing.count; i++) {
		const struct expected_mirror *mirror = uuidmap_at(&missing, i);
		struct mirror_trouble *trouble = add(
			round, mirror->uuid, mirror->attempt == EXPECTED_FAILED ? 0 : PATIENCE_MS);

		log_set_name(mirror->uuid, mirror->name);
		text_append(trouble->critical.reason, sizeof(trouble->critical.reason),
			    "it should run, but does not: %s", mirror->reason);
	}
	uuidmap_clear(&missing, free);
}

/* No quorum, a fencing that is awaited and a disk that hangs have their own events. */
static bool has_own_event(const struct round *round, const struct engine_log_status *log)
{
	uint32_t nodes[VIEW_NODES_MAX];

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (engine_hanging_nodes(round->runtime->engine, log->uuid, place, nodes))
			return true;
	return round->awaits_fencing || log->waits_for_fencing || strcmp(log->state, "frozen") == 0;
}

static void add_if_stuck(void *context, const struct engine_log_status *log)
{
	struct round *round = context;
	bool is_suspended = log->instance_count && strcmp(log->state, "suspended") == 0;
	bool waits = log->writes_wait || is_suspended || log->changing_count;
	struct mirror_trouble *trouble;
	char *reason;

	if ((!waits && !log->lost_sectors.count) || uuidmap_find(&round->found, log->uuid) ||
	    has_own_event(round, log))
		return;
	trouble = add(round, log->uuid, PATIENCE_MS);
	trouble->is_suspended = is_suspended;
	reason = trouble->critical.reason;
	if (log->writes_wait || is_suspended)
		text_append(reason, COMMAND_TEXT_SIZE, "%s", log->reason);
	else if (waits)
		text_append(reason, COMMAND_TEXT_SIZE,
			    "writes wait for node %" PRIu32 " to change to other legs",
			    log->changing[0]);
	else
		text_append(
			reason, COMMAND_TEXT_SIZE,
			"the resync cannot end, because no complete leg can read sector %" PRIu64,
			log->lost_sectors.first);
}

static void keep(void *borrowed)
{
	(void)borrowed;
}

static void look(struct runtime *runtime, bool has_no_mail)
{
	struct round round = {.runtime = runtime, .now_ms = runtime_now_ms(runtime)};
	struct engine_status status;

	engine_status(runtime->engine, &status);
	round.awaits_fencing = status.unfenced.count > 0;
	add_missing(&round);
	engine_status_logs(runtime->engine, &round, add_if_stuck);
	engine_report_trouble(runtime->engine, round.now_ms, &round.due, has_no_mail);
	uuidmap_clear(&round.due, keep);
	uuidmap_clear(&runtime->troubles, free);
	runtime->troubles = round.found;
	runtime_after_input(runtime);
}

static void on_period(void *data);

static void look_later(struct runtime *runtime)
{
	qb_loop_timer_handle ignored;

	if (qb_loop_timer_add(runtime->loop, QB_LOOP_LOW, PERIOD_NS, runtime, on_period, &ignored))
		log_error("no timer, so mirrors that are critical on this node cause no event");
}

static void on_period(void *data)
{
	struct runtime *runtime = data;
	bool has_no_mail = is_mute(runtime->options->event_command);

	turn_take();
	if (!runtime->stopping)
		look(runtime, has_no_mail);
	turn_give();
	look_later(runtime);
}

void troubles_watch(struct runtime *runtime)
{
	look(runtime, is_mute(runtime->options->event_command));
	look_later(runtime);
}

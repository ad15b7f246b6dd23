/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/errors/silentfailure.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

/* Within this STATUS_INFO follows, if it was a status. */
#define STATUS_MS 1000
/* Few writers keep a region busy for so long. */
#define SILENT_MS 5000

void silentfailure_counted(const struct engine *engine, struct instance *instance, bool all)
{
	/* The mirror's constructor asks too. */
	if (instance->state == INSTANCE_INACTIVE)
		return;
	instance->count.last_was_all = all;
	if (all)
		instance->count.asked_all++;
	else
		instance->count.asked++;
	instance->count.asked_ms = engine->now_ms;
	instance->count.is_unproven = instance->count.is_unproven || !instance->count.is_known;
}

bool silentfailure_has_heard_all(const struct instance *instance)
{
	return instance->count.is_known && instance->count.asked == 0;
}

void silentfailure_cleared(struct instance *instance)
{
	instance->count.is_unproven = false;
	instance->count.silent_since_ms = 0;
	instance->count.must_prove = false;
}

void silentfailure_status(struct instance *instance)
{
	uint32_t *asked =
		instance->count.last_was_all ? &instance->count.asked_all : &instance->count.asked;

	if (*asked > 0)
		(*asked)--;
}

void silentfailure_told(struct instance *instance)
{
	instance->count.is_known = false;
}

void silentfailure_noticed(struct engine *engine, const struct locallog *log,
			   struct instance *instance)
{
	if (instance->needs_table)
		return;
	instance->needs_table = true;
	node_report(engine, REPORT_WARNING,
		    "%s: a leg failed a cache flush, and the kernel writes to one leg only: "
		    "reloading its table",
		    node_log_name(log->uuid));
}

/* An earlier daemon may have failed a mark, for the log device or a refused table, and ended before it reloaded the table. */
static bool may_hold_writes(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance)
{
	return instance->reconnect && legs_are_watched(engine, log->uuid, &instance->args);
}

void silentfailure_resumed(const struct engine *engine, const struct locallog *log,
			   struct instance *instance)
{
	/* The suspend has put held writes back and cleared their marks, which proves nothing. */
	if (may_hold_writes(engine, log, instance))
		instance->count.is_unproven = true;
}

static void follow_silence(struct engine *engine, const struct locallog *log,
			   struct instance *instance)
{
	/* The kernel never clears a region that it writes to one leg, but a write that it holds there looks the same. */
	const struct regionset *known =
		may_hold_writes(engine, log, instance) ? NULL : instance->one_leg;

	/* A write that waits for its mark has not begun. */
	if (!instance->count.is_unproven || log->pending || node_is_frozen(engine) ||
	    !marks_any_uncleared(log, known))
		instance->count.silent_since_ms = 0;
	else if (instance->count.silent_since_ms == 0)
		instance->count.silent_since_ms = engine->now_ms;
	instance->count.must_prove = instance->count.silent_since_ms > 0 &&
				     engine->now_ms >= instance->count.silent_since_ms + SILENT_MS;
	if (!instance->count.must_prove || instance->needs_table ||
	    !may_hold_writes(engine, log, instance))
		return;
	instance->needs_table = true;
	node_report(engine, REPORT_NOTICE,
		    "%s: the kernel may be holding writes since clogd was restarted: reloading its "
		    "table",
		    node_log_name(log->uuid));
}

/*
 * It was told that all is in sync, and forgets with that which legs have failed: also the one that failed just now, whose
 * write or flush it holds. With something to do its worker asks again then, and an idle mirror has nothing.
 */
static void have_it_ask(const struct engine *engine, const struct locallog *log,
			const struct instance *instance)
{
	if (legs_are_watched(engine, log->uuid, &instance->args))
		engine->ports.wake_device(engine->ports.context, log->uuid);
}

void silentfailure_follow(struct engine *engine, struct locallog *log)
{
	struct instance *instance = log->active;
	uint32_t asked;
	uint32_t asked_all;

	if (!instance || !instance_quirks(instance).hides_failures ||
	    instance->state != INSTANCE_ACTIVE ||
	    engine->now_ms < instance->count.asked_ms + STATUS_MS)
		return;
	asked = instance->count.asked;
	asked_all = instance->count.asked_all;
	instance->count.asked = instance->count.asked_all = 0;
	if ((asked + asked_all > 0 && instance->count.is_known) || asked_all > 1)
		silentfailure_noticed(engine, log, instance);
	/* The worker of a labelled mirror is never told "all" after less, so less is what it has heard last. */
	if (asked > 0 && instance->args.kind == MIRROR_LABELLED) {
		instance->count.is_known = false;
	} else if (asked_all > 0 && !instance->count.is_known) {
		instance->count.is_known = true;
		/* For the same reason it has not written before, so a failure cannot have gone unnoticed. */
		if (instance->args.kind == MIRROR_LABELLED)
			instance->count.is_unproven = false;
		have_it_ask(engine, log, instance);
	}
	follow_silence(engine, log, instance);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/othermirror.h"

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/tables/log/tables_log.h"

/* Whoever resumes the device waits as well: better a table that may be a second one than a device that hangs. */
#define ANSWER_MS 5000

/* By what earlier daemons have left, a table of this log is live that this one knows nothing of. */
static bool is_any_unheard(const struct engine *engine, const struct locallog *log,
			   const struct instance *instance)
{
	uint64_t luid = livetable_luid(engine, log->uuid);
	const struct instance *live = luid ? instance_find(log, luid) : NULL;
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint64_t asked = livetable_asker(engine, log->uuid);

	if (log->active || instance->reconnect)
		return false;
	/* It has just asked what a live table asks, and is about to reconnect. */
	if (asked && !instance_find(log, asked))
		return true;
	if (luid)
		return luid != instance->luid && luid != log->tables->live_gone &&
		       (!live || instance_is_reconnecting(live));
	/* Its next one may have been resumed while no daemon heard it. */
	return livetable_is_destroyed(engine, log->uuid) || (own && regionlog_may_write(own));
}

bool othermirror_is_awaited(const struct engine *engine, const struct instance *instance)
{
	return instance->other_mirror == OTHER_ASKED &&
	       engine->now_ms < instance->other_asked_ms + ANSWER_MS;
}

bool othermirror_must_wait(struct engine *engine, const struct locallog *log,
			   struct instance *instance)
{
	if (instance->other_mirror == OTHER_IS_LIVE || othermirror_is_awaited(engine, instance))
		return instance->other_mirror == OTHER_ASKED;
	if (instance->other_mirror == OTHER_ASKED || instance->other_mirror == OTHER_IS_NONE ||
	    !engine->ports.find_live || !is_any_unheard(engine, log, instance)) {
		instance->other_mirror = OTHER_UNKNOWN;
		return false;
	}
	instance->other_mirror = OTHER_ASKED;
	instance->other_asked_ms = engine->now_ms;
	engine->ports.find_live(engine->ports.context, log->uuid);
	return true;
}

void othermirror_found(struct engine *engine, const char *uuid, int result)
{
	struct locallog *log = locallog_find(engine, uuid);

	for (struct instance *instance = log ? log->instances : NULL; instance;
	     instance = instance->next)
		if (instance->other_mirror == OTHER_ASKED)
			instance->other_mirror = result > 0 ? OTHER_IS_LIVE : OTHER_IS_NONE;
}

void othermirror_table_gone(struct engine *engine, struct locallog *log, uint64_t luid)
{
	if (livetable_luid(engine, log->uuid) == luid)
		log->tables->live_gone = luid;
	for (struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->other_mirror == OTHER_REFUSED)
			instance->other_mirror = OTHER_UNKNOWN;
}

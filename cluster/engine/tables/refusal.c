/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table that may not be used beside those of the other nodes. Its kernel goes
 * on all the same: mirror_resume() in drivers/md/dm-raid1.c only warns, and a
 * RESUME that fails in a reconnect would fail the request behind it, so that a
 * write could go to one leg, unmarked. So it is told that its writes have to wait
 * for a copy (recovery.c), and that no region is in sync: it reads the first leg
 * only. Where it does not ask any more, every region is in sync: then it marks
 * each before it writes, and as no mark succeeds, it holds the write until the
 * table is replaced (with handle_errors; without, it writes on: unmarked.c).
 */
#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/refusal.h"
#include "cluster/engine/tables/tablestate.h"

#define OTHER_DEVICES                                                     \
	"this table's device-set number is not that of the other nodes; " \
	"writes wait until all have the same"
#define OTHER_LEGS \
	"the mirror uses other disks than this table; writes wait until clogd has changed it"
#define OTHER_SHAPE                                                  \
	"other nodes use the log with another type or region size; " \
	"writes wait until the table is replaced"
#define OTHER_MIRROR                                                  \
	"two mirrors on this node have this log UUID; writes to the " \
	"second one wait until it is loaded with a UUID of its own"
#define OWN_MIRROR                                                                  \
	"clogd's own devices have this log UUID; if you have reloaded the mirror, " \
	"writes continue within seconds, but a second mirror needs another UUID"

/* That is how each start of a degraded mirror begins. */
static bool gets_other_legs(const struct engine *engine, const char *uuid,
			    const struct instance *instance)
{
	return instance->refused == ATTACH_OTHER_DEVICES &&
	       legs_of_table(engine, uuid, &instance->args).are_outdated;
}

const char *refusal_reason(const struct engine *engine, const char *uuid,
			   const struct instance *instance)
{
	switch (instance->refused) {
	case ATTACH_OTHER_DISKS:
		return identity_refusal(engine, uuid);
	case ATTACH_OTHER_MIRROR:
		return OTHER_MIRROR;
	case ATTACH_OTHER_DEVICES:
		return gets_other_legs(engine, uuid, instance) ? OTHER_LEGS : OTHER_DEVICES;
	default:
		return OTHER_SHAPE;
	}
}

int refusal_error(const struct instance *instance)
{
	return instance->reconnect || instance->constructed_again ? 0 : -EINVAL;
}

/* A kernel that was cut off has more under way than its RESUME. */
static void answer_all(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct pending *pending;

	for (; (pending = pending_take(log, WAIT_RESUME, 0)); free(pending))
		reply_error(engine, &pending->request, refusal_error(instance));
	for (; (pending = pending_take(log, WAIT_DETACH, 0)); free(pending))
		reply_error(engine, &pending->request, 0);
	for (; (pending = pending_take(log, WAIT_SETTLED, 0)); free(pending))
		reply_error(engine, &pending->request, -EINVAL);
	for (; (pending = pending_take(log, WAIT_WORK, 0)); free(pending))
		reply_pair(engine, &pending->request, 0, 0);
	for (; (pending = pending_take(log, WAIT_TURN, 0)); free(pending))
		recovery_hold_write(engine, instance, &pending->request);
}

static void refuse(struct locallog *log, struct instance *instance, enum attach_result result)
{
	table_event(log, instance, TABLE_REFUSED);
	instance->refused = result;
	instance->is_left_suspended = false;
	instance->writes_unmarked = false;
	/* It has no other RESUME to wait for. */
	instance->was_resumed = instance->was_resumed || instance->reconnect;
}

void refusal_of_other_mirror(struct engine *engine, struct locallog *log, struct instance *instance)
{
	/* Below a mirror that is reloaded they stay in use for a moment. With another UUID it would leave the other nodes. */
	bool is_split =
		log->active && legs_of_table(engine, log->uuid, &log->active->args).is_split;

	node_report(engine, REPORT_ERROR, "%s: table refused: %s", log->uuid,
		    is_split ? OWN_MIRROR : OTHER_MIRROR);
	refuse(log, instance, ATTACH_OTHER_MIRROR);
	/* A look removes them. */
	if (is_split)
		legs_had_error(engine, log->uuid);
}

void refusal_begin(struct engine *engine, struct locallog *log, enum attach_result result)
{
	struct instance *instance = log->active;

	refuse(log, instance, result);
	if (gets_other_legs(engine, log->uuid, instance))
		node_report(engine, REPORT_NOTICE, "%s: " OTHER_LEGS, node_log_name(log->uuid));
	else
		node_report(engine, REPORT_ERROR, "%s: table refused: %s", node_log_name(log->uuid),
			    refusal_reason(engine, log->uuid, instance));
	/* One attachment was to serve these too. */
	for (struct instance *other = log->instances; other; other = other->next)
		if (other->state == INSTANCE_ACTIVE)
			refuse(log, other, result);
	log->tables->opaque = false;
	unmarked_from_here(engine, log, instance);
	marks_end(engine, log);
	recovery_adopt(log);
	logdisk_reset(log);
	answer_all(engine, log, instance);
	instance->constructed_again = false;
	/* What it is writing still, others copy after that. */
	engine->wake_kernels_ms = 0;
}

void refusal_of_outdated(struct engine *engine, struct locallog *log)
{
	const struct instance *instance = log->active;
	bool is_live = instance->reconnect || instance->state == INSTANCE_REATTACHING;

	/* Its suspend, if this daemon asked for one, has ended what its node had in the log. */
	if (is_live && !reconciler_has_next_table(engine, log->uuid))
		reconciler_live_but_detached(engine, log->uuid, instance->luid);
	refusal_begin(engine, log, ATTACH_OTHER_DEVICES);
}

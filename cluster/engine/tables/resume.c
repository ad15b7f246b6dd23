/* SPDX-License-Identifier: GPL-2.0-or-later */
/* RESUME attaches this node to a log; how it ends is in suspend.c. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/receipts.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/attach.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/errors/silentfailure.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/othermirror.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/refusal.h"
#include "cluster/engine/tables/rejoin.h"
#include "cluster/engine/tables/restart/interrupted.h"
#include "cluster/engine/tables/resume.h"
#include "cluster/engine/tables/suspend.h"
#include "cluster/engine/tables/tablestate.h"
#include "common/memory.h"
#include "common/planted.h"

/*
 * The other table has other devices, and was live when an earlier daemon last heard of one: what the cluster knows of the
 * attached one's legs is not true of its own. Unless the attached one was resumed since, while no daemon knew it.
 */
static bool is_live_on_others(const struct engine *engine, const struct locallog *log,
			      const struct instance *instance)
{
	return logargs_devices_differ(instance->args.devices_id, log->active->args.devices_id) &&
	       livetable_luid(engine, log->uuid) == instance->luid &&
	       livetable_asker(engine, log->uuid) != log->active->luid;
}

/*
 * Both tables of a device may meet a new daemon, the inactive one for a mere
 * status. Which of them is live only their suspends tell: the node is attached
 * once, and either is served.
 */
static bool is_second_reconnect(const struct engine *engine, const struct locallog *log,
				const struct instance *instance)
{
	return instance_is_reconnecting(instance) && log->active && log->active != instance &&
	       log->active->state == INSTANCE_ACTIVE && !is_live_on_others(engine, log, instance);
}

/* Another table asks what only a live one asks, and has not constructed its log here yet. */
static bool is_unknown_live(const struct engine *engine, const struct locallog *log)
{
	uint64_t luid = livetable_asker(engine, log->uuid);

	return luid != 0 && !instance_find(log, luid);
}

/*
 * The other table is live, and this one was never or is no more: it only wants to go on with some status. Either it
 * constructed its log once more just now, or for an earlier daemon, and its RESUME comes again after 15 s; but a table
 * that was replaced by one that this daemon saw loaded, or knows to be live, never comes back.
 */
static bool is_late_reconnect(const struct engine *engine, const struct locallog *log,
			      const struct instance *instance)
{
	const struct instance *active = log->active;

	if (!active)
		return instance->state == INSTANCE_SUSPENDED && instance->constructed_again &&
		       is_unknown_live(engine, log);
	return active != instance && active->state == INSTANCE_ACTIVE &&
	       !is_live_on_others(engine, log, instance) &&
	       (instance->constructed_again ||
		(instance->was_resumed &&
		 (!active->reconnect || livetable_asker(engine, log->uuid) == active->luid)));
}

/* Of the attached table only a thread may have met this daemon, say for a status, after the suspend. */
static bool is_former(const struct engine *engine, const struct locallog *log)
{
	const struct instance *active = log->active;

	return livetable_is_another(engine, log->uuid, active->luid) ||
	       (active->may_be_suspended && log->live_luid != active->luid);
}

void resume_refuse_second(struct engine *engine, struct locallog *log, struct instance *instance)
{
	bool was_attaching = instance_is_attaching(instance);
	bool was_writing = !logdisk_is_quiet(log);

	refusal_of_other_mirror(engine, log, instance);
	rejoin_with_other_table(engine, log, was_attaching, was_writing);
}

static void refuse_second(struct engine *engine, struct locallog *log, struct instance *instance,
			  const struct ulog_request *request)
{
	resume_refuse_second(engine, log, instance);
	reply_error(engine, request, refusal_error(instance));
}

static void attach_or_refuse(struct engine *engine, struct locallog *log, struct instance *instance,
			     const struct ulog_request *request)
{
	enum identity_verdict disks = identity_check(engine, log->uuid, instance);

	/* A new table has had no error, and the suspend of the one before is ordered. */
	if (!instance->reconnect && !instance->was_resumed && !instance->needs_table)
		livetable_set_error(engine, log->uuid, false);
	pending_add(engine, log, request, disks == IDENTITY_PENDING ? WAIT_STATE : WAIT_RESUME, 0);
	if (disks == IDENTITY_PENDING)
		return;
	if (disks == IDENTITY_WRONG) {
		log->active = instance;
		refusal_begin(engine, log, ATTACH_OTHER_DISKS);
		return;
	}
	/* Nothing is known of these: all is to be copied, whether or not the table says so. */
	if (!instance->reconnect && legs_are_new(engine, log->uuid, &instance->args))
		instance->args.sync = LOG_SYNC_FORCE;
	if (!legs_admit(engine, log->uuid, &instance->args) || disks == IDENTITY_OUTDATED ||
	    reconciler_breaks_offer(engine, log->uuid, instance) ||
	    outdated_stays_refused(engine, log, instance)) {
		log->active = instance;
		refusal_of_outdated(engine, log);
		return;
	}
	attach_begin(engine, log, instance);
}

/* True: the RESUME is answered, or waits for the helper. It must not wait for other nodes, because a load holds the device. */
static bool may_be_only_loaded(struct engine *engine, struct locallog *log,
			       struct instance *instance, const struct ulog_request *request)
{
	enum identity_verdict verdict = identity_check_live(engine, log->uuid, instance);

	if (verdict == IDENTITY_PENDING) {
		pending_add(engine, log, request, WAIT_STATE, 0);
		return true;
	}
	if (verdict != IDENTITY_NOT_LIVE)
		return false;
	/* It is attached when it is resumed, or shows that it is live. */
	instance->reconnect = false;
	reply_error(engine, request, 0);
	return true;
}

/*
 * The ATTACH may have come back in a partition of which this node knew nothing when it was sent, or just before one. The other nodes
 * then take its device for suspended, and may stop writing to a leg that it would read.
 */
static bool may_be_unknown_to_others(struct engine *engine, struct locallog *log)
{
	return node_is_frozen(engine) || receipts_await_attach(engine, log);
}

/* A RESUME that needs no ATTACH of its own must not overtake the one that has sent it. */
static bool waits_with_first(struct engine *engine, struct locallog *log,
			     const struct ulog_request *request)
{
	if (!pending_has(log, WAIT_RESUME) || !may_be_unknown_to_others(engine, log))
		return false;
	pending_add(engine, log, request, WAIT_RESUME, 0);
	return true;
}

void resume_table(struct engine *engine, struct locallog *log, struct instance *instance,
		  const struct ulog_request *request)
{
	instance->may_be_resumed = instance->suspending;
	if (instance->state == INSTANCE_ACTIVE) {
		/* Asked again: the first answer was lost, or a thread reconnects. Its marks are served by what is attached. */
		assert(log->active);
		if (waits_with_first(engine, log, request))
			return;
		instance->constructed_again = false;
		pending_drop_repeated(engine, log, request);
		reconciler_device_resumed(engine, log->uuid);
		reply_error(engine, request, 0);
		return;
	}
	if (instance_is_attaching(instance) && !instance->ends_early) {
		pending_add(engine, log, request, WAIT_RESUME, 0);
		return;
	}
	/* Another thread's CTR of an earlier daemon was answered, this daemon's is not yet. */
	if (instance->state == INSTANCE_OPENING) {
		pending_add(engine, log, request, WAIT_STATE, 0);
		return;
	}
	if (is_second_reconnect(engine, log, instance)) {
		table_event(log, instance, TABLE_SHARES);
		instance->was_resumed = true;
		if (!waits_with_first(engine, log, request))
			reply_error(engine, request, 0);
		return;
	}
	if (is_late_reconnect(engine, log, instance)) {
		instance->constructed_again = false;
		reply_error(engine, request, 0);
		return;
	}
	if (may_be_only_loaded(engine, log, instance, request))
		return;
	if (log->active && log->active != instance && log->active->state == INSTANCE_ACTIVE) {
		if (!is_former(engine, log) && !PLANTED(SAME_UUID)) {
			refuse_second(engine, log, instance, request);
			return;
		}
		log->active->is_displaced = true;
		suspend_begin(engine, log, log->active);
	}
	if (instance->reconnect)
		reconciler_table_reconnects(engine, log->uuid);
	else
		reconciler_table_begins(engine, log->uuid, instance->args.devices_id);
	/* Another instance is still on its way out, or this one from an earlier RESUME: that end must be ordered first. */
	if (node_is_frozen(engine) || instance_is_ending(instance) ||
	    (log->active && log->active != instance) ||
	    !legs_may_begin(engine, log->uuid, instance) ||
	    othermirror_must_wait(engine, log, instance)) {
		pending_add(engine, log, request, WAIT_STATE, 0);
		return;
	}
	if (instance->other_mirror == OTHER_IS_LIVE) {
		instance->other_mirror = OTHER_REFUSED;
		refuse_second(engine, log, instance, request);
		return;
	}
	attach_or_refuse(engine, log, instance, request);
}

static void become_active(struct engine *engine, struct locallog *log, struct instance *instance)
{
	recovery_resumed(instance, instance_is_reconnecting(instance));
	if (instance_is_reconnecting(instance)) {
		const struct regionlog_node *own = locallog_own_node(engine, log);

		recovery_hint_may_fall(log);
		if (own)
			recovery_inherit(log, own->working);
		/*
		 * An earlier daemon heard of these; the kernel's region hash still knows them, unless the table was
		 * reloaded while no daemon ran.
		 */
		if (own && !oneleg_is_of_other_table(engine, log, instance))
			regionset_add_all(instance->one_leg, own->primary_only);
		if (!regionset_is_empty(instance->one_leg))
			oneleg_keep(engine, log->uuid);
	}
	instance->may_be_suspended = instance->constructed_again && instance->was_resumed;
	/* Not the second half of a reconnect, which may be that of a loaded table, for a mere status. */
	if (!instance->constructed_again && (!instance->reconnect || instance->was_resumed))
		livetable_set(engine, log, instance);
	instance->constructed_again = false;
	instance->is_new = false;
	silentfailure_resumed(engine, log, instance);
	orders_resumed(instance);
	instance->unheard_until_ms = logfailure_unheard_until(engine, instance);
	instance->was_resumed = true;
	instance->suspending = false;
	instance->writes_unmarked = false;
}

static void take_device(struct engine *engine, struct locallog *log,
			const struct replica_outcome *outcome)
{
	if (log->active->args.type == LOG_TYPE_DISK)
		logdisk_attached(engine, log, outcome->attach == ATTACH_FIRST,
				 outcome->changed_from);
	else /* what was ordered before the ATTACH may have been meant for a device */
		logdisk_reset(log);
}

/* Its kernel has used it all the time: what it has marked is said to the others, not taken from them. */
static void attached_again(struct engine *engine, struct locallog *log,
			   const struct replica_outcome *outcome)
{
	take_device(engine, log, outcome);
	table_event(log, log->active, TABLE_ATTACHED);
	outdated_attached(engine, log);
	rejoin_cluster(engine, log);
}

/*
 * A kernel that was given an error for a mark no longer says which writes miss a leg, and holds new ones until it has another
 * table. The last daemon may have been unable to save its note of that, so a log that has failed counts too.
 */
static void follow_earlier_error(struct engine *engine, struct locallog *log,
				 struct instance *instance, const struct regionlog *state)
{
	bool had_error = livetable_had_error(engine, log->uuid);

	if (had_error && !state->failed)
		instance->needs_table = true;
	if (had_error || state->failed)
		marks_miss_held(engine, log);
}

static void attached(struct engine *engine, struct locallog *log, enum log_sync said,
		     const struct replica_outcome *outcome)
{
	struct instance *instance = log->active;
	bool reconnects = instance_is_reconnecting(instance);

	newtable_attached(engine, log, instance, said);
	marks_adopt(engine, log);
	if (reconnects)
		follow_earlier_error(engine, log, instance, outcome->log);
	recovery_adopt(log);
	log->tables->opaque = regionlog_find_node(outcome->log, engine->settings.node)->opaque;
	take_device(engine, log, outcome);
	table_event(log, instance, TABLE_ATTACHED);
	become_active(engine, log, instance);
	outdated_attached(engine, log);
	if (instance->args.devices_id)
		reconciler_attached(engine, log->uuid, reconnects);
	/* An ATTACH does not make a node opaque that still counts as attached. */
	if (!log->tables->opaque && interrupted_is_table(engine, log, instance)) {
		log->tables->opaque = true;
		rejoin_cluster(engine, log);
	}
	/* The device may have failed before this node followed the mirror's disks. */
	if (instance->args.type == LOG_TYPE_DISK && outcome->log->failed)
		legs_log_health_changed(engine, log->uuid);
	node_report(engine, REPORT_INFO, "%s: active on this node, %llu of %llu regions in sync",
		    node_log_name(log->uuid),
		    (unsigned long long)regionlog_sync_count(outcome->log,
							     instance->args.region_count),
		    (unsigned long long)instance->args.region_count);
}

void resume_attached(struct engine *engine, struct locallog *log, const struct wire_op *op,
		     const struct replica_outcome *outcome)
{
	struct instance *instance = log->active;
	bool ends_early;

	if (op->ticket != log->tables->attach_ticket || !instance ||
	    !instance_is_attaching(instance))
		return;
	ends_early = instance->ends_early;
	if (outcome->attach == ATTACH_STALE)
		/* Others were attached and left since the device was read. */
		attach_begin(engine, log, instance);
	else if (outcome->refused)
		refusal_begin(engine, log, outcome->attach);
	else if (instance->state == INSTANCE_REATTACHING)
		attached_again(engine, log, outcome);
	else
		attached(engine, log, op->attach.sync, outcome);
	if (ends_early && !instance_is_attaching(instance))
		suspend_after_attach(engine, log, instance);
}

bool resume_is_confirmed(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return log->active && log->active->state == INSTANCE_ACTIVE && state &&
	       !may_be_unknown_to_others(engine, log) && (state->failed || logdisk_has_attach(log));
}

void resume_answer(struct engine *engine, struct locallog *log)
{
	struct pending *pending;

	if (!pending_has(log, WAIT_RESUME) || !resume_is_confirmed(engine, log))
		return;
	/* Also that of a table which has passed the attachment on, because the other one has shown itself to be live. */
	while ((pending = pending_take(log, WAIT_RESUME, 0))) {
		reply_error(engine, &pending->request, 0);
		free(pending);
	}
}

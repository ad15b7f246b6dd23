/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * PRESUSPEND announces that a table ends, POSTSUSPEND detaches this node from the log.
 *
 * Detaching takes two steps for the node that writes the device: its marks end
 * first (OP_RELEASE), then it writes, and only with nothing under way it gives
 * the device up (OP_DETACH). So no write of it can land on its successor's.
 *
 * Before that the table comes to rest: POSTSUSPEND says that no write is under
 * way, but the kernel's worker may still have to clear what ended last.
 */
#include <stdlib.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/errors/silentfailure.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/restart/carried.h"
#include "cluster/engine/tables/restart/interrupted.h"
#include "cluster/engine/tables/restart/orphan.h"
#include "cluster/engine/tables/suspend.h"
#include "cluster/engine/tables/tablestate.h"
#include "common/planted.h"

/* Another table of the log is suspended, so this one only met a new daemon. */
static void was_not_live(struct locallog *log, struct instance *instance)
{
	table_event(log, instance, TABLE_NOT_LIVE);
	instance->is_new = true;
}

void suspend_begin(struct engine *engine, struct locallog *log, struct instance *instance)
{
	log->active = instance;
	table_event(log, instance, TABLE_RELEASE);
	/* The other table that met this daemon was served by the same attachment: it asks for one of its own. */
	for (struct instance *other = log->instances; other; other = other->next)
		if (other->state == INSTANCE_ACTIVE)
			was_not_live(log, other);
	marks_miss_unflushed(engine, log);
	marks_declare_missed(engine, log);
	interrupted_suspends(engine, log, instance);
	node_send_simple(engine, log, OP_RELEASE, ++log->ticket);
	log->tables->release_ticket = log->ticket;
}

void suspend_announced(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request)
{
	instance->suspending = true;
	instance->may_be_resumed = false;
	instance->suspending_ms = engine->now_ms;
	if (instance == log->active && instance->state == INSTANCE_ACTIVE)
		recovery_stop(engine, log);
	logfailure_answer_unheld(engine, log);
	reply_error(engine, request, 0);
}

void suspend_work_asked(struct instance *instance)
{
	if (!instance->suspending || !instance->may_be_resumed)
		return;
	instance->suspending = instance->may_be_resumed = false;
	recovery_suspended(instance);
	recovery_resumed(instance, false);
}

/*
 * Nothing is known here of what that instance did, or it is refused: its node's part in the log ends all the same. But
 * not that of a table that was live, and has had no reason to speak to this daemon yet: this is a second mirror with the
 * same UUID. Or it was resumed while no daemon ran; then its next request tells.
 */
static bool ends_part_in_log(const struct engine *engine, const char *uuid, uint64_t luid,
			     bool reads_former_legs)
{
	const struct locallog *log = locallog_find(engine, uuid);
	const struct regionlog_node *node = node_own_part(engine, uuid);

	return node && regionlog_may_write(node) && !(log && log->active) &&
	       !livetable_is_another(engine, uuid, luid) && (node->holds || !reads_former_legs);
}

static void give_up_devices(struct engine *engine, struct locallog *log)
{
	if (!reconciler_reads_go_on(engine, log->uuid))
		node_send_simple(engine, log, OP_REPLACE, 0);
}

/* A table that was loaded may have the same ones, and another size say. */
static bool changes_devices(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	for (const struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->state == INSTANCE_INACTIVE && !instance->reconnect &&
		    (!instance->args.devices_id || !state ||
		     instance->args.devices_id != state->devices_id))
			return true;
	return false;
}

/* Suspended before, without the next table, the node was to go on with the legs that it had. */
static bool gives_up_devices_now(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return own && own->holds && !own->replaces && !log->active && changes_devices(engine, log);
}

void suspend_next_table_loaded(struct engine *engine, struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (own && !regionlog_may_write(own) && !locallog_refused_table(log) &&
	    !reconciler_is_live_but_detached(engine, log->uuid) &&
	    gives_up_devices_now(engine, log))
		give_up_devices(engine, log);
}

static void end_refused(struct engine *engine, struct locallog *log, struct instance *instance)
{
	/* Two nodes that have the agreed legs would refuse each other for ever, if each counted as having the former ones. */
	bool reads_former_legs = reconciler_reads_go_on(engine, log->uuid) &&
				 !legs_of_table(engine, log->uuid, &instance->args).are_agreed;

	instance->refused = ATTACH_OK;
	/* Refused again, its writes wait: its kernel forgets with the next RESUME that it need not ask. */
	instance->suspending = false;
	recovery_suspended(instance);
	if (log->live_luid == instance->luid)
		log->live_luid = 0;
	unmarked_tell(engine, log);
	/* The part is that of the other mirror. */
	if (instance->other_mirror == OTHER_REFUSED)
		return;
	if (ends_part_in_log(engine, log->uuid, instance->luid, reads_former_legs))
		node_send_simple(engine, log, OP_DETACH, 0);
	if (!reads_former_legs && (locallog_has_given_up_devices(engine, log, instance) ||
				   gives_up_devices_now(engine, log)))
		node_send_simple(engine, log, OP_REPLACE, 0);
}

static void end_active(struct engine *engine, struct locallog *log, struct instance *instance)
{
	if (log->active && log->active != instance)
		was_not_live(log, log->active);
	log->live_luid = 0;
	oneleg_forget_others(engine, log->uuid, instance);
	suspend_begin(engine, log, instance);
	recovery_suspended(instance);
}

void suspend_after_attach(struct engine *engine, struct locallog *log, struct instance *instance)
{
	if (instance->refused != ATTACH_OK)
		end_refused(engine, log, instance);
	else
		end_active(engine, log, instance);
}

/* What the kernel has still to clear comes within this, unless it never does. */
#define LATE_CLEARS_MS 100

/* A leg that hangs must not keep its table from being replaced: then what was written is copied. */
#define FLUSH_MS 5000

uint64_t suspend_deadline(const struct engine *engine, const struct locallog *log)
{
	uint64_t since_ms = log->tables->ending_ms;

	if (since_ms == 0)
		return UINT64_MAX;
	return since_ms + (engine->now_ms < since_ms + LATE_CLEARS_MS ? LATE_CLEARS_MS : FLUSH_MS);
}

/*
 * The legs are flushed before this is answered, as the kernel's own log does: who removes a mirror, or moves a leg of it,
 * takes the legs away behind the answer.
 */
static bool has_come_to_rest(struct engine *engine, struct locallog *log,
			     const struct instance *instance)
{
	struct tables *tables = log->tables;
	bool flushed;

	if (tables->ending_ms == 0)
		tables->ending_ms = engine->now_ms;
	flushed = marks_flush_at_end(engine, log, tables->ending_ms);
	if (instance_quirks(instance).hides_failures &&
	    marks_any_uncleared(log, instance->one_leg) &&
	    engine->now_ms < tables->ending_ms + LATE_CLEARS_MS)
		return false;
	return flushed || engine->now_ms >= tables->ending_ms + FLUSH_MS;
}

/* Its kernel goes on writing them to one leg when it resumes this table. */
static void miss_uncleared(struct engine *engine, struct locallog *log, struct instance *instance)
{
	if (PLANTED(FORGET_UNCLEARED) || !instance_quirks(instance).hides_failures ||
	    !marks_miss_uncleared(log, instance->one_leg))
		return;
	silentfailure_noticed(engine, log, instance);
	oneleg_keep(engine, log->uuid);
}

/* Requests of threads that were under way: nothing is written any more, so there is nothing to wait for. */
static void answer_leftovers(struct engine *engine, struct locallog *log)
{
	static const enum wait_for waits[] = {WAIT_RESUME, WAIT_SETTLED, WAIT_WORK, WAIT_DETACH};

	for (size_t i = 0; i < sizeof(waits) / sizeof(waits[0]); i++)
		for (struct pending *pending; (pending = pending_take(log, waits[i], 0));
		     free(pending)) {
			if (waits[i] == WAIT_WORK)
				reply_pair(engine, &pending->request, 0, 0);
			else
				reply_settled(engine, &pending->request);
		}
}

void suspend_table(struct engine *engine, const struct ulog_request *request)
{
	struct locallog *log = locallog_find(engine, request->uuid);
	struct instance *instance = log ? instance_find(log, request->luid) : NULL;
	bool went_on = reconciler_suspended(engine, request->uuid, request->luid);

	if (!instance) {
		if (ends_part_in_log(engine, request->uuid, request->luid,
				     reconciler_reads_go_on(engine, request->uuid)))
			orphan_end(engine, request);
		else
			reply_error(engine, request, 0);
		if (log && went_on)
			suspend_next_table_loaded(engine, log);
		return;
	}
	if (instance_is_ending(instance)) {
		pending_add(engine, log, request, WAIT_DETACH, 0);
		return;
	}
	if (instance->refused != ATTACH_OK) {
		reply_error(engine, request, 0);
		end_refused(engine, log, instance);
		return;
	}
	if (instance->state == INSTANCE_ACTIVE && !has_come_to_rest(engine, log, instance)) {
		pending_add(engine, log, request, WAIT_REST, 0);
		return;
	}
	/* Also when this node has joined its cluster anew meanwhile: then there is nothing to wait for. */
	log->tables->ending_ms = 0;
	/* Its kernel was live, and the cluster is to hear what it wrote: so the attach goes on. */
	if (instance_is_attaching(instance)) {
		instance->ends_early = true;
	} else if (instance->state == INSTANCE_ACTIVE) {
		miss_uncleared(engine, log, instance);
		end_active(engine, log, instance);
	}
	if (!instance_is_ending(instance)) {
		reply_error(engine, request, 0);
		return;
	}
	if (!node_is_frozen(engine)) {
		pending_add(engine, log, request, WAIT_DETACH, 0);
		return;
	}
	/*
	 * Without quorum the end cannot be ordered now; the device is quiet all the same. Its next RESUME may come before that,
	 * and must not be taken for an earlier one, whose kernel could not ask again.
	 */
	answer_leftovers(engine, log);
	reply_error(engine, request, 0);
}

void suspend_unheard(struct engine *engine, const char *uuid)
{
	struct locallog *log = locallog_find(engine, uuid);
	struct instance *instance = log ? log->active : NULL;

	if (!instance || instance->state != INSTANCE_ACTIVE || log->tables->ending_ms > 0)
		return;
	miss_uncleared(engine, log, instance);
	end_active(engine, log, instance);
}

static void try_again(struct engine *engine, struct locallog *log)
{
	struct pending *pending;

	/* When the first has ended the table, the same request sent twice waits for that end too. */
	while ((pending = pending_take(log, WAIT_REST, 0))) {
		engine->asked_ms = pending->since_ms;
		suspend_table(engine, &pending->request);
		free(pending);
		if (log->tables->ending_ms > 0)
			return;
	}
	/* The table that was coming to rest may have been refused or destroyed meanwhile. */
	log->tables->ending_ms = 0;
}

void suspend_detached(struct engine *engine, struct locallog *log)
{
	if (!log->active || !instance_is_releasing(log->active))
		return;
	carried_end(engine, log);
	table_event(log, log->active, TABLE_DETACHED);
	log->tables->opaque = false;
	marks_end(engine, log);
	recovery_adopt(log);
	newtable_former_ended(log);
	logdisk_reset(log);
	answer_leftovers(engine, log);
	node_report(engine, REPORT_INFO, "%s: no longer active on this node",
		    node_log_name(log->uuid));
}

/* A bit that stays dirty costs a copy: not worth to wait for a device that does not answer another node. */
#define WRITER_GOES_FIRST_MS 2000

/*
 * Nodes that suspend together: the writer may have written for the last time before the end of our marks was ordered. So
 * it goes first, and who is left writes the rest.
 */
static bool need_not_wait_for_writer(const struct engine *engine, const struct locallog *log,
				     const struct regionlog *state)
{
	const struct regionlog_node *writer =
		state ? regionlog_find_node(state, state->writer) : NULL;

	/* This node itself, with a table of another type: it writes nothing. */
	if (writer && writer->node == engine->settings.node)
		return true;
	return !writer || !writer->released || logdisk_is_written(log) ||
	       engine->now_ms >= log->tables->released_ms + WRITER_GOES_FIRST_MS;
}

static bool may_detach(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (log->active->args.type == LOG_TYPE_CORE)
		return true;
	/* Even if another node is the writer by now: later ones expect no write from a node that has detached. */
	if (!logdisk_is_quiet(log) ||
	    (diskjob_has_left_parts(engine, log->active) && !PLANTED(DETACH_BEFORE_LEFT)))
		return false;
	if (!logdisk_is_writer(engine, log))
		return need_not_wait_for_writer(engine, log, state);
	return !state || state->failed || logdisk_is_written(log);
}

void suspend_send_detach(struct engine *engine, struct locallog *log)
{
	node_send_simple(engine, log, OP_DETACH, 0);
	if (changes_devices(engine, log) ||
	    newtable_may_follow_unheard(locallog_state(engine, log), log->active))
		give_up_devices(engine, log);
}

void suspend_released(struct engine *engine, struct locallog *log, uint64_t ticket)
{
	/* Cut off meanwhile, it was sent once more: only the last one counts. */
	if (!log->active || log->active->state != INSTANCE_RELEASING ||
	    ticket != log->tables->release_ticket)
		return;
	table_event(log, log->active, TABLE_RELEASED);
	log->tables->released_ms = engine->now_ms;
}

void suspend_advance(struct engine *engine, struct locallog *log)
{
	try_again(engine, log);
	if (!log->active || log->active->state != INSTANCE_RELEASED)
		return;
	/* What became clean goes to the device now, not lazily. */
	logdisk_hurry(log);
	activity_follow_device(engine, log);
	if (!may_detach(engine, log))
		return;
	table_event(log, log->active, TABLE_DETACH);
	suspend_send_detach(engine, log);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One pass of the reconciler: compare the table with the record, and take the next step if nothing stands in its way. */
#include "cluster/engine/stack/reconciler.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/engine/stack/reconciler_internal.h"
#include "common/planted.h"

#define RECHECK_MS 5000 /* seldom, because the table may be gone and only its DTR was lost */
#define POLL_MS    50   /* while waiting for other nodes */

/* Runs in a row that find the device busy, before that is logged. An ordinary reload is over sooner. */
#define BUSY_TRIES 5

static bool is_due_to_load(const struct table_change *change)
{
	return change->state == CHANGE_OUTDATED || change->state == CHANGE_UNFINISHED;
}

static bool is_reload_due(const struct legs_watch *watch)
{
	return watch->target.reload_serial > watch->change.reloaded_serial;
}

/* 0: there is no record. */
static uint32_t agreed_id(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record ? record->entry.layout.devices_id : 0;
}

/* --- compare --- */

static void compare(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct table_change *change = &watch->change;

	/* It could not be loaded again, and the next one clears the errors as well. */
	if (legs_table_is_outdated(engine, watch->uuid))
		change->reloaded_serial = watch->target.serial;
	if (change->state == CHANGE_SUSPENDED) {
		if (!record || record->entry.layout.devices_id == change->ready_id)
			return;
		/* The cluster has changed legs again since that table was loaded. */
		change->reloaded_serial = watch->target.serial;
		reconciler_differs(change, engine->now_ms);
	} else if (change->target_serial != watch->target.serial) {
		reconciler_differs(change, engine->now_ms);
	} else if (change->state == CHANGE_SETTLED && legs_table_is_outdated(engine, watch->uuid)) {
		/* Others change tables too, so the helper may have found nothing to do. All nodes would wait for this one. */
		reconciler_differs(change, engine->now_ms + RECHECK_MS);
	}
	change->target_serial = watch->target.serial;
}

static void flag_outdated_tables(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	for (struct instance *instance = log ? log->instances : NULL; instance;
	     instance = instance->next)
		instance->gets_other_legs =
			legs_of_table(engine, uuid, &instance->args).are_outdated;
}

/* --- wait --- */

/*
 * The cluster usually learns from the POSTSUSPEND that the device is suspended. That is not so for a labelled mirror, nor if
 * an earlier daemon got that request and all others have died since. The other nodes would then wait for this one.
 */
static void release_former_devices(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);
	struct wire_op op = {.kind = OP_REPLACE};

	if (!own || (log && log->active) || node_is_frozen(engine) ||
	    engine->now_ms < watch->change.release_ms)
		return;
	if (regionlog_may_write(own)) {
		peers_unsync_own(engine, watch->uuid);
		op.kind = OP_DETACH;
	} else if (!own->holds || own->replaces || state->devices_id == watch->change.ready_id) {
		return;
	}
	watch->change.release_ms = engine->now_ms + LEGS_AGAIN_MS;
	ulog_uuid_copy(op.uuid, watch->uuid);
	node_send(engine, NULL, &op);
}

static bool are_former_legs_used(const struct engine *engine, const struct legs_watch *watch,
				 uint32_t ready_id)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct nodelist offers = reconciler_offers(engine, watch->uuid, ready_id);

	if (watch->change.state != CHANGE_SUSPENDED)
		return !regionlog_may_drop_legs(state, offers.nodes, offers.count);
	return state && regionlog_has_other_devices(state, engine->settings.node, ready_id) &&
	       !PLANTED(EARLY_LEGS);
}

static enum change_wait find_wait(const struct engine *engine, const struct legs_watch *watch,
				  uint32_t ready_id)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);
	enum legs_readers_kind readers = legs_find_readers(engine, watch->uuid).kind;

	if (node_is_frozen(engine))
		return CHANGE_WAIT_QUORUM;
	/* It no longer listens to the kernel: nobody would learn that the table is live. */
	if (engine->quiescing)
		return CHANGE_WAIT_RESTART;
	if (legs_may_be_mixed(engine, watch->uuid, ready_id) || readers == READERS_UNHEARD)
		return CHANGE_WAIT_UNHEARD;
	if (reconciler_waits_for_unattended(engine, watch, ready_id))
		return CHANGE_WAIT_UNATTENDED;
	if (readers == READERS_UNFENCED)
		return CHANGE_WAIT_FENCING;
	if (are_former_legs_used(engine, watch, ready_id))
		return CHANGE_WAIT_FORMER_LEGS;
	if (record && !own && legs_can_agree(engine))
		return CHANGE_WAIT_LOOK;
	/* To stay suspended until the path is back, or the node is fenced, is better than to return errors. */
	if (record && own && own->view.failing & (1U << record->entry.layout.places[0]))
		return CHANGE_WAIT_FIRST_LEG;
	/*
	 * A stalled daemon reads what was ordered meanwhile one message at a time: first that it may use these legs, and only
	 * then that the others have changed legs again, which did not wait for a suspended device.
	 */
	return engine->has_stalled ? CHANGE_WAIT_CATCH_UP : CHANGE_WAIT_NONE;
}

/* When a message of its own comes back, the daemon has caught up. This one has no other effect. */
static void send_probe(struct engine *engine, struct legs_watch *watch)
{
	struct wire_op op = {.kind = OP_WRITTEN, .position = 0};

	if (engine->now_ms < watch->change.probe_ms)
		return;
	watch->change.probe_ms = engine->now_ms + LEGS_AGAIN_MS;
	ulog_uuid_copy(op.uuid, watch->uuid);
	node_send(engine, NULL, &op);
}

static bool must_wait(struct engine *engine, struct legs_watch *watch, uint32_t ready_id)
{
	enum change_wait before = watch->change.waits_for;
	char text[256];

	watch->change.waits_for = find_wait(engine, watch, ready_id);
	if (watch->change.waits_for == CHANGE_WAIT_CATCH_UP)
		send_probe(engine, watch);
	if (watch->change.waits_for != before &&
	    reconciler_describe_unreadable(engine, watch->uuid, text, sizeof(text)))
		node_report(engine, REPORT_ERROR, "%s: %s", node_log_name(watch->uuid), text);
	return watch->change.waits_for != CHANGE_WAIT_NONE;
}

bool reconciler_is_barrier_open(struct engine *engine, const char *uuid, uint32_t devices_id)
{
	return !must_wait(engine, legs_need_watch(engine, uuid), devices_id);
}

/* --- act --- */

bool reconciler_is_idle(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch &&
	       (watch->change.state == CHANGE_SETTLED || watch->change.state == CHANGE_OUTDATED) &&
	       !is_reload_due(watch) && !reconciler_has_wanted(engine, uuid);
}

/* LEGS_NEVER: no table is to be loaded. */
static uint64_t find_load_ms(const struct engine *engine, const struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	if (!is_due_to_load(&watch->change) || reconciler_is_making_wanted(engine, watch->uuid) ||
	    (log && log->active && log->active->in_place.step))
		return LEGS_NEVER;
	return legs_table_is_outdated(engine, watch->uuid) || is_reload_due(watch)
		       ? watch->change.load_ms
		       : legs_after_hurry(engine, watch, watch->change.load_ms);
}

static void take_step(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct table_change *change = &watch->change;
	/* A reload repeats the device numbers of the live table. With the record's layout, disks are found by identity. */
	bool reloads = is_reload_due(watch) && !legs_may_lack_disk(change->error);
	uint32_t configured_id = record ? record->entry.configured_id : 0;
	const struct legs_layout *layout = record && !reloads ? &record->entry.layout : NULL;

	if (reconciler_is_making_wanted(engine, watch->uuid))
		return;
	if (change->state == CHANGE_SUSPENDED && !must_wait(engine, watch, change->ready_id)) {
		change->reloaded_serial = watch->target.serial;
		reconciler_event(change, CHANGE_RESUME);
		engine->ports.use_legs(engine->ports.context, watch->uuid, configured_id, layout);
	} else if (engine->now_ms >= find_load_ms(engine, watch)) {
		change->tried_id = agreed_id(engine, watch);
		change->is_reload = !layout;
		reconciler_event(change, CHANGE_LOAD);
		engine->ports.change_legs(engine->ports.context, watch->uuid, configured_id,
					  layout);
	}
}

/*
 * The server decides only while some node has the legs in use, and only by the views of nodes that the state knows. If a failed
 * disk keeps this node from loading or resuming its table otherwise, it has that disk taken out of use as if it were starting
 * the mirror.
 */
static void drop_blocking_disks(struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);
	const struct regionlog_node *part = node_own_part(engine, watch->uuid);
	const struct table_change *change = &watch->change;
	bool is_heard = part && part->holds && regionlog_others_have_devices(state, 0);
	bool is_blocked = change->state == CHANGE_SUSPENDED
				  ? change->waits_for == CHANGE_WAIT_FIRST_LEG
				  : change->error != 0;

	if (is_blocked && own && record &&
	    record->disks.shape.devices_id == record->entry.configured_id && !is_heard)
		(void)legs_start_without(engine, watch->uuid, &record->disks.shape,
					 own->view.failing);
}

static void reconcile(struct engine *engine, struct legs_watch *watch)
{
	flag_outdated_tables(engine, watch->uuid);
	preference_follow(engine, watch->uuid);
	reconciler_release_while_waiting(engine, watch);
	reconciler_announce_live(engine, watch);
	if (legs_helper_is_running(watch))
		return;
	compare(engine, watch);
	if (watch->change.state == CHANGE_SUSPENDED)
		release_former_devices(engine, watch);
	reconciler_ask_if_live(engine, watch);
	drop_blocking_disks(engine, watch);
	take_step(engine, watch);
}

static void plan_next_pass(struct engine *engine, const struct legs_watch *watch)
{
	legs_wake_at(engine, legs_next_ms(engine, watch));
	legs_wake_at(engine, find_load_ms(engine, watch));
	if (!legs_helper_is_running(watch))
		legs_wake_at(engine, watch->live.ask_ms);
	if (watch->change.state == CHANGE_SUSPENDED || reconciler_must_announce_live(engine, watch))
		legs_wake_at(engine, engine->now_ms + POLL_MS);
}

void reconciler_follow(struct engine *engine)
{
	struct legs_watch *watch;

	if (legs_begin_pass(engine)) {
		FOR_EACH_PART(engine, legs, watch) {
			legs_follow(engine, watch);
			reconcile(engine, watch);
			plan_next_pass(engine, watch);
		}
	}
	/* Changes of legs come first, because other nodes wait for them. */
	reconciler_begin_wanted(engine);
}

/* --- observe --- */

void reconciler_seen(struct engine *engine, const char *uuid, int result,
		     const struct legs_sight *sight)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	uint32_t table_id;

	if (!watch)
		return;
	table_id = result == 0 && legs_look_is_current(watch) ? sight->table_id : 0;
	reconciler_live_seen(watch, table_id);
	/* A suspended kernel has no reason to contact a new daemon, so only a look finds this. */
	if (table_id && sight->is_changing) {
		reconciler_event(&watch->change, CHANGE_FOUND_UNFINISHED);
		/* Each failure is followed by a look, which must not end the pause before the next attempt. */
		if (!watch->change.error)
			watch->change.load_ms = engine->now_ms;
	}
	/* It may be waiting for its first leg to work. */
	if (watch->change.state == CHANGE_SUSPENDED)
		legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	legs_wake(engine);
}

static const char *error_text(int result)
{
	if (result == -ENOPKG)
		return "the kernel lacks the module dm-delay or dm-zero; run 'modprobe -a dm-delay "
		       "dm-zero'";
	if (result == -ENXIO)
		return "a disk that the mirror is to use is absent on this node, or is not the "
		       "right one";
	return strerror(-result);
}

static void report_failure(struct engine *engine, const struct legs_watch *watch, int result)
{
	const struct table_change *change = &watch->change;

	if (result == -EBUSY && change->busy_tries != BUSY_TRIES)
		return;
	if (result == -EBUSY && !*change->cause)
		node_report(engine, REPORT_WARNING,
			    "%s: its table cannot be changed, because the mirror was suspended by "
			    "hand or a table was loaded: unless a disk is being replaced, run "
			    "'dmsetup resume' or 'dmsetup clear'",
			    node_log_name(watch->uuid));
	else if ((result != -EAGAIN || *change->cause) && !*change->refusal)
		node_report(engine, REPORT_ERROR, "%s: its table cannot be changed: %s",
			    node_log_name(watch->uuid),
			    *change->cause ? change->cause : error_text(result));
}

void reconciler_reload_failed(struct engine *engine, const char *uuid, int error)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && legs_may_lack_disk(error))
		legs_want_check(engine, watch);
}

bool reconciler_note_refusal(struct engine *engine, const char *uuid, const char *reason)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch || !legs_helper_is_running(watch))
		return true;
	watch->change.refused_serial = watch->change.serial;
	if (strcmp(watch->change.refusal, reason) == 0)
		return false;
	(void)snprintf(watch->change.refusal, sizeof(watch->change.refusal), "%s", reason);
	return true;
}

void reconciler_note_cause(struct engine *engine, const char *uuid, const char *cause)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch)
		(void)snprintf(watch->change.cause, sizeof(watch->change.cause), "%s", cause);
}

void reconciler_changed(struct engine *engine, const char *uuid, int result, uint32_t ready_id)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	bool is_gone = result == DEVICE_GONE;
	struct table_change *change;
	bool has_lacked_disk;
	bool is_overtaken;

	if (!watch || !legs_helper_is_running(watch))
		return;
	engine->may_change_devices |= mirror_find(engine, uuid)->wanted != NULL;
	change = &watch->change;
	has_lacked_disk = legs_may_lack_disk(change->error);
	/* A failure with former legs says nothing about the next table, for which all nodes wait. */
	is_overtaken = change->tried_id != agreed_id(engine, watch);
	change->error = is_gone ? 0 : result;
	if (!change->error || change->refused_serial != change->serial)
		*change->refusal = '\0';
	change->busy_tries = result == -EBUSY ? change->busy_tries + 1 : 0;
	if (change->error) {
		reconciler_event(change, CHANGE_FAILED);
		change->load_ms = engine->now_ms + (is_overtaken ? 0 : LEGS_AGAIN_MS);
		change->target_serial = watch->target.serial;
		if (!is_overtaken)
			report_failure(engine, watch, result);
	} else if (!is_gone && ready_id) {
		reconciler_event(change, CHANGE_READY);
		change->ready_id = ready_id;
		change->release_ms = 0;
	} else {
		reconciler_event(change, CHANGE_DONE);
		/* The record's layout was tried instead, and the table has that already. */
		if (!is_gone && is_reload_due(watch) && has_lacked_disk)
			reconciler_differs(change, engine->now_ms);
	}
	reconciler_live_changed(watch, is_gone || change->state == CHANGE_SUSPENDED);
	/* The resume is usually moments away, and a look would slow it down while writes wait. */
	if (change->state == CHANGE_SUSPENDED && legs_find_heard(watch, engine->settings.node))
		legs_look_at(engine, watch, engine->now_ms + LEGS_AGAIN_MS);
	/* Also after a failure, whose cause may be a disk in the table. */
	else if (result != -EBUSY && !is_gone)
		legs_look_at(engine, watch, engine->now_ms);
	legs_wake(engine);
}

bool reconciler_is_locked_out(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->change.busy_tries >= BUSY_TRIES ||
			 (legs_table_is_outdated(engine, uuid) &&
			  reconciler_is_making_wanted(engine, uuid)));
}

void reconciler_cancel(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);

	watch->change.target_serial = watch->target.serial;
	watch->change.error = 0;
	*watch->change.refusal = '\0';
	if (!legs_helper_is_running(watch))
		reconciler_event(&watch->change, CHANGE_CANCELLED);
}

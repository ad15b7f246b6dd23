/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's table gets the legs that all nodes use. */
#include <errno.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "common/memory.h"
#include "common/planted.h"

#define FIND_AGAIN_MS   5000
#define CHANGE_AGAIN_MS 5000 /* seldom, for the table may be gone, and only its end was not heard */
#define GO_ON_MS        100  /* for what was said to come back */

/* Tries in a row that find the device busy. Whoever reloads it has finished sooner. */
#define BUSY_TRIES 5

/* All nodes have changed to yet other legs since it was loaded. */
static bool is_outdated(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record && record->entry.layout.devices_id != watch->ready_id;
}

/*
 * No other node uses the old legs any more, and this one reaches the leg that is read: else it stays suspended, which is
 * better than errors, until its path is back or it is fenced.
 */
static bool may_use(const struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint32_t node = engine->settings.node;
	const struct legs_heard *own = legs_find_heard(watch, node);

	if (node_is_frozen(engine) || legs_may_be_mixed(engine, watch->uuid, watch->ready_id) ||
	    legs_wait_for_unattended(engine, watch, watch->ready_id) ||
	    (state && regionlog_has_other_devices(state, node, watch->ready_id) &&
	     !PLANTED(EARLY_LEGS)))
		return false;
	if (record && own)
		return !(own->view.failing & (1U << record->entry.layout.places[0]));
	/* It is being looked at. */
	return !record || !legs_can_agree(engine);
}

/*
 * After a sleep a daemon hears what was ordered meanwhile, one after the other: that it may use these legs, and only then
 * that all have changed to yet others, which did not wait for a suspended device. A message of its own that comes back shows
 * that it has heard everything; this one says nothing.
 */
static bool may_be_late(struct engine *engine, struct legs_watch *watch)
{
	struct wire_op op = {.kind = OP_WRITTEN, .position = 0};

	if (!engine->slept)
		return false;
	if (engine->now_ms < watch->probe_ms)
		return true;
	watch->probe_ms = engine->now_ms + LEGS_AGAIN_MS;
	ulog_uuid_copy(op.uuid, watch->uuid);
	node_send(engine, NULL, &op);
	return true;
}

/*
 * The device is suspended. The cluster knows by its POSTSUSPEND, unless an earlier daemon heard that and all others have
 * died since: then this kernel is taken for one that may be writing, and the other nodes would wait for it.
 */
static void say_devices_given_up(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);
	struct wire_op op = {.kind = OP_REPLACE};

	if (!own || (log && log->active) || node_is_frozen(engine) ||
	    engine->now_ms < watch->give_up_ms)
		return;
	if (regionlog_may_write(own)) {
		peers_unsync_own(engine, watch->uuid);
		op.kind = OP_DETACH;
	} else if (!own->holds || own->replaces || state->devices_id == watch->ready_id) {
		return;
	}
	watch->give_up_ms = engine->now_ms + LEGS_AGAIN_MS;
	ulog_uuid_copy(op.uuid, watch->uuid);
	node_send(engine, NULL, &op);
}

/* By what daemons know, this node's kernel may write, and with which legs is not known. */
static bool is_unheard(const struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return legs_find_record(engine, watch->uuid) && own && regionlog_may_write(own) &&
	       !state->devices_id && !(log && log->active) && !watch->ready_id;
}

/*
 * The device may be suspended for other legs, by clogd or an administrator, and a table of it is attached: the others wait for
 * that one's end, which was lost, or came before a thread turned to this daemon that only asks for a status.
 */
static bool is_end_unheard(const struct engine *engine, const struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return (watch->ready_id || watch->may_be_suspended) && log && log->active &&
	       log->active->state == INSTANCE_ACTIVE;
}

/*
 * A table that no daemon knows to be live waits for all kernels that may use other legs, and may keep this daemon from
 * changing the device. Where two nodes are in that state each would wait for the other. But device-mapper knows whether the
 * device is suspended, so that its former legs are given up, or uses the legs of that very table.
 */
static void find_whether_live(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	if (!engine->ports.find_live ||
	    (!is_unheard(engine, watch) && !is_end_unheard(engine, watch))) {
		watch->find_ms = LEGS_NEVER;
		return;
	}
	if (watch->find_ms != LEGS_NEVER && engine->now_ms < watch->find_ms)
		return;
	watch->find_ms = engine->now_ms + FIND_AGAIN_MS;
	if (!log || !log->instances || node_is_frozen(engine))
		return;
	if (!watch->seen_id)
		legs_look_at(engine, watch, engine->now_ms);
	watch->finding = true;
	watch->find_is_old = false;
	engine->ports.find_live(engine->ports.context, watch->uuid);
}

static void take_unheard(struct engine *engine, struct legs_watch *watch, bool is_live)
{
	watch->live_id = is_live ? watch->seen_id : 0;
	if (is_live)
		return;
	watch->live_but_detached = false;
	peers_unsync_own(engine, watch->uuid);
	node_send_of(engine, watch->uuid, OP_DETACH);
	node_send_of(engine, watch->uuid, OP_REPLACE);
}

bool legs_live_found(struct engine *engine, const char *uuid, int result)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch || !watch->finding)
		return false;
	watch->finding = false;
	if (watch->find_is_old) {
		watch->find_is_old = false;
		watch->find_ms = LEGS_NEVER;
		legs_wake(engine);
		return false;
	}
	if (result < 0 || node_is_frozen(engine))
		return false;
	if (is_unheard(engine, watch))
		take_unheard(engine, watch, result > 0);
	if (result > 0) {
		watch->may_be_suspended = false;
		legs_undo_ready(engine, watch);
	}
	return result == 0 && is_end_unheard(engine, watch);
}

/* While the helper waits for that RESUME, nothing else finds it out: two such nodes would wait for each other. */
void legs_table_begins(struct engine *engine, const char *uuid, uint32_t table_id)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->changing && legs_are_agreed(engine, uuid, table_id) &&
	    !node_is_frozen(engine) && (watch->live_but_detached || is_unheard(engine, watch)))
		take_unheard(engine, watch, false);
}

void legs_device_resumed(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch)
		return;
	watch->find_is_old = watch->finding;
	watch->may_be_suspended = false;
}

static void say_live(struct engine *engine, const char *uuid)
{
	struct wire_op op = {.kind = OP_EXPECT, .region_count = 1};

	op.regions = memory_copy(&engine->settings.node, sizeof(engine->settings.node));
	ulog_uuid_copy(op.uuid, uuid);
	node_send(engine, NULL, &op);
}

static bool can_say(const struct engine *engine)
{
	return !node_is_frozen(engine) && membership_is_live(engine->membership);
}

bool legs_must_say_live(const struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return watch->live_but_detached && !(log && log->active) &&
	       !(own && (regionlog_may_write(own) || state->node_count == 1));
}

/*
 * What ended the part may be ordered only now, or the end of a former table ends it once more. OP_EXPECT says nothing new of
 * a node that has a part, be it that of a suspended one, which ends with its daemon. So that is forgotten first, unless the
 * whole log would be.
 */
static void keep_legs_in_use(struct engine *engine, struct legs_watch *watch)
{
	if (!legs_must_say_live(engine, watch) || !can_say(engine) ||
	    engine->now_ms < watch->go_on_ms)
		return;
	watch->go_on_ms = engine->now_ms + GO_ON_MS;
	if (node_own_part(engine, watch->uuid))
		node_send_of(engine, watch->uuid, OP_FORGET);
	say_live(engine, watch->uuid);
}

static void say_going_on(struct engine *engine, struct legs_watch *watch)
{
	watch->go_on_ms = 0;
	legs_wake(engine);
	if (can_say(engine))
		say_live(engine, watch->uuid);
	/* It turns to this daemon by itself: to suspend it once more before would be of no use. */
	if (engine->wake_kernels_ms < engine->now_ms + LEGS_RECONNECT_MS)
		engine->wake_kernels_ms = engine->now_ms + LEGS_RECONNECT_MS;
}

void legs_go_on(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch;

	if (!legs_find_record(engine, uuid))
		return;
	watch = legs_need_watch(engine, uuid);
	/* The next table, or a second mirror's: any suspend may be the one that counts. */
	watch->live_luid = watch->live_but_detached && watch->live_luid != luid ? 0 : luid;
	watch->live_but_detached = true;
	watch->find_is_old = watch->finding;
	say_going_on(engine, watch);
}

void legs_part_forgotten(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->live_but_detached)
		say_going_on(engine, watch);
}

bool legs_go_on_without_part(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->live_but_detached;
}

bool legs_suspended(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch || !watch->live_but_detached || (watch->live_luid && watch->live_luid != luid))
		return false;
	watch->live_but_detached = false;
	return true;
}

void legs_table_destroyed(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->live_luid == luid)
		watch->live_luid = 0;
}

static void tell_refused(const struct engine *engine, const struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	for (struct instance *instance = log ? log->instances : NULL; instance;
	     instance = instance->next)
		instance->gets_other_legs = legs_are_outdated(engine, watch->uuid, &instance->args);
}

/* Others change tables too, so a helper may have found nothing to do. All nodes would wait for this one. */
static void change_what_stays_outdated(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	if (watch->ready_id || watch->change_wanted || !log || !log->active ||
	    !legs_are_outdated(engine, watch->uuid, &log->active->args))
		return;
	watch->change_wanted = true;
	watch->change_ms = engine->now_ms + CHANGE_AGAIN_MS;
}

void legs_follow_table(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint32_t configured_id = record ? record->entry.configured_id : 0;
	const struct legs_layout *layout = record && !watch->renew ? &record->entry.layout : NULL;

	tell_refused(engine, watch);
	keep_legs_in_use(engine, watch);
	if (watch->changing)
		return;
	if (watch->ready_id && is_outdated(engine, watch)) {
		watch->ready_id = 0;
		watch->renew = false;
		watch->change_wanted = true;
	}
	change_what_stays_outdated(engine, watch);
	if (watch->ready_id)
		say_devices_given_up(engine, watch);
	find_whether_live(engine, watch);
	if (watch->ready_id && may_use(engine, watch) && !may_be_late(engine, watch)) {
		watch->changing = watch->look_is_old = true;
		watch->renew = false;
		watch->ready_id = 0;
		engine->ports.use_legs(engine->ports.context, watch->uuid, configured_id, layout);
	} else if (watch->change_wanted && !watch->ready_id && engine->now_ms >= watch->change_ms) {
		watch->changing = watch->look_is_old = true;
		watch->change_wanted = false;
		engine->ports.change_legs(engine->ports.context, watch->uuid, configured_id,
					  layout);
	}
}

void legs_changed(struct engine *engine, const char *uuid, int result, uint32_t ready_id)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch)
		return;
	watch->changing = false;
	watch->seen_id = watch->live_id = 0;
	watch->ready_id = result == 0 ? ready_id : 0;
	/* The kernel's word that it is suspended may be lost. */
	watch->live_but_detached =
		watch->live_but_detached && !watch->ready_id && result != -ENOENT;
	if (result == 0 || result == -ENOENT)
		watch->was_changing = false;
	watch->busy_tries = result == -EBUSY ? watch->busy_tries + 1 : 0;
	if (watch->busy_tries == BUSY_TRIES)
		node_report(engine, REPORT_WARNING,
			    "%s: its table cannot be changed, because the mirror was suspended by "
			    "hand or a table was loaded: unless a disk is being replaced, run "
			    "'dmsetup resume' or 'dmsetup clear'",
			    node_log_name(uuid));
	if (result < 0 && result != -ENOENT) {
		watch->change_wanted = true;
		watch->change_ms = engine->now_ms + LEGS_AGAIN_MS;
		if (result != -EBUSY)
			node_report(engine, REPORT_ERROR, "%s: its table cannot be changed: %s",
				    node_log_name(uuid),
				    result == -ENOPKG
					    ? "the kernel lacks the module dm-delay or dm-zero; "
					      "run 'modprobe -a dm-delay dm-zero'"
					    : strerror(-result));
	}
	/* Also after a failure, which may be that of a disk that the table has. */
	if (result != -EBUSY && result != -ENOENT)
		legs_look_at(engine, watch, engine->now_ms);
	legs_wake(engine);
}

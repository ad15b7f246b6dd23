/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether this node's device is live. Its requests usually show that, but not if they were lost or went to an earlier
 * daemon. Both mistakes matter: other nodes wait forever for a suspended device that counts as live, and may change
 * legs under a live one that counts as suspended.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/stack/reconciler_internal.h"
#include "cluster/state/label/label.h"
#include "common/memory.h"

#define ASK_AGAIN_MS      5000
#define ANNOUNCE_AGAIN_MS 100 /* for an announcement to come back */

/* Most mirrors are suspended and resumed by then, which shows that they are live. */
#define AFTER_RECONNECT_MS 3000

/*
 * The device is live. If clogd had suspended it and somebody else has resumed it with the former legs, the change is
 * made again. Otherwise two such nodes would wait for each other.
 */
static void restart_change(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	if (watch->change.state != CHANGE_SUSPENDED ||
	    (log && log->active && log->active->args.devices_id == watch->change.ready_id))
		return;
	reconciler_differs(&watch->change, engine->now_ms);
	legs_wake(engine);
}

bool reconciler_has_stopped_reads(const struct engine *engine, const char *uuid)
{
	return reconciler_has_next_table(engine, uuid) &&
	       !legs_find_watch(engine, uuid)->change.is_reload;
}

bool reconciler_reads_go_on(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	/* The note of the table's kind is missing if /run was full. */
	return record &&
	       (livetable_is_labelled(engine, uuid) || label_is_on_disks(&record->disks)) &&
	       !reconciler_has_stopped_reads(engine, uuid);
}

void reconciler_attached(struct engine *engine, const char *uuid, bool reconnects)
{
	struct legs_watch *watch;

	if (!legs_are_followed(engine, uuid))
		return;
	watch = legs_need_watch(engine, uuid);
	watch->live.live_id = 0;
	watch->live.is_detached = false;
	watch->live.may_be_suspended = reconnects;
	watch->live.resumes++;
	if (reconnects)
		watch->live.ask_ms = engine->now_ms + AFTER_RECONNECT_MS;
	else
		restart_change(engine, watch);
	legs_look_at(engine, watch, engine->now_ms);
}

void reconciler_live_seen(struct legs_watch *watch, uint32_t table_id)
{
	watch->live.seen_id = table_id;
}

void reconciler_live_changed(struct legs_watch *watch, bool is_down)
{
	watch->live.seen_id = watch->live.live_id = 0;
	/* Its POSTSUSPEND may have been lost. */
	if (is_down)
		watch->live.is_detached = false;
}

void reconciler_lost_track(struct engine *engine)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		watch->live.live_id = 0;
}

/* For all the cluster knows, this node's kernel may be writing, and to unknown legs. */
static bool is_unheard(const struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return legs_find_record(engine, watch->uuid) && own && regionlog_may_write(own) &&
	       !state->devices_id && !(log && log->active) &&
	       watch->change.state != CHANGE_SUSPENDED;
}

/*
 * A table counts as attached, though clogd or an administrator may have suspended the device: the POSTSUSPEND was lost,
 * or came before the table reconnected merely for a status. The other nodes would wait for it.
 */
static bool may_have_missed_suspend(const struct engine *engine, const struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return (watch->change.state == CHANGE_SUSPENDED || watch->live.may_be_suspended) && log &&
	       log->active && log->active->state == INSTANCE_ACTIVE;
}

/*
 * A table that is not known to be live waits for all kernels that may use other legs, and may keep this daemon from
 * changing the device. Two nodes in that state would wait for each other. But device-mapper knows whether the device is
 * suspended, and so has released its former legs, or is live with that very table.
 */
void reconciler_ask_if_live(struct engine *engine, struct legs_watch *watch)
{
	if (!engine->ports.find_live ||
	    (!is_unheard(engine, watch) && !may_have_missed_suspend(engine, watch))) {
		watch->live.ask_ms = LEGS_NEVER;
		return;
	}
	if (watch->live.ask_ms != LEGS_NEVER && engine->now_ms < watch->live.ask_ms)
		return;
	watch->live.ask_ms = engine->now_ms + ASK_AGAIN_MS;
	if (node_is_frozen(engine))
		return;
	if (!watch->live.seen_id)
		legs_look_at(engine, watch, engine->now_ms);
	watch->live.is_asking = true;
	watch->live.asked_resumes = watch->live.resumes;
	engine->ports.find_live(engine->ports.context, watch->uuid);
}

static void take_unheard(struct engine *engine, struct legs_watch *watch, bool is_live)
{
	watch->live.live_id = is_live ? watch->live.seen_id : 0;
	if (is_live)
		return;
	watch->live.is_detached = false;
	peers_unsync_own(engine, watch->uuid);
	node_send_of(engine, watch->uuid, OP_DETACH);
	node_send_of(engine, watch->uuid, OP_REPLACE);
}

bool reconciler_live_found(struct engine *engine, const char *uuid, int result)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch || !watch->live.is_asking)
		return false;
	watch->live.is_asking = false;
	/* The answer may be from before a resume. */
	if (watch->live.asked_resumes != watch->live.resumes) {
		watch->live.ask_ms = LEGS_NEVER;
		legs_wake(engine);
		return false;
	}
	if (result < 0 || node_is_frozen(engine))
		return false;
	if (is_unheard(engine, watch) && (result > 0 || !reconciler_reads_go_on(engine, uuid)))
		take_unheard(engine, watch, result > 0);
	if (result > 0) {
		watch->live.may_be_suspended = false;
		restart_change(engine, watch);
	}
	return result == 0 && may_have_missed_suspend(engine, watch);
}

/*
 * If clogd is resuming that table, the former one is suspended, even if it looked live when it reconnected for a
 * status. Nothing else finds that out while the helper waits for this RESUME, so two such nodes would wait for each
 * other.
 */
void reconciler_table_begins(struct engine *engine, const char *uuid, uint32_t table_id)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (watch && legs_helper_is_running(watch) && record &&
	    record->entry.layout.devices_id == table_id && !node_is_frozen(engine) &&
	    (watch->live.is_detached || is_unheard(engine, watch)))
		take_unheard(engine, watch, false);
}

void reconciler_table_reconnects(struct engine *engine, const char *uuid)
{
	if (!legs_find_record(engine, uuid))
		return;
	(void)legs_need_watch(engine, uuid);
	legs_wake(engine);
}

/* The kernel neither reads nor writes until its RESUME is answered. Two such nodes must not wait for each other. */
void reconciler_release_while_waiting(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);

	for (const struct pending *pending = log && !log->active ? log->pending : NULL; pending;
	     pending = pending->next) {
		const struct instance *instance = instance_find(log, pending->request.luid);

		if (pending->request.type != ULOG_RESUME || !instance || !instance->reconnect)
			continue;
		legs_wake_at(engine, engine->now_ms + LEGS_AGAIN_MS);
		if (own && regionlog_may_write(own) && !node_is_frozen(engine) &&
		    engine->now_ms >= watch->change.release_ms &&
		    legs_are_resumed_early(engine, watch->uuid, instance)) {
			watch->change.release_ms = engine->now_ms + LEGS_AGAIN_MS;
			take_unheard(engine, watch, false);
			return;
		}
	}
}

void reconciler_device_resumed(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch)
		return;
	watch->live.resumes++;
	watch->live.may_be_suspended = false;
}

static void send_live(struct engine *engine, const char *uuid)
{
	struct wire_op op = {.kind = OP_EXPECT, .region_count = 1};

	op.regions = memory_copy(&engine->settings.node, sizeof(engine->settings.node));
	ulog_uuid_copy(op.uuid, uuid);
	node_send(engine, NULL, &op);
}

static bool can_send(const struct engine *engine)
{
	return !node_is_frozen(engine) && membership_is_live(engine->membership);
}

/* The state forgets a node whose daemon ends while its mirror target is suspended. A labelled mirror is read all the same. */
static bool has_unmet_reads(const struct engine *engine, const struct legs_watch *watch)
{
	const char *uuid = watch->uuid;
	const struct locallog *log = locallog_find(engine, uuid);
	uint64_t luid = livetable_luid(engine, uuid);

	/* Reads stay stopped until the next table's RESUME is answered, which would wait for any other node that counts as live. */
	if (watch->change.state == CHANGE_RESUMING && !watch->change.is_reload)
		return false;
	return luid && !(log && instance_find(log, luid)) && !node_own_part(engine, uuid) &&
	       reconciler_reads_go_on(engine, uuid);
}

bool reconciler_must_announce_live(const struct engine *engine, const struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *own = node_own_part(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return (watch->live.is_detached || has_unmet_reads(engine, watch)) &&
	       !(log && log->active) &&
	       !(own && (regionlog_may_write(own) || state->node_count == 1));
}

/*
 * This may be needed more than once: the detach may be ordered only now, or the end of a former table detaches the node
 * again. OP_EXPECT has no effect on a node that has a part in the log, and the part of a suspended node would end with
 * its daemon. So that part is forgotten first, unless the whole log would go with it.
 */
void reconciler_announce_live(struct engine *engine, struct legs_watch *watch)
{
	if (!reconciler_must_announce_live(engine, watch) || !can_send(engine) ||
	    engine->now_ms < watch->live.announce_ms)
		return;
	watch->live.announce_ms = engine->now_ms + ANNOUNCE_AGAIN_MS;
	if (node_own_part(engine, watch->uuid))
		node_send_of(engine, watch->uuid, OP_FORGET);
	send_live(engine, watch->uuid);
}

static void announce_now(struct engine *engine, struct legs_watch *watch)
{
	watch->live.announce_ms = 0;
	legs_wake(engine);
	if (can_send(engine))
		send_live(engine, watch->uuid);
	/* The kernel reconnects by itself, so there is no point in suspending the device to wake it before then. */
	if (engine->wake_kernels_ms < engine->now_ms + KERNEL_RECONNECT_MS)
		engine->wake_kernels_ms = engine->now_ms + KERNEL_RECONNECT_MS;
}

void reconciler_live_but_detached(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch;

	if (!legs_find_record(engine, uuid))
		return;
	watch = legs_need_watch(engine, uuid);
	/* If it is another table than before, the next one or a second mirror's, then any suspend may be the one that counts. */
	watch->live.detached_luid =
		watch->live.is_detached && watch->live.detached_luid != luid ? 0 : luid;
	watch->live.is_detached = true;
	watch->live.resumes++;
	announce_now(engine, watch);
}

void reconciler_part_forgotten(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->live.is_detached)
		announce_now(engine, watch);
}

bool reconciler_is_live_but_detached(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->live.is_detached;
}

bool reconciler_suspended(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch || !watch->live.is_detached ||
	    (watch->live.detached_luid && watch->live.detached_luid != luid))
		return false;
	watch->live.is_detached = false;
	return true;
}

/* If that was the live table, the device has another one by now, whose RESUME was lost. */
void reconciler_table_destroyed(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->live.detached_luid == luid)
		watch->live.detached_luid = 0;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* CTR and DTR: tables of the kernel come and go. What they do between is in resume.c and suspend.c. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/log/logs.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/othermirror.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/rejoin.h"
#include "cluster/engine/tables/restart/interrupted.h"
#include "cluster/engine/tables/restart/reconnect.h"
#include "cluster/engine/tables/suspend.h"
#include "cluster/engine/tables/tables.h"
#include "cluster/engine/tables/tablestate.h"
#include "common/disklog.h"

#define LOAD_WAITS_MS 10000

void tables_free_all(struct engine *engine)
{
	while (engine->logs)
		logs_free(engine, engine->logs);
}

void tables_follow(struct engine *engine)
{
	reconnect_follow(engine);
	interrupted_follow(engine);
}

/* Its kernel side is gone, but a thread of it may still wait for an answer. No write may begin by it. */
static int answer_of_removed(const struct pending *pending)
{
	if (pending->wait == WAIT_OPEN)
		return -ENODEV;
	return ulog_has_marks(&pending->request) ? -EINVAL : 0;
}

static void instance_remove(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct instance **at = &log->instances;
	struct pending *pending;
	bool one_leg = !regionset_is_empty(instance->one_leg);
	bool was_attaching = instance_is_attaching(instance);
	bool was_writing = !logdisk_is_quiet(log);

	while (*at != instance)
		at = &(*at)->next;
	*at = instance->next;
	if (log->live_luid == instance->luid)
		log->live_luid = 0;
	if (log->active == instance)
		log->active = NULL;
	for (int wait = WAIT_STATE; wait <= WAIT_DETACH; wait++)
		while ((pending = pending_take(log, (enum wait_for)wait, instance->luid))) {
			reply_error(engine, &pending->request, answer_of_removed(pending));
			free(pending);
		}
	diskjob_forget_instance(engine, instance);
	diskjob_close(engine, instance);
	instance_free(instance);
	rejoin_with_other_table(engine, log, was_attaching, was_writing);
	if (one_leg)
		oneleg_keep(engine, log->uuid);
}

/* The kernel gave the number to another log: the old one's table is gone, which nobody told us. */
static void drop_luid_elsewhere(struct engine *engine, const struct ulog_request *request)
{
	struct locallog *next;

	for (struct locallog *log = engine->logs; log; log = next) {
		struct instance *instance = instance_find(log, request->luid);

		next = log->next;
		if (!instance || strcmp(log->uuid, request->uuid) == 0)
			continue;
		instance_remove(engine, log, instance);
		logs_drop_if_unused(engine, log);
	}
}

static void answer_ctr(struct engine *engine, struct instance *instance,
		       const struct ulog_request *request)
{
	struct ulog_reply reply;
	char device[32];

	instance->lacks_guard = request->reconnect && !reconnect_begin(engine, request->uuid);
	if (instance->lacks_guard) {
		reply_error(engine, request, -EIO);
		return;
	}
	ulog_reply_init(&reply, request);
	/* Registered with device-mapper, the log device shows in `dmsetup deps`; a reconnecting kernel has no room for it. */
	if (request->version >= 2 && !request->reconnect && instance->args.type == LOG_TYPE_DISK &&
	    instance->major) {
		snprintf(device, sizeof(device), "%" PRIu32 ":%" PRIu32, instance->major,
			 instance->minor);
		ulog_reply_set_string(&reply, device, true);
	}
	engine->ports.reply(engine->ports.context, &reply);
}

static void refuse_ctr(struct engine *engine, const struct ulog_request *request, int error,
		       const char *reason)
{
	const struct locallog *log = locallog_find(engine, request->uuid);

	/* A CTR does not say who loads the table. If it is clogd's helper, there is nothing to mend. */
	if (!request->reconnect && log && recovery_cycle_is_overtaken(engine, log))
		node_report(engine, REPORT_INFO, "%s: table refused while the legs change (\"%s\")",
			    node_log_name(request->uuid), request->constructor);
	else if (request->reconnect || reconciler_note_refusal(engine, request->uuid, reason))
		node_report(engine, REPORT_ERROR, "%s: table refused: %s (\"%s\")",
			    node_log_name(request->uuid), reason, request->constructor);
	reply_error(engine, request, error);
}

/* For `id_on_log` and `reason`, see identity_judge_table(). */
static bool is_unfit(const struct engine *engine, const char *uuid, const struct logargs *args,
		     const uint32_t *id_on_log, char *reason)
{
	return identity_judge_table(engine, uuid, args, id_on_log, reason, ENGINE_REASON_SIZE) !=
	       START_READY;
}

/* A log has one shape in the whole cluster as long as somebody uses it. */
static bool fits_cluster(struct engine *engine, const struct ulog_request *request,
			 const struct logargs *args)
{
	struct table_legs table = legs_of_table(engine, request->uuid, args);
	const struct regionlog *state = replica_find(engine->replica, request->uuid);
	char reason[ENGINE_REASON_SIZE];

	if (!request->reconnect && is_unfit(engine, request->uuid, args, NULL, reason)) {
		refuse_ctr(engine, request, -EBUSY, reason);
		return false;
	}
	if (!state || !regionlog_any_attached(state))
		return true;
	if (state->type == args->type && state->region_size_sectors == args->region_size_sectors)
		return true;
	/* All nodes are about to keep the log elsewhere. */
	if (state->region_size_sectors == args->region_size_sectors &&
	    (table.are_agreed || table.has_new_log || table.are_outdated))
		return true;
	snprintf(reason, sizeof(reason), "the log is in use as %s with region size %" PRIu32,
		 log_type_name(state->type), state->region_size_sectors);
	refuse_ctr(engine, request, -EINVAL, reason);
	return false;
}

/*
 * A daemon that was just started learns within a second or two which legs have all data. Whoever loads the table then
 * need not know that. But whoever holds the device may keep the daemon from learning it: the helper of an earlier daemon, for
 * example.
 */
bool tables_is_early(const struct engine *engine, const struct ulog_request *request,
		     uint64_t asked_ms)
{
	struct logargs args;
	char reason[256];

	return !request->reconnect && engine->now_ms < asked_ms + LOAD_WAITS_MS &&
	       !reconciler_is_locked_out(engine, request->uuid) &&
	       logargs_parse(request->constructor, &args, reason, sizeof(reason)) == 0 &&
	       identity_judge_table(engine, request->uuid, &args, NULL, NULL, 0) == START_WAITS;
}

/* It is there for good: one that cannot open its device takes nothing with it when it goes. */
static void become_inactive(struct engine *engine, struct locallog *log, struct instance *instance)
{
	table_event(log, instance, TABLE_OPENED);
	if (instance->reconnect)
		oneleg_restore(engine, log->uuid, instance);
	suspend_next_table_loaded(engine, log);
	logfailure_answer_unheld(engine, log);
}

/* A log device that is out of use may be absent. Its table only lasts until clogd has loaded one with the log in memory. */
static bool needs_log_device(const struct engine *engine, const char *uuid,
			     const struct logargs *args, bool reconnects)
{
	return !(legs_log_is_in_memory(engine, uuid) &&
		 legs_of_table(engine, uuid, args).are_outdated &&
		 (reconnects || (legs_is_administrators(engine, uuid, args) &&
				 !legs_are_new(engine, uuid, args))));
}

/* Such a device is still read if it can be, where another quorum may have taken it back and noted changes on it. */
static bool opens_log_device(const struct engine *engine, const struct ulog_request *request,
			     const struct logargs *args)
{
	return args->type == LOG_TYPE_DISK &&
	       (needs_log_device(engine, request->uuid, args, request->reconnect) ||
		(!request->reconnect && !identity_needs_no_log(engine, request->uuid)));
}

static void construct(struct engine *engine, const struct ulog_request *request,
		      const struct logargs *args)
{
	struct locallog *log = logs_need(engine, request->uuid);
	struct instance *instance = instance_new(log, request->luid);
	struct disk_job job = {.kind = DISK_OPEN};

	instance->block_bytes = LOGDISK_BLOCK_BYTES; /* until its device says another */
	instance->args = *args;
	memcpy(instance->constructor, request->constructor, sizeof(instance->constructor));
	instance->reconnect = request->reconnect;
	instance->count.is_unproven = request->reconnect;
	instance->generation = replica_generation(engine->replica, log->uuid);
	instance->is_new =
		!request->reconnect || livetable_was_another(engine, log->uuid, request->luid);
	recovery_constructed(instance, request->reconnect);
	if (livetable_dropped(engine, log->uuid, request->luid))
		instance->target.legs =
			(uint16_t)livetable_dropped(engine, log->uuid, request->luid)->legs;
	if (!opens_log_device(engine, request, args)) {
		become_inactive(engine, log, instance);
		answer_ctr(engine, instance, request);
		return;
	}
	pending_add(engine, log, request, WAIT_OPEN, 0);
	job.device = instance->args.device;
	diskjob_start(engine, log, instance, DISK_FOR_OPEN, &job);
}

/*
 * The number is the address of the kernel's part: a constructor that fails behind our answer frees it and says nothing,
 * and the end of a table may be lost. So a number that is known may be another table's by now.
 */
static bool is_another_table(const struct instance *instance, const struct ulog_request *request)
{
	bool was_used = instance->state != INSTANCE_OPENING &&
			(instance->state != INSTANCE_INACTIVE || instance->reconnect);

	return strcmp(instance->constructor, request->constructor) != 0 ||
	       (!request->reconnect && was_used);
}

/* The answer to the first CTR was lost, and the nodes have changed the legs since. */
static bool is_too_late(const struct engine *engine, const struct instance *instance,
			const struct ulog_request *request)
{
	return instance->state == INSTANCE_INACTIVE && !request->reconnect &&
	       is_unfit(engine, request->uuid, &instance->args, NULL, NULL);
}

static void drop_former(struct engine *engine, struct locallog *log, struct instance *former)
{
	if (log->active == former)
		newtable_former_ended(log);
	instance_remove(engine, log, former);
}

static void follow_dropped_legs(struct engine *engine, const struct ulog_request *request,
				struct logargs *args)
{
	const struct dropped_legs *dropped =
		livetable_dropped(engine, request->uuid, request->luid);

	if (dropped && request->reconnect && dropped->loaded_id == args->devices_id)
		args->devices_id = dropped->devices_id;
	else
		livetable_forget_dropped(engine, request->uuid, request->luid);
}

void tables_construct(struct engine *engine, const struct ulog_request *request)
{
	struct locallog *log = locallog_find(engine, request->uuid);
	struct instance *instance = log ? instance_find(log, request->luid) : NULL;
	struct logargs args;
	char reason[256];

	if (instance && is_another_table(instance, request)) {
		drop_former(engine, log, instance);
		instance = NULL;
	}
	if (instance && instance->state == INSTANCE_OPENING) {
		pending_add(engine, log, request, WAIT_OPEN, 0);
		return;
	}
	if (instance && is_too_late(engine, instance, request)) {
		instance_remove(engine, log, instance);
		instance = NULL;
	}
	if (instance) {
		instance->constructed_again = request->reconnect;
		answer_ctr(engine, instance, request);
		return;
	}
	if (logargs_parse(request->constructor, &args, reason, sizeof(reason)) < 0) {
		refuse_ctr(engine, request, -EINVAL, reason);
	} else if (tables_is_early(engine, request, engine->asked_ms)) {
		log = logs_need(engine, request->uuid);
		pending_add(engine, log, request, WAIT_STATE, 0);
	} else {
		drop_luid_elsewhere(engine, request);
		follow_dropped_legs(engine, request, &args);
		if (fits_cluster(engine, request, &args))
			construct(engine, request, &args);
	}
	if (log)
		logs_drop_if_unused(engine, log);
}

static void open_ended(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct pending *pending;

	become_inactive(engine, log, instance);
	while ((pending = pending_take(log, WAIT_OPEN, instance->luid))) {
		answer_ctr(engine, instance, &pending->request);
		free(pending);
	}
}

static void open_failed(struct engine *engine, struct locallog *log, struct instance *instance,
			int error, const char *reason)
{
	struct pending *pending;
	uint64_t luid = instance->luid;

	while ((pending = pending_take(log, WAIT_OPEN, luid))) {
		refuse_ctr(engine, &pending->request, error, reason);
		free(pending);
	}
	/* Of other threads of a live table: a mark that is answered otherwise would be taken for one that is made. */
	while ((pending = pending_take(log, WAIT_STATE, luid))) {
		reply_unknown(engine, &pending->request);
		free(pending);
	}
	instance_remove(engine, log, instance);
	logs_drop_if_unused(engine, log);
}

/*
 * A kernel that is refused in a reconnect asks until its device is back, with its writes and its suspend behind that. The
 * others' daemons have the state: it is served with that, and each access opens the device again (diskjob.c). If they do
 * not have it, but could start the mirror without the device, all regions count as out of sync and the log moves to memory.
 *
 * The same goes for a new table of a labelled mirror whose log cannot be read: that is part of a leg, and no administrator
 * could name another one.
 */
static bool may_go_on_without_device(const struct engine *engine, const struct locallog *log,
				     const struct instance *instance)
{
	const struct regionlog *state = replica_find(engine->replica, log->uuid);
	bool is_unreadable_part = instance->args.kind == MIRROR_LABELLED && instance->handle >= 0;

	if (!(instance->reconnect || is_unreadable_part) || !membership_is_live(engine->membership))
		return false;
	return (state && regionlog_any_attached(state)) ||
	       (legs_are_watched(engine, log->uuid, &instance->args) &&
		!legs_are_left_alone(engine) && identity_needs_no_log(engine, log->uuid));
}

static void go_on_without_device(struct engine *engine, struct locallog *log,
				 struct instance *instance, const char *reason)
{
	diskjob_close(engine, instance);
	node_report(engine, REPORT_ERROR, "%s: the kernel continues without a log device: %s",
		    node_log_name(log->uuid), reason);
	open_ended(engine, log, instance);
}

/* The log device cannot be used, which refuses the table unless the device is out of use anyway. */
static void reject_device(struct engine *engine, struct locallog *log, struct instance *instance,
			  int error, const char *reason)
{
	if (needs_log_device(engine, log->uuid, &instance->args, instance->reconnect)) {
		open_failed(engine, log, instance, error, reason);
		return;
	}
	diskjob_close(engine, instance);
	/* So the kernel is not told to hold it. A device that is only unreadable for now stays part of the table. */
	instance->major = 0;
	open_ended(engine, log, instance);
}

static void read_header(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct disk_job job = {.kind = DISK_READ,
			       .handle = instance->handle,
			       .length_bytes = instance->block_bytes};

	diskjob_start(engine, log, instance, DISK_FOR_HEADER, &job);
}

static void take_device(struct engine *engine, struct locallog *log, struct instance *instance,
			const struct disk_result *result)
{
	char reason[LOGARGS_DEVICE_SIZE + 160];

	if (!diskjob_take_device(engine, log, instance, result)) {
		snprintf(reason, sizeof(reason),
			 "log device %s is too small: %" PRIu64 " regions need %" PRIu64
			 " bytes, it has %" PRIu64,
			 instance_device_name(instance), instance->args.region_count,
			 disklog_size_bytes(instance->args.region_count, instance->block_bytes),
			 instance->size_bytes);
		reject_device(engine, log, instance, -EINVAL, reason);
		return;
	}
	read_header(engine, log, instance);
}

static void take_header(struct engine *engine, struct locallog *log, struct instance *instance,
			const uint8_t *block)
{
	struct disklog_header header;
	char reason[ENGINE_REASON_SIZE];
	uint32_t id_on_log;

	disklog_header_decode(block, &header);
	if (disklog_header_kind(&header) == DISKLOG_UNSUPPORTED) {
		snprintf(reason, sizeof(reason),
			 "log device %s has a mirror log of version %" PRIu32 ", not 2",
			 instance_device_name(instance), header.version);
		reject_device(engine, log, instance, -EINVAL, reason);
		return;
	}
	legs_learn_from_log(engine, log->uuid, &instance->args, block);
	identity_learn_from_log(engine, log->uuid, &instance->args, &header,
				legs_header_epoch(log->uuid, block) > 0);
	id_on_log = legs_configured_on_log(engine, log->uuid, block);
	if (!instance->reconnect &&
	    is_unfit(engine, log->uuid, &instance->args, &id_on_log, reason))
		open_failed(engine, log, instance, -EBUSY, reason);
	else
		open_ended(engine, log, instance);
}

void tables_opened(struct engine *engine, const struct disk_finished *job)
{
	const struct disk_result *result = &job->result;
	struct instance *instance = job->instance;
	struct locallog *log = job->log;
	char reason[LOGARGS_DEVICE_SIZE + 80];

	if (result->result < 0) {
		snprintf(reason, sizeof(reason), "log device %s: %s",
			 instance_device_name(instance), strerror((int)-result->result));
		if (may_go_on_without_device(engine, log, instance))
			go_on_without_device(engine, log, instance, reason);
		else
			reject_device(engine, log, instance, (int)result->result, reason);
	} else if (instance->handle < 0) {
		take_device(engine, log, instance, result);
	} else {
		take_header(engine, log, instance, logdisk_newest_header(job));
	}
}

/*
 * The last table that is known here may not be the last of this node: an earlier
 * daemon's live one has had no reason to speak yet. Only a suspend, or a device
 * that is gone, ends what that one has marked (housekeeping looks).
 */
static bool is_let_go(const struct engine *engine, const char *uuid, bool suspended)
{
	const struct regionlog_node *own = node_own_part(engine, uuid);

	return own && (suspended || !regionlog_may_write(own));
}

/* The kernel resumes the next table before it destroys the one that was live: while no daemon ran, perhaps. */
static void live_table_is_gone(struct engine *engine, struct locallog *log, const char *uuid)
{
	if (log && log->active && log->active->state == INSTANCE_ACTIVE)
		livetable_set(engine, log, log->active);
	else if (!log || !log->instances)
		livetable_destroyed(engine, uuid);
}

/*
 * A refused table counts as suspended, though its kernel goes on. When it is destroyed it may be the former one of a live
 * table that an earlier daemon knew, and that has had no reason to speak yet.
 */
static bool was_suspended(const struct engine *engine, const struct instance *instance,
			  const char *uuid)
{
	if (instance->other_mirror == OTHER_REFUSED ||
	    (instance->refused != ATTACH_OK && livetable_is_another(engine, uuid, instance->luid)))
		return false;
	return instance_is_ending(instance) || instance->state == INSTANCE_SUSPENDED;
}

void tables_destroy(struct engine *engine, const struct ulog_request *request)
{
	struct locallog *log = locallog_find(engine, request->uuid);
	struct instance *instance = log ? instance_find(log, request->luid) : NULL;
	bool suspended = instance && was_suspended(engine, instance, request->uuid);

	if (instance)
		instance_remove(engine, log, instance);
	else
		oneleg_table_destroyed(engine, request->uuid, request->luid);
	if (log)
		logs_drop_if_unused(engine, log);
	reply_error(engine, request, 0);
	log = locallog_find(engine, request->uuid);
	reconciler_table_destroyed(engine, request->uuid, request->luid);
	livetable_asks_no_more(engine, request->uuid, request->luid);
	livetable_forget_dropped(engine, request->uuid, request->luid);
	if (!livetable_is_another(engine, request->uuid, request->luid))
		live_table_is_gone(engine, log, request->uuid);
	if (log)
		othermirror_table_gone(engine, log, request->luid);
	if (log && log->instances)
		return;
	outdated_table_gone(engine, request->uuid);
	if (is_let_go(engine, request->uuid, suspended)) {
		node_send_of(engine, request->uuid, OP_FORGET);
		/* It was the former table of one that is live, which an earlier daemon knew. */
		reconciler_part_forgotten(engine, request->uuid);
	} else {
		engine->wake_kernels_ms = 0;
	}
}

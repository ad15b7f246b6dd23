/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/attach.h"

#include <assert.h>

#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/outbox.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/unseen.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/log/statepieces.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/refusal.h"
#include "cluster/engine/tables/restart/interrupted.h"
#include "cluster/engine/tables/tablestate.h"

/* Other legs than before, which all nodes change to and which have the same data: the bits of the log hold for them. */
static void take_over_devices(struct engine *engine, struct locallog *log,
			      const struct instance *instance, struct table_legs legs)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct wire_op op = {.kind = OP_DEVICES,
			     .attach = {.devices_id = instance->args.devices_id,
					.type = instance->args.type}};

	if (state && state->devices_id != instance->args.devices_id && legs.are_agreed)
		node_send(engine, log, &op);
}

/*
 * Only the first attach forgets that the log device has failed, and a former table of this node may still count as attached
 * when the log moves to memory. No log writer would ever say that it works again, and each mark would fail.
 */
static void leave_failed_device(struct engine *engine, struct locallog *log,
				const struct instance *instance, struct table_legs legs)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (state && state->failed && instance->args.type == LOG_TYPE_CORE && legs.are_agreed)
		node_send(engine, log, &(struct wire_op){.kind = OP_HEALTH, .failed = false});
}

/*
 * The log device was out of use, and what it says is old: the first node that uses it again has it written anew. That
 * all is in sync is why it is used again. A node that died since is an exception, and so is a larger table, whose added
 * regions nobody has copied: both cost a whole copy.
 */
static enum log_sync sync_of_memory(const struct engine *engine, const struct locallog *log,
				    const struct instance *instance, struct table_legs legs)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (state && regionlog_any_attached(state))
		return LOG_SYNC_DEFAULT;
	if (state && state->region_count >= instance->args.region_count &&
	    regionlog_sync_count(state, state->region_count) == state->region_count)
		return LOG_SYNC_NONE;
	/*
	 * Both copy everything, because no bit of the device counts. LOG_SYNC_FORCE also leads to a table that reads only the
	 * first leg, so such a table must not ask for it again.
	 */
	return legs.writes_may_pass ? LOG_SYNC_DEFAULT : LOG_SYNC_FORCE;
}

/*
 * The table says that the legs are equal, as they were when the mirror was made. Used after others have written, or once more
 * after a crash, it must not make the log forget what was being written.
 */
static bool was_used_since(const struct engine *engine, const struct locallog *log,
			   const struct instance *instance)
{
	return instance->args.type == LOG_TYPE_DISK &&
	       (statepieces_record_dirty(log) ||
		replica_generation(engine->replica, log->uuid) != instance->generation);
}

/* They are on the log device that this table no longer has. Another one would show them as empty. */
static void leave_unread_slots(struct engine *engine, const struct locallog *log,
			       const struct instance *instance, struct table_legs legs)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (state && legs.are_agreed && state->devices_id != instance->args.devices_id &&
	    (instance->args.type == LOG_TYPE_CORE || legs.log_was_in_memory))
		peers_give_up_slots(engine, state, "that log device is not in use");
}

/* No node can be writing that the log's header does not name. With a blank one that is so only for a new mirror. */
static bool log_shows_writers(const struct engine *engine, const struct locallog *log)
{
	enum logdisk_header header = statepieces_header(log);

	return header == HEADER_BLANK ? !legs_have_history(engine, log->uuid)
				      : header != HEADER_UNKNOWN;
}

/* The write maps lack what is written while the log is in memory. */
static void bring_map(struct engine *engine, const struct locallog *log, struct table_legs legs,
		      struct wire_op *op)
{
	if (!op->attach.unwritten)
		return;
	if (!legs.log_was_in_memory &&
	    !legs_log_is_in_doubt(engine, log->uuid, op->attach.devices_id)) {
		op->kind = OP_ATTACH_MAP;
		return;
	}
	logdisk_report_map_lost(engine, log->uuid, "its log has missed writes");
	regionset_free(op->attach.unwritten);
	op->attach.unwritten = NULL;
}

static void send_attach(struct engine *engine, struct locallog *log, struct instance *instance,
			struct table_legs legs)
{
	struct wire_op op = {
		.kind = OP_ATTACH, .ticket = ++log->ticket, .attach = instance_shape(instance)};
	enum log_sync sync = newtable_sync(engine, log, instance);
	bool was_interrupted = interrupted_attaches(engine, log, instance);

	if (sync == LOG_SYNC_NONE && was_used_since(engine, log, instance))
		sync = LOG_SYNC_DEFAULT;
	take_over_devices(engine, log, instance, legs);
	log->tables->attach_ticket = op.ticket;
	if (legs.is_only_one)
		sync = LOG_SYNC_NONE;
	else if (was_interrupted || legs.needs_full_copy)
		sync = LOG_SYNC_FORCE;
	else if (legs.log_was_in_memory)
		sync = sync_of_memory(engine, log, instance, legs);
	/* Not LOG_SYNC_FORCE, after which the first leg must not fail: the legs differ only in unfinished writes. */
	if (!legs.is_only_one && legs_log_is_in_doubt(engine, log->uuid, instance->args.devices_id))
		unmarked_everywhere(log, instance->args.region_count,
				    instance->args.region_size_sectors);
	op.attach.sync = sync;
	/* An interrupted table writes without marks after a suspend too, so no resync may count while it is live. */
	op.attach.reconnect = instance->state == INSTANCE_REATTACHING ||
			      instance_is_reconnecting(instance) ||
			      interrupted_is_table(engine, log, instance);
	statepieces_finish(log, &op.attach);
	/* This may have become known only after the device was read. */
	if (legs.log_was_in_memory)
		op.attach.valid_count = 0;
	bring_map(engine, log, legs, &op);
	node_send(engine, log, &op);
	leave_failed_device(engine, log, instance, legs);
	leave_unread_slots(engine, log, instance, legs);
	newtable_declare(engine, log, instance, sync);
	/*
	 * The kernel's region hash outlives a suspend: these are still written to one
	 * leg. Said in one message with the attach, so that the kernel, which only asks
	 * after a RESUME, hears of them and copies them.
	 */
	node_send_unsynced(engine, log, log->uuid, instance->one_leg);
	unmarked_tell_now(engine, log, instance->args.region_count,
			  instance->args.region_size_sectors);
}

/* A table that reconnects or rejoins is in use already. */
static bool must_await_readers(const struct engine *engine, const struct locallog *log,
			       const struct instance *instance)
{
	return instance->state != INSTANCE_REATTACHING && !instance_is_reconnecting(instance) &&
	       legs_await_readers(engine, log->uuid, &instance->args);
}

/* Since its RESUME the node may have learnt of other legs or other nodes: from the log device, or after a partition. */
static void attach_if_fit(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct table_legs legs;

	if (!instance->ends_early &&
	    (!legs_admit(engine, log->uuid, &instance->args) || instance->later_id)) {
		statepieces_abandon(engine, log);
		refusal_of_outdated(engine, log);
		return;
	}
	legs = legs_of_table(engine, log->uuid, &instance->args);
	if (legs.log_was_in_memory || !log_shows_writers(engine, log))
		unseen_start_without_log(engine, log->uuid, &instance->args);
	if (!instance->ends_early && must_await_readers(engine, log, instance)) {
		statepieces_abandon(engine, log);
		log->tables->attach_wait = ATTACH_WAIT_READERS;
		return;
	}
	if (statepieces_have_map(log) && membership_is_in_exchange(engine->membership)) {
		statepieces_abandon(engine, log);
		log->tables->attach_wait = ATTACH_WAIT_MEMBERS;
		return;
	}
	send_attach(engine, log, instance, legs);
}

static bool must_load(const struct engine *engine, const struct locallog *log,
		      const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);

	return instance->args.type == LOG_TYPE_DISK && (!state || !regionlog_any_attached(state));
}

void attach_begin(struct engine *engine, struct locallog *log, struct instance *instance)
{
	/* Another one ends first: the cluster knows one table of each node. */
	assert(!log->active || log->active == instance);
	log->active = instance;
	table_event(log, instance, TABLE_ATTACH);
	instance->refused = ATTACH_OK;
	instance->later_id = 0;
	instance->is_displaced = false;
	log->tables->attach_wait = ATTACH_WAIT_NONE;
	logareas_choose(engine, log->uuid, instance);
	logdisk_reset(log);
	logdisk_stop_loading(engine, log);
	statepieces_reset(log);
	if (must_load(engine, log, instance))
		logdisk_load(engine, log);
	else
		attach_if_fit(engine, log, instance);
}

void attach_loaded(struct engine *engine, struct locallog *log)
{
	struct instance *instance = log->active;
	struct logdisk_content content;

	if (!instance || !instance_is_attaching(instance))
		return;
	content = logdisk_take_content(log);
	/* A new table was compared with its log device when it was loaded, where the administrator may overrule that. */
	if (instance->was_resumed || instance->reconnect)
		instance->later_id = content.later_id;
	if (!statepieces_begin(engine, log, content))
		attach_if_fit(engine, log, instance);
}

void attach_piece_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op,
			  bool refused)
{
	switch (statepieces_ordered(engine, log, op, refused)) {
	case PIECES_UNDER_WAY:
		break;
	case PIECES_ORDERED:
		attach_if_fit(engine, log, log->active);
		break;
	case PIECES_IN_VAIN:
		log->tables->attach_wait = ATTACH_WAIT_PIECES;
		attach_follow_others(engine, log);
		break;
	}
}

static bool has_wait_ended(const struct engine *engine, const struct locallog *log,
			   const struct instance *instance)
{
	switch (log->tables->attach_wait) {
	case ATTACH_WAIT_NONE:
		break;
	case ATTACH_WAIT_PIECES:
		return !statepieces_come_from_another(engine, log->uuid);
	case ATTACH_WAIT_MEMBERS:
		return !membership_is_in_exchange(engine->membership);
	case ATTACH_WAIT_READERS:
		/* A node that has reported may turn out to have a table, with unknown legs. */
		return instance->ends_early ||
		       (!node_is_frozen(engine) && !must_await_readers(engine, log, instance) &&
			!legs_may_be_mixed(engine, log->uuid, instance->args.devices_id));
	}
	return false;
}

/*
 * A node that reports may name this one among those that could be writing. Its kernel neither reads nor writes until its RESUME is
 * answered, and two such nodes must not wait for each other.
 */
static void deny_unknown_writes(struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = node_own_part(engine, log->uuid);

	if (!own || !own->opaque || own->attached || node_is_frozen(engine) ||
	    !outbox_is_empty(engine->outbox) || outbox_in_flight(engine->outbox))
		return;
	peers_unsync_own(engine, log->uuid);
	node_send_of(engine, log->uuid, OP_FORGET);
}

void attach_follow_others(struct engine *engine, struct locallog *log)
{
	struct instance *instance = log->active;

	if (!instance || !instance_is_attaching(instance))
		return;
	if (has_wait_ended(engine, log, instance))
		attach_begin(engine, log, instance);
	else if (log->tables->attach_wait == ATTACH_WAIT_READERS)
		deny_unknown_writes(engine, log);
}

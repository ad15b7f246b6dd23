/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What ordered operations and changes of the cluster mean for the legs of mirrors. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/legs/legs_status.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"
#include "common/planted.h"

/* All nodes could read the log device when they last looked. */
static bool is_log_readable(const struct engine *engine, const struct legs_watch *watch)
{
	uint32_t nodes[VIEW_NODES_MAX];

	return legs_log_fails_on(engine, watch->uuid, nodes) == 0;
}

static uint16_t disks_in_use(const struct engine *engine, const struct legs_watch *watch)
{
	return legs_in_use(engine, watch) |
	       (legs_log_is_in_memory(engine, watch->uuid) ? 0 : LEGS_LOG_BIT);
}

static void follow_disks(struct engine *engine, struct legs_watch *watch, uint16_t before)
{
	uint16_t after = disks_in_use(engine, watch);

	legs_disks_changed(engine, watch, before, after);
	if (before & ~after & LEGS_LOG_BIT && is_log_readable(engine, watch))
		legs_disks_refuse_writes(engine, watch, LEGS_LOG_BIT);
	legs_spares_changed(engine, watch);
}

/* The sender's disks lose with its legs. They go second, because the legs in use decide between two disk sets. */
static void correct_sender(struct engine *engine, const char *uuid, const struct legs_entry *theirs)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	legs_tell(engine, record, false);
	if (record->entry.configured_id != theirs->configured_id)
		legs_tell_disks(engine, uuid);
}

/* False: the change was not taken. */
static bool take_change(struct engine *engine, const char *uuid, const struct legs_entry *change)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct merge_input theirs = {
		.source = MERGE_FROM_PROPOSAL, .entry = change, .state = state};
	struct record_op op = {.kind = RECORD_CHANGE,
			       .change = change,
			       .state = state,
			       .state_is_unproven = replica_is_unproven(engine->replica)};
	struct merge_result result = legs_merge(engine, uuid, &theirs);

	if (result.must_announce)
		correct_sender(engine, uuid, change);
	if (result.verdict == MERGE_SAME)
		return legs_apply(engine, uuid, &op);
	return result.verdict == MERGE_THEIRS;
}

static void hear_change(struct engine *engine, struct legs_watch *watch,
			const struct legs_entry *entry)
{
	uint16_t before = disks_in_use(engine, watch);

	legs_spares_set_taking(watch, false);
	legs_proposal_ordered(watch);
	legs_decide_now(engine, watch);
	if (!take_change(engine, watch->uuid, entry))
		return;
	if (PLANTED(COUNT_TWICE) && membership_is_server(engine->membership))
		legs_apply(engine, watch->uuid,
			   &(struct record_op){.kind = RECORD_NEXT_EPOCH, .change = entry});
	legs_report_dropped(engine, watch, LEGS_PLACES(before), true);
	follow_disks(engine, watch, before);
	legs_set_needs_epoch(watch, false);
	legs_end_alarm(watch);
	/* A later server may not have the views that it needs to take the leg back. */
	if (legs_any_missing(legs_find_record(engine, watch->uuid)))
		legs_report_view(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	if (entry->layout.devices_id != entry->previous_id) {
		watch->log.has_failed = false;
		legs_want_layout(engine, watch);
	}
	legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
}

/*
 * A record is sent in two steps. With the first, a new daemon starts to track writes. The second is sent when the first
 * has come back, and has the regions that were missed until then.
 */
static void tell_missed(struct engine *engine, const struct legs_watch *watch,
			const struct legs_message *message)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	if (!message->missed && record && record->missed_from > 0 &&
	    record->entry.epoch == message->entry.epoch && legs_counts_missed(record))
		legs_tell(engine, record, true);
}

/* It is the lowest attached node, or none is attached. */
static bool is_first(const struct regionlog *state, uint32_t node)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].attached)
			return state->nodes[i].node == node;
	return true;
}

static bool is_returning(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record && record->entry.returning;
}

/* The state may still call this node attached after a reboot, so it is not asked about this node. */
static bool only_sender_has_table(const struct engine *engine, const char *uuid, uint32_t node)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct regionlog_node *part = state ? regionlog_find_node(state, node) : NULL;

	return part && part->attached && node != engine->settings.node &&
	       !locallog_find(engine, uuid);
}

/* This node's record was ordered after a change, so the others have ignored it. Only the server can end the return of a leg. */
static void repeat_overtaken_return(struct engine *engine, const char *uuid,
				    const struct legs_entry *sent)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (sent->returning && record && record->entry.returning &&
	    sent->epoch < record->entry.epoch)
		legs_tell(engine, record, false);
}

static void hear_known(struct engine *engine, struct legs_watch *watch, uint32_t node,
		       const struct legs_message *message)
{
	bool was_returning = is_returning(engine, watch);
	uint16_t before = legs_in_use(engine, watch);
	struct merge_input theirs = {
		.source = MERGE_FROM_PEER,
		.entry = &message->entry,
		.state = replica_find(engine->replica, watch->uuid),
		.missed = message->missed,
		.missed_from = message->missed_from,
		.state_is_proven = !replica_is_unproven(engine->replica) &&
				   membership_is_live(engine->membership),
		.sender_is_unheard = replica_is_unheard(engine->replica, node),
		.only_sender_has_table = only_sender_has_table(engine, watch->uuid, node),
		.replaced_id = watch->history.replaced_id,
	};
	struct merge_result result = legs_merge(engine, watch->uuid, &theirs);

	/* All attached nodes overrule it in the same way, so one of them is enough to say so. */
	if (result.must_announce &&
	    (result.verdict != MERGE_OVERRULED || is_first(theirs.state, engine->settings.node)))
		correct_sender(engine, watch->uuid, &message->entry);
	if (result.verdict == MERGE_THEIRS || result.verdict == MERGE_COMBINED) {
		legs_report_dropped(engine, watch, before, false);
		legs_spares_changed(engine, watch);
		legs_want_layout(engine, watch);
		/* This node's last view may be from before it was cut off. */
		legs_look_at(engine, watch, engine->now_ms);
	}
	if (result.doubts_log)
		legs_apply(engine, watch->uuid, &(struct record_op){.kind = RECORD_DISTRUST_LOG});
	/* A daemon that has missed the end of a leg's return begins it again, and does not know how little is left. */
	if (node == engine->settings.node || (!was_returning && is_returning(engine, watch)))
		tell_missed(engine, watch, message);
	if (node == engine->settings.node)
		repeat_overtaken_return(engine, watch->uuid, &message->entry);
}

static void hear_next_epoch(struct engine *engine, struct legs_watch *watch,
			    const struct legs_entry *entry)
{
	legs_proposal_ordered(watch);
	legs_set_needs_epoch(watch, false);
	legs_apply(engine, watch->uuid,
		   &(struct record_op){.kind = RECORD_NEXT_EPOCH, .change = entry});
}

void legs_heard(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct legs_watch *watch = legs_need_watch(engine, op->uuid);
	struct legs_message message;

	if (legs_message_decode(op->bytes, op->byte_count, &message) < 0) {
		node_report(engine, REPORT_ERROR, "%s: node %u reports impossible legs",
			    node_log_name(op->uuid), node);
		return;
	}
	switch (message.kind) {
	case LEGS_MESSAGE_VIEW:
		legs_hear_view(engine, watch, node, &message);
		break;
	case LEGS_MESSAGE_CHANGE:
		if (message.entry.epoch == LEGS_EPOCH_COUNTS)
			hear_next_epoch(engine, watch, &message.entry);
		else
			hear_change(engine, watch, &message.entry);
		break;
	case LEGS_MESSAGE_KNOWN:
		hear_known(engine, watch, node, &message);
		break;
	case LEGS_MESSAGE_OFFLINE:
		legs_hear_offline(engine, watch, message.place, message.offline);
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		legs_hear_resync_queued(engine, watch, message.entry.epoch);
		break;
	}
	legs_message_free(&message);
}

/*
 * The server drops a failed log device only after each node has reported whether it can save the record. If the device
 * works again before that, each node reloads its table, because a kernel that was told of the failure holds its writes
 * until then. If a table with other legs has ended the failure, no kernel was told of it under that table, so none needs a reload.
 */
static void hear_health(struct engine *engine, struct legs_watch *watch, bool failed)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);

	legs_decide_now(engine, watch);
	if (!state || (failed && !state->devices_id))
		return;
	if (failed) {
		watch->log.failed_id = state->devices_id;
		legs_raise_alarm(engine, watch);
	} else if (watch->log.has_failed) {
		legs_end_alarm(watch);
		if (watch->log.failed_id == state->devices_id &&
		    instance_quirks(legs_active_table(engine, watch->uuid)).hides_failures &&
		    (legs_table_is_settled(watch) || legs_table_is_agreed(engine, watch)))
			legs_want_reload(engine, watch);
	}
	watch->log.has_failed = failed;
}

void legs_log_health_changed(struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch)
		return;
	if (state->failed)
		watch->log.failed_id = state->devices_id;
	if (watch->log.has_failed != state->failed)
		hear_health(engine, watch, state->failed);
}

/*
 * The cluster may have forgotten this node's part in the log, or have learnt of it. An operation without a uuid is
 * about nodes, and concerns all logs.
 */
static bool may_end_part(const struct wire_op *op)
{
	return !*op->uuid || op->kind == OP_DETACH || op->kind == OP_FORGET ||
	       op->kind == OP_EXPECT;
}

static bool is_live_but_detached(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->live.is_detached;
}

/* A node has given up its former legs, which a suspended device here may be waiting for. */
static bool may_open_barrier(const struct engine *engine, const struct wire_op *op)
{
	const struct legs_watch *watch =
		op->kind == OP_REPLACE ? legs_find_watch(engine, op->uuid) : NULL;

	return watch && watch->change.state == CHANGE_SUSPENDED;
}

static void follow_log_rewrite(struct engine *engine, const struct mirror_record *record)
{
	if (record->entry.log_is_old)
		legs_apply(
			engine, record->uuid,
			&(struct record_op){.kind = RECORD_TRUST_LOG,
					    .state = replica_find(engine->replica, record->uuid)});
}

void legs_operation_applied(struct engine *engine, const struct wire_op *op)
{
	const struct mirror_record *record = legs_find_record(engine, op->uuid);
	struct legs_watch *watch = op->kind == OP_HEALTH ? legs_find_watch(engine, op->uuid) : NULL;

	if (watch)
		hear_health(engine, watch, op->failed);
	if (record && op->kind == OP_WORK && op->region_count)
		follow_log_rewrite(engine, record);
	if (record && op->kind == OP_DEVICES)
		legs_need_watch(engine, op->uuid)->history.attaching_id = op->attach.devices_id;
	if ((engine->legs && may_end_part(op) &&
	     (!*op->uuid || is_live_but_detached(engine, op->uuid))) ||
	    may_open_barrier(engine, op))
		legs_wake(engine);
	if (!record || !legs_counts_missed(record) || PLANTED(FORGET_MISSED))
		return;
	/* Any other OP_FOUND has a ticket, or is about a log in memory whose legs clogd does not change. */
	if (op->kind == OP_FOUND && op->ticket == 0 && record->entry.returning)
		legs_hear_found(engine, legs_need_watch(engine, op->uuid));
	legs_apply(engine, op->uuid, &(struct record_op){.kind = RECORD_MISS, .ordered = op});
}

bool legs_table_used(struct engine *engine, const char *uuid, const struct regionlog_attach *attach)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	/* A daemon also says LOG_SYNC_FORCE of its own tables, if everything has to be copied. */
	bool was_agreed = watch && watch->history.attaching_id == attach->devices_id;

	/* While nobody used the mirror there was nothing to decide. */
	if (watch) {
		/* A leg that was dropped since also lacks what the other quorum was writing. */
		if (watch->log.is_in_doubt && record && record->missed_from)
			legs_forget_missed(engine, uuid);
		watch->log.is_in_doubt = false;
		watch->history.attaching_id = 0;
		legs_decide_now(engine, watch);
	}
	if (!record)
		return false;
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_USE, .attach = attach});
	follow_log_rewrite(engine, record);
	if (was_agreed || !legs_is_others_table(record, attach->devices_id, attach->sync)) {
		legs_apply(engine, uuid,
			   &(struct record_op){.kind = RECORD_RESIZE, .attach = attach});
		/* These legs were chosen in another partition. Its nodes answer our record with theirs. */
		if (!legs_entry_is_in_use(replica_find(engine->replica, uuid), &record->entry))
			legs_tell(engine, record, false);
		return false;
	}
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_FORGET});
	watch = legs_need_watch(engine, uuid);
	legs_forget_views(watch, true);
	legs_look_at(engine, watch, engine->now_ms);
	return true;
}

void legs_dropped_in_place(struct engine *engine, const char *uuid,
			   const struct regionlog_attach *attach)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!record)
		return;
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_USE, .attach = attach});
	legs_decide_now(engine, legs_need_watch(engine, uuid));
	if (!legs_entry_is_in_use(replica_find(engine->replica, uuid), &record->entry))
		legs_tell(engine, record, false);
}

void legs_doubt_logs(struct engine *engine)
{
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *state = replica_log(engine->replica, i);

		if (state->type != LOG_TYPE_DISK || !state->devices_id ||
		    !legs_are_followed(engine, state->uuid))
			continue;
		legs_need_watch(engine, state->uuid)->log.is_in_doubt = true;
		node_report(engine, REPORT_WARNING,
			    "%s: other nodes may have had quorum and continued without the log "
			    "device: resyncing everything",
			    node_log_name(state->uuid));
	}
}

static void forget_what_was_missed(struct engine *engine)
{
	const struct mirror_record *record;

	for (size_t i = 0; (record = legs_next_record(engine, &i));)
		legs_apply(engine, record->uuid, &(struct record_op){.kind = RECORD_MISS_ALL});
}

void legs_nodes_change(struct engine *engine, const uint32_t *nodes, size_t count)
{
	size_t staying = 0;

	for (size_t i = 0; i < count; i++)
		staying += node_sees(engine, nodes[i]);
	if (staying < count && staying < node_ring_size(engine))
		forget_what_was_missed(engine);
}

void legs_lost_track(struct engine *engine)
{
	struct legs_watch *watch;

	forget_what_was_missed(engine);
	FOR_EACH_PART(engine, legs, watch) {
		legs_forget_views(watch, false);
		legs_end_alarm(watch);
		legs_forget_found(watch);
		legs_spares_forget(watch);
	}
}

/* A disk fails here or on another node, or is not in use, so a new server would need this node's view. */
static bool has_trouble(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);

	return (own && own->view.failing) || watch->views.alarm_ms != LEGS_NEVER ||
	       legs_need_views(record);
}

void legs_other_came(struct engine *engine)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		if (has_trouble(engine, watch))
			legs_report_view(engine, watch, engine->now_ms);
	if (membership_is_server(engine->membership))
		legs_tell_all(engine);
}

void legs_tell_others(struct engine *engine)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		legs_look_at(engine, watch, engine->now_ms);
	legs_await_missed(engine);
	legs_tell_all(engine);
}

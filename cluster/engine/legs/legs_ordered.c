/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the order of operations changes of the legs that are known, and what is told to daemons that join. */
#include <assert.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/wire_legs.h"
#include "common/planted.h"

void legs_recall(struct engine *engine, const char *uuid, const void *bytes, size_t size)
{
	struct bytes_reader reader;
	struct legs_entry entry;

	assert(engine->ports.look_at_legs);
	bytes_reader_init(&reader, bytes, size);
	legs_entry_decode(&reader, &entry);
	if (strlen(uuid) < ULOG_UUID_SIZE && bytes_reader_done(&reader))
		legs_merge(engine, uuid,
			   &(struct merge_input){.source = MERGE_FROM_FILE, .entry = &entry});
}

/* All nodes could read the log device when they last looked. */
static bool is_log_readable(const struct engine *engine, const struct legs_watch *watch)
{
	uint32_t nodes[VIEW_NODES_MAX];

	return legs_log_fails_on(engine, watch->uuid, nodes) == 0;
}

static void follow_disks(struct engine *engine, struct legs_watch *watch, uint16_t before,
			 bool was_in_memory)
{
	bool is_in_memory = legs_log_is_in_memory(engine, watch->uuid);

	legs_disks_returned(engine, watch, legs_in_use(engine, watch) & (uint16_t)~before);
	if (was_in_memory && !is_in_memory)
		legs_disks_returned(engine, watch, 1U << LEGS_LOG_PLACE);
	if (!was_in_memory && is_in_memory && is_log_readable(engine, watch))
		legs_disks_refuse_writes(engine, watch, 1U << LEGS_LOG_PLACE);
	legs_spares_changed(engine, watch);
}

/* False: the record has the same layout as before. */
static bool take_change(struct engine *engine, const char *uuid, const struct legs_entry *change)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct merge_input theirs = {
		.source = MERGE_FROM_PROPOSAL, .entry = change, .state = state};
	struct record_op op = {.kind = RECORD_CHANGE, .change = change, .state = state};
	struct merge_result result = legs_merge(engine, uuid, &theirs);

	if (result.must_announce)
		legs_tell(engine, legs_find_record(engine, uuid), false);
	if (result.verdict == MERGE_SAME)
		return legs_apply(engine, uuid, &op);
	return result.verdict == MERGE_THEIRS;
}

static void hear_change(struct engine *engine, struct legs_watch *watch,
			const struct legs_entry *entry)
{
	uint16_t before = legs_in_use(engine, watch);
	bool was_in_memory = legs_log_is_in_memory(engine, watch->uuid);

	watch->shared.is_taking = false;
	watch->sent_ms = 0;
	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
	if (!take_change(engine, watch->uuid, entry))
		return;
	legs_report_dropped(engine, watch, before, true);
	follow_disks(engine, watch, before, was_in_memory);
	watch->uncounted = false;
	watch->alarm_ms = LEGS_NEVER;
	/* A server that came later has not heard how all see the leg that is to be taken back. */
	watch->asked = watch->asked || legs_any_missing(legs_find_record(engine, watch->uuid));
	if (entry->layout.devices_id != entry->previous_id) {
		watch->renew = watch->log_failed = false;
		legs_want_change(engine, watch);
	}
	legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
}

void legs_tell(struct engine *engine, const struct mirror_record *record, bool with_missed)
{
	struct legs_message news = {.kind = LEGS_MESSAGE_KNOWN, .entry = record->entry};

	if (with_missed) {
		news.missed = record->missed;
		news.missed_from = record->missed_from;
	}
	legs_send_message(engine, record->uuid, &news);
}

/*
 * Told in two steps: with the first a daemon that is new begins to count what is
 * written; the second, sent when the first has come back, has all from before.
 */
static void tell_missed(struct engine *engine, const struct legs_watch *watch,
			const struct legs_message *news)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	if (!news->missed && record && record->missed_from > 0 &&
	    record->entry.epoch == news->entry.epoch && legs_any_missing(record))
		legs_tell(engine, record, true);
}

static uint32_t first_attached(const struct regionlog *state)
{
	size_t i = 0;

	while (!state->nodes[i].attached)
		i++;
	return state->nodes[i].node;
}

static void hear_known(struct engine *engine, struct legs_watch *watch, uint32_t node,
		       const struct legs_message *news)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t before = legs_in_use(engine, watch);
	struct merge_input theirs = {
		.source = MERGE_FROM_PEER,
		.entry = &news->entry,
		.state = replica_find(engine->replica, watch->uuid),
		.missed = news->missed,
		.missed_from = news->missed_from,
		.state_is_proven = !replica_is_unproven(engine->replica) &&
				   membership_is_live(engine->membership),
		.sender_is_unheard = replica_is_unheard(engine->replica, node),
		.replaced_id = watch->replaced_id,
	};
	struct merge_result result;

	/* The record may be that of an earlier daemon, and is about to be replaced. */
	if (record)
		legs_note_id(watch, record->entry.layout.devices_id);
	result = legs_merge(engine, watch->uuid, &theirs);
	/* All attached nodes overrule it in the same way, so one of them is enough to say so. */
	if (result.must_announce && (result.verdict != MERGE_OVERRULED ||
				     first_attached(theirs.state) == engine->settings.node))
		legs_tell(engine, legs_find_record(engine, watch->uuid), false);
	if (result.verdict == MERGE_THEIRS || result.verdict == MERGE_COMBINED) {
		legs_report_dropped(engine, watch, before, false);
		legs_spares_changed(engine, watch);
		watch->renew = false;
		legs_want_change(engine, watch);
		/* What this node said of them may be from before it was cut off. */
		legs_look_at(engine, watch, engine->now_ms);
	}
	if (result.doubts_log)
		legs_distrust_log(engine, watch->uuid);
}

static void hear_said(struct engine *engine, struct legs_watch *watch, uint64_t epoch)
{
	watch->sent_ms = watch->found_at = 0;
	legs_apply(engine, watch->uuid,
		   &(struct record_op){.kind = RECORD_RESYNC_QUEUED, .epoch = epoch});
}

void legs_heard(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct legs_watch *watch = legs_need_watch(engine, op->uuid);
	struct legs_message news;

	if (legs_message_decode(op->bytes, op->byte_count, &news) < 0) {
		node_report(engine, REPORT_ERROR, "%s: node %u reports impossible legs",
			    node_log_name(op->uuid), node);
		return;
	}
	switch (news.kind) {
	case LEGS_MESSAGE_VIEW:
		legs_hear_view(engine, watch, node, &news);
		break;
	case LEGS_MESSAGE_CHANGE:
		if (news.entry.epoch == LEGS_EPOCH_COUNTS)
			legs_hear_count(engine, watch, &news.entry);
		else
			hear_change(engine, watch, &news.entry);
		break;
	case LEGS_MESSAGE_KNOWN:
		hear_known(engine, watch, node, &news);
		if (node == engine->settings.node)
			tell_missed(engine, watch, &news);
		break;
	case LEGS_MESSAGE_OFFLINE:
		legs_hear_held(engine, watch, news.place, news.held);
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		hear_said(engine, watch, news.entry.epoch);
		break;
	}
	legs_message_free(&news);
}

static void renew_table(struct engine *engine, struct legs_watch *watch)
{
	/* It gets another one anyway. */
	if (watch->change_wanted || watch->changing || watch->ready_id)
		return;
	watch->renew = true;
	legs_want_change(engine, watch);
}

/*
 * Whoever decides wants to hear first from each node what it can keep. If the device works again before that, each kernel
 * gets its table anew: one that was told of the failure holds its writes until then.
 */
static void hear_health(struct engine *engine, struct legs_watch *watch, bool failed)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);

	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
	if (!state || !state->devices_id)
		return;
	if (failed) {
		watch->alarm_ms = engine->now_ms;
		watch->asked = true;
		legs_look_at(engine, watch, engine->now_ms);
	} else if (watch->log_failed) {
		watch->alarm_ms = LEGS_NEVER;
		renew_table(engine, watch);
	}
	watch->log_failed = failed;
}

void legs_log_health_changed(struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch && watch->log_failed != state->failed)
		hear_health(engine, watch, state->failed);
}

/* That a leg lacks something. Other such operations have a ticket, or are of logs in memory that clogd changes no legs of. */
static void hear_found(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);

	if (!state)
		return;
	watch->found_at = replica_position(engine->replica);
	watch->found_generation = state->generation;
	watch->found_is_kept = state->type != LOG_TYPE_DISK;
	watch->sent_ms = 0;
	watch->decide_ms = engine->now_ms;
	engine->legs->any_found = true;
	legs_wake(engine);
}

uint64_t legs_awaited_position(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch =
		engine->legs && engine->legs->any_found ? legs_find_watch(engine, uuid) : NULL;

	return watch && !watch->found_is_kept ? watch->found_at : 0;
}

void legs_are_on_log(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	watch->found_is_kept = true;
	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
}

/* Or tell another node of the log. What is said of nodes concerns all logs. */
static bool may_end_part(const struct wire_op *op)
{
	return !*op->uuid || op->kind == OP_DETACH || op->kind == OP_FORGET ||
	       op->kind == OP_EXPECT;
}

void legs_operation_applied(struct engine *engine, const struct wire_op *op)
{
	const struct mirror_record *record = legs_find_record(engine, op->uuid);
	struct legs_watch *watch = op->kind == OP_HEALTH ? legs_find_watch(engine, op->uuid) : NULL;

	if (watch)
		hear_health(engine, watch, op->failed);
	if (engine->legs && may_end_part(op) &&
	    (!*op->uuid || legs_go_on_without_part(engine, op->uuid)))
		legs_wake(engine);
	if (!record || !legs_counts_missed(record) || PLANTED(FORGET_MISSED))
		return;
	if (op->kind == OP_FOUND && op->ticket == 0 && record->entry.returning)
		hear_found(engine, legs_need_watch(engine, op->uuid));
	legs_apply(engine, op->uuid, &(struct record_op){.kind = RECORD_MISS, .ordered = op});
}

void legs_table_used(struct engine *engine, const char *uuid, const struct regionlog_attach *attach)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	/* While nobody used the mirror there was nothing to decide. */
	if (watch) {
		watch->log_in_doubt = false;
		watch->decide_ms = engine->now_ms;
		legs_wake(engine);
	}
	if (!record)
		return;
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_USE, .attach = attach});
	if (!legs_is_others_table(record, attach->devices_id, attach->sync)) {
		legs_apply(engine, uuid,
			   &(struct record_op){.kind = RECORD_RESIZE, .attach = attach});
		/* Legs that were chosen while the nodes were parted: those who use them hear what is known here, and tell. */
		if (!legs_entry_is_in_use(replica_find(engine->replica, uuid), &record->entry))
			legs_tell(engine, record, false);
		return;
	}
	watch = legs_need_watch(engine, uuid);
	watch->replaced_id = record->entry.configured_id;
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_FORGET});
	watch->heard_count = 0;
	watch->configured = watch->spares = 0;
	watch->ready_id = 0;
	watch->change_wanted = false;
	legs_look_at(engine, watch, engine->now_ms);
}

void legs_doubt_logs(struct engine *engine)
{
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *state = replica_log(engine->replica, i);

		if (state->type != LOG_TYPE_DISK || !state->devices_id ||
		    !legs_are_followed(engine, state->uuid))
			continue;
		legs_need_watch(engine, state->uuid)->log_in_doubt = true;
		node_report(engine, REPORT_WARNING,
			    "%s: other nodes may have had quorum and continued without the log "
			    "device: resyncing everything",
			    node_log_name(state->uuid));
	}
}

static void forget_what_was_missed(struct engine *engine)
{
	const struct mirror_record *record;

	for (size_t i = 0; (record = legs_record_at(engine, i)); i++)
		legs_apply(engine, record->uuid, &(struct record_op){.kind = RECORD_MISS_ALL});
}

void legs_nodes_change(struct engine *engine, const uint32_t *nodes, size_t count)
{
	size_t staying = 0;

	for (size_t i = 0; i < count; i++)
		staying += node_sees(engine, nodes[i]);
	if (staying < count && staying < engine->cluster_node_count)
		forget_what_was_missed(engine);
}

void legs_lost_track(struct engine *engine)
{
	struct legs_watch *watch;

	forget_what_was_missed(engine);
	/* How nodes see their legs, they say again. */
	for (size_t i = 0; (watch = legs_watch_at(engine, i)); i++) {
		watch->heard_count = 0;
		watch->alarm_ms = LEGS_NEVER;
		watch->found_at = 0;
		watch->live_id = 0;
		watch->shared = (struct legs_spares){0};
	}
}

/* A leg fails here, or is not in use: who decides must know how it does. */
static bool has_much_to_say(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);

	return (own && own->view.failing) ||
	       (record && (legs_any_missing(record) || record->entry.layout.log_in_memory));
}

void legs_tell_all(struct engine *engine)
{
	const struct mirror_record *record;

	if (!engine->legs)
		return;
	engine->legs->are_untold = !legs_can_agree(engine);
	if (engine->legs->are_untold)
		return;
	for (size_t i = 0; (record = legs_record_at(engine, i)); i++)
		legs_tell(engine, record, false);
}

void legs_other_came(struct engine *engine)
{
	struct legs_watch *watch;

	legs_follow_nodes(engine);
	for (size_t i = 0; (watch = legs_watch_at(engine, i)); i++) {
		if (!has_much_to_say(engine, watch))
			continue;
		watch->asked = true;
		legs_look_at(engine, watch, engine->now_ms);
	}
	if (membership_is_server(engine->membership))
		legs_tell_all(engine);
}

void legs_tell_others(struct engine *engine)
{
	struct legs_watch *watch;

	for (size_t i = 0; (watch = legs_watch_at(engine, i)); i++)
		legs_look_at(engine, watch, engine->now_ms);
	legs_tell_all(engine);
}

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
		legs_book_recall(&legs_need(engine)->book, uuid, &entry, NULL, 0);
}

/* All regions whose legs may differ at this moment. */
static struct regionset *dirty_regions(const struct regionlog *state)
{
	struct regionset *dirty = regionset_copy(state->unsynced);

	for (size_t i = 0; i < state->node_count; i++) {
		regionset_add_all(dirty, state->nodes[i].marked);
		regionset_add_all(dirty, state->nodes[i].primary_only);
		regionset_add_all(dirty, state->nodes[i].working);
	}
	return dirty;
}

/* What this node knows is of a part of the cluster that did not go on: the others' legs hold, and it knows nothing of them. */
static bool follow_others(struct engine *engine, const char *uuid, const struct legs_entry *entry)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct legs_entry others = *entry;

	if (!record || !state || entry->previous_id != state->devices_id ||
	    !regionlog_any_attached(state) || legs_entry_is_in_use(state, &record->entry))
		return false;
	others.returning = entry->layout.complete < entry->layout.count;
	others.region_count = state->region_count;
	record_table_forget(&engine->legs->book, uuid);
	return legs_book_recall(&engine->legs->book, uuid, &others, NULL, 0);
}

/*
 * Decided by a daemon that had just come, and took the table in use for the administrator's, with all its legs. Older daemons
 * follow it, so what all are told now has to count as later than that.
 */
static bool reject_stale_proposal(struct engine *engine, const char *uuid,
				  const struct legs_entry *entry)
{
	struct mirror_record *record = legs_find_record(engine, uuid);

	if (!record || entry->previous_id != record->entry.layout.devices_id ||
	    entry->configured_id == record->entry.configured_id ||
	    entry->epoch > record->entry.epoch)
		return false;
	record->entry.epoch += 2;
	legs_keep(engine, record);
	legs_tell(engine, record, false);
	return true;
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

static void hear_change(struct engine *engine, struct legs_watch *watch,
			const struct legs_entry *entry)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	struct regionset *dirty = state ? dirty_regions(state) : regionset_new();
	uint16_t before = legs_in_use(engine, watch);
	bool was_in_memory = legs_log_is_in_memory(engine, watch->uuid);
	bool refused = reject_stale_proposal(engine, watch->uuid, entry);
	bool taken = !refused && legs_book_change(&engine->legs->book, watch->uuid, entry, dirty,
						  state ? state->region_count : 0);

	regionset_free(dirty);
	watch->shared.is_taking = false;
	watch->sent_ms = 0;
	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
	if (refused || (!taken && !follow_others(engine, watch->uuid, entry)))
		return;
	/* Legs that were agreed on before, and that nobody has used yet, the log device has never heard of. */
	if (taken && state && state->devices_id)
		legs_find_record(engine, watch->uuid)->entry.previous_id = state->devices_id;
	legs_report_dropped(engine, watch, before, true);
	follow_disks(engine, watch, before, was_in_memory);
	watch->uncounted = false;
	watch->alarm_ms = LEGS_NEVER;
	/* A server that came later has not heard how all see the leg that is to be taken back. */
	watch->asked = watch->asked || legs_any_missing(legs_find_record(engine, watch->uuid));
	legs_keep(engine, legs_find_record(engine, watch->uuid));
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

/* Nodes may have suspended for that change already, and would wait for this one. */
static bool leaves_ours(const struct regionlog *state, const struct legs_entry *ours,
			const struct legs_entry *other)
{
	return state && state->devices_id == ours->layout.devices_id &&
	       state->devices_id == other->previous_id;
}

static bool was_used(const struct legs_entry *entry)
{
	return entry->previous_id == entry->layout.devices_id;
}

/*
 * No node uses the mirror, and all daemons must choose the same legs. Those that were only decided on have no writes of their
 * own. If both were used, and one side's complete legs are among the other's, these have the writes of both.
 */
static bool is_safer(const struct regionlog *state, const struct legs_entry *ours,
		     const struct legs_entry *other)
{
	if ((state && state->devices_id) || ours->configured_id != other->configured_id)
		return false;
	if (was_used(ours) != was_used(other))
		return was_used(other);
	if (ours->layout.complete != other->layout.complete)
		return other->layout.complete < ours->layout.complete;
	return other->layout.devices_id < ours->layout.devices_id;
}

/*
 * Parted from each other, nodes have decided for different legs. The state is that of one side, whose legs hold; what the
 * other side wrote, nobody has counted here.
 */
static void settle_parting(struct engine *engine, const char *uuid, const struct legs_entry *other)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct mirror_record *record = legs_find_record(engine, uuid);

	if (!record || record->entry.epoch != other->epoch ||
	    record->entry.layout.devices_id == other->layout.devices_id)
		return;
	record->missed_from = 0;
	if ((legs_entry_is_in_use(state, other) && !legs_entry_is_in_use(state, &record->entry)) ||
	    leaves_ours(state, &record->entry, other) || is_safer(state, &record->entry, other))
		record_table_forget(&engine->legs->book, uuid);
}

/*
 * A leg was taken back by nodes that were cut off then, and the others went on without it: what it lacks, these have
 * counted. A node that comes to a mirror whose leg is back has an older record, but not the state's legs.
 */
static bool brings_leg_back(const struct engine *engine, const char *uuid,
			    const struct legs_entry *entry)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && state && record->entry.epoch < entry->epoch &&
	       record->entry.layout.devices_id == state->devices_id &&
	       legs_brings_back(record, &entry->layout);
}

/* These legs are in use, or were decided on for those that are. */
static bool is_next(const struct regionlog *state, const struct legs_entry *ours,
		    const struct legs_entry *others)
{
	return others->layout.devices_id == state->devices_id ||
	       (others->previous_id == state->devices_id && others->epoch > ours->epoch);
}

static uint32_t first_attached(const struct regionlog *state)
{
	size_t i = 0;

	while (!state->nodes[i].attached)
		i++;
	return state->nodes[i].node;
}

/*
 * That node had no daemon when it gave quorum to nodes that had been cut off, and knows of a change that they missed. Nothing
 * was copied while it was unheard, and what was written since is on the first leg of that change too.
 */
static bool was_missed(const struct engine *engine, uint32_t node, const struct legs_entry *ours,
		       const struct legs_entry *others)
{
	return replica_is_unheard(engine->replica, node) && others->epoch > ours->epoch &&
	       others->configured_id == ours->configured_id &&
	       legs_is_complete(&ours->layout, others->layout.places[0]);
}

/*
 * Nodes that were cut off used other legs then, which they tell now that they are back. The state is not theirs, so the
 * legs that it speaks of stay, and count as later. But this node may itself have been cut off, and a state that was founded
 * anew may be that of such a node.
 */
static bool keep_ours(struct engine *engine, const char *uuid, uint32_t node,
		      const struct legs_entry *others)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct mirror_record *record = legs_find_record(engine, uuid);

	if (!record || !state || !regionlog_any_attached(state) ||
	    replica_is_unproven(engine->replica) || !membership_is_live(engine->membership) ||
	    state->devices_id != record->entry.layout.devices_id ||
	    others->epoch < record->entry.epoch || is_next(state, &record->entry, others) ||
	    was_missed(engine, node, &record->entry, others))
		return false;
	record->entry.epoch = others->epoch + 1;
	legs_keep(engine, record);
	if (first_attached(state) == engine->settings.node)
		legs_tell(engine, record, false);
	return true;
}

/*
 * With a quorum device one node can take the log device back and die, and the other can then continue with its log in memory.
 * So a later record does not show that the device has all marks. If the cluster has a state, that tells (legs_judge()).
 */
static bool log_may_lack_marks(const struct engine *engine, const char *uuid,
			       const struct legs_entry *other)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.configured_id == other->configured_id &&
	       !(state && state->region_count > 0) &&
	       (legs_log_lacks_marks(&record->entry) || legs_log_lacks_marks(other));
}

/* That node was away when an administrator replaced these devices. The new ones have no record before their first change. */
static bool is_of_replaced_devices(const struct engine *engine, const struct legs_watch *watch,
				   const struct legs_entry *entry)
{
	return watch->replaced_id == entry->configured_id &&
	       !legs_find_record(engine, watch->uuid) &&
	       !legs_entry_is_in_use(replica_find(engine->replica, watch->uuid), entry);
}

static void take_known(struct engine *engine, struct legs_watch *watch, uint32_t node,
		       const struct legs_message *news)
{
	uint16_t before = legs_in_use(engine, watch);
	bool is_back;

	if (keep_ours(engine, watch->uuid, node, &news->entry) ||
	    is_of_replaced_devices(engine, watch, &news->entry))
		return;
	is_back = brings_leg_back(engine, watch->uuid, &news->entry);

	if (is_back) {
		struct mirror_record *record = legs_find_record(engine, watch->uuid);

		legs_book_take_back(record, &news->entry);
		/* Those that took it back believe that it lacks nothing any more. */
		legs_tell(engine, record, false);
	}
	settle_parting(engine, watch->uuid, &news->entry);
	if (!legs_book_recall(&engine->legs->book, watch->uuid, &news->entry, news->missed,
			      news->missed_from) &&
	    !is_back)
		return;
	legs_report_dropped(engine, watch, before, false);
	legs_spares_changed(engine, watch);
	legs_keep(engine, legs_find_record(engine, watch->uuid));
	watch->renew = false;
	legs_want_change(engine, watch);
	/* What this node said of them may be from before it was cut off. */
	legs_look_at(engine, watch, engine->now_ms);
}

static void hear_known(struct engine *engine, struct legs_watch *watch, uint32_t node,
		       const struct legs_message *news)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	bool may_lack_marks = log_may_lack_marks(engine, watch->uuid, &news->entry);

	/* The record may be that of an earlier daemon, and is about to be replaced. */
	if (record)
		legs_note_id(watch, record->entry.layout.devices_id);
	take_known(engine, watch, node, news);
	if (may_lack_marks)
		legs_distrust_log(engine, watch->uuid);
}

static void hear_said(struct engine *engine, struct legs_watch *watch, uint64_t epoch)
{
	struct mirror_record *record = legs_find_record(engine, watch->uuid);

	watch->sent_ms = watch->found_at = 0;
	if (!record || record->entry.epoch != epoch)
		return;
	legs_book_said(record);
	if (!legs_any_missing(record))
		regionset_clear(record->missed);
	legs_keep(engine, record);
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
	struct mirror_record *record = legs_find_record(engine, op->uuid);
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
	if (op->slot_news == SLOT_LOST)
		record->missed_from = 0;
	if (op->kind == OP_UPDATE || op->kind == OP_UNSYNC || op->kind == OP_SLOT_READ)
		legs_book_miss(record, op->regions, op->region_count);
	if (op->marked)
		regionset_add_all(record->missed, op->marked);
	if (op->primary_only)
		regionset_add_all(record->missed, op->primary_only);
}

/* Regions that were never copied: only the first leg has data there. */
static void take_size(struct engine *engine, struct mirror_record *record,
		      const struct regionlog_attach *attach)
{
	bool grew = record->entry.region_count && attach->region_count > record->entry.region_count;

	if (attach->region_count <= record->entry.region_count && attach->sync != LOG_SYNC_FORCE)
		return;
	if (attach->region_count > record->entry.region_count)
		record->entry.region_count = attach->region_count;
	if ((grew && attach->sync != LOG_SYNC_NONE) || attach->sync == LOG_SYNC_FORCE)
		record->entry.only_first_leg_valid = true;
	legs_keep(engine, record);
}

/* The layout is not only agreed on, but in use. */
static void take_use(struct engine *engine, struct mirror_record *record, enum log_type type)
{
	struct legs_entry *entry = &record->entry;
	/* Its first user has the log device written anew. */
	bool log_is_old = entry->log_is_old && type != LOG_TYPE_DISK;

	if (was_used(entry) && entry->log_is_old == log_is_old)
		return;
	entry->previous_id = entry->layout.devices_id;
	entry->log_is_old = log_is_old;
	legs_keep(engine, record);
}

void legs_table_used(struct engine *engine, const char *uuid, const struct regionlog_attach *attach)
{
	struct mirror_record *record = legs_find_record(engine, uuid);
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	/* While nobody used the mirror there was nothing to decide. */
	if (watch) {
		watch->log_in_doubt = false;
		watch->decide_ms = engine->now_ms;
		legs_wake(engine);
	}
	if (!record)
		return;
	if (attach->devices_id == record->entry.layout.devices_id)
		take_use(engine, record, attach->type);
	if (!legs_is_others_table(record, attach->devices_id, attach->sync)) {
		take_size(engine, record, attach);
		/* Legs that were chosen while the nodes were parted: those who use them hear what is known here, and tell. */
		if (!legs_entry_is_in_use(replica_find(engine->replica, uuid), &record->entry))
			legs_tell(engine, record, false);
		return;
	}
	watch = legs_need_watch(engine, uuid);
	watch->replaced_id = record->entry.configured_id;
	record_table_forget(&engine->legs->book, uuid);
	if (engine->ports.keep_legs)
		engine->ports.keep_legs(engine->ports.context, uuid, NULL, 0);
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
	struct mirror_record *record;

	for (size_t i = 0; (record = legs_record_at(engine, i)); i++)
		record->missed_from = 0;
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
	struct mirror_record *record;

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

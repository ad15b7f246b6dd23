/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the records of mirrors, saves them, and sends them to other daemons. */
#include <assert.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_disks.h"
#include "cluster/state/record/wire_legs.h"

static void note_id(struct legs_watch *watch, uint32_t devices_id)
{
	if (watch->history.ids[watch->history.last] == devices_id)
		return;
	watch->history.last = (watch->history.last + 1) % LEGS_PAST_IDS;
	watch->history.ids[watch->history.last] = devices_id;
}

bool legs_had_id(const struct legs_watch *watch, uint32_t devices_id)
{
	for (size_t i = 0; i < LEGS_PAST_IDS; i++)
		if (watch->history.ids[i] == devices_id)
			return true;
	return false;
}

/* For the next daemon of this node, also after a reboot. */
static void save_record(struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct bytes_buffer buffer = {0};

	if (record) {
		struct legs_watch *watch = legs_need_watch(engine, uuid);

		note_id(watch, record->entry.layout.devices_id);
		legs_want_reads(engine, watch, &record->entry);
		legs_entry_encode(&record->entry, &buffer);
	}
	node_save_bytes(engine, SAVED_LEGS, uuid, &buffer);
}

static void save_disks(struct engine *engine, const char *uuid)
{
	struct bytes_buffer buffer = {0};

	disk_set_save(legs_disks(engine, uuid), engine->settings.node, &buffer);
	node_save_bytes(engine, SAVED_DISK_SET, uuid, &buffer);
}

const struct disk_set *legs_disks(struct engine *engine, const char *uuid)
{
	return record_table_disks(&legs_need(engine)->records, uuid);
}

bool legs_apply(struct engine *engine, const char *uuid, const struct record_op *op)
{
	const struct mirror_record *forgotten =
		op->kind == RECORD_FORGET ? legs_find_record(engine, uuid) : NULL;
	enum record_result result;

	if (forgotten)
		legs_need_watch(engine, uuid)->history.replaced_id = forgotten->entry.configured_id;
	result = record_apply(&legs_need(engine)->records, uuid, op);
	/* The disks first: under an entry for new disks, a table with the old number would pass for a new one. */
	if (result == RECORD_MUST_SAVE && (op->disks || op->redefinition))
		save_disks(engine, uuid);
	if (result == RECORD_MUST_SAVE && op->kind != RECORD_SET_DISKS)
		save_record(engine, uuid);
	return result != RECORD_REJECTED;
}

static void report_merge(struct engine *engine, const char *uuid, const struct merge_input *theirs,
			 const struct merge_result *result)
{
	static const char *const sources[] = {
		[MERGE_FROM_FILE] = "the saved record",
		[MERGE_FROM_PEER] = "a node's record",
		[MERGE_FROM_LOG] = "the log device's record",
		[MERGE_FROM_LABEL] = "the labels' record",
		[MERGE_FROM_PROPOSAL] = "a change",
	};
	static const char *const verdicts[] = {
		[MERGE_SAME] = "agrees with ours",  [MERGE_OURS] = "is ignored",
		[MERGE_OVERRULED] = "is overruled", [MERGE_COMBINED] = "is combined with ours",
		[MERGE_THEIRS] = "is adopted",      [MERGE_UNRELATED] = "does not apply",
	};
	/* The disks have the former record whenever a table for other legs is loaded. */
	bool is_routine = result->verdict == MERGE_SAME || theirs->source == MERGE_FROM_FILE ||
			  (theirs->source != MERGE_FROM_PEER &&
			   theirs->source != MERGE_FROM_PROPOSAL && result->verdict == MERGE_OURS);
	const struct disk_set *disks = theirs->disks;

	assert(disks || theirs->entry);
	node_report(engine, is_routine ? REPORT_DEBUG : REPORT_INFO,
		    "%s: %s of the %s (devices:%u, %s %llu) %s, by rule \"%s\"",
		    node_log_name(uuid), sources[theirs->source], disks ? "disks" : "legs",
		    disks ? disks->shape.devices_id : theirs->entry->layout.devices_id,
		    disks ? "generation" : "epoch",
		    (unsigned long long)(disks ? disks->generation : theirs->entry->epoch),
		    verdicts[result->verdict], result->rule);
}

struct merge_result legs_merge(struct engine *engine, const char *uuid,
			       const struct merge_input *theirs)
{
	const struct mirror_record *ours = legs_find_record(engine, uuid);
	struct merge_result result;

	/* A record that an earlier daemon has saved is not in the history yet, and may be replaced now. */
	if (ours && theirs->source == MERGE_FROM_PEER)
		note_id(legs_need_watch(engine, uuid), ours->entry.layout.devices_id);
	result = record_merge(&legs_need(engine)->records, uuid, theirs);
	report_merge(engine, uuid, theirs, &result);
	if (result.must_save && !theirs->disks)
		legs_need_watch(engine, uuid)->history.merges++;
	if (result.must_save && theirs->disks)
		save_disks(engine, uuid);
	else if (result.must_save)
		save_record(engine, uuid);
	return result;
}

bool legs_change_disks(struct engine *engine, const char *uuid, const struct disk_set *disks)
{
	return legs_apply(engine, uuid,
			  &(struct record_op){.kind = RECORD_SET_DISKS, .disks = disks});
}

bool legs_merge_disks(struct engine *engine, const char *uuid, enum merge_source source,
		      const struct disk_set *disks)
{
	struct merge_input theirs = {
		.source = source, .disks = disks, .state = replica_find(engine->replica, uuid)};

	return legs_merge(engine, uuid, &theirs).verdict == MERGE_THEIRS;
}

bool legs_recall(struct engine *engine, const char *uuid, const void *bytes, size_t size)
{
	struct legs_entry entry;

	if (strlen(uuid) >= ULOG_UUID_SIZE || !legs_entry_load(bytes, size, &entry))
		return false;
	legs_merge(engine, uuid, &(struct merge_input){.source = MERGE_FROM_FILE, .entry = &entry});
	return true;
}

void legs_distrust_saved(struct engine *engine)
{
	const struct mirror_record *record;

	for (size_t i = 0; engine->legs && (record = legs_next_record(engine, &i));)
		legs_apply(engine, record->uuid, &(struct record_op){.kind = RECORD_DISTRUST_LEGS});
}

static void send_as(struct engine *engine, const char *uuid, enum wire_op_kind kind,
		    const struct legs_message *message)
{
	struct bytes_buffer buffer = {0};

	legs_message_encode(message, &buffer);
	node_send_bytes(engine, uuid, kind, &buffer);
}

void legs_send_message(struct engine *engine, const char *uuid, const struct legs_message *message)
{
	send_as(engine, uuid, OP_LEGS, message);
}

/* What was decided before still holds while legs are left alone, and a node that was away has to learn it. */
static enum wire_op_kind kind_for_records(const struct engine *engine)
{
	return legs_are_off_on_any_node(engine) ? OP_RECORD : OP_LEGS;
}

void legs_tell(struct engine *engine, const struct mirror_record *record, bool with_missed)
{
	struct legs_message message = {.kind = LEGS_MESSAGE_KNOWN, .entry = record->entry};

	if (with_missed) {
		message.missed = record->missed;
		message.missed_from = record->missed_from;
	}
	send_as(engine, record->uuid, kind_for_records(engine), &message);
}

void legs_tell_disks(struct engine *engine, const char *uuid)
{
	struct disks_message message = {.kind = DISKS_KNOWN, .set = *legs_disks(engine, uuid)};

	if (message.set.shape.devices_id)
		node_send_disks(engine, uuid, &message);
}

void legs_tell_all(struct engine *engine)
{
	const struct mirror_record *record;

	if (!engine->legs)
		return;
	engine->legs->are_untold = !membership_is_settled(engine->membership);
	if (engine->legs->are_untold)
		return;
	for (size_t i = 0; (record = legs_next_record(engine, &i));)
		legs_tell(engine, record, false);
}

void legs_send_later(struct engine *engine, const char *uuid, const struct legs_entry *entry)
{
	struct legs_message message = {.kind = LEGS_MESSAGE_KNOWN, .entry = *entry};

	message.entry.epoch++;
	legs_send_message(engine, uuid, &message);
}

void legs_forget_missed(struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (record && legs_any_missing(record))
		legs_send_later(engine, uuid, &record->entry);
}

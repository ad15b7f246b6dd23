/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The copies of a mirror's record on its disks: on the log device, and in the labels. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/label/label.h"
#include "cluster/state/record/redefine.h"
#include "common/disklog.h"

/* The entry has the layout with that number, or the one that was agreed on to follow it. */
static bool belongs_to(const struct legs_entry *entry, uint32_t devices_id)
{
	return devices_id &&
	       (entry->layout.devices_id == devices_id || entry->previous_id == devices_id);
}

void legs_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block)
{
	const struct mirror_record *record = legs_find_record(engine, state->uuid);
	struct bytes_buffer buffer = {0};

	if (!record || !belongs_to(&record->entry, state->devices_id))
		return;
	legs_entry_encode(&record->entry, &buffer);
	disklog_note_encode(buffer.data, buffer.size, block);
	bytes_free(&buffer);
}

const struct mirror_record *legs_missed_on_log(const struct engine *engine, const char *uuid,
					       const struct instance *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (table->is_on_legs)
		return record && legs_counts_missed(record) ? record : NULL;
	return table->args.kind == MIRROR_LABELLED &&
			       legs_of_table(engine, uuid, &table->args).is_only_one
		       ? record
		       : NULL;
}

uint64_t legs_missed_serial(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch ? watch->history.merges : 0;
}

uint64_t legs_epoch_of_table(const struct engine *engine, const char *uuid,
			     const struct logargs *table)
{
	return legs_of_table(engine, uuid, table).are_agreed
		       ? legs_find_record(engine, uuid)->entry.epoch
		       : 0;
}

static bool read_header(const char *uuid, const uint8_t *block, struct disklog_header *header)
{
	disklog_header_decode(block, header);
	return disklog_header_kind(header) == DISKLOG_VALID && header->owner == disklog_owner(uuid);
}

static bool read_note(const uint8_t *block, const struct disklog_header *header,
		      struct legs_entry *entry)
{
	size_t size;
	const uint8_t *note = disklog_note_decode(block, &size);

	if (!note)
		return false;
	return legs_entry_load(note, size, entry) && belongs_to(entry, header->devices_id);
}

uint32_t legs_configured_on_log(const struct engine *engine, const char *uuid, const uint8_t *block)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct disklog_header header;
	struct legs_entry entry;

	if (!read_header(uuid, block, &header))
		return 0;
	if (read_note(block, &header, &entry))
		return entry.configured_id;
	/* A header has no note if its writer had no record of that layout, so the number may also be that of a layout. */
	return record ? 0 : header.devices_id;
}

uint64_t legs_header_epoch(const char *uuid, const uint8_t *block)
{
	struct disklog_header header;
	struct legs_entry entry;

	return read_header(uuid, block, &header) && read_note(block, &header, &entry) ? entry.epoch
										      : 0;
}

/* A start also drops a leg that another program has overwritten. Only its label shows that again when it returns. */
static bool has_only_dropped_labelled(const struct legs_entry *before,
				      const struct mirror_record *record)
{
	const struct legs_entry *after = &record->entry;
	uint16_t former = legs_places_in_use(&before->layout);
	uint16_t present = legs_places_in_use(&after->layout);

	return after->epoch == before->epoch + 1 && after->configured_id == before->configured_id &&
	       present != former && !(present & ~former) &&
	       !(former & ~present & ~label_labelled_legs(&record->disks));
}

uint64_t legs_epoch_if_current(const struct engine *engine, const char *uuid, const uint8_t *block)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_entry *ours = record ? &record->entry : NULL;
	struct disklog_header header;
	struct legs_entry entry;

	if (!ours || !read_header(uuid, block, &header))
		return 0;
	/* That is noted without a new epoch, and may ask for a full resync. */
	if (ours->only_first_leg_valid && header.devices_id != ours->layout.devices_id)
		return 0;
	if (!read_note(block, &header, &entry)) {
		if (header.devices_id != record->disks.shape.devices_id)
			return 0;
		entry = legs_entry_of_shape(&record->disks.shape);
	}
	if (entry.epoch == ours->epoch && entry.layout.devices_id == ours->layout.devices_id)
		return ours->epoch;
	return has_only_dropped_labelled(&entry, record) ? ours->epoch : 0;
}

static void learn(struct engine *engine, const char *uuid, const struct merge_input *theirs)
{
	struct merge_result result = legs_merge(engine, uuid, theirs);

	if (result.must_announce && membership_is_live(engine->membership) &&
	    legs_can_agree(engine))
		legs_tell(engine, legs_find_record(engine, uuid), false);
	if (result.verdict == MERGE_THEIRS)
		legs_want_layout(engine, legs_need_watch(engine, uuid));
}

uint64_t legs_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			     const uint8_t *block)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct disklog_header header;
	struct legs_entry entry;
	struct merge_input theirs = {.source = MERGE_FROM_LOG,
				     .entry = &entry,
				     .state = state,
				     .table_id = table->devices_id,
				     .follows_legs = legs_are_followed(engine, uuid)};
	bool was_used;

	if (!table->devices_id || !read_header(uuid, block, &header) ||
	    !read_note(block, &header, &entry))
		return 0;
	was_used = entry.layout.devices_id == header.devices_id;
	/* Nodes that use the mirror know better what has become of a change. */
	if (was_used || !state || !regionlog_any_attached(state))
		learn(engine, uuid, &theirs);
	return was_used && entry.layout.devices_id == table->devices_id ? entry.epoch : 0;
}

/* The record notes the start of a full resync when the table is attached, which is before the device is written. */
bool legs_log_is_behind(const struct engine *engine, const char *uuid, uint64_t epoch_on_log)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return epoch_on_log && record && record->entry.only_first_leg_valid &&
	       epoch_on_log < record->entry.epoch;
}

/* Whoever finds that a missing leg lacks everything raises the epoch, so a bitmap from before that is not taken. */
void legs_learn_missed(struct engine *engine, const char *uuid, const struct instance *table,
		       uint64_t epoch, const struct regionset *dirty, uint64_t region_count)
{
	const struct mirror_record *record = legs_missed_on_log(engine, uuid, table);
	struct merge_input theirs = {.source = MERGE_FROM_LOG,
				     .state = replica_find(engine->replica, uuid),
				     .missed = dirty,
				     .missed_from = region_count,
				     .table_id = table->args.devices_id,
				     .follows_legs = true};

	if (!record || record->entry.epoch != epoch)
		return;
	theirs.entry = &record->entry;
	if (legs_merge(engine, uuid, &theirs).verdict == MERGE_COMBINED)
		legs_tell(engine, record, true);
}

/* Both are changes of the layout that was used last, and ours trusts no disk that the other one does not. */
static bool is_further_change(const struct legs_entry *ours, const struct legs_entry *other)
{
	return ours->previous_id == other->previous_id &&
	       ours->configured_id == other->configured_id &&
	       !(legs_places_complete(&ours->layout) & ~legs_places_complete(&other->layout)) &&
	       (ours->layout.log_in_memory || !other->layout.log_in_memory);
}

bool legs_learn_from_label(struct engine *engine, const char *uuid, const struct legs_entry *entry)
{
	const struct legs_entry *ours;

	learn(engine, uuid,
	      &(struct merge_input){.source = MERGE_FROM_LABEL,
				    .entry = entry,
				    .state = replica_find(engine->replica, uuid)});
	ours = &legs_find_record(engine, uuid)->entry;
	return ours->layout.devices_id == entry->layout.devices_id ||
	       ours->previous_id == entry->layout.devices_id || is_further_change(ours, entry);
}

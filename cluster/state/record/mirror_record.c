/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/mirror_record.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_record_internal.h"
#include "common/memory.h"

static void free_record(void *value)
{
	struct mirror_record *record = value;

	disk_set_free(&record->disks);
	regionset_free(record->missed);
	free(record);
}

void record_table_free(struct record_table *table)
{
	uuidmap_clear(&table->records, free_record);
}

const struct mirror_record *record_table_find(const struct record_table *table, const char *uuid)
{
	const struct mirror_record *record = uuidmap_find(&table->records, uuid);

	return record && record->entry.configured_id ? record : NULL;
}

const struct mirror_record *record_table_next(const struct record_table *table, size_t *cursor)
{
	const struct mirror_record *record;

	do
		record = uuidmap_at(&table->records, (*cursor)++);
	while (record && !record->entry.configured_id);
	return record;
}

const struct disk_set *record_table_disks(struct record_table *table, const char *uuid)
{
	return &record_table_need(table, uuid)->disks;
}

const struct disk_set *record_table_find_disks(const struct record_table *table, const char *uuid)
{
	const struct mirror_record *record = uuidmap_find(&table->records, uuid);

	return record ? &record->disks : NULL;
}

struct mirror_shape record_table_shape(const struct record_table *table, const char *uuid)
{
	const struct disk_set *disks = record_table_find_disks(table, uuid);

	return disks ? disks->shape : (struct mirror_shape){0};
}

void record_set_disks(struct mirror_record *record, const struct disk_set *disks)
{
	disk_set_free(&record->disks);
	disk_set_copy(&record->disks, disks);
}

struct mirror_record *record_table_need(struct record_table *table, const char *uuid)
{
	struct mirror_record *record = uuidmap_find(&table->records, uuid);

	if (record)
		return record;
	record = memory_new(1, sizeof(*record));
	ulog_uuid_copy(record->uuid, uuid);
	record->missed = regionset_new();
	uuidmap_add(&table->records, record->uuid, record);
	return record;
}

bool legs_is_split(const struct legs_layout *layout)
{
	return layout->count == 1 || layout->complete < layout->count;
}

bool legs_is_as_configured(const struct legs_entry *entry)
{
	return entry->layout.devices_id == entry->configured_id;
}

bool legs_uses(const struct legs_layout *layout, uint8_t place)
{
	return memchr(layout->places, place, layout->count) != NULL;
}

bool legs_is_complete(const struct legs_layout *layout, uint8_t place)
{
	return memchr(layout->places, place, layout->complete) != NULL;
}

uint8_t legs_wanted(const struct legs_entry *entry)
{
	return entry->configured - entry->spares;
}

bool legs_any_missing(const struct mirror_record *record)
{
	return record->entry.layout.count < legs_wanted(&record->entry);
}

uint8_t legs_lost(const struct legs_entry *entry)
{
	uint8_t count = entry->layout.count;

	for (uint8_t place = 0; place < entry->configured; place++)
		count += !legs_uses(&entry->layout, place) && entry->offline & (1U << place);
	return count < legs_wanted(entry) ? legs_wanted(entry) - count : 0;
}

bool legs_log_lacks_marks(const struct legs_entry *entry)
{
	return entry->layout.log_in_memory || entry->log_is_old;
}

/* Without an entry, the next daemon starts from the first leg of the table, and believes the log device. */
bool legs_entry_covers(const struct legs_entry *saved, uint32_t configured_id,
		       const struct legs_layout *layout)
{
	return (!saved->layout.count || saved->configured_id == configured_id) &&
	       saved->layout.places[0] == layout->places[0] &&
	       (legs_log_lacks_marks(saved) || !layout->log_in_memory);
}

#define SPARES_SHIFT 4

uint8_t legs_pack_count(uint8_t configured, uint8_t spares)
{
	return (uint8_t)(configured | spares << SPARES_SHIFT);
}

bool legs_unpack_count(uint8_t packed, uint8_t *configured, uint8_t *spares)
{
	*configured = packed & ((1U << SPARES_SHIFT) - 1);
	*spares = packed >> SPARES_SHIFT;
	return *configured <= LEGS_MAX && *spares + 2 <= *configured;
}

bool legs_layout_is_valid(const struct legs_layout *layout, uint8_t configured)
{
	if (layout->devices_id == 0 || configured < 2 || configured > LEGS_MAX ||
	    layout->count == 0 || layout->count > configured || layout->complete == 0 ||
	    layout->complete > layout->count)
		return false;
	for (uint8_t i = 0; i < layout->count; i++)
		if (layout->places[i] >= configured || memchr(layout->places, layout->places[i], i))
			return false;
	return true;
}

uint32_t legs_layout_number(uint64_t hash, uint32_t configured_id, uint32_t present_id)
{
	uint32_t id = (uint32_t)(hash >> 16) | 1;

	while (id == configured_id || id == present_id)
		id += 2;
	return id;
}

bool legs_entry_is_valid(const struct legs_entry *entry)
{
	return entry->configured_id != 0 && entry->spares + 2 <= entry->configured &&
	       legs_layout_is_valid(&entry->layout, entry->configured);
}

void legs_entry_encode(const struct legs_entry *entry, struct bytes_buffer *buffer)
{
	bytes_put_u32(buffer, entry->configured_id);
	bytes_put_u8(buffer, legs_pack_count(entry->configured, entry->spares));
	bytes_put_u64(buffer, entry->epoch);
	bytes_put_u32(buffer, entry->layout.devices_id);
	bytes_put_u8(buffer, entry->layout.complete);
	bytes_put_u8(buffer, entry->layout.log_in_memory);
	bytes_put_u8(buffer, entry->layout.count);
	bytes_put_raw(buffer, entry->layout.places, entry->layout.count);
	bytes_put_u32(buffer, entry->previous_id);
	bytes_put_u8(buffer, entry->log_is_old);
	bytes_put_u8(buffer, entry->returning);
	bytes_put_u8(buffer, entry->returns);
	bytes_put_u16(buffer, entry->offline);
	bytes_put_u16(buffer, entry->readd);
	bytes_put_u8(buffer, entry->only_first_leg_valid);
	bytes_put_u64(buffer, entry->region_count);
	/* Daemons that know no spares refuse such tables. */
	if (entry->spares)
		bytes_put_u16(buffer, entry->stale);
}

void legs_entry_decode(struct bytes_reader *reader, struct legs_entry *entry)
{
	const uint8_t *places;

	*entry = (struct legs_entry){.configured_id = bytes_get_u32(reader)};
	if (!legs_unpack_count(bytes_get_u8(reader), &entry->configured, &entry->spares))
		reader->failed = true;
	entry->epoch = bytes_get_u64(reader);
	entry->layout.devices_id = bytes_get_u32(reader);
	entry->layout.complete = bytes_get_u8(reader);
	entry->layout.log_in_memory = bytes_get_u8(reader) != 0;
	entry->layout.count = bytes_get_u8(reader);
	places = bytes_get_raw(reader, entry->layout.count);
	if (places && entry->layout.count <= LEGS_MAX)
		memcpy(entry->layout.places, places, entry->layout.count);
	else
		reader->failed = true;
	entry->previous_id = bytes_get_u32(reader);
	entry->log_is_old = bytes_get_u8(reader) != 0;
	entry->returning = bytes_get_u8(reader) != 0;
	entry->returns = bytes_get_u8(reader);
	entry->offline = bytes_get_u16(reader);
	entry->readd = bytes_get_u16(reader);
	entry->only_first_leg_valid = bytes_get_u8(reader) != 0;
	entry->region_count = bytes_get_u64(reader);
	if (entry->spares)
		entry->stale = bytes_get_u16(reader);
	if (reader->failed || !legs_entry_is_valid(entry))
		reader->failed = true;
}

bool legs_entry_load(const void *bytes, size_t size, struct legs_entry *entry)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, bytes, size);
	legs_entry_decode(&reader, entry);
	return bytes_reader_done(&reader);
}

uint16_t legs_places_of_spares(const struct legs_entry *entry)
{
	return (uint16_t)((1U << entry->configured) - (1U << legs_wanted(entry)));
}

uint16_t legs_places_in_use(const struct legs_layout *layout)
{
	uint16_t places = 0;

	for (uint8_t i = 0; i < layout->count; i++)
		places |= (uint16_t)(1U << layout->places[i]);
	return places;
}

uint16_t legs_places_complete(const struct legs_layout *layout)
{
	struct legs_layout complete = *layout;

	complete.count = layout->complete;
	return legs_places_in_use(&complete);
}

uint16_t legs_places_not_in_use(const struct legs_entry *entry)
{
	return (uint16_t)(((1U << entry->configured) - 1) & ~legs_places_in_use(&entry->layout));
}

/* While writes are not tracked, every leg that is not in use needs a full copy, whatever the entry says. */
uint16_t legs_stale_places(const struct mirror_record *record)
{
	return legs_counts_missed(record) ? record->entry.stale
					  : legs_places_not_in_use(&record->entry);
}

void legs_entry_add_spares(struct legs_entry *entry, uint8_t count)
{
	assert(entry->configured + count <= LEGS_MAX);
	entry->stale |= (uint16_t)(((1U << count) - 1) << entry->configured);
	entry->configured += count;
	entry->spares += count;
}

void record_update_stale(struct mirror_record *record, uint16_t before)
{
	record->entry.stale = before & legs_places_not_in_use(&record->entry);
	if (record->entry.stale != before)
		record->missed_from = 0;
	record->entry.stale = legs_stale_places(record);
}

bool legs_brings_back(const struct mirror_record *record, const struct legs_layout *layout)
{
	for (uint8_t i = 0; i < layout->count; i++)
		if (!legs_uses(&record->entry.layout, layout->places[i]))
			return true;
	return false;
}

bool legs_counts_missed(const struct mirror_record *record)
{
	return legs_any_missing(record) || record->entry.returning;
}

bool legs_is_others_table(const struct mirror_record *record, uint32_t table_id, enum log_sync sync)
{
	return table_id && sync == LOG_SYNC_FORCE && table_id != record->entry.layout.devices_id &&
	       table_id != record->entry.previous_id && table_id != record->entry.configured_id;
}

bool legs_entry_is_in_use(const struct regionlog *state, const struct legs_entry *entry)
{
	return state && regionlog_any_attached(state) &&
	       (entry->layout.devices_id == state->devices_id ||
		entry->previous_id == state->devices_id);
}

bool legs_is_last_complete(const struct legs_entry *entry, uint8_t place)
{
	uint8_t complete = entry->only_first_leg_valid ? 1 : entry->layout.complete;

	for (uint8_t i = 0; i < complete; i++)
		if (entry->layout.places[i] != place &&
		    !(entry->offline & (1U << entry->layout.places[i])))
			return false;
	return true;
}

bool legs_entry_was_used(const struct legs_entry *entry)
{
	return entry->previous_id == entry->layout.devices_id;
}

bool legs_entry_is_change(const struct regionlog *state, const struct legs_entry *entry)
{
	return state && state->devices_id ? entry->layout.devices_id != state->devices_id
					  : !legs_entry_was_used(entry);
}

bool legs_need_full_copy(const struct legs_entry *entry)
{
	return entry->returning && legs_is_as_configured(entry) && !legs_entry_was_used(entry);
}

uint8_t legs_count_complete(const struct legs_entry *entry)
{
	return legs_need_full_copy(entry) ? 1 : entry->layout.complete;
}

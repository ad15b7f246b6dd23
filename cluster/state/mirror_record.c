/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/mirror_record.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

static void free_record(void *value)
{
	struct mirror_record *record = value;

	regionset_free(record->missed);
	free(record);
}

void record_table_free(struct record_table *book)
{
	uuidmap_clear(&book->records, free_record);
}

struct mirror_record *record_table_find(const struct record_table *book, const char *uuid)
{
	return uuidmap_find(&book->records, uuid);
}

void record_table_forget(struct record_table *book, const char *uuid)
{
	struct mirror_record *record = uuidmap_remove(&book->records, uuid);

	if (record)
		free_record(record);
}

static struct mirror_record *need_record(struct record_table *book, const char *uuid)
{
	struct mirror_record *record = record_table_find(book, uuid);

	if (record)
		return record;
	record = memory_new(1, sizeof(*record));
	ulog_uuid_copy(record->uuid, uuid);
	record->missed = regionset_new();
	uuidmap_add(&book->records, record->uuid, record);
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
	if (reader->failed || entry->configured_id == 0 ||
	    !legs_layout_is_valid(&entry->layout, entry->configured))
		reader->failed = true;
}

static void take(struct mirror_record *record, const struct legs_entry *entry)
{
	assert(legs_layout_is_valid(&entry->layout, entry->configured));
	record->entry = *entry;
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

static uint16_t places_not_in_use(const struct legs_entry *entry)
{
	return (uint16_t)(((1U << entry->configured) - 1) & ~legs_places_in_use(&entry->layout));
}

/* While nobody counts what is written, all that is not in use lacks everything, whatever the record was told. */
uint16_t legs_stale_places(const struct mirror_record *record)
{
	return legs_counts_missed(record) ? record->entry.stale : places_not_in_use(&record->entry);
}

void legs_book_name_spares(struct mirror_record *record, uint8_t spares)
{
	record->entry.configured = legs_wanted(&record->entry) + spares;
	record->entry.spares = spares;
	record->entry.stale = legs_places_of_spares(&record->entry);
	record->entry.offline &= (uint16_t)((1U << record->entry.configured) - 1);
}

void legs_entry_add_spares(struct legs_entry *entry, uint8_t count)
{
	assert(entry->configured + count <= LEGS_MAX);
	entry->stale |= (uint16_t)(((1U << count) - 1) << entry->configured);
	entry->configured += count;
	entry->spares += count;
}

/* Of a leg that was stale and is in use now, all regions are still to be said. */
static void follow_stale(struct mirror_record *record, uint16_t before)
{
	record->entry.stale = before & places_not_in_use(&record->entry);
	if (record->entry.stale != before)
		record->missed_from = 0;
	record->entry.stale = legs_stale_places(record);
}

void legs_book_said(struct mirror_record *record)
{
	record->entry.returning = false;
	follow_stale(record, record->entry.stale);
}

bool legs_brings_back(const struct mirror_record *record, const struct legs_layout *layout)
{
	for (uint8_t i = 0; i < layout->count; i++)
		if (!legs_uses(&record->entry.layout, layout->places[i]))
			return true;
	return false;
}

/*
 * A leg that was called back while it was in use gets no favour when it fails later: unless it only goes now because it
 * was held when this change was decided.
 */
static uint16_t still_called(const struct legs_entry *present, const struct legs_entry *change)
{
	return present->readd & (uint16_t)(~legs_places_in_use(&present->layout) | change->offline);
}

bool legs_book_change(struct record_table *book, const char *uuid, const struct legs_entry *entry,
		      const struct regionset *dirty, uint64_t region_count)
{
	struct mirror_record *record = record_table_find(book, uuid);
	bool was_complete = !record || !legs_any_missing(record);
	bool returning =
		record && (record->entry.returning || legs_brings_back(record, &entry->layout));
	uint64_t epoch = record ? record->entry.epoch + 1 : 1;
	/* An administrator may have spoken since this was decided. */
	uint16_t held = record ? record->entry.offline : entry->offline;
	uint16_t called = record ? still_called(&record->entry, entry) : entry->readd;
	/* Before the first change, spares have no data. */
	uint16_t stale = record ? legs_stale_places(record) : legs_places_of_spares(entry);
	bool log_is_old = record && legs_log_lacks_marks(&record->entry);

	if (record && record->entry.layout.devices_id != entry->previous_id)
		return false;
	record = need_record(book, uuid);
	take(record, entry);
	record->entry.epoch = epoch;
	record->entry.log_is_old = log_is_old;
	record->entry.returning = returning;
	record->entry.region_count = region_count;
	record->entry.offline = held;
	record->entry.readd = called & (uint16_t)~legs_places_in_use(&entry->layout);
	if (was_complete && legs_any_missing(record) && !returning) {
		regionset_clear(record->missed);
		record->missed_from = region_count;
	}
	if (legs_any_missing(record))
		regionset_add_all(record->missed, dirty);
	follow_stale(record, stale);
	return true;
}

bool legs_book_recall(struct record_table *book, const char *uuid, const struct legs_entry *entry,
		      const struct regionset *missed, uint64_t missed_from)
{
	struct mirror_record *record = record_table_find(book, uuid);

	if (record && record->entry.epoch > entry->epoch)
		return false;
	if (record && record->entry.epoch == entry->epoch) {
		if (entry->returning && !record->entry.returning) {
			record->entry.returning = true;
			return true;
		}
		/* It was there before this daemon was: what this one heard itself came later. */
		if (!missed || record->missed_from >= missed_from)
			return false;
		regionset_add_all(record->missed, missed);
		record->missed_from = missed_from;
		/* The count says nothing of these. */
		record->entry.stale |= entry->stale & places_not_in_use(&record->entry);
		return true;
	}
	record = need_record(book, uuid);
	take(record, entry);
	regionset_clear(record->missed);
	if (missed)
		regionset_add_all(record->missed, missed);
	record->missed_from = missed ? missed_from : 0;
	return true;
}

void legs_book_take_back(struct mirror_record *record, const struct legs_entry *entry)
{
	uint16_t stale = legs_stale_places(record);

	take(record, entry);
	record->entry.returning = true;
	follow_stale(record, stale);
}

bool legs_counts_missed(const struct mirror_record *record)
{
	return legs_any_missing(record) || record->entry.returning;
}

void legs_book_miss(struct mirror_record *record, const uint32_t *regions, uint32_t count)
{
	if (legs_counts_missed(record))
		regionset_add_many(record->missed, regions, count);
}

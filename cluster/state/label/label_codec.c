/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Labels as bytes. Later versions depend on this format: they may append fields, which this one skips. */
#include "cluster/state/label/label.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "common/disklog.h"
#include "common/planted.h"

#define MAGIC_BYTES  8
#define HEADER_MAGIC "clogdLBL"
#define RECORD_MAGIC "clogdREC"
#define HASHED_FROM  16 /* behind the magic number and the checksum */
#define FIELDS_FROM  20 /* behind the features that a reader must have; none are defined */

#define MIB         (UINT64_C(1) << 20)
#define OFFSET_MAX  (UINT64_C(1) << 50)
#define COUNTER_MAX (UINT64_MAX / 2) /* so that counters never wrap */
#define RING_EPOCHS (LABEL_RING_BLOCKS / LABEL_EPOCH_BLOCKS)

/* --- blocks --- */

static uint64_t checksum(const uint8_t *block)
{
	return bytes_hash(BYTES_HASH_START, block + HASHED_FROM, LABEL_BLOCK_BYTES - HASHED_FROM);
}

/* Frees `fields`. */
static void seal(const char *magic, struct bytes_buffer *fields, uint8_t *block)
{
	assert(fields->size <= LABEL_BLOCK_BYTES - FIELDS_FROM);
	memset(block, 0, LABEL_BLOCK_BYTES);
	memcpy(block, magic, MAGIC_BYTES);
	memcpy(block + FIELDS_FROM, fields->data, fields->size);
	bytes_store(block + MAGIC_BYTES, checksum(block), 8);
	bytes_free(fields);
}

/* Leaves `reader` at the fields. */
static enum label_kind unseal(const char *magic, const uint8_t *block, struct bytes_reader *reader)
{
	if (memcmp(block, magic, MAGIC_BYTES) != 0)
		return LABEL_NONE;
	bytes_reader_init(reader, block + MAGIC_BYTES, LABEL_BLOCK_BYTES - MAGIC_BYTES);
	if (bytes_get_u64(reader) != checksum(block))
		return LABEL_DAMAGED;
	return bytes_get_u32(reader) ? LABEL_TOO_NEW : LABEL_VALID;
}

static void require(struct bytes_reader *reader, bool holds)
{
	if (!holds)
		reader->failed = true;
}

/* These texts become words of tables and of requests, and are shown on terminals. */
static void require_printable(struct bytes_reader *reader, const char *text, char lowest)
{
	for (; *text && !reader->failed; text++)
		require(reader, *text >= lowest && *text <= '~');
}

static void get_word(struct bytes_reader *reader, char *word, size_t size)
{
	bytes_get_string(reader, word, size);
	require_printable(reader, word, '!');
}

static void get_names(struct bytes_reader *reader, char name[LABEL_NAME_SIZE],
		      char uuid[ULOG_UUID_SIZE])
{
	get_word(reader, name, LABEL_NAME_SIZE);
	get_word(reader, uuid, ULOG_UUID_SIZE);
	require(reader, *name && *uuid && !strchr(name, '/'));
}

/* --- the header --- */

void label_header_encode(const struct label_header *header, uint8_t *block)
{
	struct bytes_buffer fields = {0};

	bytes_put_u64(&fields, header->data_offset_bytes);
	bytes_put_u64(&fields, header->log_offset_bytes);
	bytes_put_u64(&fields, header->log_bytes);
	bytes_put_u64(&fields, header->created_s);
	bytes_put_string(&fields, header->name);
	bytes_put_string(&fields, header->uuid);
	bytes_put_string(&fields, header->id);
	bytes_put_string(&fields, header->hardware_id);
	bytes_put_string(&fields, header->replaces);
	seal(HEADER_MAGIC, &fields, block);
}

static uint64_t get_extent(struct bytes_reader *reader)
{
	uint64_t bytes = bytes_get_u64(reader);

	require(reader, bytes > 0 && bytes < OFFSET_MAX && bytes % MIB == 0);
	return bytes;
}

static enum label_kind decode_header(const uint8_t *block, struct label_header *header)
{
	struct bytes_reader reader;
	enum label_kind kind = unseal(HEADER_MAGIC, block, &reader);

	*header = (struct label_header){0};
	if (kind != LABEL_VALID)
		return kind;
	header->data_offset_bytes = get_extent(&reader);
	header->log_offset_bytes = get_extent(&reader);
	header->log_bytes = get_extent(&reader);
	header->created_s = bytes_get_u64(&reader);
	get_names(&reader, header->name, header->uuid);
	get_word(&reader, header->id, sizeof(header->id));
	get_word(&reader, header->hardware_id, sizeof(header->hardware_id));
	get_word(&reader, header->replaces, sizeof(header->replaces));
	if (!reader.failed && label_is_id(header->id) && !strchr(header->id, '/') &&
	    header->log_offset_bytes + header->log_bytes <= header->data_offset_bytes)
		return LABEL_VALID;
	*header = (struct label_header){0};
	return LABEL_DAMAGED;
}

enum label_kind label_header_decode(const uint8_t *blocks, struct label_header *header)
{
	enum label_kind first = decode_header(blocks, header);
	enum label_kind second;

	if (first == LABEL_VALID || first == LABEL_TOO_NEW)
		return first;
	second = decode_header(blocks + LABEL_BLOCK_BYTES, header);
	return second == LABEL_NONE ? first : second;
}

/* --- records --- */

static void put_disks(const struct label_record *record, struct bytes_buffer *fields)
{
	bytes_put_u32(fields, record->shape.devices_id);
	bytes_put_u8(fields, legs_pack_count(record->shape.count, record->shape.spares));
	bytes_put_u8(fields, record->shape.has_log);
	bytes_put_u64(fields, record->shape.size_sectors);
	bytes_put_u32(fields, record->shape.sector_bytes);
	bytes_put_u64(fields, record->set_generation);
	for (size_t i = 0; i < DISK_SET_FORMER_MAX; i++)
		bytes_put_u32(fields, record->former_ids[i]);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const struct label_member *member = &record->members[place];

		if (!(mirror_shape_places(&record->shape) & (1U << place)))
			continue;
		bytes_put_string(fields, member->id);
		bytes_put_u32(fields, member->node);
		bytes_put_u64(fields, member->generation);
		bytes_put_u32(fields, member->layout_id);
	}
}

static void put_sized(struct bytes_buffer *fields, const void *bytes, size_t size)
{
	bytes_put_u16(fields, (uint16_t)size);
	if (size)
		bytes_put_raw(fields, bytes, size);
}

void label_record_encode(const struct label_record *record, uint8_t *block)
{
	struct bytes_buffer fields = {0};
	struct bytes_buffer entry = {0};

	bytes_put_u64(&fields, record->generation);
	bytes_put_string(&fields, record->name);
	bytes_put_string(&fields, record->uuid);
	bytes_put_string(&fields, record->cluster);
	bytes_put_u32(&fields, record->region_size_sectors);
	put_disks(record, &fields);
	if (record->entry.epoch)
		legs_entry_encode(&record->entry, &entry);
	put_sized(&fields, entry.data, entry.size);
	bytes_free(&entry);
	bytes_put_u64(&fields, record->options_serial);
	put_sized(&fields, record->options, strlen(record->options));
	seal(RECORD_MAGIC, &fields, block);
}

static uint64_t get_counter(struct bytes_reader *reader)
{
	uint64_t counter = bytes_get_u64(reader);

	require(reader, counter < COUNTER_MAX);
	return counter;
}

static void get_member(struct bytes_reader *reader, struct label_record *record, uint8_t place)
{
	struct label_member *member = &record->members[place];

	get_word(reader, member->id, sizeof(member->id));
	member->node = bytes_get_u32(reader);
	member->generation = get_counter(reader);
	member->layout_id = bytes_get_u32(reader);
	require(reader, !*member->id || label_record_place_of(record, member->id) == place);
}

static void get_disks(struct bytes_reader *reader, struct label_record *record)
{
	struct mirror_shape *shape = &record->shape;

	shape->devices_id = bytes_get_u32(reader);
	require(reader, legs_unpack_count(bytes_get_u8(reader), &shape->count, &shape->spares));
	shape->has_log = bytes_get_u8(reader) != 0;
	shape->size_sectors = bytes_get_u64(reader);
	shape->sector_bytes = bytes_get_u32(reader);
	record->set_generation = get_counter(reader);
	require(reader, shape->devices_id && shape->size_sectors &&
				shape->size_sectors < UINT64_MAX / 1024);
	for (size_t i = 0; i < DISK_SET_FORMER_MAX; i++) {
		record->former_ids[i] = bytes_get_u32(reader);
		require(reader, record->former_ids[i] != shape->devices_id);
	}
	for (uint8_t place = 0; place < DISK_PLACES && !reader->failed; place++)
		if (mirror_shape_places(shape) & (1U << place))
			get_member(reader, record, place);
}

static void get_entry(struct bytes_reader *reader, struct label_record *record)
{
	struct legs_entry *entry = &record->entry;
	uint16_t size = bytes_get_u16(reader);
	const uint8_t *bytes = bytes_get_raw(reader, size);
	struct bytes_reader part;

	if (!size || reader->failed)
		return;
	bytes_reader_init(&part, bytes, size);
	legs_entry_decode(&part, entry);
	require(reader, !part.failed && entry->epoch && entry->epoch < COUNTER_MAX &&
				entry->configured_id == record->shape.devices_id &&
				entry->configured == record->shape.count &&
				entry->spares == record->shape.spares);
}

static void get_options(struct bytes_reader *reader, struct label_record *record)
{
	const uint8_t *bytes;
	uint16_t size;

	record->options_serial = get_counter(reader);
	size = bytes_get_u16(reader);
	bytes = bytes_get_raw(reader, size);
	require(reader, size < LABEL_OPTIONS_SIZE);
	if (reader->failed || !size)
		return;
	memcpy(record->options, bytes, size);
	require_printable(reader, record->options, ' ');
}

enum label_kind label_record_decode(const uint8_t *block, struct label_record *record)
{
	struct bytes_reader reader;
	enum label_kind kind = unseal(RECORD_MAGIC, block, &reader);

	*record = (struct label_record){0};
	if (kind != LABEL_VALID)
		return kind;
	record->generation = get_counter(&reader);
	get_names(&reader, record->name, record->uuid);
	bytes_get_string(&reader, record->cluster, sizeof(record->cluster));
	require_printable(&reader, record->cluster, ' ');
	record->region_size_sectors = bytes_get_u32(&reader);
	get_disks(&reader, record);
	get_entry(&reader, record);
	get_options(&reader, record);
	if (!reader.failed && record->generation && record->region_size_sectors)
		return LABEL_VALID;
	*record = (struct label_record){0};
	return LABEL_DAMAGED;
}

/* Each epoch has its own part of the ring, so that a node that only advances the generation cannot undo a change of legs. */
uint64_t label_record_offset(const struct label_record *record)
{
	if (PLANTED(NO_RING))
		return LABEL_RING_OFFSET;
	return LABEL_RING_OFFSET + (record->entry.epoch % RING_EPOCHS * LABEL_EPOCH_BLOCKS +
				    record->generation % LABEL_EPOCH_BLOCKS) *
					   LABEL_BLOCK_BYTES;
}

bool label_record_is_overtaken(const struct label_record *record, const uint8_t *block, int *result)
{
	struct label_record present;

	if (label_record_decode(block, &present) != LABEL_VALID ||
	    !label_record_is_newer(&present, record))
		return false;
	*result = present.generation >= record->generation ? 0 : -ESTALE;
	return true;
}

/* A damaged block of the ring may have had any record. One of the copy proves nothing. */
static void decode_ring(const uint8_t *ring, bool is_copy, struct label *label)
{
	uint64_t generation = 0;

	label->record = (struct label_record){0};
	for (size_t i = 0; i < LABEL_EPOCH_BLOCKS; i++)
		label->lacks_from[i] = 1;
	for (size_t i = 0; i < LABEL_RING_BLOCKS && label->kind == LABEL_VALID; i++) {
		struct label_record record;
		enum label_kind kind = label_record_decode(ring + i * LABEL_BLOCK_BYTES, &record);
		uint64_t *lacks_from = &label->lacks_from[i % LABEL_EPOCH_BLOCKS];

		/* It may be the newest. */
		if (kind == LABEL_TOO_NEW)
			label->kind = kind;
		if (kind == LABEL_NONE)
			continue;
		if (kind != LABEL_VALID || strcmp(record.uuid, label->header.uuid) != 0) {
			if (!is_copy)
				*lacks_from = 0;
			continue;
		}
		if (*lacks_from && record.generation >= *lacks_from)
			*lacks_from = record.generation + 1;
		if (label_record_is_newer(&record, &label->record))
			label->record = record;
		if (record.generation > generation)
			generation = record.generation;
	}
	label->record.generation = generation;
}

/* The two headers may differ in their hardware_id, which is changed in one after the other. */
static bool is_same_header(const struct label_header *one, const struct label_header *other)
{
	return strcmp(one->id, other->id) == 0 && strcmp(one->uuid, other->uuid) == 0 &&
	       strcmp(one->name, other->name) == 0 && strcmp(one->replaces, other->replaces) == 0 &&
	       one->log_offset_bytes == other->log_offset_bytes &&
	       one->log_bytes == other->log_bytes &&
	       one->data_offset_bytes == other->data_offset_bytes;
}

static bool is_intact(const uint8_t *bytes, const struct label_header *header)
{
	const size_t end = LABEL_HEADER_OFFSET + (size_t)LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES;
	struct label_header copy;

	for (size_t at = LABEL_HEADER_OFFSET; at < end; at += LABEL_BLOCK_BYTES)
		if (decode_header(bytes + at, &copy) != LABEL_VALID ||
		    !is_same_header(&copy, header))
			return false;
	return bytes_are_zero(bytes, LABEL_HEADER_OFFSET) &&
	       bytes_are_zero(bytes + end, LABEL_RING_OFFSET - end);
}

/* Without a header, any record of the ring tells which mirror the disk is from. */
static void salvage_record(const uint8_t *ring, struct label *label)
{
	for (size_t i = 0; i < LABEL_RING_BLOCKS; i++) {
		struct label_record record;

		if (label_record_decode(ring + i * LABEL_BLOCK_BYTES, &record) != LABEL_VALID ||
		    !label_record_is_newer(&record, &label->record))
			continue;
		label->kind = LABEL_DAMAGED;
		label->record = record;
		memcpy(label->header.name, record.name, sizeof(record.name));
		memcpy(label->header.uuid, record.uuid, sizeof(record.uuid));
	}
}

void label_decode(const uint8_t *bytes, struct label *label)
{
	label->kind = label_header_decode(bytes + LABEL_HEADER_OFFSET, &label->header);
	label->is_overwritten = label->kind == LABEL_VALID && !is_intact(bytes, &label->header);
	label->has_blank_log = label->has_damaged_log = false;
	decode_ring(bytes + LABEL_RING_OFFSET, false, label);
	if (label->kind == LABEL_NONE || label->kind == LABEL_DAMAGED)
		salvage_record(bytes + LABEL_RING_OFFSET, label);
}

void label_add_backup(const uint8_t *bytes, const uint8_t *backup, struct label *label)
{
	struct label_header header;

	if (label->kind != LABEL_DAMAGED || decode_header(backup, &header) != LABEL_VALID ||
	    strcmp(header.uuid, label->record.uuid) != 0)
		return;
	*label = (struct label){.kind = LABEL_VALID, .header = header, .is_overwritten = true};
	decode_ring(bytes + LABEL_RING_OFFSET, false, label);
}

void label_add_log(const uint8_t *block, struct label *label)
{
	struct disklog_header log;

	disklog_header_decode(block, &log);
	/* A header that still names this mirror has decayed. Another program would have replaced all of it. */
	if (disklog_header_kind(&log) != DISKLOG_NEW ||
	    log.owner == disklog_owner(label->header.uuid)) {
		label->has_damaged_log = disklog_copy_is_damaged(block, label->header.uuid);
		return;
	}
	label->has_blank_log = true;
	/* The header has one sector. A power failure may tear the first write of a log behind it. */
	label->is_overwritten |= !bytes_are_zero(block, 512);
}

bool label_has_magic(const uint8_t *block)
{
	return memcmp(block, HEADER_MAGIC, MAGIC_BYTES) == 0 ||
	       memcmp(block, RECORD_MAGIC, MAGIC_BYTES) == 0;
}

bool label_add_copy(const uint8_t *copy, struct label *label)
{
	struct label other = {.kind = label->kind, .header = label->header};
	uint64_t generation = label->record.generation;
	bool is_older;

	decode_ring(copy, true, &other);
	label->kind = other.kind;
	if (label->kind != LABEL_VALID)
		return true;
	for (size_t i = 0; i < LABEL_EPOCH_BLOCKS; i++)
		if (label->lacks_from[i] && other.lacks_from[i] > label->lacks_from[i])
			label->lacks_from[i] = other.lacks_from[i];
	is_older = label_record_is_newer(&label->record, &other.record);
	if (label_record_is_newer(&other.record, &label->record))
		label->record = other.record;
	label->record.generation =
		generation > other.record.generation ? generation : other.record.generation;
	return !is_older && other.record.generation && other.record.generation >= generation;
}

bool label_has_had(const struct label *label, uint64_t generation)
{
	uint64_t lacks_from = label->lacks_from[generation % LABEL_EPOCH_BLOCKS];

	return generation <= label->record.generation &&
	       (!lacks_from || generation < lacks_from || PLANTED(NO_RING));
}

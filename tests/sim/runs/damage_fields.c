/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The offsets are those of docs/formats.md and of the headers in common/. The backup of the label's header is not simulated. */
#include "tests/sim/runs/damage_fields.h"

#include <stdio.h>
#include <string.h>

#include "common/disklog.h"
#include "common/diskmap.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"

#define BLOCK_BYTES 4096
#define SEAL_AT     208
#define SLOT_NODE   2 /* the stories let this one write from its slot */

/* Each field follows the one before it, unless it has an offset. A list ends with a field without a name. */
struct damage_field {
	const char *name;
	size_t size; /* in bytes, or one of the two values below */
	size_t offset;
	bool is_believed; /* with a right checksum, a reader cannot tell another value from the truth */
};
#define STRING    1001 /* a byte with the length, and the text, whose first character is changed */
#define THIRD_LEG 1002 /* the four fields of a leg that not all stories have */

#define FIELD(text, bytes)                      \
	{                                       \
		.name = (text), .size = (bytes) \
	}
#define FIELD_AT(text, bytes, at)                               \
	{                                                       \
		.name = (text), .size = (bytes), .offset = (at) \
	}
#define BELIEVED(text, bytes)                                        \
	{                                                            \
		.name = (text), .size = (bytes), .is_believed = true \
	}

enum checksum {
	CHECKSUM_LEFT,    /* it no longer fits */
	CHECKSUM_NONE,    /* the structure has none, or does not depend on it alone */
	CHECKSUM_REMOVED, /* on all legs, as version 1.0 has written the log */
	CHECKSUM_RENEWED,
};

struct damage_structure {
	const char *name;
	uint8_t *(*find)(struct mirror *mirror, uint32_t leg);
	const struct damage_field *fields;
	enum checksum checksum;
};

/* --- the fields --- */

static const struct damage_field header_fields[] = {
	FIELD("magic", 8),
	FIELD("checksum", 8),
	FIELD("features", 4),
	FIELD("data offset", 8),
	FIELD("log offset", 8),
	FIELD("log size", 8),
	FIELD("creation time", 8),
	FIELD("name", STRING),
	FIELD("UUID", STRING),
	FIELD("identity", STRING),
	FIELD("WWID", STRING),
	FIELD("replaced disk", STRING),
	FIELD_AT("padding", 1, 4095),
	{0},
};

static const struct damage_field record_fields[] = {
	FIELD("magic", 8),
	FIELD("checksum", 8),
	FIELD("features", 4),
	FIELD("generation", 8),
	FIELD("name", STRING),
	FIELD("UUID", STRING),
	FIELD("cluster", STRING),
	FIELD("region size", 4),
	FIELD("device-set number", 4),
	FIELD("count of disks", 1),
	FIELD("has a log", 1),
	FIELD("size", 8),
	FIELD("sector size", 4),
	FIELD("generation of the disk set", 8),
	FIELD("former number", 4),
	FIELD("other former numbers", 60),
	BELIEVED("identity of leg 1", STRING),
	FIELD("node of leg 1", 4),
	FIELD("generation of leg 1", 8),
	FIELD("layout of leg 1", 4),
	BELIEVED("identity of leg 2", STRING),
	FIELD("node of leg 2", 4),
	FIELD("generation of leg 2", 8),
	FIELD("layout of leg 2", 4),
	BELIEVED("entry of leg 3", THIRD_LEG),
	BELIEVED("identity of the log", STRING),
	FIELD("node, generation and layout of the log", 16),
	FIELD("size of the legs in use", 2),
	FIELD("their device-set number", 4),
	FIELD("their count of disks", 1),
	FIELD("epoch", 8),
	FIELD("layout number", 4),
	FIELD("count of complete legs", 1),
	FIELD("log is in memory", 1),
	FIELD("places in use", STRING),
	FIELD("previous layout number", 4),
	FIELD("log is old", 1),
	FIELD("returning", 1),
	FIELD("count of returns", 1),
	FIELD("offline legs", 2),
	FIELD("legs to return", 2),
	FIELD("only the first leg is valid", 1),
	FIELD("count of regions", 8),
	FIELD("serial number of the options", 8),
	FIELD("size of the options", 2),
	FIELD("options", 1),
	FIELD_AT("padding", 1, 4095),
	{0},
};

static const struct damage_field log_fields[] = {
	FIELD("magic", 4),
	FIELD("version", 4),
	FIELD("count of regions", 8),
	FIELD("magic of the device-set number", 4),
	FIELD("device-set number", 4),
	FIELD("owner", 4),
	FIELD("region size", 4),
	FIELD("magic of the slots", 4),
	FIELD("offset of the slots", 8),
	FIELD("epoch of the slots", 8),
	FIELD("count of regions beside the slots", 8),
	FIELD("shows missed regions", 1),
	FIELD_AT("size of the record", 4, 64),
	FIELD("checksum of the record", 8),
	FIELD("record", 8),
	FIELD_AT("checksum", 8, SEAL_AT),
	FIELD_AT("checksum of the nodes", 8, 224),
	FIELD("lineage", 8),
	FIELD("ring", 8),
	FIELD("count of nodes", 4),
	FIELD("first node", 4),
	{0},
};

static const struct damage_field version_fields[] = {
	FIELD_AT("version", 4, 4), FIELD_AT("owner", 4, 24), {0}};

static const struct damage_field bitmap_fields[] = {
	FIELD_AT("stamp of the write map", 8, 512),
	FIELD_AT("bits of idle regions", 4, DISKLOG_BITMAP_OFFSET),
	FIELD("bits of written regions", 2),
	{0},
};

static const struct damage_field slot_fields[] = {
	FIELD("checksum", 8), FIELD("epoch", 8), FIELD("count", 4), FIELD("first region", 4), {0},
};

static const struct damage_field backup_fields[] = {
	FIELD("magic", 8),
	FIELD("checksum", 8),
	FIELD("owner", 4),
	FIELD("serial number", 8),
	FIELD("count of regions", 8),
	FIELD("epoch of the slots", 8),
	FIELD("count of writers", 4),
	FIELD("first writer", 4),
	FIELD_AT("keeps the map", 1, 511),
	FIELD("bits", 8),
	{0},
};

static const struct damage_field zeroed_fields[] = {
	FIELD("magic", 8),        FIELD("checksum", 8), FIELD("owner", 4),
	FIELD("first sector", 8), FIELD("end", 8),      {0},
};

static const struct damage_field map_fields[] = {
	FIELD("magic", 8),       FIELD("checksum", 8),
	FIELD("owner", 4),       FIELD("count of regions", 8),
	FIELD_AT("bits", 8, 64), {0},
};

/* --- the structures --- */

static uint8_t *find_header(struct mirror *mirror, uint32_t leg)
{
	return mirror->labels->areas[leg].bytes + LABEL_HEADER_OFFSET;
}

static uint8_t *find_second_header(struct mirror *mirror, uint32_t leg)
{
	return find_header(mirror, leg) + LABEL_BLOCK_BYTES;
}

static uint8_t *find_record(struct mirror *mirror, uint32_t leg)
{
	const struct label_area *area = &mirror->labels->areas[leg];

	return area->bytes + label_record_offset(&area->label.record);
}

static uint8_t *find_record_copy(struct mirror *mirror, uint32_t leg)
{
	return find_record(mirror, leg) + LABEL_RING_BYTES;
}

static uint8_t *find_log(struct mirror *mirror, uint32_t leg)
{
	return mirror->logs[leg]->bytes;
}

static uint8_t *find_slot(struct mirror *mirror, uint32_t leg, unsigned int turn)
{
	const struct disk *log = mirror->logs[leg];

	return log->has_slots ? log->bytes + diskslots_block_offset(&log->slots, SLOT_NODE, turn)
			      : NULL;
}

static uint8_t *find_first_slot(struct mirror *mirror, uint32_t leg)
{
	return find_slot(mirror, leg, 0);
}

static uint8_t *find_second_slot(struct mirror *mirror, uint32_t leg)
{
	return find_slot(mirror, leg, 1);
}

static uint8_t *find_backup(struct mirror *mirror, uint32_t leg)
{
	uint8_t *blocks = mirror->logs[leg]->bytes + DISK_BYTES;

	for (size_t at = 0; at < (size_t)DISKBACKUP_BYTES; at += BLOCK_BYTES)
		if (!bytes_are_zero(blocks + at, BLOCK_BYTES))
			return blocks + at;
	check_fail(mirror->world, "the story has left no backup of the bitmap");
	return NULL;
}

static uint8_t *find_zeroed(struct mirror *mirror, uint32_t leg)
{
	if (diskmap_has_stamp(mirror->logs[leg]->bytes))
		return disk_map(mirror->logs[leg]);
	check_fail(mirror->world, "the story has left no write map");
	return NULL;
}

static uint8_t *find_map(struct mirror *mirror, uint32_t leg)
{
	uint8_t *map = find_zeroed(mirror, leg);

	return map ? map + DISKMAP_BLOCK_BYTES : NULL;
}

static const struct damage_structure structures[] = {
	{"first header", find_header, header_fields, CHECKSUM_LEFT},
	{"first header", find_header, header_fields, CHECKSUM_RENEWED},
	{"second header", find_second_header, header_fields, CHECKSUM_LEFT},
	{"newest record", find_record, record_fields, CHECKSUM_LEFT},
	{"newest record", find_record, record_fields, CHECKSUM_RENEWED},
	{"copy of the newest record", find_record_copy, record_fields, CHECKSUM_LEFT},
	{"log's header", find_log, log_fields, CHECKSUM_LEFT},
	{"log's header", find_log, log_fields, CHECKSUM_REMOVED},
	{"log's header", find_log, version_fields, CHECKSUM_RENEWED},
	{"log", find_log, bitmap_fields, CHECKSUM_NONE},
	{"slot's first block", find_first_slot, slot_fields, CHECKSUM_LEFT},
	{"slot's second block", find_second_slot, slot_fields, CHECKSUM_LEFT},
	{"backup of the bitmap", find_backup, backup_fields, CHECKSUM_NONE},
	{"write map's first block", find_zeroed, zeroed_fields, CHECKSUM_LEFT},
	{"write map's block of node 1", find_map, map_fields, CHECKSUM_LEFT},
};

/* --- going through them --- */

bool damage_next(struct damage *damage)
{
	size_t index = damage->count++;

	for (size_t i = 0; i < sizeof(structures) / sizeof(structures[0]); i++) {
		size_t changes = structures[i].checksum == CHECKSUM_LEFT ? 1 : CHANGES;

		damage->structure = &structures[i];
		for (damage->field = structures[i].fields; damage->field->name; damage->field++) {
			if (structures[i].checksum == CHECKSUM_RENEWED &&
			    damage->field->is_believed)
				continue;
			if (index < changes) {
				damage->change = (damage->count + damage->turn) % CHANGES;
				return true;
			}
			index -= changes;
		}
	}
	return false;
}

bool damage_is_of_label(const struct damage *damage)
{
	return damage->structure->fields == header_fields ||
	       damage->structure->fields == record_fields;
}

void damage_describe(const struct damage *damage, char name[DAMAGE_NAME_SIZE])
{
	static const char *const changes[] = {"has a flipped bit", "is zero", "is all ones",
					      "is higher"};
	static const char *const checksums[] = {
		[CHECKSUM_LEFT] = "",
		[CHECKSUM_NONE] = "",
		[CHECKSUM_REMOVED] = " (without a checksum)",
		[CHECKSUM_RENEWED] = " (with a right checksum)",
	};

	snprintf(name, DAMAGE_NAME_SIZE, "leg %u, %s%s: \"%s\" %s", damage->leg + 1,
		 damage->structure->name, checksums[damage->structure->checksum],
		 damage->field->name, changes[damage->change]);
}

/* --- changing one --- */

/* Of an empty string, the length is changed. */
static uint8_t *locate(uint8_t *block, const struct damage *damage, uint32_t legs, size_t *size)
{
	size_t at = 0;

	for (const struct damage_field *field = damage->structure->fields;; field++) {
		bool has_length = field->size == STRING || field->size == THIRD_LEG;

		at = field->offset ? field->offset : at;
		*size = has_length ? 1 : field->size;
		if (field == damage->field)
			return block + at + (has_length && block[at] ? 1 : 0);
		if (field->size != THIRD_LEG)
			at += has_length ? 1U + block[at] : field->size;
		else if (legs > 2)
			at += 1U + block[at] + 16;
	}
}

static void change(uint8_t *bytes, size_t size, const struct damage *damage)
{
	if (damage->change == CHANGE_FLIP)
		bytes[0] ^= 4;
	else if (damage->change != CHANGE_HIGHER)
		memset(bytes, damage->change == CHANGE_ONES ? 0xff : 0, size);
	else if (strstr(damage->field->name, "offset") || strstr(damage->field->name, "log size"))
		bytes[2] += 0x10; /* a MiB, because other values are refused at once */
	else
		for (size_t i = 0; i < size && ++bytes[i] == 0; i++) {
		}
}

bool damage_apply(struct mirror *mirror, const struct damage *damage)
{
	const struct damage_structure *structure = damage->structure;
	struct label_area *area = &mirror->labels->areas[damage->leg];
	uint8_t *block = structure->find(mirror, damage->leg);
	uint8_t before[BLOCK_BYTES];
	uint8_t *bytes;
	size_t size;

	if (!block)
		return false;
	if (structure->checksum == CHECKSUM_REMOVED)
		for (uint32_t leg = 0; leg < mirror->definition->count; leg++)
			memset(find_log(mirror, leg) + SEAL_AT, 0, 8);
	memcpy(before, block, sizeof(before));
	bytes = locate(block, damage, mirror->definition->count, &size);
	change(bytes, size, damage);
	if (structure->checksum == CHECKSUM_RENEWED && structure->find == find_log)
		disklog_seal(block);
	else if (structure->checksum == CHECKSUM_RENEWED)
		bytes_store(block + 8, bytes_hash(BYTES_HASH_START, block + 16, BLOCK_BYTES - 16),
			    8);
	label_decode(area->bytes, &area->label);
	(void)label_add_copy(area->bytes + LABEL_BYTES, &area->label);
	return memcmp(before, block, sizeof(before)) != 0;
}

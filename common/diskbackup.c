/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/diskbackup.h"

#include <assert.h>
#include <string.h>

#include "common/bytes.h"
#include "common/disklog.h"
#include "common/logargs.h"
#include "common/regionset.h"

#define MAGIC        UINT64_C(0x4b414264676f6c63) /* "clogdBAK" */
#define HASHED_FROM  16U
#define WRITERS_AT   48U
#define KEEPS_MAP_AT 511U
#define BITS_AT      512U /* what comes before is written whole or not at all */
#define BITS         (UINT64_C(8) * (DISKBACKUP_BLOCK_BYTES - BITS_AT))

static_assert(WRITERS_AT + 4 * DISKBACKUP_WRITERS_MAX <= KEEPS_MAP_AT, "the head is one sector");

uint64_t diskbackup_offset(uint64_t device_bytes, uint64_t region_count,
			   uint32_t region_size_sectors)
{
	uint64_t slots = diskslots_offset(device_bytes, region_count, region_size_sectors);
	uint64_t behind = slots + DISKSLOTS_BYTES;

	if (slots >= disklog_size_bytes(region_count, DISKBACKUP_BLOCK_BYTES) + DISKBACKUP_BYTES)
		return slots - DISKBACKUP_BYTES;
	return slots && behind + DISKBACKUP_BYTES <= device_bytes ? behind : 0;
}

/* 0: there is no higher ID. */
static uint32_t next_node(uint32_t after, const uint32_t *nodes, size_t count)
{
	uint32_t next = 0;

	for (size_t i = 0; i < count; i++)
		if (nodes[i] > after && (!next || nodes[i] < next))
			next = nodes[i];
	return next;
}

int diskbackup_block_of(uint32_t node, const uint32_t *nodes, size_t count)
{
	bool is_taken[DISKBACKUP_NODES] = {false};
	uint32_t other = 0;

	if (node <= DISKBACKUP_NODES)
		return (int)node - 1;
	for (size_t i = 0; i < DISKBACKUP_NODES && (other = next_node(other, nodes, count)); i++) {
		uint32_t block = (other - 1) % DISKBACKUP_NODES;

		while (is_taken[block])
			block = (block + 1) % DISKBACKUP_NODES;
		if (other == node)
			return (int)block;
		is_taken[block] = true;
	}
	return -1;
}

static uint64_t regions_per_bit(const struct diskbackup *backup)
{
	return (backup->region_count + BITS - 1) / BITS;
}

static uint64_t hash_of(const uint8_t *block)
{
	return bytes_hash(BYTES_HASH_START, block + HASHED_FROM,
			  DISKBACKUP_BLOCK_BYTES - HASHED_FROM);
}

/* --- writing --- */

/* Returns the first region of the next bit. */
static uint64_t set_bit_of(const struct diskbackup *backup, uint64_t region, uint8_t *block)
{
	uint64_t bit = region / regions_per_bit(backup);

	block[BITS_AT + bit / 8] |= (uint8_t)(1U << (bit % 8));
	return (bit + 1) * regions_per_bit(backup);
}

uint64_t diskbackup_encode(const struct diskbackup *backup, uint32_t owner,
			   const struct regionset *const *sets, size_t set_count,
			   uint64_t dirty_from, uint8_t *block)
{
	uint64_t hash;

	assert(backup->serial && backup->writer_count <= DISKBACKUP_WRITERS_MAX);
	memset(block, 0, DISKBACKUP_BLOCK_BYTES);
	bytes_store(block, MAGIC, 8);
	bytes_store(block + HASHED_FROM, owner, 4);
	bytes_store(block + HASHED_FROM + 4, backup->serial, 8);
	bytes_store(block + HASHED_FROM + 12, backup->region_count, 8);
	bytes_store(block + HASHED_FROM + 20, backup->slots_epoch, 8);
	bytes_store(block + HASHED_FROM + 28, backup->writer_count, 4);
	for (size_t i = 0; i < backup->writer_count; i++)
		bytes_store(block + WRITERS_AT + 4 * i, backup->writers[i], 4);
	block[KEEPS_MAP_AT] = 1;
	for (size_t i = 0; i < set_count; i++)
		for (uint64_t region = regionset_next(sets[i], 0); region < backup->region_count;)
			region = regionset_next(sets[i], set_bit_of(backup, region, block));
	for (uint64_t region = dirty_from; region < backup->region_count;)
		region = set_bit_of(backup, region, block);
	hash = hash_of(block);
	bytes_store(block + 8, hash, 8);
	return hash;
}

/* --- reading --- */

struct stored {
	struct diskbackup backup;
	const uint8_t *bits; /* NULL: the block is torn */
	bool keeps_map;
};

/* Its serial number is 0 if it is no backup of this log. */
static struct stored decode(const uint8_t *block, uint32_t owner)
{
	struct stored stored = {0};
	struct diskbackup *backup = &stored.backup;
	struct bytes_reader reader;
	uint64_t hash;

	bytes_reader_init(&reader, block, BITS_AT);
	if (bytes_get_u64(&reader) != MAGIC)
		return stored;
	hash = bytes_get_u64(&reader);
	if (bytes_get_u32(&reader) != owner)
		return stored;
	backup->serial = bytes_get_u64(&reader);
	backup->region_count = bytes_get_u64(&reader);
	backup->slots_epoch = bytes_get_u64(&reader);
	backup->writer_count = bytes_get_u32(&reader);
	if (backup->serial > INT64_MAX || backup->region_count > LOGARGS_REGIONS_MAX ||
	    backup->writer_count > DISKBACKUP_WRITERS_MAX)
		return (struct stored){0};
	for (size_t i = 0; i < backup->writer_count; i++)
		backup->writers[i] = bytes_get_u32(&reader);
	stored.keeps_map = block[KEEPS_MAP_AT] == 1;
	if (hash == hash_of(block))
		stored.bits = block + BITS_AT;
	return stored;
}

/* Returns how many count and are not void. */
static size_t find_newest(const uint8_t *bytes, uint32_t owner, uint64_t *serial,
			  struct stored newest[DISKBACKUP_NODES])
{
	size_t count = 0;

	*serial = 0;
	for (size_t i = 0; i < DISKBACKUP_NODES; i++) {
		struct stored stored = decode(bytes + i * DISKBACKUP_BLOCK_BYTES, owner);

		if (stored.backup.serial > *serial) {
			*serial = stored.backup.serial;
			count = 0;
		}
		if (*serial && stored.backup.serial == *serial && stored.backup.region_count)
			newest[count++] = stored;
	}
	return count;
}

static void add_writer(struct diskbackup *backup, uint32_t node)
{
	for (size_t i = 0; i < backup->writer_count; i++)
		if (backup->writers[i] == node)
			return;
	if (backup->writer_count < DISKBACKUP_WRITERS_MAX)
		backup->writers[backup->writer_count++] = node;
}

struct diskbackup diskbackup_newest(const uint8_t *bytes, uint32_t owner)
{
	struct stored newest[DISKBACKUP_NODES];
	struct diskbackup merged = {0};
	size_t count = find_newest(bytes, owner, &merged.serial, newest);

	for (size_t i = 0; i < count; i++) {
		const struct diskbackup *backup = &newest[i].backup;

		merged.region_count = backup->region_count;
		for (size_t j = 0; j < backup->writer_count; j++)
			add_writer(&merged, backup->writers[j]);
	}
	return merged;
}

bool diskbackup_is_of_older_daemon(const uint8_t *bytes, uint32_t owner)
{
	struct stored newest[DISKBACKUP_NODES];
	uint64_t serial;
	size_t count = find_newest(bytes, owner, &serial, newest);

	for (size_t i = 0; i < count; i++)
		if (!newest[i].keeps_map)
			return true;
	return false;
}

/* What a smaller log says nothing of is dirty: an old header may still have the count from before it shrank. */
static void collect(const struct stored *stored, uint64_t region_count, struct regionset *into)
{
	uint64_t width = regions_per_bit(&stored->backup);

	for (uint64_t bit = 0; bit < BITS && bit * width < region_count; bit++)
		if (stored->bits[bit / 8] & (1U << (bit % 8)))
			regionset_add_range(into, bit * width,
					    (bit + 1) * width < region_count ? (bit + 1) * width
									     : region_count);
	if (stored->backup.region_count < region_count)
		regionset_add_range(into, stored->backup.region_count, region_count);
}

void diskbackup_collect(const uint8_t *bytes, uint32_t owner, uint64_t slots_epoch,
			uint64_t region_count, struct regionset *into)
{
	struct stored newest[DISKBACKUP_NODES];
	uint64_t serial;
	size_t count = find_newest(bytes, owner, &serial, newest);

	for (size_t i = 0; i < count; i++) {
		uint64_t epoch = newest[i].backup.slots_epoch;

		if (!newest[i].bits || (epoch && epoch != slots_epoch))
			regionset_add_range(into, 0, region_count);
		else
			collect(&newest[i], region_count, into);
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A log device's header, the arithmetic on what stands in it, its slots and its backups. */
#include <assert.h>
#include <string.h>

#include "common/bytes.h"
#include "common/diskbackup.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/diskslots.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "tests/fuzz/fuzz.h"

static void check_block(uint64_t block, uint32_t block_bytes, uint64_t region_count)
{
	uint64_t first, end;

	disklog_block_regions(block, block_bytes, region_count, &first, &end);
	assert(first <= end && end <= region_count);
	if (first == end || end > UINT32_MAX)
		return;
	assert(end - first <= block_bytes * 8ULL);
	assert(disklog_block_of_region((uint32_t)first, block_bytes) == block);
	assert(disklog_block_of_region((uint32_t)(end - 1), block_bytes) == block);
	assert(disklog_bit_in_block((uint32_t)first, block_bytes) + (end - first) <=
	       block_bytes * 8ULL);
	assert((block + 1) * block_bytes <= disklog_size_bytes(region_count, block_bytes));
}

/* The same bytes as a header, and as the beginning of a slot. */
static void check_slots(const uint8_t *data, size_t size)
{
	static uint8_t bytes[2 * DISKSLOTS_BLOCK_BYTES];
	struct regionset *regions = regionset_new();
	struct diskslots slots = {0};
	struct bytes_reader reader;
	uint64_t count;

	memset(bytes, 0, sizeof(bytes));
	memcpy(bytes, data, size < sizeof(bytes) ? size : sizeof(bytes));
	if (diskslots_header_decode(bytes, &slots, &count) &&
	    diskslots_are_within(&slots, UINT64_MAX))
		assert(diskslots_regions_before(&slots) > 0 &&
		       diskslots_block_offset(&slots, DISKSLOTS_NODES, 1) > slots.offset_bytes);
	bytes_reader_init(&reader, bytes + 8, 8);
	diskslots_collect(bytes, bytes_get_u64(&reader), 1, regions);
	assert(regionset_count(regions) <= 2 * (uint64_t)DISKSLOTS_REGIONS_MAX);
	regionset_free(regions);
}

/* As what follows the magic number, the hash and the owner of a backup. */
static void check_backup(const uint8_t *data, size_t size)
{
	static uint8_t bytes[DISKBACKUP_BYTES];
	const size_t kept = 20, room = DISKBACKUP_BLOCK_BYTES - kept;
	struct regionset *regions = regionset_new();

	diskbackup_encode(&(struct diskbackup){.serial = 1}, 1, NULL, 0, UINT64_MAX, bytes);
	memcpy(bytes + kept, data, size < room ? size : room);
	bytes_store(bytes + 8,
		    bytes_hash(BYTES_HASH_START, bytes + 16, DISKBACKUP_BLOCK_BYTES - 16), 8);
	assert(diskbackup_newest(bytes, 1).writer_count <= DISKBACKUP_WRITERS_MAX);
	diskbackup_collect(bytes, 1, 0, 100000, regions);
	assert(regionset_next(regions, 100000) == REGION_NONE);
	regionset_free(regions);
}

/* As what follows the magic number, the hash and the owner of a write map's first block, and then of a node's. */
static void check_map(const uint8_t *data, size_t size)
{
	static uint8_t bytes[DISKMAP_BYTES];
	const struct logargs table = {
		.length_sectors = 800001, .region_size_sectors = 8, .region_count = 100001};
	const size_t kept = 20, room = DISKMAP_BLOCK_BYTES - kept;
	struct regionset *unwritten;

	diskmap_format(1, (struct diskmap_zeroed){0}, bytes);
	memcpy(bytes + kept, data, 16);
	memcpy(bytes + DISKMAP_BLOCK_BYTES + kept, data + 16, size - 16 < room ? size - 16 : room);
	for (uint8_t *block = bytes; block <= bytes + DISKMAP_BLOCK_BYTES;
	     block += DISKMAP_BLOCK_BYTES)
		bytes_store(block + 8,
			    bytes_hash(BYTES_HASH_START, block + 16, DISKMAP_BLOCK_BYTES - 16), 8);
	unwritten = diskmap_decode(bytes, 1, &table);
	assert(!unwritten || regionset_next(unwritten, table.region_count) == REGION_NONE);
	regionset_free(unwritten);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t bytes[DISKLOG_HEADER_BYTES];
	struct disklog_header header, again;
	struct bytes_reader reader;
	uint32_t block_bytes;

	if (size < DISKLOG_HEADER_BYTES)
		return 0;
	check_slots(data, size);
	check_backup(data, size);
	check_map(data, size);
	disklog_header_decode(data, &header);
	disklog_header_encode(&header, bytes);
	disklog_header_decode(bytes, &again);
	assert(again.magic == header.magic && again.version == header.version &&
	       again.region_count == header.region_count && again.devices_id == header.devices_id &&
	       (!header.devices_id || again.owner == header.owner));
	assert(disklog_header_kind(&header) != DISKLOG_NEW || header.magic != DISKLOG_MAGIC);

	bytes_reader_init(&reader, data + DISKLOG_HEADER_BYTES, size - DISKLOG_HEADER_BYTES);
	block_bytes = 512U << bytes_get_u8(&reader) % 4;
	check_block(bytes_get_u64(&reader), block_bytes, header.region_count);
	check_block(bytes_get_u32(&reader), block_bytes, bytes_get_u32(&reader));
	return 0;
}

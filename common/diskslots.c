/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/diskslots.h"

#include <assert.h>
#include <string.h>

#include "common/bytes.h"
#include "common/disklog.h"
#include "common/regionset.h"

#define COUNT_OFFSET 8U          /* of the regions, in the kernel's header */
#define SLOTS_MAGIC  0x746c7363U /* "cslt" */
#define HASH_BYTES   8U
#define HEAD_BYTES   20U /* of a block */
/* The slots end at the next multiple of this, which leaves the bitmap room to grow. */
#define END_BYTES (UINT64_C(1) << 20)

static_assert(HEAD_BYTES + 4 * DISKSLOTS_REGIONS_MAX == DISKSLOTS_BLOCK_BYTES, "a block is full");

uint32_t diskslots_bit(uint32_t node)
{
	return node >= 1 && node <= DISKSLOTS_NODES ? UINT32_C(1) << (node - 1) : 0;
}

uint64_t diskslots_offset(uint64_t device_bytes, uint64_t region_count,
			  uint32_t region_size_sectors)
{
	uint64_t needed = disklog_size_bytes(region_count, DISKSLOTS_BLOCK_BYTES) + DISKSLOTS_BYTES;
	uint64_t end = (needed + END_BYTES - 1) / END_BYTES * END_BYTES;

	/* The last region may be short. */
	if (!region_size_sectors || device_bytes < needed ||
	    device_bytes / 512 / region_size_sectors >= region_count - 1)
		return 0;
	if (end > device_bytes)
		end = device_bytes - device_bytes % DISKSLOTS_BLOCK_BYTES;
	return end - DISKSLOTS_BYTES;
}

bool diskslots_are_within(const struct diskslots *slots, uint64_t device_bytes)
{
	return slots->offset_bytes > 0 && slots->offset_bytes % DISKSLOTS_BLOCK_BYTES == 0 &&
	       device_bytes >= DISKSLOTS_BYTES &&
	       slots->offset_bytes <= device_bytes - DISKSLOTS_BYTES;
}

uint64_t diskslots_regions_before(const struct diskslots *slots)
{
	uint64_t bytes = slots->offset_bytes - DISKLOG_BITMAP_OFFSET;

	assert(slots->offset_bytes >= DISKSLOTS_BLOCK_BYTES);
	return bytes < UINT64_MAX / 8 ? bytes * 8 : UINT64_MAX;
}

void diskslots_header_encode(const struct diskslots *slots, uint8_t *header)
{
	uint8_t *at = header + DISKLOG_HEADER_BYTES;

	bytes_store(at, SLOTS_MAGIC, 4);
	bytes_store(at + 4, slots->offset_bytes, 8);
	bytes_store(at + 12, slots->epoch, 8);
	memcpy(at + 20, header + COUNT_OFFSET, 8);
	memset(header + COUNT_OFFSET, 0, 8);
}

bool diskslots_header_decode(const uint8_t *header, struct diskslots *slots, uint64_t *region_count)
{
	struct disklog_header plain;
	struct bytes_reader reader;

	disklog_header_decode(header, &plain);
	bytes_reader_init(&reader, header + DISKLOG_HEADER_BYTES, 28);
	/* The kernel's own log writes its count of regions, and leaves the other bytes as they are. */
	if (plain.region_count != 0 || bytes_get_u32(&reader) != SLOTS_MAGIC)
		return false;
	slots->offset_bytes = bytes_get_u64(&reader);
	slots->epoch = bytes_get_u64(&reader);
	*region_count = bytes_get_u64(&reader);
	return true;
}

static size_t block_start(uint32_t node, unsigned int turn)
{
	assert(diskslots_bit(node) && turn < 2);
	return (2 * ((size_t)node - 1) + turn) * DISKSLOTS_BLOCK_BYTES;
}

uint64_t diskslots_block_offset(const struct diskslots *slots, uint32_t node, unsigned int turn)
{
	return slots->offset_bytes + block_start(node, turn);
}

static uint64_t block_hash(const uint8_t *block, uint32_t count)
{
	return bytes_hash(BYTES_HASH_START, block + HASH_BYTES,
			  HEAD_BYTES - HASH_BYTES + 4 * (size_t)count);
}

void diskslots_block_encode(uint64_t epoch, const struct regionset *regions, uint8_t *block)
{
	uint32_t list[DISKSLOTS_REGIONS_MAX];
	uint32_t count = regionset_list(regions, 0, list, DISKSLOTS_REGIONS_MAX);

	assert(count == regionset_count(regions));
	memset(block, 0, DISKSLOTS_BLOCK_BYTES);
	bytes_store(block + HASH_BYTES, epoch, 8);
	bytes_store(block + HASH_BYTES + 8, count, 4);
	for (size_t i = 0; i < count; i++)
		bytes_store(block + HEAD_BYTES + 4 * i, list[i], 4);
	bytes_store(block, block_hash(block, count), HASH_BYTES);
}

static void collect_block(const uint8_t *block, uint64_t epoch, struct regionset *into)
{
	struct bytes_reader reader;
	uint64_t hash;
	uint32_t count;

	bytes_reader_init(&reader, block, DISKSLOTS_BLOCK_BYTES);
	hash = bytes_get_u64(&reader);
	if (bytes_get_u64(&reader) != epoch)
		return;
	count = bytes_get_u32(&reader);
	if (count > DISKSLOTS_REGIONS_MAX || hash != block_hash(block, count))
		return;
	while (count-- > 0)
		regionset_add(into, bytes_get_u32(&reader));
}

void diskslots_collect(const uint8_t *bytes, uint64_t epoch, uint32_t node, struct regionset *into)
{
	collect_block(bytes + block_start(node, 0), epoch, into);
	collect_block(bytes + block_start(node, 1), epoch, into);
}

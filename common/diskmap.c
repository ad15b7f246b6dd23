/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/diskmap.h"

#include <assert.h>
#include <string.h>

#include "common/bytes.h"
#include "common/disklog.h"
#include "common/logargs.h"
#include "common/regionset.h"

#define ZEROED_MAGIC UINT64_C(0x52455a64676f6c63) /* "clogdZER" */
#define NODE_MAGIC   UINT64_C(0x50414d64676f6c63) /* "clogdMAP", also as the stamp */
#define HASHED_FROM  16U
#define FIELDS_AT    20U
#define BITS_AT      64U
#define BITS         (UINT64_C(8) * (DISKMAP_BLOCK_BYTES - BITS_AT))
#define VOID_COUNT   UINT64_MAX

/* Behind the header's sector, which must be all zeros in a log area that has no log yet. */
#define STAMP_AT 512U

static_assert(STAMP_AT + 8 <= DISKLOG_BITMAP_OFFSET, "the stamp is before the bitmap");

uint64_t diskmap_chunk_regions(uint64_t region_count)
{
	uint64_t regions = 1;

	assert(region_count <= LOGARGS_REGIONS_MAX);
	while (regions * BITS < region_count)
		regions *= 2;
	return regions;
}

uint64_t diskmap_node_offset(uint32_t node, const uint32_t *nodes, size_t count)
{
	int block = diskbackup_block_of(node, nodes, count);

	/* A writer records all that it has read. So two nodes that share a block lose only the protection from late writes. */
	return (1 + (block < 0 ? node % DISKMAP_NODES : (uint64_t)block)) * DISKMAP_BLOCK_BYTES;
}

/* --- blocks --- */

static uint64_t hash_of(const uint8_t *block)
{
	return bytes_hash(BYTES_HASH_START, block + HASHED_FROM, DISKMAP_BLOCK_BYTES - HASHED_FROM);
}

static void seal(uint8_t *block, uint64_t magic, uint32_t owner)
{
	bytes_store(block, magic, 8);
	bytes_store(block + HASHED_FROM, owner, 4);
	bytes_store(block + 8, hash_of(block), 8);
}

/* If it is valid, the reader is at its fields. */
static bool open_block(const uint8_t *block, uint64_t magic, uint32_t owner,
		       struct bytes_reader *reader)
{
	bytes_reader_init(reader, block, BITS_AT);
	return bytes_get_u64(reader) == magic && bytes_get_u64(reader) == hash_of(block) &&
	       bytes_get_u32(reader) == owner;
}

static void encode_zeroed(uint32_t owner, struct diskmap_zeroed zeroed, uint8_t *block)
{
	assert(zeroed.first <= zeroed.end);
	memset(block, 0, DISKMAP_BLOCK_BYTES);
	bytes_store(block + FIELDS_AT, zeroed.first, 8);
	bytes_store(block + FIELDS_AT + 8, zeroed.end, 8);
	seal(block, ZEROED_MAGIC, owner);
}

static bool decode_zeroed(const uint8_t *block, uint32_t owner, struct diskmap_zeroed *zeroed)
{
	struct bytes_reader reader;

	if (!open_block(block, ZEROED_MAGIC, owner, &reader))
		return false;
	zeroed->first = bytes_get_u64(&reader);
	zeroed->end = bytes_get_u64(&reader);
	return zeroed->first <= zeroed->end;
}

/* --- writing --- */

bool diskmap_add_zeroed(uint32_t owner, struct diskmap_zeroed zeroed, uint8_t *block)
{
	struct diskmap_zeroed before;

	if (!decode_zeroed(block, owner, &before))
		return false;
	if (before.first < zeroed.first && zeroed.first <= before.end)
		zeroed.first = before.first;
	encode_zeroed(owner, zeroed, block);
	return true;
}

static void set_bits(const struct regionset *unwritten, uint64_t region_count, uint8_t *block)
{
	uint64_t width = diskmap_chunk_regions(region_count);
	struct regionset *written = regionset_new();

	regionset_add_range(written, 0, region_count);
	regionset_remove_all(written, unwritten);
	for (uint64_t region = regionset_next(written, 0); region != REGION_NONE;) {
		uint64_t bit = region / width;

		block[BITS_AT + bit / 8] |= (uint8_t)(1U << (bit % 8));
		region = regionset_next(written, (bit + 1) * width);
	}
	regionset_free(written);
}

void diskmap_node_encode(uint32_t owner, const struct regionset *unwritten, uint64_t region_count,
			 uint8_t *block)
{
	memset(block, 0, DISKMAP_BLOCK_BYTES);
	bytes_store(block + FIELDS_AT, unwritten ? region_count : VOID_COUNT, 8);
	if (unwritten)
		set_bits(unwritten, region_count, block);
	seal(block, NODE_MAGIC, owner);
}

void diskmap_format(uint32_t owner, struct diskmap_zeroed zeroed, uint8_t *bytes)
{
	uint8_t *first = bytes + DISKMAP_BLOCK_BYTES;

	encode_zeroed(owner, zeroed, bytes);
	/* Each node's block is there from the beginning, so that one that was erased shows. */
	memset(first, 0, DISKMAP_BLOCK_BYTES);
	seal(first, NODE_MAGIC, owner);
	for (size_t i = 1; i < DISKMAP_NODES; i++)
		memcpy(first + i * DISKMAP_BLOCK_BYTES, first, DISKMAP_BLOCK_BYTES);
}

void diskmap_stamp(uint8_t *log)
{
	bytes_store(log + STAMP_AT, NODE_MAGIC, 8);
}

/* --- reading --- */

bool diskmap_has_stamp(const uint8_t *log)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, log + STAMP_AT, 8);
	return bytes_get_u64(&reader) == NODE_MAGIC;
}

/* Those that are zeroed from their first sector to their last. The last region of a table may be short. */
static struct regionset *zeroed_regions(struct diskmap_zeroed zeroed, const struct logargs *table)
{
	struct regionset *regions = regionset_new();
	uint64_t size = table->region_size_sectors;
	uint64_t first = zeroed.first / size + (zeroed.first % size != 0);
	uint64_t end = zeroed.end < table->length_sectors ? zeroed.end / size : table->region_count;

	if (first < end)
		regionset_add_range(regions, first, end);
	return regions;
}

static bool has_bit(const uint8_t *block, uint64_t bit)
{
	return block[BITS_AT + bit / 8] & (1U << (bit % 8));
}

static bool remove_written(const uint8_t *block, uint32_t owner, uint64_t table_regions,
			   struct regionset *unwritten)
{
	struct bytes_reader reader;
	uint64_t region_count, width;

	if (!open_block(block, NODE_MAGIC, owner, &reader))
		return false;
	region_count = bytes_get_u64(&reader);
	if (region_count > table_regions)
		return false;
	width = diskmap_chunk_regions(region_count);
	for (uint64_t bit = 0; bit * width < region_count; bit++) {
		uint64_t first = bit * width;

		while (bit * width < region_count && has_bit(block, bit))
			bit++;
		if (first < bit * width)
			regionset_remove_range(unwritten, first,
					       bit * width < region_count ? bit * width
									  : region_count);
	}
	return true;
}

struct regionset *diskmap_decode(const uint8_t *bytes, uint32_t owner, const struct logargs *table)
{
	struct diskmap_zeroed zeroed;
	struct regionset *unwritten;

	if (!decode_zeroed(bytes, owner, &zeroed))
		return NULL;
	unwritten = zeroed_regions(zeroed, table);
	for (size_t i = 1; i <= DISKMAP_NODES; i++)
		if (!remove_written(bytes + i * DISKMAP_BLOCK_BYTES, owner, table->region_count,
				    unwritten)) {
			regionset_free(unwritten);
			return NULL;
		}
	return unwritten;
}

bool diskmap_is_damaged(const uint8_t *bytes, uint32_t owner)
{
	struct diskmap_zeroed zeroed;
	struct bytes_reader reader;

	for (size_t i = 1; i <= DISKMAP_NODES; i++)
		if (!open_block(bytes + i * DISKMAP_BLOCK_BYTES, NODE_MAGIC, owner, &reader))
			return true;
	return !decode_zeroed(bytes, owner, &zeroed) && !bytes_are_zero(bytes, DISKMAP_BLOCK_BYTES);
}

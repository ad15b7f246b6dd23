/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/disklog.h"

#include <assert.h>
#include <string.h>

#include "common/bytes.h"

#define DISKLOG_VERSION_1 1U
#define MISSED_OFFSET     60U /* a byte that is 1 or 0 */
#define NOTE_OFFSET       64U
#define SEAL_OFFSET       208U /* a hash of the other bytes of the sector; 0: there is none */
#define SEAL_BYTES        8U
#define NODES_OFFSET      224U /* a hash of the rest; lineage, ring, count, node IDs */
#define NODES_FIXED_BYTES 20U
#define DEVICES_MAGIC     0x73676c63U /* "clgs": the numbers behind it are ours */

uint32_t disklog_owner(const char *uuid)
{
	return (uint32_t)(bytes_hash(BYTES_HASH_START, uuid, strlen(uuid)) >> 16) | 1;
}

bool disklog_has_other_owner(const struct disklog_header *header, const char *uuid)
{
	return header->owner && header->owner != disklog_owner(uuid);
}

void disklog_header_decode(const uint8_t *bytes, struct disklog_header *header)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, bytes, DISKLOG_HEADER_BYTES);
	header->magic = bytes_get_u32(&reader);
	header->version = bytes_get_u32(&reader);
	header->region_count = bytes_get_u64(&reader);
	header->devices_id = header->owner = header->region_size_sectors = 0;
	if (bytes_get_u32(&reader) != DEVICES_MAGIC)
		return;
	header->devices_id = bytes_get_u32(&reader);
	header->owner = bytes_get_u32(&reader);
	header->region_size_sectors = bytes_get_u32(&reader);
}

void disklog_header_encode(const struct disklog_header *header, uint8_t *bytes)
{
	bytes_store(bytes, header->magic, 4);
	bytes_store(bytes + 4, header->version, 4);
	bytes_store(bytes + 8, header->region_count, 8);
	bytes_store(bytes + 16, header->devices_id ? DEVICES_MAGIC : 0, 4);
	bytes_store(bytes + 20, header->devices_id, 4);
	bytes_store(bytes + 24, header->devices_id ? header->owner : 0, 4);
	bytes_store(bytes + 28, header->devices_id ? header->region_size_sectors : 0, 4);
}

void disklog_set_shows_missed(uint8_t *block)
{
	block[MISSED_OFFSET] = 1;
}

bool disklog_shows_missed(const uint8_t *block)
{
	return block[MISSED_OFFSET] == 1;
}

void disklog_note_encode(const void *note, size_t size, uint8_t *block)
{
	assert(size > 0 && size <= DISKLOG_NOTE_MAX);
	bytes_store(block + NOTE_OFFSET, size, 4);
	bytes_store(block + NOTE_OFFSET + 4, bytes_hash(BYTES_HASH_START, note, size), 8);
	memcpy(block + NOTE_OFFSET + 12, note, size);
}

const uint8_t *disklog_note_decode(const uint8_t *block, size_t *size)
{
	struct bytes_reader reader;
	uint64_t hash;
	const uint8_t *note;

	bytes_reader_init(&reader, block + NOTE_OFFSET, 12 + DISKLOG_NOTE_MAX);
	*size = bytes_get_u32(&reader);
	hash = bytes_get_u64(&reader);
	note = *size > 0 ? bytes_get_raw(&reader, *size) : NULL;
	return note && bytes_hash(BYTES_HASH_START, note, *size) == hash ? note : NULL;
}

static_assert(NOTE_OFFSET + 12 + DISKLOG_NOTE_MAX <= SEAL_OFFSET &&
		      SEAL_OFFSET + SEAL_BYTES <= NODES_OFFSET &&
		      NODES_OFFSET + 8 + NODES_FIXED_BYTES + 4 * DISKLOG_NODES_MAX <= 512,
	      "all of the header is in one sector");

static uint64_t nodes_hash(const uint8_t *block, uint32_t count)
{
	return bytes_hash(BYTES_HASH_START, block + NODES_OFFSET + 8,
			  NODES_FIXED_BYTES + 4 * (size_t)count);
}

void disklog_nodes_encode(const struct disklog_nodes *nodes, uint8_t *block)
{
	uint8_t *fields = block + NODES_OFFSET + 8;

	assert(nodes->count <= DISKLOG_NODES_MAX);
	bytes_store(fields, nodes->lineage, 8);
	bytes_store(fields + 8, nodes->ring, 8);
	bytes_store(fields + 16, nodes->count, 4);
	for (size_t i = 0; i < nodes->count; i++)
		bytes_store(fields + NODES_FIXED_BYTES + 4 * i, nodes->nodes[i], 4);
	bytes_store(block + NODES_OFFSET, nodes_hash(block, nodes->count), 8);
}

bool disklog_nodes_decode(const uint8_t *block, struct disklog_nodes *nodes)
{
	struct bytes_reader reader;
	uint64_t hash;

	bytes_reader_init(&reader, block + NODES_OFFSET, 512 - NODES_OFFSET);
	hash = bytes_get_u64(&reader);
	nodes->lineage = bytes_get_u64(&reader);
	nodes->ring = bytes_get_u64(&reader);
	nodes->count = bytes_get_u32(&reader);
	if (nodes->count > DISKLOG_NODES_MAX || hash != nodes_hash(block, nodes->count))
		return false;
	for (uint32_t i = 0; i < nodes->count; i++) {
		nodes->nodes[i] = bytes_get_u32(&reader);
		if (nodes->nodes[i] == 0)
			return false;
	}
	return true;
}

static void make_seal(const uint8_t *block, uint8_t seal[SEAL_BYTES])
{
	const size_t behind = SEAL_OFFSET + SEAL_BYTES;
	uint64_t hash = bytes_hash(BYTES_HASH_START, block, SEAL_OFFSET);

	hash = bytes_hash(hash, block + behind, 512 - behind);
	bytes_store(seal, hash ? hash : 1, SEAL_BYTES);
}

void disklog_seal(uint8_t *block)
{
	make_seal(block, block + SEAL_OFFSET);
}

static bool has_seal(const uint8_t *block)
{
	return !bytes_are_zero(block + SEAL_OFFSET, SEAL_BYTES);
}

bool disklog_copy_is_damaged(const uint8_t *block, const char *uuid)
{
	struct disklog_header header;
	uint8_t seal[SEAL_BYTES];

	disklog_header_decode(block, &header);
	if (disklog_header_kind(&header) != DISKLOG_VALID || header.owner != disklog_owner(uuid))
		return !bytes_are_zero(block, 512);
	make_seal(block, seal);
	return has_seal(block) && memcmp(seal, block + SEAL_OFFSET, SEAL_BYTES) != 0;
}

bool disklog_copies_conflict(const uint8_t *one, const uint8_t *other)
{
	return !(has_seal(one) && has_seal(other)) && memcmp(one, other, NOTE_OFFSET) != 0;
}

enum disklog_kind disklog_header_kind(const struct disklog_header *header)
{
	if (header->magic != DISKLOG_MAGIC)
		return DISKLOG_NEW;
	/* 1 and 2 differ in the bitmap's byte order, and only on big endian hosts */
	if (header->version == DISKLOG_VERSION || header->version == DISKLOG_VERSION_1)
		return DISKLOG_VALID;
	return DISKLOG_UNSUPPORTED;
}

uint64_t disklog_size_bytes(uint64_t region_count, uint32_t block_bytes)
{
	uint64_t bitmap_bytes = region_count / 8 + (region_count % 8 != 0);
	uint64_t mask = (uint64_t)block_bytes - 1;

	return (DISKLOG_BITMAP_OFFSET + bitmap_bytes + mask) & ~mask;
}

uint64_t disklog_block_of_region(uint32_t region, uint32_t block_bytes)
{
	return (DISKLOG_BITMAP_OFFSET + region / 8U) / block_bytes;
}

/* The number of the region whose bit is the first in byte `byte` of the log, at most region_count. */
static uint64_t region_of_byte(uint64_t byte, uint64_t region_count)
{
	uint64_t in_bitmap = byte > DISKLOG_BITMAP_OFFSET ? byte - DISKLOG_BITMAP_OFFSET : 0;

	return in_bitmap < region_count / 8 + 1 && in_bitmap * 8 < region_count ? in_bitmap * 8
										: region_count;
}

void disklog_block_regions(uint64_t block, uint32_t block_bytes, uint64_t region_count,
			   uint64_t *first, uint64_t *end)
{
	/* the product would wrap; such a block is far behind the last region anyway */
	if (block >= UINT64_MAX / block_bytes) {
		*first = *end = region_count;
		return;
	}
	*first = region_of_byte(block * block_bytes, region_count);
	*end = region_of_byte((block + 1) * block_bytes, region_count);
}

uint32_t disklog_bit_in_block(uint32_t region, uint32_t block_bytes)
{
	uint64_t bit = DISKLOG_BITMAP_OFFSET * 8ULL + region;

	return (uint32_t)(bit % (block_bytes * 8ULL));
}

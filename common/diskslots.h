/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Slots on a log device (disklog.h): each node has one, where it records marks that the bitmap does not have yet. They are
 * behind the bitmap, in the order of the node IDs. Little endian; bytes in, values out.
 *
 * While slots count, the header has 0 regions, so that a reader that does not know them takes every region for dirty. From
 * byte 32 on it has a magic number, the offset of the slots, their epoch and the true count of regions.
 *
 * A slot is two blocks, which its node writes by turns, so that a torn write leaves the other one. A block has a hash, the
 * epoch, a count and the regions. Blocks of another epoch are void; nothing is ever erased.
 */
#ifndef CLOGD_COMMON_DISKSLOTS_H
#define CLOGD_COMMON_DISKSLOTS_H

#include <stdbool.h>
#include <stdint.h>

struct regionset;

#define DISKSLOTS_NODES       32U /* the IDs from 1 to this one have a slot */
#define DISKSLOTS_BLOCK_BYTES 4096U
#define DISKSLOTS_BYTES       (UINT64_C(2) * DISKSLOTS_NODES * DISKSLOTS_BLOCK_BYTES)
#define DISKSLOTS_REGIONS_MAX 1019U /* in a block */

/* Where the slots are, and which of their blocks count. */
struct diskslots {
	uint64_t epoch; /* a random number; 0: no slot counts */
	uint64_t offset_bytes;
};

/* A bit for each node with a slot; 0: that node has none. */
uint32_t diskslots_bit(uint32_t node);
/*
 * The offset for the slots of such a log; 0: it has none, or its size is not known. A table may put a leg on the disk that begins with its log, so a
 * device has no slots if it is large enough for that.
 */
uint64_t diskslots_offset(uint64_t device_bytes, uint64_t region_count,
			  uint32_t region_size_sectors);
/* They are behind the header, in whole blocks, and within a device of that size. */
bool diskslots_are_within(const struct diskslots *slots, uint64_t device_bytes);
/* How many regions the bitmap can have before it reaches them. */
uint64_t diskslots_regions_before(const struct diskslots *slots);

/* Changes an encoded header, of 512 bytes at least, so that the slots count. */
void diskslots_header_encode(const struct diskslots *slots, uint8_t *header);
/* False, with nothing changed: the header is a plain one. */
bool diskslots_header_decode(const uint8_t *header, struct diskslots *slots,
			     uint64_t *region_count);

/* Where block 0 or 1 of a node's slot is on the device, in bytes. */
uint64_t diskslots_block_offset(const struct diskslots *slots, uint32_t node, unsigned int turn);
/* At most DISKSLOTS_REGIONS_MAX regions, into block[DISKSLOTS_BLOCK_BYTES]. */
void diskslots_block_encode(uint64_t epoch, const struct regionset *regions, uint8_t *block);
/* Adds what both blocks of the node's slot name to `into`. `bytes`: all DISKSLOTS_BYTES. */
void diskslots_collect(const uint8_t *bytes, uint64_t epoch, uint32_t node, struct regionset *into);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The write map of a labelled disk: which parts of its data may be other than zeros. A region that is unwritten on all legs never
 * has to be copied or compared. Little endian; bytes in, values out.
 *
 * The first block names the sectors that were zeroed for the mirror; only commands write it. Each node has one of the blocks behind
 * that, with a bit for each chunk that it knows to be written. So a late write of a former log writer cannot undo what its successor
 * has recorded. A region is unwritten if it was zeroed, and no node's block has its bit.
 *
 * Each block has a magic number (64 bits), a hash of the rest (64) and disklog_owner() (32). Then the first one has the first zeroed
 * sector and the one behind the last (64 each). The others have the count of regions (64), and from byte 64 on the bits.
 *
 * Versions before 1.0 may have written to the mirror without keeping the map. So the map counts only beside a stamp in the first
 * block of the log, which these versions have overwritten.
 */
#ifndef CLOGD_DISKMAP_H
#define CLOGD_DISKMAP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/diskbackup.h"

struct logargs;
struct regionset;

#define DISKMAP_BLOCK_BYTES 4096U
#define DISKMAP_NODES       DISKBACKUP_NODES /* so many have a block */
#define DISKMAP_BYTES       ((DISKMAP_NODES + 1) * DISKMAP_BLOCK_BYTES)

/* Sectors of the mirror: [first, end). */
struct diskmap_zeroed {
	uint64_t first, end;
};

/* How many regions a bit stands for: a power of two, so that chunks only merge when the mirror grows. */
uint64_t diskmap_chunk_regions(uint64_t region_count);

/* `owner`: disklog_owner(). A map in which nothing is written, into bytes[DISKMAP_BYTES]. */
void diskmap_format(uint32_t owner, struct diskmap_zeroed zeroed, uint8_t *bytes);

/* Adds sectors to the map's first block; those that it had stay if the two ranges meet. False: it is no block of such a map. */
bool diskmap_add_zeroed(uint32_t owner, struct diskmap_zeroed zeroed, uint8_t *block);

/* Of a node's block, in bytes from the beginning of the map. `nodes` as for diskbackup_block_of(). */
uint64_t diskmap_node_offset(uint32_t node, const uint32_t *nodes, size_t count);

/* A node's block. Without a set of `unwritten` regions, it makes the whole map void. */
void diskmap_node_encode(uint32_t owner, const struct regionset *unwritten, uint64_t region_count,
			 uint8_t *block);

/*
 * The unwritten regions of that table, for the caller to free. NULL: the map is void, a block is damaged, or a larger table has been
 * used, whose writes a block for this one would forget.
 */
struct regionset *diskmap_decode(const uint8_t *bytes, uint32_t owner, const struct logargs *table);

/* A block is neither valid, nor the first one and erased, as is done to make a map void. */
bool diskmap_is_damaged(const uint8_t *bytes, uint32_t owner);

/* `log`: the beginning of a log or of a blank log area, up to DISKLOG_BITMAP_OFFSET at least. */
void diskmap_stamp(uint8_t *log);
bool diskmap_has_stamp(const uint8_t *log);

#endif

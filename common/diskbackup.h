/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Backups of the bitmap on a log device (disklog.h). A former log writer may still write an old block of the bitmap, but never
 * the backup of another node: each has a block of its own. Little endian; bytes in, values out.
 *
 * A block has a magic number (64 bits), a hash of the rest (64), disklog_owner() (32), the members of struct diskbackup in
 * their order (64, 64, 64, and 32 for the count and for each node), a 1 in byte 511 (see below), and from byte 512 on the bits. A bit that is set says
 * that one of its regions is dirty; each stands for as few regions as the block allows.
 *
 * Only the backups with the highest serial number count. Nothing is ever erased: a void backup ends those before it.
 */
#ifndef CLOGD_COMMON_DISKBACKUP_H
#define CLOGD_COMMON_DISKBACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/diskslots.h"

#define DISKBACKUP_NODES       DISKSLOTS_NODES /* so many have a block */
#define DISKBACKUP_BLOCK_BYTES 4096U
#define DISKBACKUP_BYTES       (DISKBACKUP_NODES * DISKBACKUP_BLOCK_BYTES)
#define DISKBACKUP_WRITERS_MAX 64U

struct diskbackup {
	uint64_t serial;       /* 0: the device has no backup */
	uint64_t region_count; /* 0: it is void */
	uint64_t slots_epoch;  /* as the header of the log should have it */
	uint32_t writer_count;
	uint32_t
		writers[DISKBACKUP_WRITERS_MAX]; /* the former log writers that make it necessary */
};

/* Where the blocks are, in bytes: next to the slots. 0: there is no room for them. */
uint64_t diskbackup_offset(uint64_t device_bytes, uint64_t region_count,
			   uint32_t region_size_sectors);
/*
 * The number of a node's block; -1: it has none. An ID up to DISKBACKUP_NODES always has the same. Higher IDs must be among
 * `nodes`, the whole cluster in any order. From the lowest on, each takes the first free block from its remainder on. So a
 * block moves only if a node is added or removed that competes for it.
 */
int diskbackup_block_of(uint32_t node, const uint32_t *nodes, size_t count);

/*
 * Into block[DISKBACKUP_BLOCK_BYTES]. A region is dirty if it is in one of the sets, or not below `dirty_from`. Returns the
 * block's hash.
 */
uint64_t diskbackup_encode(const struct diskbackup *backup, uint32_t owner,
			   const struct regionset *const *sets, size_t set_count,
			   uint64_t dirty_from, uint8_t *block);

/* `bytes` is all DISKBACKUP_BYTES in both functions. Several backups that count are merged; `slots_epoch` stays 0. */
struct diskbackup diskbackup_newest(const uint8_t *bytes, uint32_t owner);
/* One that counts lacks the 1 in byte 511: its writer was a daemon before 1.0, which did not keep the write map (diskmap.h). */
bool diskbackup_is_of_older_daemon(const uint8_t *bytes, uint32_t owner);

/*
 * Adds the regions below `region_count` that the backups call dirty. These are all regions if one is torn, or if it knows of
 * other slots than `slots_epoch`, which is the header's.
 */
void diskbackup_collect(const uint8_t *bytes, uint32_t owner, uint64_t slots_epoch,
			uint64_t region_count, struct regionset *into);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's `disk` mirror log on its device (drivers/md/dm-log.c), version 2:
 * little endian; magic, version, u64 nr_regions at byte 0; the bitmap at byte
 * 1024, bit n of it set = region n clean. In bytes that the kernel leaves alone
 * clogd says which legs the bits speak of, whose log they are, and how large a
 * region is. Bytes in, values out: no file here.
 */
#ifndef CLOGD_COMMON_DISKLOG_H
#define CLOGD_COMMON_DISKLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DISKLOG_MAGIC         0x4D695272U /* "MiRr" */
#define DISKLOG_VERSION       2U
#define DISKLOG_BITMAP_OFFSET 1024U
#define DISKLOG_HEADER_BYTES  32U

struct disklog_header {
	uint32_t magic;
	uint32_t version;
	/* may lie above the real count: all bits are valid then (LVM writes 2^64-1) */
	uint64_t region_count;
	uint32_t devices_id;          /* logargs.h; 0: not said */
	uint32_t owner;               /* disklog_owner(), with a devices_id only; 0: not said */
	uint32_t region_size_sectors; /* with a devices_id only; 0: not said */
};

/* Stands for the log's UUID; never 0. */
uint32_t disklog_owner(const char *uuid);
/* False also if the header names no owner. */
bool disklog_has_other_owner(const struct disklog_header *header, const char *uuid);

/* bytes[DISKLOG_HEADER_BYTES] both ways. */
void disklog_header_decode(const uint8_t *bytes, struct disklog_header *header);
void disklog_header_encode(const struct disklog_header *header, uint8_t *bytes);

/*
 * What the daemons keep beside the header, in the same 512 bytes, so that both are written or none: at most
 * DISKLOG_NOTE_MAX bytes. Other versions write the header without a note.
 */
#define DISKLOG_NOTE_MAX 128U
void disklog_note_encode(const void *note, size_t size, uint8_t *block);
/* Points into `block`, which has 512 bytes at least. NULL: there is none, or it is damaged. */
const uint8_t *disklog_note_decode(const uint8_t *block, size_t *size);

/*
 * In the same 512 bytes: a leg that is out of use, or returning, lacks no region that the bits call clean. Other versions write
 * the header without this.
 */
void disklog_set_shows_missed(uint8_t *block);
bool disklog_shows_missed(const uint8_t *block);

/* Behind the note, in the same 512 bytes: the nodes that ran clogd when the header was written. */
#define DISKLOG_NODES_MAX 64U
struct disklog_nodes {
	uint64_t lineage; /* of the cluster's state at that time */
	uint64_t ring;    /* Corosync's */
	uint32_t count;
	uint32_t nodes[DISKLOG_NODES_MAX]; /* none is 0 */
};
void disklog_nodes_encode(const struct disklog_nodes *nodes, uint8_t *block);
/* False: the header names none, or that part is damaged. */
bool disklog_nodes_decode(const uint8_t *block, struct disklog_nodes *nodes);

/*
 * The copies of a log on the legs of a labelled mirror. `block` has their first 512 bytes.
 *
 * disklog_seal() adds a checksum of these, and comes last. Version 1.0 has written zeros in its place. A log device gets none,
 * because the kernel's own log would not keep it up to date.
 */
void disklog_seal(uint8_t *block);
/* The header is neither all zeros, nor one that clogd has written for the mirror with that UUID. */
bool disklog_copy_is_damaged(const uint8_t *block, const char *uuid);
/* Two headers say different things about the bitmap, and one has no checksum that would rule out damage. */
bool disklog_copies_conflict(const uint8_t *one, const uint8_t *other);

/* What the header says of the bits that follow. */
enum disklog_kind {
	DISKLOG_NEW,         /* no magic: a new log, no bit counts */
	DISKLOG_VALID,       /* version 2, or 1 (the kernel takes 1 as 2 on little endian hosts) */
	DISKLOG_UNSUPPORTED, /* our magic with another version: refuse, do not overwrite */
};
enum disklog_kind disklog_header_kind(const struct disklog_header *header);

/* Bytes the whole log needs, header and bitmap, rounded up to block_bytes (a power of two, 512 .. 4096). */
uint64_t disklog_size_bytes(uint64_t region_count, uint32_t block_bytes);

/*
 * Block arithmetic. Block 0 holds the header and, when block_bytes > 1024, the
 * first bits. The regions of block b are [first, end); empty when b holds none.
 */
uint64_t disklog_block_of_region(uint32_t region, uint32_t block_bytes);
void disklog_block_regions(uint64_t block, uint32_t block_bytes, uint64_t region_count,
			   uint64_t *first, uint64_t *end);
/* The bit of a region inside its block, counted from the block's first byte. */
uint32_t disklog_bit_in_block(uint32_t region, uint32_t block_bytes);

#endif

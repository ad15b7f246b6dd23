/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A disk that is to join a mirror. An administrator names it on one node, and the others have to find it, although it may
 * have another name and another identity there, or none. So the command writes a random token into the disk's first block,
 * which is overwritten when the disk is used. Whoever reads that token has the same disk.
 */
#ifndef CLOGD_DAEMONS_NEW_DISK_H
#define CLOGD_DAEMONS_NEW_DISK_H

#include "daemons/shared/disks/disk_scan.h"

#define NEW_DISK_BLOCK_BYTES 4096

/* As the command's node sees it. */
struct new_disk {
	char path[DISK_PATH_SIZE];
	char id[DISK_ID_SIZE]; /* "": it has none */
	uint64_t sectors;
	uint64_t token; /* 0: none is written yet */
};

struct new_disk_token {
	uint64_t value;     /* 0: the block has none */
	uint64_t purpose;   /* the same for commands that may share a token */
	uint64_t written_s; /* Unix time */
};
void new_disk_token_encode(const struct new_disk_token *token, uint8_t block[NEW_DISK_BLOCK_BYTES]);
struct new_disk_token new_disk_token_decode(const uint8_t block[NEW_DISK_BLOCK_BYTES]);

/* The size of a device of this node; 0: there is no such device. */
uint64_t new_disk_sectors(const struct disk_roots *roots, const char *number);
/* The multipath device of a path, or a map of a whole disk that gives it another name; else the device itself. */
void new_disk_topmost(const struct disk_roots *roots, char number[DISK_NUMBER_SIZE]);
/*
 * Finds the disk's topmost device on this node. Without a token only a globally unique identity counts, and no disk is
 * read. Disks that hang are skipped after a few seconds.
 */
bool new_disk_find(const struct disk_roots *roots, const struct new_disk *disk,
		   char number[DISK_NUMBER_SIZE]);

/* What a mirror asks of a disk. */
struct disk_needs {
	bool is_log;
	bool gets_label;
	uint64_t size_sectors; /* of the mirror, with the leg's offset */
	uint64_t region_sectors;
	uint32_t sector_bytes; /* of the mirror */
};
/* False, with a sentence about the disk `name`. */
bool new_disk_fits(const char *name, uint64_t sectors, uint32_t sector_bytes,
		   const struct disk_needs *needs, char *reason, size_t size);
/* The same, if it is mounted, part of another device, below a loop device, or read-only. */
bool new_disk_is_free(const char *name, const char *number, char *reason, size_t size);

#endif

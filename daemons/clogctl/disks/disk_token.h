/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command's part in daemons/shared/disks/new_disk.h: writes the token by which other nodes find a disk, and takes it back. */
#ifndef CLOGD_CLOGCTL_DISK_TOKEN_H
#define CLOGD_CLOGCTL_DISK_TOKEN_H

#include "daemons/shared/disks/new_disk.h"

/* All zero: nothing was written. */
struct disk_token {
	const struct new_disk *disk; /* borrowed */
	bool is_own;                 /* otherwise another command has written it */
	uint8_t former[NEW_DISK_BLOCK_BYTES];
};

/* Fills in all but the token. False: the path leads to no block device. */
bool disk_token_describe(const char *path, struct new_disk *disk);
/*
 * Overwrites the disk's first block, whatever it has, and sets disk->token. Commands that run at the same time for the
 * same `purpose` share a token. 0, or a negative errno: -EBUSY if the disk is in use on this node.
 */
int disk_token_write(struct disk_token *token, struct new_disk *disk, uint64_t purpose);
/* Another command has overwritten or withdrawn it. */
bool disk_token_is_lost(const struct disk_token *token);
/* Restores the block, unless it has changed or the disk is in use on this node. */
void disk_token_withdraw(struct disk_token *token);

#endif

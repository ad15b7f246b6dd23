/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One node's part in the claims on disks (cluster/state/label/claim.h). daemons/clogctl/disks/claims.h has the protocol.
 *
 * Disks are given as MAJOR:MINOR. Errors are negative errno values.
 */
#ifndef CLOGD_DAEMONS_DISK_CLAIM_H
#define CLOGD_DAEMONS_DISK_CLAIM_H

#include "cluster/state/label/claim.h"

/* --- this node --- */

/*
 * The kernel keeps a process until its I/O has ended, even if it is killed. So a command holds a lock for each disk that it claims,
 * and shares that with all its processes. When the lock is free, no write of that command is left.
 */

/* Returns a descriptor for the locks of one command, or an error. Closing all its copies frees the locks. */
int disk_claim_open_locks(void);
/* Locks the disk, and fills in `id`, `device`, `boot` and `host`. -EBUSY: another command of this node has the lock. */
int disk_claim_begin(int locks, const char *number, struct disk_claim *claim);

enum disk_claimant {
	CLAIMANT_ELSEWHERE, /* another host has made the claim */
	CLAIMANT_RUNS,      /* the command, or one of its writes, has not ended */
	CLAIMANT_HAS_ENDED,
};
/* CLAIMANT_HAS_ENDED after a reboot rests on the host name alone, so the caller also compares the node IDs. */
enum disk_claimant disk_claim_find_claimant(const struct disk_claim *claim);

/* --- the disk --- */

struct disk_claim_reading {
	struct disk_claim claims[DISK_CLAIM_BLOCKS];
	uint64_t digest; /* of all that is before the claims: a label, and most superblocks */
	bool has_label;
	uint8_t own_block
		[DISK_CLAIM_BYTES]; /* whatever is in the block of the node that was named */
};

/* These two work within a time limit (disk_work.h). After -ETIMEDOUT a write may still reach the disk. */
int disk_claim_read(const char *number, uint32_t node, struct disk_claim_reading *reading);
int disk_claim_write(const char *number, uint32_t node, const uint8_t *block);
/* Finds a claim of `clogctl destroy` or `clogctl wipe`. False: there is none, or the disk cannot be read. */
bool disk_claim_find_eraser(const char *number, struct disk_claim *claim);
/* For an administrator who knows that the command has ended. */
int disk_claim_void(const char *number, const struct disk_claim *claim);

/* These two are for the task of a worker, which has the disk open for direct I/O. */

/* Erases what else is in the blocks for claims. */
int disk_claim_erase_rest(int descriptor);
bool disk_claim_is_on(int descriptor);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A command's right to write to disks (daemons/shared/disks/disk_claim.h). It passes to another command only when no write of the
 * first can be left: the first has taken its claim back, or its node says that it has ended, or that node is confirmed as fenced.
 *
 *   1. claims_survey(), before the command examines the disks, makes sure that all claims on them are over. It writes nothing.
 *   2. claims_take(), before the first write, writes this node's claim and then reads all claims. Of two commands that do so, at
 *      least one sees the other. It also fails if a disk has changed since step 1.
 *   3. claims_release(), after the last write, takes the claims back unless a write may still be on its way.
 *
 * Needs root. A function that returns false has left a sentence in `reason`.
 */
#ifndef CLOGD_CLOGCTL_CLAIMS_H
#define CLOGD_CLOGCTL_CLAIMS_H

#include "daemons/clogctl/cli/command.h"
#include "daemons/shared/disks/disk_claim.h"
#include "daemons/shared/disks/disk_name.h"

#define CLAIMS_DISKS_MAX   (2 * DISK_PLACES) /* those of a mirror, and as many new ones */
#define CLAIMS_REASON_SIZE 1024

enum claim_use {
	CLAIM_TO_OVERWRITE,
	CLAIM_TO_EXTEND, /* the disk is a leg of a running mirror, so its label may change at any time */
	CLAIM_ONLY_CHECK, /* the blocks for claims have data that must stay, so claims_take() writes none */
};

struct claimed_disk {
	char name[DISK_NAME_SIZE];
	char number[DISK_NUMBER_SIZE];
	enum claim_use use;
	uint64_t digest;
	uint64_t ended
		[DISK_CLAIM_BLOCKS]; /* the IDs of the claims that step 1 has found to be over */
	struct disk_claim own;
	bool is_written;
	uint8_t former[DISK_CLAIM_BYTES]; /* what the claim has overwritten */
};

/* Begins as all zero but for `command`. */
struct claims {
	const struct command *command;
	struct claimed_disk disks[CLAIMS_DISKS_MAX];
	size_t count;
	uint32_t node; /* this one; 0: clogd does not run */
	uint64_t ring;
	bool has_locks;
	int locks;
	bool is_overtaken; /* claims_take() has met another command, so the same command may succeed now */
	char reason[CLAIMS_REASON_SIZE];
};

/* `name`: for messages. The caller may change `use` until claims_take(). */
struct claimed_disk *claims_add(struct claims *claims, const char *name, const char *number,
				enum claim_use use);
bool claims_include(const struct claims *claims, const char *number);

/* Waits some seconds for a command that still runs. */
bool claims_survey(struct claims *claims);
/* Does nothing the second time. After a failure, too, the caller calls claims_release(). */
bool claims_take(struct claims *claims);
/* May be called at any time, and more than once. */
void claims_release(struct claims *claims);

/*
 * For `clogctl fenced`: the claims of that node for which commands on this node were refused count as over, if clogd has
 * left the cluster there. Returns whether there were any. Later claims of that node are not affected.
 */
bool claims_confirm_fenced(uint32_t node);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has the arrays zero a range of labelled disks, and records that in their write maps (common/diskmap.h). No zeros are transferred,
 * and a thin disk frees the space.
 *
 * Zeros that reach a disk after the mirror has begun to use that range destroy data. So the caller must have claimed the
 * disks (disks/claims.h). This process does the I/O itself, and without a time limit.
 */
#ifndef CLOGD_CLOGCTL_ZEROING_H
#define CLOGD_CLOGCTL_ZEROING_H

#include <stdbool.h>
#include <stddef.h>

#include "common/diskmap.h"
#include "daemons/shared/labels/label_disk.h"

struct command;

struct zeroing_disk {
	char number[DISK_NUMBER_SIZE];
	char id[DISK_ID_SIZE]; /* that its label must have */
	bool is_spare;         /* the others are of use without it */
};

struct zeroing {
	const struct command *command;
	struct diskmap_zeroed range; /* may be empty */
	/* The mirror has the disks already, and the range is behind its end. Otherwise they are new, and are opened exclusively. */
	bool is_growth;
	bool transfers_zeros; /* where a disk cannot zero itself, which is slow; no write map is made */
	bool (*may_continue)(void *context); /* asked about once a second; may be NULL */
	void *context;
	struct zeroing_disk disks[LEGS_MAX];
	size_t count;
};

enum zeroing_result {
	ZEROING_DONE,
	ZEROING_UNABLE,  /* a disk that is no spare cannot do it, so the range will be copied */
	ZEROING_STOPPED, /* by `may_continue`, or another command has taken a disk */
};

/* Prints its progress if it takes long, and warns of a disk that fails. */
enum zeroing_result zeroing_run(const struct zeroing *zeroing);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node can tell about the disks of a new labelled mirror, and the mirror that follows from them. Writes nothing. */
#ifndef CLOGD_CLOGCTL_CREATE_CHECK_H
#define CLOGD_CLOGCTL_CREATE_CHECK_H

#include "daemons/clogctl/disks/disk_extent.h"
#include "daemons/clogctl/disks/disk_loss.h"
#include "daemons/clogctl/disks/disk_users.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/disks/disk_probe.h"

struct create_disk {
	char found[DISK_NAME_SIZE]; /* room for `path`, if the disk was named by its WWID */
	const char *path;           /* as it was given */
	struct label_disk disk;
	struct disk_probe probe;
	struct disk_contents contents;
	struct disk_extent extent;
	struct disk_extent whole; /* the disk that it is a part of */
	struct disk_users users;
	bool is_unlabelled_leg; /* or log device, of a mirror that this node remembers */
	enum labelled_use use;  /* of its label */
};

struct create_request {
	const char *name;
	struct create_disk disks[LEGS_MAX]; /* the legs, then the spares */
	size_t count, spare_count;
	uint64_t size_sectors; /* 0: as large as the disks allow */
	uint64_t region_size_sectors;
	bool keeps_data, is_nosync, is_full_copy;
};

struct create_plan {
	uint64_t size_sectors;     /* as users see it */
	uint64_t reserved_sectors; /* behind that: see LOGARGS_RESERVE */
	uint32_t sector_bytes;
	struct label_header layout; /* only its offsets */
	char reason[LABELLED_REASON_SIZE];
};

/* Fills in each disk from its path and disk.number. */
void create_check_survey(struct create_request *request);
/* No I/O. False, with the reason: the mirror cannot be made. Otherwise the guard has been told what would be lost. */
bool create_check(const struct create_request *request, struct create_plan *plan,
		  struct guard *guard);

#endif

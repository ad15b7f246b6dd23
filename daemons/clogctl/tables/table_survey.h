/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node can find out about the disks of a table, and about whether their mirror exists already. */
#ifndef CLOGD_CLOGCTL_TABLE_SURVEY_H
#define CLOGD_CLOGCTL_TABLE_SURVEY_H

#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/disks/disk_extent.h"
#include "daemons/clogctl/disks/disk_users.h"
#include "daemons/clogctl/tables/table_line.h"
#include "daemons/shared/disks/disk_probe.h"

#define TABLE_DISKS_MAX (TABLE_LEGS_MAX + 1)

enum table_role { TABLE_LEG, TABLE_SPARE, TABLE_LOG };

struct table_disk {
	enum table_role role;
	const struct table_device *device; /* borrowed from the request */
	struct disk_extent extent;
	struct disk_probe probe;
	struct disk_users users;
	bool is_claimed; /* disk_is_claimed(); asked only for a mirror that does not exist */
	bool in_mirror;  /* this mirror holds it on this node */
};

struct table_survey {
	/* The legs in the order of the table, the spares that exist, and the log device. */
	struct table_disk disks[TABLE_DISKS_MAX];
	size_t count;

	bool exists;    /* the mirror has been used with this device-set number */
	bool is_in_use; /* and some node uses it now */
	bool is_live;   /* and this node does */
	/* clogd has taken a leg out of use, is copying to one, or uses a spare. */
	bool legs_changed;
	bool log_in_memory; /* clogd has taken the log device out of use */
	/* While some node uses the mirror, with whatever number: it is at least this large. */
	uint64_t used_bytes;
	/* The mirror in use whose log is on the log device, if it is another one; or "". */
	char log_user[DEVICE_NAME_SIZE];
};

/* Takes a few seconds at most, whatever hangs. The request must be one that table_line() accepts. */
void table_survey_take(const struct table_request *request, struct table_survey *survey);
/*
 * The second half of that: fills in `in_mirror` and all below `count` from the disks, from the records in clogd's state
 * directory, and from the daemon's status, which is NULL if there is none.
 */
void table_survey_find_mirror(const struct table_request *request, const struct status *status,
			      struct table_survey *survey);

#endif

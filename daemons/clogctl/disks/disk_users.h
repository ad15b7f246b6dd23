/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What uses a block device on this node. Does no I/O on the device. */
#ifndef CLOGD_CLOGCTL_DISK_USERS_H
#define CLOGD_CLOGCTL_DISK_USERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/dm/device_dm.h"

#define DISK_HOLDERS_MAX 8

struct disk_users {
	char mount_point[256]; /* "": it is not mounted */
	/* Devices that are built on it: their device-mapper names, or the kernel's, such as "md0". */
	char holders[DISK_HOLDERS_MAX][DEVICE_NAME_SIZE];
	size_t holder_count;
};

/* `sysfs` is LEG_DISK_SYSFS, and `mounts` is "/proc/self/mountinfo". */
void disk_users_find(const char *sysfs, const char *mounts, uint64_t number,
		     struct disk_users *users);
bool disk_users_include(const struct disk_users *users, const char *holder);
/*
 * Something has the device, or one of its partitions, open exclusively: also swap, and mounts of other namespaces. This
 * claims the device for a moment, during which no table that names it can be loaded.
 */
bool disk_is_claimed(const char *path);

#endif

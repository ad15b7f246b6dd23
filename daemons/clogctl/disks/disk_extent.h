/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the sectors of a block device really are: different device numbers can lead to the same place on one disk. */
#ifndef CLOGD_CLOGCTL_DISK_EXTENT_H
#define CLOGD_CLOGCTL_DISK_EXTENT_H

#include <stdbool.h>
#include <stdint.h>

#include "daemons/shared/disks/leg_disk.h"

struct disk_extent {
	/* The disk: its WWID or serial number, or else its device number, or the inode of a file. */
	char disk[DISK_ID_SIZE];
	uint64_t disk_sectors; /* 0 for a file */
	uint64_t start_sector;
	uint64_t sectors;
};

/*
 * Follows partitions, loop devices, multipath maps and linear maps of one segment. Any other device counts as a disk.
 * Does no I/O on the device. `sysfs` is LEG_DISK_SYSFS.
 */
void disk_extent_find(const char *sysfs, uint64_t number, struct disk_extent *extent);
/* All of the disk that the device is a part of, whatever maps lie between. Two of these overlap if they are the same disk. */
void disk_extent_find_whole(const char *sysfs, uint64_t number, struct disk_extent *extent);
bool disk_extents_overlap(const struct disk_extent *one, const struct disk_extent *other);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the disks of a mirror among the devices of this node, by their identities (cluster/state/record/disk_set.h). Only sysfs
 * and udev's database are read, so a disk that hangs holds nothing up. Devices are given as MAJOR:MINOR.
 */
#ifndef CLOGD_DAEMONS_DISK_SCAN_H
#define CLOGD_DAEMONS_DISK_SCAN_H

#include "cluster/state/record/disk_set.h"

#define DISK_NUMBER_SIZE 24  /* of MAJOR:MINOR */
#define DISK_PATH_SIZE   512 /* with NUL; a longer one is not kept */

/* Where the kernel and udev describe devices. */
struct disk_roots {
	const char *sysfs;
	const char *udev;
};
extern const struct disk_roots DISK_ROOTS; /* those of this node; tests have their own */

/* The disks of a table, and the devices that they are on this node. */
struct disk_devices {
	struct disk_list list;
	char numbers[DISK_PLACES][DISK_NUMBER_SIZE]; /* "" in the places of list.absent */
};

/* The device that a path or MAJOR:MINOR names. False, and "": the path leads to no block device. */
bool disk_scan_resolve(const char *name, char number[DISK_NUMBER_SIZE]);
/* Puts a device and its identity into a place. That is absent for "", a device that does not exist, and a placeholder. */
void disk_scan_put(const struct disk_roots *roots, struct disk_devices *disks, uint8_t place,
		   const char *number);
/*
 * Whether it is a path of a multipath device, or a partition of one. udev marks a path before that device is made, and until
 * then the links in /dev/disk/by-id lead to the path. A disk that udev has yet to look at counts as a path.
 */
bool disk_scan_is_path(const struct disk_roots *roots, const char *number);

/* The devices that have an identity and could be a disk of a mirror: no paths, no mirrors, no devices of clogd's. */
struct disk_scan {
	char **ids;
	char (*numbers)[DISK_NUMBER_SIZE];
	size_t count;
};
void disk_scan_all(const struct disk_roots *roots, struct disk_scan *scan);
void disk_scan_free(struct disk_scan *scan);
/* The one among them whose WWID `word` is (disk_id_is_named()). False: there is none, or more than one. */
bool disk_scan_find_wwid(const struct disk_roots *roots, const char *word,
			 char number[DISK_NUMBER_SIZE]);

/*
 * Changes `disks` from those that are named to those that disk_set_choose() chooses; a stranger stays in its place. Scans only
 * if a named disk is absent or wrong.
 */
void disk_scan_choose(const struct disk_roots *roots, const struct disk_set *set, uint32_t node,
		      struct disk_devices *disks, enum disk_source sources[DISK_PLACES]);

#endif

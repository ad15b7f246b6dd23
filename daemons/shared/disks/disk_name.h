/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an administrator calls a device of this node. Only sysfs is read, so a disk that hangs holds nothing up. */
#ifndef CLOGD_DAEMONS_DISK_NAME_H
#define CLOGD_DAEMONS_DISK_NAME_H

#include "daemons/shared/disks/disk_scan.h"

#define DISK_NAME_SIZE \
	144 /* with NUL: "/dev/mapper/" and the longest name that device-mapper allows */

/*
 * "/dev/sdb" or "/dev/mapper/mpatha" for MAJOR:MINOR; "" if there is no such device. A device that clogd has put on a labelled
 * disk stands for that disk.
 */
void disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE]);

/* The WWID of that disk, in the form of an identity (disk_set.h), or "". */
void disk_name_wwid(const struct disk_roots *roots, const char *number, char wwid[DISK_ID_SIZE]);

struct disk_text {
	char text[DISK_NAME_SIZE + DISK_ID_SIZE + sizeof("WWID , last seen as ")];
};

/*
 * For messages: "/dev/sdb, WWID naa.6001...", or without a `path`, "WWID naa.6001..., last seen as /dev/sdb". What is "" is
 * left out.
 */
struct disk_text disk_name_text(const char *path, const char *wwid, const char *last_path);

#endif

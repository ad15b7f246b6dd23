/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A made-up sysfs and udev database in a temporary directory, which is also the working directory. */
#ifndef CLOGD_TESTS_FAKE_SYSFS_H
#define CLOGD_TESTS_FAKE_SYSFS_H

#include "daemons/shared/disks/disk_scan.h"

extern const struct disk_roots FAKE_ROOTS; /* "sys" and "udev" */

/* A setup and a teardown for cmocka. */
int fake_sysfs_make(void **state);
int fake_sysfs_remove(void **state);
/* Makes the directories above the file. */
void fake_sysfs_write(const char *path, const char *text);
/* A SCSI disk; "" for one without a WWID. It replaces the device that had the number, and counts as another disk. */
void fake_sysfs_disk(const char *number, const char *wwid);
void fake_sysfs_map(const char *number, const char *name, const char *uuid);
void fake_sysfs_unplug(const char *number);

#endif

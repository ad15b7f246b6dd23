/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which devices this system's files are on. No file system but /dev is accessed, so a mirror whose I/O waits holds nothing up. */
#ifndef CLOGD_DAEMONS_SYSTEM_DISK_H
#define CLOGD_DAEMONS_SYSTEM_DISK_H

#include <stdbool.h>

#include "daemons/shared/disks/disk_scan.h"

/*
 * MAJOR:MINOR of the block device at that absolute path, or else of the one that holds that file. False: there is none.
 * `mountinfo`: as /proc/self/mountinfo.
 */
bool system_disk_of(const char *mountinfo, const char *path, char device[DISK_NUMBER_SIZE]);
/*
 * True when / or /usr is on the device, perhaps through others: suspended, it would take along the programs that could resume
 * it. `sysfs`: /sys.
 */
bool system_disk_is(const char *mountinfo, const char *sysfs, unsigned major_number,
		    unsigned minor_number);

#endif

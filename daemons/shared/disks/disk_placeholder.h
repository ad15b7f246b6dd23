/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Devices that stand in a table for disks that are absent, and fail all I/O. Each place has its own, so that the legs of a
 * table differ, and all mirrors of a node share them. They stay until the node reboots: saved tables name them by number,
 * and the kernel would give that number to another device.
 */
#ifndef CLOGD_DAEMONS_DISK_PLACEHOLDER_H
#define CLOGD_DAEMONS_DISK_PLACEHOLDER_H

#include "daemons/shared/disks/disk_scan.h"

#define DISK_PLACEHOLDER_PREFIX "clogd-absent-" /* followed by the place, from 1, or by "log" */

/* Makes it unless it exists, hidden from udev, LVM and blkid. Needs device_dm_init(). 0 or a negative errno. */
int disk_placeholder(uint8_t place, char number[DISK_NUMBER_SIZE]);

#endif

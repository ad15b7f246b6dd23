/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether a device-mapper device still has the queue limits that the devices below it call for. The kernel works them out only
 * when it puts a table into use (dm_table_set_restrictions() in dm-table.c), so they get outdated when a device below changes.
 * Only sysfs is used. Devices are named MAJOR:MINOR.
 */
#ifndef CLOGD_DAEMONS_QUEUE_LIMITS_H
#define CLOGD_DAEMONS_QUEUE_LIMITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/disks/disk_scan.h"

struct queue_verdict {
	/* The device does not take flushes, but should: one below it has a write cache, or it is the read device of a split mirror. */
	bool lacks_flush;
	/*
	 * It lacks flushes. Or it is the read device or the top device of a split mirror, and takes discards although a new table would
	 * refuse them. Or it is that top device, and any other limit differs from that of the write device. Other differences are
	 * harmless, or end with the change of legs that has caused them.
	 */
	bool is_outdated;
	/* It takes discards, and has several devices below it. sysfs does not tell whether such a device is a mirror. */
	bool may_discard_on_legs;
	bool is_split_top;
	uint64_t wanted; /* a digest of what the verdict rests on */
};

/* A mirror target also has its log device below it, which the kernel does not count. So that may seem outdated when it is not. */
struct queue_verdict queue_limits_judge(const char *device);
/* The answer for a mirror target with these legs. */
bool queue_limits_lag_behind(const char *device, char (*legs)[DISK_NUMBER_SIZE], size_t count);
bool queue_limits_has_cache(const char *device);
bool queue_limits_takes_discards(const char *device);
/* Makes the device refuse discards until it gets another table. 0 or a negative errno. */
int queue_limits_refuse_discards(const char *device);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is wrong around the mirrors of this node, and only an administrator can put right. Only /proc, /sys and /dev are read, so
 * a mirror whose I/O waits holds nothing up. Devices are named MAJOR:MINOR.
 */
#ifndef CLOGD_DAEMONS_HAZARDS_H
#define CLOGD_DAEMONS_HAZARDS_H

#include "common/uuidmap.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/dm/device_dm.h"

enum hazard {
	/* When a leg fails, writes wait for a change of legs. That needs memory, and saves its result. */
	HAZARD_SWAP,
	HAZARD_STATE_DIRECTORY,
	/* A device says that it has no write cache, and so drops the flushes that a disk below it needs. */
	HAZARD_NO_FLUSH_ABOVE,
	HAZARD_NO_FLUSH_BELOW,
	/* The read device of a split mirror could not claim a write cache (legs_plan.h). */
	HAZARD_NO_CACHE_CLAIMED,
	/* A logical volume is on a leg without a label, so its writes reach no other leg. */
	HAZARD_BYPASS,
	HAZARDS,
};

struct device_hazards {
	char name
		[DEVICE_NAME_SIZE]; /* in device-mapper; of a split mirror, that of the top device */
	char paths[HAZARDS][DISK_NAME_SIZE]; /* of one device or file that causes each; or "" */
};

/* `found` owns a struct device_hazards for each device that is concerned, by its name. Not all of these are mirrors. */

/* `swaps` and `mountinfo`: /proc/swaps, and the mounts that its paths refer to. */
void hazards_add_swap(struct uuidmap *found, const char *swaps, const char *mountinfo);
void hazards_add_state_directory(struct uuidmap *found, const char *path, const char *mountinfo);
/* For a device that queue_limits_judge() has found to lack flushes. */
void hazards_add_lack_of_flush(struct uuidmap *found, const char *device);
/* For any device-mapper device. */
void hazards_add_bypass(struct uuidmap *found, const char *device);

#endif

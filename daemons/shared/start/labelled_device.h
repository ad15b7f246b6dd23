/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The device of a labelled mirror on this node, with all that is below it. Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_LABELLED_DEVICE_H
#define CLOGD_DAEMONS_LABELLED_DEVICE_H

#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/start/labelled_list.h"

/*
 * Keeps other commands from creating or removing it, until what it returns is unlocked. Waits a while for one that
 * does.
 */
int labelled_device_lock(const char *name);
void labelled_device_unlock(int lock);

struct labelled_device_name {
	char text[DEVICE_NAME_SIZE];
};
/* What the device of the mirror `name` is called now. That is `name`, unless an administrator has renamed it. */
struct labelled_device_name labelled_device_name(const char *name);

/* The mirror target of the device `name`, or of the one that clogd has put below it. Needs a daemon. -ENXIO: no such device. */
int labelled_device_read(const char *name, struct dm_table *table, struct mirror_line *line);
/* 0; -ENXIO: there is no device of that name; -EEXIST: it is something else than this mirror; or another error. */
int labelled_device_find(const struct labelled_mirror *mirror);

struct labelled_start {
	const struct label_record *record; /* borrowed */
	struct disk_devices disks; /* each place has a device, if only one that fails all I/O */
	uint8_t first_leg;         /* the place that the table names first */
	uint8_t readable_legs;     /* so many legs of the table have all data */
	bool is_nosync;
};
/*
 * Makes the three devices of a split mirror, or one with the own target if its module is loaded. All I/O waits until clogd has
 * accepted that table, or replaced it. Returns when udev has made the links of the top device, or when I/O has waited for 30 s.
 * A failure leaves no device, and activity.h names it.
 */
int labelled_device_create(const char *name, const struct labelled_start *start);

/* Something keeps it open. */
bool labelled_device_is_open(const char *name);
/* Removes it, and the devices of a split mirror. */
int labelled_device_remove(const char *name);
/* Removes the devices of its disks. */
int labelled_device_release_disks(const char *name);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The device of a labelled mirror on this node, with all that is below it. Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_LABELLED_DEVICE_H
#define CLOGD_DAEMONS_LABELLED_DEVICE_H

#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/start/labelled_list.h"
#include "daemons/shared/start/table_line.h"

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
/* 0; -ENXIO: there is no device of that name; -EEXIST: it is something else than this mirror. */
int labelled_device_find(const struct labelled_mirror *mirror);

/* The table for a record, whose disks the caller has yet to put in with labelled_device_put(). */
void labelled_device_describe(const struct label_record *record, struct table_request *request);
/* `number` is borrowed. */
void labelled_device_put(struct table_request *request, uint8_t place, const char *number);
/*
 * Makes the three devices of a split mirror. `line`: of table_line(), whose first `readable` legs have all data. All I/O waits
 * until clogd has accepted that table, or replaced it. Returns when udev has made the links of the top device, or when I/O
 * has waited for 30 s. A failure leaves none of the three.
 */
int labelled_device_create(const char *name, const char *line, size_t readable);

/* Something keeps it open. */
bool labelled_device_is_open(const char *name);
/* Removes it, and the devices of a split mirror. */
int labelled_device_remove(const char *name);
/* Removes the devices of its disks. */
int labelled_device_release_disks(const char *name);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and changes device-mapper devices by name. Their tables have a single target for data. Never call this in the daemon
 * (device_helper.h says why). Errors are negative errno values.
 */
#ifndef CLOGD_DAEMONS_DM_TABLE_H
#define CLOGD_DAEMONS_DM_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "daemons/shared/dm/mirror_line.h"

/*
 * A table of the module's own target appears here as the kernel's mirror would have it: its type is "mirror", and its length includes
 * the reserve (LOGARGS_RESERVE). Only the first word of its parameters tells the two apart.
 */
struct dm_table {
	char type[32]; /* of the target; "" where there is no table */
	uint64_t length_sectors;
	char parameters[MIRROR_LINE_SIZE];
	/*
	 * The device is to claim a write cache and to refuse discards, whatever is below it. Only a target can make the kernel do
	 * that, so two short targets follow the one for data: log-writes always takes flushes, and snapshot-origin never takes
	 * discards (dm_table_supports_flush() and dm_table_supports_discards() in dm-table.c). They get no I/O, and are mapped to
	 * a device of zeroes, which has this device's name and DM_ZERO_SUFFIX, and disappears with the last table that uses it.
	 * A target that the kernel lacks is left out.
	 */
	bool has_tail;
};

#define DM_ZERO_SUFFIX "-zero"
/* The UUIDs of all devices that clogd makes for itself begin with this. */
#define DM_INTERNAL_UUID "LVM-clogd0"

#define DM_NUMBER_SIZE 24
/* No name has this character. Before MAJOR:MINOR it stands for the device with that number, whatever that is renamed to. */
#define DM_BY_NUMBER '/'

struct dm_state {
	bool exists;
	bool suspended;
	bool has_live;
	bool has_loaded;  /* a table that is not in use yet */
	bool is_internal; /* it has such a UUID */
	int open_count;
	char number[DM_NUMBER_SIZE]; /* MAJOR:MINOR */
};

int dm_table_state(const char *name, struct dm_state *state);
/* The table in use, or the one that is loaded. -ENODATA: it has none, or one of several targets. */
int dm_table_read(const char *name, bool loaded, struct dm_table *table);
/* The status line of the live table. */
int dm_table_status(const char *name, struct dm_table *table);
/* Has the kernel load the module of that type of target, if need be. -ENOPKG: there is none. */
int dm_table_find_target(const char *type);
/* -ENXIO: there is no such device (any more). -ENOPKG: the kernel lacks the target. */
int dm_table_load(const char *name, const struct dm_table *table);
/*
 * Loads the live table once more, which may have several targets. The words sync and nosync of a mirror's log are left out, because
 * they were for its first use.
 */
int dm_table_load_again(const char *name);
/* A device of clogd's own, without a table. udev makes no links for it and does not probe it; LVM and blkid skip it. */
int dm_table_create_internal(const char *name);
/* Loads a table into such a device, which is created if it does not exist. */
int dm_table_load_own(const char *name, const struct dm_table *table);
/* Drops the loaded table. */
int dm_table_clear(const char *name);
/* Without a flush: writes that a mirror holds back are kept for the next table. */
int dm_table_suspend(const char *name);
/*
 * The same for the top device of a split mirror (legs_plan.h). That waits for writes which the mirror below may hold until it
 * has another table, so it gives up with -ETIMEDOUT after this time. Uses SIGALRM. Never use it for a mirror target: after an
 * interrupted suspend that cannot be suspended again.
 */
int dm_table_suspend_above(const char *name, unsigned int seconds);
/* `is_internal`: it was made by dm_table_create_internal(). */
int dm_table_resume(const char *name, bool is_internal);
/*
 * Removes an internal device. If it is suspended and open, for example in a program that scans all disks, its reads fail from
 * now on and it disappears at the last close. If it is open otherwise: -EBUSY.
 */
int dm_table_remove(const char *name);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tables of one target, of devices by name: what changing a mirror's legs asks
 * of device-mapper. For the helper process (device_helper.h) only. Errors are
 * negative errno.
 */
#ifndef CLOGD_DAEMONS_DM_TABLE_H
#define CLOGD_DAEMONS_DM_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "daemons/shared/mirror_line.h"

struct dm_table {
	char type[32]; /* of the target; "" where there is no table */
	uint64_t length_sectors;
	char parameters[MIRROR_LINE_SIZE];
};

struct dm_state {
	bool exists;
	bool suspended;
	bool has_loaded; /* a table that is not in use yet */
	int open_count;
	char number[24]; /* MAJOR:MINOR */
};

int dm_table_state(const char *name, struct dm_state *state);
/* The table in use, or the one that is loaded. -ENODATA: it has none, or one of several targets. */
int dm_table_read(const char *name, bool loaded, struct dm_table *table);
/* The status line of the live table. */
int dm_table_status(const char *name, struct dm_table *table);
/* -ENXIO: there is no such device (any more). -ENOPKG: the kernel lacks the target. */
int dm_table_load(const char *name, const struct dm_table *table);
/*
 * The same for a device of clogd's own: made, without a table in use, if it is not there. udev makes no links for it, and
 * looks for nothing on it, nor if it is resumed as `hidden`. LVM and blkid skip it.
 */
int dm_table_load_own(const char *name, const struct dm_table *table);
/* Forgets the loaded table. */
int dm_table_clear(const char *name);
/* Without a flush: what the mirror holds is kept for the next table. */
int dm_table_suspend(const char *name);
/*
 * The same for the users' device above a mirror (legs_plan.h). It waits for writes that the mirror may hold until it has
 * another table, so it gives up after that time, with -ETIMEDOUT. Uses SIGALRM. Never for a mirror: one whose suspend was
 * interrupted cannot be suspended again.
 */
int dm_table_suspend_above(const char *name, unsigned int seconds);
/* Long enough for writes that nothing holds. */
#define DM_TABLE_WRITES_END_S 20
int dm_table_resume(const char *name, bool hidden);
/*
 * Nothing of worth may be under way in it. Where somebody has it open though it is suspended (a program that looks at all
 * disks, clogd's own read that wakes a kernel), reads fail from then on, and the last one that closes it removes it.
 */
int dm_table_remove(const char *name);

#endif

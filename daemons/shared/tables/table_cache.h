/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What helper processes save for later ones about a mirror that has disks without labels. It is in /run (mirror_file.h), because it
 * names devices by numbers that a reboot changes.
 */
#ifndef CLOGD_DAEMONS_TABLE_CACHE_H
#define CLOGD_DAEMONS_TABLE_CACHE_H

#include <stdbool.h>

#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/dm_table.h"

/* The administrator's table: it names all legs, also those that are not in use. Without it, legs cannot be changed. */
void table_cache_store(const char *uuid, const struct dm_table *table);
/* 0, or -ENODATA. */
int table_cache_load(const char *uuid, struct dm_table *table);

/* The disks of its legs, by place. What was never stored stays as it is. */
void table_cache_store_disks(const char *uuid, const struct leg_disk *disks, size_t count);
void table_cache_load_disks(const char *uuid, struct leg_disk *disks, size_t count);

#endif

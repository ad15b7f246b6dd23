/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What helper processes save about a mirror for later ones. It is under /run/clogd/legs, because it names devices by
 * numbers that a reboot changes.
 */
#ifndef CLOGD_DAEMONS_TABLE_CACHE_H
#define CLOGD_DAEMONS_TABLE_CACHE_H

#include <stdbool.h>

#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/dm_table.h"

/* A file of the mirror, named by an ending of at most 24 characters. It is replaced atomically. 0 or a negative errno. */
int table_cache_write(const char *uuid, const char *ending, const void *bytes, size_t size);
/* Returns the number of bytes; 0 if there is no such file. */
size_t table_cache_read(const char *uuid, const char *ending, void *bytes, size_t capacity);
void table_cache_remove(const char *uuid, const char *ending);
/* Those of all mirrors. */
void table_cache_remove_all(const char *ending);

/* The administrator's table: it names all legs, also those that are not in use. Without it, legs cannot be changed. */
void table_cache_store(const char *uuid, const struct dm_table *table);
/* 0, or -ENODATA. */
int table_cache_load(const char *uuid, struct dm_table *table);

/* The disks of its legs, by place. What was never stored stays as it is. */
void table_cache_store_disks(const char *uuid, const struct leg_disk *disks, size_t count);
void table_cache_load_disks(const char *uuid, struct leg_disk *disks, size_t count);

/*
 * From the beginning of a change to its end, we may have suspended the mirror or loaded tables for it, and will resume it.
 * `sectors` is the length of the longest of these tables; 0: unknown.
 */
void table_cache_begin_change(const char *uuid, uint64_t sectors);
void table_cache_end_change(const char *uuid);
bool table_cache_is_changing(const char *uuid);
uint64_t table_cache_changing_sectors(const char *uuid);
bool table_cache_any_changing(void);

#endif

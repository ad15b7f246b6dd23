/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The administrator's table as a redefinition (cluster/state/record/proposal.h) makes it on this node. The helper that votes saves
 * it. It counts from the moment when the cluster's disk set has its number and its size, and stays until the next vote or
 * until the mirror is removed. The files are those of mirror_file.h.
 */
#ifndef CLOGD_DAEMONS_NEXT_TABLE_H
#define CLOGD_DAEMONS_NEXT_TABLE_H

#include "cluster/state/record/proposal.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/files/disk_set_file.h"

struct next_table {
	uint32_t base_id;             /* of the administrator's table before; 0: not known */
	uint32_t base_live_id;        /* of the table that was live then */
	uint32_t devices_id;          /* of `table` */
	uint8_t sources[DISK_PLACES]; /* as in struct redefinition */
	struct dm_table base;
	struct dm_table table;
	struct disk_paths paths;
	char leaving
		[DISK_PLACES]
		[DISK_ID_SIZE]; /* the identities of the disks that leave, by their former places */
};

/*
 * The helper of a cancelled proposal may end after that of a later one. So a helper only stages its table, and the daemon
 * adopts that unless it has started a later helper, and discards it in any case. 0 or a negative errno; -ENOENT: none is staged.
 */
int next_table_stage(const char *uuid, uint64_t serial, const struct next_table *next);
int next_table_adopt(const char *uuid, uint64_t serial);
void next_table_discard(const char *uuid, uint64_t serial);
void next_table_remove(const char *uuid);

/* False: none was saved that has this number. */
bool next_table_load(const char *uuid, uint32_t devices_id, struct next_table *next);
/* The administrator's table with this number: the cached one, or else the next one, which is cached from then on. 0, or -ENODATA. */
int next_table_find_configured(const char *uuid, uint32_t devices_id, struct dm_table *table);
/*
 * For a node that has missed the redefinition: makes the next table from the live one and the cluster's disk set. It names
 * no devices, so all disks have to be found by their identities. 0, or a negative errno: -ENODATA if that is not possible.
 */
int next_table_derive(const char *uuid, const struct disk_set *set, const struct dm_table *live);
/* The size that the cluster, whose disk set is given, has agreed on with this table; 0: it has not. */
uint64_t next_table_agreed_sectors(const struct disk_set *set, const struct next_table *next);
/*
 * That size, until the live table is found to have it, which this notes. From then on it is `live_sectors`: a table that is
 * shorter again is from an administrator who shrinks the mirror.
 */
uint64_t next_table_wanted_sectors(const char *uuid, const struct disk_set *set,
				   const struct next_table *next, uint64_t live_sectors);
/* Moves what table_cache_load_disks() knows of the disks to their new places, unless that has been done. */
void next_table_move_disks(const char *uuid, const struct next_table *next);

#endif

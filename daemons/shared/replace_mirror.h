/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a mirror that is in use on this node a table with other disks. If the mirror is split (legs_plan.h), the new
 * table goes to the top device, and the lower devices are removed.
 */
#ifndef CLOGD_DAEMONS_REPLACE_MIRROR_H
#define CLOGD_DAEMONS_REPLACE_MIRROR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/dm_table.h"
#include "daemons/shared/legs_plan.h"

struct replace_mirror {
	struct legs_names names;
	bool is_split; /* the lower devices exist */
	struct dm_table table;
	uint32_t sector_bytes;         /* its logical sector size */
	struct mirror_line configured; /* the administrator's, with its legs in their usual order */
};

/* Sets only names and is_split. `uuid`: as the daemon prints it. 0 or a negative errno. */
int replace_mirror_name(const char *uuid, struct replace_mirror *mirror);
/* `configured_id`: the number of the administrator's table. 0 or a negative errno. */
int replace_mirror_find(const char *uuid, uint32_t configured_id, struct replace_mirror *mirror);
/* Somebody has removed it since. */
bool replace_mirror_is_gone(const struct replace_mirror *mirror);
/* This node's kernel has had no error of that leg under the present table, or clogd has dealt with it. */
bool replace_mirror_has_leg(const struct replace_mirror *mirror, size_t place);
/*
 * Loads a table with these parameters and suspends the mirror. Writes that it holds are kept for the next table. Returns
 * 0, or a negative errno after undoing both.
 */
int replace_mirror_suspend(const struct replace_mirror *mirror, const char *parameters);
/* Only loads it: for a mirror that the call above has suspended. After an error, what was loaded stays. */
int replace_mirror_load(const struct replace_mirror *mirror, const char *parameters);
/*
 * Resume the mirror with the new table (go_on) or the old one (go_back). Both are idempotent. They return 0 or a
 * negative errno, -ENOTRECOVERABLE if the mirror cannot be resumed.
 */
int replace_mirror_go_on(const struct replace_mirror *mirror);
int replace_mirror_go_back(const struct replace_mirror *mirror, const char *parameters);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mirror in use on this node, whose table is to name other legs. While a leg is not in use clogd has put two devices
 * below the one that users have (legs_plan.h): they go when it is a mirror again.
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
	bool is_split; /* those devices are there */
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
 * Loads a table with these parameters, and suspends the mirror: what it holds is kept for the next table. 0, or a negative
 * errno, and then all is as it was.
 */
int replace_mirror_suspend(const struct replace_mirror *mirror, const char *parameters);
/* Only loads it: for a mirror that the call above has suspended. After an error, what was loaded stays. */
int replace_mirror_load(const struct replace_mirror *mirror, const char *parameters);
/*
 * With the new table, or with the one that it had. Either may be done again when it was broken off, or when nothing is left
 * to do. 0 or a negative errno: -ENOTRECOVERABLE when the mirror cannot be resumed.
 */
int replace_mirror_go_on(const struct replace_mirror *mirror);
int replace_mirror_go_back(const struct replace_mirror *mirror, const char *parameters);

#endif

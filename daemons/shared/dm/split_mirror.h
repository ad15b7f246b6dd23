/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tables of the top device and the read device of a split mirror (legs_plan.h). Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_SPLIT_MIRROR_H
#define CLOGD_DAEMONS_SPLIT_MIRROR_H

#include "cluster/state/stack/stack.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"

/* The two lower devices must exist. */
int split_mirror_load_top(const struct legs_names *names, uint64_t length_sectors);
/* `legs`: those that may be read, in the order in which they are tried. */
int split_mirror_load_reads(const struct legs_names *names, uint64_t length_sectors,
			    const struct mirror_leg *legs, size_t count);
/*
 * The live table of the read device, without its length. This needs no daemon. It has no legs if it cannot be read.
 * `writes`: the live table of the write device, which `read_position` refers to; NULL if that is of no interest.
 */
struct stack_table split_mirror_reads(const struct legs_names *names,
				      const struct mirror_line *writes);
/* Of a labelled mirror: a daemon answers for the live table of that write device, or own target, and has not refused it. */
bool split_mirror_is_accepted(const char *name);

#endif

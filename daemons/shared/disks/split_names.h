/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the present names of a mirror's devices (legs_plan.h) by how the kernel has stacked them, because an administrator can
 * rename any of them. A device that does not exist gets the name that clogd would give it. Needs no daemon. Errors are those of
 * legs_names_of().
 */
#ifndef CLOGD_DAEMONS_SPLIT_NAMES_H
#define CLOGD_DAEMONS_SPLIT_NAMES_H

#include "daemons/shared/dm/legs_plan.h"

/* `mirror`: the device with the mirror target. `is_split`: that is the write device. */
int split_names_find(const char *mirror, struct legs_names *names, bool *is_split);
/* `name`: the one that the top device had when it was made. That device or the write device must have kept its name. */
int split_names_recall(const char *name, struct legs_names *names);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a labelled mirror gains is zeroed first, so that it needs no full copy: new disks, and the space behind its end. */
#ifndef CLOGD_CLOGCTL_REDEFINE_ZERO_H
#define CLOGD_CLOGCTL_REDEFINE_ZERO_H

#include <stdbool.h>

#include "cluster/state/record/disk_set.h"

struct claims;
struct redefine;

/* The mirror has a write map, and the administrator has not asked for a full copy. */
bool redefine_zero_is_wanted(const struct redefine *redefine);

/* Both return false, with a reason in the plan, if the command has to stop. A disk that cannot be zeroed is no such reason. */

/* `labels`: the identities of the new disks, by their places. */
bool redefine_zero_new_disks(struct redefine *redefine, char labels[DISK_PLACES][DISK_ID_SIZE]);

/* Zeroes those of the mirror's disks that the caller has claimed, which keeps other commands from enlarging the mirror. */
bool redefine_zero_growth(struct redefine *redefine, const struct claims *claims);

#endif

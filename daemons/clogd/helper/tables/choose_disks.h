/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which device of this node belongs in each place of a mirror. The number that a table once had for a disk is only
 * a first guess: as soon as no table holds the disk, it may vanish, and the kernel may give its number to another one.
 */
#ifndef CLOGD_DAEMONS_CHOOSE_DISKS_H
#define CLOGD_DAEMONS_CHOOSE_DISKS_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

/* Given both tables of the mirror, fills `disks` and the masks, and puts the chosen devices into `configured`. */
void choose_disks(const struct disk_roots *roots, const struct legs_request *request,
		  struct legs_mirror *mirror);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the daemon which disks a table has. No disk is read: the table's RESUME waits for the answer. */
#ifndef CLOGD_DAEMONS_IDENTIFY_H
#define CLOGD_DAEMONS_IDENTIFY_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

/* HELPER_IDENTIFY. 0 or a negative errno. */
int identify_disks(const struct legs_request *request, struct disk_devices *told);
/* The disks as the daemon is told them. */
void identify_tell_disks(const struct disk_devices *disks, uint16_t unusable,
			 struct disk_devices *told);

#endif

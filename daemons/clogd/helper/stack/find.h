/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a mirror on this node by its uuid: its devices, its live table, and its disks. Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_FIND_H
#define CLOGD_DAEMONS_FIND_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

int find_mirror(const struct legs_request *request, struct legs_mirror *mirror);
/* Only the names of its devices. `is_split`: the device that has the log is names->write. */
int find_mirror_names(const char *uuid, struct legs_names *names, bool *is_split);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the administrator's table of a mirror, and this node's disks for it. */
#ifndef CLOGD_DAEMONS_FROM_TABLE_H
#define CLOGD_DAEMONS_FROM_TABLE_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

/* Fills in what follows the live table in `mirror`. 0 or a negative errno; -ENODATA: that table is not in use, and was not kept. */
int from_table_describe(const struct legs_request *request, struct legs_mirror *mirror);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out which disks of a mirror fail: probes each leg and the log device, and reads the errors that the kernel had. */
#ifndef CLOGD_DAEMONS_LOOK_H
#define CLOGD_DAEMONS_LOOK_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

/* HELPER_LOOK and HELPER_LEG_ERRORS. They return 0 or a negative errno. */
int look_at_disks(const struct legs_request *request, struct helper_legs *answer);
int look_list_errors(const struct helper_request *request);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells from sysfs whether a device is a disk, or something whose contents others may have chosen. No device is opened. */
#ifndef CLOGD_DAEMONS_DISK_MEDIUM_H
#define CLOGD_DAEMONS_DISK_MEDIUM_H

#include "cluster/state/label/label_owner.h"

/* `sysfs` is LEG_DISK_SYSFS. `number`: MAJOR:MINOR. */
enum label_medium disk_medium_of(const char *sysfs, const char *number);

#endif

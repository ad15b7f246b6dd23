/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the devices that have a certain log. Not for the daemon itself (device_dm.h). */
#ifndef CLOGD_DAEMONS_DEVICE_FIND_H
#define CLOGD_DAEMONS_DEVICE_FIND_H

#include "daemons/shared/dm/device_dm.h"

/* As device_dm_scan(), but it need only have the devices with this log. Reads all devices, unless they have the name that the UUID tells. */
int device_dm_scan_log(const char *uuid, struct device_list *list);
/* One of these. 0, DEVICE_GONE, or another negative errno. */
int device_dm_find(const char *uuid, struct device_entry *entry);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Multipath devices that queue I/O because they have no path (drivers/md/dm-mpath.c). Only for helper processes. Devices are
 * named MAJOR:MINOR.
 */
#ifndef CLOGD_DAEMONS_MULTIPATH_H
#define CLOGD_DAEMONS_MULTIPATH_H

#include <stdbool.h>
#include <stddef.h>

/* Given the parameters of its table and its status. */
bool multipath_lines_hold_io(const char *table, const char *status);
/* The device is such a multipath device. */
bool multipath_holds_io(const char *device);
/* The device is one, or lies above one. */
bool multipath_holds_io_of(const char *device);

/*
 * Lets I/O fail on those of the devices that hold it, until the mirrors on them are suspended, but for 10 s at most. Then
 * they queue again, so no setting stays changed if the daemon dies. If the calling process is killed, the next
 * multipath_restore() finishes its work. 0, or the negative errno of a device for which that failed.
 */
int multipath_release(const char *const *devices, size_t count);
/* Waits for a release that is under way, and ends one that was interrupted. */
int multipath_restore(void);

#endif

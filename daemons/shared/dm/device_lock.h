/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whoever loads a table for a device holds this lock (clogd(8)), and clogd's helpers also while they suspend it. There is one
 * lock file for each device name.
 */
#ifndef CLOGD_DAEMONS_DEVICE_LOCK_H
#define CLOGD_DAEMONS_DEVICE_LOCK_H

/* Held as long as this process lives. 0, -EBUSY when somebody has it, or another negative errno. */
int device_lock_name(const char *name);
/* The same, held until the descriptor that it returns is closed. */
int device_lock_open(const char *name);

#endif

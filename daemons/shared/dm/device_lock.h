/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whoever loads a table for a device holds this lock (clogd(8)), and clogd's helpers also while they suspend it. There is one
 * lock file for each device name.
 */
#ifndef CLOGD_DAEMONS_DEVICE_LOCK_H
#define CLOGD_DAEMONS_DEVICE_LOCK_H

/* Held until the descriptor that it returns is closed. -EBUSY when somebody has it, or another negative errno. */
int device_lock_open(const char *name);
/* The same, held until device_lock_release_all() and for at most two names. Returns 0 instead of a descriptor. */
int device_lock_name(const char *name);
void device_lock_release_all(void);

#endif

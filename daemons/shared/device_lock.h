/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lock that whoever suspends a device, or loads a table for it, holds
 * (clogd(8)): a file for each name of a device.
 */
#ifndef CLOGD_DAEMONS_DEVICE_LOCK_H
#define CLOGD_DAEMONS_DEVICE_LOCK_H

/* Held as long as this process lives. 0, -EBUSY when somebody has it, or another negative errno. */
int device_lock_name(const char *name);
/* The same, held until the descriptor that it returns is closed. */
int device_lock_open(const char *name);

#endif

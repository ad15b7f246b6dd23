/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Block devices by number. Nodes without udev need not list a device in /dev. Thread safe; opening may block. */
#ifndef CLOGD_DAEMONS_DEVICE_NODE_H
#define CLOGD_DAEMONS_DEVICE_NODE_H

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>

#include "daemons/shared/paths.h"

/* "MAJOR:MINOR", decimal, and nothing else. */
bool device_node_parse(const char *text, unsigned *major_number, unsigned *minor_number);

/*
 * Opens the device's node in /dev. Where that is missing, or belongs to another user (under systemd the daemon has CAP_MKNOD, but
 * not CAP_DAC_OVERRIDE), opens a node made for the purpose in `directory` and removed again. Returns a descriptor or a
 * negative errno.
 */
int device_node_open(const char *directory, unsigned major_number, unsigned minor_number,
		     int flags);

/*
 * The same through a node in `directory` that stays until the next boot. File locks belong to a node and not to its device, so
 * this is for processes that must see each other's. Without the right to make or open that node, it uses device_node_open().
 */
int device_node_open_kept(const char *directory, unsigned major_number, unsigned minor_number,
			  int flags);

/* device_node_open() with the usual directory. `number`: as device_node_parse() takes it, or the result is -EINVAL. */
static inline int device_node_open_number(const char *number, int flags)
{
	unsigned major_number;
	unsigned minor_number;

	return device_node_parse(number, &major_number, &minor_number)
		       ? device_node_open(PROCESS_NODE_DIR, major_number, minor_number,
					  O_CLOEXEC | flags)
		       : -EINVAL;
}

#endif

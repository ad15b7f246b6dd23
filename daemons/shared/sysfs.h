/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel says of a device in its folder below /sys. */
#ifndef CLOGD_DAEMONS_SYSFS_H
#define CLOGD_DAEMONS_SYSFS_H

#include <stdbool.h>
#include <stddef.h>

/* The first line of a file in that folder, without its end; false: it cannot be read. */
bool sysfs_read_line(const char *folder, const char *name, char *line, size_t size);
/* The attribute exists, and begins so. `prefix` has fewer than 32 bytes. */
bool sysfs_begins_with(const char *folder, const char *name, const char *prefix);

#endif

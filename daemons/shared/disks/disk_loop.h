/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A loop device neither opens its disk exclusively nor counts as its holder, so it has to be searched for. */
#ifndef CLOGD_DAEMONS_DISK_LOOP_H
#define CLOGD_DAEMONS_DISK_LOOP_H

#include <stdbool.h>

#define DISK_LOOP_NAME_SIZE 32

/*
 * Finds a loop device of this node on the disk MAJOR:MINOR, on one of its partitions, or on one of its paths. `name` gets the
 * path of the loop device, and may be NULL. Does no I/O on the disk.
 */
bool disk_loop_find(const char *number, char name[DISK_LOOP_NAME_SIZE]);

#endif

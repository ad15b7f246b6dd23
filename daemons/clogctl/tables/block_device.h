/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel says of a block device, for a table. */
#ifndef CLOGD_CLOGCTL_BLOCK_DEVICE_H
#define CLOGD_CLOGCTL_BLOCK_DEVICE_H

#include "daemons/clogctl/tables/table_line.h"

/* 0 or a negative errno; -ENOTBLK for what is no block device. The path is borrowed. */
int block_device_look_up(const char *path, struct table_device *device);

/* Adds to device->below what that number lies on: the disk of a partition, the devices of a volume; `sys` is "/sys". */
void block_device_find_below(const char *sys, uint64_t number, struct table_device *device);

#endif

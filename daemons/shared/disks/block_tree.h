/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How block devices are stacked on each other, from sysfs. Devices are named MAJOR:MINOR. */
#ifndef CLOGD_DAEMONS_BLOCK_TREE_H
#define CLOGD_DAEMONS_BLOCK_TREE_H

#include <stdbool.h>
#include <stddef.h>

/* Returns whether to go on beyond that device. */
typedef bool block_visit_fn(void *context, const char *device);

/* Visits the device and all that it is made of. A device that is reached in several ways is visited for each. */
void block_tree_down(const char *device, void *context, block_visit_fn *visit);
/* The same with all that is made of it. */
void block_tree_up(const char *device, void *context, block_visit_fn *visit);
/* Visit only the devices directly below or above it. These and the next ignore what `visit` returns. */
void block_tree_slaves(const char *device, void *context, block_visit_fn *visit);
void block_tree_holders(const char *device, void *context, block_visit_fn *visit);
/* Visits each device-mapper device of this node. */
void block_tree_mapped(void *context, block_visit_fn *visit);
bool block_tree_has_holder(const char *device);
bool block_tree_is_holder(const char *holder, const char *device);
/* The first line of one of its attributes, such as dm/name. False: it has none. */
bool block_tree_read(const char *device, const char *attribute, char *line, size_t size);
/* It is a device-mapper device whose name ends with that. */
bool block_tree_name_ends_with(const char *device, const char *end);
/* It is a suspended device-mapper device. */
bool block_tree_is_suspended(const char *device);

#endif

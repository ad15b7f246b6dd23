/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is kept for each log, found by the log's UUID in logarithmic time: a node may have thousands of logs, and some of
 * these maps are asked for each request.
 */
#ifndef CLOGD_COMMON_UUIDMAP_H
#define CLOGD_COMMON_UUIDMAP_H

#include <stddef.h>

struct uuidmap_entry;

/* All zero: empty. An empty one holds no memory. */
struct uuidmap {
	struct uuidmap_entry *entries;
	size_t count;
};

/* NULL: there is none. */
void *uuidmap_find(const struct uuidmap *map, const char *uuid);
/* Ascending by UUID, so in the same order on each node; NULL from `count` on. Adding or removing one moves those after it. */
void *uuidmap_at(const struct uuidmap *map, size_t index);
/* The map must not have that UUID yet. `uuid` is not copied: it is usually a member of `value`. */
void uuidmap_add(struct uuidmap *map, const char *uuid, void *value);
/* Returns the value, which is the caller's to free; NULL: there was none. */
void *uuidmap_remove(struct uuidmap *map, const char *uuid);
/* Calls `free_value` for each value. The map is empty then. */
void uuidmap_clear(struct uuidmap *map, void (*free_value)(void *value));

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The activity window: regions whose mark is kept after the kernel cleared
 * them, or made before it asks, oldest first out. It allocates only when it has more regions than ever before.
 */
#ifndef CLOGD_CLUSTER_WINDOW_H
#define CLOGD_CLUSTER_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/regionset.h"

struct window;

/* Why a region is in. */
enum window_place {
	WINDOW_NOT_IN,
	WINDOW_CLEARED,
	WINDOW_AHEAD, /* not written yet */
};

struct window *window_new(uint32_t capacity);
void window_free(struct window *window);
uint32_t window_capacity(const struct window *window);
/* It does not shrink below the number of regions that it has. */
void window_resize(struct window *window, uint32_t capacity);
/* Adds a region as the newest; it must not be in, and the window must not be full. */
void window_add(struct window *window, uint32_t region, enum window_place place, uint64_t now_ms);
/* Returns the place that it had. */
enum window_place window_remove(struct window *window, uint32_t region);
bool window_contains(const struct window *window, uint32_t region);
bool window_is_full(const struct window *window);
uint32_t window_count(const struct window *window);
/* Adds all its regions to the set. */
void window_collect(const struct window *window, struct regionset *set);
bool window_has_ahead(const struct window *window);
/* Lists up to `most` of the regions that are WINDOW_AHEAD; returns how many. */
uint32_t window_list_ahead(const struct window *window, uint32_t *regions, uint32_t most);
/* The oldest region and when it came in; false when empty. */
bool window_oldest(const struct window *window, uint32_t *region, uint64_t *since_ms);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The activity window: regions whose mark is kept after the kernel cleared them, or made before it asks, oldest first out.
 * It may have millions, so it keeps no time for each: regions that came in at about the same time form a generation.
 */
#ifndef CLOGD_CLUSTER_WINDOW_H
#define CLOGD_CLUSTER_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/regionset.h"

struct window;

struct window *window_new(void);
void window_free(struct window *window);
/* A generation takes regions for `span_ms`, or until it has brought so many new ones. */
void window_size_generations(struct window *window, uint64_t span_ms, uint64_t regions);
const struct regionset *window_regions(const struct window *window);
/* The number of regions, without the cost of counting a set. */
uint64_t window_count(const struct window *window);

/* These regions are the newest now, whether they were in or not. */
void window_add(struct window *window, const struct regionset *regions, uint64_t now_ms);
/* As window_add(), for one region. If its whole aligned extent is in, all of that is the newest now. */
void window_touch(struct window *window, uint32_t region, uint32_t extent_regions, uint64_t now_ms);
void window_remove(struct window *window, const struct regionset *regions);
void window_clear(struct window *window);

/* When the oldest generation got its first region, and its last one. False: the window is empty. */
bool window_oldest(const struct window *window, uint64_t *first_ms, uint64_t *last_ms);
/* Removes up to `most` regions of that generation, and returns them as a set for the caller to free. */
struct regionset *window_take_oldest(struct window *window, uint64_t most);
/* The same for all generations whose last region is at least that old. *last_ms: when the newest of these came. NULL: none is. */
struct regionset *window_take_aged(struct window *window, uint64_t age_ms, uint64_t now_ms,
				   uint64_t *last_ms);

#endif

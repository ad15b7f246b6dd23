/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/window.h"

#include <assert.h>
#include <stdlib.h>

#include "common/memory.h"

#define GENERATIONS_MAX 24

struct generation {
	struct regionset *regions;
	uint64_t first_ms, last_ms;
};

struct window {
	uint64_t span_ms, newcomers_max;
	struct regionset *all;
	uint64_t count;
	/* Oldest first. None is empty, and no two share a region. */
	struct generation generations[GENERATIONS_MAX];
	size_t generation_count;
	uint64_t newcomers; /* that the newest one has added to `all` */
};

struct window *window_new(void)
{
	struct window *window = memory_new(1, sizeof(*window));

	window->all = regionset_new();
	return window;
}

void window_free(struct window *window)
{
	window_clear(window);
	regionset_free(window->all);
	free(window);
}

void window_size_generations(struct window *window, uint64_t span_ms, uint64_t regions)
{
	window->span_ms = span_ms;
	window->newcomers_max = regions;
}

const struct regionset *window_regions(const struct window *window)
{
	return window->all;
}

uint64_t window_count(const struct window *window)
{
	return window->count;
}

static void drop_empty(struct window *window)
{
	size_t kept = 0;

	for (size_t i = 0; i < window->generation_count; i++)
		if (regionset_is_empty(window->generations[i].regions))
			regionset_free(window->generations[i].regions);
		else
			window->generations[kept++] = window->generations[i];
	window->generation_count = kept;
}

/* The generation that takes regions now. The caller gives it some. */
static struct generation *newest(struct window *window, uint64_t now_ms)
{
	struct generation *generations = window->generations;

	if (window->generation_count == 0 || window->newcomers >= window->newcomers_max ||
	    now_ms > generations[window->generation_count - 1].first_ms + window->span_ms) {
		if (window->generation_count == GENERATIONS_MAX) {
			regionset_add_all(generations[1].regions, generations[0].regions);
			regionset_clear(generations[0].regions);
			drop_empty(window);
		}
		generations[window->generation_count++] =
			(struct generation){.regions = regionset_new(), .first_ms = now_ms};
		window->newcomers = 0;
	}
	generations[window->generation_count - 1].last_ms = now_ms;
	return &generations[window->generation_count - 1];
}

void window_add(struct window *window, const struct regionset *regions, uint64_t now_ms)
{
	uint64_t before = window->count;

	if (regionset_is_empty(regions))
		return;
	regionset_add_all(newest(window, now_ms)->regions, regions);
	for (size_t i = 0; i + 1 < window->generation_count; i++)
		regionset_remove_all(window->generations[i].regions, regions);
	drop_empty(window);
	regionset_add_all(window->all, regions);
	window->count = regionset_count(window->all);
	window->newcomers += window->count - before;
}

void window_touch(struct window *window, uint32_t region, uint32_t extent_regions, uint64_t now_ms)
{
	struct regionset *regions = newest(window, now_ms)->regions;
	uint64_t first = region - region % extent_regions;
	uint64_t end = first + extent_regions;

	if (!regionset_add(regions, region))
		return;
	if (regionset_add(window->all, region)) {
		window->count++;
		window->newcomers++;
		return;
	}
	if (regionset_count_range(window->all, first, end) < extent_regions) {
		for (size_t i = 0; i + 1 < window->generation_count; i++)
			regionset_remove(window->generations[i].regions, region);
	} else {
		regionset_add_range(regions, first, end);
		for (size_t i = 0; i + 1 < window->generation_count; i++)
			regionset_remove_range(window->generations[i].regions, first, end);
	}
	drop_empty(window);
}

void window_remove(struct window *window, const struct regionset *regions)
{
	if (!regionset_overlaps(window->all, regions))
		return;
	for (size_t i = 0; i < window->generation_count; i++)
		regionset_remove_all(window->generations[i].regions, regions);
	drop_empty(window);
	regionset_remove_all(window->all, regions);
	window->count = regionset_count(window->all);
}

void window_clear(struct window *window)
{
	while (window->generation_count > 0)
		regionset_free(window->generations[--window->generation_count].regions);
	regionset_clear(window->all);
	window->count = 0;
}

static bool is_aged(const struct window *window, size_t generation, uint64_t age_ms,
		    uint64_t now_ms)
{
	return generation < window->generation_count &&
	       window->generations[generation].last_ms + age_ms <= now_ms;
}

bool window_oldest(const struct window *window, uint64_t *first_ms, uint64_t *last_ms)
{
	if (window->generation_count == 0)
		return false;
	*first_ms = window->generations[0].first_ms;
	*last_ms = window->generations[0].last_ms;
	return true;
}

/* The end of the shortest range from 0 that has `count` members. */
static uint64_t end_of_lowest(const struct regionset *set, uint64_t count)
{
	uint64_t low = 0, high = UINT64_C(1) << 32;

	while (low < high) {
		uint64_t middle = low + (high - low) / 2;

		if (regionset_count_range(set, 0, middle) < count)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct regionset *window_take_oldest(struct window *window, uint64_t most)
{
	const struct regionset *oldest = window->generations[0].regions;
	struct regionset *taken;

	assert(window->generation_count > 0);
	taken = regionset_count(oldest) <= most ? regionset_copy(oldest)
						: regionset_part(oldest, regionset_next(oldest, 0),
								 end_of_lowest(oldest, most));
	window_remove(window, taken);
	return taken;
}

struct regionset *window_take_aged(struct window *window, uint64_t age_ms, uint64_t now_ms,
				   uint64_t *last_ms)
{
	struct regionset *taken = NULL;

	for (size_t i = 0; is_aged(window, i, age_ms, now_ms); i++) {
		if (!taken)
			taken = regionset_new();
		regionset_add_all(taken, window->generations[i].regions);
		*last_ms = window->generations[i].last_ms;
	}
	if (taken)
		window_remove(window, taken);
	return taken;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/width.h"

#include "common/regionset.h"

#define PERIOD_MS 500
/* A load is held up if it waits for more than one part in so many. */
#define HELD_UP_SHARE 3
/* How long one such observation counts. */
#define HELD_UP_MS 2000
/* Its marks age so many times more slowly, and grow as many times faster. */
#define HELD_UP_FACTOR 8
/* What a wait takes beyond this is the time of a slow disk. The load would be slow without any first writes too. */
#define WAIT_MAX_MS 2
#define WEIGHT_ONE  8

/* `number` is rounded down; 1 for 0. */
static uint32_t power_of_two(uint64_t number)
{
	uint32_t power = 1;

	while (power <= number / 2)
		power *= 2;
	return power;
}

void width_count_write(struct width *width, const struct width_limits *limits, uint64_t now_ms)
{
	if (now_ms >= width->counted_since_ms + PERIOD_MS) {
		width->counted_since_ms = now_ms;
		width->first_writes = 0;
	}
	if (++width->first_writes >= limits->writes)
		width->busy_until_ms = now_ms + PERIOD_MS;
}

/*
 * The more of an area is marked, the less can longer marks add to the cost of a crash, so the shorter are the waits that
 * justify them. A wait counts twice where three quarters are marked, and 29 times where one extent is missing.
 */
static uint32_t weight_of_wait(uint64_t marked, uint64_t area)
{
	uint64_t left =
		area - marked > area / WIDTH_AREA_MARKS ? area - marked : area / WIDTH_AREA_MARKS;

	return WEIGHT_ONE + (uint32_t)(marked * marked / (left * left));
}

uint32_t width_for_write(struct width *width, uint32_t region, const struct regionset *marked,
			 const struct width_limits *limits, uint64_t now_ms)
{
	uint64_t area = (uint64_t)WIDTH_AREA_MARKS * power_of_two(limits->most);
	uint64_t first = region - region % area;
	uint64_t near = regionset_count_range(marked, first, first + area);
	uint32_t most = power_of_two(limits->room < limits->most ? limits->room : limits->most);
	uint32_t regions = 1;

	width->weight = weight_of_wait(near, area);
	/* A steady load leaves a gap now and then. These first writes are too few to count as busy, but they never end. */
	if (near >= area / 8 * 7)
		return most;
	if (now_ms >= width->busy_until_ms)
		return 1;
	if (width_is_held_up(width, now_ms))
		near *= HELD_UP_FACTOR;
	while (regions < most && near >= (uint64_t)regions * limits->writes)
		regions *= 2;
	return regions;
}

uint64_t width_count_wait(struct width *width, uint64_t since_ms, uint64_t now_ms)
{
	uint64_t waited_ms = now_ms - since_ms < WAIT_MAX_MS ? now_ms - since_ms : WAIT_MAX_MS;
	uint64_t period_ms = now_ms - width->timed_since_ms;
	bool is_held_up;

	width->waited_ms += waited_ms * width->weight;
	if (period_ms < PERIOD_MS)
		return 0;
	is_held_up = width->waited_ms * HELD_UP_SHARE > period_ms * WEIGHT_ONE;
	width->timed_since_ms = now_ms;
	width->waited_ms = 0;
	if (!is_held_up)
		return 0;
	width->held_up_until_ms = now_ms + HELD_UP_MS;
	return period_ms - period_ms / HELD_UP_FACTOR;
}

bool width_is_held_up(const struct width *width, uint64_t now_ms)
{
	return now_ms < width->held_up_until_ms;
}

uint64_t width_ms_since_held_up(const struct width *width, uint64_t now_ms)
{
	if (width->held_up_until_ms == 0)
		return UINT64_MAX;
	return width_is_held_up(width, now_ms) ? 0 : now_ms - width->held_up_until_ms;
}

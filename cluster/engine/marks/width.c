/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/width.h"

#include "common/regionset.h"

#define PERIOD_MS 500
/* A load is held up if it waits for more of its time. One job whose log is as fast as its legs waits half, with any bitmap. */
#define HELD_UP_PERCENT 60
/* How long one such observation counts. */
#define HELD_UP_MS 2000
/* Its marks grow so many times as fast, and last up to as many hold times. */
#define HELD_UP_FACTOR 8
/* What a wait takes beyond this is the time of a slow disk. The load would be slow without any first writes too. */
#define WAIT_MAX_MS 4
#define WEIGHT_ONE  4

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
 * justify them. A wait counts three times where three quarters are marked, and 57 times where one extent is missing.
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
	if (width->held_up_ms && now_ms < width->held_up_ms + HELD_UP_MS)
		near *= HELD_UP_FACTOR;
	while (regions < most && near >= (uint64_t)regions * limits->writes)
		regions *= 2;
	return regions;
}

/*
 * The extra time grows faster than marks age, so none ends while the load is held up. It shrinks slowly: the load then meets the
 * first marks that have ended while most are still there.
 */
void width_count_wait(struct width *width, uint64_t since_ms, uint32_t hold_ms, uint64_t now_ms)
{
	uint64_t waited_ms = now_ms - since_ms < WAIT_MAX_MS ? now_ms - since_ms : WAIT_MAX_MS;
	uint64_t period_ms = now_ms - width->timed_since_ms;

	width->waited_ms += waited_ms * width->weight;
	if (period_ms < PERIOD_MS)
		return;
	if (width->waited_ms * 100 > period_ms * WEIGHT_ONE * HELD_UP_PERCENT) {
		uint64_t extra_ms = width_extra_hold_ms(width, now_ms) + 2 * period_ms;
		uint32_t most_ms = (HELD_UP_FACTOR - 1) * hold_ms;

		width->extra_hold_ms = extra_ms < most_ms ? (uint32_t)extra_ms : most_ms;
		width->held_up_ms = now_ms;
	}
	width->timed_since_ms = now_ms;
	width->waited_ms = 0;
}

uint32_t width_extra_hold_ms(const struct width *width, uint64_t now_ms)
{
	uint64_t less_ms = (now_ms - width->held_up_ms) / 4;

	return less_ms < width->extra_hold_ms ? width->extra_hold_ms - (uint32_t)less_ms : 0;
}

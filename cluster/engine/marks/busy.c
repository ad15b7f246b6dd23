/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/width.h"

#include "common/regionset.h"

#define PERIOD_MS 500
/* A load is held up if it waits for more of its time. One job whose log is as fast as its legs waits half, with any bitmap. */
#define HELD_UP_PERCENT 60
/* How long one such observation counts. */
#define HELD_UP_MS 2000
/* Its marks last up to so many hold times. */
#define HOLD_TIMES_MAX 8
/* If it needs them for so many, and has marked this much of its areas, it also gets extents that it has not written yet. */
#define GAPS_HOLD_TIMES 2
#define GAPS_PERCENT    50
/* Idle marks are kept where this much of their area is in use. GAPS_PERCENT is enough if marks cannot last any longer. */
#define KEEP_PERCENT 75
/* What a wait takes beyond this is the time of a slow disk. The load would be slow without any first writes too. */
#define WAIT_MAX_US 4000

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

static struct width_range around(uint32_t region, uint64_t regions)
{
	uint64_t first = region - region % regions;

	return (struct width_range){first, first + regions};
}

static uint64_t count_unmarked(const struct regionset *marked, uint64_t first, uint64_t end)
{
	return end - first - regionset_count_range(marked, first, end);
}

/*
 * Random writes take much longer to hit the last extents of an area than the first ones. So this widens an extent by its
 * neighbors, but not beyond the outermost marks: the working set may end within the area.
 */
static struct width_range close_gaps(struct width_range range, struct width_range area,
				     const struct regionset *marked, uint64_t room)
{
	uint64_t step = range.end - range.first;

	while (regionset_next(marked, area.first) < range.first &&
	       count_unmarked(marked, range.first - step, range.end) <= room)
		range.first -= step;
	while (regionset_next(marked, range.end) < area.end &&
	       count_unmarked(marked, range.first, range.end + step) <= room)
		range.end += step;
	return range;
}

/* More than first writes could keep marked that are too few to count as busy, even with a whole extent for each. */
static bool has_large_working_set(const struct regionset *marked, const struct width_limits *limits)
{
	uint64_t periods = 2 * ((uint64_t)limits->hold_ms / PERIOD_MS + 1);

	return regionset_count(marked) > periods * limits->writes * limits->most;
}

struct width_range width_for_write(struct width *width, uint32_t region,
				   const struct regionset *marked,
				   const struct width_limits *limits, uint64_t now_ms)
{
	uint64_t size = (uint64_t)WIDTH_AREA_MARKS * power_of_two(limits->most);
	struct width_range area = around(region, size);
	uint64_t near = regionset_count_range(marked, area.first, area.end);
	uint32_t most = power_of_two(limits->room < limits->most ? limits->room : limits->most);
	struct width_range extent = around(region, most);
	bool is_busy = now_ms < width->busy_until_ms;
	bool is_held_up = is_busy && width->held_up_ms && now_ms < width->held_up_ms + HELD_UP_MS;
	uint32_t regions = 1;

	width->period.marked += near;
	width->period.regions += size;
	if (is_held_up && width->hold_ms >= GAPS_HOLD_TIMES * limits->hold_ms &&
	    width->marked_percent >= GAPS_PERCENT)
		return close_gaps(extent, area, marked, limits->room);
	if (is_held_up && near > 0)
		return extent;
	/* The first writes to the last extents of a working set are too few to count as busy, but they would never end. */
	if ((!is_busy && has_large_working_set(marked, limits)) ||
	    regionset_count_range(marked, extent.first, extent.end) > most / 4)
		return extent;
	while (is_busy && regions < most && near >= (uint64_t)regions * limits->writes)
		regions *= 2;
	return around(region, regions);
}

/*
 * The more of its areas a load has marked, the less can longer marks add to the cost of a crash, so the shorter are the waits that
 * justify them. A wait counts three times where three quarters are marked, and about 60 times where one extent is missing.
 */
static uint64_t weigh(uint64_t waited_us, uint64_t marked_percent)
{
	uint64_t least = 100 / WIDTH_AREA_MARKS;
	uint64_t left = 100 - marked_percent > least ? 100 - marked_percent : least;

	return waited_us + waited_us * marked_percent * marked_percent / (4 * left * left);
}

/*
 * The hold time grows faster than marks age, so none ends while the load is held up. It shrinks slowly: the load then meets the
 * first marks that have ended while most are still there.
 */
static void end_period_if_due(struct width *width, uint32_t hold_ms, uint64_t now_ms)
{
	const struct width_period *period = &width->period;
	uint64_t period_ms = now_ms - period->since_ms;
	uint64_t held_up_us = period_ms * 1000 * HELD_UP_PERCENT / 100;

	if (period_ms < PERIOD_MS)
		return;
	if (period->regions)
		width->marked_percent = (uint32_t)(100 * period->marked / period->regions);
	/* Rare waits would mislead: they take longer, because they need a message. */
	if (period->waited_us > held_up_us)
		width->wait_us = (uint32_t)(period->waited_us / period->waits);
	if (weigh(period->waited_us, width->marked_percent) > held_up_us ||
	    period->avoided_us > held_up_us) {
		uint64_t needed_ms = width_hold_ms(width, now_ms) + 2 * period_ms;
		uint32_t most_ms = HOLD_TIMES_MAX * hold_ms;

		width->hold_ms = needed_ms < most_ms ? (uint32_t)needed_ms : most_ms;
		width->held_up_ms = now_ms;
	}
	width->period = (struct width_period){.since_ms = now_ms};
}

void width_count_wait(struct width *width, uint64_t waited_us, bool is_shared, uint32_t hold_ms,
		      uint64_t now_ms)
{
	uint64_t counted_us = waited_us < WAIT_MAX_US ? waited_us : WAIT_MAX_US;

	/* The kernel has one request under way. Writes that share one have queued up behind the last, and so wait twice. */
	width->period.waited_us += is_shared ? 2 * counted_us : counted_us;
	width->period.waits++;
	end_period_if_due(width, hold_ms, now_ms);
}

void width_count_avoided_wait(struct width *width, uint32_t hold_ms, uint64_t now_ms)
{
	width->period.avoided_us += width->wait_us;
	end_period_if_due(width, hold_ms, now_ms);
}

uint32_t width_gaps_percent(const struct width *width, uint32_t hold_ms, uint64_t now_ms)
{
	bool is_at_limit = width_hold_ms(width, now_ms) > (HOLD_TIMES_MAX - 1) * hold_ms;

	return is_at_limit ? GAPS_PERCENT : KEEP_PERCENT;
}

uint32_t width_hold_ms(const struct width *width, uint64_t now_ms)
{
	uint64_t less_ms = (now_ms - width->held_up_ms) / 4;

	return less_ms < width->hold_ms ? width->hold_ms - (uint32_t)less_ms : 0;
}

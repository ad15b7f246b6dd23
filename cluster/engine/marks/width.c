/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/width.h"

#include "common/regionset.h"

#define PERIOD_MS 500
/* Two regions are near each other if they are in the same aligned area of so many of the widest marks. */
#define AREA_WIDTHS 16
/* How long one such observation counts. */
#define STRAINED_MS 2000

static void begin_period(struct width *width, uint64_t now_ms)
{
	width->begun_ms = now_ms;
	width->near_writes = 0;
	width->waited_ms = 0;
}

static void follow_time(struct width *width, uint64_t now_ms)
{
	uint64_t periods = (now_ms - width->begun_ms) / PERIOD_MS;

	if (periods == 0)
		return;
	width->order = periods < width->order ? width->order - (unsigned int)periods : 0;
	begin_period(width, now_ms);
}

static unsigned int order_of(uint64_t regions)
{
	unsigned int order = 0;

	while (regions >> (order + 1))
		order++;
	return order;
}

/* Where nearly everything is marked, longer marks add little to the cost of a crash, so shorter waits justify them. */
static void widen(struct width *width, bool is_dense, uint64_t now_ms)
{
	if (width->order > 0 && width->waited_ms * (is_dense ? 20 : 3) > now_ms - width->begun_ms)
		width->strained_until_ms = now_ms + STRAINED_MS;
	width->order++;
	begin_period(width, now_ms);
}

/*
 * How many regions of an area must be marked. Writes that are further apart seldom come back to a mark while it lasts, and
 * wider marks would only cost time. Each write has marked about the present width.
 */
static uint64_t near_enough(const struct width *width, const struct width_limits *limits,
			    uint64_t area)
{
	uint64_t regions = (uint64_t)limits->near_writes << width->order;

	return regions < area / 8 ? regions : area / 8;
}

uint32_t width_for_write(struct width *width, uint32_t region, const struct regionset *marked,
			 const struct width_limits *limits, uint64_t now_ms)
{
	uint64_t area = (uint64_t)AREA_WIDTHS << order_of(limits->most);
	uint64_t first = region - region % area;
	uint64_t near = regionset_count_range(marked, first, first + area);
	bool is_dense = near >= area / 8 * 7;
	unsigned int most = order_of(limits->room < limits->most ? limits->room : limits->most);

	follow_time(width, now_ms);
	if (near >= near_enough(width, limits, area) && ++width->near_writes >= limits->near_writes)
		widen(width, is_dense, now_ms);
	if (width->order > most)
		width->order = most;
	/* A steady load leaves a gap now and then. That causes too few first writes to keep the width, but they never end. */
	return 1U << (is_dense ? most : width->order);
}

void width_count_wait(struct width *width, uint64_t since_ms, uint64_t now_ms)
{
	width->waited_ms += now_ms - since_ms;
}

bool width_is_strained(const struct width *width, uint64_t now_ms)
{
	return now_ms < width->strained_until_ms;
}

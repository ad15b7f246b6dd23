/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/busy.h"

#define WRITE_US (UINT64_C(1000000) / BUSY_WRITES_PER_SECOND)

static uint64_t level_us(const struct busy *busy, uint64_t now_ms)
{
	return busy->empty_at_us > now_ms * 1000 ? busy->empty_at_us - now_ms * 1000 : 0;
}

void busy_count_first_write(struct busy *busy, const struct busy_limits *limits, uint64_t now_ms)
{
	uint64_t level = level_us(busy, now_ms) + WRITE_US;
	uint64_t full = limits->burst * WRITE_US + (uint64_t)limits->hold_ms * 1000;

	busy->empty_at_us = now_ms * 1000 + (level < full ? level : full);
}

bool busy_is(const struct busy *busy, const struct busy_limits *limits, uint64_t marked_extents,
	     uint64_t now_ms)
{
	/* Marks end in batches, and after a flush of the legs: half a hold time allows for that. */
	uint64_t lifetime_us = (uint64_t)limits->hold_ms * (BUSY_HOLD_PERCENT + 50) * 10;

	return level_us(busy, now_ms) > limits->burst * WRITE_US ||
	       marked_extents > limits->burst + lifetime_us / WRITE_US;
}

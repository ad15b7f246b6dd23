/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many regions a first write marks, and how much longer marks last for a load that has to wait for them. While first
 * writes follow each other quickly, each marks a share of what is marked around it already, so marks grow only where writes
 * come back. Every marked extent has had a write, unless the load is held up for seconds.
 */
#ifndef CLOGD_CLUSTER_WIDTH_H
#define CLOGD_CLUSTER_WIDTH_H

#include <stdbool.h>
#include <stdint.h>

struct regionset;

/* The marks around a region are those in its *area*: an aligned range of so many extents. */
#define WIDTH_AREA_MARKS 16

/* What is observed for about half a second. Single areas differ too much by chance. */
struct width_period {
	uint64_t since_ms;
	uint64_t waits, waited_us, avoided_us;
	uint64_t marked, regions; /* of the area of each first write, summed up */
};

/* All zero: there was no write yet. */
struct width {
	uint64_t counted_since_ms;
	uint32_t first_writes;
	uint64_t busy_until_ms;

	struct width_period period;
	uint32_t marked_percent; /* of the areas of the last period that had first writes */
	uint64_t held_up_ms;     /* when the load was held up last; 0: never */
	uint32_t hold_ms;        /* width_hold_ms() at that time */
	uint32_t wait_us;        /* of one request, when waits last took most of a period */
};

struct width_limits {
	uint32_t most; /* regions of an extent, or fewer */
	uint64_t room; /* regions that one write may add to the marks */
	/* So many first writes in half a second get wider marks: twice as wide among as many marked regions, and so on. */
	uint32_t writes;
	uint32_t hold_ms; /* as configured */
};

struct width_range {
	uint64_t first, end;
};

/* A request of the kernel has regions that are not marked. */
void width_count_write(struct width *width, const struct width_limits *limits, uint64_t now_ms);
/* For each of these regions: the range around it that is to be marked. */
struct width_range width_for_write(struct width *width, uint32_t region,
				   const struct regionset *marked,
				   const struct width_limits *limits, uint64_t now_ms);
/*
 * A request has waited for marks; `is_shared`: on behalf of several writes. A load that spends much of its time so is *held up*.
 * It comes back to an extent late only for that reason, so it needs whole extents, and for longer than the configured
 * `hold_ms`, or it would never gain speed.
 */
void width_count_wait(struct width *width, uint64_t waited_us, bool is_shared, uint32_t hold_ms,
		      uint64_t now_ms);
/*
 * A request would have waited if marks lasted only for `hold_ms`. That counts too: otherwise a load would lose its longer marks as
 * soon as they have made it fast.
 */
void width_count_avoided_wait(struct width *width, uint32_t hold_ms, uint64_t now_ms);
/* Idle marks are kept while so much of their area is in use. */
uint32_t width_gaps_percent(const struct width *width, uint32_t hold_ms, uint64_t now_ms);
/* How long marks have to last now for a load that is held up. May be less than the configured time. */
uint32_t width_hold_ms(const struct width *width, uint64_t now_ms);

#endif

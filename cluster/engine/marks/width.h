/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many regions a first write marks, and how much longer marks last for a load that has to wait for them. While first
 * writes follow each other quickly, each marks a share of what is marked around it already, so marks grow only where writes
 * come back. The width ends at one extent, so every marked extent has had a write.
 */
#ifndef CLOGD_CLUSTER_WIDTH_H
#define CLOGD_CLUSTER_WIDTH_H

#include <stdbool.h>
#include <stdint.h>

struct regionset;

/* The marks around a region are those in its *area*: an aligned range of so many of the widest marks. */
#define WIDTH_AREA_MARKS 16

/* All zero: there was no write yet. */
struct width {
	uint64_t counted_since_ms;
	uint32_t first_writes;
	uint64_t busy_until_ms;

	uint64_t timed_since_ms;
	uint64_t waited_ms;     /* each wait times its weight */
	uint32_t weight;        /* of the last first write, in quarters */
	uint64_t held_up_ms;    /* when that was observed last; 0: never */
	uint32_t extra_hold_ms; /* at that time */
};

struct width_limits {
	uint32_t most; /* regions that may be marked at once */
	uint64_t room; /* regions that fit into the window without pushing others out */
	/* So many first writes in half a second get wider marks: twice as wide among as many marked regions, and so on. */
	uint32_t writes;
};

/* A request of the kernel has regions that are not marked. */
void width_count_write(struct width *width, const struct width_limits *limits, uint64_t now_ms);
/* For each of these regions: the size of the aligned range around it that is to be marked. */
uint32_t width_for_write(struct width *width, uint32_t region, const struct regionset *marked,
			 const struct width_limits *limits, uint64_t now_ms);
/*
 * The kernel has waited for marks from `since_ms` until now. A load that spends much of its time so is *held up*. It comes back
 * to an extent late only for that reason, so its marks have to grow faster and last longer, or it would never gain speed.
 */
void width_count_wait(struct width *width, uint64_t since_ms, uint32_t hold_ms, uint64_t now_ms);
/* By how much marks are to outlast the hold time now. */
uint32_t width_extra_hold_ms(const struct width *width, uint64_t now_ms);

#endif

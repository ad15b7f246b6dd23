/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many regions a first write marks. The width doubles while first writes follow each other quickly and fall among
 * other marks, and halves when they do not. It ends at one extent, so every marked extent has had a write.
 */
#ifndef CLOGD_CLUSTER_WIDTH_H
#define CLOGD_CLUSTER_WIDTH_H

#include <stdbool.h>
#include <stdint.h>

struct regionset;

struct width {
	unsigned int order; /* 2 to this power regions */
	/* Since `begun_ms`, for at most half a second: */
	uint64_t begun_ms;
	uint32_t near_writes;
	uint64_t waited_ms;
	uint64_t strained_until_ms;
};

struct width_limits {
	uint32_t most;        /* regions that may be marked at once */
	uint64_t room;        /* regions that fit into the window without pushing others out */
	uint32_t near_writes; /* in half a second, each among as many others, double the width */
};

/* The kernel marks a region that is not in `marked`. Returns the size of the aligned range around it that is to be marked. */
uint32_t width_for_write(struct width *width, uint32_t region, const struct regionset *marked,
			 const struct width_limits *limits, uint64_t now_ms);
/* The kernel has waited for marks from `since_ms` until now. */
void width_count_wait(struct width *width, uint64_t since_ms, uint64_t now_ms);
/*
 * Marks are wide, and writes still spend much of their time waiting for them. Such a load comes back to an extent
 * late only because it is held up, so marks have to last longer, or it would never get faster.
 */
bool width_is_strained(const struct width *width, uint64_t now_ms);

#endif

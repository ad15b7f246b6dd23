/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writers that go through a log region by region, several at a time, and how far ahead of each the
 * log is to be marked: four times as far as it has come, so that a short one costs little, but
 * no further than it goes in STREAM_PERIOD_MS. Fixed memory.
 */
#ifndef CLOGD_CLUSTER_STREAM_H
#define CLOGD_CLUSTER_STREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/regionset.h"

#define STREAM_COUNT     16
#define STREAM_PERIOD_MS 300

struct stream {
	uint64_t next;   /* the region that would be marked next */
	uint64_t ahead;  /* end of what was marked ahead */
	uint32_t length; /* regions it has come, since it needs marks ahead; 0: the slot is free */
	uint64_t used;   /* when it last moved, by `moves` */
	uint64_t period_ms;   /* when the present period began */
	uint64_t period_next; /* `next` at that time */
	uint64_t pace;        /* regions in the period before; UINT64_MAX: this is the first */
	uint64_t passed;      /* end of the last answer of streams_passed() */
};

struct streams {
	struct stream slots[STREAM_COUNT];
	uint64_t moves;
};

struct stream_limits {
	/* Regions that may be marked ahead: of one stream, and of all that run, who share them. 0: none. */
	uint32_t each, all;
	/*
	 * A short stream may be an accident of random writes, which must not dirty an area that they never touch. So it gets marks
	 * only up to the next multiple of this many regions, which is not 0.
	 */
	uint32_t extent;
	/* May be NULL. Whatever is marked here counts as written for good, so a stream gets only half as far as it has come. */
	const struct regionset *unwritten;
};

/*
 * The kernel marks a region. True when [*first, *end) should be marked ahead now, within the limits; it is when an
 * eighth of what may be ahead is left. `marked`: what is marked in the cluster, this region not yet by this mark; what
 * was marked ahead and is not there any more was marked too early.
 */
bool streams_follow(struct streams *streams, uint32_t region, uint64_t now_ms,
		    const struct regionset *marked, const struct stream_limits *limits,
		    uint64_t *first, uint64_t *end);
/*
 * A message goes anyway: true with what may be marked ahead of another stream, which has used up a quarter; call it
 * until it is false. Streams that run beside each other so share their messages.
 */
bool streams_top_up(struct streams *streams, const struct regionset *marked,
		    const struct stream_limits *limits, uint64_t *first, uint64_t *end);
/*
 * After streams_follow() for that region. True when a long stream has left [*first, *end) behind, and no other one follows
 * it: these regions will not be written again soon.
 */
bool streams_passed(struct streams *streams, uint32_t region, uint64_t now_ms, uint64_t *first,
		    uint64_t *end);
/* A stream that is no accident of random writes is going through [first, end). */
bool streams_cross(const struct streams *streams, uint64_t first, uint64_t end, uint64_t now_ms);

#endif

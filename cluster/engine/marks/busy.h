/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one rule for marks that are not sequential: a busy node marks whole extents, and keeps them 2.5 times as long. Any other node
 * marks only the regions that it writes.
 *
 * So a light load has little to resync after a crash, and a heavy one soon has no first writes any more. In between, a crash costs
 * less than twice as much as with a bitmap whose chunks are extents, and whose marks last one and a half times `hold`.
 */
#ifndef CLOGD_CLUSTER_BUSY_H
#define CLOGD_CLUSTER_BUSY_H

#include <stdbool.h>
#include <stdint.h>

/* Half of what one writer makes that waits for hard disks, twice for each write. */
#define BUSY_WRITES_PER_SECOND 12
#define BUSY_HOLD_PERCENT      250

/* A leaky bucket of first writes. All zero: it is empty. */
struct busy {
	uint64_t empty_at_us;
};

struct busy_limits {
	/* First writes beyond BUSY_WRITES_PER_SECOND that a node may make without being busy. */
	uint32_t burst;
	uint32_t hold_ms; /* as configured */
};

void busy_count_first_write(struct busy *busy, const struct busy_limits *limits, uint64_t now_ms);
/*
 * The node has made too many first writes, and for up to `hold_ms` afterwards. Once its marks cover its load it makes none, so it
 * also stays busy while it has more marks than fewer first writes could keep up. `marked_extents`: its marked regions, in extents.
 */
bool busy_is(const struct busy *busy, const struct busy_limits *limits, uint64_t marked_extents,
	     uint64_t now_ms);

#endif

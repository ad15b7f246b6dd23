/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the block devices that have I/O under way and complete none, from the kernel's counters. That takes one read of
 * /proc/diskstats for all devices, and no I/O to any of them.
 *
 * The counters of a request-based device leave out what waits in its queue, as all I/O does in a multipath device without
 * paths. Those of the mirror above it do not.
 */
#ifndef CLOGD_DAEMONS_IO_STALLS_H
#define CLOGD_DAEMONS_IO_STALLS_H

#include <stddef.h>
#include <sys/types.h>

#define IO_STALLS_DISKSTATS "/proc/diskstats"

/* Time is counted in clock ticks, so a few fast requests may add none. Twice in a row that hardly ever happens. */
#define IO_STALLS_INTERVALS 2

struct io_busy;

/* All zero before the first sample. */
struct io_stalls {
	/* Their reads, or their writes, made no progress over the last three samples. Ascending. */
	dev_t *stalled;
	size_t count;
	size_t device_count;  /* of the node, idle ones too */
	struct io_busy *busy; /* private */
	size_t busy_count;
};

/* If the file cannot be read, nothing is stalled. */
void io_stalls_sample(struct io_stalls *stalls, const char *diskstats, const char *sysfs);
void io_stalls_free(struct io_stalls *stalls);

#endif

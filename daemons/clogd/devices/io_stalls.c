/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/io_stalls.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>

#include "common/memory.h"
#include "daemons/shared/sysfs.h"

enum { READS, WRITES, DIRECTIONS };

/* The numbers after a device's name (Documentation/admin-guide/iostats.rst), from 0. Older kernels have fewer. */
enum { READ_MS = 3, WRITE_MS = 7, IN_FLIGHT = 8, DISCARD_MS = 14, FLUSH_MS = 16, FIELDS };

/*
 * Progress is measured in the time that completed requests took. Their number would not do: before Linux 6.3,
 * device-mapper counts a request when it starts.
 */
struct io_busy {
	dev_t device;
	uint64_t spent_ms[DIRECTIONS];
	unsigned int in_flight[DIRECTIONS];
	unsigned int still[DIRECTIONS]; /* intervals in a row */
};

static int compare_busy(const void *one, const void *other)
{
	dev_t a = ((const struct io_busy *)one)->device;
	dev_t b = ((const struct io_busy *)other)->device;

	return (a > b) - (a < b);
}

/* False: the device is idle. */
static bool parse_line(const char *line, const char *sysfs, struct io_busy *busy)
{
	uint64_t fields[FIELDS];
	unsigned int major_number;
	unsigned int minor_number;
	char folder[PATH_MAX];
	char counts[64];
	int length = 0;

	if (sscanf(line, "%u %u %*s%n", &major_number, &minor_number, &length) != 2)
		return false;
	line += length;
	for (size_t i = 0; i < FIELDS; i++) {
		char *end;

		fields[i] = strtoull(line, &end, 10);
		line = end;
	}
	if (fields[IN_FLIGHT] == 0)
		return false;
	*busy = (struct io_busy){
		.device = makedev(major_number, minor_number),
		.spent_ms = {fields[READ_MS],
			     fields[WRITE_MS] + fields[DISCARD_MS] + fields[FLUSH_MS]},
	};
	(void)snprintf(folder, sizeof(folder), "%s/%u:%u", sysfs, major_number, minor_number);
	return sysfs_read_line(folder, "inflight", counts, sizeof(counts)) &&
	       sscanf(counts, "%u %u", &busy->in_flight[READS], &busy->in_flight[WRITES]) == 2;
}

static void read_busy(struct io_stalls *next, const char *diskstats, const char *sysfs)
{
	FILE *file = fopen(diskstats, "re");
	struct io_busy busy;
	char buffer[4096]; /* what the kernel gives at once; stdio would ask for a quarter */
	char line[512];

	if (!file)
		return;
	(void)setvbuf(file, buffer, _IOFBF, sizeof(buffer));
	while (fgets(line, sizeof(line), file)) {
		next->device_count++;
		if (!parse_line(line, sysfs, &busy))
			continue;
		next->busy = memory_resize(next->busy, (next->busy_count + 1) * sizeof(busy));
		next->busy[next->busy_count++] = busy;
	}
	(void)fclose(file);
	if (next->busy)
		qsort(next->busy, next->busy_count, sizeof(busy), compare_busy);
}

/* Reads may go on from one leg while writes wait for another, so each direction is judged by itself. */
static bool is_stalled(struct io_busy *now, const struct io_stalls *last)
{
	const struct io_busy *before =
		last->busy ? bsearch(now, last->busy, last->busy_count, sizeof(*now), compare_busy)
			   : NULL;

	for (size_t i = 0; before && i < DIRECTIONS; i++)
		if (before->in_flight[i] && now->in_flight[i] &&
		    before->spent_ms[i] == now->spent_ms[i])
			now->still[i] = before->still[i] + 1;
	return now->still[READS] >= IO_STALLS_INTERVALS ||
	       now->still[WRITES] >= IO_STALLS_INTERVALS;
}

void io_stalls_sample(struct io_stalls *stalls, const char *diskstats, const char *sysfs)
{
	struct io_stalls next = {0};

	read_busy(&next, diskstats, sysfs);
	next.stalled = memory_new(next.busy_count + 1, sizeof(*next.stalled));
	for (size_t i = 0; i < next.busy_count; i++)
		if (is_stalled(&next.busy[i], stalls))
			next.stalled[next.count++] = next.busy[i].device;
	io_stalls_free(stalls);
	*stalls = next;
}

void io_stalls_free(struct io_stalls *stalls)
{
	free(stalls->stalled);
	free(stalls->busy);
	*stalls = (struct io_stalls){0};
}

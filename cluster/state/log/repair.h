/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resyncs a region in which a leg has bad sectors. The kernel copies whole regions, and only from the first leg. This takes
 * each sector from the first complete leg that can read it, and writes it to all other legs, which makes a disk replace its
 * bad sector. The caller does the I/O, and makes sure that nobody else writes to the region meanwhile.
 */
#ifndef CLOGD_CLUSTER_REPAIR_H
#define CLOGD_CLUSTER_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#define REPAIR_PIECE_SECTORS 512 /* the most that is read or written at once */

/* Sectors have 512 bytes, and count from the start of the mirror. */
struct sector_range {
	uint64_t first;
	uint64_t count;
};

struct repair_task {
	uint32_t devices_id; /* of the table whose legs are meant */
	struct sector_range region;
	uint8_t complete; /* so many legs, from the first on, have every completed write */
	bool may_write;   /* otherwise the legs are only read, to find what is lost */
};

/* The legs of that table, in its order. The functions return false for an I/O error. */
struct repair_legs {
	void *context;
	uint8_t count;
	uint32_t unit_sectors; /* the least that all disks write as a whole: 1, 2, 4 or 8 */
	/* Into a buffer of the caller's, and from that buffer. */
	bool (*read)(void *context, uint8_t leg, struct sector_range range);
	bool (*write)(void *context, uint8_t leg, struct sector_range range);
	/* Some other part of the leg can be read. Leaves the buffer alone. */
	bool (*answers)(void *context, uint8_t leg);
};

struct repair_result {
	/* No leg has other data than the rest. A complete leg may still be unable to read a sector. */
	bool is_in_sync;
	uint64_t rescued_sectors; /* the first leg could not read them, and another one could */
	struct sector_range lost; /* the first that no complete leg can read; count 0: none */
};

struct repair_result repair_region(const struct repair_task *task, const struct repair_legs *legs);

#endif

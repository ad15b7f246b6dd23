/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether disks answer, and whether they may be overwritten.
 *
 * A probe never writes. Other nodes, or another mirror, may have begun to use the disk without this node knowing. It does
 * not open a disk for writing either, which would make udev examine it each time.
 */
#ifndef CLOGD_DAEMONS_LEGS_PROBE_H
#define CLOGD_DAEMONS_LEGS_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"
#include "daemons/shared/disks/disk_scan.h"

struct legs_finding {
	bool works;     /* it answered well within 2 s */
	bool is_silent; /* it did not answer at all in that time */
	enum disk_obstacle
		obstacle; /* OBSTACLE_UNEXAMINED unless it is unused, and was read in time */
	bool has_data;    /* of a spare: it was read, and is not empty */
	uint64_t digest;  /* as in the probe, and computed if that had LEG_DISK_NOT_READ */
};

struct legs_probe {
	char device[DISK_NUMBER_SIZE];
	bool is_skipped;                         /* it is left alone, and counts as working */
	uint64_t offset_sectors, length_sectors; /* of the part that is the leg */
	bool is_known_to_hang;                   /* it is not read, and counts as silent */
	bool is_unused;  /* it must also accept a cache flush, and its contents are examined */
	bool is_held;    /* by the mirror's own table, which has dropped it in place */
	bool has_label;  /* that tells whose data it has, so its contents are not examined */
	bool is_spare;   /* the table names it as one, and so may the tables of other mirrors */
	uint64_t digest; /* as in struct leg_disk; 0 for another disk than the one that was there */
	char leg_in_use[DISK_NUMBER_SIZE]; /* a leg that has the mirror's data */
	uint64_t leg_offset_sectors;
	/* For the log device: the mirror's uuid, and the number of the administrator's table. Else "". */
	char log_of[ULOG_UUID_SIZE];
	uint32_t devices_id;
};

/* One finding for each of at most DISK_PLACES probes. While a disk in use fails, writes wait, so no contents are examined. */
void legs_probe_all(const struct legs_probe *probes, size_t count, struct legs_finding *findings);

/* Whether the disk can be read there, bad sectors aside. `descriptor` is open with O_DIRECT. */
bool legs_probe_can_read(int descriptor, uint64_t offset_sectors, uint64_t length_sectors);

#endif

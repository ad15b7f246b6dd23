/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A log device: shared by all nodes, slow at times, failing at times, atomic by
 * the block. The blocks of one write land one by one; what has not landed when
 * a node loses power never does. A killed daemon's writes are already the
 * kernel's: they may still land, and the next daemon's OPEN waits for that.
 */
#ifndef CLOGD_SIM_DISK_H
#define CLOGD_SIM_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/engine.h"
#include "common/diskslots.h"
#include "tests/sim/settings.h"

struct daemon;
struct mirror;
struct world;

#define DISK_BYTES (64U * 1024U) /* without slots and backups */

struct disk {
	struct world *world;
	struct mirror *mirror;
	struct disk *former; /* that it took the place of; some may have it open still */
	uint32_t minor;
	uint32_t block_bytes;
	uint32_t size_bytes;
	uint8_t *bytes;
	uint8_t *
		map; /* DISKMAP_BYTES: the write map of the leg that has this log area; NULL: zeros */
	/* What its header says, kept up to date as blocks land. */
	uint64_t region_count;
	bool has_slots;
	struct diskslots slots;
	/* What its slots and its backups name, a bit for each region; kept up to date as blocks land. */
	uint8_t in_slots[REGIONS_MAX / 8];
	uint8_t in_backups[REGIONS_MAX / 8];
	bool bad[NODES_MAX + 1];      /* by node: every access fails */
	bool bad_open[NODES_MAX + 1]; /* it cannot even be opened */

	uint32_t slow_factor; /* 1: as usual */
	bool is_of_one_leg;   /* whoever wrote it last uses no other */
	uint32_t writes;      /* under way */
	/* By node: how many of them it has begun, and which of its daemons. */
	uint32_t writes_of[NODES_MAX + 1];
	const struct daemon *writers[NODES_MAX + 1];
	uint64_t writing_since_us; /* when the first of them was begun */
	/* Of a write of a dead or cut-off daemon that landed last; its successor repeats the block within seconds. */
	uint64_t late_since_us; /* daemons that started later do not know what it has overwritten */
	bool lost_to_late[REGIONS_MAX]; /* regions that it has made clean */
	bool late_hides_slots;          /* it has changed which slots count */
};

#define DISK_MAJOR       253
#define DISK_FIRST_MINOR 3

struct disk *disk_new(struct world *world, struct mirror *mirror, uint32_t minor);
/* It is a blank one from now on. */
void disk_erase(struct disk *disk);
/* It has these bytes from now on. */
void disk_restore(struct disk *disk, const uint8_t *bytes);
/* Its write map, which exists from now on. */
uint8_t *disk_map(struct disk *disk);

/* The daemon's job; its end comes as an input of the daemon. */
void disk_submit(struct world *world, struct daemon *daemon, const struct disk_job *job);
/* Does the device call the region clean, to a reader that knows slots and backups? */
bool disk_says_clean(const struct disk *disk, uint32_t region);
/* Only a slot calls it dirty. */
bool disk_has_in_slot(const struct disk *disk, uint32_t region);
bool disk_has_backup(const struct disk *disk); /* that is not void */
bool disk_has_log(const struct disk *disk);
/* Does a write take so long that marks of before may still wait for it? */
bool disk_hangs(const struct disk *disk);
/* An earlier daemon of the same node has a write under way. */
bool disk_has_old_writes(const struct disk *disk, const struct daemon *daemon);
/*
 * Has a late write removed the region's mark, or made the slots void, and was that not written again since? Always false
 * where the log writer can keep a backup.
 */
bool disk_is_late(const struct disk *disk, uint32_t region);
/* No daemon is left that would repeat its writes after the last late one. */
bool disk_awaits_rewrite_in_vain(const struct disk *disk);
/* The device-set number in its header. */
uint32_t disk_devices_id(const struct disk *disk);

#endif

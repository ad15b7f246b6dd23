/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The legs of one mirror: shared disks, seen by all nodes. A block's content is
 * a number: which of the writes to that block it holds. Every access lands at
 * its own time; a node that loses power first drops it. What a leg had in a
 * volatile cache it may lose with its power, block by block.
 */
#ifndef CLOGD_SIM_LEGS_H
#define CLOGD_SIM_LEGS_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/base/clock.h"
#include "tests/sim/settings.h"

struct definition;
struct known_layout;
struct label_area;
struct legs_layout;
struct node;
struct offered_layout;
struct san;
struct world;

/* Takes each write, and keeps none: beside the only leg that works. */
#define LEG_NOTHING LEG_DEVICES

/* How often I/O that has to wait is tried again. */
#define LEGS_RETRY_US (50 * US_PER_MS)

/* What was on a leg before the mirror: no write's number. */
#define LEG_GARBAGE 0xf0000000U

struct legs {
	struct world *world;
	const struct san *san;
	uint32_t count;
	uint32_t spares;     /* the devices behind those of the legs */
	uint32_t primary;    /* leg that tables name first */
	uint32_t devices_id; /* of the nodes that have the log: which devices are compared */
	/* What clogd has tables have (cluster/state/record/mirror_record.h), but with disks instead of places. */
	const struct known_layout *layouts; /* the latest first */
	const struct legs_layout *used; /* the last of them that clogd had a node use; NULL: none */
	const struct legs_layout *accepted; /* the last of these whose RESUME was not refused */
	uint32_t accepted_id;               /* the administrator's number of that one */
	struct offered_layout *offered;     /* users/in_place_helper.c; the latest first */
	uint32_t changes; /* how often that has got another number; a number can come back */
	uint32_t content[LEG_DEVICES][BLOCKS_MAX];
	uint32_t writer[LEG_DEVICES][BLOCKS_MAX]; /* node that wrote it last */
	uint64_t written_us[LEG_DEVICES][BLOCKS_MAX];
	/*
	 * Bits: blank disks have taken their places. Until the first write their `content` stays that of the former disk, for
	 * the checks treat that as any other leg that has failed.
	 */
	uint32_t exchanged;
	const uint32_t *
		restored; /* NULL, or the snapshot that such a disk has instead: its zeros are kept */
	bool is_volatile;                         /* they have such caches */
	uint32_t stable[LEG_DEVICES][BLOCKS_MAX]; /* what a flush has saved from them */
	uint64_t saved_us[LEG_DEVICES];           /* when the newest flush that has ended began */
	uint64_t zeroed_us[LEG_DEVICES][REGIONS_MAX]; /* when legs_zero() did that last */
	bool broken[NODES_MAX + 1][LEG_DEVICES];      /* paths, by node */
	bool bad_flush[NODES_MAX + 1][LEG_DEVICES];   /* flushes fail, the rest works */
	bool unreadable[LEG_DEVICES][BLOCKS_MAX];     /* until it is written */
	uint64_t repair_delay_us; /* so long a write of users/repair_helper.h is on its way */
	/*
	 * The array presents another volume, with this label, in place of the disk; NULL: it does not. That volume takes the node's
	 * writes of data, and keeps none. Writes of the log still reach the disk.
	 */
	const struct label_area *instead[NODES_MAX + 1][LEG_DEVICES];
	bool instead_reads_the_same; /* reads of such a volume return the disk's data, not garbage */
	/* Multipath queues the I/O while the path is broken, but not while a daemon has released it. */
	bool queues[NODES_MAX + 1][LEG_DEVICES];
	bool hangs_in_driver; /* instead of multipath, so no daemon can release the I/O */
	uint64_t released_until_us[NODES_MAX + 1][LEG_DEVICES];
};

/* A leg of a table on one node. */
struct leg_device {
	uint32_t leg;    /* the disk that it was when the table was loaded, or LEG_NOTHING */
	uint32_t number; /* san.h */
};

/* Called when the access is over. `error` is 0 or -EIO; `value` for reads. */
typedef void (*leg_done)(void *context, uint32_t leg, int error, uint32_t value);

void legs_init(struct legs *legs, struct world *world, uint32_t count, bool equal);
/* Another device, or other extents: what was there before the mirror. */
void legs_fill(struct legs *legs, uint32_t device);
/* The array does that, also below its cache. */
void legs_zero(struct legs *legs, uint32_t device, uint32_t first_region, uint32_t end_region);

/* Its `content` becomes that of the blank disk, if it was exchanged. */
void legs_show_exchange(struct legs *legs, uint32_t device);
/* Neither its path nor the disk is gone. */
bool legs_reach(const struct legs *legs, uint32_t node, struct leg_device device);
/* I/O of that node waits for a path to that disk, or to the disk that has that log area. */
bool legs_hold_io(const struct legs *legs, uint32_t node, uint32_t disk);
void legs_read(struct legs *legs, struct node *node, struct leg_device device, uint32_t block,
	       leg_done done, void *context);
void legs_write(struct legs *legs, struct node *node, struct leg_device device, uint32_t block,
		uint32_t value, leg_done done, void *context);
/* The end of all writes that have ended before: on stable storage. */
void legs_flush(struct legs *legs, struct node *node, struct leg_device device, leg_done done,
		void *context);
void legs_lose_power(struct legs *legs);
/* That disk alone loses all that was not flushed. */
void legs_lose_cache(struct legs *legs, uint32_t device);
/* All of them work again on all nodes. */
void legs_mend(struct legs *legs);
/* Tables with its number have these legs from now on. Returns it as it is kept. */
const struct legs_layout *legs_learn_layout(struct legs *legs, const struct legs_layout *layout,
					    const struct definition *definition);
/* The device that is a leg in tables with that number: the agent's last leg is a device or the other, by turns. */
uint32_t legs_device(const struct legs *legs, uint32_t leg, uint32_t devices_id);
/* All legs are in use and have all data, or spares in the place of some. */
bool legs_are_whole(const struct legs *legs, uint32_t devices_id);
/* clogd has had other legs used since a table with that number was. */
bool legs_were_replaced(const struct legs *legs, uint32_t devices_id);
/* That device is not among the legs that are in use and have all data. */
bool legs_have_given_up(const struct legs *legs, uint32_t device);
/* The same, and a daemon has accepted such a table. One that is still to be refused writes nothing. */
bool legs_have_left_behind(const struct legs *legs, uint32_t device);
/* The device that a mirror with these legs is read from: it has all data. */
uint32_t legs_source(const struct legs *legs);
/* Of the legs that have all data: the device whose content differs from the first one's in the region, or 0. */
uint32_t legs_differ(const struct legs *legs, uint32_t region);
/* The same, had they lost power just now: of what they would have then. */
uint32_t legs_would_differ(const struct legs *legs, uint32_t region);
/* Of a region in which they differ: which block does, and who wrote it when. */
#define LEGS_DIFFERENCE_SIZE 160
void legs_describe_difference(const struct legs *legs, uint32_t region,
			      char text[LEGS_DIFFERENCE_SIZE]);
/* No leg in use has a write to the region only in its cache. */
bool legs_are_flushed(const struct legs *legs, uint32_t region);
/* Are all legs complete and equal in this block, also below their caches, and is it no older than `value`? */
bool legs_all_have(const struct legs *legs, uint32_t block, uint32_t value);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One mirrored volume as the cluster sees it: its table, its legs, and for
 * each block which writes were issued and which one was acknowledged last.
 */
#ifndef CLOGD_SIM_MIRROR_H
#define CLOGD_SIM_MIRROR_H

#include "tests/sim/settings.h"
#include "tests/sim/shared/legs.h"
#include "tests/sim/shared/san.h"

struct disk;
struct labels;
struct legs_layout;
struct random;
struct world;

/* Writes of a block are serialised by the cluster's lock, so their numbers are their order. */
struct block {
	uint32_t issued;
	uint32_t acked;
	uint32_t synced; /* newest that an fsync() has saved */

	uint32_t owner; /* node that has the lock, 0 none */
	bool is_added;  /* by growth: it begins with what any leg has there */
	bool busy;      /* a write of the owner is under way */
	uint32_t owner_epoch;
};

/* What differs between the tables of one mirror. */
struct table {
	uint32_t region_count;
	uint32_t devices_id; /* 0: it does not say */
	enum log_sync sync;
	const struct definition *definition; /* NULL: the mirror's present one */
	const struct legs_layout *layout;    /* NULL: the administrator's legs */
	uint8_t first_leg;                   /* of these, the one named first */
	const struct san_devices *devices;   /* NULL: the mirror's own */
};

struct mirror {
	struct world *world;
	uint32_t index;
	struct mirror_settings settings;
	char uuid[64];
	uint32_t region_count; /* of the newest table */
	bool has_shrunk;       /* so it is started with its size */
	enum log_sync
		sync_now; /* the word in tables that are loaded now; gone after the first activation */
	/* The resource's parameter, and what the cluster remembers to be in use: 0 where legs are never replaced. */
	uint32_t devices_id, recorded_id;
	struct legs legs;
	struct disk *
		log_disk; /* of the present definition, or any copy on a leg; NULL for a core log */
	const struct definition
		*converted;             /* what "clogctl up" makes of a log on one leg; or NULL */
	struct disk *logs[LEG_DEVICES]; /* from SAN_LOG on, or NULL */
	struct labels *labels;          /* NULL: it has none */
	const struct definition *definition;  /* with which clogd last had a node go on */
	const struct definition *definitions; /* all that were ever proposed, the latest first */
	uint32_t commands;                    /* that are about to redefine it */
	uint32_t exchanged; /* a disk that may be blank without anybody knowing, or SAN_NONE */
	/* A daemon has started after a failure to save, or has left legs alone and so not noted the end of a resync. */
	bool may_trust_only_first_leg;
	struct san san;
	struct block blocks[BLOCKS_MAX];
};

struct mirror *mirror_new(struct world *world, uint32_t index);
/*
 * What the next tables have; the administrator loads them. Before they are smaller the file system is: nobody begins
 * to read or write what is cut off, and what it held is given up, also when they are larger again.
 */
void mirror_resize(struct mirror *mirror, uint32_t region_count);
/* Another device for the last leg; the parameter changes. */
void mirror_replace_leg(struct mirror *mirror);
/* The log device that has this role in the SAN, or NULL. */
struct disk *mirror_log(const struct mirror *mirror, uint32_t disk);
/* Its log device, or one of the copies on its legs; NULL: it has none, or chance has chosen a leg without one. */
struct disk *mirror_any_log(const struct mirror *mirror, struct random *random);
/* That of an administrator's table with this number; the present one for any other number. */
const struct definition *mirror_definition(const struct mirror *mirror, uint32_t devices_id);
/* Gives these disks the next device-set number. A log device is made if need be. */
const struct definition *mirror_add_definition(struct mirror *mirror, struct definition definition);
/* The stopped labelled mirror has its log on that disk only, as version 0.2.0 has left it. */
void mirror_put_log_on_one_leg(struct mirror *mirror, uint32_t disk);
/* Nodes have begun to use these disks. */
void mirror_follow(struct mirror *mirror, const struct definition *definition);
/* The table that follows from the parameters. */
struct table mirror_table(const struct mirror *mirror);
/* Another log device, for the tables that are loaded from now on: with them all is copied. */
void mirror_replace_log(struct mirror *mirror);
/* The devices that a table has on that node. */
struct san_devices mirror_devices(const struct mirror *mirror, const struct table *table,
				  uint32_t node);
/* The table's length, and the words after it for the log. */
void mirror_constructor(const struct mirror *mirror, const struct table *table, uint32_t node,
			char *out, size_t size);
/* On that node, its tables have the module's own target. */
bool mirror_has_own_target(const struct mirror *mirror, uint32_t node);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to the helper process for legs: what it was asked, and the mirror that it finds. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_INTERNAL_H
#define CLOGD_DAEMONS_LEGS_CHILD_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/mirror_record.h"
#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/dm/mirror_line.h"

struct legs_request {
	const char *uuid;
	bool has_layout;
	uint32_t configured_id;
	struct legs_layout layout;
	struct legs_orders orders;
	struct own_record record; /* its disks are borrowed */
};

/* What the helper finds. */
struct legs_mirror {
	struct legs_names names;
	bool is_split;
	enum mirror_kind kind;
	bool is_suspended; /* the mirror target; only a look fills this in */
	const char *name;  /* of the device that is the mirror: names.user or names.write */
	struct dm_table table;
	struct mirror_line live;
	struct dm_table configured_table;
	/* The administrator's table, with the devices of `disks`. Its legs end with the spares. */
	struct mirror_line configured;
	struct disk_devices disks; /* those that this node would use now */

	/* next_table_wanted_sectors() of the last redefinition; 0: there was none. */
	uint64_t redefined_sectors;
	bool has_former_log; /* a redefinition has replaced or dropped the log device of the live table */

	/* Masks of places, with LEGS_LOG_PLACE. */
	uint16_t unusable;    /* the disk is absent or foreign, or the place is misdirected */
	uint16_t foreign;     /* the device is not a disk of this mirror */
	uint16_t doubtful;    /* the device has only taken over a name such as /dev/sdb */
	uint16_t live_places; /* the live table has a device for them */
	uint16_t displaced;   /* of these: that device is not the one of `disks` */
	/* Of the live ones: that device exists, but belongs elsewhere, so writes may have missed the right disk unnoticed. */
	uint16_t misdirected;
	int place_of_leg
		[MIRROR_LEGS_MAX]; /* for each leg of the live table; -1: it is a device of clogd's */
};

/* --- legs_child_find.c --- */
/* 0 or a negative errno; -ENODATA: the administrator's table is not in use, and was not kept. */
int legs_child_find(const struct legs_request *request, struct legs_mirror *mirror);
/* Only its names. `is_split`: the device that has the log is names->write. */
int legs_child_find_names(const char *uuid, struct legs_names *names, bool *is_split);
/* Appends the spares to the legs, so that both are indexed by place. */
void legs_child_add_spares(struct mirror_line *line);
/* Removes a device, if there is one of this name. */
int legs_child_remove(const char *name);
/* Somebody has removed the users' device above clogd's internal ones, or has given it another table. */
bool legs_child_is_abandoned(const struct legs_names *names);
/* Removes those, which would go on resyncing, even under a new mirror on the same legs. False: they are still needed. */
bool legs_child_remove_abandoned(const char *mirror);

/* --- legs_child_choose.c --- */
/* The disks of a line whose legs end with the spares, as it names them. The sector size is left out. */
void legs_child_name_disks(const struct disk_roots *roots, struct mirror_line *line,
			   uint64_t size_sectors, struct disk_devices *disks);
/* Given both tables of the mirror, fills `disks` and the masks, and puts the chosen devices into `configured`. */
void legs_child_choose(const struct disk_roots *roots, const struct legs_request *request,
		       struct legs_mirror *mirror);

/* --- legs_child_identify.c --- */
/* The disks as the daemon is told them. */
void legs_child_tell_disks(const struct disk_devices *disks, uint16_t unusable,
			   struct disk_devices *told);

/* --- what legs_child_act() calls; each 0 or a negative errno --- */
int legs_child_look(const struct legs_request *request, struct helper_legs *answer);
int legs_child_identify(const struct legs_request *request, struct disk_devices *told);
int legs_child_change(const struct legs_request *request, uint32_t *ready_id);
int legs_child_use(const struct legs_request *request);

#endif

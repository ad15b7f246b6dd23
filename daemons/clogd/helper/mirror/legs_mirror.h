/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the helper process was asked about a mirror's legs, and the mirror as the helper finds it on this node. */
#ifndef CLOGD_DAEMONS_LEGS_MIRROR_H
#define CLOGD_DAEMONS_LEGS_MIRROR_H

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
	struct dm_state state; /* of the device `name`; only a look fills this in */
	const char *name;      /* of the device that is the mirror: names.user or names.write */
	struct dm_table table;
	struct mirror_line live;

	bool is_from_record; /* the rest comes from labelled/from_record.h; otherwise from tables/from_table.h */
	/* The table with all disks, and their devices in `disks`. Its legs end with the spares. */
	struct mirror_line configured;
	struct disk_devices disks; /* those that this node would use now */
	/* The size that the nodes have agreed on; 0: that of the live table. */
	uint64_t agreed_sectors;
	/* Masks of places, with LEGS_LOG_PLACE. */
	uint16_t unusable;    /* the disk is absent or foreign, or the place is misdirected */
	uint16_t live_places; /* the live table has a device for them */
	/* For each leg of the live table; -1: its disk has left, or it stands in for a missing leg. */
	int place_of_leg[MIRROR_LEGS_MAX];

	/* Only a mirror that is not from its record has these. */
	struct dm_table configured_table; /* the administrator's */
	bool has_former_log; /* a redefinition has replaced or dropped the log device of the live table */
	uint16_t foreign;   /* the device is not a disk of this mirror */
	uint16_t doubtful;  /* the device has only taken over a name such as /dev/sdb */
	uint16_t displaced; /* of the live places: that device is not the one of `disks` */
	/* Of these: that device exists, but belongs elsewhere, so writes may have missed the right disk unnoticed. */
	uint16_t misdirected;
};

/* The word of the line that names the device of a place; NULL: there is no such place. The line's legs end with the spares. */
const char **legs_mirror_word_of(struct mirror_line *line, uint8_t place);
/* The disks of such a line, as it names them. The sector size is left out. */
void legs_mirror_name_disks(const struct disk_roots *roots, struct mirror_line *line,
			    uint64_t size_sectors, struct disk_devices *disks);

#endif

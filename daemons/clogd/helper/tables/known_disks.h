/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether the disks of the legs are still those that were in use: what the helper found is kept for the next look. Bits are
 * places in the administrator's table.
 */
#ifndef CLOGD_DAEMONS_KNOWN_DISKS_H
#define CLOGD_DAEMONS_KNOWN_DISKS_H

#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/mirror_line.h"

/* What the helper knows of the places already. */
struct legs_places {
	uint16_t live;        /* this node's table has their disks */
	uint16_t agreed;      /* all nodes are to use them */
	uint16_t skipped;     /* absent, or taken out by an administrator */
	uint16_t doubtful;    /* a stranger unless it was seen in this place before */
	uint16_t foreign;     /* a stranger by its identity, until the cluster accepts that */
	uint16_t misdirected; /* writes went to another disk, so the right one needs a full copy */
};

struct known_disks {
	struct leg_disk known[MIRROR_LEGS_MAX], now[MIRROR_LEGS_MAX];
	size_t count;
	uint16_t strangers; /* other disks than those that were there */
	uint16_t foreign;   /* of these: as in struct legs_places */
};
/* `name`: of the device that users have. `configured`: the administrator's table, with the spares as its last legs. */
void known_disks_find(const char *uuid, const char *name, const struct mirror_line *configured,
		      const struct legs_places *places, struct known_disks *disks);
/*
 * Strangers that work and may be overwritten take the place of what was there. Returns the places of all disks that were
 * replaced, and are not in use since.
 */
uint16_t known_disks_take(const char *uuid, struct known_disks *disks,
			  const struct legs_finding *findings);

#endif

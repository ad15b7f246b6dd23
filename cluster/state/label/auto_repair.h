/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The changes of a labelled mirror's disks that clogd proposes by itself. A leg leaves when the one that replaces it is complete,
 * and a log that an older version has put on one leg goes to all. A new log device is always the stand-in. Values in, values out.
 */
#ifndef CLOGD_CLUSTER_AUTO_REPAIR_H
#define CLOGD_CLUSTER_AUTO_REPAIR_H

#include "cluster/state/label/label.h"
#include "cluster/state/record/proposal.h"

struct auto_repair {
	enum { AUTO_REPAIR_NONE, AUTO_REPAIR_SPREAD_LOG, AUTO_REPAIR_DROP_LEG } kind;
	uint8_t leg; /* the present place of the one that leaves */
	struct redefinition redefinition;
	uint16_t kept; /* with none: the legs that stay although their successors are complete */
};

/* With that change of these disks, a leg has a label, and so a log area. A spare has no copy of the log while it is not in use. */
bool auto_repair_has_room_for_log(const struct disk_set *disks,
				  const struct redefinition *redefinition);
/* For a mirror of which legs_should_spread_log() is true. `record` has the present disks and legs. */
struct auto_repair auto_repair_of_log(const struct label_record *record);
/*
 * `replaced`: for each place, that of the leg which its label names as the one it replaces; -1: none, or not known. A replaced leg
 * stays while fewer legs are complete without it than the mirror is meant to keep.
 */
struct auto_repair auto_repair_of_legs(const struct label_record *record,
				       const int replaced[LEGS_MAX]);

#endif

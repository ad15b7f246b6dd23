/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one change of a labelled mirror's disks that clogd proposes by itself: a leg leaves when its successor is complete. */
#ifndef CLOGD_CLUSTER_AUTO_REPAIR_H
#define CLOGD_CLUSTER_AUTO_REPAIR_H

#include "cluster/state/label/label.h"
#include "cluster/state/record/proposal.h"

struct auto_repair {
	bool is_due;
	uint8_t leg; /* the present place of the one that leaves */
	struct redefinition redefinition;
	uint16_t
		kept; /* unless one is due: the legs that stay although their successors are complete */
};

/*
 * `replaced`: for each place, that of the leg which its label names as the one it replaces; -1: none, or not known. A replaced leg
 * stays while fewer legs are complete without it than the mirror is meant to keep.
 */
struct auto_repair auto_repair_of_legs(const struct label_record *record,
				       const int replaced[LEGS_MAX]);

#endif

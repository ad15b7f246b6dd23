/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which hanging disks this node gives up. A pure function of a survey, and of what the engine knows about its mirrors.
 *
 * The mirror target holds a failed write, and repeats a failed read elsewhere, as long as one of its legs has had no error.
 * So applications see no error if each mirror on a multipath device has such a leg, with all data, when that device stops
 * queueing. This is true of each node by itself, so nodes need not agree. Which legs stay in use is decided later, by all
 * of them (legs/decide.h).
 */
#ifndef CLOGD_CLUSTER_HANGS_GIVE_UP_H
#define CLOGD_CLUSTER_HANGS_GIVE_UP_H

#include "cluster/engine/hangs/survey.h"

/* One for each mirror of a survey. Masks have a bit for each of its `disks`. */
struct hang_case {
	bool is_handled;       /* the daemons would take a failed disk of it out of use */
	bool all_are_complete; /* the legs of its live table; otherwise only the first is known to be */
	bool has_log_on_legs;
	bool is_held_elsewhere; /* another node has hanging I/O that it cannot end */
	uint16_t overdue;       /* disks that have hung for long enough */

	/* The answer. */
	bool may_give_up; /* any disk, when it is overdue, even if its I/O does not end */
	uint16_t given_up;
	enum hang_cause cause; /* if a disk hangs; HANG_IN_MULTIPATH: only time stands in the way */
};

/* The mirror could go on without its hanging disks. Ignores `overdue`. */
bool hang_has_other_leg(const struct hang_mirror *mirror, const struct hang_case *facts);
/* Its legs cannot change before the I/O that hangs has ended. */
static inline bool hang_holds_mirror(const struct hang_mirror *mirror)
{
	return mirror->is_stalled && !mirror->can_leave_io;
}
/* Fills the answers of `cases`, and `release` of the survey's queues. */
void hang_give_up(struct hang_survey *survey, struct hang_case *cases, bool timeout_is_off);

#endif

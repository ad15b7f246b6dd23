/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's verdict on the start of a mirror as a command receives it, and how long that command waits. */
#ifndef CLOGD_CLUSTER_START_ANSWER_H
#define CLOGD_CLUSTER_START_ANSWER_H

#include "cluster/state/record/disk_set.h"

/* For disks that appear late at boot, and daemons of other nodes that start late. */
#define START_PATIENCE_MS 10000
/* For the cluster to take disks out of use as well. The resource agent has a minute, and no second try. */
#define START_LIMIT_MS 30000

/* What the daemon says to the request "start". */
struct start_answer {
	enum {
		ANSWER_NONE, /* there is no daemon, or one that does not know the request */
		ANSWER_READY,
		ANSWER_WAITS,
		ANSWER_REFUSED,
	} verdict;
	char reason[512]; /* WAITS and REFUSED */
	/* READY: */
	uint8_t first_leg; /* a place that has all data */
	uint16_t places_in_use;
	bool used_by_others;
	bool used_here;
	uint64_t generations[LEGS_MAX]; /* that the label in each place is known to have reached */
};

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides with which devices and size a mirror without labels starts on this node, or why it does not. The administrator's names are only
 * a hint for a mirror that the cluster knows: they may lead nowhere, or to other disks than before. No I/O and no clock.
 *
 * Places and masks are those of cluster/state/record/disk_set.h.
 */
#ifndef CLOGD_CLUSTER_START_PLAN_H
#define CLOGD_CLUSTER_START_PLAN_H

#include "cluster/state/record/disk_set.h"
#include "cluster/state/start/start_answer.h"

#define START_TEXT_SIZE 1024

/* A place on this node, after disk_set_choose(). */
struct start_disk {
	const char *name; /* the administrator's; NULL: the table has no such place */
	enum disk_source source;
	const char *found; /* DISK_FOUND: the path of that device */
	uint64_t sectors;  /* of the device that was chosen */
	bool is_unreadable;
};

struct start_facts {
	const struct disk_set *set; /* NULL: start_plan_knows() is false */
	uint32_t node;
	/* Where the names lead. The shape is that of the command line; its size is 0 without --size. */
	struct disk_list named;
	struct start_disk disks[DISK_PLACES];
	struct start_answer answer;
	bool force;
	uint64_t waited_ms;
};

/* All zero before the first decision; each one builds on the one before. */
struct start_plan {
	enum {
		START_ASK_AGAIN, /* look at the disks again, and tell the daemon of `to_drop` */
		START_PRINT,
		START_REFUSE,
	} step;
	uint16_t to_drop; /* the mirror is to start without these */
	uint16_t forced;  /* foreign disks that are taken for the right ones */

	/* START_PRINT. Places in neither mask have the devices that are named. */
	uint16_t found;
	uint16_t missing;
	uint64_t size_sectors;  /* 0: that of the smallest leg */
	uint64_t least_sectors; /* that each leg should have; 0: the mirror may shrink */
	/* A line for each correction, each with a newline. START_REFUSE: the reason, without one. */
	char text[(DISK_PLACES + 1) * START_TEXT_SIZE];
};

/* Whether a table of this shape means the mirror of this set: by its device-set number, or by a former one. */
bool start_plan_knows(const struct disk_set *set, const struct mirror_shape *shape);
void start_plan_decide(const struct start_facts *facts, struct start_plan *plan);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the nodes that were fenced are saved, and when that was. */
#ifndef CLOGD_CLUSTER_FENCINGS_H
#define CLOGD_CLUSTER_FENCINGS_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/group/view.h"

struct fencing {
	uint32_t node;
	/*
	 * The number of Corosync's ring in which the fencing was confirmed. A new ring gets a higher number than any that its
	 * members have had, also before their reboot.
	 */
	uint64_t ring;
};

struct fencings {
	struct fencing entries[VIEW_NODES_MAX];
	uint32_t count;
};

/* As they are saved: for each one the node, and the ring with its upper half first. Returns how many numbers. */
#define FENCINGS_NUMBERS_MAX (3 * VIEW_NODES_MAX)
size_t fencings_encode(const struct fencings *list, uint32_t numbers[FENCINGS_NUMBERS_MAX]);
/* Skips node 0, and entries beyond VIEW_NODES_MAX. */
struct fencings fencings_decode(const uint32_t *numbers, size_t count);

#endif

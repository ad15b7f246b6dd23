/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes that were fenced, and when. At most VIEW_NODES_MAX, each once; {0} is an empty list. */
#ifndef CLOGD_CLUSTER_FENCINGS_H
#define CLOGD_CLUSTER_FENCINGS_H

#include <stdbool.h>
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

/* Keeps a node's latest fencing. Returns whether the list has changed; it does not when it is full, or for node 0. */
bool fencings_add(struct fencings *list, struct fencing fencing);
/* Returns whether the node was in the list. The last entry takes its place. */
bool fencings_drop(struct fencings *list, uint32_t node);
/* As they are saved: for each one the node, and the ring with its upper half first. Returns how many numbers. */
#define FENCINGS_NUMBERS_MAX (3 * VIEW_NODES_MAX)
size_t fencings_encode(const struct fencings *list, uint32_t numbers[FENCINGS_NUMBERS_MAX]);
struct fencings fencings_decode(const uint32_t *numbers, size_t count);

#endif

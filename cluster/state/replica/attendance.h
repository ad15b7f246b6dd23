/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which nodes are present, that is, have a daemon that has said what its kernel
 * may hold; and which are strangers: nodes of the cluster whose daemon has not
 * said so since the state was founded, so that their kernels may hold any mark.
 * Part of the replicated state: changed by ordered events only.
 */
#ifndef CLOGD_CLUSTER_ATTENDANCE_H
#define CLOGD_CLUSTER_ATTENDANCE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"
#include "common/bytes.h"

/* {0}: no node is known. No node is in both lists. */
struct attendance {
	struct nodelist present;
	struct nodelist strangers;
};

/* The daemon of `node` has the state, and has said what its kernel may hold. */
void attendance_present(struct attendance *attendance, uint32_t node);
/* The daemon of `node` is gone. That makes no stranger of the node: what its kernel holds is known. */
void attendance_daemon_gone(struct attendance *attendance, uint32_t node);
/* `node` left the cluster, or was fenced: it is in neither list any more. */
void attendance_node_gone(struct attendance *attendance, uint32_t node);
/* Returns whether `node` is a stranger now: not if it is present, or the list is full. */
bool attendance_add_stranger(struct attendance *attendance, uint32_t node);
/* After the state was founded anew: those of the `count` nodes that are not present become the only strangers. */
void attendance_set_strangers(struct attendance *attendance, const uint32_t *nodes, uint32_t count);
bool attendance_is_present(const struct attendance *attendance, uint32_t node);
bool attendance_is_stranger(const struct attendance *attendance, uint32_t node);

void attendance_encode(const struct attendance *attendance, struct bytes_buffer *buffer);
/* Into {0}. Sets reader->failed when a list has more than VIEW_NODES_MAX nodes. */
void attendance_decode(struct attendance *attendance, struct bytes_reader *reader);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The legs of a mirror, for the status. */
#ifndef CLOGD_CLUSTER_LEGS_STATUS_H
#define CLOGD_CLUSTER_LEGS_STATUS_H

#include "cluster/engine/legs/decide.h"
#include "cluster/engine/node/ports.h"

struct engine;

/* Fills at most LEGS_MAX entries, and how many regions a leg that is not in use lacks. Returns how many legs there are. */
size_t legs_status(const struct engine *engine, const char *uuid, struct engine_leg_status *legs,
		   uint64_t *missed);
struct legs_flaws {
	size_t unused, bad_spare; /* the number of such a leg, from 1; 0: there is none */
	bool is_copying;
};
/* Of the result of legs_status(). */
struct legs_flaws legs_find_flaws(const struct engine_leg_status *legs, size_t count);
/*
 * All regions are in sync, but the record still trusts only the first leg, although legs_status() lists others as "in use".
 * The mirror would not start without that leg.
 */
bool legs_resync_is_finishing(const struct engine *engine, const char *uuid);
/* The nodes that have reported that the log device fails. Returns how many there are. */
size_t legs_log_fails_on(const struct engine *engine, const char *uuid,
			 uint32_t nodes[VIEW_NODES_MAX]);
/*
 * Why writes wait for a disk that fails and stays in use, judging by the views so far: LEGS_NONE_WORKS on this node, or
 * LEGS_CANNOT_REMEMBER, with the node that cannot save the record. Otherwise LEGS_STAY. `changing`: reconciler_changing_nodes().
 */
enum legs_reason legs_stuck(const struct engine *engine, const char *uuid, const uint32_t *changing,
			    size_t changing_count, uint32_t *node);

#endif

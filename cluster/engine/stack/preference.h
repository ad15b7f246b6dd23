/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The leg that this node would rather read than the first one, because it is in the same site, or to spread the reads.
 *
 * All complete legs have every completed write. But a write that a node's death has interrupted may be on some legs only, and
 * nodes that read different legs would then disagree. So the preference is in force only while no such write can exist.
 */
#ifndef CLOGD_CLUSTER_PREFERENCE_H
#define CLOGD_CLUSTER_PREFERENCE_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct engine;

/* `id`: an identity of the disk (state/record/disk_set.h); "": none is preferred. */
void preference_set(struct engine *engine, const char *uuid, const char *id);
/* Unless this node prefers a disk: the nodes that have the mirror prefer its complete legs in turn, by their IDs. */
void preference_spread(struct engine *engine, const char *uuid, bool is_spread);
bool preference_is_spread(const struct engine *engine, const char *uuid);
/* Puts it into force or out of it; to be called when the mirror's state or record may have changed. */
void preference_follow(struct engine *engine, const char *uuid);
void preference_follow_all(struct engine *engine);

/* How a table with the layout of the mirror's record is to be read. The mirror must have a record. */
struct preferred_reads {
	uint8_t readable; /* so many legs, from the first on */
	uint8_t first;    /* the position of the one that is tried first */
	bool are_spread;  /* a kernel that can do so reads them all */
};
struct preferred_reads preference_reads(const struct engine *engine, const char *uuid);

/* Sets `is_preferred` and `is_read` of the preferred leg. */
void preference_describe(const struct engine *engine, const char *uuid,
			 struct engine_leg_status *legs, size_t count);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between a look that gets no answer from a disk, and hangs/, which decides how long to wait for it. */
#ifndef CLOGD_CLUSTER_LEGS_SILENT_H
#define CLOGD_CLUSTER_LEGS_SILENT_H

#include <stdint.h>

#include "cluster/engine/legs/watch.h"

struct engine;
struct legs_sight;

/* These disks hang on this node, and count as failing. Replaces the places of the last call. */
void legs_give_up(struct engine *engine, const char *uuid, uint16_t places);
/* Replaces what the last call has said. */
void legs_note_hangs(struct engine *engine, const char *uuid, struct legs_hangs hangs);
/* The places of the disks that hang on any node. */
uint16_t legs_hanging(const struct engine *engine, const struct legs_watch *watch);
/* A node has I/O under way to a leg that is out of use. All writes would wait for that I/O if the mirror got another table. */
bool legs_await_dropped(const struct engine *engine, const struct legs_watch *watch);
/* The places of sight->silent that do not count as failing yet. */
uint16_t legs_still_awaited(const struct engine *engine, const struct legs_watch *watch,
			    const struct legs_sight *sight);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between a look that gets no answer from a disk, and hangs/, which decides how long to wait for it. */
#ifndef CLOGD_CLUSTER_LEGS_SILENT_H
#define CLOGD_CLUSTER_LEGS_SILENT_H

#include <stdint.h>

struct engine;
struct legs_sight;
struct legs_watch;

/* These disks hang on this node, and count as failing. Replaces the places of the last call. */
void legs_give_up(struct engine *engine, const char *uuid, uint16_t places);
/* The places of sight->silent that do not count as failing yet. */
uint16_t legs_still_awaited(const struct engine *engine, const struct legs_watch *watch,
			    const struct legs_sight *sight);

#endif

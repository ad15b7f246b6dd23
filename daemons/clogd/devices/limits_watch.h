/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the queue limits of this node's mirrors up to date (queue_limits.h), and finds their hazards (hazards.h). While all is
 * well, that costs a thread one pass through sysfs each second, but at most a twentieth of one processor. If a device is
 * outdated, a helper process reloads it (limits.h). That happens once for each change below the device, so a limit that
 * an administrator has set stays until then. The helper also switches off discards wherever the table of a mirror cannot refuse them.
 */
#ifndef CLOGD_DAEMONS_LIMITS_WATCH_H
#define CLOGD_DAEMONS_LIMITS_WATCH_H

#include "common/uuidmap.h"
#include "daemons/clogd/process/workers.h"

struct limits_watch;

/* `workers` is borrowed. */
struct limits_watch *limits_watch_new(struct workers *workers);
/* After workers_free(). */
void limits_watch_free(struct limits_watch *watch);
/* Starts a pass, unless the last one was too recent. If one is under way, another follows it. */
void limits_watch_check(struct limits_watch *watch);
/* As of the last pass; valid until the next dispatch of the workers. */
const struct uuidmap *limits_watch_hazards(const struct limits_watch *watch);

#endif

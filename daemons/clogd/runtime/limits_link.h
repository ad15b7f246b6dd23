/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides when the queue limits of the mirrors are checked (devices/limits_watch.h). */
#ifndef CLOGD_DAEMONS_LIMITS_LINK_H
#define CLOGD_DAEMONS_LIMITS_LINK_H

#include <stdbool.h>

struct runtime;

struct limits_link {
	struct limits_watch *watch; /* owned */
	bool had_event;             /* of device-mapper, which a timer will follow with a check */
	int swaps; /* /proc/swaps, to be polled for changes; -1: the kernel has no swap */
};

void limits_link_init(struct runtime *runtime);
/* After workers_free(). */
void limits_link_free(struct limits_link *link);
/* Device-mapper had an event, so a device may have another table. */
void limits_link_event(struct runtime *runtime);

#endif

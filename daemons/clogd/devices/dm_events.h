/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Device-mapper says when something happened to any device: a leg that failed a
 * cache flush, say, of which the kernel tells no log. Since Linux 4.13.
 */
#ifndef CLOGD_DAEMONS_DM_EVENTS_H
#define CLOGD_DAEMONS_DM_EVENTS_H

#include <stdbool.h>

/* A descriptor that is readable when there was an event, or -1: this kernel has none. */
int dm_events_open(void);
/* There was one that was not taken yet. */
bool dm_events_any(int descriptor);
/* The event was taken: the descriptor waits for the next. */
void dm_events_take(int descriptor);

#endif

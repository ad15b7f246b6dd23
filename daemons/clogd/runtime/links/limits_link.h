/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides when the queue limits of the mirrors are checked (devices/limits_watch.h). */
#ifndef CLOGD_DAEMONS_LIMITS_LINK_H
#define CLOGD_DAEMONS_LIMITS_LINK_H

struct limits_link;
struct runtime;

void limits_link_init(struct runtime *runtime);
/* After workers_free(). */
void limits_link_free(struct limits_link *link);
/* Device-mapper had an event, so a device may have another table. */
void limits_link_event(struct runtime *runtime);

#endif

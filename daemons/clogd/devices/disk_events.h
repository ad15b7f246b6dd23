/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's uevents about the disks of labelled mirrors, and about the paths and controllers below them. They come straight
 * from the kernel, so udev need not run. Only sysfs is read to find the disks.
 */
#ifndef CLOGD_DAEMONS_DISK_EVENTS_H
#define CLOGD_DAEMONS_DISK_EVENTS_H

#include <stdbool.h>
#include <stddef.h>

enum disk_event {
	DISK_EVENT_NONE,
	DISK_EVENT_CHANGE,  /* the disk may be another one now */
	DISK_EVENT_RESTART, /* its array or controller may have restarted, too */
};

/* `id`: the identity of a labelled disk. `may_have_lost_cache`: it has a volatile cache, and the event is a restart. */
typedef void disk_event_fn(void *context, const char *id, bool may_have_lost_cache);

/* Returns a descriptor to be polled, or a negative errno. */
int disk_events_open(void);
/* Reads all events that wait. */
void disk_events_take(int descriptor, void *context, disk_event_fn *happened);

/* `message`: ACTION@DEVPATH and the KEY=VALUE words of a uevent, each ended by a NUL. */
enum disk_event disk_events_classify(const char *message, size_t size);

#endif

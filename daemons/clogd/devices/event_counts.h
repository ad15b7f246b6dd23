/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which devices had an event. Device-mapper only says that some device had one (dm_events.h), but its list of devices has a
 * count for each (drivers/md/dm-ioctl.c, list_devices(), interface 4.37 and later). Listing asks no target, and so no log.
 */
#ifndef CLOGD_DAEMONS_EVENT_COUNTS_H
#define CLOGD_DAEMONS_EVENT_COUNTS_H

#include <linux/dm-ioctl.h>
#include <stddef.h>
#include <stdint.h>

struct event_counts {
	struct dm_ioctl *answer;     /* owned: the kernel's list */
	struct event_count *devices; /* owned; private */
	size_t count;
	uint32_t bytes; /* allocated for `answer` */
};

/*
 * Fills the list anew, through a descriptor of /dev/mapper/control. Its memory is used again, because each start of a mirror
 * causes several events. 0, or a negative errno and an empty list.
 */
int event_counts_read(int control, struct event_counts *counts);
void event_counts_free(struct event_counts *counts);
/*
 * The names of the devices that had an event between the two lists, or are gone. They point into the lists. Returns how many
 * there are, which may be more than `room`.
 */
size_t event_counts_compare(const struct event_counts *before, const struct event_counts *now,
			    const char **names, size_t room);

#endif

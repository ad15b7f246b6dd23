/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/event_counts.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/memory.h"

#define FIRST_BYTES     (16U << 10)
#define GROWTH          2
#define BYTES_MAX       (256U << 20)
#define ENTRY_BYTES_MIN (sizeof(struct dm_name_list) + 8)

struct event_count {
	const char *name; /* in the answer */
	uint64_t device;
	uint32_t events;
};

static void grow(struct event_counts *counts)
{
	counts->bytes = counts->bytes ? counts->bytes * GROWTH : FIRST_BYTES;
	counts->answer = memory_resize(counts->answer, counts->bytes);
	counts->devices = memory_resize(counts->devices,
					counts->bytes / ENTRY_BYTES_MIN * sizeof(*counts->devices));
}

static int ask(int control, struct event_counts *counts)
{
	if (!counts->bytes)
		grow(counts);
	for (;;) {
		/* An empty list has no entry, or one without a device. */
		memset(counts->answer, 0, sizeof(*counts->answer) + 2 * ENTRY_BYTES_MIN);
		*counts->answer =
			(struct dm_ioctl){.version = {4, 37, 0}, .data_size = counts->bytes};
		if (ioctl(control, DM_LIST_DEVICES, counts->answer) < 0)
			return -errno;
		if (!(counts->answer->flags & DM_BUFFER_FULL_FLAG))
			return 0;
		if (counts->bytes >= BYTES_MAX)
			return -E2BIG;
		grow(counts);
	}
}

/* The count follows the name, at the next multiple of 8 bytes. */
static struct event_count decode(const struct dm_name_list *entry)
{
	struct event_count count = {.name = entry->name, .device = entry->dev};
	size_t end = offsetof(struct dm_name_list, name) + strlen(entry->name) + 1;

	memcpy(&count.events, (const char *)entry + (end + 7) / 8 * 8, sizeof(count.events));
	return count;
}

static const struct dm_name_list *entry_at(const void *base, size_t offset)
{
	return offset ? (const void *)((const char *)base + offset) : NULL;
}

static int compare_devices(const void *one, const void *other)
{
	const struct event_count *first = one;
	const struct event_count *second = other;

	if (first->device != second->device)
		return first->device < second->device ? -1 : 1;
	return strcmp(first->name, second->name);
}

int event_counts_read(int control, struct event_counts *counts)
{
	int error = ask(control, counts);

	counts->count = 0;
	if (error)
		return error;
	for (const struct dm_name_list *entry =
		     entry_at(counts->answer, counts->answer->data_start);
	     entry && entry->dev; entry = entry_at(entry, entry->next))
		counts->devices[counts->count++] = decode(entry);
	qsort(counts->devices, counts->count, sizeof(*counts->devices), compare_devices);
	return 0;
}

void event_counts_free(struct event_counts *counts)
{
	free(counts->answer);
	free(counts->devices);
	*counts = (struct event_counts){0};
}

static const struct event_count *find(const struct event_counts *counts,
				      const struct event_count *device)
{
	return counts->count ? bsearch(device, counts->devices, counts->count, sizeof(*device),
				       compare_devices)
			     : NULL;
}

static size_t add_name(const char **names, size_t room, size_t count, const char *name)
{
	if (count < room)
		names[count] = name;
	return count + 1;
}

size_t event_counts_compare(const struct event_counts *before, const struct event_counts *now,
			    const char **names, size_t room)
{
	size_t count = 0;

	for (size_t i = 0; i < now->count; i++) {
		const struct event_count *former = find(before, &now->devices[i]);

		if (now->devices[i].events != (former ? former->events : 0))
			count = add_name(names, room, count, now->devices[i].name);
	}
	for (size_t i = 0; i < before->count; i++)
		if (!find(now, &before->devices[i]))
			count = add_name(names, room, count, before->devices[i].name);
	return count;
}

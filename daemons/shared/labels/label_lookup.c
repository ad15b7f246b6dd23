/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order of a scan, and finding disks in it. A command may look up each of a thousand mirrors. */
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/labels/label_scan.h"

static int compare_disks(const void *first, const void *second)
{
	const struct label_disk *one = first;
	const struct label_disk *other = second;
	int order = strcmp(one->label.header.uuid, other->label.header.uuid);

	if (!order)
		order = strcmp(one->label.header.id, other->label.header.id);
	return order ? order : strverscmp(one->number, other->number);
}

void label_scan_sort(struct label_scan *scan)
{
	qsort(scan->disks, scan->count, sizeof(*scan->disks), compare_disks);
}

const struct label_disk *label_scan_of_mirror(const struct label_scan *scan, const char *uuid,
					      size_t *count)
{
	size_t first = 0;

	for (size_t end = scan->count; first < end;) {
		size_t middle = first + (end - first) / 2;

		if (strcmp(scan->disks[middle].label.header.uuid, uuid) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	*count = 0;
	while (first + *count < scan->count &&
	       strcmp(scan->disks[first + *count].label.header.uuid, uuid) == 0)
		++*count;
	return *count ? &scan->disks[first] : NULL;
}

const struct label_disk *label_scan_find(const struct label_scan *scan, const char *uuid,
					 const char *id, const struct label_disk **twin)
{
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(scan, uuid, &count);
	const struct label_disk *found = NULL;

	*twin = NULL;
	for (size_t i = 0; i < count; i++) {
		const struct label_disk *disk = &disks[i];

		if (!label_disk_is(disk, id))
			continue;
		if (!found || (label_disk_is_clone(found) && !label_disk_is_clone(disk))) {
			*twin = found;
			found = disk;
		} else if (!*twin || !label_disk_is_clone(disk)) {
			*twin = disk;
		}
	}
	return found;
}

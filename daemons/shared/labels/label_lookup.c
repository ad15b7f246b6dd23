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

bool label_disks_are_paths(const struct label_disk *one, const struct label_disk *other)
{
	return *one->hardware_id && strcmp(one->hardware_id, other->hardware_id) == 0;
}

/* How well the device's identity matches the one in its label. A serial number counts here, although it need not be unique. */
static int rank_identity(const struct label_disk *disk)
{
	if (label_disk_is_clone(disk))
		return 0;
	return *disk->hardware_id && strcmp(disk->hardware_id, disk->label.header.hardware_id) == 0
		       ? 2
		       : 1;
}

static bool have_same_owner(const struct label_record *one, const struct label_record *other)
{
	char nodes[2][LABEL_OPTIONS_SIZE] = {"", ""};

	(void)label_find_key(one, LABEL_NODES_KEY, nodes[0]);
	(void)label_find_key(other, LABEL_NODES_KEY, nodes[1]);
	return strcmp(one->cluster, other->cluster) == 0 && strcmp(nodes[0], nodes[1]) == 0;
}

/*
 * For two devices with the label of one disk. Where identities do not tell, the label of a snapshot stays behind, unless another
 * cluster uses the snapshot. A label without a record has just been restored, and so is not behind.
 */
static bool is_clone_of(const struct label_disk *disk, const struct label_disk *original)
{
	const struct label_record *record = &disk->label.record;
	const struct label_record *later = &original->label.record;

	if (rank_identity(disk) != rank_identity(original))
		return rank_identity(disk) < rank_identity(original);
	return !label_disk_is_clone(original) && !label_disks_are_paths(disk, original) &&
	       record->generation && record->generation < later->generation &&
	       have_same_owner(record, later);
}

const struct label_disk *label_scan_find(const struct label_scan *scan, const char *uuid,
					 const char *id, const struct label_disk **twin)
{
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(scan, uuid, &count);
	const struct label_disk *found = NULL;

	*twin = NULL;
	for (size_t i = 0; i < count; i++)
		if (label_disk_is(&disks[i], id) && (!found || is_clone_of(found, &disks[i])))
			found = &disks[i];
	for (size_t i = 0; i < count && found && !*twin; i++)
		if (label_disk_is(&disks[i], id) && &disks[i] != found &&
		    !is_clone_of(&disks[i], found))
			*twin = &disks[i];
	return found;
}

const struct label_disk *label_scan_find_original(const struct label_scan *scan,
						  const struct label_disk *disk)
{
	const struct label_disk *twin;
	const struct label_disk *found =
		label_scan_find(scan, disk->label.header.uuid, disk->label.header.id, &twin);

	return found && strcmp(found->number, disk->number) != 0 && is_clone_of(disk, found) ? found
											     : NULL;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/labels/label_scan.h"
#include "daemons/shared/disks/disk_id.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/sysfs.h"

#define FOLDER_SIZE 128
#define AT_ONCE     256 /* devices; only those with a label are kept */

static void folder_of(const char *number, char folder[FOLDER_SIZE])
{
	(void)snprintf(folder, FOLDER_SIZE, "%s/%.*s", DISK_ROOTS.sysfs, DISK_NUMBER_SIZE - 1,
		       number);
}

static bool note_if_suspended(void *is_found, const char *device)
{
	*(bool *)is_found |= block_tree_is_suspended(device);
	return !*(bool *)is_found;
}

/* A read would wait until the device is resumed, or the one below it, as with a mirror whose legs are being changed. */
static bool is_held(const char *number)
{
	bool is_found = false;

	block_tree_down(number, &is_found, note_if_suspended);
	return is_found;
}

/* Floppy and CD drives are slow to say that they are empty. */
static bool is_candidate(const char *number, enum label_scan_scope scope)
{
	char folder[FOLDER_SIZE];

	if (!strchr(number, ':') || strlen(number) >= DISK_NUMBER_SIZE ||
	    strncmp(number, "2:", 2) == 0 || strncmp(number, "11:", 3) == 0)
		return false;
	folder_of(number, folder);
	return !sysfs_begins_with(folder, "size", "0") &&
	       !sysfs_begins_with(folder, "dm/uuid", DM_INTERNAL_UUID) &&
	       !(scope == LABEL_SCAN_FREE && block_tree_has_holder(number)) && !is_held(number) &&
	       !disk_scan_is_path(&DISK_ROOTS, number);
}

struct search {
	const char *wanted;
	bool is_found;
};

static bool note_if_wanted(void *context, const char *device)
{
	struct search *search = context;

	search->is_found |= strcmp(device, search->wanted) == 0;
	return !search->is_found;
}

static bool is_below(const char *number, const char *upper)
{
	struct search search = {.wanted = upper};

	block_tree_up(number, &search, note_if_wanted);
	return search.is_found;
}

static bool has_same_label(const struct label_disk *one, const struct label_disk *other)
{
	return strcmp(one->label.header.uuid, other->label.header.uuid) == 0 &&
	       strcmp(one->label.header.id, other->label.header.id) == 0;
}

/* What a volume holds is not the business of the mirror whose disk was copied there. */
static bool is_image_of(const struct label_disk *disk, const struct label_disk *original)
{
	return disk->medium == LABEL_ON_VOLUME &&
	       !label_fits_device(&disk->label.header, disk->hardware_id, disk->medium) &&
	       label_fits_device(&original->label.header, original->hardware_id, original->medium);
}

/* Devices with the same label are neighbours. */
static bool is_covered(const struct label_scan *scan, size_t index)
{
	const struct label_disk *disk = &scan->disks[index];

	while (index > 0 && has_same_label(&scan->disks[index - 1], disk))
		index--;
	for (; index < scan->count && has_same_label(&scan->disks[index], disk); index++) {
		const struct label_disk *other = &scan->disks[index];

		if (other != disk && !is_image_of(other, disk) &&
		    (is_image_of(disk, other) || is_below(disk->number, other->number)))
			return true;
	}
	return false;
}

static void keep_topmost(struct label_scan *scan)
{
	bool *covered = memory_new(scan->count + 1, sizeof(*covered));
	size_t count = 0;

	for (size_t i = 0; i < scan->count; i++)
		covered[i] = is_covered(scan, i);
	for (size_t i = 0; i < scan->count; i++)
		if (!covered[i])
			scan->disks[count++] = scan->disks[i];
	scan->count = count;
	free(covered);
}

/* Reads so many devices behind the disks of the scan. */
static void add_labelled(struct label_scan *scan, size_t count, unsigned int timeout_ms)
{
	struct label_disk *disks = scan->disks + scan->count;

	label_disk_read(disks, count, timeout_ms);
	for (size_t i = 0; i < count; i++)
		if (disks[i].label.kind != LABEL_NONE)
			memmove(&scan->disks[scan->count++], &disks[i], sizeof(*disks));
}

void label_scan_take(enum label_scan_scope scope, unsigned int timeout_ms, struct label_scan *scan)
{
	struct dirent **entries = NULL;
	int entry_count = scandir(DISK_ROOTS.sysfs, &entries, NULL, NULL);
	size_t count = 0;

	*scan = (struct label_scan){0};
	scan->disks = memory_new(entry_count > 0 ? (size_t)entry_count : 1, sizeof(*scan->disks));
	for (int i = 0; i < entry_count; i++) {
		const char *number = entries[i]->d_name;

		if (is_candidate(number, scope))
			memcpy(scan->disks[scan->count + count++].number, number,
			       strlen(number) + 1);
		if (count == AT_ONCE)
			add_labelled(scan, count, timeout_ms);
		count %= AT_ONCE;
		free(entries[i]);
	}
	free(entries);
	add_labelled(scan, count, timeout_ms);
	label_scan_sort(scan);
	keep_topmost(scan);
}

void label_scan_free(struct label_scan *scan)
{
	free(scan->disks);
	*scan = (struct label_scan){0};
}

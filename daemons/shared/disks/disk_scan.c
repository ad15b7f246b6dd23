/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_scan.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/sysfs.h"

#define FOLDER_SIZE (PATH_MAX / 2)

const struct disk_roots DISK_ROOTS = {.sysfs = LEG_DISK_SYSFS, .udev = "/run/udev/data"};

static void folder_of(const struct disk_roots *roots, const char *number, char folder[FOLDER_SIZE])
{
	(void)snprintf(folder, FOLDER_SIZE, "%s/%s", roots->sysfs, number);
}

bool disk_scan_resolve(const char *name, char number[DISK_NUMBER_SIZE])
{
	unsigned major_number;
	unsigned minor_number;
	struct stat status;

	*number = '\0';
	if (!device_node_parse(name, &major_number, &minor_number)) {
		if (stat(name, &status) < 0 || !S_ISBLK(status.st_mode))
			return false;
		major_number = major(status.st_rdev);
		minor_number = minor(status.st_rdev);
	}
	(void)snprintf(number, DISK_NUMBER_SIZE, "%u:%u", major_number, minor_number);
	return true;
}

void disk_scan_put(const struct disk_roots *roots, struct disk_devices *disks, uint8_t place,
		   const char *number)
{
	char folder[FOLDER_SIZE];
	struct leg_disk disk = {0};

	folder_of(roots, number, folder);
	if (*number && access(folder, F_OK) == 0 &&
	    !sysfs_begins_with(folder, "dm/name", DISK_PLACEHOLDER_PREFIX)) {
		leg_disk_identify(roots->sysfs, number, &disk);
		disks->list.absent &= (uint16_t) ~(1U << place);
	} else {
		disks->list.absent |= (uint16_t)(1U << place);
	}
	memcpy(disks->numbers[place], disk.device, DISK_NUMBER_SIZE);
	memcpy(disks->list.ids[place], disk.identity, DISK_ID_SIZE);
}

/* The devices that a folder such as "holders" links to. */
static glob_t list_links(const char *folder, const char *name)
{
	char pattern[PATH_MAX];
	glob_t found = {0};

	(void)snprintf(pattern, sizeof(pattern), "%s/%s/*", folder, name);
	(void)glob(pattern, GLOB_NOSORT, NULL, &found);
	return found;
}

static bool is_held_by_multipath(const char *folder)
{
	glob_t holders = list_links(folder, "holders");
	bool held = false;

	for (size_t i = 0; i < holders.gl_pathc && !held; i++)
		held = sysfs_begins_with(holders.gl_pathv[i], "dm/uuid", DISK_ID_MULTIPATH);
	globfree(&holders);
	return held;
}

/* udev is running, and this is a disk that multipath could take. */
static bool gets_udev_entry(const struct disk_roots *roots, const char *folder)
{
	char control[PATH_MAX];

	(void)snprintf(control, sizeof(control), "%s/../control", roots->udev);
	return access(control, F_OK) == 0 && (sysfs_begins_with(folder, "device/wwid", "") ||
					      sysfs_begins_with(folder, "wwid", ""));
}

/* The value is 2 while multipath waits whether a second path appears. A new disk is in sysfs before udev has decided. */
static bool may_go_to_multipath(const struct disk_roots *roots, const char *folder,
				const char *number)
{
	char path[PATH_MAX];
	char line[256];
	bool marked = false;
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/b%s", roots->udev, number);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT && gets_udev_entry(roots, folder);
	while (!marked && fgets(line, sizeof(line), file))
		marked = strcmp(line, "E:DM_MULTIPATH_DEVICE_PATH=1\n") == 0 ||
			 strcmp(line, "E:DM_MULTIPATH_DEVICE_PATH=2\n") == 0;
	(void)fclose(file);
	return marked;
}

bool disk_scan_is_path(const struct disk_roots *roots, const char *number)
{
	char folder[FOLDER_SIZE];
	char whole[DISK_NUMBER_SIZE];

	folder_of(roots, number, folder);
	if (sysfs_begins_with(folder, "partition", "") &&
	    sysfs_read_line(folder, "../dev", whole, sizeof(whole))) {
		number = whole;
		folder_of(roots, number, folder);
	}
	return is_held_by_multipath(folder) || may_go_to_multipath(roots, folder, number);
}

/* Reading the table would need an answer of clogd, so any map of several devices counts, unless its kind is known. */
static bool may_be_mirror(const char *folder, const char *id)
{
	glob_t slaves;
	size_t count;

	if (strncmp(id, "dm.", strlen("dm.")) != 0 ||
	    sysfs_begins_with(folder, "dm/uuid", DISK_ID_MULTIPATH))
		return false;
	slaves = list_links(folder, "slaves");
	count = slaves.gl_pathc;
	globfree(&slaves);
	return count > 1;
}

static void add_candidate(const struct disk_roots *roots, const char *number,
			  struct disk_scan *scan)
{
	char folder[FOLDER_SIZE];
	struct leg_disk disk;

	folder_of(roots, number, folder);
	leg_disk_identify(roots->sysfs, number, &disk);
	/* A map has the size 0 until it gets its table. */
	if (!*disk.identity || sysfs_begins_with(folder, "size", "0") ||
	    disk_scan_is_path(roots, number) || may_be_mirror(folder, disk.identity))
		return;
	scan->ids[scan->count] = memory_copy(disk.identity, strlen(disk.identity) + 1);
	memcpy(scan->numbers[scan->count++], disk.device, DISK_NUMBER_SIZE);
}

void disk_scan_all(const struct disk_roots *roots, struct disk_scan *scan)
{
	struct dirent **entries = NULL;
	int count = scandir(roots->sysfs, &entries, NULL, NULL);

	*scan = (struct disk_scan){0};
	if (count > 0) {
		scan->ids = memory_new((size_t)count, sizeof(*scan->ids));
		scan->numbers = memory_new((size_t)count, sizeof(*scan->numbers));
	}
	for (int i = 0; i < count; i++) {
		if (strchr(entries[i]->d_name, ':'))
			add_candidate(roots, entries[i]->d_name, scan);
		free(entries[i]);
	}
	free(entries);
}

void disk_scan_free(struct disk_scan *scan)
{
	for (size_t i = 0; i < scan->count; i++)
		free(scan->ids[i]);
	free(scan->ids);
	free(scan->numbers);
	*scan = (struct disk_scan){0};
}

bool disk_scan_find_wwid(const struct disk_roots *roots, const char *word,
			 char number[DISK_NUMBER_SIZE])
{
	struct disk_scan scan;
	size_t found = 0;

	disk_scan_all(roots, &scan);
	for (size_t i = 0; i < scan.count; i++) {
		if (label_is_id(scan.ids[i]) || !disk_id_is_named(scan.ids[i], word))
			continue;
		memcpy(number, scan.numbers[i], DISK_NUMBER_SIZE);
		found++;
	}
	disk_scan_free(&scan);
	return found == 1;
}

static bool is_worth_scanning(const struct disk_set *set,
			      const struct disk_choice choices[DISK_PLACES])
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (choices[place].source != DISK_AS_NAMED && *disk_set_id_at(set, place, ""))
			return true;
	return false;
}

void disk_scan_choose(const struct disk_roots *roots, const struct disk_set *set, uint32_t node,
		      struct disk_devices *disks, enum disk_source sources[DISK_PLACES])
{
	struct disk_choice choices[DISK_PLACES];
	struct disk_scan scan = {0};

	if (!disk_set_choose(set, node, &disks->list, NULL, 0, choices) &&
	    is_worth_scanning(set, choices)) {
		disk_scan_all(roots, &scan);
		(void)disk_set_choose(set, node, &disks->list, (const char *const *)scan.ids,
				      scan.count, choices);
	}
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		sources[place] = choices[place].source;
		if (sources[place] == DISK_ABSENT)
			disk_scan_put(roots, disks, place, "");
		if (sources[place] != DISK_FOUND)
			continue;
		assert(choices[place].found < scan.count && scan.numbers && scan.ids);
		disks->list.absent &= (uint16_t) ~(1U << place);
		memcpy(disks->numbers[place], scan.numbers[choices[place].found], DISK_NUMBER_SIZE);
		(void)snprintf(disks->list.ids[place], DISK_ID_SIZE, "%s",
			       scan.ids[choices[place].found]);
	}
	disk_scan_free(&scan);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/disk_extent.h"

#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "daemons/clogctl/answers/status.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/sysfs.h"

#define NUMBER_SIZE 24 /* of MAJOR:MINOR */
#define FOLDER_SIZE (PATH_MAX / 2)
#define LAYERS_MAX  16

static uint64_t read_number(const char *folder, const char *name)
{
	char line[NUMBER_SIZE];

	return sysfs_read_line(folder, name, line, sizeof(line)) ? strtoull(line, NULL, 10) : 0;
}

/* Each follow_*() returns whether there is a device below, and then puts its MAJOR:MINOR into `device`. */

static bool follow_partition(const char *folder, char *device, struct disk_extent *extent)
{
	if (!read_number(folder, "partition") ||
	    !sysfs_read_line(folder, "../dev", device, NUMBER_SIZE))
		return false;
	extent->start_sector += read_number(folder, "start");
	return true;
}

/* Names the disk if it is a file. */
static bool follow_loop(const char *folder, char *device, struct disk_extent *extent)
{
	char path[PATH_MAX];
	struct stat file;

	if (!sysfs_read_line(folder, "loop/backing_file", path, sizeof(path)) || stat(path, &file))
		return false;
	extent->start_sector += read_number(folder, "loop/offset") / SECTOR_BYTES;
	if (S_ISBLK(file.st_mode))
		(void)snprintf(device, NUMBER_SIZE, "%u:%u", major(file.st_rdev),
			       minor(file.st_rdev));
	else
		(void)snprintf(extent->disk, sizeof(extent->disk), "inode %ju of %u:%u",
			       (uintmax_t)file.st_ino, major(file.st_dev), minor(file.st_dev));
	return S_ISBLK(file.st_mode);
}

/* Returns how many devices it is made of, and the first one in `slave`. */
static size_t find_slaves(const char *folder, char slave[NUMBER_SIZE])
{
	char pattern[PATH_MAX];
	glob_t found;
	size_t count = 0;

	(void)snprintf(pattern, sizeof(pattern), "%s/slaves/*", folder);
	if (glob(pattern, 0, NULL, &found) == 0 &&
	    sysfs_read_line(found.gl_pathv[0], "dev", slave, NUMBER_SIZE))
		count = found.gl_pathc;
	globfree(&found);
	return count;
}

static bool follow_map(const char *folder, char *device, struct disk_extent *extent)
{
	char name[DEVICE_NAME_SIZE];
	char slave[NUMBER_SIZE];
	struct dm_table table;
	uint64_t offset = 0;
	size_t slaves = find_slaves(folder, slave);

	if (!slaves || !sysfs_read_line(folder, "dm/uuid", name, sizeof(name)))
		return false;
	if (!disk_id_is_multipath(name)) {
		/* A map of several devices may be a cluster mirror, whose table is listed only while clogd answers. */
		if (slaves > 1 || !sysfs_read_line(folder, "dm/name", name, sizeof(name)))
			return false;
		device_dm_init();
		if (dm_table_read(name, false, &table) || strcmp(table.type, "linear") != 0 ||
		    sscanf(table.parameters, "%*s %" SCNu64, &offset) != 1)
			return false;
	}
	extent->start_sector += offset;
	memcpy(device, slave, NUMBER_SIZE);
	return true;
}

/* Any map of a single device, such as a volume of several segments, or an encrypted one. */
static bool follow_only_slave(const char *folder, char *device)
{
	char slave[NUMBER_SIZE];

	if (find_slaves(folder, slave) != 1)
		return false;
	memcpy(device, slave, NUMBER_SIZE);
	return true;
}

static void find(const char *sysfs, uint64_t number, bool is_whole, struct disk_extent *extent)
{
	char device[NUMBER_SIZE];
	char folder[FOLDER_SIZE];
	struct leg_disk disk;

	(void)snprintf(device, sizeof(device), "%u:%u", major(number), minor(number));
	(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	*extent = (struct disk_extent){.sectors = read_number(folder, "size")};
	for (int layer = 0; layer < LAYERS_MAX; layer++) {
		if (!follow_partition(folder, device, extent) &&
		    !follow_loop(folder, device, extent) && !follow_map(folder, device, extent) &&
		    !(is_whole && follow_only_slave(folder, device)))
			break;
		(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	}
	if (*extent->disk)
		return;
	leg_disk_identify(sysfs, device, &disk);
	(void)snprintf(extent->disk, sizeof(extent->disk), "%s", *disk.id ? disk.id : device);
	extent->disk_sectors = read_number(folder, "size");
}

void disk_extent_find(const char *sysfs, uint64_t number, struct disk_extent *extent)
{
	find(sysfs, number, false, extent);
}

void disk_extent_find_whole(const char *sysfs, uint64_t number, struct disk_extent *extent)
{
	find(sysfs, number, true, extent);
	extent->start_sector = 0;
	extent->sectors = UINT64_MAX;
}

/* Some enclosures report one serial number for all their disks: a different size tells those apart. */
bool disk_extents_overlap(const struct disk_extent *one, const struct disk_extent *other)
{
	return strcmp(one->disk, other->disk) == 0 && one->disk_sectors == other->disk_sectors &&
	       one->start_sector < other->start_sector + other->sectors &&
	       other->start_sector < one->start_sector + one->sectors;
}

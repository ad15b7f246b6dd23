/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/system_disk.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "daemons/shared/sysfs.h"

#define DEPTH_MAX 16 /* of stacks */
#define LINE_SIZE 8192

static bool uses(const char *folder, const char *device, unsigned depth)
{
	char path[PATH_MAX];
	char line[32];
	const struct dirent *entry;
	DIR *slaves;
	bool found = false;

	if (sysfs_read_line(folder, "dev", line, sizeof(line)) && strcmp(line, device) == 0)
		return true;
	if (depth > DEPTH_MAX || snprintf(path, sizeof(path), "%s/slaves", folder) >= PATH_MAX)
		return false;
	slaves = opendir(path);
	while (slaves && !found && (entry = readdir(slaves))) {
		char below[PATH_MAX];

		found = entry->d_name[0] != '.' &&
			snprintf(below, sizeof(below), "%s/%s", path, entry->d_name) < PATH_MAX &&
			uses(below, device, depth + 1);
	}
	if (slaves)
		(void)closedir(slaves);
	return found;
}

/* Some file systems have a number of their own, and name their device only. */
static bool is_mount_of_system(const char *line, unsigned *major_number, unsigned *minor_number)
{
	const char *source = strstr(line, " - ");
	char place[PATH_MAX];
	char device[PATH_MAX];
	struct stat status;

	_Static_assert(PATH_MAX == 4096, "the widths below");
	if (sscanf(line, "%*u %*u %u:%u %*s %4095s", major_number, minor_number, place) != 3 ||
	    (strcmp(place, "/") != 0 && strcmp(place, "/usr") != 0))
		return false;
	if (*major_number == 0 && source && sscanf(source, " - %*s %4095s", device) == 1 &&
	    stat(device, &status) == 0 && S_ISBLK(status.st_mode)) {
		*major_number = major(status.st_rdev);
		*minor_number = minor(status.st_rdev);
	}
	return *major_number != 0;
}

bool system_disk_is(const char *mountinfo, const char *sysfs, unsigned major_number,
		    unsigned minor_number)
{
	char device[32];
	char line[LINE_SIZE];
	FILE *file = fopen(mountinfo, "re");
	bool found = false;

	(void)snprintf(device, sizeof(device), "%u:%u", major_number, minor_number);
	while (file && !found && fgets(line, sizeof(line), file)) {
		unsigned mounted_major;
		unsigned mounted_minor;
		char folder[PATH_MAX];

		if (!is_mount_of_system(line, &mounted_major, &mounted_minor))
			continue;
		(void)snprintf(folder, sizeof(folder), "%s/dev/block/%u:%u", sysfs, mounted_major,
			       mounted_minor);
		found = uses(folder, device, 0);
	}
	if (file)
		(void)fclose(file);
	return found;
}

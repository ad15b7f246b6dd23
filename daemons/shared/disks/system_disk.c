/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/system_disk.h"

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

static bool find_node(const char *path, char device[DISK_NUMBER_SIZE])
{
	struct stat status;

	if (strncmp(path, "/dev/", strlen("/dev/")) != 0 || stat(path, &status) ||
	    !S_ISBLK(status.st_mode))
		return false;
	(void)snprintf(device, DISK_NUMBER_SIZE, "%u:%u", major(status.st_rdev),
		       minor(status.st_rdev));
	return true;
}

static bool is_within(const char *path, const char *directory)
{
	size_t length = strlen(directory);

	return strcmp(directory, "/") == 0 || (strncmp(path, directory, length) == 0 &&
					       (path[length] == '/' || path[length] == '\0'));
}

/* Some file systems have a number of their own, and name their device only. */
static bool find_mounted(const char *line, char device[DISK_NUMBER_SIZE])
{
	const char *source = strstr(line, " - ");
	char path[PATH_MAX];

	_Static_assert(PATH_MAX == 4096 && DISK_NUMBER_SIZE == 24, "the widths in this file");
	if (sscanf(line, "%*u %*u %23s", device) == 1 && *device != '0')
		return true;
	return source && sscanf(source, " - %*s %4095s", path) == 1 && find_node(path, device);
}

bool system_disk_of(const char *mountinfo, const char *path, char device[DISK_NUMBER_SIZE])
{
	char line[LINE_SIZE];
	char place[PATH_MAX];
	size_t longest = 0;
	bool found = false;
	FILE *file;

	if (find_node(path, device))
		return true;
	file = fopen(mountinfo, "re");
	if (!file)
		return false;
	/* Of two mounts in one place, the later one hides the other. */
	while (fgets(line, sizeof(line), file))
		if (sscanf(line, "%*u %*u %*s %*s %4095s", place) == 1 && is_within(path, place) &&
		    strlen(place) >= longest) {
			longest = strlen(place);
			found = find_mounted(line, device);
		}
	(void)fclose(file);
	return found;
}

bool system_disk_is(const char *mountinfo, const char *sysfs, unsigned major_number,
		    unsigned minor_number)
{
	static const char *const paths[] = {"/", "/usr"};
	char device[DISK_NUMBER_SIZE];
	bool found = false;

	(void)snprintf(device, sizeof(device), "%u:%u", major_number, minor_number);
	for (size_t i = 0; !found && i < sizeof(paths) / sizeof(paths[0]); i++) {
		char mounted[DISK_NUMBER_SIZE];
		char folder[PATH_MAX];

		if (!system_disk_of(mountinfo, paths[i], mounted))
			continue;
		(void)snprintf(folder, sizeof(folder), "%s/dev/block/%s", sysfs, mounted);
		found = uses(folder, device, 0);
	}
	return found;
}

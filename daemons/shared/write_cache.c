/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/write_cache.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/device_node.h"
#include "daemons/shared/sysfs.h"

#define DEPTH_MAX 16 /* of stacks */

/* A kernel that does not say is taken at its worst: a flush that was not needed costs little. */
static bool is_volatile(const char *folder)
{
	char line[32];

	/* A partition has the queue of its disk. */
	if (!sysfs_read_line(folder, "queue/write_cache", line, sizeof(line)) &&
	    !sysfs_read_line(folder, "../queue/write_cache", line, sizeof(line)))
		return true;
	return strcmp(line, "write through") != 0;
}

static int add_device(const char *folder, struct write_caches *caches)
{
	struct write_cache_device device;
	char line[32];

	if (!sysfs_read_line(folder, "dev", line, sizeof(line)) ||
	    !device_node_parse(line, &device.major_number, &device.minor_number))
		return -ENOENT;
	for (size_t i = 0; i < caches->count; i++)
		if (caches->devices[i].major_number == device.major_number &&
		    caches->devices[i].minor_number == device.minor_number)
			return 0;
	if (caches->count == WRITE_CACHE_DEVICES_MAX)
		return -E2BIG;
	caches->devices[caches->count++] = device;
	return 0;
}

static int find(const char *folder, unsigned depth, struct write_caches *caches);

static int find_below(const char *folder, unsigned depth, struct write_caches *caches)
{
	char path[PATH_MAX];
	DIR *slaves;
	int error = 0;

	if (snprintf(path, sizeof(path), "%s/slaves", folder) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	slaves = opendir(path);
	if (!slaves) /* a partition has none */
		return 0;
	for (const struct dirent *entry = readdir(slaves); entry && !error;
	     entry = readdir(slaves)) {
		char below[PATH_MAX];

		if (entry->d_name[0] == '.')
			continue;
		if (snprintf(below, sizeof(below), "%s/%s", path, entry->d_name) >=
		    (int)sizeof(below))
			error = -ENAMETOOLONG;
		else
			error = find(below, depth + 1, caches);
	}
	(void)closedir(slaves);
	return error;
}

static int find(const char *folder, unsigned depth, struct write_caches *caches)
{
	if (depth > DEPTH_MAX)
		return -ELOOP;
	return is_volatile(folder) ? add_device(folder, caches) : find_below(folder, depth, caches);
}

int write_cache_find(const char *sysfs, struct write_cache_device device,
		     struct write_caches *caches)
{
	char folder[PATH_MAX];

	if (snprintf(folder, sizeof(folder), "%s/dev/block/%u:%u", sysfs, device.major_number,
		     device.minor_number) >= (int)sizeof(folder))
		return -ENAMETOOLONG;
	if (access(folder, F_OK))
		return -ENOENT;
	return find(folder, 0, caches);
}

bool write_cache_is_volatile(const char *device)
{
	struct write_caches caches = {.count = 0};
	struct write_cache_device number;

	return !device_node_parse(device, &number.major_number, &number.minor_number) ||
	       write_cache_find("/sys", number, &caches) || caches.count;
}

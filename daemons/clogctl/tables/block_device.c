/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/tables/block_device.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* False when it is there already, or there is no room: then it is not followed either. */
static bool add_below(struct table_device *device, uint64_t number)
{
	for (size_t i = 0; i < device->below_count; i++)
		if (device->below[i] == number)
			return false;
	if (device->below_count == TABLE_BELOW_MAX)
		return false;
	device->below[device->below_count++] = number;
	return true;
}

/* A file "dev" holds MAJOR:MINOR. */
static void follow(const char *sys, const char *path, struct table_device *device)
{
	FILE *file = fopen(path, "re");
	unsigned int major_number;
	unsigned int minor_number;
	bool known;

	if (!file)
		return;
	known = fscanf(file, "%u:%u", &major_number, &minor_number) == 2;
	(void)fclose(file);
	if (known && add_below(device, makedev(major_number, minor_number)))
		block_device_find_below(sys, makedev(major_number, minor_number), device);
}

void block_device_find_below(const char *sys, uint64_t number, struct table_device *device)
{
	char directory[PATH_MAX / 2];
	char path[PATH_MAX];
	struct dirent *entry;
	DIR *slaves;

	(void)snprintf(directory, sizeof(directory), "%s/dev/block/%u:%u", sys, major(number),
		       minor(number));
	(void)snprintf(path, sizeof(path), "%s/partition", directory);
	if (access(path, F_OK) == 0) {
		(void)snprintf(path, sizeof(path), "%s/../dev", directory);
		follow(sys, path, device);
	}
	(void)snprintf(path, sizeof(path), "%s/slaves", directory);
	slaves = opendir(path);
	while (slaves && (entry = readdir(slaves))) {
		if (*entry->d_name == '.')
			continue;
		(void)snprintf(path, sizeof(path), "%s/slaves/%s/dev", directory, entry->d_name);
		follow(sys, path, device);
	}
	if (slaves)
		(void)closedir(slaves);
}

int block_device_look_up(const char *path, struct table_device *device)
{
	struct stat status;
	int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	int block_bytes = 0;
	int error = 0;
	bool known;

	if (descriptor < 0)
		return -errno;
	*device = (struct table_device){.path = path};
	known = fstat(descriptor, &status) == 0;
	if (known && !S_ISBLK(status.st_mode))
		error = -ENOTBLK;
	else if (!known || ioctl(descriptor, BLKGETSIZE64, &device->bytes) ||
		 ioctl(descriptor, BLKSSZGET, &block_bytes))
		error = -errno;
	close(descriptor);
	if (error)
		return error;
	device->number = status.st_rdev;
	device->block_bytes = (uint32_t)block_bytes;
	block_device_find_below("/sys", device->number, device);
	return 0;
}

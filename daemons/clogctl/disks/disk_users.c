/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/disk_users.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/shared/sysfs.h"

static void find_mount(const char *mounts, uint64_t number, struct disk_users *users)
{
	FILE *file = fopen(mounts, "re");
	char *line = NULL;
	size_t size = 0;

	if (!file)
		return;
	while (!*users->mount_point && getline(&line, &size, file) > 0) {
		unsigned int major_number;
		unsigned int minor_number;

		if (sscanf(line, "%*u %*u %u:%u %*s %255s", &major_number, &minor_number,
			   users->mount_point) != 3 ||
		    makedev(major_number, minor_number) != number)
			*users->mount_point = '\0';
	}
	free(line);
	(void)fclose(file);
}

static void find_holders(const char *sysfs, uint64_t number, struct disk_users *users)
{
	char pattern[PATH_MAX];
	glob_t found;

	(void)snprintf(pattern, sizeof(pattern), "%s/%u:%u/holders/*", sysfs, major(number),
		       minor(number));
	if (glob(pattern, 0, NULL, &found))
		return;
	for (size_t i = 0; i < found.gl_pathc && i < DISK_HOLDERS_MAX; i++) {
		char *name = users->holders[users->holder_count++];

		if (!sysfs_read_line(found.gl_pathv[i], "dm/name", name, DEVICE_NAME_SIZE))
			(void)snprintf(name, DEVICE_NAME_SIZE, "%s",
				       strrchr(found.gl_pathv[i], '/') + 1);
	}
	globfree(&found);
}

void disk_users_find(const char *sysfs, const char *mounts, uint64_t number,
		     struct disk_users *users)
{
	*users = (struct disk_users){0};
	find_mount(mounts, number, users);
	find_holders(sysfs, number, users);
}

bool disk_users_include(const struct disk_users *users, const char *holder)
{
	for (size_t i = 0; i < users->holder_count; i++)
		if (strcmp(users->holders[i], holder) == 0)
			return true;
	return false;
}

bool disk_is_claimed(const char *path)
{
	int descriptor = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

	if (descriptor < 0)
		return errno == EBUSY;
	close(descriptor);
	return false;
}

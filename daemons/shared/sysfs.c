/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/sysfs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Without stdio, which takes a third more system calls. The daemon reads thousands of such files. */
bool sysfs_read_line(const char *folder, const char *name, char *line, size_t size)
{
	char path[PATH_MAX];
	ssize_t length;
	int descriptor;

	if (snprintf(path, sizeof(path), "%s/%s", folder, name) >= (int)sizeof(path))
		return false;
	descriptor = open(path, O_RDONLY | O_CLOEXEC);
	if (descriptor < 0)
		return false;
	length = read(descriptor, line, size - 1);
	close(descriptor);
	if (length <= 0)
		return false;
	line[length] = '\0';
	line[strcspn(line, "\n")] = '\0';
	return true;
}

bool sysfs_begins_with(const char *folder, const char *name, const char *prefix)
{
	char line[32];

	return sysfs_read_line(folder, name, line, sizeof(line)) &&
	       strncmp(line, prefix, strlen(prefix)) == 0;
}

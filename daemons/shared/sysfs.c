/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/sysfs.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

bool sysfs_read_line(const char *folder, const char *name, char *line, size_t size)
{
	char path[PATH_MAX];
	FILE *file;
	bool read;

	if (snprintf(path, sizeof(path), "%s/%s", folder, name) >= (int)sizeof(path))
		return false;
	file = fopen(path, "re");
	if (!file)
		return false;
	read = fgets(line, (int)size, file) != NULL;
	(void)fclose(file);
	if (read)
		line[strcspn(line, "\n")] = '\0';
	return read;
}

bool sysfs_begins_with(const char *folder, const char *name, const char *prefix)
{
	char line[32];

	return sysfs_read_line(folder, name, line, sizeof(line)) &&
	       strncmp(line, prefix, strlen(prefix)) == 0;
}

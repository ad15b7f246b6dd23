/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disk_name.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/sysfs.h"

#define MAPPED_NAME_SIZE 128

void disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE])
{
	char link[PATH_MAX];
	char folder[PATH_MAX];
	char mapped[MAPPED_NAME_SIZE];

	*name = '\0';
	(void)snprintf(link, sizeof(link), "%s/%s", roots->sysfs, number);
	if (!*number || !realpath(link, folder))
		return;
	if (sysfs_read_line(folder, "dm/name", mapped, sizeof(mapped))) {
		(void)snprintf(name, DISK_NAME_SIZE, "/dev/mapper/%s", mapped);
		return;
	}
	(void)snprintf(name, DISK_NAME_SIZE, "/dev/%.*s", MAPPED_NAME_SIZE, basename(folder));
	/* sysfs spells cciss/c0d0 as cciss!c0d0. */
	for (char *mark = name; (mark = strchr(mark, '!'));)
		*mark = '/';
}

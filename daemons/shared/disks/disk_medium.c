/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_medium.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/sysfs.h"

static enum label_medium medium_of_folder(const char *link);

static enum label_medium medium_of_slaves(const char *folder)
{
	enum label_medium medium = LABEL_ON_DISK;
	char pattern[PATH_MAX + sizeof("/slaves/*")];
	glob_t slaves = {0};

	(void)snprintf(pattern, sizeof(pattern), "%s/slaves/*", folder);
	(void)glob(pattern, GLOB_NOSORT, NULL, &slaves);
	for (size_t i = 0; i < slaves.gl_pathc; i++) {
		enum label_medium below = medium_of_folder(slaves.gl_pathv[i]);

		medium = below > medium ? below : medium;
	}
	globfree(&slaves);
	return medium;
}

/* Drivers that present a file, or a volume of some storage system, as a block device. */
static bool is_image(const char *name)
{
	static const char *const prefixes[] = {"loop", "nbd", "rbd", "drbd", "zd", "ublkb"};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
		if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	return false;
}

static enum label_medium medium_of_folder(const char *link)
{
	char folder[PATH_MAX];
	enum label_medium below;

	if (!realpath(link, folder))
		return LABEL_ON_DISK;
	if (sysfs_begins_with(folder, "partition", ""))
		*strrchr(folder, '/') = '\0';
	if (strstr(folder, "/usb") || sysfs_begins_with(folder, "removable", "1"))
		return LABEL_ON_REMOVABLE;
	below = medium_of_slaves(folder);
	/* The devices below a mirror of clogd have such a UUID too. */
	if (below == LABEL_ON_DISK &&
	    (sysfs_begins_with(folder, "dm/uuid", "LVM-") || is_image(strrchr(folder, '/') + 1)))
		return LABEL_ON_VOLUME;
	return below;
}

enum label_medium disk_medium_of(const char *sysfs, const char *number)
{
	char link[PATH_MAX];

	(void)snprintf(link, sizeof(link), "%s/%s", sysfs, number);
	return medium_of_folder(link);
}

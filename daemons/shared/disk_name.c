/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disk_name.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label.h"
#include "daemons/shared/disk_id.h"
#include "daemons/shared/sysfs.h"

#define MAPPED_NAME_SIZE 128

static bool is_on_labelled_disk(const char *folder)
{
	char uuid[DISK_ID_DM_UUID_SIZE];
	char id[DISK_ID_SIZE];

	if (!sysfs_read_line(folder, "dm/uuid", uuid, sizeof(uuid)))
		return false;
	disk_id_make(DISK_ID_DM_UUID, uuid, 0, id);
	return strncmp(id, LABEL_ID_PREFIX, strlen(LABEL_ID_PREFIX)) == 0;
}

/* Replaces `folder` by that of the device below it. False: there is none, as while the disk is absent. */
static bool descend(char folder[PATH_MAX])
{
	char pattern[PATH_MAX + sizeof("/slaves/*")];
	glob_t slaves;
	bool found;

	(void)snprintf(pattern, sizeof(pattern), "%s/slaves/*", folder);
	if (glob(pattern, 0, NULL, &slaves))
		return false;
	found = realpath(slaves.gl_pathv[0], folder) != NULL;
	globfree(&slaves);
	return found;
}

void disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE])
{
	char link[PATH_MAX];
	char folder[PATH_MAX];
	char mapped[MAPPED_NAME_SIZE];

	*name = '\0';
	(void)snprintf(link, sizeof(link), "%s/%s", roots->sysfs, number);
	if (!*number || !realpath(link, folder) ||
	    (is_on_labelled_disk(folder) && !descend(folder)))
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

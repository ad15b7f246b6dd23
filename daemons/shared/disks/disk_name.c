/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_name.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/text_append.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/leg_disk.h"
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

	(void)snprintf(pattern, sizeof(pattern), "%s/slaves/*", folder);
	if (glob(pattern, 0, NULL, &slaves))
		return false;
	(void)snprintf(folder, PATH_MAX, "%s", slaves.gl_pathv[0]);
	globfree(&slaves);
	return true;
}

/* The folder is a link, and may not exist. The daemon names each disk after each look, and realpath() takes eight system calls. */
static bool find_folder(const struct disk_roots *roots, const char *number, char folder[PATH_MAX])
{
	(void)snprintf(folder, PATH_MAX, "%s/%s", roots->sysfs, number);
	return *number && (!is_on_labelled_disk(folder) || descend(folder));
}

void disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE])
{
	char folder[PATH_MAX];
	char target[PATH_MAX] = "";
	char mapped[MAPPED_NAME_SIZE];

	*name = '\0';
	if (!find_folder(roots, number, folder))
		return;
	if (sysfs_read_line(folder, "dm/name", mapped, sizeof(mapped))) {
		(void)snprintf(name, DISK_NAME_SIZE, "/dev/mapper/%s", mapped);
		return;
	}
	/* A link among the slaves of a device has the kernel's name of the disk already. */
	if (strcmp(basename(folder), number) == 0 &&
	    readlink(folder, target, sizeof(target) - 1) < 0)
		return;
	(void)snprintf(name, DISK_NAME_SIZE, "/dev/%.*s", MAPPED_NAME_SIZE,
		       basename(*target ? target : folder));
	/* sysfs spells cciss/c0d0 as cciss!c0d0. */
	for (char *mark = name; (mark = strchr(mark, '!'));)
		*mark = '/';
}

void disk_name_wwid(const struct disk_roots *roots, const char *number, char wwid[DISK_ID_SIZE])
{
	char folder[PATH_MAX];

	*wwid = '\0';
	if (find_folder(roots, number, folder))
		leg_disk_wwid(folder, wwid);
}

/* Other identities say what they are: serial.X, lvm.X. */
static bool is_wwid(const char *id)
{
	static const char *const kinds[] = {"naa.", "eui.", "uuid.", "t10."};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (strncmp(id, kinds[i], strlen(kinds[i])) == 0)
			return true;
	return false;
}

struct disk_text disk_name_text(const char *path, const char *wwid, const char *last_path)
{
	struct disk_text disk = {""};

	text_append(disk.text, sizeof(disk.text), "%s%s%s%s", path, *path && *wwid ? ", " : "",
		    is_wwid(wwid) ? "WWID " : "", wwid);
	if (!*path && *last_path)
		text_append(disk.text, sizeof(disk.text), "%slast seen as %s", *wwid ? ", " : "",
			    last_path);
	return disk;
}

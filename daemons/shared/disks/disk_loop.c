/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_loop.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/new_disk.h"
#include "daemons/shared/sysfs.h"

#define DEVICES "/sys/block/"

static bool is_on(const char *folder, const char *number)
{
	char path[PATH_MAX];
	char below[DISK_NUMBER_SIZE];
	char whole[DISK_NUMBER_SIZE];

	/* Looking up any other file may hang, for example on NFS. */
	if (!sysfs_read_line(folder, "backing_file", path, sizeof(path)) ||
	    strncmp(path, "/dev/", strlen("/dev/")) != 0 || !disk_scan_resolve(path, below))
		return false;
	if (strcmp(below, number) == 0)
		return true;
	if (block_tree_read(below, "../dev", whole, sizeof(whole)))
		return strcmp(whole, number) == 0;
	new_disk_topmost(&DISK_ROOTS, below);
	return strcmp(below, number) == 0;
}

bool disk_loop_find(const char *number, char name[DISK_LOOP_NAME_SIZE])
{
	glob_t loops = {0};
	bool is_found = false;

	(void)glob(DEVICES "loop*/loop", GLOB_NOSORT, NULL, &loops);
	for (size_t i = 0; i < loops.gl_pathc && !is_found; i++) {
		const char *loop = loops.gl_pathv[i] + strlen(DEVICES);

		is_found = is_on(loops.gl_pathv[i], number);
		if (is_found && name)
			(void)snprintf(name, DISK_LOOP_NAME_SIZE, "/dev/%.*s",
				       (int)strcspn(loop, "/"), loop);
	}
	globfree(&loops);
	return is_found;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_loop.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/sysfs.h"

#define DEVICES "/sys/block/"

struct search {
	const char *number;
	bool is_found;
};

static bool compare(void *context, const char *device)
{
	struct search *search = context;

	search->is_found |= strcmp(device, search->number) == 0;
	return true;
}

static bool is_on(const char *folder, const char *number)
{
	struct search search = {.number = number};
	char path[PATH_MAX];
	char below[DISK_NUMBER_SIZE];
	char whole[DISK_NUMBER_SIZE];

	/* Looking up any other file may hang, for example on NFS. */
	if (!sysfs_read_line(folder, "backing_file", path, sizeof(path)) ||
	    strncmp(path, "/dev/", strlen("/dev/")) != 0 || !disk_scan_resolve(path, below))
		return false;
	(void)compare(&search, below);
	if (block_tree_read(below, "../dev", whole, sizeof(whole)))
		(void)compare(&search, whole);
	if (disk_scan_is_path(&DISK_ROOTS, below))
		block_tree_holders(below, &search, compare);
	return search.is_found;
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

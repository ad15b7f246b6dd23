/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/verified.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/files/atomic_file.h"
#include "daemons/shared/files/saved_files.h"

#define SUMMARY "\nsummary "

int verified_parse(const char *text, char uuid[ULOG_UUID_SIZE], struct comparison *comparison)
{
	int length = 0;

	*comparison = (struct comparison){0};
	if (sscanf(text,
		   "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %n",
		   &comparison->ended_s, &comparison->regions, &comparison->differing,
		   &comparison->unproven, &comparison->unreadable, &comparison->discarded,
		   &length) != 6 ||
	    !length || !text[length] || strlen(text + length) >= ULOG_UUID_SIZE ||
	    !comparison->ended_s || !comparison->regions)
		return -EINVAL;
	comparison->said_s = comparison->ended_s;
	ulog_uuid_copy(uuid, text + length);
	return 0;
}

/* The summary is one of the first lines. */
static bool read_summary(int parent, const char *name, char uuid[ULOG_UUID_SIZE],
			 struct comparison *comparison)
{
	char text[1024];
	int descriptor = openat(parent, name, O_RDONLY | O_CLOEXEC);
	ssize_t size = descriptor >= 0 && atomic_file_is_intact(descriptor)
			       ? read(descriptor, text, sizeof(text) - 1)
			       : -1;
	char *summary;

	if (descriptor >= 0)
		close(descriptor);
	if (size <= 0)
		return false;
	text[size] = '\0';
	summary = strstr(text, SUMMARY);
	if (!summary)
		return false;
	summary += strlen(SUMMARY);
	if (!summary[strcspn(summary, "\n")])
		return false;
	summary[strcspn(summary, "\n")] = '\0';
	return verified_parse(summary, uuid, comparison) == 0;
}

void verified_load(void *context, void (*take)(void *context, const char *uuid,
					       const struct comparison *comparison))
{
	const struct dirent *entry;
	struct comparison comparison;
	char uuid[ULOG_UUID_SIZE];
	char path[PATH_MAX];
	DIR *files = NULL;

	if (snprintf(path, sizeof(path), "%s/verify", saved_files_directory(false)) <
	    (int)sizeof(path))
		files = opendir(path);
	while (files && (entry = readdir(files)))
		/* A longer name is of one that was not finished. */
		if (strlen(entry->d_name) == ULOG_UUID_FILE_SIZE - 1 &&
		    read_summary(dirfd(files), entry->d_name, uuid, &comparison))
			take(context, uuid, &comparison);
	if (files)
		(void)closedir(files);
}

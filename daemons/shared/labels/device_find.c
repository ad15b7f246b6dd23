/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/labels/device_find.h"

#include <string.h>

#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"

/* The name that is part of the UUID of a mirror that "clogctl create" has made; else NULL. */
static const char *name_in(const char *uuid)
{
	const char *dash = strchr(uuid, '-');
	struct label_record record;

	if (!dash || dash - uuid != LABELLED_UUID_DIGITS || !label_file_load(uuid, &record))
		return NULL;
	return strcmp(dash + 1, record.name) == 0 ? dash + 1 : NULL;
}

int device_dm_scan_log(const char *uuid, struct device_list *list)
{
	const char *names[] = {name_in(uuid), NULL};
	int error;

	if (!names[0])
		return device_dm_scan(list);
	error = device_dm_scan_named(names, list);
	if (error || device_list_find(list, uuid) || label_member_count(names[0]) == 0)
		return error;
	/* The mirror may have been renamed, unless its disks are known to have no devices. */
	device_list_free(list);
	return device_dm_scan(list);
}

int device_dm_find(const char *uuid, struct device_entry *entry)
{
	struct device_list list = {0};
	int error = device_dm_scan_log(uuid, &list);
	const struct device_entry *found = device_list_find(&list, uuid);

	if (found)
		*entry = *found;
	else if (!error)
		error = DEVICE_GONE;
	device_list_free(&list);
	return error;
}

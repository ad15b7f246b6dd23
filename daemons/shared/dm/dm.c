/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/dm/dm_table.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "daemons/shared/device_node.h"

bool dm_is_mirror_type(const char *type)
{
	return strcmp(type, "mirror") == 0 || strcmp(type, DM_OWN_TARGET) == 0;
}

void dm_call_free(struct dm_task *task)
{
	if (task)
		dm_task_destroy(task);
}

struct dm_task *dm_call_by_name(int type, const char *name)
{
	unsigned int major_number;
	unsigned int minor_number;
	struct dm_task *task;

	if (*name == DM_BY_NUMBER && device_node_parse(name + 1, &major_number, &minor_number))
		return dm_call_by_number(type, major_number, minor_number);
	task = dm_task_create(type);
	if (task && dm_task_set_name(task, name))
		return task;
	dm_call_free(task);
	return NULL;
}

struct dm_task *dm_call_by_number(int type, unsigned major_number, unsigned minor_number)
{
	struct dm_task *task = dm_task_create(type);

	if (task && dm_task_set_major(task, (int)major_number) &&
	    dm_task_set_minor(task, (int)minor_number))
		return task;
	dm_call_free(task);
	return NULL;
}

int dm_call_run(struct dm_task *task)
{
	if (!task)
		return -ENOMEM;
	if (dm_task_run(task))
		return 0;
	return dm_task_get_errno(task) ? -dm_task_get_errno(task) : -EIO;
}

int dm_call_finish(struct dm_task *task, bool is_set_up)
{
	int error = is_set_up ? dm_call_run(task) : -ENOMEM;

	dm_call_free(task);
	return error;
}

/* udev then only makes the name in /dev/mapper. */
static void hide_from_udev(struct dm_task *task)
{
	uint32_t cookie = 0;

	(void)dm_task_set_cookie(
		task, &cookie,
		DM_UDEV_DISABLE_SUBSYSTEM_RULES_FLAG | DM_UDEV_DISABLE_DISK_RULES_FLAG |
			DM_UDEV_DISABLE_OTHER_RULES_FLAG | DM_UDEV_DISABLE_LIBRARY_FALLBACK);
}

/*
 * LVM (lib/activate/dev_manager.c) and libblkid (lib/sysfs.c) have no mark for the internal devices of other programs. Both
 * skip a UUID in the form of LVM's own internal volumes: "LVM-", 32 characters each for the group and the volume, and a suffix.
 * No group has this ID. The volume's is random, because the kernel refuses a UUID that is in use, also by a renamed device.
 */
static bool set_internal_uuid(struct dm_task *task)
{
	uint64_t id[2];
	char uuid[80];

	if (getrandom(id, sizeof(id), 0) != (ssize_t)sizeof(id))
		return false;
	(void)snprintf(uuid, sizeof(uuid),
		       DM_INTERNAL_UUID "%026d%016" PRIx64 "%016" PRIx64 "-clogd", 0, id[0], id[1]);
	return dm_task_set_uuid(task, uuid);
}

bool dm_call_found_internal(const struct dm_task *task)
{
	return strncmp(dm_task_get_uuid(task), DM_INTERNAL_UUID, strlen(DM_INTERNAL_UUID)) == 0;
}

int dm_call_create_internal(struct dm_task *task)
{
	if (task)
		hide_from_udev(task);
	return dm_call_finish(task, task && set_internal_uuid(task));
}

int dm_call_create_internal_as(struct dm_task *task, const char *uuid)
{
	if (task)
		hide_from_udev(task);
	return dm_call_finish(task, task && dm_task_set_uuid(task, uuid));
}

int dm_call_suspend(struct dm_task *task)
{
	return dm_call_finish(task, task && dm_task_no_flush(task) && dm_task_skip_lockfs(task));
}

int dm_call_resume(struct dm_task *task, bool is_internal)
{
	if (task && is_internal)
		hide_from_udev(task);
	return dm_call_finish(task, true);
}

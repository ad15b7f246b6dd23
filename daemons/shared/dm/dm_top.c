/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/dm_top.h"

#include "daemons/shared/dm/dm.h"

int dm_top_create(const char *name)
{
	return dm_call_finish(dm_call_by_name(DM_DEVICE_CREATE, name), true);
}

/* As dmsetup does it: udev makes or removes the node if it runs, and else the library. */
static int finish_with_udev(struct dm_task *task, uint32_t *cookie)
{
	uint16_t flags;
	int error;

	dm_udev_set_sync_support(1);
	flags = dm_udev_get_sync_support() ? DM_UDEV_DISABLE_LIBRARY_FALLBACK : 0;
	error = dm_call_finish(task, task && dm_task_set_cookie(task, cookie, flags));
	dm_task_update_nodes();
	dm_udev_set_sync_support(0);
	return error;
}

int dm_top_start(const char *name, uint32_t *cookie)
{
	return finish_with_udev(dm_call_by_name(DM_DEVICE_RESUME, name), cookie);
}

void dm_top_await_udev(uint32_t cookie, bool is_stuck)
{
	dm_udev_set_sync_support(1);
	if (is_stuck)
		(void)dm_udev_complete(cookie);
	(void)dm_udev_wait(cookie);
	dm_udev_set_sync_support(0);
}

int dm_top_remove(const char *name)
{
	uint32_t cookie = 0;
	int error = finish_with_udev(dm_call_by_name(DM_DEVICE_REMOVE, name), &cookie);

	dm_top_await_udev(cookie, false);
	return error;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/limits.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "common/memory.h"
#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/reload.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/queue_limits.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/split_mirror.h"
#include "daemons/shared/stack/executor.h"

static void report_change(const char *name, const char *number, bool is_by_sysfs)
{
	struct helper_reloaded reloaded = {.is_by_sysfs = is_by_sysfs};

	(void)snprintf(reloaded.number, sizeof(reloaded.number), "%s", number);
	(void)snprintf(reloaded.name, sizeof(reloaded.name), "%s", name);
	helper_answer(&reloaded, sizeof(reloaded));
}

/* `table`: as for executor_renew(). */
static int reload(const char *name, const struct dm_table *table)
{
	int error = executor_renew(name, STACK_GOAL_RELOAD, table);
	struct dm_state state;

	if (!error && dm_table_state(name, &state) == 0)
		report_change(name, state.number, false);
	return error;
}

static int reload_if_outdated(const char *name, bool is_read_device)
{
	struct dm_table table;
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (error || !state.exists || !queue_limits_judge(state.number).is_outdated)
		return error;
	error = state.has_live ? dm_table_read(name, false, &table) : -EBUSY;
	table.has_tail = is_read_device;
	return error ? error : reload(name, &table);
}

static int reload_mirror_if_outdated(const struct device_entry *entry)
{
	char numbers[MIRROR_LEGS_MAX][DISK_NUMBER_SIZE];
	char number[DISK_NUMBER_SIZE];
	struct device_legs legs;
	int error = device_dm_legs(entry, &legs);

	if (error)
		return error;
	for (size_t i = 0; i < legs.count; i++)
		(void)snprintf(numbers[i], sizeof(numbers[i]), "%u:%u",
			       legs.devices[i].major_number, legs.devices[i].minor_number);
	(void)snprintf(number, sizeof(number), "%u:%u", entry->major_number, entry->minor_number);
	if (!queue_limits_lag_behind(number, numbers, legs.count))
		return 0;
	/* The kernel would forget an error that clogd has yet to act on. */
	return device_dm_errors(entry) ? -EBUSY : reload(entry->name, NULL);
}

/* Flushes reach the legs as soon as the write device takes them, so that comes first. */
static int update_devices(const void *context, const struct device_entry *entry,
			  const struct legs_names *names, bool is_split)
{
	int error = reload_mirror_if_outdated(entry);

	(void)context;
	if (error || !is_split)
		return error;
	/* A new table would make the kernel try a leg again that it has stopped reading for a good reason. */
	if (split_mirror_reads(names, NULL).had_errors)
		return -EBUSY;
	error = reload_if_outdated(names->read, true);
	return error ? error : reload_if_outdated(names->user, false);
}

/* On the device that users open. This needs no lock, so it also protects a mirror that cannot be reloaded now. */
static int refuse_discards(const struct device_entry *entry)
{
	struct legs_names names;
	struct dm_state state;
	bool is_split;
	/* A mirror whose name is too long for lower devices has none. */
	const char *top =
		split_names_find(entry->name, &names, &is_split) ? entry->name : names.user;
	int error = dm_table_state(top, &state);

	if (error || !state.exists || !queue_limits_takes_discards(state.number))
		return error;
	error = queue_limits_refuse_discards(state.number);
	if (!error)
		report_change(top, state.number, true);
	return error;
}

/* The devices that may belong to a mirror with outdated limits. */
struct names {
	char **list; /* ends with NULL */
	size_t count;
};

static bool add_name(void *context, const char *device)
{
	struct names *names = context;

	names->list = memory_resize((void *)names->list, (names->count + 2) * sizeof(*names->list));
	names->list[names->count] = memory_new(1, DEVICE_NAME_SIZE);
	(void)block_tree_read(device, "dm/name", names->list[names->count++], DEVICE_NAME_SIZE);
	names->list[names->count] = NULL;
	return true;
}

/* It is one of the devices of label_member.h. */
static bool maps_labelled_disk(const char *device)
{
	char uuid[DISK_ID_DM_UUID_SIZE];
	char id[DISK_ID_SIZE] = "";

	if (block_tree_read(device, "dm/uuid", uuid, sizeof(uuid)))
		disk_id_make(DISK_ID_DM_UUID, uuid, 0, id);
	return label_is_id(id);
}

int limits_update(const struct helper_request *request)
{
	const char *const *devices = request->names;
	struct device_list mirrors = {0};
	struct names names = {0};
	int result = 0;
	int error;

	device_actions_protect();
	for (; *devices; devices++) {
		(void)add_name(&names, *devices);
		if (!maps_labelled_disk(*devices))
			continue;
		error = reload_if_outdated(names.list[names.count - 1], false);
		result = result ? result : error;
		block_tree_holders(*devices, &names, add_name);
	}
	error = names.count ? device_dm_scan_named((const char *const *)names.list, &mirrors) : 0;
	result = result ? result : error;
	for (size_t i = 0; i < mirrors.count; i++) {
		error = reload_with_locks(&mirrors.entries[i], update_devices, NULL);
		result = result ? result : error;
		error = refuse_discards(&mirrors.entries[i]);
		result = result ? result : error;
	}
	device_list_free(&mirrors);
	while (names.count)
		free(names.list[--names.count]);
	free((void *)names.list);
	return result;
}

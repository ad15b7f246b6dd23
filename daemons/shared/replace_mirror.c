/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/replace_mirror.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/stack.h"
#include "common/printable.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_lock.h"
#include "daemons/shared/leg_disk.h"
#include "daemons/shared/table_cache.h"

#define TRIES        40 /* clogd suspends the mirror itself now and then, for less than a second */
#define RESUME_TRIES 40
#define TRY_MS       250

/* --- finding it --- */

/* The daemon gives UUIDs as printable text, device-mapper as they are. */
static int find_device(const char *printable_uuid, struct device_entry *found)
{
	char printable[ULOG_UUID_SIZE * PRINTABLE_GROWTH];
	struct device_list list = {0};
	int error = device_dm_scan(&list);

	if (!error)
		error = -ENOENT;
	for (size_t i = 0; i < list.count && error == -ENOENT; i++) {
		printable_copy(printable, sizeof(printable), list.entries[i].uuid);
		if (strcmp(printable, printable_uuid) != 0)
			continue;
		*found = list.entries[i];
		error = 0;
	}
	device_list_free(&list);
	return error;
}

static int find_names(const char *uuid, struct replace_mirror *mirror, struct device_entry *device)
{
	int error;

	device_dm_init();
	error = find_device(uuid, device);
	return error ? error : legs_names_of(device->name, &mirror->names, &mirror->is_split);
}

int replace_mirror_name(const char *uuid, struct replace_mirror *mirror)
{
	struct device_entry device;

	return find_names(uuid, mirror, &device);
}

int replace_mirror_find(const char *uuid, uint32_t configured_id, struct replace_mirror *mirror)
{
	struct device_entry device;
	int error = find_names(uuid, mirror, &device);

	if (!error)
		error = dm_table_read(device.name, false, &mirror->table);
	if (!error)
		error = mirror_line_parse(mirror->table.parameters, &mirror->configured);
	if (!error)
		mirror->sector_bytes =
			leg_disk_mirror_sector_bytes(LEG_DISK_SYSFS, &mirror->configured);
	if (!error && mirror->configured.devices_id != configured_id) {
		uint64_t length_sectors = mirror->table.length_sectors;

		error = table_cache_load(device.uuid, &mirror->table);
		mirror->table.length_sectors = length_sectors;
		if (!error)
			error = mirror_line_parse(mirror->table.parameters, &mirror->configured);
	}
	if (!error)
		mirror_line_put_in_order(&mirror->configured);
	return error;
}

bool replace_mirror_is_gone(const struct replace_mirror *mirror)
{
	struct dm_state state;

	return dm_table_state(mirror->names.user, &state) == 0 && !state.exists;
}

bool replace_mirror_has_leg(const struct replace_mirror *mirror, size_t place)
{
	const struct mirror_leg *leg = &mirror->configured.legs[place];
	char letters[MIRROR_LETTERS_SIZE];
	struct dm_table table;
	struct mirror_line live;

	if (mirror->is_split)
		return true;
	if (dm_table_status(mirror->names.user, &table) ||
	    !mirror_line_letters(table.parameters, letters) ||
	    dm_table_read(mirror->names.user, false, &table) ||
	    mirror_line_parse(table.parameters, &live))
		return false;
	for (size_t i = 0; i < live.leg_count && letters[i]; i++)
		if (strcmp(live.legs[i].device, leg->device) == 0 &&
		    strcmp(live.legs[i].offset, leg->offset) == 0)
			return !strchr(MIRROR_LETTERS_OF_WRITES, letters[i]);
	return false;
}

/* --- changing it --- */

/* A table that somebody else has loaded must not be overwritten. */
static int check_idle(const char *name)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && !state.exists)
		error = -ENXIO;
	return error ? error : state.suspended || state.has_loaded ? -EBUSY : 0;
}

int replace_mirror_load(const struct replace_mirror *mirror, const char *parameters)
{
	struct dm_table table = {.type = "mirror", .length_sectors = mirror->table.length_sectors};

	(void)snprintf(table.parameters, sizeof(table.parameters), "%s", parameters);
	return dm_table_load(mirror->names.user, &table);
}

/* Not while clogd suspends the mirror: its resume would put the new table into use. */
static int load(const struct replace_mirror *mirror, const char *parameters)
{
	int lock = device_lock_open(mirror->names.user);
	int error;

	if (lock < 0)
		return lock;
	error = check_idle(mirror->names.user);
	if (!error && mirror->is_split)
		error = check_idle(mirror->names.write);
	if (!error)
		error = replace_mirror_load(mirror, parameters);
	close(lock);
	return error;
}

int replace_mirror_suspend(const struct replace_mirror *mirror, const char *parameters)
{
	int error = -EBUSY;

	for (int i = 0; i < TRIES && error == -EBUSY; i++) {
		if (i > 0)
			clock_pause_ms(TRY_MS);
		error = load(mirror, parameters);
	}
	if (error)
		return error;
	if (mirror->is_split)
		error = dm_table_suspend_above(mirror->names.user, STACK_DRAIN_S);
	if (!error)
		error = dm_table_suspend(mirror->is_split ? mirror->names.write
							  : mirror->names.user);
	if (error)
		(void)replace_mirror_go_back(mirror, parameters);
	return error;
}

/* Retries, because a device that stays suspended hangs its users. */
static int resume_if_suspended(const char *name, bool hidden)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	for (int i = 0; i < RESUME_TRIES && !error && state.suspended; i++) {
		if (i > 0)
			clock_pause_ms(TRY_MS);
		if (dm_table_resume(name, hidden) == 0)
			return 0;
	}
	return error ? error : state.suspended ? -ENOTRECOVERABLE : 0;
}

int replace_mirror_go_on(const struct replace_mirror *mirror)
{
	int error = resume_if_suspended(mirror->names.user, false);

	if (error || !mirror->is_split)
		return error;
	/* clogd does that too, perhaps at the same time. */
	(void)dm_table_remove(mirror->names.write);
	(void)dm_table_remove(mirror->names.read);
	return 0;
}

/* clogd is changing the mirror itself, and will resume it. */
static bool is_changed_by_others(const struct replace_mirror *mirror, const char *parameters)
{
	struct dm_state state;
	struct dm_table table;
	struct mirror_line loaded;
	struct mirror_line ours;

	if (mirror->is_split && dm_table_state(mirror->names.write, &state) == 0 &&
	    state.has_loaded)
		return true;
	return dm_table_state(mirror->names.user, &state) == 0 && state.has_loaded &&
	       (dm_table_read(mirror->names.user, true, &table) ||
		mirror_line_parse(table.parameters, &loaded) ||
		mirror_line_parse(parameters, &ours) || loaded.devices_id != ours.devices_id);
}

/* The lower device is resumed first, because the top one sends its writes there. */
int replace_mirror_go_back(const struct replace_mirror *mirror, const char *parameters)
{
	int error;
	int other;

	if (is_changed_by_others(mirror, parameters))
		return 0;
	error = dm_table_clear(mirror->names.user);
	other = mirror->is_split ? resume_if_suspended(mirror->names.write, true) : 0;
	if (!error)
		error = other;
	return error ? error : resume_if_suspended(mirror->names.user, false);
}

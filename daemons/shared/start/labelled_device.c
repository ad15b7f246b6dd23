/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_device.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/dm/split_mirror.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/labels/label_member.h"

#define AGAIN_MS 50
#define OPEN_MS  5000 /* udev and clogd's probes open devices for a moment */
/* clogd's helper may be waiting for I/O to end, and the kernel takes 15 s to repeat a request that a dead daemon has lost. */
#define HELPER_MS 30000

static int repeat_while_busy(int (*act)(const char *name), const char *name, unsigned int limit_ms)
{
	uint64_t until_ms = clock_now_ms() + limit_ms;
	int result;

	while ((result = act(name)) == -EBUSY && clock_now_ms() < until_ms)
		clock_pause_ms(AGAIN_MS);
	return result;
}

/* Not the device's own lock, which clogd needs to finish a start. */
int labelled_device_lock(const char *name)
{
	char lock[DEVICE_NAME_SIZE + 16];

	(void)snprintf(lock, sizeof(lock), "%s-clogd-start", name);
	return repeat_while_busy(device_lock_open, lock, HELPER_MS);
}

void labelled_device_unlock(int lock)
{
	close(lock);
}

/* --- finding it --- */

static int read_line(const char *name, struct dm_table *table, struct mirror_line *line)
{
	int error = dm_table_read(name, false, table);

	if (!error && strcmp(table->type, "mirror") != 0)
		return -EINVAL;
	return error ? error : mirror_line_parse(table->parameters, line);
}

int labelled_device_read(const char *name, struct dm_table *table, struct mirror_line *line)
{
	struct legs_names names;
	int error = read_line(name, table, line);

	if (error != -EINVAL || strcmp(table->type, "delay") != 0 ||
	    split_names_recall(name, &names))
		return error;
	/* clogd may just have put the mirror target back on top. */
	return read_line(names.write, table, line) ? read_line(name, table, line) : 0;
}

struct labelled_device_name labelled_device_name(const char *name)
{
	struct labelled_device_name present;
	struct legs_names names;

	(void)snprintf(present.text, sizeof(present.text), "%s",
		       split_names_recall(name, &names) ? name : names.user);
	return present;
}

int labelled_device_find(const struct labelled_mirror *mirror)
{
	const struct labelled_device_name name = labelled_device_name(mirror->name);
	struct mirror_line line;
	struct dm_table table;
	struct dm_state state;
	int error = dm_table_state(name.text, &state);

	if (error || !state.exists)
		return error ? error : -ENXIO;
	/* A command was killed while it created the device. */
	if (!state.has_live && label_member_count(mirror->name))
		return labelled_device_remove(mirror->name) ? -EEXIST : -ENXIO;
	return labelled_device_read(name.text, &table, &line) == 0 &&
			       strcmp(line.uuid, mirror->uuid) == 0
		       ? 0
		       : -EEXIST;
}

/* --- its table --- */

void labelled_device_describe(const struct label_record *record, struct table_request *request)
{
	*request = (struct table_request){
		.uuid = record->uuid,
		.leg_count = record->shape.count - record->shape.spares,
		.spare_count = record->shape.spares,
		.region_size_sectors = record->region_size_sectors,
		.size_sectors = record->shape.size_sectors,
		.block_on_error = label_has_option(record, LABELLED_BLOCK_ON_ERROR),
		.integrated_flush = label_has_option(record, LABELLED_INTEGRATED_FLUSH),
		.labelled = true,
		.has_reserve = label_has_option(record, LABELLED_RESERVE),
		.devices_id = record->shape.devices_id,
		.keeps_marks = access(TABLE_MODULE_PATH, F_OK) == 0,
	};
}

void labelled_device_put(struct table_request *request, uint8_t place, const char *number)
{
	struct table_device *device = place == LEGS_LOG_PLACE ? &request->log
				      : place < request->leg_count
					      ? &request->legs[place]
					      : &request->spares[place - request->leg_count];
	unsigned int major_number = 0;
	unsigned int minor_number = 0;

	(void)device_node_parse(number, &major_number, &minor_number);
	*device = (struct table_device){
		.path = number, .bytes = UINT64_MAX, .number = makedev(major_number, minor_number)};
}

/* --- removing it --- */

/* As dmsetup does it: udev makes or removes the node if it runs, and else the library. Wait for udev with the cookie. */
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

/* Frees the cookie. With `is_stuck`, udev cannot finish, and is not waited for. */
static void await_udev(uint32_t cookie, bool is_stuck)
{
	dm_udev_set_sync_support(1);
	if (is_stuck)
		(void)dm_udev_complete(cookie);
	(void)dm_udev_wait(cookie);
	dm_udev_set_sync_support(0);
}

static int check_closed(const char *name)
{
	struct dm_state state;

	return dm_table_state(name, &state) == 0 && state.open_count > 0 ? -EBUSY : 0;
}

bool labelled_device_is_open(const char *name)
{
	return repeat_while_busy(check_closed, labelled_device_name(name).text, OPEN_MS) != 0;
}

static int remove_top(const char *name)
{
	uint32_t cookie = 0;
	int error = finish_with_udev(dm_call_by_name(DM_DEVICE_REMOVE, name), &cookie);

	await_udev(cookie, false);
	return error;
}

static int remove_if_there(int (*remove)(const char *name), const char *name, unsigned int limit_ms)
{
	int error = repeat_while_busy(remove, name, limit_ms);

	return error == -ENXIO ? 0 : error;
}

/* Only clogd's helpers open the devices below the top one. */
static int remove_stack(const struct legs_names *names)
{
	int error = remove_if_there(remove_top, names->user, OPEN_MS);

	if (!error)
		error = remove_if_there(dm_table_remove, names->write, HELPER_MS);
	return error ? error : remove_if_there(dm_table_remove, names->read, HELPER_MS);
}

/* Keeps clogd's helper away from the devices. Returns a descriptor. */
static int lock_stack(const struct legs_names *names)
{
	return repeat_while_busy(device_lock_open, names->user, HELPER_MS);
}

int labelled_device_remove(const char *name)
{
	struct legs_names names;
	int error = split_names_recall(name, &names);
	int lock = error ? error : lock_stack(&names);

	if (lock < 0)
		return lock;
	error = remove_stack(&names);
	close(lock);
	return error;
}

int labelled_device_release_disks(const char *name)
{
	return repeat_while_busy(label_member_detach_all, name, OPEN_MS);
}

/* --- creating it --- */

/* The top device comes first, so that what a killed command leaves behind can be found by the mirror's name. */
static int load_stack(const struct legs_names *names, const struct dm_table *table,
		      const struct mirror_line *line, size_t readable)
{
	int error = dm_call_finish(dm_call_by_name(DM_DEVICE_CREATE, names->user), true);

	if (!error)
		error = split_mirror_load_reads(names, table->length_sectors, line->legs, readable);
	if (!error)
		error = dm_table_load_own(names->write, table);
	return error ? error
		     : split_mirror_load_top(names, table->length_sectors -
							    mirror_line_reserved_sectors(line));
}

/*
 * Until clogd has accepted the table, other nodes may give up any of its legs. So reads wait, and the note makes clogd's helper
 * resume them. clogd looks for it when it accepts a table, which may have happened just before the note was written.
 */
static bool leave_reads_to_clogd(const struct legs_names *names, const char *uuid)
{
	bool is_left;

	if (split_mirror_is_accepted(names))
		return false;
	change_note_begin(uuid, 0);
	is_left = !split_mirror_is_accepted(names);
	if (!is_left)
		change_note_end(uuid);
	return is_left;
}

static int resume_stack(const struct legs_names *names, const char *uuid, uint32_t *cookie)
{
	struct dm_task *task;
	int error = dm_table_resume(names->write, true);

	if (!error)
		error = dm_table_resume(names->read, true);
	if (!error && leave_reads_to_clogd(names, uuid))
		error = dm_table_suspend(names->read);
	if (error)
		return error;
	task = dm_call_by_name(DM_DEVICE_RESUME, names->user);
	return finish_with_udev(task, cookie);
}

static int check_resumed(const char *name)
{
	struct dm_state state;

	return dm_table_state(name, &state) == 0 && state.suspended ? -EBUSY : 0;
}

int labelled_device_create(const char *name, const char *line, size_t readable)
{
	struct dm_table table = {.type = "mirror"};
	struct mirror_line parsed;
	struct legs_names names;
	uint32_t cookie = 0;
	bool is_split;
	int length = 0;
	int error;
	int lock;

	if (sscanf(line, "0 %" SCNu64 " mirror %n", &table.length_sectors, &length) != 1 || !length)
		return -EINVAL;
	(void)snprintf(table.parameters, sizeof(table.parameters), "%s", line + length);
	error = mirror_line_parse(table.parameters, &parsed);
	if (!error)
		error = legs_names_of(name, &names, &is_split);
	lock = error ? error : lock_stack(&names);
	if (lock < 0)
		return lock;
	/* Somebody may have removed only the top device. */
	error = remove_stack(&names);
	if (!error)
		error = load_stack(&names, &table, &parsed, readable);
	if (!error)
		error = resume_stack(&names, parsed.uuid, &cookie);
	if (error)
		(void)remove_stack(&names);
	close(lock);
	/* udev reads the new device. */
	await_udev(cookie, repeat_while_busy(check_resumed, names.read, HELPER_MS) != 0);
	return error;
}

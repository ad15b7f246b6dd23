/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_device.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/activity.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm_top.h"
#include "daemons/shared/dm/split_mirror.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/stack/executor.h"
#include "daemons/shared/stack/record_line.h"

#define FAILURE_MS 1000

/* Other errors than -EBUSY pass at once or never. -ENXIO is an answer: the device is gone. */
static int repeat_while_busy(int (*act)(const char *name), const char *name, unsigned int limit_s)
{
	uint64_t begun_ms = clock_now_ms();
	int result;

	do
		result = act(name);
	while (result < 0 && result != -ENXIO &&
	       clock_pause_before(begun_ms + (result == -EBUSY ? limit_s * 1000 : FAILURE_MS)));
	return result;
}

static int take_lock(const char *name)
{
	activity_begin("lock " PROCESS_TABLE_LOCK, name);
	return repeat_while_busy(device_lock_open, name, STACK_HELPER_S);
}

/* Not the device's own lock, which clogd needs to finish a start. */
int labelled_device_lock(const char *name)
{
	char lock[DEVICE_NAME_SIZE + 16];

	(void)snprintf(lock, sizeof(lock), "%s-clogd-start", name);
	return take_lock(lock);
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
	error = read_line(names.write, table, line);
	return error == -ENXIO || error == -ENODATA ? read_line(name, table, line) : error;
}

/* The own target has no write device, which would lead to a top device that was renamed. The devices of its disks do. */
static int recall_names(const char *name, struct legs_names *names)
{
	struct dm_state state;
	int error = split_names_recall(name, names);

	if (!error && dm_table_state(names->user, &state) == 0 && !state.exists)
		label_member_find_user(name, names->user);
	return error;
}

struct labelled_device_name labelled_device_name(const char *name)
{
	struct labelled_device_name present;
	struct legs_names names;

	(void)snprintf(present.text, sizeof(present.text), "%s",
		       recall_names(name, &names) ? name : names.user);
	return present;
}

static int find_device(const struct labelled_mirror *mirror)
{
	const struct labelled_device_name name = labelled_device_name(mirror->name);
	struct mirror_line line;
	struct dm_table table;
	struct dm_state state;
	int error = dm_table_state(name.text, &state);
	int members;

	if (error || !state.exists)
		return error ? error : -ENXIO;
	/* A command was killed while it created the device. */
	members = state.has_live ? 0 : label_member_count(mirror->name);
	if (members < 0)
		return members;
	if (members)
		return labelled_device_remove(mirror->name) ? -EEXIST : -ENXIO;
	error = labelled_device_read(name.text, &table, &line);
	if (error && error != -EINVAL && error != -ENODATA)
		return error;
	return !error && strcmp(line.uuid, mirror->uuid) == 0 ? 0 : -EEXIST;
}

int labelled_device_find(const struct labelled_mirror *mirror)
{
	uint64_t until_ms = clock_now_ms() + FAILURE_MS;
	int error;

	activity_begin("find its devices");
	do
		error = find_device(mirror);
	while (error && error != -ENXIO && error != -EEXIST && clock_pause_before(until_ms));
	return error;
}

/* --- removing it --- */

static int check_closed(const char *name)
{
	struct dm_state state;

	return dm_table_state(name, &state) == 0 && state.open_count > 0 ? -EBUSY : 0;
}

bool labelled_device_is_open(const char *name)
{
	return repeat_while_busy(check_closed, labelled_device_name(name).text, STACK_OPEN_S) != 0;
}

static int remove_stack(const struct legs_names *names)
{
	struct executor executor = {.names = names, .wanted.goal = STACK_GOAL_STOP};

	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++)
		executor.observed.devices[role].exists = true;
	return executor_run(&executor);
}

/* Keeps clogd's helper away from the devices. Returns a descriptor. */
static int lock_stack(const struct legs_names *names)
{
	return take_lock(names->user);
}

int labelled_device_remove(const char *name)
{
	struct legs_names names;
	int error = recall_names(name, &names);
	int lock = error ? error : lock_stack(&names);

	if (lock < 0)
		return lock;
	error = remove_stack(&names);
	close(lock);
	return error;
}

int labelled_device_release_disks(const char *name)
{
	activity_begin("remove the devices of its disks");
	return repeat_while_busy(label_member_detach_all, name, STACK_OPEN_S);
}

/* --- creating it --- */

/*
 * Until clogd has accepted the table, other nodes may give up any of its legs. So reads wait, and the note makes clogd's helper
 * resume them. clogd looks for it when it accepts a table, which may have happened just before the note was written.
 */
static bool leave_reads_to_clogd(const struct legs_names *names, const char *uuid)
{
	bool is_left;

	activity_begin("find out whether clogd has accepted its table");
	if (split_mirror_is_accepted(names->write))
		return false;
	change_note_begin(uuid, 0);
	is_left = !split_mirror_is_accepted(names->write);
	if (!is_left)
		change_note_end(uuid);
	return is_left;
}

static int check_resumed(const char *name)
{
	struct dm_state state;

	return dm_table_state(name, &state) == 0 && state.suspended ? -EBUSY : 0;
}

static int check_accepted(const char *name)
{
	return split_mirror_is_accepted(name) ? 0 : -EBUSY;
}

static bool has_own_target(const struct executor *executor)
{
	return executor->wanted.tables[STACK_TOP].is_own_target;
}

/* Whether reads still wait after some time. udev would wait for them. */
static bool holds_reads(const struct executor *executor)
{
	return has_own_target(executor)
		       ? repeat_while_busy(check_accepted, executor->names->user, STACK_HELPER_S)
		       : repeat_while_busy(check_resumed, executor->names->read, STACK_HELPER_S);
}

static int start_stack(struct executor *executor)
{
	int error = executor_run(executor);

	if (error || has_own_target(executor))
		return error;
	executor->wanted.holds_reads = leave_reads_to_clogd(executor->names, executor->line->uuid);
	executor->barrier = STACK_BARRIER_OPEN;
	return executor_run(executor);
}

int labelled_device_create(const char *name, const struct labelled_start *start)
{
	const struct record_settings settings =
		record_settings_of_label(start->record, access(KERNEL_MODULE_PATH, F_OK) == 0
								? MIRROR_LOG_OF_MODULE
								: MIRROR_LOG_OF_KERNEL);
	struct mirror_line line;
	struct legs_names names;
	struct executor executor = {.names = &names,
				    .line = &line,
				    .wanted.goal = STACK_GOAL_START,
				    .observed.readable_legs = start->readable_legs};
	char last_step[ACTIVITY_SIZE];
	bool is_split;
	const int no_target = access(KERNEL_TARGET_PATH, F_OK) == 0 ? 0 : -errno;
	int error = no_target && no_target != -ENOENT ? no_target
						      : legs_names_of(name, &names, &is_split);
	int lock = error ? error : lock_stack(&names);

	if (lock < 0)
		return lock;
	record_line_make(&settings, &start->disks, &line);
	mirror_line_put_first(&line, start->first_leg < line.leg_count ? start->first_leg : 0);
	line.is_nosync = start->is_nosync;
	executor.wanted.tables[STACK_TOP].is_own_target = !no_target;
	executor.observed.reserved_sectors = mirror_line_reserved_sectors(&line);
	executor.observed.agreed_sectors = start->disks.list.shape.size_sectors;
	/* Somebody may have removed only the top device. */
	error = remove_stack(&names);
	if (!error)
		error = start_stack(&executor);
	(void)snprintf(last_step, sizeof(last_step), "%s", activity_text());
	if (error)
		(void)remove_stack(&names);
	close(lock);
	activity_begin("have udev read %s", name);
	dm_top_await_udev(executor.udev_cookie, !error && holds_reads(&executor));
	activity_begin("%s", last_step);
	return error;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/dm_table.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>

#include "daemons/shared/dm/dm.h"

#define CACHE_TARGET      "log-writes"
#define NO_DISCARD_TARGET "snapshot-origin"
#define TAIL_SECTORS      128 /* of each of these targets; a multiple of any sector size */
#define ZERO_NAME_SIZE    128 /* DM_NAME_LEN */

/* The targets in the tail of a table, as bits. The more important one has the higher bit. */
enum { TAIL_NO_DISCARD = 1, TAIL_CACHE = 2 };

int dm_table_state(const char *name, struct dm_state *state)
{
	struct dm_task *task = dm_call_by_name(DM_DEVICE_INFO, name);
	struct dm_info info;
	int error = dm_call_run(task);

	*state = (struct dm_state){0};
	if (error == -ENXIO)
		error = 0;
	else if (!error && dm_task_get_info(task, &info) && info.exists) {
		state->exists = true;
		state->suspended = info.suspended;
		state->has_live = info.live_table;
		state->has_loaded = info.inactive_table;
		state->is_internal = dm_call_found_internal(task);
		state->open_count = info.open_count;
		(void)snprintf(state->number, sizeof(state->number), "%u:%u", info.major,
			       info.minor);
	}
	dm_call_free(task);
	return error;
}

/* Whether `target` and all that follow it are those of a tail. */
static bool is_tail(struct dm_task *task, void *target)
{
	while (target) {
		uint64_t start;
		uint64_t length;
		char *type = NULL;
		char *parameters = NULL;

		target = dm_get_next_target(task, target, &start, &length, &type, &parameters);
		if (!type ||
		    (strcmp(type, CACHE_TARGET) != 0 && strcmp(type, NO_DISCARD_TARGET) != 0))
			return false;
	}
	return true;
}

/* By how much the device of the own target is shorter than its log. 0 for other parameters, and for a status. */
static uint64_t hidden_sectors(const char *parameters)
{
	struct mirror_line line;

	return mirror_line_is_of_target(parameters) && mirror_line_parse(parameters, &line) == 0
		       ? mirror_line_reserved_sectors(&line)
		       : 0;
}

static int read_target(struct dm_task *task, struct dm_table *table)
{
	uint64_t start;
	char *type = NULL;
	char *parameters = NULL;
	void *next;
	int error = dm_call_run(task);

	*table = (struct dm_table){0};
	if (!error) {
		next = dm_get_next_target(task, NULL, &start, &table->length_sectors, &type,
					  &parameters);
		table->has_tail = next && is_tail(task, next);
		if (!type || (next && !table->has_tail) || start != 0 || !parameters ||
		    strlen(parameters) >= sizeof(table->parameters))
			error = -ENODATA;
	}
	if (!error) {
		(void)snprintf(table->type, sizeof(table->type), "%s",
			       dm_is_mirror_type(type) ? "mirror" : type);
		table->length_sectors += hidden_sectors(parameters);
		(void)snprintf(table->parameters, sizeof(table->parameters), "%s", parameters);
	}
	dm_call_free(task);
	return error;
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	struct dm_task *task = dm_call_by_name(DM_DEVICE_TABLE, name);

	if (task && loaded && !dm_task_query_inactive_table(task)) {
		dm_call_free(task);
		return -ENOMEM;
	}
	return read_target(task, table);
}

int dm_table_status(const char *name, struct dm_table *table)
{
	return read_target(dm_call_by_name(DM_DEVICE_STATUS, name), table);
}

int dm_table_find_target(const char *type)
{
	int error = dm_call_finish(dm_call_by_name(DM_DEVICE_GET_TARGET_VERSION, type), true);

	return error == -EINVAL ? -ENOPKG : error;
}

static const char *type_in_kernel(const struct dm_table *table)
{
	return mirror_line_is_of_target(table->parameters) ? DM_OWN_TARGET : table->type;
}

/* `tail`: the targets that are to follow, on the device with the number `zero`. */
static int load_targets(const char *name, const struct dm_table *table, unsigned int tail,
			const char *zero)
{
	struct dm_task *task = dm_call_by_name(DM_DEVICE_RELOAD, name);
	uint64_t end = table->length_sectors - hidden_sectors(table->parameters);
	bool is_set_up =
		task && dm_task_add_target(task, 0, end, type_in_kernel(table), table->parameters);

	if (is_set_up && tail & TAIL_NO_DISCARD) {
		is_set_up = dm_task_add_target(task, end, TAIL_SECTORS, NO_DISCARD_TARGET, zero);
		end += TAIL_SECTORS;
	}
	if (is_set_up && tail & TAIL_CACHE) {
		char parameters[2 * DM_NUMBER_SIZE];

		(void)snprintf(parameters, sizeof(parameters), "%s %s", zero, zero);
		is_set_up = dm_task_add_target(task, end, TAIL_SECTORS, CACHE_TARGET, parameters);
	}
	return dm_call_finish(task, is_set_up);
}

static int remove_when_closed(const char *name)
{
	struct dm_task *task = dm_call_by_name(DM_DEVICE_REMOVE, name);

	return dm_call_finish(task, task && dm_task_deferred_remove(task));
}

/* An existing one must not disappear now: log-writes would write to the next device that gets its number. */
static int keep_zero_device(const char *name, struct dm_state *state)
{
	const struct dm_table table = {.type = "zero", .length_sectors = TAIL_SECTORS};
	struct dm_task *task = dm_call_by_name(DM_DEVICE_TARGET_MSG, name);
	int error =
		dm_call_finish(task, task && dm_task_set_message(task, "@cancel_deferred_remove"));

	if (error == -ENXIO)
		error = dm_table_create_internal(name);
	if (!error)
		error = dm_table_state(name, state);
	if (error || state->has_live)
		return error;
	error = load_targets(name, &table, 0, NULL);
	return error ? error : dm_table_resume(name, true);
}

static int load_with_tail(const char *name, const struct dm_table *table)
{
	char zero[ZERO_NAME_SIZE];
	struct dm_state state;
	int error;

	if (snprintf(zero, sizeof(zero), "%s" DM_ZERO_SUFFIX, name) >= (int)sizeof(zero))
		return -ENAMETOOLONG;
	error = keep_zero_device(zero, &state);
	if (!error) {
		unsigned int tail = TAIL_CACHE | TAIL_NO_DISCARD;

		do
			error = load_targets(name, table, tail, state.number);
		while (error && --tail);
	}
	(void)remove_when_closed(zero);
	return error;
}

int dm_table_load(const char *name, const struct dm_table *table)
{
	int error;

	if (table->has_tail && load_with_tail(name, table) == 0)
		return 0;
	error = load_targets(name, table, 0, NULL);
	return error == -EINVAL && dm_table_find_target(type_in_kernel(table)) == -ENOPKG ? -ENOPKG
											  : error;
}

/* A mirror with clogd's log loses the words sync and nosync. Other targets stay as they are. */
static int add_again(struct dm_task *load, uint64_t start, uint64_t length, const char *type,
		     const char *parameters)
{
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];
	int error;

	if (dm_is_mirror_type(type) && mirror_line_parse(parameters, &line) == 0) {
		error = mirror_line_render(&line, line.devices_id, false, line.legs, line.leg_count,
					   text);
		if (error)
			return error;
		parameters = text;
	}
	return dm_task_add_target(load, start, length, type, parameters) ? 0 : -ENOMEM;
}

static int add_all_again(struct dm_task *load, struct dm_task *live)
{
	void *next = NULL;
	int error = 0;

	do {
		uint64_t start;
		uint64_t length;
		char *type = NULL;
		char *parameters = NULL;

		next = dm_get_next_target(live, next, &start, &length, &type, &parameters);
		if (!type || !parameters)
			return -ENODATA;
		error = add_again(load, start, length, type, parameters);
	} while (next && !error);
	return error;
}

int dm_table_load_again(const char *name)
{
	struct dm_task *live = dm_call_by_name(DM_DEVICE_TABLE, name);
	struct dm_task *load = dm_call_by_name(DM_DEVICE_RELOAD, name);
	struct dm_info info;
	int error = live && load ? dm_call_run(live) : -ENOMEM;

	if (!error && dm_task_get_info(live, &info) && info.read_only)
		(void)dm_task_set_ro(load);
	if (!error)
		error = add_all_again(load, live);
	if (!error)
		error = dm_call_run(load);
	dm_call_free(live);
	dm_call_free(load);
	return error;
}

int dm_table_create_internal(const char *name)
{
	return dm_call_create_internal(dm_call_by_name(DM_DEVICE_CREATE, name));
}

int dm_table_load_own(const char *name, const struct dm_table *table)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && !state.exists)
		error = dm_table_create_internal(name);
	return error ? error : dm_table_load(name, table);
}

int dm_table_clear(const char *name)
{
	return dm_call_finish(dm_call_by_name(DM_DEVICE_CLEAR, name), true);
}

int dm_table_suspend(const char *name)
{
	return dm_call_suspend(dm_call_by_name(DM_DEVICE_SUSPEND, name));
}

static void interrupt(int number)
{
	(void)number;
}

int dm_table_suspend_above(const char *name, unsigned int seconds)
{
	const struct sigaction action = {.sa_handler = interrupt};
	/* It repeats, for the first signal may come before the kernel waits. */
	const struct itimerval timer = {.it_value.tv_sec = seconds, .it_interval.tv_sec = 1};
	sigset_t alarm;
	sigset_t before;
	int error;

	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	if (sigaction(SIGALRM, &action, NULL) || setitimer(ITIMER_REAL, &timer, NULL))
		return -errno;
	(void)sigprocmask(SIG_UNBLOCK, &alarm, &before);
	error = dm_table_suspend(name);
	(void)setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return error == -EINTR ? -ETIMEDOUT : error;
}

int dm_table_resume(const char *name, bool is_internal)
{
	return dm_call_resume(dm_call_by_name(DM_DEVICE_RESUME, name), is_internal);
}

/* Gives it an error table, which also releases readers that wait because it is suspended. */
static int fail_all(const char *name)
{
	struct dm_table table;
	int error = dm_table_read(name, false, &table);

	if (error)
		return error;
	table = (struct dm_table){.type = "error", .length_sectors = table.length_sectors};
	error = dm_table_load(name, &table);
	return error ? error : dm_table_resume(name, true);
}

int dm_table_remove(const char *name)
{
	int error = dm_call_finish(dm_call_by_name(DM_DEVICE_REMOVE, name), true);
	struct dm_state state;

	if (error != -EBUSY)
		return error;
	/* Somebody uses it again, or is about to. */
	if (dm_table_state(name, &state) < 0 || !state.suspended || state.has_loaded)
		return -EBUSY;
	error = fail_all(name);
	return error ? error : remove_when_closed(name);
}

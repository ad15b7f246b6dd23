/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm_table.h"

#include <errno.h>
#include <libdevmapper.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>

#include "daemons/shared/device_dm.h"

static struct dm_task *new_task(int type, const char *name)
{
	struct dm_task *task = dm_task_create(type);

	if (task && dm_task_set_name(task, name))
		return task;
	if (task)
		dm_task_destroy(task);
	return NULL;
}

/* Runs it, and frees it unless the caller wants to read what came. */
static int run(struct dm_task *task, bool keep)
{
	int error = 0;

	if (!task)
		return -ENOMEM;
	if (!dm_task_run(task))
		error = dm_task_get_errno(task) ? -dm_task_get_errno(task) : -EIO;
	if (!keep)
		dm_task_destroy(task);
	return error;
}

static int run_simple(int type, const char *name)
{
	return run(new_task(type, name), false);
}

int dm_table_state(const char *name, struct dm_state *state)
{
	struct dm_task *task = new_task(DM_DEVICE_INFO, name);
	struct dm_info info;
	int error = run(task, true);

	*state = (struct dm_state){0};
	if (error == -ENXIO)
		error = 0;
	else if (!error && dm_task_get_info(task, &info) && info.exists) {
		state->exists = true;
		state->suspended = info.suspended;
		state->has_loaded = info.inactive_table;
		state->open_count = info.open_count;
		(void)snprintf(state->number, sizeof(state->number), "%u:%u", info.major,
			       info.minor);
	}
	if (task)
		dm_task_destroy(task);
	return error;
}

static int read_target(struct dm_task *task, struct dm_table *table)
{
	uint64_t start;
	char *type = NULL;
	char *parameters = NULL;
	void *next;
	int error = run(task, true);

	*table = (struct dm_table){0};
	if (!error) {
		next = dm_get_next_target(task, NULL, &start, &table->length_sectors, &type,
					  &parameters);
		if (!type || next || start != 0 || !parameters ||
		    strlen(parameters) >= sizeof(table->parameters))
			error = -ENODATA;
	}
	if (!error) {
		(void)snprintf(table->type, sizeof(table->type), "%s", type);
		(void)snprintf(table->parameters, sizeof(table->parameters), "%s", parameters);
	}
	if (task)
		dm_task_destroy(task);
	return error;
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	struct dm_task *task = new_task(DM_DEVICE_TABLE, name);

	if (task && loaded && !dm_task_query_inactive_table(task)) {
		dm_task_destroy(task);
		return -ENOMEM;
	}
	return read_target(task, table);
}

int dm_table_status(const char *name, struct dm_table *table)
{
	return read_target(new_task(DM_DEVICE_STATUS, name), table);
}

int dm_table_load(const char *name, const struct dm_table *table)
{
	struct dm_task *task = new_task(DM_DEVICE_RELOAD, name);
	int error;

	if (task &&
	    !dm_task_add_target(task, 0, table->length_sectors, table->type, table->parameters)) {
		dm_task_destroy(task);
		return -ENOMEM;
	}
	error = run(task, false);
	return error == -EINVAL && device_dm_lacks_target(table->type) ? -ENOPKG : error;
}

static int create_own(const char *name)
{
	struct dm_task *task = new_task(DM_DEVICE_CREATE, name);

	if (task && !device_dm_set_internal_uuid(task)) {
		dm_task_destroy(task);
		return -ENOMEM;
	}
	if (task)
		device_dm_hide_from_udev(task);
	return run(task, false);
}

int dm_table_load_own(const char *name, const struct dm_table *table)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && !state.exists)
		error = create_own(name);
	return error ? error : dm_table_load(name, table);
}

int dm_table_clear(const char *name)
{
	return run_simple(DM_DEVICE_CLEAR, name);
}

int dm_table_suspend(const char *name)
{
	struct dm_task *task = new_task(DM_DEVICE_SUSPEND, name);

	if (task && !(dm_task_no_flush(task) && dm_task_skip_lockfs(task))) {
		dm_task_destroy(task);
		return -ENOMEM;
	}
	return run(task, false);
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

int dm_table_resume(const char *name, bool hidden)
{
	struct dm_task *task = new_task(DM_DEVICE_RESUME, name);

	if (task && hidden)
		device_dm_hide_from_udev(task);
	return run(task, false);
}

/* Whoever has it open gets errors from now on, also a reader that waits because it is suspended. */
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
	int error = run_simple(DM_DEVICE_REMOVE, name);
	struct dm_state state;
	struct dm_task *task;

	if (error != -EBUSY)
		return error;
	/* Somebody uses it again, or is about to. */
	if (dm_table_state(name, &state) < 0 || !state.suspended || state.has_loaded)
		return -EBUSY;
	error = fail_all(name);
	if (error)
		return error;
	task = new_task(DM_DEVICE_REMOVE, name);
	if (task && !dm_task_deferred_remove(task)) {
		dm_task_destroy(task);
		return -ENOMEM;
	}
	return run(task, false);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/device_actions.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/system_disk.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/labels/device_find.h"
#include "daemons/shared/stack/executor.h"

#define READ_BYTES 4096

static struct device_entry last_known(const struct helper_request *request)
{
	const struct write_cache_device *device = &request->device.known.mirror;
	struct device_entry entry = {.major_number = device->major_number,
				     .minor_number = device->minor_number};

	ulog_uuid_copy(entry.uuid, request->uuid);
	return entry;
}

/* Tries the last known device number first, and then searches all devices. */
static int locate(struct device_entry *entry)
{
	return entry->major_number && device_dm_read_log(entry)
		       ? 0
		       : device_dm_find(entry->uuid, entry);
}

/*
 * Our resume would put a table into use that is loaded during our suspend. So whoever loads tables holds this lock too
 * (clogd(8)), under either spelling of the name. We hold both until the request ends.
 */
static int lock_table(const struct device_state *state)
{
	int error = device_lock_name(state->name);

	return error || strcmp(state->name, state->typed) == 0 ? error
							       : device_lock_name(state->typed);
}

void device_actions_protect(void)
{
	sigset_t all;

	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	(void)mlockall(MCL_CURRENT);
}

/*
 * The lower device of a split mirror (legs_plan.h) must not stay suspended: the top device could never take another
 * table, because it first waits for its I/O in flight. The own target need not: it holds all I/O while its table is refused.
 */
static int check_may_suspend(const struct device_entry *entry)
{
	struct device_state state;
	int error = device_dm_state(entry, &state);

	if (error || state.suspended || state.has_inactive_table)
		return error;
	if (state.is_internal || strcmp(entry->kernel_log, MIRROR_LOG_OF_TARGET) == 0)
		return -EOPNOTSUPP;
	return system_disk_is("/proc/self/mountinfo", "/sys", entry->major_number,
			      entry->minor_number)
		       ? -EPERM
		       : 0;
}

static int renew(const struct device_entry *entry, const struct device_state *state,
		 const struct helper_request *request)
{
	static const enum stack_goal goals[] = {
		[HELPER_SUSPEND_RESUME] = STACK_GOAL_SUSPEND_RESUME,
		[HELPER_RELOAD] = STACK_GOAL_RELOAD,
		[HELPER_SUSPEND] = STACK_GOAL_SUSPEND,
		[HELPER_RESUME] = STACK_GOAL_RESUME,
	};
	enum stack_goal goal = goals[request->action];
	int error = lock_table(state);

	/* Since that was decided, the device may have got another table. */
	if (!error && (goal == STACK_GOAL_SUSPEND || goal == STACK_GOAL_RESUME))
		error = device_dm_check_devices(entry, request->device.devices_id);
	if (!error && goal == STACK_GOAL_SUSPEND)
		error = check_may_suspend(entry);
	if (error)
		return error;
	device_actions_protect();
	return executor_renew(state->name, goal, NULL);
}

static int wake(const struct device_entry *entry)
{
	void *buffer = aligned_alloc(READ_BYTES, READ_BYTES);
	int descriptor = device_node_open(PROCESS_NODE_DIR, entry->major_number,
					  entry->minor_number, O_RDONLY | O_DIRECT | O_CLOEXEC);
	int error = descriptor < 0 ? descriptor : 0;

	if (!error && (!buffer || pread(descriptor, buffer, READ_BYTES, 0) < 0))
		error = -errno;
	if (descriptor >= 0)
		close(descriptor);
	free(buffer);
	return error;
}

/* A device that is being resumed shows as suspended until the daemon has answered. */
static int find_live(const char *uuid)
{
	struct device_list list = {0};
	int error = device_dm_scan_log(uuid, &list);

	for (size_t i = 0; !error && i < list.count; i++) {
		struct device_state state;

		if (strcmp(list.entries[i].uuid, uuid) != 0)
			continue;
		error = device_dm_state(&list.entries[i], &state);
		if (error == -ENXIO)
			error = 0;
		else if (!error && !state.suspended)
			error = -EEXIST;
	}
	device_list_free(&list);
	return error;
}

int device_actions_run(const struct helper_request *request)
{
	struct device_entry entry = last_known(request);
	struct device_state state;
	int error;

	if (request->action == HELPER_LIVE)
		return find_live(entry.uuid);
	error = locate(&entry);
	if (!error && request->action == HELPER_ERRORS)
		return device_dm_errors(&entry);
	if (!error)
		error = device_dm_state(&entry, &state);
	if (error)
		return error;
	if (request->action != HELPER_WAKE)
		return renew(&entry, &state, request);
	return state.suspended || state.has_inactive_table ? -EBUSY : wake(&entry);
}

int device_actions_list(const struct helper_request *request)
{
	struct device_list devices = {0};
	int error = device_dm_scan(&devices);

	(void)request;
	for (size_t i = 0; !error && i < devices.count; i++)
		helper_answer(&devices.entries[i], sizeof(devices.entries[i]));
	device_list_free(&devices);
	return error;
}

static int find_legs(struct device_entry *entry, const struct device_legs *known,
		     struct device_legs *legs)
{
	int error = entry->major_number ? device_dm_legs(entry, legs) : -ENOENT;

	if (error)
		error = device_dm_find(entry->uuid, entry);
	if (!error && legs->count == 0)
		error = device_dm_legs(entry, legs);
	/*
	 * A mirror that is being removed is no longer listed when it is suspended, so use the legs that the daemon
	 * knows.
	 */
	if (error)
		*legs = *known;
	return legs->count > 0 ? 0 : error;
}

/* Read-only: closing a descriptor for writing makes udev probe the device each time. */
static int flush_cache(struct write_cache_device device)
{
	int descriptor = device_node_open(PROCESS_NODE_DIR, device.major_number,
					  device.minor_number, O_RDONLY | O_CLOEXEC);
	int error = 0;

	if (descriptor < 0)
		return descriptor;
	if (fsync(descriptor))
		error = errno == ENODATA ? -EIO : -errno;
	close(descriptor);
	return error;
}

/* -ENODATA: no leg has a volatile cache. */
static int flush_legs(const struct device_legs *legs)
{
	struct write_caches caches = {.count = 0};
	int result = 0;

	for (size_t i = 0; i < legs->count; i++) {
		int error = write_cache_find("/sys", legs->devices[i], &caches);

		result = result ? result : error;
	}
	for (size_t i = 0; i < caches.count; i++) {
		int error = flush_cache(caches.devices[i]);

		result = result ? result : error;
	}
	return result || caches.count > 0 ? result : -ENODATA;
}

int device_actions_flush(const struct helper_request *request)
{
	struct device_entry entry = last_known(request);
	struct helper_flushed found = {0};
	int error = find_legs(&entry, &request->device.known.legs, &found.legs);

	if (error)
		return error;
	found.mirror = (struct write_cache_device){entry.major_number, entry.minor_number};
	helper_answer(&found, sizeof(found));
	return flush_legs(&found.legs);
}

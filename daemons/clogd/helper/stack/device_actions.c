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
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/system_disk.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/labels/device_find.h"

#define RESUME_TRIES    100
#define RESUME_PAUSE_MS 100
#define READ_BYTES      4096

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
	return entry->major_number && device_dm_has_log(entry) ? 0
							       : device_dm_find(entry->uuid, entry);
}

/*
 * The kernel does not count suspends. Our resume would end one that LVM made to change the devices underneath, or put a
 * loaded table into use too early.
 */
static int check_idle(const struct device_entry *entry)
{
	struct device_state state;
	int error = device_dm_state(entry, &state);

	if (!error && (state.suspended || state.has_inactive_table))
		error = -EBUSY;
	return error;
}

/*
 * Our resume would put a table into use that is loaded during our suspend. So whoever loads tables holds this lock too
 * (clogd(8)), under either spelling of the name. We hold both until the request ends.
 */
static int lock_table(const struct device_entry *entry)
{
	struct device_state state;
	int error = device_dm_state(entry, &state);

	if (!error)
		error = device_lock_name(state.name);
	if (!error && strcmp(state.name, state.typed) != 0)
		error = device_lock_name(state.typed);
	return error;
}

/* Retries, because a device that stays suspended hangs its users. */
static int resume(const struct device_entry *entry)
{
	int error = device_dm_resume(entry);

	for (int i = 0; i < RESUME_TRIES && error && error != -ENXIO; i++) {
		clock_pause_ms(RESUME_PAUSE_MS);
		error = device_dm_resume(entry);
	}
	return error;
}

void device_actions_protect(void)
{
	sigset_t all;

	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	(void)mlockall(MCL_CURRENT);
}

static int suspend(const struct device_entry *entry)
{
	device_actions_protect();
	return device_dm_suspend(entry);
}

static int cycle(const struct device_entry *entry)
{
	int error = suspend(entry);

	return error ? error : resume(entry);
}

/*
 * The lower device of a split mirror (legs_plan.h) must not stay suspended: the top device could never take another
 * table, because it first waits for its I/O in flight.
 */
static int check_may_suspend(const struct device_entry *entry, const struct device_state *state)
{
	if (state->has_inactive_table)
		return -EBUSY;
	if (state->is_internal)
		return -EOPNOTSUPP;
	return system_disk_is("/proc/self/mountinfo", "/sys", entry->major_number,
			      entry->minor_number)
		       ? -EPERM
		       : 0;
}

/* It does not matter who has suspended it, as long as nobody can read from it. */
static int hold(const struct device_entry *entry)
{
	struct device_state state;
	int error = device_dm_state(entry, &state);

	if (error || state.suspended)
		return error;
	error = check_may_suspend(entry, &state);
	return error ? error : suspend(entry);
}

/* With a table loaded, somebody else is about to resume it. */
static int release(const struct device_entry *entry)
{
	struct device_state state;
	int error = device_dm_state(entry, &state);

	if (error || !state.suspended)
		return error;
	return state.has_inactive_table ? -EBUSY : resume(entry);
}

/* Since that was decided, the device may have got another table. */
static int set_suspended(const struct device_entry *entry, const struct helper_request *request)
{
	int error = device_dm_check_devices(entry, request->device.devices_id);

	if (error)
		return error;
	return request->action == HELPER_SUSPEND ? hold(entry) : release(entry);
}

static int reload(const struct device_entry *entry)
{
	int error = device_dm_load_again(entry);

	if (!error)
		error = cycle(entry);
	if (error)
		(void)device_dm_clear(entry);
	return error;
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
	bool wakes = request->action == HELPER_WAKE;
	bool holds = request->action == HELPER_SUSPEND || request->action == HELPER_RESUME;
	int error;

	if (request->action == HELPER_LIVE)
		return find_live(entry.uuid);
	error = locate(&entry);
	if (!error && request->action == HELPER_ERRORS)
		return device_dm_errors(&entry);
	if (!error && !wakes)
		error = lock_table(&entry);
	if (!error && holds)
		return set_suspended(&entry, request);
	if (!error)
		error = check_idle(&entry);
	if (error)
		return error;
	if (wakes)
		return wake(&entry);
	return request->action == HELPER_RELOAD ? reload(&entry) : cycle(&entry);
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

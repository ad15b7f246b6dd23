/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/device.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/pace.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/clock.h"

/* A rename loads no table, so names are read again after this time. */
#define RENAMED_MS 5000

#define MIRRORS_SCANNED_PER_SECOND 10

/* One run of the helper for one device, which a thread waits for. */
struct task {
	struct work work; /* first */
	struct devices *devices;
	struct lane lane;
	struct task *next;            /* in one of the lists of struct devices */
	enum device_change_kind kind; /* if the request is for a change */
	struct helper_request request;
	int result;
};

struct scan {
	struct work work; /* first */
	struct devices *devices;
	struct lane lane;
	uint64_t changes; /* when it began */
	struct device_list list;
	int error;
};

struct devices {
	struct devices_settings settings;
	struct device_list known;
	uint64_t known_ms;
	uint64_t changes;       /* counts loads, resumes and removals of tables */
	uint64_t known_changes; /* as of `known` */
	bool scanning;
	bool awaited;       /* somebody waits for fresh names */
	struct task *wakes; /* running tasks; each list has at most one for each log */
	struct task *changes_under_way;
	struct task *reads; /* read the errors of legs */
	struct task *finds; /* search for a live device */
	struct devices_counters counters;
};

struct devices *devices_new(const struct devices_settings *settings)
{
	struct devices *devices = memory_new(1, sizeof(*devices));

	devices->settings = *settings;
	devices->changes = 1;
	return devices;
}

void devices_free(struct devices *devices)
{
	if (!devices)
		return;
	device_list_free(&devices->known);
	free(devices);
}

/* --- in a thread --- */

static void run_task(struct work *work)
{
	struct task *task = (struct task *)work;

	task->result = device_helper_ask_one(&task->request, NULL, 0);
}

static void run_scan(struct work *work)
{
	struct scan *scan = (struct scan *)work;

	scan->error = device_helper_list(&scan->list);
}

/* --- in the loop --- */

static void count_cycle(struct devices *devices, int result)
{
	if (!result)
		devices->counters.cycled++;
	else if (result == -EBUSY)
		devices->counters.cycles_busy++;
	else
		devices->counters.cycles_failed++;
}

static struct task *find_task(struct task *list, const char *uuid)
{
	while (list && strcmp(list->request.uuid, uuid) != 0)
		list = list->next;
	return list;
}

static void remove_task(struct task **list, const struct task *task)
{
	while (*list != task)
		list = &(*list)->next;
	*list = task->next;
}

static void done_change(struct work *work)
{
	struct task *task = (struct task *)work;
	struct devices *devices = task->devices;

	if (!device_change_is_lasting(task->kind))
		count_cycle(devices, task->result);
	remove_task(&devices->changes_under_way, task);
	devices->settings.changed(devices->settings.context, task->request.uuid, task->kind,
				  task->result);
	free(task);
}

static void done_wake(struct work *work)
{
	struct task *task = (struct task *)work;

	remove_task(&task->devices->wakes, task);
	if (!task->result)
		task->devices->counters.woken++;
	free(task);
}

static void done_read(struct work *work)
{
	struct task *task = (struct task *)work;
	struct devices *devices = task->devices;

	remove_task(&devices->reads, task);
	devices->settings.errors_read(devices->settings.context, task->request.uuid, task->result);
	free(task);
}

static void done_find(struct work *work)
{
	struct task *task = (struct task *)work;
	struct devices *devices = task->devices;

	remove_task(&devices->finds, task);
	devices->settings.live_found(devices->settings.context, task->request.uuid, task->result);
	free(task);
}

static void start_scan(struct devices *devices);

static bool are_fresh(const struct devices *devices)
{
	return devices->known_changes == devices->changes;
}

static void done_scan(struct work *work)
{
	struct scan *scan = (struct scan *)work;
	struct devices *devices = scan->devices;

	if (scan->error)
		log_debug("listing the mirrors failed: %s", strerror(-scan->error));
	device_list_free(&devices->known);
	devices->known = scan->list;
	devices->known_ms = clock_now_ms();
	devices->known_changes = scan->changes;
	devices->scanning = false;
	free(scan);
	if (devices->awaited && !are_fresh(devices)) {
		start_scan(devices);
		return;
	}
	devices->awaited = false;
	devices->settings.refreshed(devices->settings.context);
}

static void start_scan(struct devices *devices)
{
	struct scan *scan = memory_new(1, sizeof(*scan));

	scan->devices = devices;
	scan->changes = devices->changes;
	scan->work.run = run_scan;
	scan->work.done = done_scan;
	devices->scanning = true;
	workers_submit(devices->settings.workers, &scan->lane, &scan->work);
}

static struct task *new_task(struct devices *devices, const char *uuid)
{
	struct task *task = memory_new(1, sizeof(*task));
	const struct device_entry *known = device_list_find(&devices->known, uuid);

	task->devices = devices;
	ulog_uuid_copy(task->request.uuid, uuid);
	if (known)
		task->request.device.known.mirror =
			(struct write_cache_device){known->major_number, known->minor_number};
	return task;
}

static void submit_task(struct task *task, struct task **list, enum helper_action action,
			void (*done)(struct work *work))
{
	task->next = *list;
	*list = task;
	task->request.action = action;
	task->work.run = run_task;
	task->work.done = done;
	workers_submit(task->devices->settings.workers, &task->lane, &task->work);
}

/* The list must have no task for this log. */
static void start_task(struct devices *devices, struct task **list, const char *uuid,
		       enum helper_action action, void (*done)(struct work *work))
{
	submit_task(new_task(devices, uuid), list, action, done);
}

void device_change(struct devices *devices, const char *uuid, struct device_change change)
{
	static const enum helper_action actions[] = {
		[DEVICE_SUSPEND] = HELPER_SUSPEND,
		[DEVICE_RESUME] = HELPER_RESUME,
		[DEVICE_RELOAD] = HELPER_RELOAD,
		[DEVICE_SUSPEND_RESUME] = HELPER_SUSPEND_RESUME,
	};
	struct task *task = new_task(devices, uuid);

	assert(!find_task(devices->changes_under_way, uuid));
	task->kind = change.kind;
	task->request.device.devices_id = change.devices_id;
	submit_task(task, &devices->changes_under_way, actions[change.kind], done_change);
}

void device_wake(struct devices *devices, const char *uuid)
{
	if (!find_task(devices->wakes, uuid))
		start_task(devices, &devices->wakes, uuid, HELPER_WAKE, done_wake);
}

void device_read_errors(struct devices *devices, const char *uuid)
{
	if (!find_task(devices->reads, uuid))
		start_task(devices, &devices->reads, uuid, HELPER_ERRORS, done_read);
}

void device_find_live(struct devices *devices, const char *uuid)
{
	if (!find_task(devices->finds, uuid))
		start_task(devices, &devices->finds, uuid, HELPER_LIVE, done_find);
}

void devices_changed(struct devices *devices)
{
	devices->changes++;
}

void devices_refresh(struct devices *devices)
{
	bool fresh = are_fresh(devices);

	devices->awaited = devices->awaited || !fresh;
	if (!devices->scanning && (!fresh || clock_now_ms() - devices->known_ms > RENAMED_MS))
		start_scan(devices);
	if (fresh)
		devices->settings.refreshed(devices->settings.context);
}

void devices_refresh_seldom(struct devices *devices)
{
	if (!devices->scanning &&
	    !pace_left_ms(devices->known_ms, devices->known.count, MIRRORS_SCANNED_PER_SECOND))
		devices_refresh(devices);
}

const struct devices_counters *devices_counters(const struct devices *devices)
{
	return &devices->counters;
}

const char *device_name(const struct devices *devices, const char *uuid)
{
	const struct device_entry *known = device_list_find(&devices->known, uuid);

	return known ? known->name : "";
}

const char *device_kernel_log(const struct devices *devices, const char *uuid)
{
	const struct device_entry *known = device_list_find(&devices->known, uuid);

	return known ? known->kernel_log : "";
}

void devices_visit(const struct devices *devices, void *context,
		   void (*visit)(void *context, const char *name))
{
	for (size_t i = 0; i < devices->known.count; i++)
		visit(context, devices->known.entries[i].name);
}

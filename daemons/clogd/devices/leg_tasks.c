/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/leg_tasks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/process/log.h"

#define LAYOUT_SIZE 96

struct task {
	struct work work; /* first */
	struct lane lane;
	const struct leg_tasks *tasks;
	enum leg_task what;
	char uuid[ULOG_UUID_SIZE];
	uint32_t configured_id;
	struct legs_layout layout; /* without legs: the table that is in use */
	char orders[16];
	int save_error;
	int result;
	struct helper_legs answer;
};

static void write_layout(char text[LAYOUT_SIZE], uint32_t configured_id,
			 const struct legs_layout *layout)
{
	int length;

	if (!layout) {
		(void)snprintf(text, LAYOUT_SIZE, "%" PRIu32, configured_id);
		return;
	}
	length = snprintf(text, LAYOUT_SIZE, "%" PRIu32 ":%" PRIu32 ":%u:", configured_id,
			  layout->devices_id, layout->complete);
	for (uint8_t i = 0; i < layout->count; i++)
		length += snprintf(text + length, LAYOUT_SIZE - (size_t)length, "%s%u",
				   i ? "," : "", layout->places[i]);
	if (layout->log_in_memory)
		(void)snprintf(text + length, LAYOUT_SIZE - (size_t)length, "%s", HELPER_IN_MEMORY);
}

static void run(struct work *work)
{
	static const char *const actions[] = {
		[LEG_IDENTIFY] = HELPER_IDENTIFY, [LEG_LOOK] = HELPER_LOOK,
		[LEG_CHANGE] = HELPER_CHANGE,     [LEG_USE] = HELPER_USE,
		[LEG_ADVANCE] = HELPER_ADVANCE,
	};
	struct task *task = (struct task *)work;
	char layout[LAYOUT_SIZE];
	const char *words[] = {actions[task->what], task->uuid, layout, task->orders, NULL};

	write_layout(layout, task->configured_id, task->layout.count ? &task->layout : NULL);
	if (task->save_error && task->layout.count &&
	    !leg_saves_suffice(task->uuid, task->configured_id, &task->layout)) {
		task->result = task->save_error;
		return;
	}
	task->result = device_helper_ask_one(words, &task->answer, sizeof(task->answer));
	if (task->what == LEG_IDENTIFY && !task->result &&
	    !task->answer.disks.list.shape.devices_id)
		task->result = -ENODATA;
	task->answer.sight.disks = task->answer.disks.list;
}

static void done(struct work *work)
{
	struct task *task = (struct task *)work;
	const struct leg_tasks *tasks = task->tasks;

	if (task->what == LEG_LOOK &&
	    (leg_saves_error(tasks->saves, task->uuid) || !legs_file_works()))
		task->answer.sight.failing |= LEGS_CANNOT_KEEP;
	if (task->answer.disks.list.shape.devices_id)
		tasks->located(tasks->context, task->uuid, &task->answer.disks);
	if (task->what == LEG_IDENTIFY)
		tasks->identified(tasks->context, task->uuid, task->result,
				  &task->answer.disks.list);
	else if (task->what == LEG_LOOK)
		tasks->seen(tasks->context, task->uuid, task->result, &task->answer.sight);
	else if (task->what == LEG_ADVANCE)
		tasks->advanced(tasks->context, task->uuid, task->result);
	else
		tasks->changed(tasks->context, task->uuid, task->result, task->answer.ready_id);
	free(task);
}

void leg_tasks_start(const struct leg_tasks *tasks, enum leg_task what, const char *uuid,
		     uint32_t configured_id, const struct legs_layout *layout,
		     struct legs_orders orders)
{
	struct task *task = memory_new(1, sizeof(*task));

	task->tasks = tasks;
	task->what = what;
	ulog_uuid_copy(task->uuid, uuid);
	task->configured_id = configured_id;
	if (layout)
		task->layout = *layout;
	(void)snprintf(task->orders, sizeof(task->orders), "%u:%u", orders.offline,
		       orders.erasable);
	task->work.run = run;
	task->work.done = done;
	leg_saves_retry(tasks->saves);
	/* A change waits until its record is saved, or a stale leg could count as complete after a power failure. */
	if (what != LEG_CHANGE && what != LEG_USE)
		workers_submit(tasks->workers, &task->lane, &task->work);
	else
		leg_saves_submit_after(tasks->saves, task->uuid, &task->save_error, &task->lane,
				       &task->work);
}

/* --- repairs --- */

struct repairing {
	struct work work; /* first */
	struct lane lane;
	const struct leg_tasks *tasks;
	char uuid[ULOG_UUID_SIZE];
	char task[80];
	int error;
	struct repair_result result;
};

static void run_repair(struct work *work)
{
	struct repairing *repair = (struct repairing *)work;
	const char *words[] = {HELPER_REPAIR, repair->uuid, repair->task, NULL};

	repair->error = device_helper_ask_one(words, &repair->result, sizeof(repair->result));
}

static void done_repair(struct work *work)
{
	struct repairing *repair = (struct repairing *)work;

	if (repair->error)
		log_warning("%s: cannot look for bad sectors: %s", repair->uuid,
			    device_strerror(repair->error));
	repair->tasks->repaired(repair->tasks->context, repair->uuid, &repair->result);
	free(repair);
}

void leg_tasks_repair(const struct leg_tasks *tasks, const char *uuid,
		      const struct repair_task *task)
{
	struct repairing *repair = memory_new(1, sizeof(*repair));

	repair->work = (struct work){.run = run_repair, .done = done_repair};
	repair->tasks = tasks;
	ulog_uuid_copy(repair->uuid, uuid);
	(void)snprintf(repair->task, sizeof(repair->task),
		       "%" PRIu32 ":%" PRIu64 ":%" PRIu64 ":%u:%d", task->devices_id,
		       task->region.first, task->region.count, task->complete, task->may_write);
	workers_submit(tasks->workers, &repair->lane, &repair->work);
}

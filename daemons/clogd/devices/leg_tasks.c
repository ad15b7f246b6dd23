/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/leg_tasks.h"

#include <errno.h>
#include <stdlib.h>

#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/process/log.h"

struct task {
	struct work work; /* first */
	struct lane lane;
	const struct leg_tasks *tasks;
	struct helper_request request; /* owns its record */
	int save_error;
	int result;
	struct helper_legs answer;
};

static void run(struct work *work)
{
	struct task *task = (struct task *)work;
	const struct helper_request *request = &task->request;

	if (task->save_error && request->legs.layout.count &&
	    !leg_saves_suffice(request->uuid, request->legs.configured_id, &request->legs.layout)) {
		task->result = task->save_error;
		return;
	}
	task->result = device_helper_ask_one(request, &task->answer, sizeof(task->answer));
	if (request->action == HELPER_IDENTIFY && !task->result &&
	    !task->answer.disks.list.shape.devices_id)
		task->result = -ENODATA;
	task->answer.sight.disks = task->answer.disks.list;
}

static void done(struct work *work)
{
	struct task *task = (struct task *)work;
	const struct leg_tasks *tasks = task->tasks;
	enum helper_action action = task->request.action;
	const char *uuid = task->request.uuid;

	if (action == HELPER_LOOK && (leg_saves_error(tasks->saves, uuid) || !legs_file_works()))
		task->answer.sight.failing |= LEGS_CANNOT_KEEP;
	if (task->answer.disks.list.shape.devices_id)
		tasks->located(tasks->context, uuid, &task->answer.disks);
	if (action == HELPER_IDENTIFY)
		tasks->identified(tasks->context, uuid, task->result, &task->answer.disks.list);
	else if (action == HELPER_LOOK)
		tasks->seen(tasks->context, uuid, task->result, &task->answer.sight);
	else if (action == HELPER_ADVANCE)
		tasks->advanced(tasks->context, uuid, task->result);
	else
		tasks->changed(tasks->context, uuid, task->result, task->answer.ready_id);
	disk_set_free(&task->request.record.disks);
	free(task);
}

void leg_tasks_start(const struct leg_tasks *tasks, enum helper_action action, const char *uuid,
		     uint32_t configured_id, const struct legs_layout *layout,
		     struct legs_orders orders)
{
	struct task *task = memory_new(1, sizeof(*task));
	struct helper_request *request = &task->request;

	task->work = (struct work){.run = run, .done = done};
	task->tasks = tasks;
	request->action = action;
	ulog_uuid_copy(request->uuid, uuid);
	request->legs.configured_id = configured_id;
	if (layout)
		request->legs.layout = *layout;
	request->legs.orders = orders;
	request->record = own_records_copy(tasks->records, uuid);
	leg_saves_retry(tasks->saves);
	/* A change waits until its record is saved, or a stale leg could count as complete after a power failure. */
	if (action != HELPER_CHANGE && action != HELPER_USE)
		workers_submit(tasks->workers, &task->lane, &task->work);
	else
		leg_saves_submit_after(tasks->saves, request->uuid, &task->save_error, &task->lane,
				       &task->work);
}

/* --- repairs --- */

struct repairing {
	struct work work; /* first */
	struct lane lane;
	const struct leg_tasks *tasks;
	struct helper_request request;
	int error;
	struct repair_result result;
};

static void run_repair(struct work *work)
{
	struct repairing *repair = (struct repairing *)work;

	repair->error =
		device_helper_ask_one(&repair->request, &repair->result, sizeof(repair->result));
}

static void done_repair(struct work *work)
{
	struct repairing *repair = (struct repairing *)work;

	if (repair->error)
		log_warning("%s: cannot look for bad sectors: %s", repair->request.uuid,
			    device_strerror(repair->error));
	repair->tasks->repaired(repair->tasks->context, repair->request.uuid, &repair->result);
	free(repair);
}

void leg_tasks_repair(const struct leg_tasks *tasks, const char *uuid,
		      const struct repair_task *task)
{
	struct repairing *repair = memory_new(1, sizeof(*repair));

	repair->work = (struct work){.run = run_repair, .done = done_repair};
	repair->tasks = tasks;
	ulog_uuid_copy(repair->request.uuid, uuid);
	repair->request.action = HELPER_REPAIR;
	repair->request.repair = *task;
	workers_submit(tasks->workers, &repair->lane, &repair->work);
}

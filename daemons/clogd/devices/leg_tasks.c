/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/leg_tasks.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/helper_waits.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/sysfs.h"

/* A request spends most of its time waiting for the kernel, the disks or other nodes. */
#define HELPERS_PER_PROCESSOR 4

struct task {
	struct work work; /* first */
	struct lane lane;
	struct batch_job job;
	struct leg_tasks *tasks;
	struct helper_request request; /* owns its record */
	int save_error;
	int result;
	struct helper_legs answer;
};

static size_t count_processors(void)
{
	return (size_t)sysconf(_SC_NPROCESSORS_ONLN);
}

/* The fourth word counts the threads that run or are ready to, this one included. */
static bool is_node_busy(void)
{
	size_t threads = 0;
	char line[128];

	return sysfs_read_line("/proc", "loadavg", line, sizeof(line)) &&
	       sscanf(line, "%*s %*s %*s %zu", &threads) == 1 && threads > count_processors();
}

void leg_tasks_init(struct leg_tasks *tasks)
{
	batch_init(&tasks->batch, HELPERS_PER_PROCESSOR * count_processors(), is_node_busy);
	batch_init(&tasks->label_batch, count_processors(), is_node_busy);
}

/* To write labels takes less time than to start another process for it, and must not wait for the looks. */
static struct batch *batch_of(const struct task *task)
{
	return task->request.action == HELPER_SECURE ? &task->tasks->label_batch
						     : &task->tasks->batch;
}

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
	if (task->result && !task->answer.has_answered)
		text_append(task->answer.cause, sizeof(task->answer.cause),
			    "clogd's helper process has failed: %s", strerror(-task->result));
	if (request->action == HELPER_IDENTIFY && !task->result &&
	    !task->answer.disks.list.shape.devices_id)
		task->result = -ENODATA;
	task->answer.sight.disks = task->answer.disks.list;
}

static void done(struct work *work)
{
	struct task *task = (struct task *)work;
	struct leg_tasks *tasks = task->tasks;
	enum helper_action action = task->request.action;
	const char *uuid = task->request.uuid;

	if (action != HELPER_IDENTIFY)
		batch_end(batch_of(task), &task->job);
	if (action == HELPER_LOOK && (leg_saves_error(tasks->saves, uuid) || !legs_file_works()))
		task->answer.sight.failing |= LEGS_CANNOT_KEEP;
	if (task->answer.disks.list.shape.devices_id)
		tasks->located(tasks->context, uuid, &task->answer.disks);
	if (action == HELPER_IDENTIFY)
		tasks->identified(tasks->context, uuid, task->result, &task->answer.disks.list);
	else if (action == HELPER_LOOK)
		tasks->seen(tasks->context, uuid, task->result, &task->answer.sight);
	else if (action == HELPER_SECURE)
		tasks->secured(tasks->context, uuid, task->request.legs.layout.devices_id,
			       task->result);
	else if (action == HELPER_ADVANCE)
		tasks->advanced(tasks->context, uuid, task->result);
	else
		tasks->changed(tasks->context, uuid, task->result, &task->answer);
	disk_set_free(&task->request.record.disks);
	free(task);
}

static void submit(struct task *task)
{
	task->request.record = own_records_copy(task->tasks->records, task->request.uuid);
	workers_submit(task->tasks->workers, &task->lane, &task->work);
}

/*
 * A resume ends the pause of a mirror's writes, and other nodes wait for a change. A look may find a failure, but once a leg is out of
 * use, most looks only ask whether it is back.
 */
static enum batch_rank rank_of(const struct task *task)
{
	const struct legs_entry *entry =
		&own_records_find(task->tasks->records, task->request.uuid)->entry;
	enum helper_action action = task->request.action;

	if (helper_action_changes_legs(action))
		return action == HELPER_CHANGE ? BATCH_SECOND : BATCH_FIRST;
	return action == HELPER_LOOK && entry->layout.count >= legs_wanted(entry) ? BATCH_THIRD
										  : BATCH_ROUTINE;
}

static void add_to_batch(struct task *task)
{
	batch_add(batch_of(task), &task->job, rank_of(task));
}

static void add_after_saves(void *context)
{
	struct task *task = context;

	task->save_error = leg_saves_error(task->tasks->saves, task->request.uuid);
	add_to_batch(task);
}

void leg_tasks_start(struct leg_tasks *tasks, enum helper_action action, const char *uuid,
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
	leg_saves_retry(tasks->saves);
	if (action == HELPER_IDENTIFY) /* a resume that is in the batch may be waiting for it */
		submit(task);
	/* A change waits until its record is saved, or a stale leg could count as complete after a power failure. */
	else if (action == HELPER_CHANGE || action == HELPER_USE)
		leg_saves_await(tasks->saves, uuid, add_after_saves, task);
	else
		add_to_batch(task);
}

static uint64_t follow_batch(struct batch *batch)
{
	struct batch_job *job;

	/* Most inputs are requests of the kernel, for which even a look at the clock costs too much. */
	while (batch_has_queued(batch) && (job = batch_next(batch, clock_now_ms())))
		submit((struct task *)(void *)((char *)job - offsetof(struct task, job)));
	return batch_deadline_ms(batch);
}

uint64_t leg_tasks_follow(struct leg_tasks *tasks)
{
	uint64_t labels_ms = follow_batch(&tasks->label_batch);
	uint64_t others_ms = follow_batch(&tasks->batch);

	return labels_ms < others_ms ? labels_ms : others_ms;
}

const char *leg_tasks_describe_change(struct leg_tasks *tasks, const char *uuid)
{
	char activity[ACTIVITY_SIZE];

	*tasks->description = '\0';
	if (helper_waits_find_change(uuid, activity))
		text_append(tasks->description, sizeof(tasks->description), "clogd's helper to %s",
			    activity);
	else if (leg_saves_hold_up(tasks->saves, uuid))
		text_append(tasks->description, sizeof(tasks->description),
			    "this node to save in %s which legs are in use",
			    saved_files_directory(false));
	else if (batch_has_queued(&tasks->batch))
		return "other mirrors to change their legs first";
	return *tasks->description ? tasks->description : NULL;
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

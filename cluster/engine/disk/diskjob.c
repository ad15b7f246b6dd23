/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disk jobs that are out. A job outlives the instance it was for; its result is then only cleaned up. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"
#include "common/memory.h"

/* A write that nobody waits for any more is assumed to have landed by then. */
#define LATE_WRITE_MS 10000

struct disk_wait {
	struct disk_wait *next;
	uint64_t id;
	enum disk_purpose purpose;
	enum disk_job_kind kind; /* OPEN instead where the device is not open */
	struct locallog *log;    /* NULL: nobody waits any more */
	struct instance *instance;
};

void diskjob_start(struct engine *engine, struct locallog *log, struct instance *instance,
		   enum disk_purpose purpose, struct disk_job *job)
{
	struct disk_wait *wait = memory_new(1, sizeof(*wait));

	if (instance->handle < 0)
		*job = (struct disk_job){.kind = DISK_OPEN, .device = instance->args.device};
	job->uuid = log->uuid;
	if (job->kind == DISK_OPEN)
		identity_guide_open(engine, instance, job);
	wait->id = job->id = ++engine->last_job;
	wait->purpose = purpose;
	wait->kind = job->kind;
	wait->log = log;
	wait->instance = instance;
	wait->next = engine->jobs;
	engine->jobs = wait;
	if (purpose == DISK_FOR_OWN_SLOT)
		log->disk->writes_slot = true;
	engine->ports.disk(engine->ports.context, job);
}

bool diskjob_writes_slot(const struct locallog *log)
{
	return log->disk->writes_slot;
}

bool diskjob_slot_is_free(const struct engine *engine, const struct locallog *log)
{
	return !log->disk->writes_slot && engine->now_ms >= engine->slots_rest_ms;
}

void diskjob_rest_slots(struct engine *engine)
{
	engine->slots_rest_ms = engine->now_ms + LATE_WRITE_MS;
}

void diskjob_forget_instance(struct engine *engine, const struct instance *instance)
{
	for (struct disk_wait *wait = engine->jobs; wait; wait = wait->next) {
		if (wait->instance != instance)
			continue;
		if (wait->purpose == DISK_FOR_WRITE || wait->purpose == DISK_FOR_BACKUPS) {
			assert(wait->log->disk->round_jobs > 0);
			wait->log->disk->round_jobs--;
		} else if (wait->purpose == DISK_FOR_OWN_SLOT) {
			wait->log->disk->writes_slot = false;
			diskjob_rest_slots(engine);
		}
		wait->log = NULL;
		wait->instance = NULL;
	}
}

void diskjob_forget_loads(struct engine *engine, const struct locallog *log)
{
	for (struct disk_wait *wait = engine->jobs; wait; wait = wait->next)
		if (wait->log == log && wait->purpose == DISK_FOR_LOAD)
			wait->log = NULL;
}

static void close_handle(struct engine *engine, int handle)
{
	struct disk_job job = {.kind = DISK_CLOSE, .handle = handle};

	engine->ports.disk(engine->ports.context, &job);
}

void diskjob_close(struct engine *engine, struct instance *instance)
{
	if (instance->handle >= 0)
		close_handle(engine, instance->handle);
	instance->handle = -1;
}

void diskjob_free_all(struct engine *engine)
{
	while (engine->jobs) {
		struct disk_wait *wait = engine->jobs;

		engine->jobs = wait->next;
		free(wait);
	}
}

bool diskjob_take_device(struct instance *instance, const struct disk_result *result)
{
	instance->handle = (int)result->result;
	instance->size_bytes = result->size_bytes;
	instance->block_bytes = result->block_bytes;
	instance->major = result->major;
	instance->minor = result->minor;
	return instance->size_bytes >=
	       disklog_size_bytes(instance->args.region_count, instance->block_bytes);
}

/* The device had to be opened first. -EAGAIN: whoever wanted to read or write it begins again. */
static int64_t reopened(struct engine *engine, struct instance *instance,
			const struct disk_result *result)
{
	if (result->result < 0)
		return result->result;
	if (instance->handle >= 0) {
		close_handle(engine, (int)result->result);
		return -EAGAIN;
	}
	if (diskjob_take_device(instance, result))
		return -EAGAIN;
	diskjob_close(engine, instance);
	return -ENOSPC;
}

static struct disk_wait *take_wait(struct engine *engine, uint64_t id)
{
	struct disk_wait **at = &engine->jobs;
	struct disk_wait *wait;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	wait = *at;
	if (wait)
		*at = wait->next;
	return wait;
}

bool diskjob_finish(struct engine *engine, const struct disk_result *result,
		    struct disk_finished *finished)
{
	struct disk_wait *wait = take_wait(engine, result->id);
	bool is_wanted = wait && wait->log;

	if (is_wanted) {
		*finished =
			(struct disk_finished){wait->log, wait->instance, wait->purpose, *result};
		if (wait->purpose == DISK_FOR_OWN_SLOT)
			wait->log->disk->writes_slot = false;
		if (wait->kind == DISK_OPEN && wait->purpose != DISK_FOR_OPEN)
			finished->result = (struct disk_result){
				.id = result->id,
				.result = reopened(engine, wait->instance, result)};
	} else if (wait && wait->kind == DISK_OPEN && result->result >= 0) {
		close_handle(engine, (int)result->result);
	}
	free(wait);
	return is_wanted;
}

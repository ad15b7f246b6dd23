/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disk jobs that are out. A job outlives the instance it was for; its result is then only cleaned up. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"
#include "common/memory.h"
#include "common/planted.h"

/* A write that nobody waits for any more is assumed to have landed by then. */
#define LATE_WRITE_MS 10000

/* The job for one log area. */
struct disk_part {
	uint64_t key;
	bool is_opening;
	bool has_data;
	bool has_ended;
};

struct disk_wait {
	struct disk_wait *next;
	uint64_t id; /* its parts have this one and those that follow */
	enum disk_purpose purpose;
	enum disk_job_kind kind; /* OPEN instead where the device is not open */
	struct locallog *log;    /* NULL: nobody waits any more */
	struct instance *instance;
	const struct instance *left_by; /* it stands for a part whose job has ended without it */

	/* Without parts, the job has gone to the table's log device. */
	struct disk_part parts[LEGS_MAX];
	size_t part_count, parts_left;
	uint64_t offset_bytes;
	uint32_t length_bytes;
	bool is_in_map;
	int64_t error;   /* of any part */
	uint8_t *buffer; /* of a read: `length_bytes` for each part */
};

/* The job may begin behind the header of a disk with smaller sectors. */
static uint32_t bytes_to_skip(const struct disk_job *job, const struct log_area *area)
{
	return job->kind == DISK_WRITE ? (uint32_t)(-job->offset_bytes % area->block_bytes) : 0;
}

static bool gets_part(const struct engine *engine, const struct disk_wait *wait,
		      const struct disk_job *job, const struct log_area *area)
{
	if (wait->kind == DISK_OPEN)
		return area->handle < 0;
	if (wait->purpose == DISK_FOR_PROBE && legs_disk_hangs(engine, wait->log->uuid, area->leg))
		return false;
	/* A leg that is being dropped may hang, and can do without clean bits. No leg can do without a mark. */
	if (wait->purpose == DISK_FOR_CLEANING &&
	    !legs_use_disk(engine, wait->log->uuid, area->leg))
		return false;
	if (wait->purpose != DISK_FOR_CLEANING && job->kind == DISK_WRITE &&
	    wait->instance->may_lack_area)
		return false;
	if (area != wait->instance->areas &&
	    (wait->purpose == DISK_FOR_OWN_SLOT
		     ? PLANTED(SLOT_ON_ONE_LEG)
		     : job->kind == DISK_WRITE && PLANTED(LOG_ON_ONE_LEG)))
		return false;
	return bytes_to_skip(job, area) < job->length_bytes;
}

static void submit_part(struct engine *engine, struct disk_wait *wait, size_t index,
			const uint8_t *data)
{
	const struct log_area *area = logareas_find(wait->instance, wait->parts[index].key);
	struct disk_job job = {.id = wait->id + index,
			       .kind = wait->kind,
			       .handle = area->handle,
			       .offset_bytes = wait->offset_bytes,
			       .length_bytes = wait->length_bytes,
			       .is_in_map = wait->is_in_map,
			       .uuid = wait->log->uuid};
	uint32_t skipped = bytes_to_skip(&job, area);

	wait->parts[index].is_opening = area->handle < 0;
	if (area->handle < 0) {
		job.kind = DISK_OPEN;
		job.device = area->leg;
		job.is_log_area = true;
	} else if (data) {
		job.offset_bytes += skipped;
		job.length_bytes -= skipped;
		job.data = data + skipped;
	}
	engine->ports.disk(engine->ports.context, &job);
}

/*
 * A read opens an area on its way. A write does not: it may start only just after the proof that this node is still the log
 * writer, and opening can take long. False: no area is left for the job, and the stand-in is to fail it.
 */
static bool start_parts(struct engine *engine, struct disk_wait *wait, const struct disk_job *job)
{
	const struct instance *table = wait->instance;

	if (table->handle < 0)
		return false;
	if (job->kind == DISK_WRITE && !logareas_are_open(table))
		wait->kind = DISK_OPEN;
	for (size_t i = 0; i < table->area_count; i++)
		if (gets_part(engine, wait, job, &table->areas[i]))
			wait->parts[wait->part_count++].key = table->areas[i].key;
	if (!wait->part_count)
		return false;
	engine->last_job += wait->part_count - 1;
	wait->parts_left = wait->part_count;
	wait->offset_bytes = job->offset_bytes;
	wait->length_bytes = job->length_bytes;
	wait->is_in_map = job->is_in_map;
	if (wait->kind == DISK_READ)
		wait->buffer = memory_new(wait->part_count, job->length_bytes);
	for (size_t i = 0; i < wait->part_count; i++)
		submit_part(engine, wait, i, job->data);
	return true;
}

void diskjob_start(struct engine *engine, struct locallog *log, struct instance *instance,
		   enum disk_purpose purpose, struct disk_job *job)
{
	struct disk_wait *wait = memory_new(1, sizeof(*wait));

	if (instance->handle < 0) {
		*job = (struct disk_job){
			.kind = DISK_OPEN, .device = instance->args.device, .uuid = log->uuid};
		identity_guide_open(engine, instance, job);
	}
	job->uuid = log->uuid;
	wait->id = job->id = ++engine->last_job;
	wait->purpose = purpose;
	wait->kind = job->kind;
	wait->log = log;
	wait->instance = instance;
	wait->next = engine->jobs;
	engine->jobs = wait;
	if (purpose == DISK_FOR_OWN_SLOT)
		log->disk->writes_slot = true;
	if (!start_parts(engine, wait, job))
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
		if (wait->left_by == instance)
			wait->left_by = NULL;
		if (wait->instance != instance)
			continue;
		if (wait->purpose == DISK_FOR_WRITE || wait->purpose == DISK_FOR_CLEANING ||
		    wait->purpose == DISK_FOR_BACKUPS) {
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

void diskjob_close(struct engine *engine, struct instance *instance)
{
	logareas_close(engine, instance);
	logareas_close_handle(engine, instance->handle);
	instance->handle = -1;
}

void diskjob_free_all(struct engine *engine)
{
	while (engine->jobs) {
		struct disk_wait *wait = engine->jobs;

		engine->jobs = wait->next;
		free(wait->buffer);
		free(wait);
	}
}

bool diskjob_take_device(struct engine *engine, const struct locallog *log,
			 struct instance *instance, const struct disk_result *result)
{
	instance->handle = (int)result->result;
	instance->size_bytes = result->size_bytes;
	instance->block_bytes = result->is_stand_in ? LOGDISK_BLOCK_BYTES : result->block_bytes;
	instance->major = result->major;
	instance->minor = result->minor;
	instance->is_on_legs = result->is_stand_in;
	logareas_choose(engine, log->uuid, instance);
	return instance->size_bytes >=
	       disklog_size_bytes(instance->args.region_count, instance->block_bytes);
}

/* The device had to be opened first. -EAGAIN: whoever wanted to read or write it begins again. */
static int64_t reopened(struct engine *engine, const struct disk_wait *wait,
			const struct disk_result *result)
{
	if (result->result < 0)
		return result->result;
	if (wait->instance->handle >= 0) {
		logareas_close_handle(engine, (int)result->result);
		return -EAGAIN;
	}
	if (diskjob_take_device(engine, wait->log, wait->instance, result))
		return -EAGAIN;
	diskjob_close(engine, wait->instance);
	return -ENOSPC;
}

static void end_job(struct engine *engine, const struct disk_wait *wait,
		    const struct disk_result *result, struct disk_finished *finished)
{
	finished->result = *result;
	if (wait->kind == DISK_READ && result->result >= 0)
		finished->copies[finished->copy_count++] =
			(struct log_copy){.data = result->data, .is_complete = true};
	if (wait->kind == DISK_OPEN && wait->purpose != DISK_FOR_OPEN)
		finished->result = (struct disk_result){.id = result->id,
							.result = reopened(engine, wait, result)};
}

/* False: the part goes on with its read. */
static bool end_part(struct engine *engine, struct disk_wait *wait,
		     const struct disk_result *result)
{
	size_t index = result->id - wait->id;
	struct disk_part *part = &wait->parts[index];
	int64_t outcome = part->is_opening
				  ? logareas_opened(engine, wait->instance, part->key, result)
				  : result->result;
	struct log_area *area = logareas_find(wait->instance, part->key);

	/* That leg was dropped meanwhile. */
	if (!area && wait->kind != DISK_READ)
		return true;
	if (outcome < 0) {
		wait->error = outcome;
		if (wait->kind != DISK_READ)
			logareas_write_failed(engine, wait->log->uuid, area);
	} else if (wait->kind == DISK_READ && part->is_opening) {
		submit_part(engine, wait, index, NULL);
		return false;
	} else if (wait->kind == DISK_READ) {
		memcpy(wait->buffer + index * wait->length_bytes, result->data, wait->length_bytes);
		part->has_data = true;
	}
	return true;
}

static void end_parts(struct disk_wait *wait, struct disk_finished *finished)
{
	int64_t result = wait->kind == DISK_OPEN ? -EAGAIN : (int64_t)wait->length_bytes;

	for (size_t i = 0; i < wait->part_count; i++) {
		const struct log_area *area = logareas_find(wait->instance, wait->parts[i].key);

		if (wait->parts[i].has_data)
			finished->copies[finished->copy_count++] =
				(struct log_copy){wait->buffer + i * wait->length_bytes,
						  wait->parts[i].key, area && area->is_complete};
	}
	if (wait->error && !finished->copy_count &&
	    !(wait->kind == DISK_WRITE && PLANTED(ANY_COPY)))
		result = wait->error;
	finished->result = (struct disk_result){.id = wait->id, .result = result};
	finished->buffer = wait->buffer;
	wait->buffer = NULL;
}

static bool has_job(const struct disk_wait *wait, uint64_t id)
{
	if (!wait->part_count)
		return id == wait->id;
	return id - wait->id < wait->part_count && !wait->parts[id - wait->id].has_ended;
}

static bool is_open_job(const struct disk_wait *wait, uint64_t id)
{
	return wait->part_count ? wait->parts[id - wait->id].is_opening : wait->kind == DISK_OPEN;
}

bool diskjob_finish(struct engine *engine, const struct disk_result *result,
		    struct disk_finished *finished)
{
	struct disk_wait **at = &engine->jobs;
	struct disk_wait *wait;
	bool is_wanted;

	while (*at && !has_job(*at, result->id))
		at = &(*at)->next;
	wait = *at;
	if (!wait)
		return false;
	is_wanted = wait->log;
	if (!is_wanted && is_open_job(wait, result->id))
		logareas_close_handle(engine, (int)result->result);
	if (wait->part_count) {
		if (is_wanted && !end_part(engine, wait, result))
			return false;
		wait->parts[result->id - wait->id].has_ended = true;
		if (--wait->parts_left > 0)
			return false;
	}
	*at = wait->next;
	*finished = (struct disk_finished){
		.log = wait->log, .instance = wait->instance, .purpose = wait->purpose};
	if (is_wanted && wait->purpose == DISK_FOR_OWN_SLOT)
		wait->log->disk->writes_slot = false;
	if (is_wanted && wait->part_count)
		end_parts(wait, finished);
	else if (is_wanted)
		end_job(engine, wait, result, finished);
	free(wait->buffer);
	free(wait);
	return is_wanted;
}

/* --- parts for legs that were dropped --- */

/* The entry comes behind that of the part's job, so it takes the second result with that id. */
static void leave_part(struct disk_wait *wait, size_t index)
{
	struct disk_wait *left = memory_new(1, sizeof(*left));

	*left = (struct disk_wait){.next = wait->next,
				   .id = wait->id + index,
				   .kind = wait->parts[index].is_opening ? DISK_OPEN : wait->kind,
				   .left_by = wait->instance};
	wait->next = left;
}

bool diskjob_leave_part(struct engine *engine, const struct instance *table,
			struct disk_result *result)
{
	for (struct disk_wait *wait = engine->jobs; wait; wait = wait->next) {
		for (size_t i = 0; wait->log && wait->instance == table && i < wait->part_count;
		     i++) {
			if (wait->parts[i].has_ended || logareas_find(table, wait->parts[i].key))
				continue;
			leave_part(wait, i);
			*result = (struct disk_result){.id = wait->id + i, .result = -ENXIO};
			return true;
		}
	}
	return false;
}

bool diskjob_has_left_parts(const struct engine *engine, const struct instance *table)
{
	for (const struct disk_wait *wait = engine->jobs; wait; wait = wait->next)
		if (wait->left_by == table)
			return true;
	return false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/logio/blockio.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/logio/blockio_internal.h"
#include "daemons/clogd/logio/buffers.h"
#include "daemons/clogd/process/descriptors.h"

struct blockio {
	struct blockio_settings settings;
	const struct blockio_engine *engine;
	void *engine_state;
	struct buffers *buffers;
	struct blockio_file **files; /* by handle; NULL: free */
	size_t file_count;
	size_t jobs;                    /* under way, of any kind */
	struct blockio_file *unsettled; /* those that are being opened or closed */
	bool have_old_writes_ended;
};

struct blockio *blockio_new(const struct blockio_settings *settings)
{
	struct blockio *blockio = memory_new(1, sizeof(*blockio));
	bool only_uring = settings->kind == BLOCKIO_URING;

	blockio->settings = *settings;
	if (settings->kind != BLOCKIO_THREADS) {
		blockio->engine = &blockio_uring;
		blockio->engine_state = blockio->engine->create(settings->workers);
	}
	if (!blockio->engine_state && !only_uring) {
		blockio->engine = &blockio_threads;
		blockio->engine_state = blockio->engine->create(settings->workers);
	}
	if (!blockio->engine_state) {
		free(blockio);
		return NULL;
	}
	blockio->buffers = buffers_new();
	return blockio;
}

bool blockio_has_old_writes(struct blockio *blockio)
{
	if (!blockio->have_old_writes_ended)
		blockio->have_old_writes_ended =
			!blockio_find_earlier_lock(blockio->settings.started_ms);
	return !blockio->have_old_writes_ended;
}

bool blockio_is_idle(const struct blockio *blockio)
{
	return blockio->jobs == 0;
}

void blockio_free(struct blockio *blockio)
{
	/* A thread or the kernel may still use what a job under way points to. */
	if (!blockio || !blockio_is_idle(blockio))
		return;
	for (size_t i = 0; i < blockio->file_count; i++) {
		if (!blockio->files[i])
			continue;
		close(blockio->files[i]->descriptor);
		free(blockio->files[i]);
	}
	free(blockio->files);
	blockio->engine->destroy(blockio->engine_state);
	buffers_free(blockio->buffers);
	free(blockio);
}

const char *blockio_engine(const struct blockio *blockio)
{
	return blockio->engine->name;
}

int blockio_descriptor(const struct blockio *blockio)
{
	return blockio->engine->descriptor(blockio->engine_state);
}

void blockio_dispatch(struct blockio *blockio)
{
	blockio->engine->dispatch(blockio->engine_state);
}

void blockio_start(struct blockio *blockio)
{
	blockio->engine->start(blockio->engine_state);
}

static struct blockio_job *new_job(struct blockio *blockio, const struct disk_job *request)
{
	struct blockio_job *job = memory_new(1, sizeof(*job));

	job->blockio = blockio;
	job->kind = request->kind;
	job->offset_bytes = request->offset_bytes;
	job->length_bytes = request->length_bytes;
	job->result.id = request->id;
	blockio->jobs++;
	return job;
}

static void free_job(struct blockio_job *job)
{
	if (job->buffer)
		buffers_put(job->blockio->buffers, job->buffer, job->length_bytes);
	free(job->device);
	free(job->label);
	disk_set_free(&job->set);
	job->blockio->jobs--;
	free(job);
}

/* --- open and close --- */

static void add_unsettled(struct blockio *blockio, struct blockio_file *file)
{
	file->next = blockio->unsettled;
	blockio->unsettled = file;
}

static void remove_unsettled(struct blockio *blockio, const struct blockio_file *file)
{
	struct blockio_file **at = &blockio->unsettled;

	while (*at != file)
		at = &(*at)->next;
	*at = file->next;
}

bool blockio_is_opening_or_closing(const struct blockio *blockio, const char *uuid)
{
	for (const struct blockio_file *file = blockio->unsettled; file; file = file->next)
		if (strcmp(file->uuid, uuid) == 0)
			return true;
	return false;
}

static int add_file(struct blockio *blockio, struct blockio_file *file, int descriptor)
{
	size_t handle = 0;

	file->descriptor = descriptor;
	while (handle < blockio->file_count && blockio->files[handle])
		handle++;
	if (handle == blockio->file_count) {
		blockio->file_count++;
		blockio->files = memory_resize(blockio->files,
					       blockio->file_count * sizeof(struct blockio_file *));
	}
	blockio->files[handle] = file;
	return (int)handle;
}

static void report_and_free(struct blockio_job *job)
{
	job->blockio->settings.done(job->blockio->settings.context, &job->result);
	free_job(job);
}

static void run_open(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;

	job->result.result = blockio_open(job, &job->blockio->settings);
}

static void done_open(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;
	struct blockio_file *file = job->file;

	job->file = NULL;
	remove_unsettled(job->blockio, file);
	if (job->result.result >= 0)
		job->result.result = add_file(job->blockio, file, (int)job->result.result);
	else
		free(file);
	report_and_free(job);
}

static void submit_open(struct blockio *blockio, const struct disk_job *request)
{
	struct blockio_job *job = new_job(blockio, request);

	job->length_bytes = 0;
	job->device = memory_string(request->device);
	if (request->set)
		disk_set_copy(&job->set, request->set);
	job->node = request->node;
	job->may_search = request->may_search;
	job->is_log_area = request->is_log_area;
	job->file = memory_new(1, sizeof(*job->file));
	ulog_uuid_copy(job->file->uuid, request->uuid);
	add_unsettled(blockio, job->file);
	job->work.run = run_open;
	job->work.done = done_open;
	workers_submit(blockio->settings.workers, &job->lane, &job->work);
}

/* Closing the last descriptor of a device waits for it: so in a thread. */
static void run_close(struct work *work)
{
	descriptors_close(((struct blockio_job *)work)->file->descriptor);
}

static void done_close(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;

	remove_unsettled(job->blockio, job->file);
	free(job->file);
	free_job(job);
}

static void close_file(struct blockio *blockio, struct blockio_file *file)
{
	static const struct disk_job nothing = {.kind = DISK_CLOSE};
	struct blockio_job *job = new_job(blockio, &nothing);

	job->file = file;
	job->work.run = run_close;
	job->work.done = done_close;
	workers_submit(blockio->settings.workers, &job->lane, &job->work);
}

static struct blockio_file *find_file(struct blockio *blockio, int handle)
{
	assert(handle >= 0 && (size_t)handle < blockio->file_count && blockio->files[handle]);
	return blockio->files[handle];
}

static void submit_close(struct blockio *blockio, int handle)
{
	struct blockio_file *file = find_file(blockio, handle);

	blockio->files[handle] = NULL;
	file->closing = true;
	add_unsettled(blockio, file);
	if (!file->in_flight)
		close_file(blockio, file);
}

/* --- read and write --- */

static void done_transfer(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;

	if (job->kind == DISK_READ)
		job->result.data = job->buffer;
	if (--job->file->in_flight == 0 && job->file->closing)
		close_file(job->blockio, job->file);
	report_and_free(job);
}

/* A leg's data follows its log area. What reaches beyond that has to fail, as it would at the end of a device. */
static uint64_t offset_on_device(const struct log_area_place *area, const struct disk_job *request)
{
	if (request->is_in_map)
		return area->size_bytes ? area->map_offset_bytes + request->offset_bytes
					: BLOCKIO_NOWHERE;
	if (area->size_bytes && request->offset_bytes + request->length_bytes > area->size_bytes)
		return BLOCKIO_NOWHERE;
	return area->offset_bytes + request->offset_bytes;
}

static void submit_transfer(struct blockio *blockio, const struct disk_job *request)
{
	struct blockio_job *job = new_job(blockio, request);

	assert(request->length_bytes > 0 && request->length_bytes <= DISK_JOB_BYTES_MAX);
	job->file = find_file(blockio, request->handle);
	job->file->in_flight++;
	job->offset_bytes = offset_on_device(&job->file->area, request);
	job->buffer = buffers_get(blockio->buffers, request->length_bytes);
	if (request->kind == DISK_WRITE)
		memcpy(job->buffer, request->data, request->length_bytes);
	job->work.done = done_transfer;
	blockio->engine->submit(blockio->engine_state, job);
}

void blockio_submit(struct blockio *blockio, const struct disk_job *job)
{
	switch (job->kind) {
	case DISK_OPEN:
		submit_open(blockio, job);
		break;
	case DISK_READ:
	case DISK_WRITE:
		submit_transfer(blockio, job);
		break;
	case DISK_CLOSE:
		submit_close(blockio, job->handle);
		break;
	}
}

/* --- labels --- */

static void done_label(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;
	struct blockio *blockio = job->blockio;
	struct blockio_file *file = job->file;

	job->label->uuid = file->uuid;
	job->label->bytes = job->result.result < 0 ? NULL : job->buffer;
	blockio->settings.label_read(blockio->settings.context, job->label);
	if (file->descriptor >= 0) {
		add_unsettled(blockio, file);
		close_file(blockio, file);
	} else {
		free(file);
	}
	free_job(job);
}

static void run_label_open(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;

	job->file->descriptor = blockio_open_label(job, &job->blockio->settings);
}

static void done_label_open(struct work *work)
{
	struct blockio_job *job = (struct blockio_job *)work;
	struct blockio *blockio = job->blockio;

	remove_unsettled(blockio, job->file);
	if (job->file->descriptor < 0) {
		job->result.result = job->file->descriptor;
		done_label(work);
		return;
	}
	job->buffer = buffers_get(blockio->buffers, job->length_bytes);
	job->work.done = done_label;
	blockio->engine->submit(blockio->engine_state, job);
}

void blockio_read_label(struct blockio *blockio, const struct label_read *read)
{
	struct blockio_job *job =
		new_job(blockio, &(struct disk_job){.kind = DISK_READ,
						    .offset_bytes = read->offset_bytes,
						    .length_bytes = read->length_bytes});

	job->label = memory_new(1, sizeof(*job->label));
	job->label->serial = read->serial;
	job->device = memory_string(read->disk);
	job->file = memory_new(1, sizeof(*job->file));
	ulog_uuid_copy(job->file->uuid, read->uuid);
	add_unsettled(blockio, job->file);
	job->work.run = run_label_open;
	job->work.done = done_label_open;
	workers_submit(blockio->settings.workers, &job->lane, &job->work);
}

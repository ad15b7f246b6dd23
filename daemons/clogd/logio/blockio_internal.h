/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between blockio.c, which owns handles, jobs and buffers, and the engines that move the data. */
#ifndef CLOGD_DAEMONS_BLOCKIO_INTERNAL_H
#define CLOGD_DAEMONS_BLOCKIO_INTERNAL_H

#include <errno.h>

#include "daemons/clogd/logio/blockio.h"
#include "daemons/clogd/logio/log_area.h"

/* An offset beyond the end of any device, and of the bytes that other programs lock. */
#define BLOCKIO_NOWHERE (UINT64_C(1) << 62)

struct blockio_file {
	struct blockio_file *next; /* while it is being opened or closed */
	char uuid[ULOG_UUID_SIZE];
	int descriptor;
	struct log_area_place area; /* all zero: the whole device */
	unsigned in_flight;         /* reads and writes */
	bool closing;               /* once nothing is in flight */
	struct lane lane;           /* the thread engine's, and the close's */
};

struct blockio_job {
	struct work work; /* first: the threads' view of a job */
	struct blockio *blockio;
	struct blockio_job *next; /* an engine's, while it holds the job */
	struct blockio_file *file;
	enum disk_job_kind kind;
	uint64_t offset_bytes;
	uint32_t length_bytes;
	uint32_t moved_bytes;
	uint8_t *buffer; /* aligned; `length_bytes` or more */
	struct disk_result result;
	struct lane lane; /* OPEN: its own */
	char *device;     /* OPEN: owned */
	struct disk_set
		set; /* OPEN: owned; all zero if the job has none. With the next three as in struct disk_job */
	uint32_t node;
	bool may_search;
	bool is_log_area;
	struct label_read_result *label; /* owned: of blockio_read_label(); else NULL */
};

struct blockio_engine {
	const char *name;
	/* NULL, with errno set, where the kernel has no such thing. */
	void *(*create)(struct workers *workers);
	void (*destroy)(void *engine);
	int (*descriptor)(void *engine);
	void (*dispatch)(void *engine);
	/* READ or WRITE. When the job is over, its work.done is called in the loop's thread, and frees it. */
	void (*submit)(void *engine, struct blockio_job *job);
	void (*start)(void *engine);
};

extern const struct blockio_engine blockio_uring;
extern const struct blockio_engine blockio_threads;

/*
 * Accounts for what one transfer returned: bytes or a negative errno. True when
 * the job is over, with its result set; false when it is to be continued at
 * offset_bytes + moved_bytes. An end of file is -EIO: a log device does not end.
 */
static inline bool blockio_job_advance(struct blockio_job *job, int64_t transferred)
{
	if (transferred == -EINTR || transferred == -EAGAIN)
		return false;
	if (transferred <= 0 || transferred > job->length_bytes - job->moved_bytes) {
		job->result.result = transferred < 0 ? transferred : -EIO;
		return true;
	}
	job->moved_bytes += (uint32_t)transferred;
	job->result.result = job->moved_bytes;
	return job->moved_bytes == job->length_bytes;
}

/* Opens the job's device and fills its result in. Blocks. Returns the descriptor or a negative errno. */
int blockio_open(struct blockio_job *job, const struct blockio_settings *settings);
/* Opens the disk below the labelled leg `job->device` for reading, and finds its links. Blocks. Returns the descriptor or a negative errno. */
int blockio_open_label(const struct blockio_job *job, const struct blockio_settings *settings);
/* Whether a daemon that started before then still has a log device open. True also if that cannot be told. */
bool blockio_find_earlier_lock(uint64_t started_ms);

#endif

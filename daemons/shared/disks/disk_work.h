/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does I/O to several disks at once, within a time limit even if they hang. I/O that hangs cannot be interrupted, so it is done
 * by worker processes. One that is too late is killed, and stays behind until its I/O ends (probe_limit.h). The others are used
 * again, and end with the caller. They have none of its files open, but see disk_work_share(). Not thread safe.
 */
#ifndef CLOGD_DAEMONS_DISK_WORK_H
#define CLOGD_DAEMONS_DISK_WORK_H

#include <stddef.h>

/* With more disks that hang, the rest waits until the time limit of the first ones. */
#define DISK_WORKERS_MAX 256

struct disk_work {
	/*
	 * In a worker, which may have been started long before: of the caller's memory it may read only constants. `result` is all
	 * zero. Descriptors that it leaves open are closed. Returns 0 or a negative errno.
	 */
	int (*run)(const char *disk, const void *request, void *result);
	size_t request_size, result_size;
	unsigned int timeout_ms; /* for each task, from its start */
};

struct disk_task {
	const char *disk; /* a path, or MAJOR:MINOR */
	const void *request;
	void *result; /* all zero after an error */
	int error;    /* -ETIMEDOUT: the disk does not answer */
};

void disk_work_run(const struct disk_work *work, struct disk_task *tasks, size_t count);
/* Returns the error of that task. */
int disk_work_run_one(const struct disk_work *work, const char *disk, const void *request,
		      void *result);
/* Ends the workers now. The next task starts another. */
void disk_work_finish(void);
/*
 * Ends the workers too. Those that start from now on keep a copy of the descriptor, so that a lock on it lasts until their I/O
 * has ended. -1: none. The descriptor is borrowed until the next call.
 */
void disk_work_share(int descriptor);

/* For `run`: zeros that are aligned for direct I/O, and last until it returns. A task can have 4 MiB in all. */
void *disk_work_memory(size_t size);

#endif

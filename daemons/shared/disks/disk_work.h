/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does I/O to several disks at once, within a time limit even if they hang. A read that hangs cannot be interrupted, so each
 * disk gets a child process. One that is too late is killed, and stays behind until its I/O ends. It has none of the caller's
 * files open.
 */
#ifndef CLOGD_DAEMONS_DISK_WORK_H
#define CLOGD_DAEMONS_DISK_WORK_H

#include <stddef.h>

struct disk_work {
	/* In the child, for the disk with that index. `result` is all zero. Returns 0 or a negative errno. */
	int (*run)(const void *context, size_t index, void *result);
	const void *context;
	size_t result_size;
	/* Lock files there, if it exists, keep a disk that hangs from collecting processes. */
	const char *lock_directory;
	unsigned int timeout_ms;
};

/*
 * `disks`: paths or MAJOR:MINOR. Gives each disk a result and an error; with an error the result is all zero. -ETIMEDOUT: the
 * disk does not answer.
 */
void disk_work_run(const struct disk_work *work, const char *const *disks, size_t count,
		   void *results, int *errors);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_work.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_scan.h"

#define CHILDREN_MAX 32 /* at a time */

struct child {
	pid_t pid;
	int answer; /* a pipe, or a negative errno */
	uint64_t end_ms;
};

/* The lock lasts until the process ends. */
static void wait_for_turn(const char *disk, const char *directory)
{
	char number[DISK_NUMBER_SIZE];
	char name[PATH_MAX];
	int lock;

	(void)disk_scan_resolve(disk, number);
	(void)snprintf(name, sizeof(name), "%s/%s.probe", directory, *number ? number : "0:0");
	lock = open(name, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (lock >= 0)
		(void)flock(lock, LOCK_EX);
}

/* Answers with the error and then the result. */
static _Noreturn void run_child(const struct disk_work *work, const char *disk, size_t index,
				int answer)
{
	void *result = memory_new(1, work->result_size + 1);
	int error;

	/* A shell waits until all have closed the command's output, and may have passed on a lock. */
	if (dup2(answer, 0) < 0)
		_exit(EXIT_FAILURE);
	closefrom(1);
	wait_for_turn(disk, work->lock_directory);
	error = work->run(work->context, index, result);
	/* The last close of a disk may hang as well. */
	closefrom(1);
	(void)!write(0, &error, sizeof(error));
	(void)!write(0, result, work->result_size);
	_exit(EXIT_SUCCESS);
}

static struct child start_child(const struct disk_work *work, const char *disk, size_t index)
{
	struct child child = {.end_ms = clock_now_ms() + work->timeout_ms};
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return (struct child){.answer = -errno};
	child.pid = fork();
	if (child.pid == 0)
		run_child(work, disk, index, ends[1]);
	child.answer = child.pid < 0 ? -errno : ends[0];
	if (child.pid < 0)
		close(ends[0]);
	close(ends[1]);
	return child;
}

static bool receive(const struct child *child, void *bytes, size_t size)
{
	struct pollfd answer = {.fd = child->answer, .events = POLLIN};

	for (size_t done = 0; done < size;) {
		uint64_t now_ms = clock_now_ms();
		ssize_t length = 0;

		if (poll(&answer, 1, now_ms < child->end_ms ? (int)(child->end_ms - now_ms) : 0) ==
		    1)
			length = read(child->answer, (char *)bytes + done, size - done);
		if (length <= 0)
			return false;
		done += (size_t)length;
	}
	return true;
}

static int end_child(const struct child *child, void *result, size_t size)
{
	int error = child->answer;

	if (child->answer >= 0) {
		if (receive(child, &error, sizeof(error)) && receive(child, result, size)) {
			(void)waitpid(child->pid, NULL, 0);
		} else {
			(void)kill(child->pid, SIGKILL);
			error = -ETIMEDOUT;
		}
		close(child->answer);
	}
	if (error && result)
		memset(result, 0, size);
	return error;
}

void disk_work_run(const struct disk_work *work, const char *const *disks, size_t count,
		   void *results, int *errors)
{
	struct child children[CHILDREN_MAX];
	size_t started = 0;

	for (size_t i = 0; i < count; i++) {
		for (; started < count && started < i + CHILDREN_MAX; started++)
			children[started % CHILDREN_MAX] =
				start_child(work, disks[started], started);
		errors[i] = end_child(&children[i % CHILDREN_MAX],
				      results ? (char *)results + i * work->result_size : NULL,
				      work->result_size);
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A worker is a fork of the caller, so the address of a function means the same to both. Each has a socket, with one packet for a
 * task and one for its answer.
 */
#include "daemons/shared/disks/disk_work.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/probe_limit.h"
#include "daemons/shared/process_title.h"

#define WORKER_NAME   "clogd-disk" /* in lists of processes */
#define MEMORY_BYTES  ((size_t)4 << 20)
#define ALIGNMENT     4096
#define REQUEST_BYTES (32 * 1024)

/*
 * Starting a worker costs more than most tasks, so few run side by side at first. Whenever none has answered for STALL_MS, twice as
 * many may.
 */
#define FIRST_WIDTH_MIN  2
#define FIRST_WIDTH_MAX  32
#define TASKS_PER_WORKER 8
#define STALL_MS         50

struct order {
	struct disk_work work;
	char disk[PATH_MAX];
};

static int shared = -1;

/* --- a worker --- */

/* A worker has its socket as standard input, and the shared descriptor as standard output. */
static void close_others(void)
{
	closefrom(shared < 0 ? STDOUT_FILENO : STDOUT_FILENO + 1);
}

static struct {
	uint8_t *bytes;
	size_t used;
} memory;

void *disk_work_memory(size_t size)
{
	uint8_t *bytes = memory.bytes + memory.used;

	memory.used += (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
	assert(memory.bytes && memory.used <= MEMORY_BYTES);
	return memset(bytes, 0, size);
}

static void show(const char *disk)
{
	char title[sizeof(WORKER_NAME) + PATH_MAX];

	(void)snprintf(title, sizeof(title), WORKER_NAME " %s", disk);
	process_title_set(title, strlen(title) + 1);
}

/* False: the caller has ended. */
static bool do_task(struct order *order, void *request)
{
	struct iovec parts[] = {{order, sizeof(*order)}, {request, REQUEST_BYTES}};
	const struct msghdr answer = {.msg_iov = parts, .msg_iovlen = 2};
	void *result;
	int error;

	if (TEMP_FAILURE_RETRY(readv(STDIN_FILENO, parts, 2)) <= 0)
		return false;
	show(order->disk);
	result = disk_work_memory(order->work.result_size);
	probe_limit_enter(order->disk);
	error = order->work.run(order->disk, request, result);
	/* The last close of a disk may hang as well. */
	close_others();
	show("");
	parts[0] = (struct iovec){&error, sizeof(error)};
	parts[1] = (struct iovec){result, order->work.result_size};
	return sendmsg(STDIN_FILENO, &answer, MSG_NOSIGNAL) > 0;
}

static _Noreturn void be_worker(int socket)
{
	struct order order;
	void *request;
	size_t kept;

	show("");
	/* A shell waits until all have closed the command's output, and may have passed on a lock. */
	if (dup2(socket, STDIN_FILENO) < 0 || (shared >= 0 && dup2(shared, STDOUT_FILENO) < 0))
		_exit(EXIT_FAILURE);
	close_others();
	/* The rest of a task must not be written long after its command was killed. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	memory.bytes = mmap(NULL, MEMORY_BYTES, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (memory.bytes == MAP_FAILED)
		memory_exhausted();
	request = disk_work_memory(REQUEST_BYTES);
	kept = memory.used;
	while (do_task(&order, request))
		memory.used = kept;
	_exit(EXIT_SUCCESS);
}

/* --- the caller --- */

struct worker {
	pid_t pid;
	int socket;
	struct disk_task *task;
	uint64_t end_ms;
};

/* The busy workers come first. */
static struct {
	struct worker workers[DISK_WORKERS_MAX];
	size_t count, busy;
} pool;

static int start_worker(void)
{
	int ends[2];
	pid_t pid;
	int error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return -errno;
	pid = fork();
	if (pid == 0)
		be_worker(ends[1]);
	error = pid < 0 ? -errno : 0;
	close(ends[1]);
	if (error)
		close(ends[0]);
	else
		pool.workers[pool.count++] = (struct worker){.pid = pid, .socket = ends[0]};
	return error;
}

/* Of one that is not busy. Returns its process ID. */
static pid_t kill_worker(struct worker *worker)
{
	pid_t pid = worker->pid;

	(void)kill(pid, SIGKILL);
	close(worker->socket);
	*worker = pool.workers[--pool.count];
	return pid;
}

static int start_task(const struct disk_work *work, struct disk_task *task)
{
	struct order order = {.work = *work};
	struct iovec parts[] = {{&order, sizeof(order)},
				{(void *)(uintptr_t)task->request, work->request_size}};
	const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
	struct worker *worker = &pool.workers[pool.busy];

	if (snprintf(order.disk, sizeof(order.disk), "%s", task->disk) >= (int)sizeof(order.disk))
		return -ENAMETOOLONG;
	for (;;) {
		bool is_new = pool.busy == pool.count;
		int error = is_new ? start_worker() : 0;

		if (error)
			return error;
		if (sendmsg(worker->socket, &message, MSG_NOSIGNAL) > 0)
			break;
		/* That an idle worker was killed says nothing about the disk. */
		error = -errno;
		(void)waitpid(kill_worker(worker), NULL, 0);
		if (is_new)
			return error;
	}
	worker->task = task;
	worker->end_ms = clock_now_ms() + work->timeout_ms;
	pool.busy++;
	return 0;
}

static void end_task(const struct disk_work *work, struct worker *worker, bool is_readable)
{
	const struct worker ended = *worker;
	struct disk_task *task = ended.task;
	const struct iovec parts[] = {{&task->error, sizeof(task->error)},
				      {task->result, work->result_size}};

	*worker = pool.workers[--pool.busy];
	pool.workers[pool.busy] = ended;
	if (is_readable && readv(ended.socket, parts, 2) > 0)
		return;
	task->error = -ETIMEDOUT;
	probe_limit_abandon(task->disk);
	(void)kill_worker(&pool.workers[pool.busy]);
}

/* Waits until a task has ended, but not beyond that time. Returns whether one has. */
static bool await_tasks(const struct disk_work *work, uint64_t until_ms)
{
	struct pollfd answers[DISK_WORKERS_MAX];
	size_t count = pool.busy;
	uint64_t now_ms = clock_now_ms();

	for (size_t i = 0; i < count; i++) {
		answers[i] = (struct pollfd){.fd = pool.workers[i].socket, .events = POLLIN};
		if (pool.workers[i].end_ms < until_ms)
			until_ms = pool.workers[i].end_ms;
	}
	if (poll(answers, count, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) < 0 &&
	    errno == EINTR)
		return false;
	now_ms = clock_now_ms();
	for (size_t i = count; i-- > 0;)
		if (answers[i].revents || now_ms >= pool.workers[i].end_ms)
			end_task(work, &pool.workers[i], answers[i].revents);
	return pool.busy < count;
}

static size_t at_most(size_t value, size_t limit)
{
	return value < limit ? value : limit;
}

void disk_work_run(const struct disk_work *work, struct disk_task *tasks, size_t count)
{
	size_t width = at_most(FIRST_WIDTH_MIN + count / TASKS_PER_WORKER, FIRST_WIDTH_MAX);

	assert(work->request_size <= REQUEST_BYTES);
	for (size_t next = 0; next < count || pool.busy;) {
		for (; next < count && (pool.busy < width || pool.busy < pool.count); next++)
			tasks[next].error = start_task(work, &tasks[next]);
		if (pool.busy &&
		    !await_tasks(work, next < count ? clock_now_ms() + STALL_MS : UINT64_MAX))
			width = at_most(2 * width, DISK_WORKERS_MAX);
	}
	for (size_t i = 0; i < count; i++)
		if (tasks[i].error && work->result_size)
			memset(tasks[i].result, 0, work->result_size);
}

int disk_work_run_one(const struct disk_work *work, const char *disk, const void *request,
		      void *result)
{
	struct disk_task task = {.disk = disk, .request = request, .result = result};

	disk_work_run(work, &task, 1);
	return task.error;
}

void disk_work_finish(void)
{
	while (pool.count)
		(void)waitpid(kill_worker(pool.workers), NULL, 0);
}

void disk_work_share(int descriptor)
{
	disk_work_finish();
	shared = descriptor;
}

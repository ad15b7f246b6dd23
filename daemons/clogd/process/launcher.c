/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of the launcher. */
#include "daemons/clogd/process/launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "daemons/clogd/process/launcher_internal.h"

#define LAUNCHER_NICENESS (-20) /* the most urgent request waits for it */
#define TRIES             4 /* one may be lost with a launcher, one reach it as it dies, and one find it dead */
#define WATCH_MS          1000

static struct {
	pid_t pid; /* 0: there is none */
	int requests;
	struct launcher_request request; /* too large for the stack of a thread */
} launcher;
static pthread_mutex_t launcher_lock = PTHREAD_MUTEX_INITIALIZER;

static int start_launcher(void)
{
	pid_t pid = 0;
	int requests = spawn_self(LAUNCHER_NAME, LAUNCHER_OPTION, &pid);

	if (requests < 0)
		return requests;
	(void)setpriority(PRIO_PROCESS, (id_t)pid, LAUNCHER_NICENESS);
	launcher.pid = pid;
	launcher.requests = requests;
	return 0;
}

static void reap_launcher(void)
{
	close(launcher.requests);
	(void)TEMP_FAILURE_RETRY(waitpid(launcher.pid, NULL, 0));
	launcher.pid = 0;
}

/* -ECHILD: the launcher has died, and the next call starts another. */
static int send_request(const void *request, size_t size, int niceness, int answer)
{
	int error = 0;

	(void)pthread_mutex_lock(&launcher_lock);
	launcher.request.answer = answer;
	launcher.request.packet.niceness = niceness;
	launcher.request.length = size;
	memcpy(launcher.request.packet.bytes, request, size);
	/* A daemon that was started without a standard error has a file of its own there, with close-on-exec. */
	launcher.request.errors = fcntl(STDERR_FILENO, F_GETFD) == 0 ? STDERR_FILENO : -1;
	if (!launcher.pid)
		error = start_launcher();
	if (!error)
		error = launcher_send(launcher.requests, &launcher.request);
	if (error == -EPIPE || error == -ECONNRESET) {
		reap_launcher();
		error = -ECHILD;
	}
	(void)pthread_mutex_unlock(&launcher_lock);
	return error;
}

/* Returns the pipe for the answer, once a helper has begun. -ECHILD: the request was lost before that. */
static int begin_request(const void *request, size_t size, int niceness, int *helper)
{
	int ends[2];
	int result;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	result = send_request(request, size, niceness, ends[1]);
	close(ends[1]);
	if (!result && TEMP_FAILURE_RETRY(read(ends[0], &result, sizeof(result))) != sizeof(result))
		result = -ECHILD;
	if (result < 0) {
		close(ends[0]);
		return result;
	}
	*helper = result;
	return ends[0];
}

/* Setting a title costs the helper no system call, and does not wake the daemon. */
static void watch_helper(int input, int helper, struct launcher_watch watch)
{
	struct pollfd answer = {.fd = input, .events = POLLIN};

	while (watch.note && poll(&answer, 1, WATCH_MS) == 0) {
		char title[SPAWN_TITLE_BYTES] = "";
		char path[32];
		int descriptor;

		(void)snprintf(path, sizeof(path), "/proc/%d/cmdline", helper);
		descriptor = open(path, O_RDONLY | O_CLOEXEC);
		if (descriptor < 0)
			continue;
		(void)!read(descriptor, title, sizeof(title) - 2);
		close(descriptor);
		watch.note(watch.context, title + strlen(title) + 1);
	}
}

static int read_answer(int input, struct bytes_buffer *answer)
{
	struct launcher_result result;
	char bytes[4096];

	if (TEMP_FAILURE_RETRY(read(input, &result, sizeof(result))) != sizeof(result))
		return -EINTR;
	for (size_t left = result.size; left;) {
		ssize_t length = TEMP_FAILURE_RETRY(read(input, bytes, sizeof(bytes)));

		if (length <= 0)
			return -EINTR;
		bytes_put_raw(answer, bytes, (size_t)length);
		left -= (size_t)length;
	}
	return result.result;
}

int launcher_run(const void *request, size_t size, int niceness, struct bytes_buffer *answer,
		 struct launcher_watch watch)
{
	int input = -ECHILD;
	int helper = 0;
	int result;

	if (size > LAUNCHER_REQUEST_BYTES)
		return -E2BIG;
	for (int i = 0; i < TRIES && input == -ECHILD; i++)
		input = begin_request(request, size, niceness, &helper);
	if (input < 0)
		return input;
	watch_helper(input, helper, watch);
	result = read_answer(input, answer);
	close(input);
	return result;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side of the launcher. */
#include "daemons/clogd/process/launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "daemons/clogd/process/descriptors.h"
#include "daemons/clogd/process/launcher_internal.h"

#define PROGRAM           "/proc/self/exe"
#define LAUNCHER_NICENESS (-20) /* the most urgent request waits for it */
#define TITLE_BYTES       256
#define TRIES             4 /* one may be lost with a launcher, one reach it as it dies, and one find it dead */

static struct {
	pid_t pid; /* 0: there is none */
	int requests;
	struct launcher_request request; /* too large for the stack of a thread */
} launcher;
static pthread_mutex_t launcher_lock = PTHREAD_MUTEX_INITIALIZER;

/* The launcher lives as long as the daemon, so it must not hold the terminal or pipe that the daemon was started with. */
static int list_descriptors(posix_spawn_file_actions_t *actions, int requests)
{
	int error = posix_spawn_file_actions_adddup2(actions, requests, LAUNCHER_FILENO);

	for (int descriptor = STDIN_FILENO; !error && descriptor <= STDERR_FILENO; descriptor++)
		error = posix_spawn_file_actions_addopen(actions, descriptor, "/dev/null", O_RDWR,
							 0);
	/* Close-on-exec would close them only after posix_spawn() has returned. */
	return error ? error
		     : posix_spawn_file_actions_addclosefrom_np(actions, LAUNCHER_FILENO + 1);
}

/* In a group of its own, so that a signal to ours does not reach it. Threads block signals; it must not inherit that. */
static int spawn(const posix_spawn_file_actions_t *actions, pid_t *pid)
{
	char room_for_title[TITLE_BYTES] = "";
	char *arguments[] = {LAUNCHER_NAME, LAUNCHER_OPTION, room_for_title, NULL};
	posix_spawnattr_t attributes;
	sigset_t none;
	int error = posix_spawnattr_init(&attributes);

	if (error)
		return error;
	memset(room_for_title, ' ', sizeof(room_for_title) - 1);
	sigemptyset(&none);
	(void)posix_spawnattr_setsigmask(&attributes, &none);
	(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	descriptors_lend();
	error = posix_spawn(pid, PROGRAM, actions, &attributes, arguments, environ);
	descriptors_returned();
	(void)posix_spawnattr_destroy(&attributes);
	return error;
}

static int spawn_with(int requests, pid_t *pid)
{
	posix_spawn_file_actions_t actions;
	int error = posix_spawn_file_actions_init(&actions);

	if (error)
		return -error;
	error = list_descriptors(&actions, requests);
	if (!error)
		error = spawn(&actions, pid);
	(void)posix_spawn_file_actions_destroy(&actions);
	return -error;
}

static int start_launcher(void)
{
	int ends[2];
	pid_t pid = 0;
	int error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return -errno;
	error = spawn_with(ends[1], &pid);
	close(ends[1]);
	if (error) {
		close(ends[0]);
		return error;
	}
	(void)setpriority(PRIO_PROCESS, (id_t)pid, LAUNCHER_NICENESS);
	launcher.pid = pid;
	launcher.requests = ends[0];
	return 0;
}

static void reap_launcher(void)
{
	close(launcher.requests);
	(void)TEMP_FAILURE_RETRY(waitpid(launcher.pid, NULL, 0));
	launcher.pid = 0;
}

static int fill_request(const char *const *arguments, struct launcher_request *request)
{
	request->length = 0;
	for (size_t i = 0; arguments[i]; i++) {
		size_t size = strlen(arguments[i]) + 1;

		if (i == LAUNCHER_ARGUMENTS_MAX ||
		    request->length + size > LAUNCHER_ARGUMENTS_BYTES)
			return -E2BIG;
		memcpy(request->packet.arguments + request->length, arguments[i], size);
		request->length += size;
	}
	/* A daemon that was started without a standard error has a file of its own there, with close-on-exec. */
	request->errors = fcntl(STDERR_FILENO, F_GETFD) == 0 ? STDERR_FILENO : -1;
	return 0;
}

/* -ECHILD: the launcher has died, and the next call starts another. */
static int send_request(const char *const *arguments, int niceness, int answer)
{
	int error;

	(void)pthread_mutex_lock(&launcher_lock);
	launcher.request.answer = answer;
	launcher.request.packet.niceness = niceness;
	error = fill_request(arguments, &launcher.request);
	if (!error && !launcher.pid)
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
static int begin_request(const char *const *arguments, int niceness)
{
	int ends[2];
	int error;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	error = send_request(arguments, niceness, ends[1]);
	close(ends[1]);
	if (!error && TEMP_FAILURE_RETRY(read(ends[0], &error, sizeof(error))) != sizeof(error))
		error = -ECHILD;
	if (error)
		close(ends[0]);
	return error ? error : ends[0];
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

int launcher_run(const char *const *arguments, int niceness, struct bytes_buffer *answer)
{
	int input = -ECHILD;
	int result;

	for (int i = 0; i < TRIES && input == -ECHILD; i++)
		input = begin_request(arguments, niceness);
	if (input < 0)
		return input;
	result = read_answer(input, answer);
	close(input);
	return result;
}

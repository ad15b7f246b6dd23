/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The launcher and its helpers. A helper tells the launcher with one byte that it is idle, and ends when its socket is closed. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "common/memory.h"
#include "daemons/clogd/process/launcher_internal.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/process_title.h"

#define IDLE_NAME    "clogd-idle" /* in lists of processes */
#define IDLE_MS      3000
#define REQUESTS_MAX 1000 /* of one helper, which limits what its libraries can leak */

/* --- a helper --- */

static void write_all(int descriptor, const void *bytes, size_t size)
{
	for (size_t done = 0; done < size;) {
		ssize_t length = TEMP_FAILURE_RETRY(
			write(descriptor, (const char *)bytes + done, size - done));

		if (length <= 0)
			return;
		done += (size_t)length;
	}
}

static int run_request(struct launcher_request *request, launcher_function *run,
		       struct bytes_buffer *answer)
{
	int result;

	if (request->errors >= 0) {
		(void)dup2(request->errors, STDERR_FILENO);
		close(request->errors);
	}
	result = run(request->packet.bytes, request->length, answer);
	(void)alarm(0);
	/* Standard input is /dev/null. The daemon's standard error may be a pipe, for whose end somebody waits. */
	(void)dup2(STDIN_FILENO, STDERR_FILENO);
	process_title_set(IDLE_NAME, sizeof(IDLE_NAME));
	return result;
}

/* A signal that a request has blocked takes effect now. */
static void reset_process(void)
{
	sigset_t none;

	sigemptyset(&none);
	(void)signal(SIGALRM, SIG_DFL);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	while (waitpid(-1, NULL, WNOHANG) > 0)
		continue;
}

/* Not exit(): the destructors of the libraries touch so many pages that they take longer than most requests. */
static _Noreturn void be_helper(int socket, struct launcher_request *request,
				launcher_function *run)
{
	struct bytes_buffer answer = {0};
	const int pid = getpid();

	if (dup3(socket, LAUNCHER_FILENO, O_CLOEXEC) < 0)
		_exit(EXIT_FAILURE);
	closefrom(LAUNCHER_FILENO + 1);
	(void)signal(SIGCHLD, SIG_DFL);
	for (int left = REQUESTS_MAX; left-- > 0 && launcher_receive(request);) {
		struct launcher_result result = {0};

		write_all(request->answer, &pid, sizeof(pid));
		bytes_reset(&answer);
		result.result = run_request(request, run, &answer);
		result.size = answer.size;
		/* After its first call has failed, libdevmapper refuses all others in this process, as if it lacked memory. */
		if (result.result == -ENOMEM)
			left = 0;
		/* Before the answer, so that the request which follows from it finds this helper. */
		if (left)
			(void)send(LAUNCHER_FILENO, "", 1, MSG_NOSIGNAL);
		write_all(request->answer, &result, sizeof(result));
		write_all(request->answer, answer.data, answer.size);
		close(request->answer);
		reset_process();
	}
	_exit(EXIT_SUCCESS);
}

/* --- the launcher --- */

struct helper {
	pid_t pid;
	uint64_t idle_ms; /* since when; 0: it is busy */
};

struct launcher {
	launcher_function *run;
	struct launcher_request request;
	/* Both begin with an entry for the daemon. */
	struct pollfd *sockets;
	struct helper *helpers;
	size_t count;
};

static void add(struct launcher *launcher, int socket, pid_t pid)
{
	size_t index = launcher->count++;

	launcher->sockets =
		memory_resize(launcher->sockets, launcher->count * sizeof(struct pollfd));
	launcher->helpers =
		memory_resize(launcher->helpers, launcher->count * sizeof(struct helper));
	launcher->sockets[index] = (struct pollfd){.fd = socket, .events = POLLIN};
	launcher->helpers[index] = (struct helper){.pid = pid};
}

static void drop(struct launcher *launcher, size_t index)
{
	close(launcher->sockets[index].fd);
	launcher->sockets[index] = launcher->sockets[--launcher->count];
	launcher->helpers[index] = launcher->helpers[launcher->count];
}

static int start_helper(struct launcher *launcher)
{
	int ends[2];
	pid_t pid;
	int error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return -errno;
	pid = fork();
	if (pid == 0)
		be_helper(ends[1], &launcher->request, launcher->run);
	error = pid < 0 ? -errno : 0;
	close(ends[1]);
	if (error) {
		close(ends[0]);
		return error;
	}
	(void)setpgid(pid, pid);
	add(launcher, ends[0], pid);
	return 0;
}

/* The one that was used last, so that the others can end. 0: there is none. */
static size_t find_idle(const struct launcher *launcher)
{
	size_t found = 0;

	for (size_t i = 1; i < launcher->count; i++)
		if (launcher->helpers[i].idle_ms > launcher->helpers[found].idle_ms)
			found = i;
	return found;
}

/* The helper's own children get the request's priority too. */
static int pass_request(struct launcher *launcher)
{
	for (;;) {
		size_t idle = find_idle(launcher);
		size_t index = idle ? idle : launcher->count;
		int error = idle ? 0 : start_helper(launcher);

		if (error)
			return error;
		launcher->helpers[index].idle_ms = 0;
		(void)setpriority(PRIO_PGRP, (id_t)launcher->helpers[index].pid,
				  launcher->request.packet.niceness);
		error = launcher_send(launcher->sockets[index].fd, &launcher->request);
		if (error)
			drop(launcher, index);
		if (!error || !idle)
			return error;
	}
}

/* False: the daemon has ended. */
static bool take_request(struct launcher *launcher)
{
	struct launcher_request *request = &launcher->request;
	int error;

	if (!launcher_receive(request))
		return false;
	error = pass_request(launcher);
	if (error)
		write_all(request->answer, &error, sizeof(error));
	close(request->answer);
	if (request->errors >= 0)
		close(request->errors);
	return true;
}

static void follow_helpers(struct launcher *launcher)
{
	uint64_t now_ms = clock_now_ms();

	for (size_t i = launcher->count; i-- > 1;) {
		struct helper *helper = &launcher->helpers[i];
		bool has_news = launcher->sockets[i].revents;

		if (has_news && read(launcher->sockets[i].fd, &(char){0}, 1) == 1)
			helper->idle_ms = now_ms;
		else if (has_news || (helper->idle_ms && now_ms >= helper->idle_ms + IDLE_MS))
			drop(launcher, i);
	}
}

int launcher_main(int argc, char **argv, launcher_function *run)
{
	static struct launcher launcher;

	launcher.run = run;
	process_title_init(argc, argv);
	process_title_set(LAUNCHER_NAME, sizeof(LAUNCHER_NAME));
	/* Nobody needs an exit status, and a helper must go on when the daemon has died. */
	(void)signal(SIGCHLD, SIG_IGN);
	(void)signal(SIGPIPE, SIG_IGN);
	add(&launcher, LAUNCHER_FILENO, 0);
	for (;;) {
		if (poll(launcher.sockets, launcher.count, find_idle(&launcher) ? IDLE_MS : -1) < 0)
			continue;
		follow_helpers(&launcher);
		if (launcher.sockets[0].revents && !take_request(&launcher))
			return EXIT_SUCCESS;
	}
}

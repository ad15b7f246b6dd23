/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A request is one packet: the niceness, and the arguments with a null byte after each. It carries the child's standard output
 * and, if the daemon has one, its standard error. The first bytes on that output are the child's process ID or a negative
 * errno. The child writes them before it does anything else, so a request that ends without them can be repeated.
 */
#include "daemons/clogd/process/launcher.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogd/process/descriptors.h"

#define PROGRAM           "/proc/self/exe"
#define LAUNCHER_NAME     "clogd-launcher" /* in lists of processes */
#define LAUNCHER_NICENESS (-20)            /* the most urgent child waits for it */
#define REQUESTS_FILENO   (STDERR_FILENO + 1)
#define TITLE_BYTES       256
#define TRIES             4 /* one may be lost with a launcher, one reach it as it dies, and one find it dead */

struct request {
	int niceness;
	char arguments[LAUNCHER_ARGUMENTS_BYTES];
};

#define OUTPUTS 2 /* standard output and standard error */

union control {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(OUTPUTS * sizeof(int))];
};

/* --- the launcher --- */

/* The memory of its own arguments, which lists of processes show. */
struct title {
	char *text;
	size_t size;
};

static void set_title(struct title title, const char *arguments, size_t length)
{
	memset(title.text, 0, title.size);
	memcpy(title.text, arguments, length < title.size ? length : title.size - 1);
}

/* Returns the length of the arguments, or 0 when the daemon has ended. An output that was not sent is -1. */
static size_t receive(struct request *request, int outputs[OUTPUTS])
{
	union control control;
	struct msghdr message = {.msg_iov = &(struct iovec){request, sizeof(*request)},
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	ssize_t length = TEMP_FAILURE_RETRY(recvmsg(REQUESTS_FILENO, &message, 0));

	if (length <= (ssize_t)offsetof(struct request, arguments) || !CMSG_FIRSTHDR(&message))
		return 0;
	outputs[1] = -1;
	memcpy(outputs, CMSG_DATA(&control.header), control.header.cmsg_len - CMSG_LEN(0));
	return (size_t)length - offsetof(struct request, arguments);
}

/* As fork(), but the new process is a child of the caller's parent. The C library has no such call without a new stack. */
static pid_t fork_sibling(void)
{
#ifdef __s390__
	return (pid_t)syscall(SYS_clone, 0L, (long)(CLONE_PARENT | SIGCHLD), 0L, 0L, 0L);
#else
	return (pid_t)syscall(SYS_clone, (long)(CLONE_PARENT | SIGCHLD), 0L, 0L, 0L, 0L);
#endif
}

static bool report(int output, pid_t pid_or_error)
{
	return write(output, &pid_or_error, sizeof(pid_or_error)) == sizeof(pid_or_error);
}

static int be_child(struct request *request, size_t length, const int outputs[OUTPUTS],
		    int (*run)(int argc, char **argv))
{
	char *argv[LAUNCHER_ARGUMENTS_MAX + 1] = {0};
	int argc = 0;

	if (!report(outputs[0], getpid()))
		return EPIPE;
	(void)setpgid(0, 0);
	(void)setpriority(PRIO_PROCESS, 0, request->niceness);
	if (dup2(outputs[0], STDOUT_FILENO) < 0 ||
	    (outputs[1] >= 0 && dup2(outputs[1], STDERR_FILENO) < 0))
		return errno;
	closefrom(STDERR_FILENO + 1);
	for (size_t at = 0; at < length; at += strlen(request->arguments + at) + 1)
		argv[argc++] = request->arguments + at;
	return run(argc, argv);
}

int launcher_main(int argc, char **argv, int (*run)(int argc, char **argv))
{
	static struct request request;
	struct title title = {argv[0], (size_t)(strchr(argv[argc - 1], '\0') + 1 - argv[0])};
	int outputs[OUTPUTS];
	size_t length;

	set_title(title, LAUNCHER_NAME, sizeof(LAUNCHER_NAME));
	while ((length = receive(&request, outputs))) {
		pid_t pid = fork_sibling();

		if (pid == 0) {
			set_title(title, request.arguments, length);
			return be_child(&request, length, outputs, run);
		}
		if (pid < 0)
			(void)report(outputs[0], -errno);
		for (size_t i = 0; i < OUTPUTS && outputs[i] >= 0; i++)
			close(outputs[i]);
	}
	return EXIT_SUCCESS;
}

/* --- the daemon --- */

static struct {
	pthread_mutex_t lock;
	pid_t pid; /* 0: there is none */
	int requests;
} launcher = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* The launcher lives as long as the daemon, so it must not hold the terminal or pipe that the daemon was started with. */
static int list_descriptors(posix_spawn_file_actions_t *actions, int requests)
{
	int error = posix_spawn_file_actions_adddup2(actions, requests, REQUESTS_FILENO);

	for (int descriptor = STDIN_FILENO; !error && descriptor <= STDERR_FILENO; descriptor++)
		error = posix_spawn_file_actions_addopen(actions, descriptor, "/dev/null", O_RDWR,
							 0);
	/* Close-on-exec would close them only after posix_spawn() has returned. */
	return error ? error
		     : posix_spawn_file_actions_addclosefrom_np(actions, REQUESTS_FILENO + 1);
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

/* -ECHILD: the launcher has died, and the next call starts another. */
static int send_message(const struct msghdr *message)
{
	int error = 0;

	(void)pthread_mutex_lock(&launcher.lock);
	if (!launcher.pid)
		error = start_launcher();
	if (!error && TEMP_FAILURE_RETRY(sendmsg(launcher.requests, message, MSG_NOSIGNAL)) < 0)
		error = errno == EPIPE || errno == ECONNRESET ? -ECHILD : -errno;
	if (error == -ECHILD)
		reap_launcher();
	(void)pthread_mutex_unlock(&launcher.lock);
	return error;
}

static int send_request(const char *const *arguments, int niceness, int output)
{
	struct iovec parts[1 + LAUNCHER_ARGUMENTS_MAX] = {{&niceness, sizeof(niceness)}};
	const int outputs[OUTPUTS] = {output, STDERR_FILENO};
	/* A daemon that was started without a standard error has a file of its own there, with close-on-exec. */
	size_t output_bytes = (fcntl(STDERR_FILENO, F_GETFD) == 0 ? 2 : 1) * sizeof(int);
	union control control = {.bytes = {0}};
	struct msghdr message = {.msg_iov = parts,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = CMSG_SPACE(output_bytes)};
	size_t length = 0;

	for (; *arguments; arguments++) {
		size_t size = strlen(*arguments) + 1;

		length += size;
		if (message.msg_iovlen > LAUNCHER_ARGUMENTS_MAX ||
		    length > LAUNCHER_ARGUMENTS_BYTES)
			return -E2BIG;
		parts[message.msg_iovlen++] = (struct iovec){(void *)(uintptr_t)*arguments, size};
	}
	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	control.header.cmsg_len = CMSG_LEN(output_bytes);
	memcpy(CMSG_DATA(&control.header), outputs, output_bytes);
	return send_message(&message);
}

static int read_report(int output, pid_t *pid)
{
	if (TEMP_FAILURE_RETRY(read(output, pid, sizeof(*pid))) != sizeof(*pid))
		return -ECHILD;
	return *pid < 0 ? *pid : 0;
}

static int try_to_start(const char *const *arguments, int niceness, struct launched *child)
{
	int ends[2];
	int error;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	error = send_request(arguments, niceness, ends[1]);
	close(ends[1]);
	if (!error)
		error = read_report(ends[0], &child->pid);
	if (error)
		close(ends[0]);
	else
		child->output = ends[0];
	return error;
}

int launcher_start(const char *const *arguments, int niceness, struct launched *child)
{
	int error = -ECHILD;

	for (int i = 0; i < TRIES && error == -ECHILD; i++)
		error = try_to_start(arguments, niceness, child);
	return error;
}

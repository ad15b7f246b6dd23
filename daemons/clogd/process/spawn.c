/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/process/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#include "daemons/clogd/process/descriptors.h"

#define PROGRAM "/proc/self/exe"

/* A child may live as long as the daemon, so it must not hold the terminal or pipe that the daemon was started with. */
static int list_descriptors(posix_spawn_file_actions_t *actions, int socket)
{
	int error = posix_spawn_file_actions_adddup2(actions, socket, SPAWN_FILENO);

	for (int descriptor = STDIN_FILENO; !error && descriptor <= STDERR_FILENO; descriptor++)
		error = posix_spawn_file_actions_addopen(actions, descriptor, "/dev/null", O_RDWR,
							 0);
	/* Close-on-exec would close them only after posix_spawn() has returned. */
	return error ? error : posix_spawn_file_actions_addclosefrom_np(actions, SPAWN_FILENO + 1);
}

/* In a group of its own, so that a signal to ours does not reach it. Threads block signals; it must not inherit that. */
static int spawn(const char *name, const char *option, const posix_spawn_file_actions_t *actions,
		 pid_t *pid)
{
	char room_for_title[SPAWN_TITLE_BYTES] = "";
	char *arguments[] = {(char *)(uintptr_t)name, (char *)(uintptr_t)option, room_for_title,
			     NULL};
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

static int spawn_with(const char *name, const char *option, int socket, pid_t *pid)
{
	posix_spawn_file_actions_t actions;
	int error = posix_spawn_file_actions_init(&actions);

	if (error)
		return -error;
	error = list_descriptors(&actions, socket);
	if (!error)
		error = spawn(name, option, &actions, pid);
	(void)posix_spawn_file_actions_destroy(&actions);
	return -error;
}

int spawn_self(const char *name, const char *option, pid_t *pid)
{
	int ends[2];
	int error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return -errno;
	error = spawn_with(name, option, ends[1], pid);
	close(ends[1]);
	if (error)
		close(ends[0]);
	return error ? error : ends[0];
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's side. */
#include "daemons/clogd/process/program.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "common/printable.h"
#include "daemons/clogd/process/spawn.h"

#define RUNNER_NAME "clogd-command" /* in lists of processes */
#define RUNNER_MS   5000            /* for the runner to start, and to answer */

void program_add_argument(struct program *program, const char *argument)
{
	bytes_put_raw(&program->request, argument, strlen(argument) + 1);
}

void program_init(struct program *program, const char *path, uint32_t limit_ms, int niceness)
{
	char number[16];

	*program = (struct program){.limit_ms = limit_ms, .stop = eventfd(0, EFD_CLOEXEC)};
	(void)snprintf(number, sizeof(number), "%" PRIu32, limit_ms);
	program_add_argument(program, number);
	(void)snprintf(number, sizeof(number), "%d", niceness);
	program_add_argument(program, number);
	program_add_argument(program, path);
}

/* -1: nobody listens there. */
static int connect_to(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int runner = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	if (runner < 0 || connect(runner, (struct sockaddr *)&address, sizeof(address)) == 0)
		return runner;
	close(runner);
	return -1;
}

static int ask(struct program *program, int runner)
{
	struct pollfd waits[] = {{.fd = runner, .events = POLLIN},
				 {.fd = program->stop, .events = POLLIN}};
	char answer[PROGRAM_WORDS_SIZE] = "";
	int ready;

	if (poll(&waits[1], 1, 0) > 0)
		return -ECANCELED;
	if (send(runner, program->request.data, program->request.size, MSG_NOSIGNAL) < 0)
		return -errno;
	ready = (int)TEMP_FAILURE_RETRY(poll(waits, 2, (int)(program->limit_ms + RUNNER_MS)));
	if (ready <= 0)
		return ready ? -errno : -ETIMEDOUT;
	if (!waits[0].revents)
		return -ECANCELED;
	if (recv(runner, answer, sizeof(answer) - 1, 0) <= 0)
		return -ECONNRESET;
	program->has_succeeded = *answer == '0';
	printable_copy(program->words, sizeof(program->words), answer + 1);
	return 0;
}

void program_run(struct program *program, const char *socket_path)
{
	pid_t pid = 0;
	int runner = connect_to(socket_path);
	int error;

	if (runner < 0)
		runner = spawn_self(RUNNER_NAME, PROGRAM_OPTION, &pid);
	error = runner < 0 ? runner : ask(program, runner);
	if (error)
		(void)snprintf(program->words, sizeof(program->words),
			       "the process that runs it has not answered: %s", strerror(-error));
	if (runner < 0)
		return;
	close(runner);
	if (pid)
		(void)TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
}

void program_stop(const struct program *program)
{
	(void)eventfd_write(program->stop, 1);
}

void program_free(struct program *program)
{
	if (program->stop >= 0)
		close(program->stop);
	bytes_free(&program->request);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The runner of program.h. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/text_append.h"
#include "daemons/clogd/process/program.h"
#include "daemons/clogd/process/spawn.h"
#include "daemons/shared/clock.h"

#define WORDS_MAX   256
#define LINE_SIZE   320  /* leaves room for how it has failed */
#define KILL_MS     1000 /* a process that hangs in the kernel does not end */
#define SEARCH_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct run {
	pid_t pid;
	int output;
	int status;
	/* The beginning of the last line that is not blank. */
	char line[LINE_SIZE];
	size_t length;
	bool has_line_ended;
};

/* Returns how many there are. They end with NULL. */
static size_t receive_words(char *words[WORDS_MAX + 1])
{
	static char request[PROGRAM_REQUEST_SIZE + 1];
	ssize_t size =
		TEMP_FAILURE_RETRY(recv(SPAWN_FILENO, request, PROGRAM_REQUEST_SIZE, MSG_TRUNC));
	size_t count = 0;

	for (ssize_t at = 0; at < size && size <= PROGRAM_REQUEST_SIZE && count < WORDS_MAX;
	     at += (ssize_t)strlen(request + at) + 1)
		words[count++] = request + at;
	words[count] = NULL;
	return count;
}

/* The clogctl that was installed with this program, wherever that is. */
static void name_clogctl(char *variable, size_t size)
{
	char own[PATH_MAX] = "";

	if (readlink("/proc/self/exe", own, sizeof(own) - 1) > 0)
		(void)snprintf(variable, size, "CLOGCTL=%s/clogctl", dirname(own));
}

/* Returns 0 or an errno. */
static int start(struct run *run, char *const *arguments, uint64_t limit_ms)
{
	char limit[40];
	char clogctl[PATH_MAX + 20] = "CLOGCTL=clogctl";
	char *variables[] = {SEARCH_PATH, "LANG=C.UTF-8", "HOME=/root", limit, clogctl, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t signals;
	int ends[2];
	int error;

	if (pipe2(ends, O_CLOEXEC) || posix_spawn_file_actions_init(&actions) ||
	    posix_spawnattr_init(&attributes))
		return EMFILE;
	(void)snprintf(limit, sizeof(limit), "CLOGD_TIMEOUT=%u", (unsigned int)(limit_ms / 1000));
	name_clogctl(clogctl, sizeof(clogctl));
	(void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDERR_FILENO);
	(void)posix_spawn_file_actions_addclose(&actions, SPAWN_FILENO);
	sigemptyset(&signals);
	(void)posix_spawnattr_setsigmask(&attributes, &signals);
	sigfillset(&signals);
	(void)posix_spawnattr_setsigdefault(&attributes, &signals);
	(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
							    POSIX_SPAWN_SETPGROUP);
	error = posix_spawn(&run->pid, *arguments, &actions, &attributes, arguments, variables);
	(void)posix_spawn_file_actions_destroy(&actions);
	(void)posix_spawnattr_destroy(&attributes);
	close(ends[1]);
	run->output = ends[0];
	(void)fcntl(run->output, F_SETFL, O_NONBLOCK);
	return error;
}

/* Takes at most as much as a pipe holds. */
static void take_output(struct run *run)
{
	static char bytes[65536];
	ssize_t size = read(run->output, bytes, sizeof(bytes));

	if (size == 0)
		run->output = -1;
	for (ssize_t i = 0; i < size; i++) {
		bool is_break = bytes[i] == '\n' || bytes[i] == '\r' || bytes[i] == '\0';

		if (is_break || (run->has_line_ended && (bytes[i] == ' ' || bytes[i] == '\t'))) {
			run->has_line_ended = true;
			continue;
		}
		if (run->has_line_ended)
			run->length = 0;
		run->has_line_ended = false;
		if (run->length < LINE_SIZE - 1)
			run->line[run->length++] = bytes[i];
	}
	run->line[run->length] = '\0';
}

/* Not until its output ends: a mailer leaves a child behind that has it open. False: it has not ended. */
static bool await(struct run *run, int signals, uint64_t until_ms)
{
	for (uint64_t now_ms; (now_ms = clock_now_ms()) < until_ms;) {
		struct pollfd waits[] = {{.fd = SPAWN_FILENO, .events = POLLIN},
					 {.fd = signals, .events = POLLIN},
					 {.fd = run->output, .events = POLLIN}};
		struct signalfd_siginfo info;
		bool has_ended;

		(void)poll(waits, 3, (int)(until_ms - now_ms));
		if (waits[0].revents)
			return false;
		if (waits[1].revents &&
		    (read(signals, &info, sizeof(info)) < 0 || info.ssi_signo != SIGCHLD))
			return false;
		has_ended = waitpid(run->pid, &run->status, WNOHANG) == run->pid;
		take_output(run);
		if (has_ended)
			return true;
	}
	return false;
}

/* False: there is none. */
static bool kill_children(void)
{
	FILE *list = fopen("/proc/thread-self/children", "re");
	bool has_any = false;
	char word[16];

	while (list && fscanf(list, "%15s", word) == 1) {
		(void)kill((pid_t)strtol(word, NULL, 10), SIGKILL);
		has_any = true;
	}
	if (list)
		(void)fclose(list);
	return has_any;
}

/*
 * Also those that have left the process group, as under timeout(1) or setsid(1). The runner adopts all orphans, so each
 * descendant becomes its child when the parent has been killed.
 */
static void kill_descendants(void)
{
	uint64_t until_ms = clock_now_ms() + KILL_MS;

	while (kill_children() && clock_now_ms() < until_ms) {
		clock_pause_ms(1);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	}
}

static int answer(const struct run *run, const char *failure)
{
	char text[PROGRAM_WORDS_SIZE] = "";

	text_append(text, sizeof(text), "%c%s", *failure ? '1' : '0', run->line);
	if (*failure)
		text_append(text, sizeof(text), *run->line ? " (%s)" : "%s", failure);
	return send(SPAWN_FILENO, text, strlen(text), MSG_NOSIGNAL) < 0 && errno != EPIPE;
}

int program_runner_main(void)
{
	char *words[WORDS_MAX + 1];
	struct run run = {.has_line_ended = true};
	char failure[PROGRAM_WORDS_SIZE] = "";
	uint64_t limit_ms;
	sigset_t awaited;
	int signals;
	int error;

	if (receive_words(words) < 3)
		return EXIT_FAILURE;
	limit_ms = strtoul(words[0], NULL, 10);
	(void)setpriority(PRIO_PROCESS, 0, (int)strtol(words[1], NULL, 10));
	(void)umask(022);
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1UL);
	sigemptyset(&awaited);
	sigaddset(&awaited, SIGCHLD);
	sigaddset(&awaited, SIGTERM);
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigprocmask(SIG_BLOCK, &awaited, NULL);
	signals = signalfd(-1, &awaited, SFD_CLOEXEC);
	error = signals < 0 ? errno : start(&run, words + 2, limit_ms);
	if (error) {
		text_append(failure, sizeof(failure), "%s: %s", words[2], strerror(error));
	} else if (!await(&run, signals, clock_now_ms() + limit_ms)) {
		(void)kill(-run.pid, SIGKILL);
		text_append(failure, sizeof(failure), "killed after %u s",
			    (unsigned int)((limit_ms + 500) / 1000));
	} else if (WIFSIGNALED(run.status)) {
		text_append(failure, sizeof(failure), "ended by signal %d", WTERMSIG(run.status));
	} else if (WEXITSTATUS(run.status)) {
		text_append(failure, sizeof(failure), "exit status %d", WEXITSTATUS(run.status));
	}
	if (*failure)
		kill_descendants();
	return answer(&run, failure);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/device_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogd/devices/legs_child.h"
#include "daemons/clogd/process/descriptors.h"
#include "daemons/shared/legs_plan.h"

#define PROGRAM  "/proc/self/exe"
#define MY_NAME  "clogd-device" /* in lists of processes */
#define LINE_MAX 1024           /* the longest is the reason of a vote */

/*
 * When a leg fails, writes wait for these helpers one after the other. Starting a process is most of their work, so they go
 * before the application, and before the helpers that the same failure starts but no write waits for.
 */
static int niceness_of(const char *action)
{
	if (strcmp(action, LEGS_CHILD_CHANGE) == 0 || strcmp(action, LEGS_CHILD_USE) == 0 ||
	    strcmp(action, DEVICE_HELPER_FLUSH) == 0)
		return -20;
	return strcmp(action, LEGS_CHILD_LOOK) == 0 ? -10 : 0;
}

/*
 * In a group of its own, so that a signal to ours does not reach it. Threads
 * block signals; the child must not inherit that. `output` becomes its standard
 * output, or -1.
 */
static int spawn(char *const *arguments, int output, pid_t *child)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t none;
	int error;

	sigemptyset(&none);
	error = posix_spawnattr_init(&attributes);
	if (error)
		return -error;
	error = posix_spawn_file_actions_init(&actions);
	if (error) {
		(void)posix_spawnattr_destroy(&attributes);
		return -error;
	}
	(void)posix_spawnattr_setsigmask(&attributes, &none);
	(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
	if (output >= 0)
		error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
	/* Close-on-exec would close them only after posix_spawn() has returned. */
	if (!error)
		error = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	descriptors_lend();
	if (!error)
		error = posix_spawn(child, PROGRAM, &actions, &attributes, arguments, environ);
	descriptors_returned();
	if (!error && niceness_of(arguments[2]))
		(void)setpriority(PRIO_PROCESS, (id_t)*child, niceness_of(arguments[2]));
	(void)posix_spawn_file_actions_destroy(&actions);
	(void)posix_spawnattr_destroy(&attributes);
	return -error;
}

static int wait_for(pid_t child)
{
	int status;

	while (waitpid(child, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
}

int device_helper_run(enum device_action action, const struct device_entry *entry, const char *word)
{
	static char *const commands[] = {
		[DEVICE_CYCLE] = DEVICE_HELPER_CYCLE,     [DEVICE_RENEW] = DEVICE_HELPER_RENEW,
		[DEVICE_SUSPEND] = DEVICE_HELPER_SUSPEND, [DEVICE_RESUME] = DEVICE_HELPER_RESUME,
		[DEVICE_WAKE] = DEVICE_HELPER_WAKE,       [DEVICE_ERRORS] = DEVICE_HELPER_ERRORS,
		[DEVICE_LIVE] = DEVICE_HELPER_LIVE,
	};
	char number[32] = "-";
	char *arguments[] = {
		MY_NAME,
		DEVICE_HELPER_OPTION,
		commands[action],
		(char *)(uintptr_t)entry->uuid,
		number,
		(char *)(uintptr_t)word,
		NULL,
	};
	pid_t child = -1;
	int error;

	if (*entry->name)
		(void)snprintf(number, sizeof(number), "%u:%u", entry->major_number,
			       entry->minor_number);
	error = spawn(arguments, -1, &child);
	return error ? error : wait_for(child);
}

/* A line of the child's: its names and uuids hold no blanks, device-mapper sees to that. */
static void add_line(void *into, const char *line)
{
	struct device_entry entry = {0};

	_Static_assert(DEVICE_NAME_SIZE == 128 && ULOG_UUID_SIZE == 129 && DEVICE_LOG_SIZE == 16,
		       "the widths below");
	if (sscanf(line, "%u %u %127s %128s %15s", &entry.major_number, &entry.minor_number,
		   entry.name, entry.uuid, entry.kernel_log) != 5)
		return;
	legs_cut_suffix(entry.name);
	device_list_add(into, &entry);
}

static int read_lines(int input, void *into, void (*take)(void *into, const char *line))
{
	char line[LINE_MAX];
	FILE *stream = fdopen(input, "r");

	if (!stream) {
		close(input);
		return -ENOMEM;
	}
	while (fgets(line, sizeof(line), stream))
		take(into, line);
	(void)fclose(stream);
	return 0;
}

/* Runs the child and takes each line that it prints. */
static int run_and_read(char *const *arguments, void *into,
			void (*take)(void *into, const char *line))
{
	int ends[2];
	pid_t child = -1;
	int error;
	int ended;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	error = spawn(arguments, ends[1], &child);
	close(ends[1]);
	if (error) {
		close(ends[0]);
		return error;
	}
	error = read_lines(ends[0], into, take);
	ended = wait_for(child);
	return error ? error : ended;
}

int device_helper_list(struct device_list *list)
{
	char *arguments[] = {MY_NAME, DEVICE_HELPER_OPTION, DEVICE_HELPER_LIST, NULL};
	int error = run_and_read(arguments, list, add_line);

	device_list_sort(list);
	return error;
}

/* --- legs --- */

int device_helper_ask(const char *const *words, void *into,
		      void (*take)(void *into, const char *line))
{
	char *arguments[DEVICE_HELPER_WORDS_MAX + 3] = {MY_NAME, DEVICE_HELPER_OPTION};

	for (size_t i = 0; i < DEVICE_HELPER_WORDS_MAX && words[i]; i++)
		arguments[2 + i] = (char *)(uintptr_t)words[i];
	return run_and_read(arguments, into, take);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/device_helper.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogd/devices/legs_child.h"
#include "daemons/clogd/process/launcher.h"
#include "daemons/shared/legs_plan.h"

#define MY_NAME  "clogd-device" /* in lists of processes */
#define LINE_MAX 1024           /* the longest is the reason of a vote */

/*
 * When a leg fails, writes wait for these helpers one after the other. So they go before the application, and before the
 * helpers that the same failure starts but no write waits for.
 */
static int niceness_of(const char *action)
{
	if (strcmp(action, LEGS_CHILD_CHANGE) == 0 || strcmp(action, LEGS_CHILD_USE) == 0 ||
	    strcmp(action, DEVICE_HELPER_FLUSH) == 0)
		return -20;
	return strcmp(action, LEGS_CHILD_LOOK) == 0 ? -10 : 0;
}

static int wait_for(pid_t child)
{
	int status;

	while (waitpid(child, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	return WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR;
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
		if (take)
			take(into, line);
	(void)fclose(stream);
	return 0;
}

int device_helper_ask(const char *const *words, void *into,
		      void (*take)(void *into, const char *line))
{
	const char *arguments[DEVICE_HELPER_WORDS_MAX + 3] = {MY_NAME, DEVICE_HELPER_OPTION};
	static_assert(DEVICE_HELPER_WORDS_MAX + 2 <= LAUNCHER_ARGUMENTS_MAX,
		      "the launcher takes all words");
	struct launched child;
	int error;
	int ended;

	for (size_t i = 0; i < DEVICE_HELPER_WORDS_MAX && words[i]; i++)
		arguments[2 + i] = words[i];
	error = launcher_start(arguments, niceness_of(words[0]), &child);
	if (error)
		return error;
	error = read_lines(child.output, into, take);
	ended = wait_for(child.pid);
	return error ? error : ended;
}

int device_helper_run(enum device_action action, const struct device_entry *entry, const char *word)
{
	static const char *const commands[] = {
		[DEVICE_CYCLE] = DEVICE_HELPER_CYCLE,     [DEVICE_RENEW] = DEVICE_HELPER_RENEW,
		[DEVICE_SUSPEND] = DEVICE_HELPER_SUSPEND, [DEVICE_RESUME] = DEVICE_HELPER_RESUME,
		[DEVICE_WAKE] = DEVICE_HELPER_WAKE,       [DEVICE_ERRORS] = DEVICE_HELPER_ERRORS,
		[DEVICE_LIVE] = DEVICE_HELPER_LIVE,
	};
	char number[32] = "-";
	const char *words[] = {commands[action], entry->uuid, number, word, NULL};

	if (*entry->name)
		(void)snprintf(number, sizeof(number), "%u:%u", entry->major_number,
			       entry->minor_number);
	return device_helper_ask(words, NULL, NULL);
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

int device_helper_list(struct device_list *list)
{
	const char *words[] = {DEVICE_HELPER_LIST, NULL};
	int error = device_helper_ask(words, list, add_line);

	device_list_sort(list);
	return error;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/multipath.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/paths.h"

/* Has a file for each device that is to queue again, with its name. Whoever changes such a device locks the directory. */
#define RELEASED_DIR PROCESS_RUN_DIR "/released"

/* A mirror keeps writing to a leg that has failed, so a release lasts until the mirror is suspended, within these limits. */
#define RELEASE_LEAST_MS 1000
#define RELEASE_MOST_MS  10000
/* With `no_path_retry queue`, multipathd switches queueing on again whenever it checks a path. */
#define REPEAT_MS 100

#define MULTIPATHD_MS 2000

#define QUEUE "queue_if_no_path"
#define FAIL  "fail_if_no_path"

/* --- the state --- */

/* In the status, a path is "MAJOR:MINOR A" or "MAJOR:MINOR F". A group of paths has such a letter too, but after a count. */
static bool has_path(const char *status)
{
	for (const char *at = strchr(status, ':'); at; at = strchr(at + 1, ':'))
		if (strncmp(at + 1 + strspn(at + 1, "0123456789"), " A ", 3) == 0)
			return true;
	return false;
}

bool multipath_lines_hold_io(const char *table, const char *status)
{
	return strstr(table, " " QUEUE " ") && !has_path(status);
}

/* A copy of the table or status, of any length. NULL: the device has another target. */
static char *read_line(int type, const char *name, const char *wanted_target)
{
	struct dm_task *task = dm_call_by_name(type, name);
	uint64_t start;
	uint64_t length;
	char *target = NULL;
	char *line = NULL;

	if (dm_call_run(task) == 0)
		(void)dm_get_next_target(task, NULL, &start, &length, &target, &line);
	line = target && line && strcmp(target, wanted_target) == 0 ? memory_string(line) : NULL;
	dm_call_free(task);
	return line;
}

static bool find_name(const char *device, char name[DEVICE_NAME_SIZE])
{
	return block_tree_read(device, "dm/name", name, DEVICE_NAME_SIZE);
}

static bool holds_io(const char *name)
{
	char *table = read_line(DM_DEVICE_TABLE, name, "multipath");
	char *status = table ? read_line(DM_DEVICE_STATUS, name, "multipath") : NULL;
	bool holds = status && multipath_lines_hold_io(table, status);

	free(table);
	free(status);
	return holds;
}

bool multipath_holds_io(const char *device)
{
	char name[DEVICE_NAME_SIZE];

	return find_name(device, name) && holds_io(name);
}

static bool note_if_holding(void *context, const char *device)
{
	bool *holds = context;

	*holds = *holds || multipath_holds_io(device);
	return !*holds;
}

bool multipath_holds_io_of(const char *device)
{
	bool holds = false;

	block_tree_down(device, &holds, note_if_holding);
	return holds;
}

/* --- multipathd --- */

/* Appends what arrives in time. */
static void read_answer(int input, struct bytes_buffer *answer)
{
	struct pollfd readable = {.fd = input, .events = POLLIN};
	char piece[4096];
	ssize_t size;

	while (poll(&readable, 1, MULTIPATHD_MS) == 1 &&
	       (size = read(input, piece, sizeof(piece))) > 0)
		bytes_put_raw(answer, piece, (size_t)size);
}

/* A line "NAME SETTING" for each device, after a newline each; empty if multipathd does not answer. To be freed. */
static char *ask_multipathd(void)
{
	char *arguments[] = {"multipathd", "show", "maps", "raw", "format", "%n %Q", NULL};
	struct bytes_buffer answer = {0};
	posix_spawn_file_actions_t actions;
	int ends[2];
	pid_t child;

	bytes_put_u8(&answer, '\n');
	if (posix_spawn_file_actions_init(&actions) == 0 && pipe2(ends, O_CLOEXEC) == 0) {
		bool runs =
			posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) == 0 &&
			posix_spawnp(&child, arguments[0], &actions, NULL, arguments, environ) == 0;

		close(ends[1]);
		if (runs) {
			read_answer(ends[0], &answer);
			(void)kill(child, SIGKILL);
			(void)waitpid(child, NULL, 0);
		}
		close(ends[0]);
	}
	(void)posix_spawn_file_actions_destroy(&actions);
	bytes_put_u8(&answer, '\0');
	return (char *)answer.data;
}

/* --- changes --- */

struct names {
	char (*list)[DEVICE_NAME_SIZE];
	size_t count;
};

static void add_name(struct names *names, const char *name)
{
	names->list = memory_resize(names->list, (names->count + 1) * DEVICE_NAME_SIZE);
	(void)snprintf(names->list[names->count++], DEVICE_NAME_SIZE, "%.127s", name);
}

static int send_message(const char *name, const char *message)
{
	struct dm_task *task = dm_call_by_name(DM_DEVICE_TARGET_MSG, name);

	return dm_call_finish(task, task && dm_task_set_sector(task, 0) &&
					    dm_task_set_message(task, message));
}

/* NULL, with errno set, if that fails. The lock ends with closedir(). */
static DIR *lock_released(void)
{
	DIR *folder;

	(void)mkdir(RELEASED_DIR, 0700);
	folder = opendir(RELEASED_DIR);
	if (folder)
		(void)flock(dirfd(folder), LOCK_EX);
	return folder;
}

/*
 * With a number as no_path_retry, multipathd ends the queueing itself, and only once. If that was meanwhile, it must not
 * be undone. Asking last leaves no gap: what multipathd does afterwards stays.
 */
static void follow_multipathd(const struct names *names)
{
	char *answer = names->count ? ask_multipathd() : NULL;

	for (size_t i = 0; i < names->count; i++) {
		char line[DEVICE_NAME_SIZE + 8];

		(void)snprintf(line, sizeof(line), "\n%s off", names->list[i]);
		if (strstr(answer, line))
			(void)send_message(names->list[i], FAIL);
	}
	free(answer);
}

/* A suspended device refuses messages. Its file stays for the next attempt. */
static int restore(DIR *folder)
{
	struct names restored = {0};
	const struct dirent *entry;
	int result = 0;

	rewinddir(folder);
	while ((entry = readdir(folder))) {
		int error;

		if (entry->d_type == DT_DIR)
			continue;
		error = send_message(entry->d_name, QUEUE);
		if (!error)
			add_name(&restored, entry->d_name);
		if (error && error != -ENXIO && error != -EINVAL)
			result = error;
		else
			(void)unlinkat(dirfd(folder), entry->d_name, 0);
	}
	follow_multipathd(&restored);
	free(restored.list);
	return result;
}

int multipath_restore(void)
{
	DIR *folder = lock_released();
	int error = folder ? restore(folder) : -errno;

	if (folder)
		(void)closedir(folder);
	return error;
}

static bool note_if_running_mirror(void *context, const char *device)
{
	bool *found = context;
	char name[DEVICE_NAME_SIZE];

	if (!*found && !block_tree_is_suspended(device) && find_name(device, name)) {
		char *table = read_line(DM_DEVICE_TABLE, name, "mirror");

		if (!table)
			table = read_line(DM_DEVICE_TABLE, name, DM_OWN_TARGET);
		*found = table != NULL;
		free(table);
	}
	return !*found;
}

static bool must_go_on(const char *const *devices, size_t count, uint64_t begun_ms)
{
	uint64_t elapsed_ms = clock_now_ms() - begun_ms;
	bool goes_on = elapsed_ms < RELEASE_LEAST_MS;

	for (size_t i = 0; i < count && !goes_on; i++)
		block_tree_up(devices[i], &goes_on, note_if_running_mirror);
	return goes_on && elapsed_ms < RELEASE_MOST_MS;
}

int multipath_release(const char *const *devices, size_t count)
{
	DIR *folder = lock_released();
	struct names names = {0};
	char name[DEVICE_NAME_SIZE];
	uint64_t begun_ms;
	int result = 0;
	int error;

	if (!folder)
		return -errno;
	for (size_t i = 0; i < count; i++) {
		if (!find_name(devices[i], name) || !holds_io(name))
			continue;
		if (mknodat(dirfd(folder), name, S_IFREG | 0600, 0) == 0 || errno == EEXIST)
			add_name(&names, name);
		else
			result = -errno;
	}
	begun_ms = clock_now_ms();
	while (names.count && must_go_on(devices, count, begun_ms)) {
		for (size_t i = 0; i < names.count; i++) {
			error = send_message(names.list[i], FAIL);
			if (error && error != -EBUSY)
				result = error;
		}
		clock_pause_ms(REPEAT_MS);
	}
	error = restore(folder);
	(void)closedir(folder);
	free(names.list);
	return error ? error : result;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/run_state.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "common/ulog.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/files/atomic_file.h"
#include "daemons/shared/files/saved_files.h"

#define PARENT "/run/clogd"
#define FENCED PARENT "/fenced"

#define VALUE_NUMBERS 2

/* Of a file of the node, or of the directory of a kind that mirrors have. False: it would be too long. */
static bool find_path(enum saved_kind kind, char path[PATH_MAX])
{
	const char *parent =
		saved_files[kind].place == SAVED_IN_STATE ? saved_files_directory(true) : PARENT;

	return snprintf(path, PATH_MAX, "%s/%s", parent, saved_files[kind].name) <
	       PATH_MAX - ULOG_UUID_FILE_SIZE;
}

/* Makes the directory, if it has to. Such a file has the uuid as its first line. */
static void find_mirrors_path(enum saved_kind kind, const char *uuid, char path[PATH_MAX])
{
	char name[ULOG_UUID_FILE_SIZE];

	(void)find_path(kind, path);
	(void)mkdir(PARENT, 0700);
	(void)mkdir(path, 0700);
	ulog_uuid_file(uuid, name);
	text_append(path, PATH_MAX, "/%s", name);
}

/* `title`: a first line, or NULL. */
static int write_numbers(const char *path, const char *title, const uint32_t *numbers, size_t count)
{
	size_t capacity = (title ? strlen(title) : 0) + 2 + count * strlen("4294967295\n");
	char *text = memory_new(capacity, 1);
	size_t size = title ? (size_t)snprintf(text, capacity, "%s\n", title) : 0;
	int error;

	for (size_t i = 0; i < count; i++)
		size += (size_t)snprintf(text + size, capacity - size, "%" PRIu32 "\n", numbers[i]);
	error = atomic_file_write(path, text, size, ATOMIC_FILE_PUBLIC);
	free(text);
	return error;
}

static int write_saved(const char *path, const struct saved *saved)
{
	uint32_t *numbers = memory_new(VALUE_NUMBERS + saved->count, sizeof(*numbers));
	size_t count = 0;
	int error;

	if (saved_files[saved->kind].has_value) {
		numbers[count++] = (uint32_t)(saved->value >> 32);
		numbers[count++] = (uint32_t)saved->value;
	}
	for (size_t i = 0; i < saved->count; i++)
		numbers[count++] = saved->numbers[i];
	error = write_numbers(path, saved->uuid, numbers, count);
	free(numbers);
	return error;
}

int run_state_write(const struct saved *saved)
{
	char path[PATH_MAX];

	if (saved->uuid)
		find_mirrors_path(saved->kind, saved->uuid, path);
	else if (!find_path(saved->kind, path))
		return -ENAMETOOLONG;
	if (!saved_is_empty(saved))
		return write_saved(path, saved);
	(void)unlink(path);
	return 0;
}

void run_state_report(const struct saved *saved, int error)
{
	char path[PATH_MAX];

	(void)find_path(saved->kind, path);
	log_warning("%s%scannot save its state for the next clogd in %s: %s",
		    saved->uuid ? saved->uuid : "", saved->uuid ? ": " : "", path,
		    strerror(-error));
}

bool run_state_store(struct saved saved)
{
	int error = run_state_write(&saved);

	if (error)
		run_state_report(&saved, error);
	return !error;
}

/* All that are there; the caller frees them. */
static uint32_t *read_numbers(FILE *file, size_t *count)
{
	uint32_t *numbers = NULL;
	size_t capacity = 0;
	char line[32];

	for (*count = 0; fgets(line, sizeof(line), file); (*count)++) {
		if (*count == capacity) {
			capacity = capacity ? 2 * capacity : 16;
			numbers = memory_resize(numbers, capacity * sizeof(*numbers));
		}
		numbers[*count] = (uint32_t)strtoul(line, NULL, 10);
	}
	return numbers;
}

static void take_numbers(FILE *file, struct saved saved, void *context, saved_function *take)
{
	uint32_t *numbers = read_numbers(file, &saved.count);

	saved.numbers = numbers;
	if (saved_files[saved.kind].has_value && saved.count >= VALUE_NUMBERS) {
		saved.value = (uint64_t)numbers[0] << 32 | numbers[1];
		saved.numbers += VALUE_NUMBERS;
		saved.count -= VALUE_NUMBERS;
	} else if (saved_files[saved.kind].has_value) {
		saved.count = 0;
	}
	if (!saved_is_empty(&saved))
		(void)take(context, &saved);
	free(numbers);
}

static bool read_uuid(FILE *file, char uuid[ULOG_UUID_SIZE + 2])
{
	char *end = fgets(uuid, ULOG_UUID_SIZE + 2, file) ? strchr(uuid, '\n') : NULL;

	if (end)
		*end = '\0';
	return end;
}

static bool may_be_used(enum saved_kind kind, const char *path, FILE *file)
{
	if (saved_files[kind].place != SAVED_IN_STATE || atomic_file_is_intact(fileno(file)))
		return true;
	log_error("%s is damaged; remove the file if this message comes again", path);
	/* Waiting for a node that does not exist does less harm than forgetting one. */
	return kind == SAVED_KNOWN_NODES;
}

static void load_file(enum saved_kind kind, const char *path, void *context, saved_function *take)
{
	bool has_uuid = saved_files[kind].place == SAVED_IN_RUN_BY_UUID;
	char uuid[ULOG_UUID_SIZE + 2];
	FILE *file = fopen(path, "re");

	if (!file)
		return;
	if (may_be_used(kind, path, file) && (!has_uuid || read_uuid(file, uuid)))
		take_numbers(file, (struct saved){kind, .uuid = has_uuid ? uuid : NULL}, context,
			     take);
	(void)fclose(file);
}

void run_state_load(enum saved_kind kind, void *context, saved_function *take)
{
	char path[PATH_MAX];
	const struct dirent *entry;
	DIR *directory;

	if (!find_path(kind, path))
		return;
	if (saved_files[kind].place != SAVED_IN_RUN_BY_UUID) {
		load_file(kind, path, context, take);
		return;
	}
	directory = opendir(path);
	while (directory && (entry = readdir(directory))) {
		char file[PATH_MAX] = "";

		text_append(file, sizeof(file), "%s/%s", path, entry->d_name);
		/* Sixteen digits; anything longer is a file that was never finished. */
		if (strlen(entry->d_name) == 16)
			load_file(kind, file, context, take);
	}
	if (directory)
		(void)closedir(directory);
}

static bool move_one(void *kind, const struct saved *saved)
{
	char from[PATH_MAX];
	char to[PATH_MAX];

	find_mirrors_path(saved->kind, saved->uuid, from);
	find_mirrors_path(*(enum saved_kind *)kind, saved->uuid, to);
	if (rename(from, to) < 0)
		log_error("%s: cannot move %s to %s: %s", saved->uuid, from, to, strerror(errno));
	return true;
}

void run_state_move_all(enum saved_kind from, enum saved_kind to)
{
	run_state_load(from, &to, move_one);
}

void run_state_store_fenced(void)
{
	int error = write_numbers(FENCED, "fenced", NULL, 0);

	if (error)
		log_error("cannot write " FENCED ": %s", strerror(-error));
}

bool run_state_is_fenced(void)
{
	return access(FENCED, F_OK) == 0;
}

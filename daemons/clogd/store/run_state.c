/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/run_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/ulog.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/files/atomic_file.h"

#define PARENT "/run/clogd"
#define FENCED PARENT "/fenced"
#define HEARD  PARENT "/unfenced"
/* In $STATE_DIRECTORY: */
#define MET      "nodes"
#define FENCINGS "fencings"

#define NUMBERS_PER_FENCING 3 /* the node, then the ring */

static const char *const directories[] = {
	[RUN_STATE_ATTACHED] = PARENT "/attached",
	[RUN_STATE_UNATTENDED] = PARENT "/unattended",
	[RUN_STATE_ONE_LEG] = PARENT "/one-leg",
	[RUN_STATE_LIVE] = PARENT "/live",
	[RUN_STATE_ERROR] = PARENT "/errors",
	[RUN_STATE_SUSPENDED] = PARENT "/held",
	[RUN_STATE_RECONNECTING] = PARENT "/reconnecting",
	[RUN_STATE_INTERRUPTED] = PARENT "/interrupted",
};

/* The uuid is the first line. */
static void path_of(enum run_state_kind what, const char *uuid, char path[PATH_MAX])
{
	char name[ULOG_UUID_FILE_SIZE];

	ulog_uuid_file(uuid, name);
	snprintf(path, PATH_MAX, "%s/%s", directories[what], name);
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

bool run_state_store(enum run_state_kind what, const char *uuid, const uint32_t *numbers,
		     size_t count)
{
	char path[PATH_MAX];
	int result;

	path_of(what, uuid, path);
	if (count == 0) {
		unlink(path);
		return true;
	}
	mkdir(PARENT, 0700);
	mkdir(directories[what], 0700);
	result = write_numbers(path, uuid, numbers, count);
	if (result < 0)
		log_warning("%s: cannot save its state for the next clogd in %s: %s", uuid, path,
			    strerror(-result));
	return result == 0;
}

/* A value of 64 bits is stored as two numbers, the upper half first. */
static void split_halves(uint64_t value, uint32_t *numbers)
{
	numbers[0] = (uint32_t)(value >> 32);
	numbers[1] = (uint32_t)value;
}

static uint64_t join_halves(const uint32_t *numbers)
{
	return (uint64_t)numbers[0] << 32 | numbers[1];
}

void run_state_store_one_leg(const char *uuid, uint64_t luid, const uint32_t *regions, size_t count)
{
	uint32_t *numbers = memory_new(count + 2, sizeof(*numbers));

	split_halves(luid, numbers);
	for (size_t i = 0; i < count; i++)
		numbers[2 + i] = regions[i];
	run_state_store(RUN_STATE_ONE_LEG, uuid, numbers, count > 0 ? count + 2 : 0);
	free(numbers);
}

bool run_state_split_one_leg(uint64_t *luid, const uint32_t **regions, size_t *count)
{
	if (*count <= 2)
		return false;
	*luid = join_halves(*regions);
	*regions += 2;
	*count -= 2;
	return true;
}

void run_state_store_live(const char *uuid, uint64_t luid)
{
	uint32_t numbers[2];

	split_halves(luid, numbers);
	run_state_store(RUN_STATE_LIVE, uuid, numbers, luid ? 2 : 0);
}

uint64_t run_state_live(const uint32_t *numbers, size_t count)
{
	return count == 2 ? join_halves(numbers) : 0;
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

static void load_file(const char *path, void *context, run_state_fn *take)
{
	char uuid[ULOG_UUID_SIZE + 2];
	uint32_t *numbers;
	size_t count;
	FILE *file = fopen(path, "re");

	if (!file)
		return;
	if (fgets(uuid, sizeof(uuid), file) && uuid[strcspn(uuid, "\n")] == '\n') {
		uuid[strcspn(uuid, "\n")] = '\0';
		numbers = read_numbers(file, &count);
		if (count > 0)
			take(context, uuid, numbers, count);
		free(numbers);
	}
	fclose(file);
}

void run_state_load(enum run_state_kind what, void *context, run_state_fn *take)
{
	DIR *directory = opendir(directories[what]);
	const struct dirent *entry;
	char path[PATH_MAX];

	if (!directory)
		return;
	while ((entry = readdir(directory))) {
		/* Sixteen digits; anything longer is a file that was never finished. */
		if (strlen(entry->d_name) != 16)
			continue;
		snprintf(path, sizeof(path), "%s/%s", directories[what], entry->d_name);
		load_file(path, context, take);
	}
	closedir(directory);
}

static void move_one(void *context, const char *uuid, const uint32_t *numbers, size_t count)
{
	const enum run_state_kind *kinds = context;
	char from[PATH_MAX];
	char to[PATH_MAX];

	(void)numbers, (void)count;
	path_of(kinds[0], uuid, from);
	path_of(kinds[1], uuid, to);
	mkdir(directories[kinds[1]], 0700);
	if (rename(from, to) < 0)
		log_error("%s: cannot move %s to %s: %s", uuid, from, to, strerror(errno));
}

void run_state_move_all(enum run_state_kind from, enum run_state_kind to)
{
	enum run_state_kind kinds[] = {from, to};

	run_state_load(from, kinds, move_one);
}

static bool lasting_path(const char *name, char path[PATH_MAX])
{
	const char *directory = getenv("STATE_DIRECTORY");

	return directory && snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

static void store_lasting(const char *name, const uint32_t *numbers, size_t count)
{
	char path[PATH_MAX];
	int result;

	if (!lasting_path(name, path))
		return;
	result = write_numbers(path, NULL, numbers, count);
	if (result < 0)
		log_warning("cannot save the list of nodes in %s: %s", path, strerror(-result));
}

void run_state_store_met(const uint32_t *nodes, size_t count)
{
	store_lasting(MET, nodes, count);
}

/* Returns how many, at most `capacity`; 0 if there is no such file. */
static size_t load_numbers(const char *path, uint32_t *into, size_t capacity)
{
	FILE *file = fopen(path, "re");
	uint32_t *numbers;
	size_t count;

	if (!file)
		return 0;
	numbers = read_numbers(file, &count);
	fclose(file);
	if (count > capacity)
		count = capacity;
	if (count > 0)
		memcpy(into, numbers, count * sizeof(*into));
	free(numbers);
	return count;
}

/* Logs it if not. A file that does not exist is. */
static bool is_intact(const char *path)
{
	int descriptor = open(path, O_RDONLY | O_CLOEXEC);
	bool result = descriptor < 0 || atomic_file_is_intact(descriptor);

	if (descriptor >= 0)
		close(descriptor);
	if (!result)
		log_error("%s is damaged; remove the file if this message comes again", path);
	return result;
}

size_t run_state_load_met(uint32_t *nodes, size_t capacity)
{
	char path[PATH_MAX];

	if (!lasting_path(MET, path))
		return 0;
	/* Even a damaged list is used: waiting for a node that does not exist does less harm than forgetting one. */
	(void)is_intact(path);
	return load_numbers(path, nodes, capacity);
}

/* The ring comes first, as two numbers. */
void run_state_store_heard(const struct nodelist *nodes, uint64_t ring)
{
	uint32_t numbers[2 + VIEW_NODES_MAX];
	int error;

	split_halves(ring, numbers);
	memcpy(numbers + 2, nodes->nodes, nodes->count * sizeof(*numbers));
	error = write_numbers(HEARD, NULL, numbers, 2 + nodes->count);
	if (error)
		log_warning("cannot write " HEARD ": %s", strerror(-error));
}

uint64_t run_state_load_heard(struct nodelist *nodes)
{
	uint32_t numbers[2 + VIEW_NODES_MAX];
	size_t count = load_numbers(HEARD, numbers, 2 + VIEW_NODES_MAX);

	*nodes = (struct nodelist){0};
	for (size_t i = 2; i < count; i++)
		if (numbers[i])
			nodelist_add(nodes, numbers[i]);
	return count < 2 ? 0 : join_halves(numbers);
}

void run_state_store_fencings(const struct fencings *fencings)
{
	uint32_t numbers[NUMBERS_PER_FENCING * VIEW_NODES_MAX];
	size_t count = 0;

	for (uint32_t i = 0; i < fencings->count; i++, count += NUMBERS_PER_FENCING) {
		numbers[count] = fencings->entries[i].node;
		split_halves(fencings->entries[i].ring, numbers + count + 1);
	}
	store_lasting(FENCINGS, numbers, count);
}

struct fencings run_state_load_fencings(void)
{
	uint32_t numbers[NUMBERS_PER_FENCING * VIEW_NODES_MAX];
	struct fencings fencings = {0};
	char path[PATH_MAX];
	size_t count = 0;

	if (lasting_path(FENCINGS, path) && is_intact(path))
		count = load_numbers(path, numbers, sizeof(numbers) / sizeof(*numbers));
	for (size_t i = 0; i + NUMBERS_PER_FENCING <= count; i += NUMBERS_PER_FENCING)
		fencings_add(&fencings, (struct fencing){.node = numbers[i],
							 .ring = join_halves(numbers + i + 1)});
	return fencings;
}

static const char *const ring_files[] = {
	[RING_SERVING] = PARENT "/ring",
	[RING_UP_TO_DATE] = PARENT "/up-to-date",
};

void run_state_store_ring(enum run_state_ring which, uint64_t ring)
{
	uint32_t numbers[2];
	int error;

	split_halves(ring, numbers);
	error = write_numbers(ring_files[which], NULL, numbers, 2);
	if (error)
		log_warning("cannot write %s: %s", ring_files[which], strerror(-error));
}

uint64_t run_state_load_ring(enum run_state_ring which)
{
	uint32_t numbers[2];

	return load_numbers(ring_files[which], numbers, 2) == 2 ? join_halves(numbers) : 0;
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

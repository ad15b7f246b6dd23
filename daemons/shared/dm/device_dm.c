/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/device_dm.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/dm/legs_plan.h"

/* Those that libdevmapper passes on to the kernel as they are. */
#define PLAIN_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+.-"

/* Silences libdevmapper: the callers report errors themselves. */
__attribute__((format(printf, 5, 6))) static void library_log(int level, const char *file, int line,
							      int error, const char *format, ...)
{
	(void)level;
	(void)file;
	(void)line;
	(void)error;
	(void)format;
}

void device_dm_init(void)
{
	dm_log_with_errno_init(library_log);
	(void)dm_udev_set_sync_support(0);
	/* The library keeps its control device open, and would not notice that a child closes all descriptors. */
	(void)pthread_atfork(device_dm_finish, NULL, NULL);
}

void device_dm_finish(void)
{
	dm_lib_release();
}

static struct dm_task *new_task(int type, const struct device_entry *entry)
{
	return dm_call_by_number(type, entry->major_number, entry->minor_number);
}

/* Takes the log's type and UUID, the first and third word of a mirror's parameters. False: the log is not clogd's. */
static bool parse_log(const char *parameters, struct device_entry *entry)
{
	size_t length = mirror_line_type_length(parameters);
	const char *word = parameters + length + 1;

	if (length == 0 || parameters[length] != ' ')
		return false;
	word += strspn(word, "0123456789");
	if (*word != ' ')
		return false;
	word++;
	length = strcspn(word, " ");
	if (length == 0 || length >= ULOG_UUID_SIZE)
		return false;
	memcpy(entry->uuid, word, length);
	entry->uuid[length] = '\0';
	(void)snprintf(entry->kernel_log, sizeof(entry->kernel_log), "%.*s",
		       (int)mirror_line_type_length(parameters), parameters);
	return true;
}

/* The mirrors among the targets of a task that has run. */
struct mirrors {
	struct dm_task *task;
	void *next;
	bool ended;
};

/* The parameters of the next one, or NULL. */
static const char *next_mirror(struct mirrors *mirrors)
{
	while (!mirrors->ended) {
		uint64_t start;
		uint64_t length;
		char *type = NULL;
		char *parameters = NULL;

		mirrors->next = dm_get_next_target(mirrors->task, mirrors->next, &start, &length,
						   &type, &parameters);
		mirrors->ended = !mirrors->next;
		if (type && parameters && dm_is_mirror_type(type))
			return parameters;
	}
	return NULL;
}

static bool find_log(struct dm_task *table, struct device_entry *entry)
{
	struct mirrors mirrors = {.task = table};
	const char *parameters;

	while ((parameters = next_mirror(&mirrors)))
		if (parse_log(parameters, entry))
			return true;
	return false;
}

/* Reads the live table of a device. 0 with what it says of the log, -ENOENT when it has none. */
static int read_log(struct device_entry *entry)
{
	struct dm_task *task = new_task(DM_DEVICE_TABLE, entry);
	int error = dm_call_run(task);

	if (!error && !find_log(task, entry))
		error = -ENOENT;
	dm_call_free(task);
	return error;
}

static int add_entry(struct device_list *list, const struct dm_names *device)
{
	struct device_entry entry = {
		.major_number = major(device->dev),
		.minor_number = minor(device->dev),
	};
	int error = read_log(&entry);

	/* -EIO is not from the kernel: libdevmapper rejects a device whose name or UUID it cannot decode. */
	if (error)
		return error == -ENOENT || error == -ENXIO || error == -EIO ? 0 : error;
	(void)snprintf(entry.name, sizeof(entry.name), "%s", device->name);
	device_list_add(list, &entry);
	return 0;
}

int device_dm_scan(struct device_list *list)
{
	struct dm_task *task = dm_task_create(DM_DEVICE_LIST);
	const struct dm_names *device;
	int error = dm_call_run(task);

	device = error ? NULL : dm_task_get_names(task);
	while (!error && device && device->dev) {
		error = add_entry(list, device);
		if (!device->next)
			break;
		device = (const struct dm_names *)(const void *)((const char *)device +
								 device->next);
	}
	dm_call_free(task);
	device_list_sort(list);
	return error;
}

static bool is_plain(const char *name)
{
	return !name[strspn(name, PLAIN_LETTERS)];
}

/* Adds the device if it exists and has a log of clogd's. False: that could not be found out. */
static bool add_named(struct device_list *list, const char *name, const char *suffix)
{
	struct device_entry entry = {0};
	struct dm_task *task;
	struct dm_info info;
	int error;

	if (snprintf(entry.name, sizeof(entry.name), "%s%s", name, suffix) >=
	    (int)sizeof(entry.name))
		return true;
	task = dm_call_by_name(DM_DEVICE_TABLE, entry.name);
	error = dm_call_run(task);
	if (!error && dm_task_get_info(task, &info) && info.exists && find_log(task, &entry)) {
		entry.major_number = info.major;
		entry.minor_number = info.minor;
		device_list_add(list, &entry);
	}
	dm_call_free(task);
	return !error || error == -ENXIO;
}

static void name_top(const char *name, char top[DEVICE_NAME_SIZE])
{
	(void)snprintf(top, DEVICE_NAME_SIZE, "%s", name);
	legs_cut_suffix(top);
}

/* Several devices of one split mirror may be named. */
static bool has_top(const char *const *names, size_t count, const char *top)
{
	char other[DEVICE_NAME_SIZE];

	for (size_t i = 0; i < count; i++) {
		name_top(names[i], other);
		if (strcmp(other, top) == 0)
			return true;
	}
	return false;
}

int device_dm_scan_named(const char *const *names, struct device_list *list)
{
	for (size_t i = 0; names[i]; i++) {
		char top[DEVICE_NAME_SIZE];

		name_top(names[i], top);
		if (has_top(names, i, top))
			continue;
		if (!is_plain(top) || !add_named(list, top, "") ||
		    !add_named(list, top, LEGS_WRITE_SUFFIX)) {
			device_list_free(list);
			return device_dm_scan(list);
		}
	}
	device_list_sort(list);
	return 0;
}

void device_list_add(struct device_list *list, const struct device_entry *entry)
{
	list->entries = memory_resize(list->entries, (list->count + 1) * sizeof(*entry));
	list->entries[list->count++] = *entry;
}

void device_list_free(struct device_list *list)
{
	free(list->entries);
	memset(list, 0, sizeof(*list));
}

static int compare_entries(const void *one, const void *other)
{
	return strcmp(((const struct device_entry *)one)->uuid,
		      ((const struct device_entry *)other)->uuid);
}

static int compare_uuid(const void *uuid, const void *entry)
{
	return strcmp(uuid, ((const struct device_entry *)entry)->uuid);
}

void device_list_sort(struct device_list *list)
{
	if (list->count)
		qsort(list->entries, list->count, sizeof(*list->entries), compare_entries);
}

const struct device_entry *device_list_find(const struct device_list *list, const char *uuid)
{
	if (!list->count)
		return NULL;
	return bsearch(uuid, list->entries, list->count, sizeof(*list->entries), compare_uuid);
}

static void take_legs(const char *parameters, const char *uuid, struct device_legs *legs)
{
	struct mirror_line line;

	if (mirror_line_parse(parameters, &line) || strcmp(line.uuid, uuid) != 0)
		return;
	for (size_t i = 0; i < line.leg_count && legs->count < MIRROR_LEGS_MAX; i++) {
		struct write_cache_device *leg = &legs->devices[legs->count];

		legs->count += device_node_parse(line.legs[i].device, &leg->major_number,
						 &leg->minor_number);
	}
}

int device_dm_legs(const struct device_entry *entry, struct device_legs *legs)
{
	struct dm_task *task = new_task(DM_DEVICE_TABLE, entry);
	struct mirrors mirrors = {.task = task};
	int error = dm_call_run(task);
	const char *parameters;

	legs->count = 0;
	while (!error && (parameters = next_mirror(&mirrors)))
		take_legs(parameters, entry->uuid, legs);
	dm_call_free(task);
	return error || legs->count > 0 ? error : -ENOENT;
}

int device_dm_check_devices(const struct device_entry *entry, uint32_t devices_id)
{
	struct dm_task *task = new_task(DM_DEVICE_TABLE, entry);
	struct mirrors mirrors = {.task = task};
	int error = dm_call_run(task);
	const char *parameters = error ? NULL : next_mirror(&mirrors);
	struct mirror_line line;
	bool has_them = parameters && mirror_line_parse(parameters, &line) == 0 &&
			line.devices_id == devices_id;

	dm_call_free(task);
	if (error && error != -ENXIO)
		return error;
	return has_them ? 0 : DEVICE_GONE;
}

int device_dm_errors(const struct device_entry *entry)
{
	struct dm_task *task = new_task(DM_DEVICE_STATUS, entry);
	struct mirrors mirrors = {.task = task};
	int error = dm_call_run(task);
	const char *parameters;

	while (!error && (parameters = next_mirror(&mirrors))) {
		char letters[MIRROR_LETTERS_SIZE];

		if (mirror_line_letters(parameters, letters) &&
		    strpbrk(letters, MIRROR_LETTERS_OF_WRITES))
			error = -EREMOTEIO;
	}
	dm_call_free(task);
	return error;
}

bool device_dm_read_log(struct device_entry *entry)
{
	struct device_entry found = *entry;

	if (read_log(&found) || strcmp(found.uuid, entry->uuid) != 0)
		return false;
	*entry = found;
	return true;
}

/* libdevmapper gives the kernel "gr\xc3\xbcn" for a name with other letters than udev's. */
static void find_typed_name(const struct dm_task *task, struct device_state *state)
{
	char *typed = dm_task_get_name_unmangled(task);
	bool is_name = typed && *typed && !strchr(typed, '/');

	(void)snprintf(state->typed, sizeof(state->typed), "%s", is_name ? typed : state->name);
	dm_free(typed);
}

int device_dm_state(const struct device_entry *entry, struct device_state *state)
{
	struct dm_task *task = new_task(DM_DEVICE_INFO, entry);
	struct dm_info info;
	int error = dm_call_run(task);

	if (!error && (!dm_task_get_info(task, &info) || !info.exists))
		error = -ENXIO;
	if (!error) {
		*state = (struct device_state){
			.suspended = info.suspended,
			.has_inactive_table = info.inactive_table,
			.is_internal = dm_call_found_internal(task),
		};
		(void)snprintf(state->name, sizeof(state->name), "%s", dm_task_get_name(task));
		find_typed_name(task, state);
	}
	dm_call_free(task);
	return error;
}

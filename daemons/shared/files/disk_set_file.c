/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/disk_set_file.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/files/legs_file.h"
#include "daemons/shared/files/mirror_file.h"

#define SET_ENDING    ".set"
#define FORMER_ENDING ".former"
#define SEEN_ENDING   ".names"
#define ENDING_SIZE   24

static_assert(1 + 4 + DISK_SET_BYTES_MAX <= LEGS_FILE_BYTES_MAX, "a set fits into a saved file");
static_assert(sizeof(struct seen_disks) <= LEGS_FILE_BYTES_MAX, "so do the disks' names");

static bool load_set(const char *uuid, const char *ending, struct disk_set *set, uint32_t *node)
{
	uint8_t bytes[LEGS_FILE_BYTES_MAX];
	size_t size = mirror_file_read(uuid, ending, bytes, sizeof(bytes));

	return disk_set_load(bytes, size, set, node);
}

static bool changes_number(const char *uuid, const void *bytes, size_t size)
{
	struct disk_set published;
	struct disk_set next = {0};
	uint32_t node;
	bool changes = load_set(uuid, SET_ENDING, &published, &node) &&
		       disk_set_load(bytes, size, &next, &node) &&
		       next.shape.devices_id != published.shape.devices_id;

	disk_set_free(&published);
	disk_set_free(&next);
	return changes;
}

int disk_set_file_publish(const char *uuid, const void *bytes, size_t size)
{
	int error;

	if (changes_number(uuid, bytes, size))
		(void)mirror_file_link(uuid, SET_ENDING, FORMER_ENDING);
	error = mirror_file_write(uuid, SET_ENDING, bytes, size);
	if (error)
		mirror_file_remove(uuid, SET_ENDING);
	return error;
}

void disk_set_file_withdraw_all(void)
{
	mirror_file_remove_all(SET_ENDING);
}

bool disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node)
{
	return load_set(uuid, SET_ENDING, set, node);
}

bool disk_set_file_load_former(const char *uuid, struct disk_set *set, uint32_t *node)
{
	return load_set(uuid, FORMER_ENDING, set, node);
}

void disk_set_file_forget_former(const char *uuid)
{
	mirror_file_remove(uuid, FORMER_ENDING);
}

/* A file for each number: a table that is only printed must not rename the disks of the one that is in use. */
static void name_paths(uint32_t devices_id, char ending[ENDING_SIZE])
{
	(void)snprintf(ending, ENDING_SIZE, ".paths-%" PRIu32, devices_id);
}

/* The next string of a file, which has a NUL behind its `size` bytes. `string` is zeroed, and stays so if it is too small. */
static void take_string(const char *file, size_t size, size_t *at, char *string, size_t capacity)
{
	size_t length = *at < size ? strlen(file + *at) : 0;

	if (length && length < capacity)
		memcpy(string, file + *at, length);
	*at += length + 1;
}

/* The file has a string with its NUL for each place. */
int disk_set_file_store_paths(const char *uuid, uint32_t devices_id,
			      const char *const paths[DISK_PLACES])
{
	struct bytes_buffer buffer = {0};
	char ending[ENDING_SIZE];
	int error;

	for (size_t place = 0; place < DISK_PLACES; place++) {
		const char *path = paths[place];

		if (path && *path == '/' && strlen(path) < DISK_PATH_SIZE)
			bytes_put_raw(&buffer, path, strlen(path));
		bytes_put_u8(&buffer, '\0');
	}
	name_paths(devices_id, ending);
	error = mirror_file_write(uuid, ending, buffer.data, buffer.size);
	bytes_free(&buffer);
	return error;
}

void disk_set_file_load_paths(const char *uuid, uint32_t devices_id, struct disk_paths *paths)
{
	char text[sizeof(*paths) + 1];
	char ending[ENDING_SIZE];
	size_t size;

	name_paths(devices_id, ending);
	size = mirror_file_read(uuid, ending, text, sizeof(text) - 1);
	text[size] = '\0';
	memset(paths, 0, sizeof(*paths));
	for (size_t place = 0, at = 0; place < DISK_PLACES; place++)
		take_string(text, size, &at, paths->paths[place], DISK_PATH_SIZE);
}

/* --- how this node saw the disks last --- */

static size_t find_seen(const struct seen_disks *seen, const char *id)
{
	size_t i = 0;

	while (i < DISK_PLACES && strcmp(seen->disks[i].id, id) != 0)
		i++;
	return i;
}

bool disk_set_file_note_seen(struct seen_disks *seen, const struct seen_disk *disk)
{
	size_t at = find_seen(seen, disk->id);
	struct seen_disk noted = *disk;
	bool is_news = at == DISK_PLACES;

	if (is_news) {
		at--;
	} else {
		if (!*noted.wwid)
			memcpy(noted.wwid, seen->disks[at].wwid, DISK_ID_SIZE);
		is_news = strcmp(noted.wwid, seen->disks[at].wwid) != 0 ||
			  strcmp(noted.path, seen->disks[at].path) != 0;
	}
	memmove(&seen->disks[1], &seen->disks[0], at * sizeof(seen->disks[0]));
	seen->disks[0] = noted;
	return is_news;
}

/* The file has three strings with their NULs for each disk. */
void disk_set_file_encode_seen(const struct seen_disks *seen, struct bytes_buffer *buffer)
{
	for (size_t i = 0; i < DISK_PLACES && *seen->disks[i].id; i++) {
		const struct seen_disk *disk = &seen->disks[i];

		bytes_put_raw(buffer, disk->id, strlen(disk->id) + 1);
		bytes_put_raw(buffer, disk->wwid, strlen(disk->wwid) + 1);
		bytes_put_raw(buffer, disk->path, strlen(disk->path) + 1);
	}
}

void disk_set_file_publish_seen(const char *uuid, const void *bytes, size_t size)
{
	if (!size || mirror_file_write(uuid, SEEN_ENDING, bytes, size))
		mirror_file_remove(uuid, SEEN_ENDING);
}

void disk_set_file_load_seen(const char *uuid, struct seen_disks *seen)
{
	char text[sizeof(*seen) + 1];
	size_t size = mirror_file_read(uuid, SEEN_ENDING, text, sizeof(text) - 1);
	size_t at = 0;

	text[size] = '\0';
	memset(seen, 0, sizeof(*seen));
	for (size_t i = 0; i < DISK_PLACES; i++) {
		struct seen_disk *disk = &seen->disks[i];

		take_string(text, size, &at, disk->id, sizeof(disk->id));
		take_string(text, size, &at, disk->wwid, sizeof(disk->wwid));
		take_string(text, size, &at, disk->path, sizeof(disk->path));
	}
}

struct seen_disk disk_set_file_find_seen(const char *uuid, const struct label_record *record,
					 const char *id)
{
	struct seen_disk disk = {0};
	struct seen_disks seen;
	size_t at;

	(void)snprintf(disk.id, sizeof(disk.id), "%.*s",
		       (int)(label_is_id(id) ? strcspn(id, "/") : strlen(id)), id);
	disk_set_file_load_seen(uuid, &seen);
	at = find_seen(&seen, disk.id);
	if (at < DISK_PLACES)
		disk = seen.disks[at];
	if (!label_is_id(id))
		memcpy(disk.wwid, disk.id, DISK_ID_SIZE);
	else if (record)
		(void)label_record_get_wwid(record, id, disk.wwid);
	return disk;
}

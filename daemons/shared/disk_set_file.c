/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disk_set_file.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/legs_file.h"
#include "daemons/shared/table_cache.h"

#define SET_ENDING  ".set"
#define SET_VERSION 1
#define ENDING_SIZE 24

static_assert(1 + 4 + DISK_SET_BYTES_MAX <= LEGS_FILE_BYTES_MAX, "a set fits into a saved file");

void disk_set_file_encode(const struct disk_set *set, uint32_t node, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, SET_VERSION);
	bytes_put_u32(buffer, node);
	disk_set_encode(set, buffer);
}

bool disk_set_file_decode(const void *bytes, size_t size, struct disk_set *set, uint32_t *node)
{
	struct bytes_reader reader;

	*set = (struct disk_set){0};
	*node = 0;
	bytes_reader_init(&reader, bytes, size);
	if (bytes_get_u8(&reader) != SET_VERSION)
		return false;
	*node = bytes_get_u32(&reader);
	disk_set_decode(&reader, set);
	if (!bytes_reader_done(&reader))
		disk_set_free(set);
	return bytes_reader_done(&reader);
}

int disk_set_file_publish(const char *uuid, const void *bytes, size_t size)
{
	int error = table_cache_write(uuid, SET_ENDING, bytes, size);

	if (error)
		table_cache_remove(uuid, SET_ENDING);
	return error;
}

void disk_set_file_withdraw_all(void)
{
	table_cache_remove_all(SET_ENDING);
}

bool disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node)
{
	uint8_t bytes[LEGS_FILE_BYTES_MAX];
	size_t size = table_cache_read(uuid, SET_ENDING, bytes, sizeof(bytes));

	return disk_set_file_decode(bytes, size, set, node);
}

/* A file for each number: a table that is only printed must not rename the disks of the one that is in use. */
static void name_paths(uint32_t devices_id, char ending[ENDING_SIZE])
{
	(void)snprintf(ending, ENDING_SIZE, ".paths-%" PRIu32, devices_id);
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
	error = table_cache_write(uuid, ending, buffer.data, buffer.size);
	bytes_free(&buffer);
	return error;
}

void disk_set_file_load_paths(const char *uuid, uint32_t devices_id, struct disk_paths *paths)
{
	char text[sizeof(*paths) + 1];
	char ending[ENDING_SIZE];
	size_t size;

	name_paths(devices_id, ending);
	size = table_cache_read(uuid, ending, text, sizeof(text) - 1);
	text[size] = '\0';
	memset(paths, 0, sizeof(*paths));
	for (size_t place = 0, at = 0; place < DISK_PLACES && at < size; place++) {
		size_t length = strlen(text + at);

		if (length < DISK_PATH_SIZE)
			memcpy(paths->paths[place], text + at, length);
		at += length + 1;
	}
}

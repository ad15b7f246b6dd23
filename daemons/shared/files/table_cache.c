/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/table_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/text_append.h"
#include "common/ulog.h"
#include "daemons/shared/files/atomic_file.h"
#include "daemons/shared/paths.h"

#define DIRECTORY PROCESS_RUN_DIR "/legs"
#define PATH_SIZE (sizeof(DIRECTORY) + 48)

#define CHANGING ".changing"
#define DISKS    ".disks"

static void path_of(const char *uuid, const char *ending, char path[PATH_SIZE])
{
	char name[ULOG_UUID_FILE_SIZE];

	ulog_uuid_file(uuid, name);
	(void)snprintf(path, PATH_SIZE, DIRECTORY "/%s%s", name, ending);
}

int table_cache_write(const char *uuid, const char *ending, const void *bytes, size_t size)
{
	char path[PATH_SIZE];

	path_of(uuid, ending, path);
	(void)mkdir(PROCESS_RUN_DIR, 0700);
	(void)mkdir(DIRECTORY, 0700);
	return atomic_file_write(path, bytes, size, ATOMIC_FILE_SHARED);
}

size_t table_cache_read(const char *uuid, const char *ending, void *bytes, size_t capacity)
{
	char path[PATH_SIZE];
	FILE *file;
	size_t size;

	path_of(uuid, ending, path);
	file = fopen(path, "re");
	if (!file)
		return 0;
	size = fread(bytes, 1, capacity, file);
	(void)fclose(file);
	return size;
}

void table_cache_remove(const char *uuid, const char *ending)
{
	char path[PATH_SIZE];

	path_of(uuid, ending, path);
	(void)unlink(path);
}

void table_cache_store(const char *uuid, const struct dm_table *table)
{
	char text[MIRROR_LINE_SIZE + 32];

	(void)snprintf(text, sizeof(text), "%" PRIu64 " %s\n", table->length_sectors,
		       table->parameters);
	(void)table_cache_write(uuid, "", text, strlen(text));
}

void table_cache_store_disks(const char *uuid, const struct leg_disk *disks, size_t count)
{
	char text[MIRROR_LEGS_MAX * (LEG_DISK_LINE_SIZE + 8)];

	*text = '\0';
	for (size_t i = 0; i < count; i++) {
		char line[LEG_DISK_LINE_SIZE];

		leg_disk_write(&disks[i], line);
		if (disks[i].device[0])
			text_append(text, sizeof(text), "%zu %s\n", i, line);
	}
	(void)table_cache_write(uuid, DISKS, text, strlen(text));
}

void table_cache_load_disks(const char *uuid, struct leg_disk *disks, size_t count)
{
	char path[PATH_SIZE];
	char line[LEG_DISK_LINE_SIZE + 8];
	FILE *file;

	path_of(uuid, DISKS, path);
	file = fopen(path, "re");
	while (file && fgets(line, sizeof(line), file)) {
		char *rest;
		unsigned long place = strtoul(line, &rest, 10);

		if (place < count)
			(void)leg_disk_read(rest, &disks[place]);
	}
	if (file)
		(void)fclose(file);
}

int table_cache_load(const char *uuid, struct dm_table *table)
{
	char line[MIRROR_LINE_SIZE + 32];
	char *end;

	*table = (struct dm_table){.type = "mirror"};
	line[table_cache_read(uuid, "", line, sizeof(line) - 1)] = '\0';
	line[strcspn(line, "\n")] = '\0';
	table->length_sectors = strtoull(line, &end, 10);
	if (*end != ' ' || strlen(end + 1) >= sizeof(table->parameters))
		return -ENODATA;
	memcpy(table->parameters, end + 1, strlen(end + 1) + 1);
	return 0;
}

void table_cache_begin_change(const char *uuid, uint64_t sectors)
{
	char path[PATH_SIZE];
	int descriptor;

	if (table_cache_write(uuid, CHANGING, &sectors, sizeof(sectors)) == 0)
		return;
	/* An empty file needs no room. */
	path_of(uuid, CHANGING, path);
	descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (descriptor >= 0)
		close(descriptor);
}

void table_cache_end_change(const char *uuid)
{
	table_cache_remove(uuid, CHANGING);
}

uint64_t table_cache_changing_sectors(const char *uuid)
{
	uint64_t sectors;

	return table_cache_read(uuid, CHANGING, &sectors, sizeof(sectors)) == sizeof(sectors)
		       ? sectors
		       : 0;
}

bool table_cache_is_changing(const char *uuid)
{
	char path[PATH_SIZE];

	path_of(uuid, CHANGING, path);
	return access(path, F_OK) == 0;
}

static bool has_ending(const char *name, const char *ending)
{
	const char *last = strrchr(name, '.');

	return last && strcmp(last, ending) == 0;
}

void table_cache_remove_all(const char *ending)
{
	DIR *directory = opendir(DIRECTORY);
	const struct dirent *entry;

	while (directory && (entry = readdir(directory)))
		if (has_ending(entry->d_name, ending))
			(void)unlinkat(dirfd(directory), entry->d_name, 0);
	if (directory)
		(void)closedir(directory);
}

bool table_cache_any_changing(void)
{
	DIR *directory = opendir(DIRECTORY);
	const struct dirent *entry;
	bool any = false;

	while (directory && !any && (entry = readdir(directory)))
		any = has_ending(entry->d_name, CHANGING);
	if (directory)
		(void)closedir(directory);
	return any;
}

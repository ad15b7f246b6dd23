/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/mirror_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/ulog.h"
#include "daemons/shared/files/atomic_file.h"
#include "daemons/shared/paths.h"

#define DIRECTORY PROCESS_RUN_DIR "/legs"
#define PATH_SIZE (sizeof(DIRECTORY) + 48)

static void path_of(const char *uuid, const char *ending, char path[PATH_SIZE])
{
	char name[ULOG_UUID_FILE_SIZE];

	ulog_uuid_file(uuid, name);
	(void)snprintf(path, PATH_SIZE, DIRECTORY "/%s%s", name, ending);
}

int mirror_file_write(const char *uuid, const char *ending, const void *bytes, size_t size)
{
	char path[PATH_SIZE];
	int error;

	path_of(uuid, ending, path);
	error = atomic_file_write(path, bytes, size, ATOMIC_FILE_SHARED);
	if (error != -ENOENT)
		return error;
	(void)mkdir(PROCESS_RUN_DIR, 0700);
	(void)mkdir(DIRECTORY, 0700);
	return atomic_file_write(path, bytes, size, ATOMIC_FILE_SHARED);
}

size_t mirror_file_read(const char *uuid, const char *ending, void *bytes, size_t capacity)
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

int mirror_file_link(const char *uuid, const char *ending, const char *new_ending)
{
	char path[PATH_SIZE];
	char new_path[PATH_SIZE];

	path_of(uuid, ending, path);
	path_of(uuid, new_ending, new_path);
	(void)unlink(new_path);
	return link(path, new_path) ? -errno : 0;
}

void mirror_file_remove(const char *uuid, const char *ending)
{
	char path[PATH_SIZE];

	path_of(uuid, ending, path);
	(void)unlink(path);
}

void mirror_file_touch(const char *uuid, const char *ending)
{
	char path[PATH_SIZE];
	int descriptor;

	path_of(uuid, ending, path);
	descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (descriptor >= 0)
		close(descriptor);
}

bool mirror_file_exists(const char *uuid, const char *ending)
{
	char path[PATH_SIZE];

	path_of(uuid, ending, path);
	return access(path, F_OK) == 0;
}

static bool has_ending(const char *name, const char *ending)
{
	const char *last = strrchr(name, '.');

	return last && strcmp(last, ending) == 0;
}

void mirror_file_remove_all(const char *ending)
{
	DIR *directory = opendir(DIRECTORY);
	const struct dirent *entry;

	while (directory && (entry = readdir(directory)))
		if (has_ending(entry->d_name, ending))
			(void)unlinkat(dirfd(directory), entry->d_name, 0);
	if (directory)
		(void)closedir(directory);
}

bool mirror_file_any(const char *ending)
{
	DIR *directory = opendir(DIRECTORY);
	const struct dirent *entry;
	bool any = false;

	while (directory && !any && (entry = readdir(directory)))
		any = has_ending(entry->d_name, ending);
	if (directory)
		(void)closedir(directory);
	return any;
}

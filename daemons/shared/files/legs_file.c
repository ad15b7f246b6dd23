/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/legs_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/text_append.h"
#include "common/ulog.h"
#include "daemons/shared/files/atomic_file.h"

static bool directory(const char *parent, char path[PATH_MAX])
{
	return snprintf(path, PATH_MAX, "%s/legs", parent) < PATH_MAX - 32;
}

/* Without a write, which would wait if the file system lies on a mirror whose writes are held. */
bool legs_file_works(void)
{
	char path[PATH_MAX];
	struct statvfs space;

	if (!directory(saved_files_directory(true), path) ||
	    (mkdir(path, 0700) < 0 && errno != EEXIST) || access(path, W_OK) < 0 ||
	    statvfs(path, &space) < 0)
		return false;
	return (space.f_bfree > 0 || space.f_blocks == 0) &&
	       (space.f_ffree > 0 || space.f_files == 0);
}

void legs_file_name(enum saved_kind what, const char *uuid, char name[LEGS_FILE_NAME_SIZE])
{
	ulog_uuid_file(uuid, name);
	text_append(name, LEGS_FILE_NAME_SIZE, "%s", saved_files[what].name);
}

enum saved_kind legs_file_kind(const char *name)
{
	enum saved_kind what = 0;

	if (strspn(name, "0123456789abcdef") != 16)
		return SAVED_KINDS;
	while (what < SAVED_KINDS && (saved_files[what].place != SAVED_IN_LEGS ||
				      strcmp(name + 16, saved_files[what].name) != 0))
		what++;
	return what;
}

static int path_in(const char *parent, const char *name, char path[PATH_MAX])
{
	if (!directory(parent, path))
		return -ENAMETOOLONG;
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return -errno;
	text_append(path, PATH_MAX, "/%s", name);
	return 0;
}

int legs_file_path(const char *name, char path[PATH_MAX])
{
	return path_in(saved_files_directory(true), name, path);
}

static int find_path(const char *parent, enum saved_kind what, const char *uuid,
		     char path[PATH_MAX])
{
	char name[LEGS_FILE_NAME_SIZE];

	legs_file_name(what, uuid, name);
	return path_in(parent, name, path);
}

/* A file has the uuid, a NUL, and the bytes. */
int legs_file_store_in(const char *parent, enum saved_kind what, const char *uuid,
		       const void *bytes, size_t size)
{
	struct bytes_buffer contents = {0};
	char path[PATH_MAX];
	int error = find_path(parent, what, uuid, path);

	if (error)
		return error;
	if (size == 0)
		return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
	bytes_put_raw(&contents, uuid, strlen(uuid) + 1);
	bytes_put_raw(&contents, bytes, size);
	error = atomic_file_write(path, contents.data, contents.size, ATOMIC_FILE_DURABLE);
	bytes_free(&contents);
	return error;
}

int legs_file_store(enum saved_kind what, const char *uuid, const void *bytes, size_t size)
{
	return legs_file_store_in(saved_files_directory(true), what, uuid, bytes, size);
}

bool legs_file_exists(enum saved_kind what, const char *uuid)
{
	char path[PATH_MAX];

	return find_path(saved_files_directory(false), what, uuid, path) == 0 &&
	       access(path, F_OK) == 0;
}

int legs_file_truncate(enum saved_kind what, const char *uuid)
{
	char path[PATH_MAX];
	int error = find_path(saved_files_directory(false), what, uuid, path);

	return error ? error : atomic_file_truncate(path, strlen(uuid) + 2);
}

/* False: the file is damaged. */
static bool load_file(int directory_descriptor, const char *name,
		      const struct legs_file_reader *reader)
{
	char bytes[ULOG_UUID_SIZE + LEGS_FILE_BYTES_MAX];
	char expected[ULOG_UUID_FILE_SIZE];
	int descriptor = openat(directory_descriptor, name, O_RDONLY | O_CLOEXEC);
	ssize_t size = descriptor >= 0 && atomic_file_is_intact(descriptor)
			       ? read(descriptor, bytes, sizeof(bytes))
			       : -1;
	size_t uuid_size = size > 0 ? strnlen(bytes, (size_t)size) + 1 : 0;

	if (descriptor >= 0)
		close(descriptor);
	if (uuid_size <= 1 || uuid_size > ULOG_UUID_SIZE || uuid_size >= (size_t)size)
		return false;
	ulog_uuid_file(bytes, expected);
	return strncmp(name, expected, strlen(expected)) == 0 &&
	       reader->take(reader->context, bytes, bytes + uuid_size, (size_t)size - uuid_size);
}

void legs_file_load_from(const char *parent, enum saved_kind what,
			 const struct legs_file_reader *reader)
{
	char path[PATH_MAX];
	const struct dirent *entry;
	DIR *files = directory(parent, path) ? opendir(path) : NULL;

	while (files && (entry = readdir(files))) {
		char file[PATH_MAX + sizeof(entry->d_name)];

		if (legs_file_kind(entry->d_name) != what)
			continue;
		if (load_file(dirfd(files), entry->d_name, reader) || !reader->damaged)
			continue;
		(void)snprintf(file, sizeof(file), "%s/%s", path, entry->d_name);
		reader->damaged(reader->context, file);
	}
	if (files)
		(void)closedir(files);
}

struct unchecked {
	void *context;
	void (*take)(void *context, const char *uuid, const void *bytes, size_t size);
};

static bool take_unchecked(void *context, const char *uuid, const void *bytes, size_t size)
{
	const struct unchecked *unchecked = context;

	unchecked->take(unchecked->context, uuid, bytes, size);
	return true;
}

void legs_file_load(enum saved_kind what, void *context,
		    void (*take)(void *context, const char *uuid, const void *bytes, size_t size))
{
	struct unchecked unchecked = {context, take};

	legs_file_load_from(saved_files_directory(false), what,
			    &(struct legs_file_reader){.context = &unchecked,
						       .take = take_unchecked});
}

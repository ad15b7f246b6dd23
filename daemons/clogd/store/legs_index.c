/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/legs_index.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/files/atomic_file.h"

#define INDEX_NAME "records.index"

static bool is_record(const char *name)
{
	enum saved_kind kind = legs_file_kind(name);

	return kind < SAVED_KINDS && saved_files[kind].is_vital;
}

/* False: it was listed already. */
static bool add_name(struct legs_index *index, const char *name)
{
	char *copy;

	if (uuidmap_find(&index->names, name))
		return false;
	copy = memory_string(name);
	uuidmap_add(&index->names, copy, copy);
	return true;
}

/* False: the file is damaged. */
static bool read_names(struct legs_index *index, FILE *file, const char *directory)
{
	char name[LEGS_FILE_NAME_SIZE + 1];
	char path[PATH_MAX + sizeof(name)];

	while (fgets(name, sizeof(name), file)) {
		size_t length = strspn(name, ".0123456789abcdefghijklmnopqrstuvwxyz");

		if (length == 0 || name[length] != '\n')
			return false;
		name[length] = '\0';
		(void)snprintf(path, sizeof(path), "%s%s", directory, name);
		if (access(path, F_OK) == 0) {
			(void)add_name(index, name);
		} else {
			log_error("%s is missing", path);
			index->is_dirty = true;
		}
	}
	return !ferror(file) && ftell(file) > 0;
}

/* Version 0.2.0 has stored records without an index, and a crash may come between a file and its entry. */
static void add_unlisted(struct legs_index *index, const char *directory)
{
	DIR *files = opendir(directory);
	const struct dirent *entry;

	if (!files)
		return;
	while ((entry = readdir(files)))
		if (is_record(entry->d_name) && add_name(index, entry->d_name))
			index->is_dirty = true;
	(void)closedir(files);
}

bool legs_index_load(struct legs_index *index)
{
	char directory[PATH_MAX], path[PATH_MAX];
	bool is_intact;
	FILE *file;

	if (legs_file_path("", directory) || legs_file_path(INDEX_NAME, path))
		return true;
	file = fopen(path, "re");
	if (file ? !atomic_file_is_intact(fileno(file)) || !read_names(index, file, directory)
		 : errno != ENOENT) {
		log_error("%s is damaged", path);
		index->is_dirty = true;
	}
	if (file)
		(void)fclose(file);
	is_intact = !index->is_dirty;
	add_unlisted(index, directory);
	return is_intact;
}

void legs_index_add(struct legs_index *index, enum saved_kind what, const char *uuid)
{
	char name[LEGS_FILE_NAME_SIZE];

	legs_file_name(what, uuid, name);
	if (add_name(index, name))
		index->is_dirty = true;
}

void legs_index_remove(struct legs_index *index, enum saved_kind what, const char *uuid)
{
	char name[LEGS_FILE_NAME_SIZE];
	char *listed;

	legs_file_name(what, uuid, name);
	listed = uuidmap_remove(&index->names, name);
	if (listed)
		index->is_dirty = true;
	free(listed);
}

int legs_index_store(struct legs_index *index)
{
	struct bytes_buffer text = {0};
	char path[PATH_MAX];
	const char *name;
	int error = legs_file_path(INDEX_NAME, path);

	if (error || (!index->is_dirty && access(path, F_OK) == 0))
		return error;
	for (size_t i = 0; (name = uuidmap_at(&index->names, i)); i++) {
		bytes_put_raw(&text, name, strlen(name));
		bytes_put_raw(&text, "\n", 1);
	}
	if (text.size)
		error = atomic_file_write(path, text.data, text.size, ATOMIC_FILE_DURABLE);
	else if (unlink(path) < 0 && errno != ENOENT)
		error = -errno;
	bytes_free(&text);
	index->is_dirty = error != 0;
	return error;
}

void legs_index_free(struct legs_index *index)
{
	uuidmap_clear(&index->names, free);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Results in files, below clogd's directory for what outlives a reboot. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/clogctl/compare/result.h"
#include "daemons/shared/files/atomic_file.h"
#include "daemons/shared/files/saved_files.h"

#define FILE_MAX (64U * 1024 * 1024)

static const char *const endings[RESULT_FILES] = {
	[RESULT_FINISHED] = "", [RESULT_UNFINISHED] = ".unfinished"};

static int directory_of(bool is_needed, char path[PATH_MAX])
{
	if (snprintf(path, PATH_MAX, "%s/verify", saved_files_directory(is_needed)) >= PATH_MAX)
		return -ENAMETOOLONG;
	return !is_needed || mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : -errno;
}

static int path_of(enum result_file file, const char *uuid, bool is_needed, char path[PATH_MAX])
{
	char directory[PATH_MAX];
	char name[ULOG_UUID_FILE_SIZE];
	int error = directory_of(is_needed, directory);

	ulog_uuid_file(uuid, name);
	if (!error &&
	    snprintf(path, PATH_MAX, "%s/%s%s", directory, name, endings[file]) >= PATH_MAX)
		error = -ENAMETOOLONG;
	return error;
}

static int read_text(FILE *file, struct bytes_buffer *text)
{
	char piece[4096];
	size_t size;

	while ((size = fread(piece, 1, sizeof(piece), file)) > 0) {
		if (text->size + size > FILE_MAX)
			return -EBADMSG;
		bytes_put_raw(text, piece, size);
	}
	bytes_put_u8(text, 0);
	return ferror(file) ? -EIO : 0;
}

int result_load(enum result_file file, const char *uuid, struct result *result)
{
	struct bytes_buffer text = {0};
	char path[PATH_MAX];
	int error = path_of(file, uuid, false, path);
	FILE *input = error ? NULL : fopen(path, "re");

	if (error || !input)
		return error ? error : -errno;
	error = atomic_file_is_intact(fileno(input)) ? read_text(input, &text) : -EBADMSG;
	(void)fclose(input);
	if (!error)
		error = result_decode((const char *)text.data, result);
	bytes_free(&text);
	return error;
}

int result_store(const struct result *result)
{
	enum result_file file = result_is_finished(result) ? RESULT_FINISHED : RESULT_UNFINISHED;
	struct bytes_buffer text = {0};
	char path[PATH_MAX];
	int error = path_of(file, result->uuid, true, path);

	if (error)
		return error;
	result_encode(result, &text);
	error = atomic_file_write(path, text.data, text.size, ATOMIC_FILE_DURABLE);
	bytes_free(&text);
	if (!error && file == RESULT_FINISHED &&
	    !path_of(RESULT_UNFINISHED, result->uuid, false, path))
		(void)unlink(path);
	return error;
}

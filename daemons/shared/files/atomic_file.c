/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/atomic_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

static int write_all(int descriptor, const char *bytes, size_t size)
{
	while (size > 0) {
		ssize_t written = write(descriptor, bytes, size);

		if (written < 0 && errno == EINTR)
			continue;
		if (written <= 0)
			return written < 0 ? -errno : -ENOSPC;
		bytes += written;
		size -= (size_t)written;
	}
	return 0;
}

static int sync_directory_of(const char *path)
{
	char copy[PATH_MAX];
	int descriptor;
	int error;

	(void)snprintf(copy, sizeof(copy), "%s", path);
	descriptor = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (descriptor < 0)
		return -errno;
	error = fsync(descriptor) < 0 ? -errno : 0;
	close(descriptor);
	return error;
}

int atomic_file_write(const char *path, const void *bytes, size_t size, unsigned int flags)
{
	char temporary[PATH_MAX];
	int length = flags & ATOMIC_FILE_SHARED
			     ? snprintf(temporary, PATH_MAX, "%s.%d", path, (int)getpid())
			     : snprintf(temporary, PATH_MAX, "%s.new", path);
	int descriptor;
	int error;

	if (length >= PATH_MAX)
		return -ENAMETOOLONG;
	descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
			  flags & ATOMIC_FILE_PUBLIC ? 0666 : 0600);
	if (descriptor < 0)
		return -errno;
	error = write_all(descriptor, bytes, size);
	if (!error && (flags & ATOMIC_FILE_DURABLE) && fsync(descriptor) < 0)
		error = -errno;
	if (!error && rename(temporary, path) < 0)
		error = -errno;
	if (error)
		(void)unlink(temporary);
	else if (flags & ATOMIC_FILE_DURABLE)
		error = sync_directory_of(path);
	if (close(descriptor) < 0 && !error)
		error = -errno;
	return error;
}

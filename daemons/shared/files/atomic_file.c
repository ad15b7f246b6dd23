/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/atomic_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/bytes.h"

#define CHECKSUM_NAME   "user.clogd.fnv1a"
#define CHECKSUM_DIGITS 16

static void write_checksum(uint64_t hash, char text[CHECKSUM_DIGITS + 1])
{
	(void)snprintf(text, CHECKSUM_DIGITS + 1, "%016" PRIx64, hash);
}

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
	char checksum[CHECKSUM_DIGITS + 1];
	int descriptor;
	int error;

	if (length >= PATH_MAX)
		return -ENAMETOOLONG;
	descriptor = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
			  flags & ATOMIC_FILE_PUBLIC ? 0666 : 0600);
	if (descriptor < 0)
		return -errno;
	error = write_all(descriptor, bytes, size);
	write_checksum(bytes_hash(BYTES_HASH_START, bytes, size), checksum);
	/* A file that cannot be checked is better than none. */
	(void)fsetxattr(descriptor, CHECKSUM_NAME, checksum, CHECKSUM_DIGITS, 0);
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

bool atomic_file_is_intact(int descriptor)
{
	char expected[CHECKSUM_DIGITS + 1] = "";
	char found[CHECKSUM_DIGITS + 1];
	uint64_t hash = BYTES_HASH_START;
	char piece[4096];
	ssize_t length;

	/* It may have none, the file system may have no attributes, or a security policy may hide them. */
	if (fgetxattr(descriptor, CHECKSUM_NAME, expected, CHECKSUM_DIGITS) < 0)
		return errno == ENODATA || errno == ENOTSUP || errno == EACCES || errno == EPERM;
	for (off_t at = 0; (length = pread(descriptor, piece, sizeof(piece), at)) > 0; at += length)
		hash = bytes_hash(hash, piece, (size_t)length);
	write_checksum(hash, found);
	return length == 0 && strcmp(found, expected) == 0;
}

int atomic_file_truncate(const char *path, size_t size)
{
	int descriptor = open(path, O_WRONLY | O_CLOEXEC);
	int error = 0;

	if (descriptor < 0)
		return -errno;
	(void)fremovexattr(descriptor, CHECKSUM_NAME);
	if (ftruncate(descriptor, (off_t)size) < 0 || fsync(descriptor) < 0)
		error = -errno;
	close(descriptor);
	return error;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces a file so that a reader finds either the old contents or the new ones. The new contents go to a temporary file,
 * whose name is the file's with a suffix, and which is renamed. After a failure the file is unchanged and no temporary file
 * remains; after a crash one may, so whoever lists the directory must skip names with an unknown suffix.
 *
 * A file gets a checksum as an extended attribute, where the file system has these. That leaves its contents as older versions
 * read them, and a file that one of those has replaced has no checksum instead of a wrong one.
 */
#ifndef CLOGD_DAEMONS_ATOMIC_FILE_H
#define CLOGD_DAEMONS_ATOMIC_FILE_H

#include <stdbool.h>
#include <stddef.h>

enum atomic_file_flags {
	/* The file and its directory are synced. If only the latter fails, the file is replaced although the call fails. */
	ATOMIC_FILE_DURABLE = 1 << 0,
	/* Several processes may write it at once, so each uses a temporary file of its own. */
	ATOMIC_FILE_SHARED = 1 << 1,
	/* Everybody may read it, as far as the umask allows. Otherwise only its owner can. */
	ATOMIC_FILE_PUBLIC = 1 << 2,
};

/* 0 or a negative errno. The directory must exist. */
int atomic_file_write(const char *path, const void *bytes, size_t size, unsigned int flags);
/* False: the open file does not match its checksum, or cannot be read. Its position stays. */
bool atomic_file_is_intact(int descriptor);
/* Shortens the file in place, which works on a full file system too, and drops its checksum. 0 or a negative errno. */
int atomic_file_truncate(const char *path, size_t size);

#endif

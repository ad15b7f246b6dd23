/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk that is to take the place of a leg or of the log device: whether it may. */
#ifndef CLOGD_CLOGCTL_REPLACE_DISK_H
#define CLOGD_CLOGCTL_REPLACE_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/mirror_line.h"

#define REPLACE_DISK_NUMBER_SIZE 24
#define REPLACE_LOG_PLACE        SIZE_MAX /* the log device's, where legs have theirs */

struct replace_disk {
	const char *path;
	char number[REPLACE_DISK_NUMBER_SIZE]; /* MAJOR:MINOR */
	int descriptor; /* for reading and writing whole blocks past the cache */
};

/*
 * Opens it when it exists, is large enough, is used by nobody, not by this mirror either, and is empty. A leg's
 * sectors must not be larger than the mirror's `sector_bytes`. `place`: of the
 * leg, the first being 0, or REPLACE_LOG_PLACE. 0, or a negative errno with a sentence: what is wrong and what is allowed.
 */
int replace_disk_open(const char *path, const struct mirror_line *configured, size_t place,
		      uint64_t length_sectors, uint64_t region_bytes, uint32_t sector_bytes,
		      struct replace_disk *disk, char *reason, size_t size);

#endif

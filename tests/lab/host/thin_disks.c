/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into User-Mode Linux (LD_PRELOAD): decides how a disk answers a request to zero itself.
 *
 * The kernel passes that on to the image as FALLOC_FL_ZERO_RANGE, which works on some file systems of the host and not on others.
 * Here it depends on two bits of the image's mode instead, which lablib/host/disks.py sets.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#define THIN  S_IXUSR
#define LYING S_IXGRP /* it reports success, and does nothing */

typedef int fallocate_fn(int descriptor, int mode, off64_t offset, off64_t length);

int fallocate64(int descriptor, int mode, off64_t offset, off64_t length)
{
	struct stat image;

	if (fstat(descriptor, &image))
		return -1;
	if (image.st_mode & LYING)
		return 0;
	if (mode & FALLOC_FL_ZERO_RANGE && !(image.st_mode & THIN)) {
		errno = EOPNOTSUPP;
		return -1;
	}
	if (mode & FALLOC_FL_ZERO_RANGE)
		mode = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
	return ((fallocate_fn *)dlsym(RTLD_NEXT, "fallocate64"))(descriptor, mode, offset, length);
}

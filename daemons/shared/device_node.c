/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/device_node.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

static bool parse_number(const char **text, unsigned *number)
{
	unsigned long value;
	char *end;

	if (**text < '0' || **text > '9')
		return false;
	errno = 0;
	value = strtoul(*text, &end, 10);
	if (errno || value > UINT_MAX)
		return false;
	*text = end;
	*number = (unsigned)value;
	return true;
}

bool device_node_parse(const char *text, unsigned *major_number, unsigned *minor_number)
{
	return parse_number(&text, major_number) && *text++ == ':' &&
	       parse_number(&text, minor_number) && *text == '\0';
}

static bool is_device(int descriptor, dev_t number)
{
	struct stat status;

	return fstat(descriptor, &status) == 0 && S_ISBLK(status.st_mode) &&
	       status.st_rdev == number;
}

/* mkostemp makes a name of our own; the node then takes its place. */
static int open_own_node(const char *directory, dev_t number, int flags)
{
	char path[PATH_MAX];
	int descriptor;

	if (snprintf(path, sizeof(path), "%s/clogd-node-XXXXXX", directory) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	descriptor = mkostemp(path, O_CLOEXEC);
	if (descriptor < 0)
		return -errno;
	close(descriptor);
	if (unlink(path) || mknod(path, S_IFBLK | 0600, number))
		return -errno;
	descriptor = open(path, flags);
	if (descriptor < 0)
		descriptor = -errno;
	(void)unlink(path);
	return descriptor;
}

/* -ENOENT: another node of that device may work. */
static int open_listed(const char *path, dev_t number, int flags)
{
	int descriptor = open(path, flags);

	if (descriptor >= 0 && is_device(descriptor, number))
		return descriptor;
	if (descriptor >= 0) /* a stale link: another device took its target's name */
		close(descriptor);
	else if (errno != ENOENT && errno != ENOTDIR && errno != ENXIO && errno != EACCES)
		return -errno;
	return -ENOENT;
}

/* The kernel makes this node also where no udev runs. */
static int open_kernels_node(dev_t number, int flags)
{
	char target[PATH_MAX] = "";
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(number), minor(number));
	if (readlink(path, target, sizeof(target) - 1) < 0 || !strrchr(target, '/'))
		return -ENOENT;
	(void)snprintf(path, sizeof(path), "/dev%s", strrchr(target, '/'));
	return open_listed(path, number, flags);
}

int device_node_open(const char *directory, unsigned major_number, unsigned minor_number, int flags)
{
	dev_t number = makedev(major_number, minor_number);
	char path[64];
	int descriptor;

	(void)snprintf(path, sizeof(path), "/dev/block/%u:%u", major_number, minor_number);
	descriptor = open_listed(path, number, flags);
	if (descriptor == -ENOENT)
		descriptor = open_kernels_node(number, flags);
	return descriptor == -ENOENT ? open_own_node(directory, number, flags) : descriptor;
}

int device_node_open_kept(const char *directory, unsigned major_number, unsigned minor_number,
			  int flags)
{
	dev_t number = makedev(major_number, minor_number);
	char path[PATH_MAX];
	int descriptor;

	/* LVM takes each node in /dev for a name of its device, except those that begin with a dot. */
	if (snprintf(path, sizeof(path), "%s/.clogd-%u:%u", directory, major_number,
		     minor_number) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	(void)mknod(path, S_IFBLK | 0600, number);
	descriptor = open_listed(path, number, flags);
	return descriptor == -ENOENT
		       ? device_node_open(directory, major_number, minor_number, flags)
		       : descriptor;
}

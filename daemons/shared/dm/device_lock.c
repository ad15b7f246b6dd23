/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/device_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/paths.h"

int device_lock_open(const char *name)
{
	char path[sizeof(PROCESS_TABLE_LOCK) + DEVICE_NAME_SIZE];
	int descriptor;

	(void)snprintf(path, sizeof(path), PROCESS_TABLE_LOCK, name);
	descriptor = open(path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (descriptor < 0)
		return -errno;
	if (flock(descriptor, LOCK_EX | LOCK_NB) == 0)
		return descriptor;
	close(descriptor);
	return -EBUSY;
}

int device_lock_name(const char *name)
{
	int descriptor = device_lock_open(name);

	return descriptor < 0 ? descriptor : 0;
}

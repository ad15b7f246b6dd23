/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/dm/device_lock.h"

#include <assert.h>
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
	int error;

	(void)snprintf(path, sizeof(path), PROCESS_TABLE_LOCK, name);
	descriptor = open(path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (descriptor < 0)
		return -errno;
	if (flock(descriptor, LOCK_EX | LOCK_NB) == 0)
		return descriptor;
	error = errno == EWOULDBLOCK ? -EBUSY : -errno;
	close(descriptor);
	return error;
}

static int held[2];
static size_t held_count;

int device_lock_name(const char *name)
{
	int descriptor = device_lock_open(name);

	if (descriptor < 0)
		return descriptor;
	assert(held_count < sizeof(held) / sizeof(held[0]));
	held[held_count++] = descriptor;
	return 0;
}

void device_lock_release_all(void)
{
	while (held_count)
		close(held[--held_count]);
}

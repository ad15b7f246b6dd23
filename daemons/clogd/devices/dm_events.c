/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/dm_events.h"

#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "daemons/shared/paths.h"

/* linux/dm-ioctl.h of an older kernel may lack it; the number is the kernel's for good. */
#ifndef DM_DEV_ARM_POLL
#define DM_DEV_ARM_POLL _IOWR(DM_IOCTL, 17, struct dm_ioctl)
#endif

static int arm(int descriptor)
{
	struct dm_ioctl request = {
		.version = {4, 37, 0}, /* the first that has it */
		.data_size = sizeof(request),
	};

	return ioctl(descriptor, DM_DEV_ARM_POLL, &request);
}

int dm_events_open(void)
{
	int descriptor = open(DM_CONTROL_PATH, O_RDWR | O_CLOEXEC);

	if (descriptor >= 0 && arm(descriptor) < 0) {
		close(descriptor);
		return -1;
	}
	return descriptor;
}

bool dm_events_any(int descriptor)
{
	struct pollfd events = {.fd = descriptor, .events = POLLIN};

	return poll(&events, 1, 0) == 1;
}

void dm_events_take(int descriptor)
{
	(void)arm(descriptor);
}

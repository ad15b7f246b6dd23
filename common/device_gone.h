/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLOGD_COMMON_DEVICE_GONE_H
#define CLOGD_COMMON_DEVICE_GONE_H

#include <errno.h>
#include <string.h>

/*
 * The result of a task whose mirror does not exist on this node. The daemon concludes that its kernel no longer writes, so
 * this is a negative errno that no file, device or process call returns.
 */
#define DEVICE_GONE (-EIDRM)

/* `result` is DEVICE_GONE or another negative errno. */
static inline const char *device_strerror(int result)
{
	return strerror(result == DEVICE_GONE ? ENODEV : -result);
}

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which block devices may lose what was written to them: the kernel says it in
 * queue/write_cache. A stack (device-mapper, md) may say "write through" though
 * a device below it says "write back", for it asks them when its table is loaded.
 */
#ifndef CLOGD_DAEMONS_WRITE_CACHE_H
#define CLOGD_DAEMONS_WRITE_CACHE_H

#include <stdbool.h>
#include <stddef.h>

#define WRITE_CACHE_DEVICES_MAX 64

struct write_cache_device {
	unsigned major_number;
	unsigned minor_number;
};

/* Devices to be flushed, each once. */
struct write_caches {
	struct write_cache_device devices[WRITE_CACHE_DEVICES_MAX];
	size_t count;
};

/*
 * Adds the uppermost devices with a volatile cache of the stack that ends in
 * this device: a flush of them reaches all below. `sysfs` is "/sys". 0;
 * -ENOENT: there is no such device; -E2BIG: there are too many; -ELOOP.
 */
int write_cache_find(const char *sysfs, struct write_cache_device device,
		     struct write_caches *caches);
/* Some device of the stack that ends in `device` (MAJOR:MINOR) has a volatile cache, or that cannot be told. */
bool write_cache_is_volatile(const char *device);

#endif

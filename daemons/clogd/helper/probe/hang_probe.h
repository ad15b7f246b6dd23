/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks many devices at once, and waits only briefly. Only for helper processes. */
#ifndef CLOGD_DAEMONS_HANG_PROBE_H
#define CLOGD_DAEMONS_HANG_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/dm/device_dm.h"

#define HANG_PROBE_MS 2000

struct hang_result {
	bool has_ended;
	bool works;
	uint16_t legs_with_errors; /* by their position in the mirror's table */
};

struct hang_probe {
	const char *device; /* MAJOR:MINOR */
	/*
	 * "": a block is read from the device. Otherwise the device is the mirror with this name, and its status is read.
	 * That can hang too: a kernel that reconnects to a new daemon waits for the log device.
	 */
	char mirror[DEVICE_NAME_SIZE];
	struct hang_result result;
};

/* 0, or a negative errno if not all probes could be started. */
int hang_probe_all(struct hang_probe *probes, size_t count);

#endif

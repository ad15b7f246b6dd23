/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's mirror devices, found by the uuid of their log. Device-mapper is
 * asked in threads only: it waits for the kernel, which may be waiting for this
 * daemon's answers.
 */
#ifndef CLOGD_DAEMONS_DEVICE_H
#define CLOGD_DAEMONS_DEVICE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"
#include "daemons/clogd/process/workers.h"

struct devices;

struct devices_settings {
	struct workers *workers; /* borrowed; results come from its dispatch */
	void *context;
	/* A device_change() has ended, with a result as for engine_device_changed(). */
	void (*changed)(void *context, const char *uuid, enum device_change_kind kind, int result);
	/* A device_read_errors() has ended: as device_dm_errors(). */
	void (*errors_read)(void *context, const char *uuid, int result);
	/* A device_find_live() has ended: -EEXIST: there is one; 0: there is none; or another negative errno. */
	void (*live_found)(void *context, const char *uuid, int result);
	/* Answers devices_refresh(): device_name() is up to date. */
	void (*refreshed)(void *context);
};

struct devices_counters {
	uint64_t cycled;
	uint64_t cycles_busy;   /* skipped because somebody else had suspended the device */
	uint64_t cycles_failed; /* for another reason */
	uint64_t woken;
};

struct devices *devices_new(const struct devices_settings *settings);
void devices_free(struct devices *devices);

/* Only one call may be outstanding for each log. */
void device_change(struct devices *devices, const char *uuid, struct device_change change);
/* Reads from the mirror, which makes its kernel thread run. There is no callback. */
void device_wake(struct devices *devices, const char *uuid);
/* Asks whether the kernel has had errors of the legs. Overlapping calls get one answer. */
void device_read_errors(struct devices *devices, const char *uuid);
/* Asks whether a device that is not suspended has this log. Overlapping calls get one answer. */
void device_find_live(struct devices *devices, const char *uuid);
/* A table was loaded, resumed or removed: names that were read before this may be wrong. */
void devices_changed(struct devices *devices);
/*
 * Calls `refreshed` as soon as the names are up to date, which may be at once. Reading them costs a request to this
 * daemon for each device, so they are cached, and a rename may show some seconds late.
 */
void devices_refresh(struct devices *devices);
/* The same for a caller that asks again and again: does nothing for a while after a scan (pace.h). */
void devices_refresh_seldom(struct devices *devices);
/* The name of the device that has the log, as of the last refresh, or "". */
const char *device_name(const struct devices *devices, const char *uuid);
/* What the kernel calls that device's log: one of the MIRROR_LOG_OF_* (mirror_line.h), or "". */
const char *device_kernel_log(const struct devices *devices, const char *uuid);
/* The name of each device that has such a log, as of the last refresh. */
void devices_visit(const struct devices *devices, void *context,
		   void (*visit)(void *context, const char *name));
const struct devices_counters *devices_counters(const struct devices *devices);

#endif

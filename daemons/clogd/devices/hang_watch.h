/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches all mirrors of this node for hanging disks. While all is well that costs one sample of the kernel's counters each
 * second (io_stalls.h), or fewer on a node with thousands of devices.
 * Otherwise one helper process at a time (helper_actions.h) surveys the disks, or releases their I/O.
 */
#ifndef CLOGD_DAEMONS_HANG_WATCH_H
#define CLOGD_DAEMONS_HANG_WATCH_H

#include <stdint.h>

#include "cluster/engine/hangs/survey.h"
#include "daemons/clogd/process/workers.h"

#define HANG_WATCH_TICK_MS 1000

struct hang_watch;

struct hang_watch_settings {
	struct workers *workers; /* borrowed; the callbacks come from its dispatch */
	void *context;
	/* The place of a device (MAJOR:MINOR) in that mirror, in use or not; with NULL: in any. Or HANG_PLACE_UNKNOWN. */
	uint8_t (*place_of)(void *context, const char *uuid, const char *device);
	/* As engine_disks_surveyed(). */
	void (*surveyed)(void *context, struct hang_survey *survey);
};

struct hang_watch *hang_watch_new(const struct hang_watch_settings *settings);
/* After workers_free(). */
void hang_watch_free(struct hang_watch *watch);
void hang_watch_tick(struct hang_watch *watch);
/* A disk has not answered: the next tick starts a survey. */
void hang_watch_suspect(struct hang_watch *watch);
/*
 * Device-mapper had an event, so a multipath device may have lost its last path. A survey follows, later if the last one was
 * recent (pace.h). That delays no application: I/O that waits is found by the samples.
 */
void hang_watch_event(struct hang_watch *watch);

#endif

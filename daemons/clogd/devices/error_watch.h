/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the mirrors whose kernel has had errors of a leg, or that an earlier daemon has left in the middle of a change. One
 * helper process at a time does that (helper_actions.h), and a thread waits for it.
 */
#ifndef CLOGD_DAEMONS_ERROR_WATCH_H
#define CLOGD_DAEMONS_ERROR_WATCH_H

#include "daemons/clogd/process/workers.h"

struct error_watch_settings {
	struct workers *workers; /* borrowed; answers come from its dispatch */
	int control;             /* borrowed: the descriptor of dm_events_open() */
	void *context;
	void (*failed)(void *context, const char *uuid); /* for each such mirror */
};

struct error_watch;

struct error_watch *error_watch_new(const struct error_watch_settings *settings);
/* After workers_free(). */
void error_watch_free(struct error_watch *watch);
/* Checks the mirrors whose devices had an event since the last check. */
void error_watch_event(struct error_watch *watch);
void error_watch_check_all(struct error_watch *watch);

#endif

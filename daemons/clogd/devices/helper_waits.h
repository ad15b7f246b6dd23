/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The requests for the helper that take long, and what each is doing (activity.h). Threads report that, and the loop tells it. */
#ifndef CLOGD_DAEMONS_HELPER_WAITS_H
#define CLOGD_DAEMONS_HELPER_WAITS_H

#include <sys/queue.h>

#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/shared/activity.h"

/* Belongs to the thread that waits for the helper. Begins as all zero but for `request`. */
struct helper_wait {
	const struct helper_request *request;
	LIST_ENTRY(helper_wait) link;
	char activity[ACTIVITY_SIZE];
	unsigned int seconds; /* how often that activity was noted; 0: the wait is not listed */
	bool is_logged;
};

/* In that thread, once a second, and at the end. `context` is the struct helper_wait. */
void helper_waits_note(void *context, const char *activity);
void helper_waits_end(struct helper_wait *wait);

/* In the loop's thread. False: no step of a change of that mirror's legs has taken long. */
bool helper_waits_find_change(const char *uuid, char activity[ACTIVITY_SIZE]);
/* Logs each activity once that has lasted for some seconds. */
void helper_waits_log(void);

#endif

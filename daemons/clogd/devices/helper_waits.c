/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/helper_waits.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogd/process/log.h"

/* A probe gives up a silent disk after two seconds, and the daemon says that in other words. */
#define LOG_AFTER_S 3

static LIST_HEAD(, helper_wait) waits;
static pthread_mutex_t waits_lock = PTHREAD_MUTEX_INITIALIZER;

void helper_waits_note(void *context, const char *activity)
{
	struct helper_wait *wait = context;

	(void)pthread_mutex_lock(&waits_lock);
	if (!wait->seconds)
		LIST_INSERT_HEAD(&waits, wait, link);
	if (strcmp(wait->activity, activity) != 0) {
		(void)snprintf(wait->activity, sizeof(wait->activity), "%s", activity);
		wait->seconds = 0;
		wait->is_logged = false;
	}
	wait->seconds++;
	(void)pthread_mutex_unlock(&waits_lock);
}

void helper_waits_end(struct helper_wait *wait)
{
	if (!wait->seconds)
		return;
	(void)pthread_mutex_lock(&waits_lock);
	LIST_REMOVE(wait, link);
	(void)pthread_mutex_unlock(&waits_lock);
}

bool helper_waits_find_change(const char *uuid, char activity[ACTIVITY_SIZE])
{
	*activity = '\0';
	(void)pthread_mutex_lock(&waits_lock);
	for (const struct helper_wait *wait = LIST_FIRST(&waits); wait;
	     wait = LIST_NEXT(wait, link)) {
		const struct helper_request *request = wait->request;

		if (helper_action_changes_legs(request->action) && strcmp(request->uuid, uuid) == 0)
			memcpy(activity, wait->activity, ACTIVITY_SIZE);
	}
	(void)pthread_mutex_unlock(&waits_lock);
	return *activity;
}

void helper_waits_log(void)
{
	(void)pthread_mutex_lock(&waits_lock);
	for (struct helper_wait *wait = LIST_FIRST(&waits); wait; wait = LIST_NEXT(wait, link)) {
		if (wait->is_logged || wait->seconds < LOG_AFTER_S || !*wait->activity)
			continue;
		log_notice("%s%sclogd's helper is still waiting to %s", wait->request->uuid,
			   *wait->request->uuid ? ": " : "", wait->activity);
		wait->is_logged = true;
	}
	(void)pthread_mutex_unlock(&waits_lock);
}

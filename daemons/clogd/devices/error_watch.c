/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/error_watch.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/event_counts.h"
#include "daemons/clogd/devices/pace.h"

/* With more devices than the helper takes names, it checks all mirrors. */
#define NAMES_MAX 255 /* with more, the helper reads all devices */

/* The kernel does not say which device had an event, so each check lists them all. */
#define DEVICES_LISTED_PER_SECOND 10000
#define PAUSE_MAX_MS              1000

struct error_watch {
	struct work work; /* first */
	struct lane lane;
	struct error_watch_settings settings;
	bool is_busy;
	bool wants_another, wants_all;

	/* While it is busy, these are the worker's. */
	bool checks_all;
	bool has_failed;
	uint64_t listed_ms;
	struct event_counts checked; /* as they were before the last check that succeeded */
	struct event_counts now;
	struct bytes_buffer found; /* the helper's answer */
};

static int list_devices(struct error_watch *watch)
{
	uint64_t pause_ms =
		pace_left_ms(watch->listed_ms, watch->checked.count, DEVICES_LISTED_PER_SECOND);

	if (pause_ms)
		clock_pause_ms(pause_ms < PAUSE_MAX_MS ? (unsigned int)pause_ms : PAUSE_MAX_MS);
	watch->listed_ms = clock_now_ms();
	return event_counts_read(watch->settings.control, &watch->now);
}

static void run(struct work *work)
{
	struct error_watch *watch = (struct error_watch *)work;
	const char *names[NAMES_MAX + 1] = {0};
	const struct helper_request request = {.action = HELPER_LEG_ERRORS, .names = names};
	const struct event_counts former = watch->checked;
	size_t count = list_devices(watch) || watch->checks_all
			       ? SIZE_MAX
			       : event_counts_compare(&former, &watch->now, names, NAMES_MAX);

	if (count > NAMES_MAX)
		names[0] = NULL;
	watch->has_failed = count && device_helper_ask(&request, &watch->found);
	if (watch->has_failed) {
		clock_pause_ms(PAUSE_MAX_MS);
		return;
	}
	watch->checked = watch->now;
	watch->now = former;
}

static void done(struct work *work)
{
	struct error_watch *watch = (struct error_watch *)work;
	const struct device_entry *found = (const void *)watch->found.data;

	for (size_t i = 0; i < watch->found.size / sizeof(*found); i++)
		watch->settings.failed(watch->settings.context, found[i].uuid);
	bytes_free(&watch->found);
	watch->is_busy = false;
	/* A kernel that holds writes raises no further event. */
	watch->wants_all |= watch->has_failed && watch->checks_all;
	if (watch->wants_another || watch->has_failed)
		error_watch_event(watch);
}

void error_watch_event(struct error_watch *watch)
{
	watch->wants_another = watch->is_busy;
	if (watch->is_busy)
		return;
	watch->is_busy = true;
	watch->checks_all = watch->wants_all;
	watch->wants_all = false;
	watch->work = (struct work){.run = run, .done = done};
	workers_submit(watch->settings.workers, &watch->lane, &watch->work);
}

void error_watch_check_all(struct error_watch *watch)
{
	watch->wants_all = true;
	error_watch_event(watch);
}

struct error_watch *error_watch_new(const struct error_watch_settings *settings)
{
	struct error_watch *watch = memory_new(1, sizeof(*watch));

	watch->settings = *settings;
	return watch;
}

void error_watch_free(struct error_watch *watch)
{
	/* A thread that still waits for the helper keeps using it. */
	if (!watch || watch->is_busy)
		return;
	event_counts_free(&watch->checked);
	event_counts_free(&watch->now);
	free(watch);
}

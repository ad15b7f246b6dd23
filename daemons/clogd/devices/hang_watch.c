/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/hang_watch.h"

#include <argz.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/hang_findings.h"
#include "daemons/clogd/devices/io_stalls.h"
#include "daemons/clogd/devices/pace.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/disks/leg_disk.h"

#define MULTIPATH_MODULE "/sys/module/dm_multipath"

/* These limits hold only while no I/O is stalled and no disk is suspected. */
#define DEVICES_SAMPLED_PER_SECOND  2000
#define DEVICES_SURVEYED_PER_SECOND 100

struct hang_watch {
	struct work work; /* first */
	struct lane lane;
	struct hang_watch_settings settings;
	bool is_busy;
	bool is_suspicious; /* the next round has a survey even if nothing is stalled */
	bool had_event;     /* of device-mapper, which no survey has followed yet */
	int last_error;
	uint64_t sampled_ms, surveyed_ms;

	/* While it is busy, these are the worker's. */
	struct io_stalls stalls;
	bool surveys;
	struct bytes_buffer devices; /* for the helper, with a null byte after each */
	struct bytes_buffer answer;
	int error;
};

static void add_device(struct bytes_buffer *list, const char *number)
{
	bytes_put_raw(list, number, strlen(number) + 1);
}

static void ask_helper(struct hang_watch *watch, enum helper_action action)
{
	const char *devices = (const char *)watch->devices.data;
	char **names = memory_new(argz_count(devices, watch->devices.size) + 1, sizeof(*names));
	const struct helper_request request = {.action = action,
					       .names = (const char *const *)names};

	argz_extract(devices, watch->devices.size, names);
	bytes_reset(&watch->answer);
	watch->error = device_helper_ask(&request, &watch->answer);
	bytes_reset(&watch->devices);
	free((void *)names);
}

static void start(struct hang_watch *watch, void (*run)(struct work *work),
		  void (*done)(struct work *work))
{
	watch->is_busy = true;
	watch->work = (struct work){.run = run, .done = done};
	workers_submit(watch->settings.workers, &watch->lane, &watch->work);
}

/* The work is repeated as long as it is needed, so the same error is logged once. */
static void report_error(struct hang_watch *watch, const char *what)
{
	if (watch->error && watch->error != watch->last_error)
		log_error("cannot %s: %s", what, strerror(-watch->error));
	if (watch->error)
		watch->last_error = watch->error;
}

static void run_release(struct work *work)
{
	ask_helper((struct hang_watch *)work, HELPER_HANG_RELEASE);
}

static void done_release(struct work *work)
{
	struct hang_watch *watch = (struct hang_watch *)work;

	watch->is_busy = false;
	report_error(watch, "switch the queueing of a multipath device off and on again");
}

static void run_round(struct work *work)
{
	struct hang_watch *watch = (struct hang_watch *)work;

	io_stalls_sample(&watch->stalls, IO_STALLS_DISKSTATS, LEG_DISK_SYSFS);
	for (size_t i = 0; i < watch->stalls.count; i++) {
		char number[DISK_NUMBER_SIZE];

		(void)snprintf(number, sizeof(number), "%u:%u", major(watch->stalls.stalled[i]),
			       minor(watch->stalls.stalled[i]));
		add_device(&watch->devices, number);
		watch->surveys = true;
	}
	if (watch->surveys)
		ask_helper(watch, HELPER_HANG_SURVEY);
}

static void done_round(struct work *work)
{
	struct hang_watch *watch = (struct hang_watch *)work;
	struct hang_findings found;

	watch->is_busy = false;
	if (!watch->surveys)
		return;
	watch->surveyed_ms = clock_now_ms();
	report_error(watch, "find out whether disks hang");
	if (watch->error) {
		watch->is_suspicious = true;
		return;
	}
	hang_findings_read(&watch->answer, watch->settings.context, watch->settings.place_of,
			   &found);
	watch->settings.surveyed(watch->settings.context, &found.survey);
	if (found.survey.mirror_count || found.wants_another)
		watch->is_suspicious = true;
	else
		watch->last_error = 0;
	for (size_t i = 0; i < found.survey.queue_count; i++)
		if (found.survey.queues[i].release)
			add_device(&watch->devices, found.queue_devices[i]);
	hang_findings_free(&found);
	if (watch->devices.size)
		start(watch, run_release, done_release);
}

void hang_watch_tick(struct hang_watch *watch)
{
	if (watch->is_busy)
		return;
	if (watch->had_event && !pace_left_ms(watch->surveyed_ms, watch->stalls.device_count,
					      DEVICES_SURVEYED_PER_SECOND))
		watch->is_suspicious = true;
	if (!watch->is_suspicious && !watch->stalls.count &&
	    pace_left_ms(watch->sampled_ms, watch->stalls.device_count, DEVICES_SAMPLED_PER_SECOND))
		return;
	watch->sampled_ms = clock_now_ms();
	watch->surveys = watch->is_suspicious;
	if (watch->surveys)
		watch->is_suspicious = watch->had_event = false;
	start(watch, run_round, done_round);
}

void hang_watch_suspect(struct hang_watch *watch)
{
	watch->is_suspicious = true;
}

void hang_watch_event(struct hang_watch *watch)
{
	if (!watch->had_event && access(MULTIPATH_MODULE, F_OK) == 0)
		watch->had_event = true;
}

struct hang_watch *hang_watch_new(const struct hang_watch_settings *settings)
{
	struct hang_watch *watch = memory_new(1, sizeof(*watch));

	watch->settings = *settings;
	/* Paths may have failed while no daemon ran, and the last one may have been killed during a release. */
	hang_watch_event(watch);
	return watch;
}

void hang_watch_free(struct hang_watch *watch)
{
	/* A thread that still waits for the helper keeps using it. */
	if (!watch || watch->is_busy)
		return;
	io_stalls_free(&watch->stalls);
	bytes_free(&watch->devices);
	bytes_free(&watch->answer);
	free(watch);
}

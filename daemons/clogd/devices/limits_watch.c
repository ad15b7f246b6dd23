/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/limits_watch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/hazards.h"
#include "daemons/clogd/process/log.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/queue_limits.h"
#include "daemons/shared/files/legs_file.h"

/* Not the daemon's own mounts, of which its unit hides some. */
#define MOUNTINFO "/proc/1/mountinfo"

/* A pass makes some 50 system calls for each device. The rest after it is so many times as long as its processor time. */
#define REST_FACTOR  20
#define OUTDATED_MAX 255
/* The pause after a helper has failed doubles from the first to the last. One that timed out has held up the mirror's I/O. */
#define RETRY_FIRST_MS 250
#define RETRY_BUSY_MS  5000
#define RETRY_LAST_MS  60000

/* A device, and the limits that it has or that the helper has tried to give it. */
struct settled {
	char device[DISK_NUMBER_SIZE];
	uint64_t wanted;
};

struct limits_watch {
	struct work work; /* first */
	struct lane lane;
	struct workers *workers;
	bool is_busy, wants_another;
	uint64_t retry_ms, pause_ms;
	int last_error;
	struct uuidmap hazards;

	/* While it is busy, these are the worker's. */
	uint64_t rested_ms; /* when the next pass may begin */
	struct uuidmap settled;
	struct uuidmap new_hazards;
	struct uuidmap seen; /* is settled as soon as the outdated ones have been reloaded */
	const char *outdated[OUTDATED_MAX + 1]; /* for the helper */
	size_t outdated_count;
	struct bytes_buffer reloaded;
	int error;
};

static void start(struct limits_watch *watch, void (*run)(struct work *work),
		  void (*done)(struct work *work))
{
	watch->is_busy = true;
	watch->work = (struct work){.run = run, .done = done};
	workers_submit(watch->workers, &watch->lane, &watch->work);
}

static void replace(struct uuidmap *map, struct uuidmap *by)
{
	uuidmap_clear(map, free);
	*map = *by;
	*by = (struct uuidmap){0};
}

static void finish(struct limits_watch *watch)
{
	uuidmap_clear(&watch->seen, free);
	watch->is_busy = false;
	if (watch->wants_another)
		limits_watch_check(watch);
}

static void settle(struct limits_watch *watch)
{
	replace(&watch->settled, &watch->seen);
	watch->pause_ms = watch->retry_ms = 0;
	watch->last_error = 0;
}

/* Such a device is settled, even if the helper fails with another one and is run again. */
static void note_reloaded(struct limits_watch *watch, const struct helper_reloaded *device)
{
	struct settled *seen = uuidmap_find(&watch->seen, device->number);
	struct settled *copy;

	if (!device->is_by_sysfs) {
		bytes_put_u8(&watch->reloaded, ' ');
		bytes_put_raw(&watch->reloaded, device->name, strlen(device->name));
	}
	if (!seen)
		return;
	/* A reload before the next pass would bring discards back, and the device would look as it did in this pass. */
	if (device->is_by_sysfs)
		seen->wanted = 0;
	free(uuidmap_remove(&watch->settled, device->number));
	copy = memory_copy(seen, sizeof(*copy));
	uuidmap_add(&watch->settled, copy->device, copy);
}

static void run_update(struct work *work)
{
	struct limits_watch *watch = (struct limits_watch *)work;
	const struct helper_request request = {.action = HELPER_LIMITS, .names = watch->outdated};
	struct bytes_buffer answer = {0};
	const struct helper_reloaded *devices;

	watch->outdated[watch->outdated_count] = NULL;
	bytes_reset(&watch->reloaded);
	watch->error = device_helper_ask(&request, &answer);
	devices = (const void *)answer.data;
	for (size_t i = 0; i < answer.size / sizeof(*devices); i++)
		note_reloaded(watch, &devices[i]);
	bytes_free(&answer);
}

static void retry_later(struct limits_watch *watch)
{
	uint64_t longest_ms = watch->error == -EBUSY ? RETRY_BUSY_MS : RETRY_LAST_MS;

	/* A mirror that is busy, or has just been removed, is no fault. */
	if (watch->error != -EBUSY && watch->error != -ENXIO && watch->error != watch->last_error)
		log_warning("cannot update the queue limits of a mirror: %s; trying again",
			    strerror(-watch->error));
	watch->last_error = watch->error;
	watch->pause_ms = watch->pause_ms ? 2 * watch->pause_ms : RETRY_FIRST_MS;
	if (watch->pause_ms > longest_ms || watch->error == -ETIMEDOUT)
		watch->pause_ms = longest_ms;
	watch->retry_ms = clock_now_ms() + watch->pause_ms;
}

static void done_update(struct work *work)
{
	struct limits_watch *watch = (struct limits_watch *)work;

	if (watch->reloaded.size)
		log_info("reloaded to update their queue limits:%.*s", (int)watch->reloaded.size,
			 (const char *)watch->reloaded.data);
	if (watch->error)
		retry_later(watch);
	else
		settle(watch);
	finish(watch);
}

static bool check_device(void *context, const char *device)
{
	struct limits_watch *watch = context;
	const struct settled *before = uuidmap_find(&watch->settled, device);
	const struct queue_verdict verdict = queue_limits_judge(device);
	char sequence[32] = "";
	struct settled *seen;
	uint64_t wanted;
	bool is_due;

	/* The number may be that of another device by now. */
	(void)block_tree_read(device, "diskseq", sequence, sizeof(sequence));
	wanted = bytes_hash(verdict.wanted, sequence, strlen(sequence));
	is_due = (verdict.is_outdated || verdict.may_discard_on_legs) &&
		 !(before && before->wanted == wanted);
	if (verdict.lacks_flush)
		hazards_add_lack_of_flush(&watch->new_hazards, device);
	hazards_add_bypass(&watch->new_hazards, device);
	if ((is_due && watch->outdated_count == OUTDATED_MAX) || uuidmap_find(&watch->seen, device))
		return true;
	seen = memory_new(1, sizeof(*seen));
	(void)snprintf(seen->device, sizeof(seen->device), "%s", device);
	seen->wanted = wanted;
	uuidmap_add(&watch->seen, seen->device, seen);
	if (is_due)
		watch->outdated[watch->outdated_count++] = seen->device;
	return true;
}

static uint64_t thread_time_us(void)
{
	struct timespec time;

	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
	return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_nsec / 1000;
}

static void run_check(struct work *work)
{
	struct limits_watch *watch = (struct limits_watch *)work;
	uint64_t begun_us = thread_time_us();

	watch->outdated_count = 0;
	block_tree_mapped(watch, check_device);
	if (watch->seen.count) {
		hazards_add_swap(&watch->new_hazards, "/proc/swaps", MOUNTINFO);
		hazards_add_state_directory(&watch->new_hazards, saved_files_directory(false),
					    MOUNTINFO);
	}
	watch->rested_ms = clock_now_ms() + (thread_time_us() - begun_us) * REST_FACTOR / 1000;
}

static void done_check(struct work *work)
{
	struct limits_watch *watch = (struct limits_watch *)work;

	replace(&watch->hazards, &watch->new_hazards);
	if (!watch->outdated_count) {
		settle(watch);
	} else if (clock_now_ms() >= watch->retry_ms) {
		start(watch, run_update, done_update);
		return;
	}
	finish(watch);
}

void limits_watch_check(struct limits_watch *watch)
{
	watch->wants_another = watch->is_busy;
	if (watch->is_busy || clock_now_ms() < watch->rested_ms)
		return;
	start(watch, run_check, done_check);
}

const struct uuidmap *limits_watch_hazards(const struct limits_watch *watch)
{
	return &watch->hazards;
}

struct limits_watch *limits_watch_new(struct workers *workers)
{
	struct limits_watch *watch = memory_new(1, sizeof(*watch));

	watch->workers = workers;
	return watch;
}

void limits_watch_free(struct limits_watch *watch)
{
	/* A thread that still waits for the helper keeps using it. */
	if (!watch || watch->is_busy)
		return;
	uuidmap_clear(&watch->hazards, free);
	uuidmap_clear(&watch->settled, free);
	bytes_free(&watch->reloaded);
	free(watch);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/kernel/mapped_device.h"

#include <errno.h>
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/excuses.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define TOP_POLL_US (5 * US_PER_MS)

struct mapped_device *mapped_device_new(struct kernel *kernel, struct mirror *mirror)
{
	struct mapped_device *device = arena_new(&kernel->world->arena, sizeof(*device));

	device->kernel = kernel;
	device->mirror = mirror;
	device->suspended = true; /* no table yet: as good as */
	device->block_io = true;
	list_init(&device->deferred);
	list_init(&device->top.deferred);
	device->reads.suspended = true;
	list_init(&device->reads.deferred);
	return device;
}

static void trace(const struct mapped_device *device, const char *what)
{
	TRACE(device->kernel->world, device->kernel->node->id, "device %s: %s",
	      device->mirror->uuid, what);
}

int mapped_device_load(struct mapped_device *device, const struct table *table)
{
	struct mirror_set *set;
	int error = 0;

	trace(device, "load");
	set = mirror_set_new(device->kernel, device->mirror, table, &error);
	if (!set)
		return error;

	if (device->loaded)
		mirror_set_destroy(device->loaded);
	device->loaded = set;
	return 0;
}

void mapped_device_clear(struct mapped_device *device)
{
	struct mirror_set *loaded = device->loaded;

	trace(device, "clear");
	device->loaded = NULL;
	if (loaded)
		mirror_set_destroy(loaded);
}

/* __dm_suspend() and what follows it */
void mapped_device_suspend(struct mapped_device *device, bool noflush)
{
	if (device->suspended)
		return;
	COUNT(device->kernel->world, SUSPENDS);
	trace(device, noflush ? "suspend (noflush)" : "suspend");
	device->noflush = noflush;
	device->live->noflush = noflush;
	mirror_set_presuspend(device->live);
	device->block_io = true;
	mirror_set_wait_for_readers(device->live);
	while (device->pending_io)
		waitlist_wait(&device->waiting, FIBER_FOREVER);
	device->suspended = true;
	device->noflush = false;
	device->live->noflush = false;
	mirror_set_postsuspend(device->live);
	trace(device, "suspended");
}

static void submit_to_target(struct mapped_device *device, struct bio *bio)
{
	if (device->block_io) {
		list_append(&device->deferred, &bio->list);
		return;
	}
	/* It waited for a table that is smaller: no target maps it (dm.c, dm_table_find_target()). */
	if (bio->region >= device->live->region_count) {
		bio->status = -EIO;
		bio->done(bio);
		return;
	}
	device->pending_io++;
	mirror_set_map(device->live, bio);
}

static void queue_flush(struct mapped_device *device)
{
	struct list deferred;

	list_init(&deferred);
	list_move_all(&deferred, &device->deferred);
	device->block_io = false;
	for (struct list *at = list_pop(&deferred); at; at = list_pop(&deferred))
		submit_to_target(device, list_entry(at, struct bio, list));
}

bool mapped_device_is_unjudged(const struct mapped_device *device)
{
	const struct daemon *daemon = device->kernel->node->daemon;

	return !daemon || !daemon->engine ||
	       daemon_log_status(daemon, device->mirror->uuid).instance_count == 0;
}

bool mapped_device_shows_refused(const struct mapped_device *device)
{
	const struct daemon *daemon = device->kernel->node->daemon;

	return strcmp(daemon_log_status(daemon, device->mirror->uuid).state, "refused") == 0;
}

/* A wrong or blank first leg is then refused only when the kernel reconnects. */
static bool is_refused(const struct mapped_device *device)
{
	const struct mirror_set *live = device->live;
	bool is_wrong = live->leg_order[0] != mirror_set_right_disk(live, 0) ||
			device->mirror->legs.exchanged & (1U << live->leg_order[0]);

	return live->resumed == -EINVAL || (is_wrong && (mapped_device_is_unjudged(device) ||
							 mapped_device_shows_refused(device)));
}

struct mirror_set *mapped_device_begin_resume(struct mapped_device *device, bool drop_first)
{
	struct mirror_set *old = NULL;

	if (device->loaded) {
		if (device->live && !device->suspended)
			mapped_device_suspend(device, false);
		COUNT(device->kernel->world, RELOADS);
		old = device->live;
		device->live = device->loaded;
		device->loaded = NULL;
	}
	if (old)
		mirror_set_wait_for_readers(old);
	if (old && drop_first) {
		mirror_set_destroy(old);
		old = NULL;
	}
	if (device->suspended && device->live) {
		trace(device, "resume");
		mirror_set_resume(device->live);
		/* A table that was refused is no better if no daemon hears of its next RESUME. */
		if (is_refused(device) ||
		    (device->live->resumed && device->live->excuses & EXCUSE_BIT(OUTDATED_TABLE)) ||
		    legs_were_replaced(&device->mirror->legs, device->live->devices_id))
			device->live->excuses |= EXCUSE_BIT(OUTDATED_TABLE);
		else
			device->live->excuses &=
				~(EXCUSE_BIT(OUTDATED_TABLE) | EXCUSE_BIT(RESUMED_DURING_CHANGE) |
				  EXCUSE_BIT(PARTITIONED_READER));
		queue_flush(device);
		device->suspended = false;
		device->resumed_us = device->kernel->world->clock.now_us;
	}
	return old;
}

void mapped_device_end_resume(struct mapped_device *device, struct mirror_set *old)
{
	if (old)
		mirror_set_destroy(old);
	trace(device, "resumed");
}

void mapped_device_resume(struct mapped_device *device, bool drop_first)
{
	mapped_device_end_resume(device, mapped_device_begin_resume(device, drop_first));
}

void mapped_device_remove(struct mapped_device *device)
{
	trace(device, "remove");
	device->top.is_removed = true;
	if (!device->suspended)
		mapped_device_suspend(device, false);
	if (device->loaded)
		mirror_set_destroy(device->loaded);
	if (device->live) {
		mirror_set_wait_for_readers(device->live);
		mirror_set_destroy(device->live);
	}
	device->loaded = NULL;
	device->live = NULL;
}

static bool has_io_below(const struct mapped_device *device)
{
	return device->pending_io || device->reads.pending_io ||
	       !list_is_empty(&device->deferred) || !list_is_empty(&device->reads.deferred);
}

void mapped_device_suspend_top(struct mapped_device *device)
{
	device->top.blocks_io = true;
	while (device->live && has_io_below(device))
		fiber_sleep_us(TOP_POLL_US);
	device->top.suspended = true;
	trace(device, "top suspended");
}

void mapped_device_resume_top(struct mapped_device *device)
{
	if (!device->top.suspended)
		return;
	trace(device, "top resumed");
	device->top.blocks_io = device->top.suspended = false;
	for (struct list *at = list_pop(&device->top.deferred); at;
	     at = list_pop(&device->top.deferred))
		mapped_device_submit(device, list_entry(at, struct bio, list));
}

bool mapped_device_has_read_device(const struct mapped_device *device)
{
	return device->mirror->labels &&
	       !mirror_has_own_target(device->mirror, device->kernel->node->id);
}

void mapped_device_submit(struct mapped_device *device, struct bio *bio)
{
	bio->device = device;
	if (device->top.blocks_io && !bio->is_wake)
		list_append(&device->top.deferred, &bio->list);
	else if (mapped_device_has_read_device(device) && !bio->is_write && !bio->is_wake)
		read_device_submit(device, bio);
	else
		submit_to_target(device, bio);
}

void mapped_device_end_io(struct bio *bio)
{
	struct mapped_device *device = bio->device;

	mirror_set_end_io(bio->set, bio);
	device->pending_io--;
	waitlist_wake(&device->waiting);
	if (bio->status == BIO_REQUEUE && device->noflush) {
		COUNT(device->kernel->world, REQUEUED);
		list_append(&device->deferred, &bio->list);
		return;
	}
	if (bio->status == BIO_REQUEUE)
		bio->status = -EIO;
	bio->done(bio);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/kernel/read_device.h"

#include <errno.h>

#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/legs_helper.h"
#include "tests/sim/world.h"

static void end(struct bio *bio, int status)
{
	struct read_device *reads = &bio->device->reads;

	reads->pending_io--;
	waitlist_wake(&reads->waiting);
	bio->status = status;
	bio->done(bio);
}

static void read_next(struct bio *bio);

static void read_done(void *context, uint32_t leg, int error, uint32_t value)
{
	struct bio *bio = context;
	struct mapped_device *device = bio->device;
	struct read_table *table = &device->reads.live;

	bio->value = value;
	bio->leg = leg;
	if (!error || table->count == 1) {
		end(bio, error);
		return;
	}
	COUNT(device->kernel->world, READS_RETRIED);
	for (uint32_t i = 0; i < table->count; i++)
		if (table->legs[i].leg == leg)
			table->errors |= 1U << i;
	legs_helper_tell_error(device->kernel, device->mirror->index);
	read_next(bio);
}

static void read_next(struct bio *bio)
{
	struct mapped_device *device = bio->device;
	const struct read_table *table = &device->reads.live;

	for (uint32_t i = 0; i < table->count; i++)
		if (!(table->errors & (1U << i))) {
			legs_read(&device->mirror->legs, device->kernel->node, table->legs[i],
				  bio->block, read_done, bio);
			return;
		}
	bio->has_no_leg_left = true;
	end(bio, -EIO);
}

void read_device_submit(struct mapped_device *device, struct bio *bio)
{
	struct read_device *reads = &device->reads;

	if (reads->suspended) {
		list_append(&reads->deferred, &bio->list);
		return;
	}
	bio->set = device->live;
	bio->is_first_leg_only = reads->live.count == 1 && !reads->live.omits_complete_leg;
	reads->pending_io++;
	read_next(bio);
}

void read_device_suspend(struct mapped_device *device)
{
	device->reads.suspended = true;
	while (device->reads.pending_io)
		waitlist_wait(&device->reads.waiting, FIBER_FOREVER);
}

void read_device_resume(struct mapped_device *device)
{
	struct read_device *reads = &device->reads;

	if (reads->loaded.count) {
		read_device_suspend(device);
		reads->live = reads->loaded;
		reads->loaded = (struct read_table){0};
	}
	TRACE(device->kernel->world, device->kernel->node->id,
	      "device %s: reads use %u legs, first disk %u", device->mirror->uuid,
	      reads->live.count, reads->live.legs[0].leg);
	reads->suspended = false;
	for (struct list *at = list_pop(&reads->deferred); at; at = list_pop(&reads->deferred))
		read_device_submit(device, list_entry(at, struct bio, list));
}

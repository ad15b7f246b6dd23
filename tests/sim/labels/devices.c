/* SPDX-License-Identifier: GPL-2.0-or-later */
/* daemons/shared/start/labelled_device.h, on the simulated kernel. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/start/labelled_device.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

static struct mapped_device **own_device(void)
{
	const struct process *process = process_current();

	return &process->node->kernel->devices[process->mirror->index];
}

static struct fiber_mutex *start_lock(void)
{
	const struct process *process = process_current();

	return &process->node->kernel->start_locks[process->mirror->index];
}

int labelled_device_lock(const char *name)
{
	(void)name;
	fiber_lock(start_lock());
	process_current()->used = process_current()->mirror->legs.used;
	return 0;
}

void labelled_device_unlock(int lock)
{
	(void)lock;
	fiber_unlock(start_lock());
}

/* Nobody renames a device here. */
struct labelled_device_name labelled_device_name(const char *name)
{
	struct labelled_device_name present;

	(void)snprintf(present.text, sizeof(present.text), "%s", name);
	return present;
}

int labelled_device_find(const struct labelled_mirror *mirror)
{
	(void)mirror;
	return *own_device() ? 0 : -ENXIO;
}

int dm_table_state(const char *name, struct dm_state *state)
{
	(void)name;
	*state = (struct dm_state){.exists = *own_device()};
	return 0;
}

/* --- creating and removing it --- */

static const struct table *make_table(const struct labelled_start *start)
{
	const struct mirror_shape *shape = &start->disks.list.shape;
	struct process *process = process_current();
	struct arena *arena = &process->world->arena;
	struct san_devices *devices = arena_new(arena, sizeof(*devices));
	const struct table table = {
		.region_count = (uint32_t)(shape->size_sectors /
					   process->mirror->settings.region_size_sectors),
		.devices_id = shape->devices_id,
		.sync = start->is_nosync ? LOG_SYNC_NONE : LOG_SYNC_DEFAULT,
		.definition = mirror_definition(process->mirror, shape->devices_id),
		.first_leg = start->first_leg,
		.devices = devices,
	};

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (*start->disks.numbers[place])
			devices->numbers[place] = san_parse_number(start->disks.numbers[place]);
	return arena_copy(arena, &table, sizeof(table));
}

static void resume(struct mapped_device *device, size_t readable)
{
	struct read_table reads = {.count = (uint32_t)readable};

	for (uint32_t i = 0; i < reads.count; i++)
		reads.legs[i] = mirror_set_leg(device->loaded, i);
	device->reads.loaded = reads;
	if (device->mirror->legs.used == process_current()->used && !device->loaded->own)
		check_first_reads(device);
	/* No vote announces a conversion. */
	if (device->loaded->definition == device->mirror->converted) {
		mirror_follow(device->mirror, device->mirror->converted);
		device->mirror->converted = NULL;
	}
	process_step();
	mapped_device_resume(device, false);
	redefine_follow_table(device);
	process_step();
	if (device->live->own)
		return;
	if (!mirror_set_status(device->live)) {
		read_device_resume(device);
		return;
	}
	device->has_new_legs = true;
	device->new_legs_length = 0;
	device->reads.live = device->reads.loaded;
	device->reads.loaded = (struct read_table){0};
	if (!mirror_set_status(device->live)) {
		device->has_new_legs = false;
		read_device_resume(device);
	}
}

int labelled_device_create(const char *name, const struct labelled_start *start)
{
	const struct process *process = process_current();
	struct mapped_device *device = mapped_device_new(process->node->kernel, process->mirror);
	int error;

	(void)name;
	*own_device() = device;
	fiber_lock(&device->administration);
	error = mapped_device_load(device, make_table(start));
	if (error)
		*own_device() = NULL;
	else
		resume(device, start->readable_legs);
	fiber_unlock(&device->administration);
	return error;
}

bool labelled_device_is_open(const char *name)
{
	(void)name;
	return *own_device() && (*own_device())->open_count;
}

int labelled_device_remove(const char *name)
{
	(void)name;
	process_step();
	return !*own_device() || admin_remove_device(*own_device()) ? 0 : -EBUSY;
}

int labelled_device_release_disks(const char *name)
{
	const struct process *process = process_current();

	(void)name;
	if (*own_device())
		return -EBUSY;
	san_remove_members(&process->mirror->san, process->node->id);
	return 0;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/legs_look.h"

#include <errno.h>
#include <string.h>

#include "cluster/state/mirror_record.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

#define HELPER_MS 20
#define EVENT_US  500

uint32_t legs_look_index_of(const struct daemon *daemon, const char *uuid)
{
	uint32_t index = 0;

	while (strcmp(daemon->world->mirrors[index]->uuid, uuid) != 0)
		index++;
	return index;
}

void legs_look_take_time(const struct command *command)
{
	fiber_sleep_us(random_delay(&command->kernel->world->random_io, HELPER_MS * US_PER_MS));
}

/* --- look --- */

/* A: alive, D: a write failed, F: a flush, S: a copy, R: a read. R counts if all have it (leg_errors.c). By place. */
static uint16_t read_errors(const struct mirror_set *set)
{
	uint32_t counted = set->write_errors;
	uint16_t errors = 0;

	if (!counted && !mirror_set_any_valid(set))
		counted = ~0U;
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (counted & (1U << i) && set->leg_order[i] != LEG_NOTHING)
			errors |= (uint16_t)(1U << set->leg_order[i]);
	return errors;
}

static void run_read_errors(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;
	int result = -ENOENT;

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (device && device->live) {
		result = device->live->write_errors ? LEGS_HAD_ERRORS : 0;
		/* Behind the letters a status has the number of regions in sync, and what the log says. */
		mirror_set_status(device->live);
	}
	if (command->daemon->engine)
		daemon_push_errors_read(command->daemon, command->mirror->uuid, result);
}

void legs_helper_read_errors(struct daemon *daemon, const char *uuid)
{
	admin_start(daemon->node, legs_look_index_of(daemon, uuid), false, run_read_errors);
}

static void run_look(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;
	const struct legs *legs = &command->mirror->legs;
	const struct disk *disk;
	struct legs_sight sight = {.configured = (uint8_t)(legs->count + legs->spares),
				   .spares = (uint8_t)legs->spares};

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (!command->daemon->engine)
		return;
	if (!device || !device->live) {
		daemon_push_legs_seen(command->daemon, command->mirror->uuid, -ENOENT, &sight);
		return;
	}
	for (uint32_t leg = 0; leg < sight.configured; leg++)
		if (legs->broken[command->node->id][leg])
			sight.failing |= (uint16_t)(1U << leg);
	disk = command->mirror->log_disk;
	if (disk && (disk->bad[command->node->id] || disk->bad_open[command->node->id]))
		sight.failing |= 1U << LEGS_LOG_PLACE;
	sight.errors = read_errors(device->live);
	sight.table_id = device->live->devices_id;
	sight.is_changing = device->has_new_legs;
	daemon_push_legs_seen(command->daemon, command->mirror->uuid, 0, &sight);
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, uint16_t held)
{
	struct daemon *daemon = context;

	(void)configured_id;
	(void)layout;
	(void)held;
	COUNT(daemon->world, LEG_LOOKS);
	TRACE(daemon->world, daemon->node->id, "clogd looks at the legs of %s", uuid);
	admin_start(daemon->node, legs_look_index_of(daemon, uuid), false, run_look);
}

/* --- keep --- */

static void port_keep(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct daemon *daemon = context;
	uint32_t index = legs_look_index_of(daemon, uuid);

	daemon->node->kept_legs[index].bytes =
		size ? arena_copy(&daemon->world->arena, bytes, size) : NULL;
	daemon->node->kept_legs[index].size = size;
}

void legs_helper_recall(struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (daemon->node->kept_legs[i].size)
			engine_recall_legs(daemon->engine, daemon->world->mirrors[i]->uuid,
					   daemon->node->kept_legs[i].bytes,
					   daemon->node->kept_legs[i].size);
}

void legs_look_add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->keep_legs = port_keep;
}

/* --- events --- */

static void tell(void *context, uint64_t mirror)
{
	const struct kernel *kernel = context;

	if (!kernel->fibers->killed && kernel->node->daemon)
		daemon_push_leg_failed(kernel->node->daemon, kernel->world->mirrors[mirror]->uuid);
}

static void run_find(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (command->daemon->engine && device && device->live &&
	    (device->has_new_legs || read_errors(device->live)))
		daemon_push_leg_failed(command->daemon, command->mirror->uuid);
}

void legs_helper_find_errors(const struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		admin_start(daemon->node, i, false, run_find);
}

static void count_event(void *context, uint64_t argument)
{
	(void)argument;
	((struct kernel *)context)->dm_events++;
}

void legs_helper_tell_error(struct kernel *kernel, uint32_t mirror)
{
	clock_after(&kernel->world->clock, EVENT_US, count_event, kernel, 0);
	if (!kernel->world->settings.replaces_legs)
		return;
	clock_after(&kernel->world->clock, random_delay(&kernel->world->random_io, US_PER_MS), tell,
		    kernel, mirror);
}

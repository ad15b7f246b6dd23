/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/legs_helper.h"

#include <errno.h>
#include <string.h>

#include "cluster/state/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

#define HELPER_MS 20
#define EVENT_US  500
/* What a node says is with all others then, and their helpers are through with what they began before. */
#define UNHEARD_US (50 * US_PER_MS)

static uint32_t index_of(const struct daemon *daemon, const char *uuid)
{
	uint32_t index = 0;

	while (strcmp(daemon->world->mirrors[index]->uuid, uuid) != 0)
		index++;
	return index;
}

static void take_time(const struct command *command)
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

	take_time(command);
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
	admin_start(daemon->node, index_of(daemon, uuid), false, run_read_errors);
}

static void run_look(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;
	const struct legs *legs = &command->mirror->legs;
	const struct disk *disk;
	struct legs_sight sight = {.configured = (uint8_t)(legs->count + legs->spares),
				   .spares = (uint8_t)legs->spares};

	take_time(command);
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
	admin_start(daemon->node, index_of(daemon, uuid), false, run_look);
}

/* --- change --- */

static struct table wanted_table(const struct command *command, const struct mapped_device *device)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];

	return (struct table){
		.region_count = device->live->region_count,
		.devices_id = layout ? layout->devices_id : device->live->devices_id,
		.layout = layout ? layout : device->live->layout,
		.first_leg = layout ? 0 : device->live->first_leg,
	};
}

static int load_and_suspend(const struct command *command, struct mapped_device *device,
			    uint32_t *ready_id)
{
	struct table table = wanted_table(command, device);
	int error;

	if (command->daemon->wanted_legs[command->index] &&
	    device->live->devices_id == table.devices_id && !device->suspended &&
	    !(device->loaded && device->has_new_legs)) {
		device->has_new_legs = false;
		return 0;
	}
	if ((device->suspended || device->loaded) && !device->has_new_legs)
		return -EBUSY;
	device->has_new_legs = true;
	error = mapped_device_load(device, &table);
	if (error)
		return error;
	mapped_device_suspend(device, true);
	*ready_id = table.devices_id;
	return 0;
}

/*
 * The helper does not wait for the lock (daemons/shared/device_lock.h): it may be that of a daemon that has died
 * since, and what it was to do then is not what all nodes want now.
 */
static int lock_if_free(struct mapped_device *device)
{
	if (device->administration.held)
		return -EBUSY;
	fiber_lock(&device->administration);
	return 0;
}

static void run_change(void *context)
{
	const struct command *command = context;
	struct mapped_device *device;
	uint32_t ready_id = 0;
	int error = -ENOENT;

	take_time(command);
	device = command->kernel->devices[command->index];
	if (device && device->live)
		error = lock_if_free(device);
	if (!error) {
		error = load_and_suspend(command, device, &ready_id);
		fiber_unlock(&device->administration);
	}
	if (command->daemon->engine)
		daemon_push_legs_changed(command->daemon, command->mirror->uuid, error, ready_id);
}

static void start(struct daemon *daemon, const char *uuid, const struct legs_layout *layout,
		  void (*run)(void *context))
{
	uint32_t index = index_of(daemon, uuid);
	const struct legs_layout *copy =
		layout ? arena_copy(&daemon->world->arena, layout, sizeof(*layout)) : NULL;

	if (copy)
		legs_learn_layout(&daemon->world->mirrors[index]->legs, copy);
	daemon->wanted_legs[index] = copy;
	admin_start(daemon->node, index, false, run);
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	struct daemon *daemon = context;

	(void)configured_id;
	COUNT(daemon->world, LEG_CHANGES);
	TRACE(daemon->world, daemon->node->id, "clogd wants legs %u of %s",
	      layout ? layout->devices_id : 0, uuid);
	start(daemon, uuid, layout, run_change);
}

/* --- use --- */

/*
 * Not promised (docs/reliability.md): a suspended device is resumed with its former table just before another node uses the
 * next legs, which has heard of the suspend and not of the resume yet. Nor do the others wait for the fencing of a node that
 * is cut off and has no marks: it keeps its table until it is back.
 */
static void expose_unheard(const struct mirror *mirror)
{
	const struct world *world = mirror->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *device = kernel ? kernel->devices[mirror->index] : NULL;

		if (!device || !device->live || device->suspended ||
		    !legs_were_replaced(&mirror->legs, device->live->devices_id))
			continue;
		if (world->clock.now_us - device->resumed_us < UNHEARD_US)
			device->live->excuses |= EXCUSE_BIT(OUTDATED_TABLE);
		if (!bus_is_quorate(&world->bus, id))
			device->live->excuses |= EXCUSE_BIT(PARTITIONED_READER);
	}
}

static bool is_any_taking_legs(const struct mirror *mirror)
{
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++) {
		const struct kernel *kernel = mirror->world->nodes[id]->kernel;

		if (kernel && kernel->devices[mirror->index] &&
		    kernel->devices[mirror->index]->is_taking_legs)
			return true;
	}
	return false;
}

/* Somebody else may have loaded another table since: legs_child_change.c, check_next(). */
static int use_if_wanted(const struct command *command, struct mapped_device *device)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];
	const struct mirror_set *next = device->loaded ? device->loaded : device->live;
	struct legs *legs = &command->mirror->legs;

	if (next->devices_id != (layout ? layout->devices_id : device->live->devices_id))
		return -EBUSY;
	if (layout) {
		legs->used = layout;
		expose_unheard(command->mirror);
	}
	device->is_taking_legs = layout;
	mapped_device_resume(device, false);
	device->is_taking_legs = device->has_new_legs = false;
	if (!layout)
		return 0;
	/* The daemon has not heard the RESUME, so the others may change the legs again without waiting. */
	if (device->live->resumed == -ESRCH || !command->daemon->engine)
		device->live->excuses |= EXCUSE_BIT(RESUMED_DURING_CHANGE);
	/* A refused table waits: another node has begun to use the former legs just before. */
	if (device->live->resumed != -EINVAL) {
		if (layout->devices_id == legs->used->devices_id)
			legs->accepted = layout;
		check_first_legs(command->mirror);
	} else if (layout->devices_id == legs->used->devices_id &&
		   !is_any_taking_legs(command->mirror)) {
		legs->used = legs->accepted;
	}
	return 0;
}

static void run_use(void *context)
{
	const struct command *command = context;
	struct mapped_device *device;
	int error = -ENOENT;

	take_time(command);
	device = command->kernel->devices[command->index];
	if (device && device->live)
		error = lock_if_free(device);
	if (!error) {
		error = use_if_wanted(command, device);
		fiber_unlock(&device->administration);
	}
	if (command->daemon->engine)
		daemon_push_legs_changed(command->daemon, command->mirror->uuid, error, 0);
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	struct daemon *daemon = context;

	(void)configured_id;
	TRACE(daemon->world, daemon->node->id, "clogd uses legs %u of %s",
	      layout ? layout->devices_id : 0, uuid);
	start(daemon, uuid, layout, run_use);
}

/* --- keep --- */

static void port_keep(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct daemon *daemon = context;
	uint32_t index = index_of(daemon, uuid);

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

void legs_helper_add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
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

	take_time(command);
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

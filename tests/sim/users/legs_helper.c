/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/legs_helper.h"

#include <errno.h>

#include "cluster/state/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

/* What a node says is with all others then, and their helpers are through with what they began before. */
#define UNHEARD_US (50 * US_PER_MS)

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

	legs_look_take_time(command);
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
	uint32_t index = legs_look_index_of(daemon, uuid);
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

	legs_look_take_time(command);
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

void legs_helper_add_ports(struct engine_ports *ports)
{
	legs_look_add_ports(ports);
	ports->change_legs = port_change;
	ports->use_legs = port_use;
}

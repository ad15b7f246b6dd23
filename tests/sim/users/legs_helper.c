/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/legs_helper.h"

#include <errno.h>

#include "cluster/state/stack/stack.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/helper.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/users/in_place_helper.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/users/repair_helper.h"
#include "tests/sim/world.h"

/* What a node says is with all others then, and their helpers are through with what they began before. */
#define UNHEARD_US (50 * US_PER_MS)

/* NULL: this node does not have that table. */
static const struct definition *wanted_definition(const struct command *command,
						  const struct mapped_device *device)
{
	return legs_look_definition(device->live, command->daemon->wanted_ids[command->index]);
}

static uint32_t wanted_size(const struct mirror_set *live, const struct definition *definition)
{
	uint32_t agreed = legs_look_agreed_size(live, definition);

	return agreed > live->region_count ? agreed : live->region_count;
}

static struct table wanted_table(const struct command *command, const struct mapped_device *device,
				 const struct definition *definition)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];
	const struct mirror_set *live = device->live;
	struct san_devices devices;

	if (!layout)
		return (struct table){.region_count = live->region_count,
				      .devices_id = live->devices_id,
				      .definition = live->definition,
				      .layout = live->layout,
				      .first_leg = live->first_leg,
				      .devices = &live->devices};
	devices = legs_look_at_devices(live, definition).chosen;
	return (struct table){
		.region_count = wanted_size(live, definition),
		.devices_id = layout->devices_id,
		.definition = definition,
		.layout = layout,
		.devices = arena_copy(&command->kernel->world->arena, &devices, sizeof(devices)),
	};
}

static struct stack_table describe(const struct mirror_set *set)
{
	return (struct stack_table){
		.target = STACK_MIRROR,
		.length_sectors = set->region_count,
		.devices_id = set->devices_id,
		.is_own_target = set->own,
	};
}

static bool is_split(const struct mirror_set *set)
{
	return set->reads_pass_by && !set->own;
}

/* Which device of the stack the simulated one stands for, when this table is its live one. */
static enum stack_role role_of(const struct mirror_set *set)
{
	return is_split(set) ? STACK_WRITE : STACK_TOP;
}

static struct stack_table describe_reads(const struct read_table *table)
{
	return (struct stack_table){.target = table->count ? STACK_READS : STACK_NO_TABLE,
				    .legs = (uint8_t)table->count,
				    .had_errors = table->errors};
}

/*
 * The devices around the mirror target exist only here: they follow from the layouts of its live and its loaded table. Only a
 * labelled mirror has a read device of its own.
 */
static struct stack_observed observe(const struct command *command,
				     const struct mapped_device *device,
				     const struct definition *definition)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];
	const struct mirror_set *loaded = device->loaded;
	const struct legs_devices devices = legs_look_at_devices(device->live, definition);
	struct stack_observed observed = {
		.is_changing = device->has_new_legs,
		.changing_sectors = device->has_new_legs ? device->new_legs_length : 0,
		.configured_id = definition->devices_id,
		.agreed_sectors = legs_look_agreed_size(device->live, definition),
		.unusable = devices.unusable};
	struct stack_device *top = &observed.devices[STACK_TOP];
	struct stack_device *mirror = &observed.devices[role_of(device->live)];
	struct stack_table delay = {STACK_DELAY, .length_sectors = device->live->region_count};

	*top = (struct stack_device){.exists = true, .live = delay};
	*mirror = (struct stack_device){
		.exists = true, .suspended = device->suspended, .live = describe(device->live)};
	mirror->live.displaced = devices.displaced;
	observed.devices[STACK_READ].exists = is_split(device->live);
	if (mapped_device_has_read_device(device)) {
		const struct legs_entry entry = process_current()->record.entry;

		top->suspended = device->top.suspended;
		observed.devices[STACK_READ].suspended = device->reads.suspended;
		observed.devices[STACK_READ].live = describe_reads(&device->reads.live);
		observed.devices[STACK_READ].loaded = describe_reads(&device->reads.loaded);
		stack_choose_reads(&observed, layout, &entry, -1);
	}
	if (!loaded)
		return observed;
	/* An administrator's table stays with the simulated device, for that is the one that he resumes. */
	if (!device->has_new_legs || !layout || loaded->devices_id != layout->devices_id ||
	    (!loaded->layout && loaded->region_count != wanted_size(device->live, definition)) ||
	    is_split(loaded) == is_split(device->live)) {
		mirror->loaded = describe(loaded);
		return observed;
	}
	top->suspended = device->suspended;
	top->loaded = (struct stack_table){STACK_DELAY, .length_sectors = loaded->region_count};
	observed.devices[role_of(loaded)].loaded = describe(loaded);
	observed.devices[STACK_READ].exists = observed.devices[STACK_WRITE].exists = true;
	return observed;
}

/*
 * Not promised (docs/exceptions.md): a suspended device is resumed with its former table just before another node uses the
 * next legs, which has heard of the suspend and not of the resume yet. Without fencing, a node that is cut off keeps its
 * table until it is back.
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
		if (!bus_is_quorate(&world->bus, id) && !world->settings.fencing)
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

/* The helper was slow, and the other nodes have gone on to later legs. No daemon will let its table write. */
static bool is_overtaken(const struct command *command, const struct legs_layout *layout)
{
	const struct legs *legs = &command->mirror->legs;

	return legs->accepted && legs->accepted->devices_id != layout->devices_id &&
	       legs->changes != command->daemon->changes_before[command->index];
}

static void resume(const struct command *command, struct mapped_device *device,
		   const struct definition *definition)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];
	struct legs *legs = &command->mirror->legs;
	bool is_late = layout && is_overtaken(command, layout);

	if (layout)
		layout = legs_learn_layout(legs, layout, definition);
	if (layout && !is_late) {
		legs->used = layout;
		mirror_follow(command->mirror, definition);
		expose_unheard(command->mirror);
	}
	device->is_taking_legs = layout;
	mapped_device_resume(device, false);
	device->is_taking_legs = false;
	/* A table that was refused at first may be accepted when it is loaded again. */
	if (!layout) {
		redefine_follow_table(device);
		return;
	}
	/* The daemon has not heard the RESUME, so the others may change the legs again without waiting. */
	if (device->live->resumed == -ESRCH || !command->daemon->engine)
		device->live->excuses |= EXCUSE_BIT(RESUMED_DURING_CHANGE);
	/* A slow helper has begun to resume former legs meanwhile. These are the ones that a daemon has accepted. */
	if (!is_late && !is_overtaken(command, layout) && device->live->resumed == 0 &&
	    command->daemon->engine && legs->used->devices_id != layout->devices_id) {
		legs->used = layout;
		mirror_follow(command->mirror, definition);
	}
	/* A refused table waits: another node has begun to use the former legs just before. */
	if (device->live->resumed != -EINVAL) {
		if (layout->devices_id == legs->used->devices_id) {
			legs->changes +=
				!legs->accepted || legs->accepted->devices_id != layout->devices_id;
			legs->accepted = layout;
			legs->accepted_id = definition->devices_id;
		}
		check_first_legs(command->mirror);
	} else if (layout->devices_id == legs->used->devices_id &&
		   !is_any_taking_legs(command->mirror)) {
		legs->used = legs->accepted;
		if (legs->accepted)
			mirror_follow(command->mirror,
				      mirror_definition(command->mirror, legs->accepted_id));
	}
}

static void apply_to_reads(const struct command *command, struct mapped_device *device,
			   const struct definition *definition, struct stack_step step,
			   uint8_t count)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];

	if (step.action == STACK_LOAD) {
		const struct san_devices devices =
			legs_look_at_devices(device->live, definition).chosen;
		const struct legs_entry entry =
			store_published_entry(command->node, command->index);

		/* Under one layout, a leg that was read stays complete unless the mirror grows. */
		device->reads.loaded = (struct read_table){
			.count = count,
			.omits_complete_leg = entry.epoch && !entry.only_first_leg_valid &&
					      count < device->reads.live.count &&
					      device->live->devices_id == layout->devices_id};
		for (uint8_t i = 0; i < count; i++)
			device->reads.loaded.legs[i] =
				(struct leg_device){definition->disks[layout->places[i]],
						    devices.numbers[layout->places[i]]};
	} else if (step.action == STACK_SUSPEND) {
		read_device_suspend(device);
	} else if (step.action == STACK_RESUME) {
		read_device_resume(device);
		/* Only the answer to a RESUME shows whether its legs come into use. */
		if (device->live->resumed != -EINVAL && !is_any_taking_legs(command->mirror))
			check_first_legs(command->mirror);
	}
}

/* Only the steps that concern the mirror target have an effect. */
static int apply(const struct command *command, struct mapped_device *device,
		 const struct definition *definition, struct stack_step step)
{
	if (step.action == STACK_LOAD && step.target == STACK_MIRROR) {
		struct table table = wanted_table(command, device, definition);

		return mapped_device_load(device, &table);
	}
	if (step.action == STACK_RESUME && step.role == STACK_TOP)
		mapped_device_resume_top(device);
	if (step.action == STACK_CLEAR)
		mapped_device_clear(device);
	else if (step.action == STACK_SUSPEND && step.role == role_of(device->live))
		mapped_device_suspend(device, true);
	else if (step.action == STACK_RESUME &&
		 step.role == role_of(device->loaded ? device->loaded : device->live) &&
		 (device->loaded || device->suspended))
		resume(command, device, definition);
	return 0;
}

/* As daemons/clogd/helper/stack/change.c. */
static int reconcile(const struct command *command, struct mapped_device *device,
		     const struct definition *definition, enum stack_barrier barrier,
		     uint32_t *ready_id)
{
	struct stack_observed observed = observe(command, device, definition);
	struct stack_wanted wanted =
		stack_wanted(command->daemon->wanted_legs[command->index], &observed);
	struct stack_step step = stack_next(&wanted, &observed, barrier);

	while (step.action != STACK_DONE && step.action != STACK_WAIT) {
		int error;

		device->has_new_legs = true;
		device->new_legs_length = stack_changing_sectors(&wanted, &observed);
		if (command->mirror->labels)
			process_step();
		if (step.needs_accepted_table && mirror_set_status(device->live))
			return -EAGAIN;
		if (command->mirror->labels && step.role == STACK_READ)
			apply_to_reads(command, device, definition, step, observed.readable_legs);
		error = stack_advance(&observed, &wanted, step,
				      apply(command, device, definition, step));
		if (error)
			return error;
		step = stack_next(&wanted, &observed, barrier);
	}
	if (step.action == STACK_DONE)
		device->has_new_legs = false;
	if (step.reason == STACK_AT_BARRIER)
		*ready_id = stack_wanted_id(&wanted);
	return stack_result(step);
}

/*
 * The helper does not wait for the lock (daemons/shared/dm/device_lock.h): it may be that of a daemon that has died
 * since, and what it was to do then is not what all nodes want now.
 */
static int lock_if_free(struct mapped_device *device)
{
	if (device->administration.held)
		return -EBUSY;
	fiber_lock(&device->administration);
	return 0;
}

static void run_half(const struct command *command, enum stack_barrier barrier)
{
	const struct legs_layout *layout = command->daemon->wanted_legs[command->index];
	struct mapped_device *device;
	uint32_t ready_id = 0;
	int error = DEVICE_GONE;

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (layout && !store_allows(command->daemon, command->index, layout))
		error = -ENOSPC;
	else if (device && device->live)
		error = lock_if_free(device);
	if (!error) {
		const struct definition *definition = wanted_definition(command, device);

		error = definition ? 0 : -ENODATA;
		if (!error)
			legs_look_note_size(device->live, definition);
		if (!error && command->mirror->labels && barrier == STACK_BARRIER_OPEN)
			error = helper_secure_labels(layout);
		if (!error)
			error = reconcile(command, device, definition, barrier, &ready_id);
		if (!error && command->mirror->labels && barrier == STACK_BARRIER_CLOSED &&
		    !ready_id)
			helper_refresh_labels();
		fiber_unlock(&device->administration);
	}
	if (command->daemon->engine)
		daemon_push_legs_changed(command->daemon, command->mirror->uuid, error, ready_id);
	if (error == -ESTALE && command->daemon->engine)
		helper_catch_up();
}

static void run_change(void *context)
{
	const struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];
	uint64_t delay_us = device ? device->helper_delay_us : 0;

	if (delay_us) {
		device->helper_delay_us = 0;
		fiber_sleep_us(delay_us);
	}
	run_half(context, STACK_BARRIER_CLOSED);
}

static void run_use(void *context)
{
	run_half(context, STACK_BARRIER_OPEN);
}

static void start(struct daemon *daemon, const char *uuid, uint32_t configured_id,
		  const struct legs_layout *layout, void (*run)(void *context))
{
	uint32_t index = world_mirror(daemon->world, uuid)->index;
	struct mirror *mirror = daemon->world->mirrors[index];
	const struct legs_layout *copy =
		layout ? arena_copy(&daemon->world->arena, layout, sizeof(*layout)) : NULL;

	if (copy)
		(void)legs_learn_layout(&mirror->legs, copy,
					mirror_definition(mirror, configured_id));
	daemon->wanted_ids[index] = configured_id;
	daemon->wanted_legs[index] = copy;
	daemon->changes_before[index] = mirror->legs.changes;
	admin_start(daemon->node, index, false, run);
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	struct daemon *daemon = context;

	COUNT(daemon->world, LEG_CHANGES);
	TRACE(daemon->world, daemon->node->id, "clogd wants legs %u of %s",
	      layout ? layout->devices_id : 0, uuid);
	start(daemon, uuid, configured_id, layout, run_change);
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	struct daemon *daemon = context;

	TRACE(daemon->world, daemon->node->id, "clogd uses legs %u of %s",
	      layout ? layout->devices_id : 0, uuid);
	start(daemon, uuid, configured_id, layout, run_use);
}

static void run_advance(void *context)
{
	legs_look_take_time(context);
	helper_advance_labels();
}

static void port_advance(void *context, const char *uuid)
{
	struct daemon *daemon = context;

	TRACE(daemon->world, daemon->node->id, "clogd advances the labels of %s", uuid);
	admin_start(daemon->node, world_mirror(daemon->world, uuid)->index, false, run_advance);
}

void legs_helper_add_ports(struct engine_ports *ports)
{
	legs_look_add_ports(ports);
	repair_helper_add_ports(ports);
	in_place_helper_add_ports(ports);
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->advance_labels = port_advance;
	ports->prepare = redefine_prepare;
}

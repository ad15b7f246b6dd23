/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/legs_look.h"

#include <errno.h>

#include "cluster/state/label/label.h"
#include "cluster/state/record/mirror_record.h"
#include "cluster/state/stack/stack.h"
#include "daemons/clogd/helper/probe/leg_errors.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/helper.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

#define HELPER_MS 20
#define EVENT_US  500

void legs_look_take_time(const struct command *command)
{
	if (command->mirror->labels)
		process_enter(command->node, command->mirror);
	fiber_sleep_us(random_delay(&command->kernel->world->random_io, HELPER_MS * US_PER_MS));
}

/* --- look --- */

/* Of the live table's n-th mirror: the bit of the place that its disk has in `definition`; 0: it has none. */
static uint16_t place_bit(const struct mirror_set *live, uint32_t index,
			  const struct definition *definition)
{
	int place = definition_place_of(definition, mirror_set_right_disk(live, index));

	return place < 0 ? 0 : (uint16_t)(1U << place);
}

/* The count in a status is the daemon's, whatever the kernel has been told before. */
static bool is_resyncing(const struct mirror_set *set)
{
	struct engine_log_status log =
		daemon_log_status(set->kernel->node->daemon, set->mirror->uuid);

	return log.in_sync < log.regions;
}

/* As in daemons/clogd/helper/legs/look.c. */
static void read_errors(const struct mirror_set *set, const struct definition *definition,
			const struct legs_layout *layout, struct legs_sight *sight)
{
	char letters[SET_LEGS_MAX + 1] = "";

	for (uint32_t i = 0; i < set->leg_count; i++)
		letters[i] = mirror_set_letter(set, i);
	for (uint32_t i = 0; i < set->leg_count; i++) {
		if (!leg_errors_count(letters, i, layout->count ? layout->complete : 1,
				      is_resyncing(set)))
			continue;
		sight->errors |= place_bit(set, i, definition);
		if (leg_errors_are_of_reads(letters, i))
			sight->read_errors |= place_bit(set, i, definition);
	}
}

static void run_read_errors(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;
	int result = DEVICE_GONE;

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
	admin_start(daemon->node, world_mirror(daemon->world, uuid)->index, false, run_read_errors);
}

/* As next_table_derive() and members_attach(): a node that was starting the mirror has had no vote. */
static void derive_next_table(struct kernel *kernel, struct mirror *mirror, uint32_t configured_id)
{
	const struct disk_set *set = kernel->disk_sets[mirror->index];

	if (!set || set->shape.devices_id != configured_id)
		return;
	kernel->next_tables[mirror->index] = (struct next_table){
		.definition = mirror_definition(mirror, configured_id),
		.region_count =
			(uint32_t)(set->shape.size_sectors / mirror->settings.region_size_sectors)};
	for (size_t i = 0; i < set->id_count; i++)
		if (label_is_id(set->ids[i].id))
			(void)san_need_member(&mirror->san, kernel->node->id, set->ids[i].id);
}

const struct definition *legs_look_definition(const struct mirror_set *live, uint32_t configured_id)
{
	const struct next_table *next = &live->kernel->next_tables[live->mirror->index];

	if (!configured_id || configured_id == live->definition->devices_id)
		return live->definition;
	if (next->base && next->base->devices_id == configured_id)
		return next->base;
	if (live->mirror->labels &&
	    !(next->definition && next->definition->devices_id == configured_id))
		derive_next_table(live->kernel, live->mirror, configured_id);
	return next->definition && next->definition->devices_id == configured_id ? next->definition
										 : NULL;
}

uint32_t legs_look_agreed_size(const struct mirror_set *live, const struct definition *definition)
{
	const struct next_table *next = &live->kernel->next_tables[live->mirror->index];
	const struct disk_set *set = live->kernel->disk_sets[live->mirror->index];

	/* As from_record_describe() in daemons/clogd/helper/labelled/from_record.c. */
	if (live->mirror->labels && set && set->shape.devices_id == definition->devices_id)
		return (uint32_t)(set->shape.size_sectors /
				  live->mirror->settings.region_size_sectors);
	if (next->definition != definition || !set ||
	    set->shape.devices_id != definition->devices_id ||
	    set->shape.size_sectors !=
		    san_shape(&live->mirror->san, definition, next->region_count).size_sectors)
		return 0;
	return next->has_grown ? live->region_count : next->region_count;
}

void legs_look_note_size(const struct mirror_set *live, const struct definition *definition)
{
	struct next_table *next = &live->kernel->next_tables[live->mirror->index];
	uint32_t agreed = legs_look_agreed_size(live, definition);

	if (agreed && live->region_count >= agreed)
		next->has_grown = true;
}

static struct mirror_shape shape_of(const struct mirror_set *live,
				    const struct definition *definition)
{
	uint32_t agreed = legs_look_agreed_size(live, definition);

	return san_shape(&live->mirror->san, definition,
			 agreed > live->region_count ? agreed : live->region_count);
}

/* As in daemons/clogd/helper/tables/choose_disks.c. */
static void drop_unknown(const struct mirror_set *live, const struct mirror_shape *shape,
			 struct legs_devices *devices)
{
	const struct disk_set *set = live->kernel->disk_sets[live->mirror->index];
	uint32_t node = live->kernel->node->id;
	struct disk_list list;
	uint16_t unknown;

	if (!devices->displaced || !set || set->shape.devices_id != shape->devices_id)
		return;
	san_describe(&live->mirror->san, node, &devices->chosen, shape, &list);
	unknown = disk_set_doubtful(set, node, &list) & devices->displaced;
	devices->unusable |= unknown;
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (unknown & (1U << place))
			devices->chosen.numbers[place] = 0;
}

struct legs_devices legs_look_at_devices(const struct mirror_set *live,
					 const struct definition *definition)
{
	const struct mirror_shape shape = shape_of(live, definition);
	const struct san_choice choice =
		san_choose(&live->mirror->san, definition, live->kernel->node->id,
			   live->kernel->disk_sets[live->mirror->index], &shape);
	struct legs_devices devices = {.chosen = choice.devices,
				       .unusable = choice.absent | choice.strangers};
	const uint32_t *numbers = choice.devices.numbers;

	for (uint32_t i = 0; i < live->leg_count; i++) {
		uint16_t bit = place_bit(live, i, definition);

		if (bit && mirror_set_leg(live, i).number != numbers[__builtin_ctz(bit)])
			devices.displaced |= bit;
	}
	if (shape.has_log && !mirror_set_has_log_in_memory(live) &&
	    live->definition->disks[LEGS_LOG_PLACE] == definition->disks[LEGS_LOG_PLACE] &&
	    live->devices.numbers[LEGS_LOG_PLACE] != numbers[LEGS_LOG_PLACE])
		devices.displaced |= LEGS_LOG_BIT;
	drop_unknown(live, &shape, &devices);
	return devices;
}

static uint8_t count_readable_legs(const struct mapped_device *device,
				   const struct legs_layout *layout)
{
	const struct legs_entry entry = process_current()->record.entry;
	struct stack_observed observed = {0};

	observed.devices[STACK_WRITE].live.devices_id = device->live->devices_id;
	observed.devices[STACK_READ].live.legs = (uint8_t)device->reads.live.count;
	stack_choose_reads(&observed, layout, &entry, -1);
	return observed.readable_legs;
}

/* As needs_other_tables() in daemons/clogd/helper/legs/look.c. */
static bool needs_other_tables(const struct mapped_device *device,
			       const struct definition *definition,
			       const struct legs_layout *layout, uint16_t failing)
{
	const struct read_table *reads = &device->reads.live;
	bool is_short =
		device->live->region_count < legs_look_agreed_size(device->live, definition);

	if (!layout->count || layout->devices_id != device->live->devices_id)
		return false;
	if (!mapped_device_has_read_device(device))
		return is_short;
	if (reads->errors)
		return !failing;
	return reads->count != count_readable_legs(device, layout) || is_short;
}

/* Reading the labels takes time, in which the device may be removed. */
static void look_at_labels(const struct command *command, const struct mapped_device *device,
			   const struct definition *definition, struct legs_sight *sight)
{
	const struct legs_layout layout = command->daemon->looked_legs[command->index];
	uint16_t failing = sight->failing;
	uint16_t live = 0;

	for (uint32_t i = 0; i < device->live->leg_count; i++)
		live |= place_bit(device->live, i, definition);
	helper_judge_labels(&layout, live | legs_places_in_use(&layout),
			    command->daemon->looked_orders[command->index], device->suspended,
			    sight);
	if (device->live &&
	    needs_other_tables(device, definition, &layout, (failing | sight->failing) & live))
		sight->is_changing = true;
}

static void probe(const struct mirror_set *live, const struct definition *definition,
		  const struct legs_layout *layout, struct legs_sight *sight)
{
	const struct san *san = &live->mirror->san;
	const struct mirror_shape shape = shape_of(live, definition);
	const struct legs_devices devices = legs_look_at_devices(live, definition);
	uint32_t node = live->kernel->node->id;
	uint16_t to_reload;

	san_describe(san, node, &devices.chosen, &shape, &sight->disks);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint32_t disk = san_disk_at(san, node, devices.chosen.numbers[place]);

		if (mirror_shape_places(&shape) & (1U << place) && !san_works(san, node, disk))
			sight->failing |= (uint16_t)(1U << place);
		if (legs_hold_io(&live->mirror->legs, node, disk))
			sight->silent |= sight->failing & (1U << place) & ~devices.displaced;
		if (disk == LEG_STRANGER && !san->stranger_is_empty)
			sight->obstacles[place] = OBSTACLE_DATA;
	}
	if (layout->count && layout->devices_id != live->devices_id)
		return;
	to_reload = stack_legs_to_reload(layout, devices.displaced, sight->failing);
	sight->failing |= devices.displaced & (uint16_t)~to_reload;
	sight->is_changing = sight->is_changing || to_reload;
}

static void run_look(void *context)
{
	const struct command *command = context;
	struct daemon *daemon = command->daemon;
	const struct mapped_device *device;
	const struct definition *definition;
	struct legs_sight sight = {0};

	legs_look_take_time(command);
	if (command->node->look_us)
		fiber_sleep_us(command->node->look_us);
	device = command->kernel->devices[command->index];
	if (!daemon->engine)
		return;
	definition =
		device && device->live
			? legs_look_definition(device->live, daemon->looked_ids[command->index])
			: NULL;
	if (!definition) {
		daemon_push_legs_seen(daemon, command->mirror->uuid,
				      device && device->live ? -ENODATA : DEVICE_GONE, &sight);
		return;
	}
	legs_look_note_size(device->live, definition);
	sight.configured = definition->count;
	sight.spares = definition->spares;
	sight.is_changing = device->has_new_legs;
	probe(device->live, definition, &daemon->looked_legs[command->index], &sight);
	read_errors(device->live, definition, &daemon->looked_legs[command->index], &sight);
	sight.table_id = device->live->devices_id;
	if (command->mirror->labels)
		look_at_labels(command, device, definition, &sight);
	else if (needs_other_tables(device, definition, &daemon->looked_legs[command->index], 0))
		sight.is_changing = true;
	if (!daemon->engine)
		return;
	if (sight.failing)
		COUNT(daemon->world, PROBES_FAILED);
	if (!store_retry(daemon))
		sight.failing |= LEGS_CANNOT_KEEP;
	daemon_push_legs_seen(daemon, command->mirror->uuid, 0, &sight);
	if (command->mirror->labels)
		helper_auto_repair(daemon, &sight);
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	struct daemon *daemon = context;
	uint32_t index = world_mirror(daemon->world, uuid)->index;

	daemon->looked_orders[index] = orders;
	daemon->looked_ids[index] = configured_id;
	daemon->looked_legs[index] = layout ? *layout : (struct legs_layout){0};
	COUNT(daemon->world, LEG_LOOKS);
	TRACE(daemon->world, daemon->node->id, "clogd looks at the legs of %s", uuid);
	admin_start(daemon->node, index, false, run_look);
}

/* --- identify --- */

static void describe_live(const struct mirror_set *live, struct disk_list *list)
{
	struct mirror_shape shape =
		san_shape(&live->mirror->san, live->definition, live->region_count);
	struct san_devices devices = live->devices;

	/* The agent's tables share one definition, but have their own numbers and last legs: legs_device(). */
	if (!live->mirror->world->settings.replaces_legs) {
		shape.devices_id = live->devices_id;
		devices.numbers[live->leg_count - 1] =
			mirror_set_leg(live, live->leg_count - 1).number;
	}
	san_describe(&live->mirror->san, live->kernel->node->id, &devices, &shape, list);
}

static void run_identify(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;
	struct disk_list list = {0};
	int result = DEVICE_GONE;

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (!command->daemon->engine)
		return;
	if (device && device->live &&
	    device->live->devices_id != command->daemon->identified_ids[command->index]) {
		result = -ENODATA;
	} else if (device && device->live) {
		describe_live(device->live, &list);
		result = 0;
	}
	daemon_push_disks_identified(command->daemon, command->mirror->uuid, result, &list);
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	struct daemon *daemon = context;
	uint32_t index = world_mirror(daemon->world, uuid)->index;

	TRACE(daemon->world, daemon->node->id, "clogd identifies the disks of %s", uuid);
	daemon->identified_ids[index] = devices_id;
	admin_start(daemon->node, index, false, run_identify);
}

void legs_look_add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->identify_disks = port_identify;
}

/* --- events --- */

static void tell(void *context, uint64_t mirror)
{
	const struct kernel *kernel = context;

	if (!kernel->fibers->killed && kernel->node->daemon)
		daemon_push_leg_failed(kernel->node->daemon, kernel->world->mirrors[mirror]->uuid);
}

static bool own_target_had_errors(const struct mirror_set *set)
{
	for (uint32_t i = 0; set->own && i < set->leg_count; i++)
		if (mirror_set_letter(set, i) != 'A')
			return true;
	return false;
}

static void run_find(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;

	legs_look_take_time(command);
	device = command->kernel->devices[command->index];
	if (!command->daemon->engine || !device || !device->live)
		return;
	if (device->has_new_legs || device->reads.live.errors || device->live->write_errors ||
	    !mirror_set_any_valid(device->live) || own_target_had_errors(device->live))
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
	clock_after(&kernel->world->clock, random_delay(&kernel->world->random_io, US_PER_MS), tell,
		    kernel, mirror);
}

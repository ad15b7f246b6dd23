/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/shared/legs.h"

#include <errno.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/san.h"
#include "tests/sim/world.h"

struct known_layout {
	const struct known_layout *next;
	struct legs_layout layout;
};

struct leg_access {
	struct legs *legs;
	struct node *node;
	uint32_t power_epoch;
	bool is_write;
	uint32_t *saved; /* a flush: what was there when it began */
	uint64_t begun_us;
	uint32_t leg;
	uint32_t number;
	uint32_t block;
	uint32_t value;
	leg_done done;
	void *context;
};

void legs_init(struct legs *legs, struct world *world, uint32_t count, bool equal)
{
	legs->world = world;
	legs->count = count;
	legs->spares = world->settings.spares;
	legs->is_volatile = world->settings.volatile_legs;
	for (uint32_t leg = 1; leg < count && !equal; leg++)
		legs_fill(legs, leg);
	for (uint32_t device = count; device < LEG_DEVICES; device++)
		legs_fill(legs, device);
}

void legs_fill(struct legs *legs, uint32_t device)
{
	for (uint32_t block = 0; block < BLOCKS_MAX; block++)
		legs->content[device][block] = legs->stable[device][block] = LEG_GARBAGE + device;
}

static uint32_t exchanged_content(const struct legs *legs, uint32_t device, uint32_t block)
{
	return legs->restored && !legs->restored[block] ? 0 : LEG_GARBAGE + device;
}

void legs_show_exchange(struct legs *legs, uint32_t device)
{
	for (uint32_t block = 0; legs->exchanged & (1U << device) && block < BLOCKS_MAX; block++)
		legs->content[device][block] = legs->stable[device][block] =
			exchanged_content(legs, device, block);
	legs->exchanged &= ~(1U << device);
}

void legs_zero(struct legs *legs, uint32_t device, uint32_t first_region, uint32_t end_region)
{
	for (uint32_t block = first_region * BLOCKS_PER_REGION;
	     block < end_region * BLOCKS_PER_REGION; block++) {
		legs->content[device][block] = legs->stable[device][block] = 0;
		legs->zeroed_us[device][block / BLOCKS_PER_REGION] = legs->world->clock.now_us;
		legs->unreadable[device][block] = false;
	}
}

bool legs_reach(const struct legs *legs, uint32_t node, struct leg_device device)
{
	return !legs->broken[node][device.leg] && san_member_works(legs->san, node, device.leg) &&
	       san_disk_at(legs->san, node, device.number) != SAN_NONE;
}

bool legs_hold_io(const struct legs *legs, uint32_t node, uint32_t disk)
{
	uint32_t host =
		legs->world->settings.has_labels && disk != SAN_NONE ? san_host_of(disk) : disk;

	return host < LEG_DEVICES && legs->broken[node][host] && legs->queues[node][host] &&
	       legs->world->clock.now_us >= legs->released_until_us[node][host];
}

static void put(struct legs *legs, const struct leg_access *access)
{
	legs->unreadable[access->leg][access->block] = false;
	legs_show_exchange(legs, access->leg);
	legs->content[access->leg][access->block] = access->value;
	legs->writer[access->leg][access->block] = access->node->id;
	legs->written_us[access->leg][access->block] = legs->world->clock.now_us;
}

/* What was written since the flush began may still be lost. Zeros of the array were stable at once, and stay. */
static void save(struct legs *legs, const struct leg_access *access)
{
	if (access->begun_us < legs->saved_us[access->leg])
		return;
	legs->saved_us[access->leg] = access->begun_us;
	for (uint32_t block = 0; block < BLOCKS_MAX; block++)
		if (legs->zeroed_us[access->leg][block / BLOCKS_PER_REGION] <= access->begun_us)
			legs->stable[access->leg][block] = access->saved[block];
}

static void perform(struct leg_access *access)
{
	struct legs *legs = access->legs;
	int error = 0;

	if (access->node->power_epoch != access->power_epoch)
		return;
	if (access->leg == LEG_NOTHING) {
		access->done(access->context, access->leg, 0, access->value);
		return;
	}
	if (!legs_reach(legs, access->node->id, (struct leg_device){access->leg, access->number}) ||
	    (access->saved && legs->bad_flush[access->node->id][access->leg]))
		error = -EIO;
	else if (legs->instead[access->node->id][access->leg] &&
		 (access->is_write || !legs->instead_reads_the_same))
		access->value = access->is_write ? access->value : LEG_GARBAGE + access->leg;
	else if (access->saved)
		save(legs, access);
	else if (access->is_write)
		put(legs, access);
	else if (legs->exchanged & (1U << access->leg))
		access->value = exchanged_content(legs, access->leg, access->block);
	else
		access->value = legs->content[access->leg][access->block];
	if (!error && !access->saved && legs->unreadable[access->leg][access->block]) {
		COUNT(legs->world, BAD_READS);
		error = -EIO;
	}
	access->done(access->context, access->leg, error, access->value);
}

static bool has_to_wait(const struct leg_access *access)
{
	const struct node *node = access->node;

	return node->power_epoch == access->power_epoch &&
	       (node_stands_still(node) || legs_hold_io(access->legs, node->id, access->leg));
}

static void land(void *context, uint64_t argument)
{
	struct leg_access *access = context;
	struct arena *arena = &access->legs->world->arena;

	(void)argument;
	if (has_to_wait(access)) {
		clock_after(&access->legs->world->clock, LEGS_RETRY_US, land, access, 0);
		return;
	}
	perform(access);
	if (access->saved)
		arena_return(arena, access->saved, sizeof(access->legs->content[0]));
	arena_return(arena, access, sizeof(*access));
}

static void start(struct legs *legs, const struct leg_access *access)
{
	struct world *world = legs->world;

	clock_after(&world->clock,
		    50 + random_delay(&world->random_io, world->settings.leg_delay_us), land,
		    arena_copy(&world->arena, access, sizeof(*access)), 0);
}

void legs_read(struct legs *legs, struct node *node, struct leg_device device, uint32_t block,
	       leg_done done, void *context)
{
	start(legs, &(struct leg_access){.legs = legs,
					 .node = node,
					 .power_epoch = node->power_epoch,
					 .leg = device.leg,
					 .number = device.number,
					 .block = block,
					 .done = done,
					 .context = context});
}

void legs_write(struct legs *legs, struct node *node, struct leg_device device, uint32_t block,
		uint32_t value, leg_done done, void *context)
{
	start(legs, &(struct leg_access){.legs = legs,
					 .node = node,
					 .power_epoch = node->power_epoch,
					 .is_write = true,
					 .leg = device.leg,
					 .number = device.number,
					 .block = block,
					 .value = value,
					 .done = done,
					 .context = context});
}

void legs_flush(struct legs *legs, struct node *node, struct leg_device device, leg_done done,
		void *context)
{
	start(legs,
	      &(struct leg_access){
		      .legs = legs,
		      .node = node,
		      .power_epoch = node->power_epoch,
		      .saved = device.leg == LEG_NOTHING
				       ? NULL
				       : arena_copy(&legs->world->arena, legs->content[device.leg],
						    sizeof(legs->content[device.leg])),
		      .begun_us = legs->world->clock.now_us,
		      .leg = device.leg,
		      .number = device.number,
		      .done = done,
		      .context = context,
	      });
}

void legs_lose_power(struct legs *legs)
{
	for (uint32_t device = 0; legs->is_volatile && device < LEG_DEVICES; device++)
		for (uint32_t block = 0; block < BLOCKS_MAX; block++) {
			if (legs->content[device][block] == legs->stable[device][block])
				continue;
			if (random_chance(&legs->world->random_io, 500)) {
				COUNT(legs->world, BLOCKS_LOST);
				legs->content[device][block] = legs->stable[device][block];
			}
			legs->stable[device][block] = legs->content[device][block];
		}
}

void legs_lose_cache(struct legs *legs, uint32_t device)
{
	TRACE(legs->world, 0, "leg %u loses its cache", device);
	memcpy(legs->content[device], legs->stable[device], sizeof(legs->content[device]));
}

void legs_mend(struct legs *legs)
{
	memset(legs->broken, 0, sizeof(legs->broken));
	memset(legs->queues, 0, sizeof(legs->queues));
	memset(legs->bad_flush, 0, sizeof(legs->bad_flush));
	TRACE(legs->world, 0, "all legs work again");
}

uint32_t legs_device(const struct legs *legs, uint32_t leg, uint32_t devices_id)
{
	bool is_other =
		!legs->world->settings.replaces_legs && devices_id != 0 && devices_id % 2 == 0;

	return leg == legs->count - 1 && is_other ? legs->count : leg;
}

const struct legs_layout *legs_learn_layout(struct legs *legs, const struct legs_layout *layout,
					    const struct definition *definition)
{
	struct known_layout *known = arena_new(&legs->world->arena, sizeof(*known));

	*known = (struct known_layout){.next = legs->layouts, .layout = *layout};
	for (uint8_t i = 0; i < layout->count; i++)
		known->layout.places[i] = definition->disks[layout->places[i]];
	legs->layouts = known;
	return &known->layout;
}

static const struct legs_layout *find_layout(const struct legs *legs, uint32_t devices_id)
{
	for (const struct known_layout *known = legs->layouts; known; known = known->next)
		if (known->layout.devices_id == devices_id)
			return &known->layout;
	return NULL;
}

bool legs_are_whole(const struct legs *legs, uint32_t devices_id)
{
	const struct legs_layout *layout = find_layout(legs, devices_id);

	return layout && layout->complete == legs->count && !layout->log_in_memory;
}

bool legs_were_replaced(const struct legs *legs, uint32_t devices_id)
{
	return legs->used && legs->used->devices_id != devices_id;
}

static bool lacks_complete_leg(const struct legs_layout *layout, uint32_t device)
{
	for (uint8_t i = 0; layout && i < layout->complete; i++)
		if (layout->places[i] == device)
			return false;
	return layout;
}

bool legs_have_given_up(const struct legs *legs, uint32_t device)
{
	return lacks_complete_leg(legs->used, device);
}

bool legs_have_left_behind(const struct legs *legs, uint32_t device)
{
	return legs_have_given_up(legs, device) && lacks_complete_leg(legs->accepted, device);
}

/* Those that must be equal where the log says so, ascending. */
static uint32_t list_complete(const struct legs *legs, uint32_t devices[SET_LEGS_MAX])
{
	const struct legs_layout *layout = find_layout(legs, legs->devices_id);
	uint32_t count = 0;

	if (layout) {
		for (uint32_t leg = 0; leg < LEG_DEVICES; leg++)
			for (uint8_t j = 0; j < layout->complete; j++)
				if (layout->places[j] == leg)
					devices[count++] = leg;
		return count;
	}
	for (; count < legs->count; count++)
		devices[count] = legs_device(legs, count, legs->devices_id);
	return count;
}

uint32_t legs_source(const struct legs *legs)
{
	uint32_t devices[SET_LEGS_MAX] = {legs->primary};

	if (legs->layouts)
		(void)list_complete(legs, devices);
	return devices[0];
}

static uint32_t find_difference(const struct legs *legs, const uint32_t (*data)[BLOCKS_MAX],
				uint32_t region)
{
	uint32_t devices[SET_LEGS_MAX] = {0}, count = list_complete(legs, devices);

	for (uint32_t leg = 1; leg < count; leg++)
		for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++)
			if (data[devices[leg]][region * BLOCKS_PER_REGION + i] !=
			    data[devices[0]][region * BLOCKS_PER_REGION + i])
				return devices[leg];
	return 0;
}

uint32_t legs_differ(const struct legs *legs, uint32_t region)
{
	return find_difference(legs, legs->content, region);
}

uint32_t legs_would_differ(const struct legs *legs, uint32_t region)
{
	return legs->is_volatile ? find_difference(legs, legs->stable, region) : 0;
}

void legs_describe_difference(const struct legs *legs, uint32_t region,
			      char text[LEGS_DIFFERENCE_SIZE])
{
	uint32_t leg = legs_differ(legs, region), block = region * BLOCKS_PER_REGION;
	uint32_t devices[SET_LEGS_MAX] = {0}, first;

	(void)list_complete(legs, devices);
	first = devices[0];
	while (legs->content[leg][block] == legs->content[first][block])
		block++;
	snprintf(text, LEGS_DIFFERENCE_SIZE,
		 "block %u: leg %u has %x (node %u, %.6f s), leg %u has %x (node %u, %.6f s)",
		 block, first, legs->content[first][block], legs->writer[first][block],
		 (double)legs->written_us[first][block] / US_PER_S, leg, legs->content[leg][block],
		 legs->writer[leg][block], (double)legs->written_us[leg][block] / US_PER_S);
}

bool legs_are_flushed(const struct legs *legs, uint32_t region)
{
	uint32_t devices[SET_LEGS_MAX] = {0}, count = list_complete(legs, devices);
	uint32_t first = region * BLOCKS_PER_REGION;

	for (uint32_t i = 0; legs->is_volatile && i < count; i++)
		for (uint32_t block = first; block < first + BLOCKS_PER_REGION; block++)
			if (legs->stable[devices[i]][block] != legs->content[devices[i]][block])
				return false;
	return true;
}

bool legs_all_have(const struct legs *legs, uint32_t block, uint32_t value)
{
	uint32_t devices[SET_LEGS_MAX] = {0}, count = list_complete(legs, devices);
	uint32_t first = legs->content[devices[0]][block];

	if (count < legs->count || (legs->used && legs->used->complete < legs->count) ||
	    first < value)
		return false;
	for (uint32_t i = 1; i < count; i++)
		if (legs->content[devices[i]][block] != first ||
		    (legs->is_volatile &&
		     legs->stable[devices[i]][block] != legs->stable[devices[0]][block]))
			return false;
	return true;
}

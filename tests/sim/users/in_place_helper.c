/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/in_place_helper.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "module/target/questions.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/helper.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/users/legs_look.h"
#include "tests/sim/world.h"

#define SAVE_US (20 * US_PER_MS)

/* A layout for which some daemon has begun to drop legs in place. */
struct offered_layout {
	struct offered_layout *next;
	struct legs_entry entry;
	const struct legs_layout *disks; /* as legs_learn_layout() keeps it */
	bool is_ordered;
};

static struct offered_layout *find_offered(const struct mirror *mirror, uint32_t devices_id)
{
	struct offered_layout *offered = mirror->legs.offered;

	while (offered && offered->entry.layout.devices_id != devices_id)
		offered = offered->next;
	return offered;
}

static void note_offered(struct mirror *mirror, const struct legs_entry *entry)
{
	const struct offered_layout offered = {.next = mirror->legs.offered, .entry = *entry};

	if (find_offered(mirror, entry->layout.devices_id))
		return;
	mirror->legs.offered = arena_copy(&mirror->world->arena, &offered, sizeof(offered));
	mirror->legs.offered->disks = legs_learn_layout(
		&mirror->legs, &entry->layout, mirror_definition(mirror, entry->configured_id));
}

static bool is_used(const struct daemon *daemon, const struct mirror *mirror, uint32_t devices_id)
{
	return legs_of_table(daemon->engine, mirror->uuid,
			     &(struct logargs){.devices_id = devices_id})
		       .former_id == devices_id;
}

void in_place_helper_follow(struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		struct mirror *mirror = daemon->world->mirrors[i];

		for (struct offered_layout *offered = mirror->legs.offered; offered;
		     offered = offered->next) {
			if (offered->is_ordered ||
			    !is_used(daemon, mirror, offered->entry.layout.devices_id))
				continue;
			offered->is_ordered = true;
			mirror->legs.used = offered->disks;
			mirror_follow(mirror,
				      mirror_definition(mirror, offered->entry.configured_id));
		}
	}
}

void in_place_helper_dropped(struct mirror_set *set, uint32_t legs)
{
	struct legs *all = &set->mirror->legs;
	const struct offered_layout *offered = find_offered(set->mirror, all->used->devices_id);

	COUNT(set->kernel->world, DROPS_IN_PLACE);
	TRACE(set->kernel->world, set->kernel->node->id, "the target has dropped legs");
	/* Other legs were agreed since. */
	if (!offered || offered->entry.layout.count != __builtin_popcount(legs))
		return;
	all->changes += !all->accepted || all->accepted->devices_id != all->used->devices_id;
	all->accepted = offered->disks;
	all->accepted_id = offered->entry.configured_id;
}

void in_place_helper_show(struct mirror_set *set, uint32_t legs, uint32_t devices_id)
{
	TRACE(set->kernel->world, set->kernel->node->id, "the table shows legs %u", devices_id);
	mirror_set_show(set, legs, &find_offered(set->mirror, devices_id)->entry.layout);
	if (set->mirror->legs.used->devices_id == devices_id)
		check_first_legs(set->mirror);
}

static bool has_disk(const struct legs_layout *layout, uint32_t disk)
{
	return memchr(layout->places, (int)disk, layout->count);
}

uint32_t in_place_helper_read_id(const struct mirror_set *set)
{
	const struct legs_layout *used = set->mirror->legs.used;

	if (!set->own || !used || !find_offered(set->mirror, used->devices_id))
		return set->devices_id;
	for (uint32_t legs = ORDERS_READABLE(own_target_state(set->own)->orders); legs;
	     legs &= legs - 1)
		if (!has_disk(used, set->loaded[__builtin_ctz(legs)].device.leg))
			return set->devices_id;
	return used->devices_id;
}

/* --- ports --- */

static void port_wake(void *context, const char *uuid)
{
	const struct daemon *daemon = context;
	const struct mapped_device *device =
		daemon->node->kernel->devices[world_mirror(daemon->world, uuid)->index];

	if (device && device->live && device->live->own && !daemon->node->target_is_deaf)
		own_target_wake(device->live->own);
}

static bool port_can_save(void *context, const char *uuid)
{
	(void)uuid;
	return store_retry(context);
}

static void end_saves(void *context, uint64_t mirror)
{
	struct daemon *daemon = context;

	if (daemon->engine)
		daemon_push_saves_ended(daemon, daemon->world->mirrors[mirror]->uuid);
}

/* The store has saved at once, so this only takes the time that it could take. */
static bool port_await_saves(void *context, const char *uuid)
{
	struct daemon *daemon = context;
	struct world *world = daemon->world;
	struct mirror *mirror = world->mirrors[world_mirror(world, uuid)->index];
	const struct legs_entry entry = store_published_entry(daemon->node, mirror->index);

	note_offered(mirror, &entry);
	if (random_chance(&world->random_io, 600))
		return false;
	clock_after(&world->clock, random_delay(&world->random_io, SAVE_US), end_saves, daemon,
		    mirror->index);
	return true;
}

static void run_secure(void *context)
{
	const struct command *command = context;
	const struct legs_layout *layout = command->daemon->secured_legs[command->index];
	int error;

	legs_look_take_time(command);
	error = helper_secure_labels(layout);
	if (command->daemon->engine)
		daemon_push_labels_secured(command->daemon, command->mirror->uuid,
					   layout->devices_id, error);
}

static void port_secure(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	struct daemon *daemon = context;
	uint32_t index = world_mirror(daemon->world, uuid)->index;

	(void)configured_id;
	TRACE(daemon->world, daemon->node->id, "clogd writes legs %u to the labels of %s",
	      layout->devices_id, uuid);
	daemon->secured_legs[index] = arena_copy(&daemon->world->arena, layout, sizeof(*layout));
	admin_start(daemon->node, index, false, run_secure);
}

void in_place_helper_add_ports(struct engine_ports *ports)
{
	ports->wake_target = port_wake;
	ports->can_save = port_can_save;
	ports->await_saves = port_await_saves;
	ports->secure_labels = port_secure;
}

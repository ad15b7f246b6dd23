/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The administrator follows "Start from a restored or outdated leg" in docs/tables.md. All checks of the data stay in force. */
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

static bool has_lost_trusted_leg(const struct mirror *mirror, const struct legs_entry *entry)
{
	return !mirror->labels && mirror->may_trust_only_first_leg && entry->only_first_leg_valid &&
	       entry->layout.complete > 1 &&
	       entry->configured_id == mirror->definition->devices_id &&
	       mirror->definition->disks[entry->layout.places[0]] == mirror->exchanged;
}

static void name_first(struct mirror *mirror, uint8_t place)
{
	struct definition next = *mirror->definition;
	uint8_t disk = next.disks[place];

	TRACE(mirror->world, 0, "%s is started from disk %u", mirror->uuid, disk);
	next.disks[place] = next.disks[0];
	next.disks[0] = disk;
	mirror_follow(mirror, mirror_add_definition(mirror, next));
	mirror->legs.used = mirror->legs.accepted = NULL;
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++)
		mirror->world->nodes[id]->units[mirror->index] = mirror->definition;
}

static void stop_all(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		node_power_off(world->nodes[id]);
}

bool faults_give_up_lost_legs(struct world *world)
{
	bool any = false;

	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[1], i);

		if (!has_lost_trusted_leg(world->mirrors[i], &entry))
			continue;
		stop_all(world);
		legs_show_exchange(&world->mirrors[i]->legs, world->mirrors[i]->exchanged);
		world->mirrors[i]->exchanged = SAN_NONE;
		name_first(world->mirrors[i], entry.layout.places[1]);
		any = true;
	}
	if (any)
		faults_heal(world);
	return any;
}

bool faults_lack_witnesses(const struct mirror *mirror, bool force)
{
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++) {
		struct daemon *daemon = node_listening_daemon(mirror->world->nodes[id]);
		struct engine_start start = {0};

		if (!daemon)
			continue;
		engine_start_mirror(daemon->engine, daemon_now_ms(daemon), mirror->uuid,
				    mirror->definition->devices_id, 0, force, &start);
		daemon_settle(daemon);
		/* All nodes are up when this is asked, so one that the refusal waits for does not exist. */
		if (start.rule == START_RULE_NO_WITNESSES && !start.lacks_nodes)
			return true;
	}
	return false;
}

/* No node has a record that is as late as the legs in use, or that at least trusts no other leg. */
static bool is_last_change_forgotten(const struct mirror *mirror)
{
	const struct world *world = mirror->world;

	for (uint32_t id = 1; mirror->legs.used && id <= world->settings.node_count; id++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[id], mirror->index);

		if (mirror->legs.used->devices_id == entry.layout.devices_id ||
		    mirror->legs.used->devices_id == entry.previous_id ||
		    (entry.epoch && !(legs_places_complete(&entry.layout) &
				      ~legs_places_complete(mirror->legs.used))))
			return false;
	}
	return mirror->legs.used;
}

static void force_up(void *context)
{
	const struct mapped_device *device = context;

	process_enter(device->kernel->node, device->mirror);
	commands_force_up();
}

/* An adopted mirror has no labels on its legs either. The administrator makes sure that no change was forgotten, as the refusal says. */
static bool force_adopted(struct world *world)
{
	bool any = false;

	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror *mirror = world->mirrors[i];

		if (!mirror->labels || !faults_lack_witnesses(mirror, false) ||
		    is_last_change_forgotten(mirror))
			continue;
		mirror->labels->needs_force = any = true;
		for (uint32_t id = 1; id <= world->settings.node_count; id++) {
			struct kernel *kernel = world->nodes[id]->kernel;

			if (kernel && kernel->devices[i] && !kernel->is_starting[i])
				fiber_spawn(kernel->fibers, force_up, kernel->devices[i]);
		}
	}
	return any;
}

bool faults_start_after_reinstall(struct world *world)
{
	const struct mirror *refused = NULL;

	/* Without a cause the refusal is a fault. */
	if (!world->counts.of[COUNT_STORES_LOST] && !world->counts.of[COUNT_STORES_FULL])
		return false;
	if (force_adopted(world))
		return true;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		if (!world->mirrors[i]->labels && faults_lack_witnesses(world->mirrors[i], false))
			refused = world->mirrors[i];
	if (!refused)
		return false;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror *mirror = world->mirrors[i];

		if (mirror->labels || !is_last_change_forgotten(mirror))
			continue;
		stop_all(world);
		name_first(mirror, mirror->legs.used->places[0]);
	}
	faults_heal(world);
	world_run_us(world, 20 * US_PER_S);
	TRACE(world, 1, "the start of %s is forced", refused->uuid);
	(void)faults_lack_witnesses(refused, true);
	return true;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The administrator follows "Start from a restored or outdated leg" in docs/tables.md. All checks of the data stay in force. */
#include "cluster/state/record/mirror_record.h"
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
	legs_show_exchange(&mirror->legs, mirror->exchanged);
	mirror->exchanged = SAN_NONE;
	mirror_follow(mirror, mirror_add_definition(mirror, next));
	mirror->legs.used = mirror->legs.accepted = NULL;
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++)
		mirror->world->nodes[id]->units[mirror->index] = mirror->definition;
}

bool faults_give_up_lost_legs(struct world *world)
{
	bool any = false;

	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[1], i);

		if (!has_lost_trusted_leg(world->mirrors[i], &entry))
			continue;
		for (uint32_t id = 1; id <= world->settings.node_count; id++)
			node_power_off(world->nodes[id]);
		name_first(world->mirrors[i], entry.layout.places[1]);
		any = true;
	}
	if (any)
		faults_heal(world);
	return any;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What happens only to labelled mirrors. */
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults_internal.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

/* About as many as a command takes on all nodes. */
#define STEPS 40

static uint32_t any_disk(struct world *world, const struct mirror *mirror)
{
	return mirror->definition
		->disks[random_below(&world->random_fault, mirror->definition->count)];
}

static void strike(void *context, uint64_t argument)
{
	struct node *node = context;
	struct world *world = node->world;

	(void)argument;
	if (world->is_healing)
		return;
	if (random_chance(&world->random_fault, 500))
		faults_cut_power(node);
	else
		faults_run_kind(world, FAULT_BLACKOUT);
}

void faults_cut_power_at_step(struct world *world)
{
	world->step_trap.steps = (uint32_t)random_between(&world->random_fault, 1, STEPS);
	world->step_trap.strike = strike;
}

void faults_change_labelled(struct world *world, struct mirror *mirror, struct node *node)
{
	struct leg_command command = {.disk = any_disk(world, mirror),
				      .new_disk = redefine_free_disk(mirror)};

	command.action = random_below(&world->random_fault, LEG_MOVE_LOG + 1);
	/* The administrator does not remove a good disk while another may be rolled back. */
	if (mirror->exchanged != SAN_NONE)
		command.disk = mirror->exchanged;
	(void)commands_start_leg(node, mirror, command);
}

void faults_stall_labels(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint64_t nodes = random_u64(&world->random_fault);
	uint64_t disks = random_u64(&world->random_fault);

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		for (uint32_t disk = 0; disk < LEG_DEVICES; disk++)
			if (nodes & NODE_BIT(id) && disks & (1U << disk))
				mirror->labels->stalled_until_us[id][disk] =
					world->clock.now_us + faults_between_ms(world, 1000, 20000);
	mirror->labels->stalls_between_copies = true;
	faults_add(world, faults_between_ms(world, 0, 1000));
}

static void restore(void *context, uint64_t argument)
{
	struct mirror *mirror = context;
	struct world *world = mirror->world;

	(void)argument;
	if (world->is_healing)
		return;
	if (mirror->commands || !faults_can_lose_disk(mirror) ||
	    !disks_snapshot_is_outdated(mirror)) {
		clock_after(&world->clock, US_PER_S, restore, mirror, 0);
		return;
	}
	faults_run_kind(world, FAULT_BLACKOUT);
	if (world->clock.now_us % 3) {
		disks_roll_back(mirror);
		return;
	}
	mirror->labels->snapshot.area.bytes = NULL;
	disks_overwrite(mirror, mirror->labels->snapshot.disk, false);
}

/* A snapshot, then a stop of the mirror on one node, and the rollback as soon as another leg has all data. Now and then another
 * program overwrites that disk instead. */
void faults_roll_back(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint32_t disk;

	if (mirror->commands || !faults_can_lose_disk(mirror))
		return;
	disk = any_disk(world, mirror);
	/* Only a label can show a rollback. */
	if (!san_is_member(&mirror->san, disk))
		return;
	disks_take_snapshot(mirror, disk);
	admin_remove(faults_any_node(world), mirror->index, true);
	clock_after(&world->clock, US_PER_S, restore, mirror, 0);
}

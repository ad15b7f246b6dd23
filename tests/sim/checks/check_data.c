/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

/*
 * Not promised (docs/reliability.md): somebody resumes a device whose table has legs that were given up while it was
 * suspended. No daemon is asked before, and until clogd has replaced that table the kernel may read such a leg. A table that
 * clogd has used itself, or that was in use when the legs changed, must never do so.
 */
static bool is_of_outdated_table(const struct bio *bio)
{
	return bio->set->is_outdated && legs_have_given_up(&bio->device->mirror->legs, bio->leg);
}

/* Writes of a block have an order, so any write from the one acknowledged at the start on is right. */
void check_read(const struct bio *bio, uint32_t acked)
{
	const struct mirror *mirror = bio->device->mirror;
	const struct block *block = &mirror->blocks[bio->block];
	const struct node *node = bio->device->kernel->node;
	struct world *world = node->world;

	/* The others may have given up a leg that a node reads which is cut off, until its table is changed (docs/disks.md). */
	if (world->settings.replaces_legs &&
	    (node->may_diverge || !bus_is_quorate(&world->bus, node->id)))
		return;
	if (bio->value >= acked && bio->value <= block->issued)
		return;
	if (is_of_outdated_table(bio)) {
		COUNT(world, OUTDATED_READS);
		return;
	}
	check_fail(world,
		   "node %u reads number %x from block %u (region %u) of %s; %x was acknowledged, "
		   "%x issued",
		   node->id, bio->value, bio->block, bio->region, mirror->uuid, acked,
		   block->issued);
}

static void check_same_legs(const struct world *world, struct mirror *mirror)
{
	uint32_t expected = mirror->recorded_id;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *device = kernel ? kernel->devices[mirror->index] : NULL;

		if (!device || !device->live)
			continue;
		/* A spare that has taken the place of a leg stays. */
		if (mirror->legs.spares && expected == mirror->recorded_id &&
		    legs_are_whole(&mirror->legs, device->live->devices_id))
			expected = device->live->devices_id;
		if (device->live->devices_id != expected)
			check_fail(mirror->world, "in the end node %u has other legs of %s", id,
				   mirror->uuid);
	}
	mirror->legs.devices_id = expected;
}

void check_legs_equal(struct world *world)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror *mirror = world->mirrors[i];

		check_same_legs(world, mirror);
		for (uint32_t region = 0; region < mirror->region_count; region++)
			if (legs_differ(&mirror->legs, region))
				legs_fail(&mirror->legs, region, "in the end all is in sync");
		for (uint32_t block = 0; block < mirror->region_count * BLOCKS_PER_REGION; block++)
			if (mirror->legs.content[legs_source(&mirror->legs)][block] <
			    mirror->blocks[block].acked)
				check_fail(world, "in the end block %u of %s has lost number %u",
					   block, mirror->uuid, mirror->blocks[block].acked);
	}
}

/* What no fsync() has saved may be lost, if it is on all legs in the end. */
static void lose_power(struct mirror *mirror)
{
	legs_lose_power(&mirror->legs);
	for (uint32_t i = 0; i < BLOCKS_MAX; i++) {
		struct block *block = &mirror->blocks[i];

		block->acked = block->synced;
		if (block->former > block->synced)
			block->former = block->synced;
	}
}

void check_blackout(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (world->nodes[id]->is_on)
			return;
	COUNT(world, BLACKOUTS);
	TRACE(world, 0, "all nodes are off");
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror *mirror = world->mirrors[i];

		if (mirror->legs.is_volatile)
			lose_power(mirror);
		/* What its bits say of other legs nobody believes. */
		if (!mirror->log_disk || !disk_has_log(mirror->log_disk) || mirror->devices_id)
			continue;
		for (uint32_t region = 0; region < mirror->region_count; region++)
			if (disk_says_clean(mirror->log_disk, region) &&
			    legs_differ(&mirror->legs, region))
				legs_fail(&mirror->legs, region,
					  "all nodes are off, a region is clean on the log device");
	}
}

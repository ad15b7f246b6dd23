/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/mirror_record.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

/* Writes of a block have an order, so any write from the one acknowledged at the start on is right. */
void check_read(const struct bio *bio, uint32_t acked)
{
	const struct mirror *mirror = bio->device->mirror;
	const struct block *block = &mirror->blocks[bio->block];
	const struct node *node = bio->device->kernel->node;
	struct world *world = node->world;

	if (bio->value >= acked && (bio->value <= block->issued || (!acked && block->is_added)))
		return;
	check_violated(
		world,
		&(struct violation){.kind = VIOLATION_STALE_READ,
				    .set = bio->set,
				    .region = bio->region,
				    .leg = bio->leg},
		"node %u reads number %x from block %u (region %u) of %s; %x was acknowledged, "
		"%x issued",
		node->id, bio->value, bio->block, bio->region, mirror->uuid, acked, block->issued);
}

void check_legs_differ(const struct mirror *mirror, uint32_t region, const char *what)
{
	char difference[LEGS_DIFFERENCE_SIZE];

	legs_describe_difference(&mirror->legs, region, difference);
	check_violated(mirror->world,
		       &(struct violation){
			       .kind = VIOLATION_LEGS_DIFFER, .mirror = mirror, .region = region},
		       "%s, and its legs differ: %s", what, difference);
}

/* A disk whose log is believed has zeros wherever its write map says so. */
static void check_map(struct mirror *mirror, uint32_t disk)
{
	const struct disk *log = mirror->logs[disk];
	struct logargs table = {.region_size_sectors = mirror->settings.region_size_sectors,
				.region_count = mirror->region_count};
	struct regionset *unwritten;

	if (!log->map || !diskmap_has_stamp(log->bytes))
		return;
	table.length_sectors = table.region_count * table.region_size_sectors;
	unwritten = diskmap_decode(log->map, disklog_owner(mirror->uuid), &table);
	for (uint32_t block = 0; unwritten && block < table.region_count * BLOCKS_PER_REGION;
	     block++) {
		uint32_t region = block / BLOCKS_PER_REGION;

		if (!regionset_contains(unwritten, region))
			continue;
		COUNT(mirror->world, UNWRITTEN);
		if (mirror->legs.content[disk][block])
			check_fail(mirror->world,
				   "disk %u of %s has %x in region %u, which its write map calls "
				   "unwritten",
				   disk, mirror->uuid, mirror->legs.content[disk][block], region);
	}
	regionset_free(unwritten);
}

/* Nobody believes what a log device says of other legs than those in use, or after the log has moved to memory. */
static bool is_log_believed(const struct mirror *mirror, uint32_t log)
{
	const struct legs_layout *used = mirror->legs.used;
	const struct disk *disk = mirror->logs[log];

	if (!disk || !disk_has_log(disk))
		return false;
	if (definition_has_log_on_legs(mirror->definition)
		    ? definition_place_of(mirror->definition, log) < 0 ||
			      legs_have_given_up(&mirror->legs, log)
		    : disk != mirror->log_disk)
		return false;
	if (used && (used->log_in_memory || used->count == 1))
		return false;
	/* The log was rolled back with its disk, which the labels show. */
	if (mirror->labels && mirror->legs.exchanged & (1U << log))
		return false;
	return disk_devices_id(disk) == (used ? used->devices_id : mirror->recorded_id);
}

static void check_same_legs(const struct world *world, struct mirror *mirror)
{
	uint32_t expected = mirror->recorded_id;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *device = kernel ? kernel->devices[mirror->index] : NULL;

		if (!device || !device->live)
			continue;
		if (device->live->definition != mirror->definition)
			check_violated(mirror->world,
				       &(struct violation){.kind = VIOLATION_OTHER_DISKS,
							   .mirror = mirror},
				       "in the end node %u has other disks of %s", id,
				       mirror->uuid);
		/* A spare that has taken the place of a leg stays. */
		if (mirror->legs.spares && expected == mirror->recorded_id &&
		    legs_are_whole(&mirror->legs, device->live->devices_id))
			expected = device->live->devices_id;
		if (device->live->devices_id != expected)
			check_violated(mirror->world,
				       &(struct violation){.kind = VIOLATION_OTHER_DISKS,
							   .mirror = mirror},
				       "in the end node %u has other legs of %s", id, mirror->uuid);
	}
	mirror->legs.devices_id = expected;
}

/* Garbage has higher numbers than any write. The region that verifier_plant() has changed may have it on all legs. */
static bool has_lost_write(const struct mirror *mirror, uint32_t index)
{
	const struct world *world = mirror->world;
	const struct block *block = &mirror->blocks[index];
	uint32_t content = mirror->legs.content[legs_source(&mirror->legs)][index];
	bool is_planted = world->planted.mirror == mirror &&
			  world->planted.region == index / BLOCKS_PER_REGION;

	return content < block->acked || (block->acked && content > block->issued && !is_planted);
}

void check_legs_equal(struct world *world)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror *mirror = world->mirrors[i];

		check_same_legs(world, mirror);
		for (uint32_t device = 0; device < LEG_DEVICES; device++)
			legs_show_exchange(&mirror->legs, device);
		for (uint32_t log = 0; log < LEG_DEVICES; log++)
			if (is_log_believed(mirror, log))
				check_map(mirror, log);
		for (uint32_t region = 0; region < mirror->region_count; region++)
			if (legs_differ(&mirror->legs, region))
				check_legs_differ(mirror, region, "in the end all is in sync");
		for (uint32_t block = 0; block < mirror->region_count * BLOCKS_PER_REGION; block++)
			if (has_lost_write(mirror, block))
				check_violated(
					world,
					&(struct violation){.kind = VIOLATION_LOST_WRITE,
							    .mirror = mirror,
							    .region = block / BLOCKS_PER_REGION},
					"in the end block %u of %s has lost number %u", block,
					mirror->uuid, mirror->blocks[block].acked);
	}
}

/* What no fsync() has saved may be lost, if it is on all legs in the end. */
static void lose_power(struct mirror *mirror)
{
	legs_lose_power(&mirror->legs);
	for (uint32_t i = 0; i < BLOCKS_MAX; i++)
		mirror->blocks[i].acked = mirror->blocks[i].synced;
}

static void check_log(struct mirror *mirror, const struct disk *disk)
{
	mirror->legs.devices_id = disk_devices_id(disk);
	for (uint32_t region = 0; region < mirror->region_count; region++)
		if (disk_says_clean(disk, region) && legs_differ(&mirror->legs, region))
			check_legs_differ(mirror, region,
					  "all nodes are off, a region is clean on the log device");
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
		for (uint32_t log = 0; log < LEG_DEVICES; log++)
			if (is_log_believed(mirror, log)) {
				check_log(mirror, mirror->logs[log]);
				check_map(mirror, log);
			}
	}
}

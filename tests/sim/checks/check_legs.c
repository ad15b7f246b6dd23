/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where clogd replaces legs that fail: the first leg of all nodes has all data, and what a leg misses while it is not in use
 * all daemons know.
 */
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/state/record/mirror_record.h"
#include "module/target/questions.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/bio.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

struct met {
	uint64_t luid;
	bool is_answered;
};

static void look_for_table(void *context, const struct engine_log_status *log)
{
	struct met *met = context;

	for (size_t i = 0; i < log->instance_count; i++)
		if (log->instances[i].luid == met->luid &&
		    (strcmp(log->instances[i].state, "active") == 0 ||
		     strcmp(log->state, "refused") == 0))
			met->is_answered = true;
}

/*
 * A kernel asks before it reads. A new daemon answers when it has met the table, and for that it reads the log device, which
 * says whether the others have given up a leg. A node that was cut off until then has no other way to learn it.
 */
static bool waits_for_daemon(const struct node *node, const struct mirror_set *set)
{
	struct met met = {.luid = set->log->luid};

	if (set->reads_pass_by || kernel_module_may_read(set->log))
		return false;
	if (node->daemon)
		engine_status_logs(node->daemon->engine, &met, look_for_table);
	return !met.is_answered;
}

static bool own_target_reads_given_up(const struct mirror_set *set)
{
	for (uint32_t i = 0; i < SET_LEGS_MAX; i++)
		if (ORDERS_READABLE(own_target_state(set->own)->orders) & 1U << i &&
		    legs_have_left_behind(&set->mirror->legs, set->loaded[i].device.leg))
			return true;
	return false;
}

/* A read device may turn to any of its legs at any time. */
static bool has_given_up_leg(const struct mapped_device *device)
{
	const struct read_device *reads = &device->reads;

	if (!device->mirror->labels)
		return !device->block_io &&
		       legs_have_left_behind(&device->mirror->legs, device->live->leg_order[0]);
	if (device->live->own)
		return !device->block_io && own_target_reads_given_up(device->live);
	for (uint32_t i = 0; !reads->suspended && i < reads->live.count; i++)
		if (legs_have_left_behind(&device->mirror->legs, reads->live.legs[i].leg))
			return true;
	return false;
}

static bool reads_given_up(const struct node *node, const struct mirror *mirror)
{
	const struct mapped_device *device =
		node->is_on ? node->kernel->devices[mirror->index] : NULL;

	/* Which legs are complete is not known of disks that no helper has used yet. Their data is checked all the same. */
	return device && device->live && !device->top.is_removed &&
	       device->live->definition->devices_id <= mirror->definition->devices_id &&
	       has_given_up_leg(device) && !waits_for_daemon(node, device->live);
}

void check_first_legs(const struct mirror *mirror)
{
	struct world *world = mirror->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (reads_given_up(world->nodes[id], mirror))
			check_violated(
				world,
				&(struct violation){.kind = VIOLATION_OLD_FIRST_LEG,
						    .set = world->nodes[id]
								   ->kernel->devices[mirror->index]
								   ->live},
				"the first leg of %s on node %u is one that others have given "
				"up or that lacks data",
				mirror->uuid, id);
}

static bool lacks_write(const struct mirror *mirror, uint32_t leg)
{
	for (uint32_t block = 0; block < mirror->region_count * BLOCKS_PER_REGION; block++)
		if (mirror->legs.content[leg][block] < mirror->blocks[block].acked)
			return true;
	return false;
}

void check_first_reads(const struct mapped_device *device)
{
	const struct mirror *mirror = device->mirror;

	for (uint32_t i = 0; i < device->reads.loaded.count; i++) {
		uint32_t leg = device->reads.loaded.legs[i].leg;

		if (legs_have_given_up(&mirror->legs, leg) && lacks_write(mirror, leg))
			check_violated(
				mirror->world,
				&(struct violation){.kind = VIOLATION_OLD_FIRST_LEG,
						    .set = device->loaded},
				"node %u starts %s with reads from disk %u, which lacks data",
				device->kernel->node->id, mirror->uuid, leg);
	}
}

/* A table that has a leg without all data says which ones are complete. Of any other, only the daemon knows that. */
static bool counts_as_complete(const struct mirror_set *set, uint32_t leg)
{
	const struct node *node = set->kernel->node;

	if (!set->layout || !legs_is_split(set->layout))
		return node->daemon &&
		       legs_are_complete(node->daemon->engine, set->mirror->uuid, set->devices_id);
	for (uint8_t i = 0; i < set->layout->complete; i++)
		if (set->leg_order[i] == leg)
			return true;
	return false;
}

void check_copy_is_forgotten(const struct mirror_set *set, uint32_t region)
{
	check_fail(set->mirror->world, "node %u never finishes the resync of region %u",
		   set->hash.log->kernel->node->id, region);
}

void check_copied(const struct mirror_set *set, uint32_t leg, uint32_t block)
{
	const struct mirror *mirror = set->mirror;
	const struct node *node = set->kernel->node;
	uint32_t acked = mirror->blocks[block].acked;

	/* A node may still have a table from before the mirror shrank. */
	if (block >= mirror->region_count * BLOCKS_PER_REGION)
		return;
	if (mirror->world->settings.replaces_legs && mirror->legs.content[leg][block] < acked &&
	    counts_as_complete(set, leg))
		check_violated(
			mirror->world,
			&(struct violation){.kind = VIOLATION_LOST_WRITE,
					    .mirror = mirror,
					    .region = block / BLOCKS_PER_REGION},
			"node %u has copied old data over number %x in block %u of %s, on leg "
			"%u, which counts as complete",
			node->id, acked, block, mirror->uuid, leg);
}

void check_errors_are_forgotten(const struct mirror_set *set)
{
	if (set->mirror->labels && set->has_written)
		check_fail(set->kernel->world,
			   "node %u forgets the errors of %s after it has begun to write",
			   set->kernel->node->id, set->mirror->uuid);
}

void check_written_disk(const struct mirror *mirror, uint32_t node, uint32_t right, uint32_t disk)
{
	if (disk != right)
		check_fail(mirror->world, "node %u writes to disk %u of %s instead of disk %u",
			   node, disk, mirror->uuid, right);
}

static bool is_same(const struct mirror *mirror, uint32_t region, size_t leg, size_t other)
{
	const uint32_t first = region * BLOCKS_PER_REGION;

	return memcmp(&mirror->legs.content[leg][first], &mirror->legs.content[other][first],
		      BLOCKS_PER_REGION * sizeof(mirror->legs.content[leg][first])) == 0;
}

static void check_missed(const struct daemon *daemon, const struct mirror *mirror, size_t leg,
			 size_t complete)
{
	for (uint32_t region = 0; region < mirror->region_count; region++)
		if (!is_same(mirror, region, leg, complete) &&
		    !legs_is_missed(daemon->engine, mirror->uuid, region))
			check_violated(
				daemon->world,
				&(struct violation){.kind = VIOLATION_LEGS_DIFFER,
						    .mirror = mirror,
						    .region = region},
				"leg %zu of %s is not in use and differs from leg %zu in region "
				"%u, which node %u does not know",
				leg, mirror->uuid, complete, region, daemon->node->id);
}

static void visit(void *context, const struct engine_log_status *log)
{
	const struct daemon *daemon = context;
	const struct mirror *mirror = world_mirror(daemon->world, log->uuid);
	struct legs_entry entry;
	const uint8_t *disks;

	if (!mirror)
		return;
	entry = store_heard_entry(daemon->node, mirror->index);
	disks = mirror_definition(mirror, entry.configured_id)->disks;
	/* A stale leg is known to lack everything. */
	for (size_t leg = 0; leg < log->leg_count; leg++)
		for (size_t other = 0; other < log->leg_count; other++)
			if (strcmp(log->legs[leg].state, "not in use") == 0 &&
			    !(entry.stale & PLACE_BIT(leg)) &&
			    strcmp(log->legs[other].state, "in use") == 0)
				check_missed(daemon, mirror, disks[leg], disks[other]);
}

void check_missing_legs(struct daemon *daemon)
{
	if (daemon->world->settings.replaces_legs)
		engine_status_logs(daemon->engine, daemon, visit);
}

static bool can_serve(const struct legs *legs, uint32_t node, struct leg_device device,
		      const struct bio *bio)
{
	if (!legs_reach(legs, node, device))
		return false;
	if (bio->is_flush)
		return !legs->bad_flush[node][device.leg];
	return bio->is_write || !legs->unreadable[device.leg][bio->block];
}

static bool has_working_leg(const struct mirror_set *set, const struct bio *bio)
{
	const struct legs *legs = &set->mirror->legs;
	uint32_t complete = set->layout ? set->layout->complete : set->leg_count;
	uint32_t node = set->kernel->node->id;
	struct legs_entry entry = store_heard_entry(set->kernel->node, set->mirror->index);

	/* The table does not show that the other legs still lack data in the first resync, or after growth. */
	if (set->mirror->labels && (entry.layout.complete < 2 || entry.only_first_leg_valid))
		complete = 1;
	for (uint32_t i = 0; i < complete; i++)
		if (can_serve(legs, node, mirror_set_leg(set, i), bio))
			return true;
	return false;
}

void check_no_error(const struct mapped_device *device, const struct bio *bio)
{
	struct world *world = device->kernel->world;

	/* It may have waited for a smaller table. */
	if (bio->status && world->settings.replaces_legs &&
	    bio->region < device->live->region_count && has_working_leg(bio->set, bio))
		check_violated(world,
			       &(struct violation){.kind = VIOLATION_IO_ERROR,
						   .set = bio->set,
						   .is_first_leg_only = bio->is_first_leg_only,
						   .has_no_leg_left = bio->has_no_leg_left},
			       "node %u: a %s of block %u ends with %d although a leg works",
			       device->kernel->node->id,
			       bio->is_flush   ? "flush"
			       : bio->is_write ? "write"
					       : "read",
			       bio->block, bio->status);
}

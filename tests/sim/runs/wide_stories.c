/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories of marks that are wider than a region, and of extents that the module borrows. */
#include "tests/sim/checks/check.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"

#define EXTENT_REGIONS 8
#define REGIONS        128

static uint64_t borrowed(const struct world *world)
{
	return world->counts.of[COUNT_EXTENTS];
}

/*
 * The index with its bits reversed, so that no three neighbours are written in ascending order. With a fixed stride they are,
 * and the daemon lends no extents to what looks like sequential writers.
 */
static uint32_t scattered_region(uint32_t index)
{
	uint32_t region = 0;

	for (uint32_t bit = 1; bit < REGIONS; bit *= 2)
		region = 2 * region + ((index & bit) != 0);
	return region;
}

static void scatter(struct world *world, uint32_t node, uint32_t first, uint32_t count)
{
	for (uint32_t i = first; i < first + count; i++)
		story_write(world, node, REGION(scattered_region(i)));
}

/*
 * 1. A writes all over the mirror, and borrows its extents. 2. It goes on for longer than the daemon retains anything, and
 * so slowly that the marks of single regions end in between. 3. It loses power in the middle of some writes.
 */
static void tell_extents(struct world *world)
{
	story_start(world);
	scatter(world, 1, 0, REGIONS);
	story_expect(world, borrowed(world) > 0, "the module borrows extents");
	for (uint32_t i = 0; i < 8 * REGIONS; i += 4) {
		scatter(world, 1, i, 4);
		story_run_ms(world, 50);
	}
	for (uint32_t i = 0; i < 8; i++)
		story_start_write(world, 1, REGION(i * 13));
	world_run_us(world, 1000);
	node_power_off(world->nodes[1]);
	story_run_ms(world, 20000);
	check_legs_equal(world);
	node_power_on(world->nodes[1]);
	story_run_ms(world, 10000);
	story_settle(world);
}

/* The slot has only the regions that were asked for. The rest of a wide mark reaches the log device later. */
static void tell_extent_behind_slot(struct world *world)
{
	story_start(world);
	/* A new daemon uses no slot at first. */
	story_run_ms(world, 11000);
	for (uint32_t round = 0; round < 4; round++) {
		for (uint32_t extent = 0; extent < REGIONS / EXTENT_REGIONS; extent++)
			for (uint32_t i = 0; i < EXTENT_REGIONS; i++)
				story_write(
					world, 2,
					REGION(extent * EXTENT_REGIONS + i * 3 % EXTENT_REGIONS));
		story_run_ms(world, 4000);
	}
	story_expect(world, world->counts.of[COUNT_IN_SLOT] > 0, "marks are in a slot");
	story_settle(world);
}

/* The next daemon knows nothing of the extents, in which the kernel goes on writing. */
static void tell_extents_and_daemon_restarts(struct world *world)
{
	story_start(world);
	for (uint32_t node = 1; node <= 3; node++) {
		uint64_t before = borrowed(world);

		STORY_AWAIT(world, borrowed(world) > before + 20);
		node_kill_daemon(world->nodes[node]);
		story_run_ms(world, 300);
		node_start_daemon(world->nodes[node]);
		story_run_ms(world, 14000);
	}
	run_converge(world);
}

static void tell_extents_and_partition(struct world *world)
{
	story_start(world);
	STORY_AWAIT(world, borrowed(world) > 40);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 12000);
	run_converge(world);
}

static void tell_extents_and_blackout(struct world *world)
{
	story_start(world);
	STORY_AWAIT(world, borrowed(world) > 40);
	story_run_ms(world, 3000);
	story_power_off_all(world);
	story_run_ms(world, 1000);
	run_converge(world);
}

/* The leg has to get all that was written in extents, of which no daemon has heard. */
static void tell_extents_and_missing_leg(struct world *world)
{
	story_start(world);
	STORY_AWAIT(world, borrowed(world) > 40);
	story_set_leg_offline(world, 1, 1, true);
	story_run_ms(world, 8000);
	story_set_leg_offline(world, 1, 1, false);
	run_converge(world);
}

/*
 * No write waits for the marks ahead of a sequential writer, so another one can reach them before they are settled. The module
 * asks for an extent only now and then, which is why many lengths are tried.
 */
static void tell_extent_ahead_of_stream(struct world *world)
{
	story_start(world);
	world->mirrors[0]->log_disk->slow_factor = 50;
	for (uint32_t length = 16; length < 80; length++) {
		for (uint32_t region = 0; region < length; region++)
			story_write(world, 2, REGION(region));
		story_write(world, 2, REGION(length + 2 * EXTENT_REGIONS));
		/* So that the daemon forgets this stream. */
		story_suspend(world, 2);
		story_resume(world, 2);
		story_run_ms(world, 3000);
	}
	story_settle(world);
}

static void wide(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->replaces_legs = true;
	settings->keeps_marks = true;
	settings->mirrors[0].region_count = REGIONS;
	settings->window_adapts = true;
	settings->extent_regions = EXTENT_REGIONS;
	settings->mark_ahead_regions = EXTENT_REGIONS;
	settings->widen_after_writes = 1;
}

static void wide_with_slots(struct settings *settings)
{
	wide(settings);
	settings->slot_after_writes = 1;
}

static void only_streams(struct settings *settings)
{
	wide(settings);
	settings->mark_ahead_regions = 4 * EXTENT_REGIONS;
	settings->widen_after_writes = REGIONS;
}

static void wide_and_busy(struct settings *settings)
{
	wide_with_slots(settings);
	settings->clients_per_node = 2;
	settings->think_us = 30 * US_PER_MS;
	settings->fencing = true;
	settings->volatile_legs = true;
}

const struct story wide_stories[] = {
	{"extents", "a kernel writes in borrowed extents for long, and its node dies", 3,
	 LOG_TYPE_DISK, tell_extents, wide},
	{"extent_behind_slot", "an extent is not lent before the log device has all of it", 3,
	 LOG_TYPE_DISK, tell_extent_behind_slot, wide_with_slots},
	{"extent_ahead_of_stream", "nor one that is marked ahead", 3, LOG_TYPE_DISK,
	 tell_extent_ahead_of_stream, only_streams},
	{"extents_and_daemon_restarts", "daemons die while their kernels have extents", 3,
	 LOG_TYPE_DISK, tell_extents_and_daemon_restarts, wide_and_busy},
	{"extents_and_partition", "a node is cut off while its kernel has extents", 3,
	 LOG_TYPE_DISK, tell_extents_and_partition, wide_and_busy},
	{"extents_and_blackout", "all nodes lose power while their kernels have extents", 3,
	 LOG_TYPE_DISK, tell_extents_and_blackout, wide_and_busy},
	{"extents_and_missing_leg", "a leg is taken out of use while kernels have extents", 3,
	 LOG_TYPE_DISK, tell_extents_and_missing_leg, wide_and_busy},
};

const size_t wide_story_count = sizeof(wide_stories) / sizeof(wide_stories[0]);

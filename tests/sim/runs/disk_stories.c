/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about whole arrays and about disks that are not where they were. */
#include "cluster/state/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"

/* --- an array fails and returns --- */

#define STREAM_REGIONS 16

/* As dd does: clogd marks four times as many ahead. */
static void write_stream(struct world *world, uint32_t node, uint32_t first)
{
	for (uint32_t i = 0; i < STREAM_REGIONS; i++)
		story_wait(story_start_write(world, node, REGION(first + i)), 20000);
}

static void break_leg(struct world *world, uint32_t leg)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_legs(world)->broken[id][leg] = true;
}

static void break_log(struct world *world)
{
	struct disk *disk = world->mirrors[0]->log_disk;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		disk->bad[id] = disk->bad_open[id] = true;
}

/* One stream ends just before the failure, and one is written during the outage. */
static void tell_array_fails(struct world *world)
{
	uint64_t copies;

	story_start(world);
	story_run_ms(world, 20000);
	copies = world->counts.of[COUNT_COPIES];
	write_stream(world, 2, 0);
	story_run_ms(world, random_below(&world->random_fault, 3) * 3000);
	break_leg(world, (uint32_t)random_below(&world->random_fault, 2));
	break_log(world);
	story_wait(story_start_write(world, 1, REGION(0)), 20000);
	write_stream(world, 3, 64);
	faults_mend_disks(world);
	run_converge(world);
	copies = world->counts.of[COUNT_COPIES] - copies;
	if (copies > 2 * STREAM_REGIONS)
		check_fail(world, "%llu regions are copied, and only %u were written",
			   (unsigned long long)copies, 2 * STREAM_REGIONS);
}

static void defaults(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->replaces_legs = true;
	settings->fencing = true;
	settings->fence_per_mille = 400;
	settings->slot_after_writes = 8;
	settings->window_regions = 1024;
	settings->hold_ms = 5000;
	settings->mark_ahead_regions = 384;
	settings->volatile_legs = true;
	settings->mirrors[0].region_count = 128;
}

const struct story disk_stories[] = {
	{"array_fails", "a leg that fails with the log device gets only what it has missed", 3,
	 LOG_TYPE_DISK, tell_array_fails, defaults},
};
const size_t disk_story_count = sizeof(disk_stories) / sizeof(disk_stories[0]);

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about the write maps of a labelled mirror on thin disks. */
#include <string.h>

#include "common/diskmap.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/redefine.h"

#define NODES          3
#define REGIONS        128
#define NEW_DISK       2
#define EXTENT_REGIONS 8

static struct engine_log_status status_of(struct world *world, uint32_t node)
{
	return daemon_log_status(world->nodes[node]->daemon, story_mirror(world)->uuid);
}

static void expect_written(struct world *world, uint64_t regions)
{
	for (uint32_t id = 1; id <= NODES && !world->failed; id++) {
		const struct engine_log_status status = status_of(world, id);

		TRACE(world, id, "%llu regions are unwritten",
		      (unsigned long long)status.unwritten);
		story_expect(world, status.regions - status.unwritten == regions,
			     "all nodes know what was written");
	}
}

static bool is_whole(struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[id], 0);

		if (!story_is_running(world, id) || !legs_is_as_configured(&entry) ||
		    entry.configured - entry.spares != 2 || entry.only_first_leg_valid ||
		    story_device(world, id)->live->devices_id != entry.layout.devices_id)
			return false;
	}
	return true;
}

/* Each node writes one region. */
static void start(struct world *world)
{
	story_start_fenced(world);
	story_expect(world, story_count_copies(world) == 0, "a new mirror needs no copy");
	story_run_ms(world, 15000);
	for (uint32_t id = 1; id <= NODES; id++)
		story_write(world, id, REGION(10 * id));
	story_run_ms(world, 15000);
}

static void expect_copies(struct world *world, uint64_t before, uint64_t copies)
{
	story_run_ms(world, 5000);
	STORY_AWAIT(world, is_whole(world));
	TRACE(world, 0, "%llu regions were copied",
	      (unsigned long long)(story_count_copies(world) - before));
	story_expect(world, story_count_copies(world) - before == copies,
		     "as much is copied as counts as written");
}

static void replace_first_leg(struct world *world, uint64_t copies)
{
	uint64_t before = story_count_copies(world);
	const struct leg_command *command = commands_start_leg(
		world->nodes[2], story_mirror(world),
		(struct leg_command){.action = LEG_REPLACE, .disk = 0, .new_disk = NEW_DISK});

	STORY_AWAIT(world, command->is_over);
	story_expect(world, command->has_succeeded, "the leg is replaced");
	expect_copies(world, before, copies);
}

static void power_cycle(struct world *world)
{
	story_power_off_all(world);
	world_start(world);
	STORY_AWAIT(world, is_whole(world) && check_all_resynced(world));
	story_run_ms(world, 15000);
}

static void tell_new_leg_gets_what_was_written(struct world *world)
{
	start(world);
	power_cycle(world);
	expect_written(world, NODES);
	replace_first_leg(world, NODES);
	power_cycle(world);
	expect_written(world, NODES);
	run_converge(world);
}

static void tell_unzeroed_leg_gets_everything(struct world *world)
{
	start(world);
	world->settings.unzeroed_per_mille = 1000;
	replace_first_leg(world, REGIONS);
	expect_written(world, REGIONS);
	run_converge(world);
}

static void tell_growth_needs_no_copy(struct world *world)
{
	start(world);
	(void)redefine_grow(world->nodes[2], story_mirror(world), 2 * REGIONS);
	expect_copies(world, 0, 0);
	expect_written(world, NODES);
	story_write(world, 3, REGION(2 * REGIONS - 1));
	replace_first_leg(world, NODES + 1);
	run_converge(world);
}

static void tell_rolled_back_leg_gets_what_was_written(struct world *world)
{
	start(world);
	disks_take_snapshot(story_mirror(world), 0);
	story_write(world, 1, REGION(5));
	admin_remove(world->nodes[2], 0, true);
	story_run_ms(world, 20000);
	story_power_off_all(world);
	disks_roll_back(story_mirror(world));
	world_start(world);
	story_run_ms(world, 40000);
	expect_copies(world, 0, NODES + 1);
	run_converge(world);
}

/* Node 2 is the only one left, so its next table reads the maps, of which one is gone. */
static void tell_map_outlives_lost_site(struct world *world)
{
	start(world);
	for (uint32_t id = 1; id <= NODES; id += 2)
		admin_remove(world->nodes[id], 0, false);
	story_run_ms(world, 5000);
	story_suspend(world, 2);
	story_break_leg(world, 0);
	story_resume(world, 2);
	story_write(world, 2, REGION(5));
	story_expect(world, status_of(world, 2).unwritten == REGIONS - NODES - 1,
		     "the other leg's map is enough");
	run_converge(world);
}

/* What only that block knew must not be forgotten. */
static void tell_map_is_damaged(struct world *world)
{
	uint64_t offset;

	start(world);
	offset = diskmap_node_offset(story_log_writer(world), NULL, 0);
	story_power_off_all(world);
	for (uint32_t leg = 0; leg < 2; leg++)
		memset(story_mirror(world)->logs[leg]->map + offset, 0, DISKMAP_BLOCK_BYTES);
	power_cycle(world);
	replace_first_leg(world, REGIONS);
	run_converge(world);
}

/* The node has its slot, and the power fails at a later moment of its first write to a region each time. */
static void tell_power_fails_in_first_write(struct world *world)
{
	start(world);
	for (uint32_t step = 1; step <= 8 && !world->failed; step++) {
		uint32_t node = story_log_writer(world) % NODES + 1;
		uint64_t in_slot = world->counts.of[COUNT_IN_SLOT];

		/* The first writes after a resync get the table reloaded, which ends a slot. */
		for (uint32_t id = 1; id <= NODES; id++)
			story_write(world, node, REGION(10 * id));
		story_run_ms(world, 2000);
		for (uint32_t region = 0; region < 12; region++)
			story_write(world, node, REGION(32 + 2 * region));
		story_expect(world, step == 1 || world->counts.of[COUNT_IN_SLOT] > in_slot,
			     "the slot is used in regions that were written before");
		story_start_write(world, node, REGION(64 + 2 * step));
		world_run_us(world, step * step * 200);
		power_cycle(world);
	}
	run_converge(world);
}

/* The killed log writer's block lands after its successor has recorded another region. */
static void write_map_late(struct world *world, uint32_t region)
{
	struct disk *slow = story_mirror(world)->logs[1];
	uint32_t writer = story_log_writer(world);

	slow->slow_factor = 10000;
	story_start_write(world, writer, REGION(region));
	STORY_AWAIT(world, slow->writes > 0);
	slow->slow_factor = 1;
	node_kill_daemon(world->nodes[writer]);
	story_write(world, writer % NODES + 1, REGION(region + 2));
	STORY_AWAIT(world, slow->writes_of[writer] == 0);
	power_cycle(world);
	story_expect(world, status_of(world, 1).has_write_map, "the map still counts");
}

/* Several times, because the successor repeats its writes, and the late one matters only if it comes after the last of these. */
static void tell_map_is_late(struct world *world)
{
	start(world);
	for (uint32_t region = 3; region < 27 && !world->failed; region += 4) {
		write_map_late(world, region);
		story_run_ms(world, 20000);
	}
	run_converge(world);
}

/* Those writes are on no map, so no map may count afterwards. */
static void tell_map_ends_with_log_in_memory(struct world *world)
{
	start(world);
	for (uint32_t id = 1; id <= NODES; id++)
		story_mirror(world)->logs[0]->bad[id] = story_mirror(world)->logs[1]->bad[id] =
			true;
	story_write(world, 1, REGION(5));
	faults_mend_disks(world);
	story_run_ms(world, 60000);
	STORY_AWAIT(world, is_whole(world));
	power_cycle(world);
	expect_written(world, REGIONS);
	run_converge(world);
}

/* Each first write makes the node busy here. */
static void tell_only_overwrites_mark_extents(struct world *world)
{
	start(world);
	story_write(world, 1, REGION(50));
	story_write(world, 1, REGION(70));
	story_run_ms(world, 1000);
	expect_written(world, NODES + 2);
	story_write(world, 1, REGION(90));
	story_write(world, 1, REGION(10));
	story_run_ms(world, 1000);
	expect_written(world, NODES + 2 + EXTENT_REGIONS);
	run_converge(world);
}

static void thin(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = settings->has_thin_disks = settings->late_disk_writes = true;
	settings->mark_ahead_regions = 0;
	settings->fence_per_mille = 1000;
	settings->mirrors[0].region_count = REGIONS;
}

static void thin_with_extents(struct settings *settings)
{
	thin(settings);
	settings->window_adapts = true;
	settings->extent_regions = settings->mark_ahead_regions = EXTENT_REGIONS;
	settings->widen_after_writes = 0;
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, thin)

const struct story thin_stories[] = {
	STORY(new_leg_gets_what_was_written, "also after a power failure"),
	STORY(unzeroed_leg_gets_everything, "and all counts as written then"),
	STORY(growth_needs_no_copy, "the new part is zeroed"),
	STORY(rolled_back_leg_gets_what_was_written, "its own map was rolled back with it"),
	STORY(map_outlives_lost_site, "one complete leg has all of it"),
	STORY(map_is_damaged, "everything counts as written"),
	STORY(power_fails_in_first_write, "no slot answers before the map has the region"),
	STORY(map_is_late, "each log writer has its own block"),
	STORY(map_ends_with_log_in_memory, "it lacks what is written meanwhile"),
	STORY_WITH(only_overwrites_mark_extents, "a busy node does not widen what is written",
		   NODES, LOG_TYPE_DISK, thin_with_extents),
};
const size_t thin_story_count = sizeof(thin_stories) / sizeof(thin_stories[0]);

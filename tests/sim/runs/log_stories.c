/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about the copies of a labelled mirror's log on its legs. */
#include <string.h>

#include "common/disklog.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/former_format.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"

#define NODES   3
#define REGIONS 64
#define WRITTEN 12                        /* regions, enough in a row for a node to take its slot */
#define FEW     (WRITTEN + 2 * NODES + 2) /* with what story_expect_writes() and a held write add */

static void expect_copies(struct world *world, uint64_t before, uint64_t most)
{
	TRACE(world, 0, "%llu regions were copied",
	      (unsigned long long)(story_count_copies(world) - before));
	story_expect(world, story_count_copies(world) - before <= most,
		     "only the difference is copied");
}

/* All nodes that are on run the mirror with that many complete legs, and its log on them. */
static bool runs_with(struct world *world, uint8_t legs)
{
	for (uint32_t id = 1; id <= NODES; id++) {
		const struct legs_entry entry = store_heard_entry(world->nodes[id], 0);
		const struct mirror_set *live;

		if (!world->nodes[id]->is_on)
			continue;
		if (!story_is_running(world, id))
			return false;
		live = story_device(world, id)->live;
		if (entry.layout.count != legs || entry.layout.complete != legs ||
		    entry.layout.devices_id != live->devices_id || entry.layout.log_in_memory ||
		    !definition_has_log_on_legs(live->definition))
			return false;
	}
	return true;
}

static void make_whole(struct world *world)
{
	faults_mend_disks(world);
	story_run_ms(world, 5000);
	for (uint32_t leg = 0; leg < story_mirror(world)->definition->count; leg++)
		story_set_leg_offline(world, 1, leg, false);
	STORY_AWAIT(world, runs_with(world, story_mirror(world)->definition->count));
	story_run_ms(world, 20000);
}

/* The last of these writes is under way when this returns, and only the node's slot has its mark. */
static void write_from_slot(struct world *world, uint32_t node)
{
	for (uint32_t region = 1; region < WRITTEN; region++)
		story_write(world, node, REGION(32 + 2 * region));
	story_keep_writing(world, node, 32);
	story_run_ms(world, 5);
	story_expect(world, world->counts.of[COUNT_IN_SLOT] > 0, "slots are used");
}

/* The first writes after the first copy get each node a new table, which ends its slot. */
static void start(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_run_ms(world, 15000);
}

/* Node 2 and that leg. */
static void lose_site(struct world *world, uint32_t leg)
{
	write_from_slot(world, 2);
	san_vanish(&story_mirror(world)->san, world->all_nodes, leg);
	node_power_off(world->nodes[2]);
	story_start_write(world, 1, REGION(1));
}

static void tell_site_is_lost(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		uint64_t copies = story_count_copies(world);

		lose_site(world, leg);
		STORY_AWAIT(world, runs_with(world, 1));
		node_power_on(world->nodes[2]);
		make_whole(world);
		expect_copies(world, copies, FEW);
	}
	run_converge(world);
}

static bool is_leg_dropped(struct world *world)
{
	return store_heard_entry(world->nodes[1], 0).layout.count == 1;
}

static bool is_drop_used(struct world *world)
{
	const struct legs_entry entry = store_heard_entry(world->nodes[1], 0);

	return is_leg_dropped(world) && legs_entry_was_used(&entry);
}

/* The power fails a chosen time after one of the steps of the change, and the array is still absent when it is back. */
static void tell_site_is_lost_and_power_fails(struct world *world)
{
	static const uint64_t delays_us[] = {0, 300, 1000, 3000, 30000, US_PER_S};

	start(world);
	for (uint32_t step = 0; step < 3 && !world->failed; step++) {
		uint64_t copies = story_count_copies(world);

		lose_site(world, (uint32_t)random_below(&world->random_fault, 2));
		STORY_AWAIT(world, step < 1 || is_leg_dropped(world));
		STORY_AWAIT(world, step < 2 || is_drop_used(world));
		world_run_us(world, delays_us[random_below(&world->random_fault, 6)]);
		story_power_off_all(world);
		world_start(world);
		story_expect_writes(world);
		make_whole(world);
		expect_copies(world, copies, FEW);
	}
	run_converge(world);
}

/* The drop of the first leg is decided, and waits for the fencing of node 3. */
static void drop_while_node_1_is_suspended(struct world *world)
{
	story_start(world);
	/* So that it is a table that clogd has made. */
	if (story_mirror(world)->definition->count == 3)
		story_set_leg_offline(world, 2, 2, true);
	story_run_ms(world, 15000);
	story_write(world, 3, REGION(3));
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	story_suspend(world, 1);
	story_set_leg_offline(world, 2, 0, true);
	STORY_AWAIT(world, is_leg_dropped(world) && story_device(world, 2)->suspended);
}

/* The drop waits for a fencing, and meanwhile a table is resumed that still writes to both legs. */
static void tell_table_is_resumed_before_drop(struct world *world)
{
	const struct mirror *mirror = story_mirror(world);

	drop_while_node_1_is_suspended(world);
	story_start_write(world, 1, REGION(40));
	story_resume(world, 1);
	STORY_AWAIT(world, !disk_says_clean(mirror->logs[1], 40));
	story_run_ms(world, 100);
	story_expect(world, !is_drop_used(world), "the drop still waits");
	story_expect(world, !disk_says_clean(mirror->logs[0], 40), "that leg has the mark too");
	fencer_start(world);
	STORY_AWAIT(world, is_drop_used(world));
	bus_heal(&world->bus);
	make_whole(world);
	run_converge(world);
}

/* The record has only the legs after the drop, and the next daemon cannot know that the table still writes to a third one. */
static void tell_daemon_is_new_before_drop(struct world *world)
{
	struct story_io *write;

	drop_while_node_1_is_suspended(world);
	node_kill_daemon(world->nodes[1]);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[1]);
	STORY_AWAIT(world, daemon_is_quorate(world->nodes[1]->daemon));
	write = story_start_write(world, 1, REGION(40));
	story_resume(world, 1);
	story_run_ms(world, 5000);
	story_expect(world, !is_drop_used(world), "the drop still waits");
	story_expect(world, !write->is_over, "a write waits whose mark one leg would lack");
	fencer_start(world);
	STORY_AWAIT(world, is_drop_used(world));
	story_wait(write, 30000);
	story_expect_read_back(write, 2, 30000);
	bus_heal(&world->bus);
	make_whole(world);
	run_converge(world);
}

static void tell_start_without_either_leg(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		uint64_t copies = story_count_copies(world);

		write_from_slot(world, 3);
		story_power_off_all(world);
		san_vanish(&story_mirror(world)->san, world->all_nodes, leg);
		world_start(world);
		story_expect_writes(world);
		make_whole(world);
		expect_copies(world, copies, FEW);
	}
	run_converge(world);
}

static void miss_writes(struct world *world, uint32_t leg)
{
	story_break_leg(world, leg);
	for (uint32_t region = 0; region < WRITTEN; region++)
		story_write(world, 2, REGION(32 + 2 * region));
	STORY_AWAIT(world, runs_with(world, 2));
	story_run_ms(world, 20000);
}

/* The two legs in use get these regions once more after the power failure, but not at each later change of tables. */
static void tell_third_leg_misses_power_failure(struct world *world)
{
	uint64_t copies;

	start(world);
	miss_writes(world, 2);
	copies = story_count_copies(world);
	story_power_off_all(world);
	world_start(world);
	story_expect_writes(world);
	story_run_ms(world, 60000);
	expect_copies(world, copies, FEW);
	copies = story_count_copies(world);
	make_whole(world);
	expect_copies(world, copies, FEW);
	run_converge(world);
}

/* The daemons know that it lacks everything. The next ones must not take the bitmap for what it lacks. */
static void tell_blank_leg_misses_power_failure(struct world *world)
{
	uint64_t copies;

	start(world);
	miss_writes(world, 2);
	disks_overwrite(story_mirror(world), 2, false);
	story_set_leg_offline(world, 1, 2, false);
	legs_mend(story_legs(world));
	STORY_AWAIT(world, !story_mirror(world)->labels->areas[2].label.is_overwritten);
	story_break_leg(world, 2);
	story_run_ms(world, 20000);
	copies = story_count_copies(world);
	story_power_off_all(world);
	world_start(world);
	story_expect_writes(world);
	story_run_ms(world, 20000);
	expect_copies(world, copies, FEW);
	copies = story_count_copies(world);
	make_whole(world);
	story_expect(world, story_count_copies(world) - copies >= REGIONS, "it gets a full copy");
	run_converge(world);
}

static void break_area(struct world *world, uint32_t leg)
{
	for (uint32_t id = 1; id <= NODES; id++)
		story_mirror(world)->logs[leg]->bad[id] = true;
}

static void tell_log_area_fails(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		uint64_t copies = story_count_copies(world);

		break_area(world, leg);
		story_expect_writes(world);
		story_expect(world, runs_with(world, 1), "its leg is out of use, and nothing else");
		make_whole(world);
		expect_copies(world, copies, FEW);
	}
	run_converge(world);
}

static void tell_all_log_areas_fail(struct world *world)
{
	start(world);
	break_area(world, 0);
	break_area(world, 1);
	story_expect_writes(world);
	story_expect(world, mirror_set_has_log_in_memory(story_device(world, 1)->live),
		     "the log is in memory");
	make_whole(world);
	run_converge(world);
}

/* Each copy in turn calls all regions clean, while the legs differ. */
static void tell_log_copy_is_damaged(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		struct disk *damaged = story_mirror(world)->logs[leg];
		uint64_t copies = story_count_copies(world);

		story_keep_writing(world, 2, 5);
		story_run_ms(world, 1000);
		STORY_AWAIT(world, legs_differ(story_legs(world), 5));
		story_power_off_all(world);
		memset(damaged->bytes + DISKLOG_BITMAP_OFFSET, 0xff, REGIONS / 8);
		world_start(world);
		STORY_AWAIT(world, runs_with(world, 2) && check_all_resynced(world));
		story_run_ms(world, 20000);
		expect_copies(world, copies, FEW);
		story_expect(world,
			     !memcmp(damaged->bytes, story_mirror(world)->logs[!leg]->bytes,
				     DISK_BYTES),
			     "the copies are equal again");
	}
	run_converge(world);
}

/* The first write of the dead daemon lands on one leg only, after the next log writer has marked a region. */
static void tell_log_copy_is_late(struct world *world)
{
	struct disk *slow;
	uint32_t writer;

	start(world);
	slow = story_mirror(world)->logs[1];
	writer = story_log_writer(world);
	slow->slow_factor = 10000;
	story_start_write(world, writer, REGION(3));
	STORY_AWAIT(world, slow->writes > 0);
	slow->slow_factor = 1;
	node_kill_daemon(world->nodes[writer]);
	story_keep_writing(world, writer % NODES + 1, 5);
	STORY_AWAIT(world, slow->writes_of[writer] == 0);
	story_power_off_all(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
}

/* Nothing would show that another program has written to it meanwhile. */
static void tell_start_without_bare_leg(struct world *world)
{
	uint64_t copies;

	start(world);
	copies = story_count_copies(world);
	story_power_off_all(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	world_start(world);
	story_expect_writes(world);
	make_whole(world);
	story_expect(world, story_count_copies(world) - copies >= REGIONS, "it gets a full copy");
	run_converge(world);
}

/* --- mirrors that version 0.2.0 has left with their log on one leg; all nodes start them at once --- */

/* The usual upgrade: no node is rebooted, so each still has its files in /run. */
static void tell_stopped_mirror_is_converted(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		uint64_t copies = story_count_copies(world);

		for (uint32_t id = 1; id <= NODES; id++)
			admin_remove(world->nodes[id], 0, false);
		story_run_ms(world, 20000);
		for (uint32_t id = 1; id <= NODES; id++) {
			story_expect(world, !story_device(world, id), "the mirror is stopped");
			daemon_stop(world->nodes[id]->daemon);
		}
		story_run_ms(world, 15000);
		former_format_store(story_mirror(world), leg);
		for (uint32_t id = 1; id <= NODES; id++) {
			node_start_daemon(world->nodes[id]);
			admin_create(world->nodes[id], 0);
		}
		story_expect_writes(world);
		make_whole(world);
		expect_copies(world, copies, 0);
	}
	run_converge(world);
}

/* The legs differ in a region that only a slot names. */
static void crash_with_log_on(struct world *world, uint32_t leg)
{
	write_from_slot(world, 3);
	STORY_AWAIT(world, legs_differ(story_legs(world), 32));
	story_power_off_all(world);
	former_format_store(story_mirror(world), leg);
}

static void tell_crashed_mirror_is_converted(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		uint64_t copies = story_count_copies(world);

		crash_with_log_on(world, leg);
		world_start(world);
		story_expect_writes(world);
		make_whole(world);
		check_legs_equal(world);
		expect_copies(world, copies, FEW);
	}
	run_converge(world);
}

static void expect_full_copy_after_start(struct world *world)
{
	uint64_t copies = story_count_copies(world);

	world_start(world);
	story_expect_writes(world);
	make_whole(world);
	check_legs_equal(world);
	story_expect(world, story_count_copies(world) - copies >= REGIONS, "everything is copied");
}

static void tell_mirror_is_converted_without_log(struct world *world)
{
	start(world);
	for (uint32_t leg = 0; leg < 2 && !world->failed; leg++) {
		crash_with_log_on(world, leg);
		san_vanish(&story_mirror(world)->san, world->all_nodes, leg);
		expect_full_copy_after_start(world);
	}
	run_converge(world);
}

static void tell_mirror_is_converted_with_erased_log(struct world *world)
{
	start(world);
	crash_with_log_on(world, 0);
	disk_erase(story_mirror(world)->logs[0]);
	story_legs(world)->exchanged |= 1U;
	story_mirror(world)->exchanged = 0;
	expect_full_copy_after_start(world);
	run_converge(world);
}

/* That version's log does not show what a leg has missed. */
static void tell_degraded_mirror_is_converted(struct world *world)
{
	start(world);
	story_break_leg(world, 0);
	story_expect_writes(world);
	STORY_AWAIT(world, runs_with(world, 1));
	story_run_ms(world, 20000);
	story_power_off_all(world);
	former_format_store(story_mirror(world), 1);
	faults_mend_disks(world);
	expect_full_copy_after_start(world);
	run_converge(world);
}

static void cut_all_power(void *node, uint64_t argument)
{
	(void)argument;
	story_power_off_all(((struct node *)node)->world);
}

/* At every fourth step of the start, counted over all nodes. Each telling takes other steps. */
static void tell_power_fails_in_conversion(struct world *world)
{
	uint32_t step = 1 + (uint32_t)world->settings.seed % 4;

	start(world);
	for (; !world->failed; step += 4) {
		crash_with_log_on(world, step / 4 % 2);
		world->step_trap.steps = step;
		world->step_trap.strike = cut_all_power;
		world_start(world);
		story_run_ms(world, 5000);
		if (world->step_trap.steps)
			break;
		world_start(world);
		story_expect_writes(world);
		make_whole(world);
		check_legs_equal(world);
	}
	world->step_trap.steps = 0;
	story_expect(world, step > 10, "the start has steps");
	run_converge(world);
}

static void labelled(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
	settings->mark_ahead_regions = 0;
	settings->fence_per_mille = 1000;
	settings->mirrors[0].region_count = REGIONS;
}

static void with_three_legs(struct settings *settings)
{
	labelled(settings);
	settings->mirrors[0].leg_count = 3;
}

static void with_bare_leg(struct settings *settings)
{
	labelled(settings);
	settings->origin = ORIGIN_KEPT_DATA;
}

static void with_late_writes(struct settings *settings)
{
	labelled(settings);
	settings->late_disk_writes = true;
}

#define STORY(name, tells, prepare) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, prepare)

const struct story log_stories[] = {
	STORY(site_is_lost, "the dead node's slot is read from the other leg", labelled),
	STORY(site_is_lost_and_power_fails, "at any moment of the change", labelled),
	STORY(table_is_resumed_before_drop, "a leg that is written has the marks too", labelled),
	{"own_table_is_resumed_before_drop", "also if clogd has made the table", NODES,
	 LOG_TYPE_DISK, tell_table_is_resumed_before_drop, with_three_legs},
	STORY(daemon_is_new_before_drop, "or else writes wait", with_three_legs),
	STORY(start_without_either_leg, "the other one tells what it lacks", labelled),
	STORY(start_without_bare_leg, "unless it has no label", with_bare_leg),
	STORY(third_leg_misses_power_failure, "so do two others", with_three_legs),
	STORY(blank_leg_misses_power_failure, "unless it lacks everything", with_three_legs),
	STORY(log_area_fails, "that is a failure of its leg", labelled),
	STORY(all_log_areas_fail, "the mirror goes on with its log in memory", labelled),
	STORY(log_copy_is_damaged, "it is repaired from the other", labelled),
	STORY(log_copy_is_late, "each leg has the backup of the bitmap", with_late_writes),
	STORY(stopped_mirror_is_converted, "a log on one leg goes to all, with no resync",
	      labelled),
	STORY(crashed_mirror_is_converted, "only what that log calls dirty is copied", labelled),
	STORY(mirror_is_converted_without_log, "everything is, if its leg is absent", labelled),
	STORY(mirror_is_converted_with_erased_log, "and not from a leg whose log was erased",
	      labelled),
	STORY(degraded_mirror_is_converted, "a leg that was out of use gets everything", labelled),
	STORY(power_fails_in_conversion, "the next start completes it", labelled),
};
const size_t log_story_count = sizeof(log_stories) / sizeof(log_stories[0]);

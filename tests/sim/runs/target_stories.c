/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about labelled mirrors with the module's own target. */
#include <errno.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/hang_watch.h"
#include "tests/sim/world.h"

#define NODES          3
#define EXTENT_REGIONS 8

static const struct target *target_of(struct world *world, uint32_t node)
{
	return own_target_state(story_device(world, node)->live->own);
}

/* --- marks --- */

static void tell_target_loses_quorum(struct world *world)
{
	story_start(world);
	story_start_endless_writer(world, 3, REGION(5), 20 * US_PER_MS);
	story_run_ms(world, 1000);
	story_expect(world, world->counts.of[COUNT_KEPT_MARKS] > 20, "writes reuse their mark");
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 10000);
	run_converge(world);
}

/* More regions than the simulated target has places for, so marks end while their writes are under way. */
static void tell_target_runs_out_of_places(struct world *world)
{
	struct story_io *writes[60];

	story_start_fenced(world);
	for (uint32_t round = 0; round < BLOCKS_PER_REGION; round++) {
		for (uint32_t i = 0; i < 60; i++)
			writes[i] = story_start_write(world, 1, REGION(i * 7 % 60) + round);
		for (uint32_t i = 0; i < 60; i++)
			story_wait(writes[i], 5000);
	}
	run_converge(world);
}

/* The marks of the first regions are replaced by the extent. They would have ended long before the extent does. */
static void tell_target_borrows_extent(struct world *world)
{
	static const uint32_t scattered[] = {7, 4, 2, 6, 0, 5, 1, 3};

	story_start_fenced(world);
	for (size_t i = 0; i < EXTENT_REGIONS && !world->counts.of[COUNT_EXTENTS]; i++) {
		story_write(world, 1, REGION(scattered[i]));
		story_run_ms(world, i < 2 ? 0 : 50);
	}
	story_expect(world, world->counts.of[COUNT_EXTENTS] > 0, "an extent is borrowed");
	for (uint32_t i = 0; i < 40; i++) {
		story_write(world, 1, REGION(3));
		story_run_ms(world, 500);
	}
	story_write(world, 1, REGION(7));
	run_converge(world);
}

/* --- resyncs --- */

static void lose_writer_of(struct world *world, uint32_t region)
{
	story_start_endless_writer(world, 3, REGION(region), 0);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[3]);
	STORY_AWAIT(world, !check_all_resynced(world));
}

static void tell_idle_target_resyncs(struct world *world)
{
	uint64_t suspends, copies;

	story_start_fenced(world);
	story_run_ms(world, 20000);
	suspends = world->counts.of[COUNT_SUSPENDS];
	copies = story_count_copies(world);
	lose_writer_of(world, 5);
	STORY_AWAIT(world, story_count_copies(world) > copies && check_all_resynced(world));
	story_expect(world, world->counts.of[COUNT_SUSPENDS] == suspends, "no node is suspended");
	run_converge(world);
}

/* Node 1 writes without a pause, so only that node can copy the region. */
static void tell_target_copies_what_it_writes(struct world *world)
{
	story_start_fenced(world);
	world->settings.leg_delay_us = 20000;
	world->settings.copy_stall_us = 100 * US_PER_MS;
	for (uint32_t block = 1; block < BLOCKS_PER_REGION; block++)
		story_start_endless_writer(world, 1, REGION(5) + block, 0);
	for (int round = 0; round < 5 && !world->failed; round++) {
		uint64_t copies = story_count_copies(world);

		lose_writer_of(world, 5);
		STORY_AWAIT(world, story_count_copies(world) > copies && check_all_resynced(world));
		node_power_on(world->nodes[3]);
		story_expect_write(world, 3);
	}
	run_converge(world);
}

/* --- errors --- */

/* A write misses a leg for a moment, and its node dies before it can repeat the write. */
static void tell_target_misses_a_leg(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	story_write(world, 3, REGION(5));
	story_device(world, 3)->helper_delay_us = 15 * US_PER_S;
	story_legs(world)->broken[3][1] = true;
	write = story_start_write(world, 3, REGION(5));
	STORY_AWAIT(world, target_of(world, 3)->failed_legs);
	story_legs(world)->broken[3][1] = false;
	STORY_AWAIT(world, story_device(world, 3)->suspended);
	STORY_AWAIT(world, !story_device(world, 3)->suspended);
	story_expect(world, !write->is_over || write->status == 0, "the write does not fail");
	node_power_off(world->nodes[3]);
	run_converge(world);
}

/* The report waits for the end of a slow copy. Until then only the mark says that the legs differ. */
static void tell_target_misses_a_leg_in_a_copy(struct world *world)
{
	uint32_t node;

	story_start_fenced(world);
	node = story_begin_slow_copy(world, 5);
	story_write(world, node, REGION(40));
	story_device(world, node)->helper_delay_us = 20 * US_PER_S;
	story_legs(world)->broken[node][1] = true;
	story_start_write(world, node, REGION(40));
	STORY_AWAIT(world, target_of(world, node)->failed_legs);
	story_legs(world)->broken[node][1] = false;
	story_run_ms(world, 12000);
	run_converge(world);
}

/* The kernel's mirror fails I/O in this case. */
static void tell_target_loses_legs_in_turn(struct world *world)
{
	struct legs *legs = story_legs(world);
	struct story_io *write;

	story_start_fenced(world);
	story_device(world, 1)->helper_delay_us = 3 * US_PER_S;
	for (uint32_t turn = 0; turn < 4; turn++) {
		legs->broken[1][turn % 2] = true;
		story_wait(story_start_read(world, 1, REGION(20)), 1000);
		legs->broken[1][turn % 2] = false;
	}
	story_run_ms(world, 10000);
	legs->broken[1][0] = legs->broken[1][1] = true;
	write = story_start_write(world, 1, REGION(20));
	story_run_ms(world, 5000);
	story_expect(world, !write->is_over, "the write waits");
	legs->broken[1][0] = legs->broken[1][1] = false;
	story_wait(write, 30000);
	run_converge(world);
}

/* A read must not turn to the leg that returns until that is complete. From then on it must, before any table has changed. */
static void tell_first_leg_fails_around_resync(struct world *world)
{
	struct legs *legs = story_legs(world);
	struct story_io *read;

	story_start_fenced(world);
	story_set_leg_offline(world, 2, 1, true);
	story_run_ms(world, 2000);
	story_write(world, 2, REGION(20));
	world->settings.copy_stall_us = 5 * US_PER_S;
	story_set_leg_offline(world, 2, 1, false);
	STORY_AWAIT(world, story_is_running(world, 1) && target_of(world, 1)->legs == 3 &&
				   target_of(world, 1)->orders);
	legs->unreadable[0][REGION(20)] = true;
	read = story_start_read(world, 1, REGION(20));
	STORY_AWAIT(world, read->is_over);
	story_expect(world, read->status == -EIO, "no complete leg can be read");
	legs->unreadable[0][REGION(20)] = false;
	world->settings.copy_stall_us = 0;

	story_device(world, 1)->helper_delay_us = 3 * US_PER_S;
	STORY_AWAIT(world, check_all_resynced(world) && !story_device(world, 1)->helper_delay_us);
	legs->unreadable[0][REGION(20)] = true;
	story_wait(story_start_read(world, 1, REGION(20)), 30000);
	legs->unreadable[0][REGION(20)] = false;
	run_converge(world);
}

/* The others give up the first leg while node 1 is suspended for that change. Then somebody resumes its former table. */
static void tell_former_target_is_resumed(struct world *world)
{
	struct mapped_device *device;
	struct story_io *read;

	story_start_fenced(world);
	device = story_device(world, 1);
	story_wait(story_start_read(world, 1, REGION(20)), 1000);
	world->nodes[1]->target_is_deaf = true; /* so that the node gets a table instead */
	story_run_ms(world, 1000);
	story_set_leg_offline(world, 2, 0, true);
	STORY_AWAIT(world, device->suspended && !device->administration.held);
	device->administration.held = true; /* so that its helper cannot resume it */
	story_run_ms(world, 1000);
	story_write(world, 2, REGION(20));
	node_kill_daemon(world->nodes[1]);
	story_run_ms(world, 1000);
	device->administration.held = false;
	device->loaded = NULL;
	story_resume(world, 1);
	story_run_ms(world, 1000);
	read = story_start_read(world, 1, REGION(20));
	story_run_ms(world, 3000);
	story_expect(world, !read->is_over, "the read waits");
	node_start_daemon(world->nodes[1]);
	story_wait(read, 30000);
	story_set_leg_offline(world, 2, 0, false);
	run_converge(world);
}

/* --- legs that are dropped in place --- */

static bool has_dropped(struct world *world, uint32_t node)
{
	return story_device(world, node)->live->leg_count < target_of(world, node)->leg_count;
}

static void start_quiet(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_run_ms(world, 20000);
}

static void tell_leg_is_dropped_in_place(struct world *world)
{
	struct counts before;

	start_quiet(world);
	before = world->counts;
	story_break_leg(world, 0);
	story_wait(story_start_write(world, 2, REGION(5)), 300);
	story_expect(world, world->counts.of[COUNT_LEG_LOOKS] == before.of[COUNT_LEG_LOOKS],
		     "the write waits for no look");
	story_run_ms(world, 3000);
	story_expect(world, has_dropped(world, 1) && has_dropped(world, 2) && has_dropped(world, 3),
		     "all nodes drop the leg");
	story_expect(world, world->counts.of[COUNT_SUSPENDS] == before.of[COUNT_SUSPENDS],
		     "no node is suspended");
	story_expect_writes(world);
	run_converge(world);
}

static void tell_dropped_leg_outlasts_daemon(struct world *world)
{
	const struct mirror_set *table;

	start_quiet(world);
	table = story_device(world, 2)->live;
	story_break_leg(world, 0);
	story_write(world, 2, REGION(5));
	story_run_ms(world, 3000);
	node_kill_daemon(world->nodes[2]);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[2]);
	story_wait(story_start_write(world, 2, REGION(6)), 20000);
	story_run_ms(world, 10000);
	story_expect(world, story_device(world, 2)->live == table, "the table stays");
	run_converge(world);
}

/* Node 3 could read the first leg for as long as its target has not asked. */
static void tell_drop_awaits_every_reader(struct world *world)
{
	struct story_io *write;

	start_quiet(world);
	world->nodes[3]->target_is_deaf = true;
	story_legs(world)->broken[1][0] = true;
	write = story_start_write(world, 1, REGION(5));
	story_run_ms(world, 5000);
	story_expect(world, !write->is_over, "the write waits");
	world->nodes[3]->target_is_deaf = false;
	story_wait(write, 3000);
	story_expect_read_back(write, 3, 1000);
	story_expect(world, has_dropped(world, 3), "node 3 needs no table");
	run_converge(world);
}

static void tell_drop_beside_kernels_mirror(struct world *world)
{
	struct story_io *write;

	start_quiet(world);
	story_device(world, 3)->helper_delay_us = 2 * US_PER_S;
	story_legs(world)->broken[1][0] = true;
	write = story_start_write(world, 1, REGION(5));
	story_wait(write, 10000);
	story_expect_read_back(write, 3, 10000);
	story_run_ms(world, 1000);
	story_expect(world, has_dropped(world, 1) && has_dropped(world, 2),
		     "the targets need no table");
	run_converge(world);
}

/* Only the label of the second leg says that the first one lacks the write. */
static void tell_drop_is_in_the_labels(struct world *world)
{
	struct story_io *write;

	start_quiet(world);
	story_break_leg(world, 0);
	write = story_start_write(world, 2, REGION(5));
	story_wait(write, 1000);
	story_power_off_all(world);
	legs_mend(story_legs(world));
	for (uint32_t node = 1; node <= NODES; node++) {
		store_lose(world->nodes[node]);
		node_power_on(world->nodes[node]);
	}
	STORY_AWAIT(world, story_is_running(world, 1));
	story_expect_read_back(write, 1, 30000);
	run_converge(world);
}

/* The third leg refuses only this write. */
static void tell_second_leg_fails_in_drop(struct world *world)
{
	struct legs *legs = story_legs(world);
	struct story_io *write;

	start_quiet(world);
	story_write(world, 1, REGION(5));
	legs->broken[1][0] = legs->broken[1][2] = true;
	write = story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, target_of(world, 1)->failed_legs);
	legs->broken[1][2] = false;
	story_wait(write, 30000);
	story_run_ms(world, 20000);
	run_converge(world);
}

/* The write has its mark when the second leg begins to hang on these nodes. */
static struct story_io *write_to_hanging_leg(struct world *world, uint32_t nodes)
{
	story_write(world, 2, REGION(5));
	hang_watch_cut_paths(world->mirrors[0], nodes, 1);
	return story_start_write(world, 2, REGION(5));
}

static void tell_leg_hangs_in_driver(struct world *world)
{
	struct story_io *marked, *unmarked;

	start_quiet(world);
	story_legs(world)->hangs_in_driver = true;
	marked = write_to_hanging_leg(world, world->all_nodes);
	unmarked = story_start_write(world, 3, REGION(9));
	story_run_ms(world, 19900);
	story_expect(world, !marked->is_over && !unmarked->is_over,
		     "the leg gets the whole disk-timeout");
	story_run_ms(world, 2100);
	story_expect(world,
		     marked->is_over && unmarked->is_over && !marked->status && !unmarked->status,
		     "the writes are complete two seconds later");
	story_run_ms(world, 30000);
	story_expect_writes(world);
	node_kill_daemon(world->nodes[2]);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[2]);
	story_run_ms(world, 30000);
	story_expect_writes(world);
	run_converge(world);
}

/* Node 2 would not have given the leg up yet. */
static void tell_dropped_leg_is_released(struct world *world)
{
	struct story_io *write;

	start_quiet(world);
	write = write_to_hanging_leg(world, NODE_BIT(2));
	story_legs(world)->broken[1][1] = true;
	story_write(world, 1, REGION(9));
	story_wait(write, 1000);
	story_run_ms(world, 5000);
	story_expect(world, world->counts.of[COUNT_RELEASES] && has_dropped(world, 2),
		     "multipath lets the I/O fail that was left behind");
	run_converge(world);
}

static void tell_suspend_awaits_left_write(struct world *world)
{
	start_quiet(world);
	story_legs(world)->hangs_in_driver = true;
	(void)write_to_hanging_leg(world, NODE_BIT(2));
	story_run_ms(world, 25000);
	admin_cycle(world->nodes[2], 0, true);
	story_run_ms(world, 5000);
	story_expect_writes(world);
	run_converge(world);
}

static void tell_suspend_awaits_left_log_write(struct world *world)
{
	struct story_io *write;
	uint32_t writer;

	start_quiet(world);
	writer = story_log_writer(world);
	story_legs(world)->hangs_in_driver = true;
	hang_watch_cut_paths(world->mirrors[0], NODE_BIT(writer), 1);
	story_wait(story_start_write(world, writer % NODES + 1, REGION(9)), 25000);
	admin_cycle(world->nodes[writer], 0, true);
	story_run_ms(world, 1000);
	write = story_start_write(world, writer, REGION(12));
	story_run_ms(world, 20000);
	story_expect(world, !write->is_over, "the suspend waits for the leg");
	run_converge(world);
}

/* --- drops beside a copy --- */

static void hang_beside_copy(struct world *world, uint32_t leg)
{
	struct story_io *write;

	start_quiet(world);
	story_legs(world)->hangs_in_driver = true;
	lose_writer_of(world, 5);
	STORY_AWAIT(world, target_of(world, 1)->copying == 5 || target_of(world, 2)->copying == 5);
	hang_watch_cut_paths(world->mirrors[0], world->all_nodes, leg);
	write = story_start_write(world, 1, REGION(5));
	story_wait(write, 22000);
	story_expect_read_back(write, 2, 1000);
	story_expect(world,
		     target_of(world, 1)->copying == TARGET_NO_REGION &&
			     target_of(world, 2)->copying == TARGET_NO_REGION,
		     "the copy has ended");
	run_converge(world);
}

static void tell_source_of_copy_hangs(struct world *world)
{
	hang_beside_copy(world, 0);
}

static void tell_destination_of_copy_hangs(struct world *world)
{
	hang_beside_copy(world, 1);
}

/* The other node writes the region as soon as the first leg is dropped. */
static void drop_source_of_copy(struct world *world, uint32_t copier)
{
	struct story_io *write;

	story_break_leg(world, 0);
	story_wait(story_start_write(world, 3 - copier, REGION(40)), 30000);
	write = story_start_write(world, 3 - copier, REGION(5));
	story_wait(write, 30000);
	story_run_ms(world, 20000);
	story_expect_read_back(write, copier, 1000);
	run_converge(world);
}

static void tell_source_is_dropped_after_read(struct world *world)
{
	start_quiet(world);
	drop_source_of_copy(world, story_begin_slow_copy(world, 5));
}

static void tell_source_is_dropped_in_write(struct world *world)
{
	const uint64_t delay_us = world->settings.leg_delay_us;
	uint32_t copier;

	start_quiet(world);
	copier = story_begin_slow_copy(world, 5);
	world->settings.leg_delay_us = 4 * US_PER_S;
	STORY_AWAIT(world, target_of(world, copier)->copy_writes);
	world->settings.leg_delay_us = delay_us;
	drop_source_of_copy(world, copier);
}

/* The copy waits for that write, and the first leg works again only while the copy reads it. */
static void tell_source_misses_write_before_copy(struct world *world)
{
	struct legs *legs = story_legs(world);
	struct story_io *write;

	start_quiet(world);
	story_start_endless_writer(world, 3, REGION(5) + 1, 0);
	story_run_ms(world, 1000);
	story_write(world, 1, REGION(5));
	world->settings.leg_delay_us = 20000;
	node_power_off(world->nodes[3]);
	do {
		write = story_start_write(world, 1, REGION(5));
		STORY_AWAIT(world, write->is_over || target_of(world, 1)->copying == 5);
	} while (target_of(world, 1)->copying != 5 && !world->failed);
	daemon_pause(world->nodes[1]->daemon, 600 * US_PER_MS);
	legs->broken[1][0] = true;
	STORY_AWAIT(world, target_of(world, 1)->failed_legs || write->is_over);
	legs->broken[1][0] = false;
	story_run_ms(world, 500);
	story_break_leg(world, 0);
	story_wait(story_start_write(world, 2, REGION(40)), 30000);
	story_wait(write, 30000);
	story_expect_read_back(write, 2, 30000);
	run_converge(world);
}

static void with_target(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
	settings->own_target_nodes = UINT32_MAX;
}

static void with_target_on_two(struct settings *settings)
{
	with_target(settings);
	settings->own_target_nodes = NODE_BIT(1) | NODE_BIT(2);
}

static void with_three_legs(struct settings *settings)
{
	story_with_three_legs(settings);
	settings->has_labels = true;
	settings->own_target_nodes = UINT32_MAX;
}

static void with_slow_legs(struct settings *settings)
{
	with_target(settings);
	settings->leg_delay_us = 20000;
}

static void with_extents(struct settings *settings)
{
	with_target(settings);
	settings->window_adapts = true;
	settings->hold_ms = 2000;
	settings->extent_regions = EXTENT_REGIONS;
	settings->widen_after_writes = 1;
}

#define STORY(name, tells, prepare) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, prepare)

const struct story target_stories[] = {
	STORY(target_loses_quorum, "the own target stops using its marks", with_target),
	STORY(target_runs_out_of_places, "it ends a mark only after its writes", with_slow_legs),
	STORY(target_borrows_extent, "it clears no region of an extent", with_extents),
	STORY(idle_target_resyncs, "it needs no suspend after the death of a node", with_target),
	STORY(target_copies_what_it_writes, "it keeps its copies and writes apart", with_target),
	STORY(target_misses_a_leg, "it reports a write that one leg lacks", with_target),
	STORY(target_misses_a_leg_in_a_copy, "and keeps its mark until then", with_target),
	STORY(target_loses_legs_in_turn, "it fails no I/O while a leg works", with_target),
	STORY(first_leg_fails_around_resync, "it reads a leg as soon as that is complete",
	      with_target),
	STORY(former_target_is_resumed, "it reads nothing before a daemon has accepted it",
	      with_target),
	STORY(leg_is_dropped_in_place, "writes go on without a table, a suspend or a look",
	      with_target),
	STORY(dropped_leg_outlasts_daemon, "the next daemon knows that the table has dropped it",
	      with_target),
	STORY(drop_awaits_every_reader, "also one whose daemon or target is slow", with_target),
	STORY(drop_beside_kernels_mirror, "a node without the target gets a table",
	      with_target_on_two),
	STORY(drop_is_in_the_labels, "so the mirror starts without any node's files", with_target),
	STORY(second_leg_fails_in_drop, "a write that it has missed is not complete",
	      with_three_legs),
	STORY(leg_hangs_in_driver, "writes continue after disk-timeout", with_target),
	STORY(dropped_leg_is_released, "no I/O stays in its multipath device", with_target),
	STORY(suspend_awaits_left_write, "so that cannot land on a leg that is back", with_target),
	STORY(suspend_awaits_left_log_write, "nor can an old part of the log", with_target),
	STORY(source_of_copy_hangs, "writes continue after disk-timeout", with_target),
	STORY(destination_of_copy_hangs, "the same", with_target),
	STORY(source_is_dropped_after_read, "the copy writes nothing", with_target),
	STORY(source_is_dropped_in_write, "the drop waits for that write", with_target),
	STORY(source_misses_write_before_copy, "the copy does not undo the write", with_target),
};

const size_t target_story_count = sizeof(target_stories) / sizeof(target_stories[0]);

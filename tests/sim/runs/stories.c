/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stories themselves. Each is a few sentences; the checkers watch all the time. */
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/client.h"
#include "tests/sim/users/segment.h"
#include "tests/sim/users/twin.h"
#include "tests/sim/users/verifier.h"

/* --- what broke earlier implementations --- */

/*
 * 1. A prepares a snapshot for B. 2. B leaves and joins again, and A's marks go
 * on. 3. The old snapshot arrives: B must not take it. Replicas are compared at
 * every message.
 */
static void tell_stale_snapshot(struct world *world)
{
	struct node *joiner = world->nodes[3];

	story_start(world);
	world->settings.compares_always = true;
	for (uint32_t i = 0; i < 60 && !world->failed; i++) {
		node_kill_daemon(joiner);
		story_start_write(world, 1, REGION(i % 64));
		world_run_us(world, random_below(&world->random_fault, 3000));
		node_start_daemon(joiner);
		story_start_write(world, 2, REGION((i + 7) % 64) + 1);
		world_run_us(world, random_below(&world->random_fault, 9000));
	}
	story_run_ms(world, 5000);
	story_settle(world);
	check_legs_equal(world);
}

/*
 * 1. The mirror is in sync. 2. A's path to the primary leg fails; A reports the
 * region and holds its write. 3. B, whose paths work, writes the same region.
 * 4. The primary leg is given up: the other becomes the primary on all nodes.
 * B's write must have reached it.
 */
static void tell_lost_write(struct world *world)
{
	struct story_io *held, *read;
	struct mirror *mirror = world->mirrors[0];

	story_start(world);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_write(world, id, REGION(id)); /* its kernel hears that all is in sync */
	story_settle(world);
	story_legs(world)->broken[1][0] = true;
	held = story_start_write(world, 1, REGION(5));
	story_run_ms(world, 200);
	story_expect(world, !held->is_over, "a write that failed on one leg is held");
	story_write(world, 2, REGION(5) + 1);
	story_expect(world,
		     story_legs(world)->content[1][REGION(5) + 1] ==
			     mirror->blocks[REGION(5) + 1].acked,
		     "the other node's write reaches both legs");
	story_legs(world)->primary = 1;
	story_legs(world)->broken[1][0] = false;
	story_reload_in_step(world);
	story_wait(held, 5000);
	story_settle(world);
	check_legs_equal(world);
	read = story_start_read(world, 2, REGION(5) + 1);
	story_wait(read, 1000);
}

/* --- the module dm-log-clogd --- */

/*
 * 1. A writes a region, and again: the second time its kernel asks nothing. 2. A suspend ends the mark. 3. A writes there
 * once more, and loses power: the others copy the region.
 */
static void tell_kept_marks(struct world *world)
{
	struct kernel *kernel;
	uint32_t asked;

	story_start(world);
	kernel = world->nodes[1]->kernel;
	story_write(world, 1, REGION(5));
	asked = kernel->ulog_seq;
	story_write(world, 1, REGION(5) + 1);
	story_expect(world, kernel->ulog_seq == asked, "a second write asks nothing");
	story_reload_in_step(world);
	asked = kernel->ulog_seq;
	story_write(world, 1, REGION(5));
	story_expect(world, kernel->ulog_seq > asked, "a suspend ends what is kept");
	story_write(world, 1, REGION(5) + 1);
	node_power_off(world->nodes[1]);
	story_run_ms(world, 15000);
	check_legs_equal(world);
	node_power_on(world->nodes[1]);
	story_run_ms(world, 10000);
	story_settle(world);
}

/* Without another table. */
static void tell_kept_marks_and_suspend(struct world *world)
{
	const struct kernel *kernel;
	uint32_t asked;

	story_start(world);
	kernel = world->nodes[1]->kernel;
	story_write(world, 1, REGION(5));
	story_write(world, 1, REGION(5));
	story_suspend(world, 1);
	story_resume(world, 1);
	STORY_AWAIT(world, !story_device(world, 1)->suspended);
	asked = kernel->ulog_seq;
	story_write(world, 1, REGION(5));
	story_expect(world, kernel->ulog_seq > asked, "a suspend ends what is kept");
	story_run_ms(world, 5000);
	story_settle(world);
}

/* A region is written again at the very moment when its kept mark has ended. */
static void tell_kept_mark_ends(struct world *world)
{
	const struct kernel_log *log;

	story_start(world);
	log = story_device(world, 1)->live->log;
	for (uint32_t region = 5; region < 60; region += 10) {
		story_write(world, 1, REGION(region));
		STORY_AWAIT(world, !log->promised[region]);
		story_start_endless_writer(world, 1, REGION(region), 20 * US_PER_MS);
	}
	story_run_ms(world, 5000);
	story_settle(world);
}

/* A kernel that asks nothing for its writes must still notice that its node has lost quorum. */
static void tell_kept_mark_without_quorum(struct world *world)
{
	story_start(world);
	story_start_endless_writer(world, 3, REGION(5), 20 * US_PER_MS);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 10000);
	run_converge(world);
}

/* --- nodes --- */

/* A node dies between its two legs. The survivors copy what it had marked, and are never told to wait for it. */
static void tell_node_dies_writing(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 8; i++)
		story_start_write(world, 3, REGION(10 + i));
	world_run_us(world, 6500);
	for (uint32_t region = 0; region < 64 && !legs_differ(story_legs(world), region); region++)
		world_run_us(world, 20);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 15000);
	story_write(world, 1, REGION(11));
	story_write(world, 2, REGION(12));
	story_run_ms(world, 5000);
	check_legs_equal(world);
	node_power_on(world->nodes[3]);
	story_run_ms(world, 10000);
	story_settle(world);
}

/*
 * 1. The wire of the node that writes the log is cut with the token in its hand: its marks are ordered, and nobody else
 * has them. 2. It writes them to the log device, answers its kernel, and loses power between the legs. 3. The next
 * writer finds them on the device.
 */
static void tell_marks_die_with_their_writer(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 8 && !world->failed; i++) {
		for (uint32_t j = 0; j < 4; j++)
			story_start_write(world, 1, REGION((8 * i + 2 * j) % 64) + i % 4);
		world_run_us(world, random_below(&world->random_fault, 1500));
		bus_partition(&world->bus, NODE_BIT(1));
		world_run_us(world, random_below(&world->random_fault, 30000));
		node_power_off(world->nodes[1]);
		bus_heal(&world->bus);
		story_run_ms(world, 10000);
		check_legs_equal(world);
		node_power_on(world->nodes[1]);
		story_run_ms(world, 15000);
		/* It shall write the log again. */
		for (uint32_t id = 2; id <= 3; id++)
			admin_cycle(world->nodes[id], 0, true);
		story_run_ms(world, 2000);
	}
	story_settle(world);
	check_legs_equal(world);
}

static void tell_late_joiner(struct world *world)
{
	world->nodes[3]->has_device[0] = false;
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	story_run_ms(world, 10000);
	for (uint32_t i = 0; i < 64; i++)
		story_write(world, 1 + i % 2, REGION(i));
	node_power_on(world->nodes[3]);
	admin_create(world->nodes[3], 0);
	for (uint32_t i = 0; i < 64; i++)
		story_write(world, 1 + i % 2, REGION(i) + 2);
	story_settle(world);
	story_write(world, 3, REGION(63));
	story_settle(world);
	check_legs_equal(world);
}

/* Everybody loses power at once; what the log device calls clean must be equal. */
static void tell_blackout(struct world *world)
{
	story_start(world);
	for (uint32_t id = 1; id <= 3; id++)
		for (uint32_t i = 0; i < 6; i++)
			story_start_write(world, id, REGION(10 * id + i));
	story_run_ms(world, 7);
	for (uint32_t id = 1; id <= 3; id++)
		node_power_off(world->nodes[id]);
	story_run_ms(world, 1000);
	world_start(world);
	story_run_ms(world, 10000);
	story_settle(world);
	check_legs_equal(world);
}

/* The others never miss the node itself, only its daemon. Without fencing they must not wait for that. */
static void tell_node_returns_without_daemon(struct world *world)
{
	struct node *node = world->nodes[3];

	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 200);
	node_power_off(node);
	node_power_on(node);
	node_kill_daemon(node);
	story_run_ms(world, 30000);
	run_converge(world);
}

/* While a ring forms, Corosync names a process on a node that is gone again. */
static void tell_member_without_a_node(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 6 && !world->failed; i++) {
		node_power_off(world->nodes[3]);
		story_run_ms(world, 4000);
		node_power_on(world->nodes[3]);
		story_run_ms(world, 4000);
		story_settle(world);
	}
}

/* So many scattered regions are dirty that the log's state travels in pieces. */
static void tell_blackout_with_many_marks(struct world *world)
{
	story_start(world);
	for (uint32_t region = 0; region < REGIONS_MAX; region += 3)
		story_start_write(world, 1, REGION(region));
	STORY_AWAIT(world, legs_differ(story_legs(world), REGIONS_MAX - 1));
	story_power_off_all(world);
	run_converge(world);
}

/* --- daemons --- */

/* A kernel writes on below its mark while all daemons are restarted, and its own comes last. */
static void tell_kernel_outlives_all_daemons(struct world *world)
{
	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 200);
	for (uint32_t id = 1; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	story_run_ms(world, 300);
	for (uint32_t id = 1; id <= 2; id++)
		node_start_daemon(world->nodes[id]);
	story_run_ms(world, 15000);
	node_start_daemon(world->nodes[3]);
	story_run_ms(world, 20000);
	story_settle(world);
	check_legs_equal(world);
}

/* The kernel never repeats a suspend or a resume that found no room in the daemon's socket. */
static void tell_resume_is_dropped(struct world *world)
{
	story_start(world);
	story_write(world, 2, REGION(4));
	admin_reload(world->nodes[2], 0);
	STORY_AWAIT(world, story_device(world, 2)->suspended);
	daemon_pause(world->nodes[2]->daemon, US_PER_MS);
	world_run_us(world, 500);
	daemon_overrun(world->nodes[2]->daemon, 4 * US_PER_S);
	story_run_ms(world, 5000);
	story_expect(world, world->counts.of[COUNT_OVERRUNS] == 1, "the daemon starts anew");
	story_wait(story_start_write(world, 2, REGION(5)), 30000);
	story_settle(world);
	check_legs_equal(world);
}

static void tell_daemon_restarts(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 12 && !world->failed; i++) {
		struct node *node = world->nodes[1 + i % 3];

		node_kill_daemon(node);
		story_run_ms(world, 150);
		node_start_daemon(node);
		story_run_ms(world, 4000);
	}
	story_run_ms(world, 10000);
	story_settle(world);
	check_legs_equal(world);
}

/* The first request that the new daemon gets is an IN_SYNC, whose answer has data. */
static void tell_write_finds_new_daemon(struct world *world)
{
	story_start(world);
	node_kill_daemon(world->nodes[1]);
	node_start_daemon(world->nodes[1]);
	story_wait(story_start_write(world, 1, REGION(5)), 20000);
	story_run_ms(world, 10000);
	story_settle(world);
	check_legs_equal(world);
}

static void tell_all_daemons_die(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 4 && !world->failed; i++) {
		for (uint32_t id = 1; id <= 3; id++)
			node_kill_daemon(world->nodes[id]);
		story_run_ms(world, 300);
		for (uint32_t id = 1; id <= 3; id++)
			node_start_daemon(world->nodes[id]);
		story_run_ms(world, 10000);
	}
	story_run_ms(world, 20000);
	story_settle(world);
	check_legs_equal(world);
}

static void stop_daemon(struct node *node)
{
	daemon_stop(node->daemon);
}

/* A kernel whose RESUME nobody hears gives up the request that made it reconnect. It takes a lost IN_SYNC for a no. */
static void tell_daemon_ends_in_reconnect(struct world *world)
{
	static const enum ulog_type types[] = {ULOG_IN_SYNC, ULOG_MARK_REGION, ULOG_FLUSH,
					       ULOG_CLEAR_REGION};

	story_start(world);
	for (uint32_t i = 0; i < 8 && !world->failed; i++) {
		story_write(world, 1, REGION(63)); /* its kernel hears that all is in sync */
		story_settle(world);
		story_wait(story_break_reconnect(world, REGION(i), types[i % 4],
						 i < 4 ? node_kill_daemon : stop_daemon),
			   40000);
		story_run_ms(world, 10000);
		story_settle(world);
		check_legs_equal(world);
	}
}

/* The next daemon is there before the write has got its mark. */
static void tell_standby_dies_in_reconnect(struct world *world)
{
	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	story_wait(story_break_reconnect(world, REGION(5), ULOG_IN_SYNC,
					 node_kill_daemon_and_standby),
		   40000);
	story_expect(world, world->counts.of[COUNT_RECONNECT_FAILED] > 0,
		     "the kernel's RESUME fails");
	story_run_ms(world, 10000);
	story_settle(world);
	check_legs_equal(world);
}

/* Without the anchor, that write would have gone to the first leg only. */
static struct story_io *hold_write_in_reconnect(struct world *world)
{
	struct story_io *write;

	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	write = story_kill_in_two_reconnects(world, REGION(5));
	story_run_ms(world, 60000);
	story_expect(world, !world->nodes[1]->daemon && !write->is_over,
		     "the write waits for a daemon");
	return write;
}

static void tell_write_waits_for_next_daemon(struct world *world)
{
	hold_write_in_reconnect(world);
	node_power_off(world->nodes[1]);
	story_run_ms(world, 10000);
	run_converge(world);
}

static void tell_next_daemon_completes_write(struct world *world)
{
	struct story_io *write = hold_write_in_reconnect(world);

	node_start_daemon(world->nodes[1]);
	story_wait(write, 40000);
	story_expect_read_back(write, 2, 10000);
	run_converge(world);
	story_expect(world, !world->nodes[1]->kernel->interrupted, "the anchor is released");
}

static void tell_table_waits_for_anchor(struct world *world)
{
	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	story_expect_wait_for_anchor(world, REGION(5));
	run_converge(world);
}

/* The next daemon of node 1 will trust only the first leg. */
static void interrupt_reconnect(struct world *world)
{
	struct node *node = world->nodes[1];

	node_kill_daemon(node);
	story_start_read(world, 1, REGION(5));
	node->kernel->trap.type = ULOG_RESUME;
	node->kernel->trap.act = node_kill_daemon_and_standby;
	node_start_daemon(node);
	STORY_AWAIT(world, !node->kernel->trap.act);
	story_run_ms(world, 500);
}

/* After a read error of the first leg, the kernels of the other nodes would copy from the second, which lacks the write. */
static void tell_read_error_precedes_full_resync(struct world *world)
{
	struct story_io *write;

	story_start(world);
	for (uint32_t id = 1; id <= 3; id++)
		story_write(world, id, REGION(63)); /* its kernel hears that all is in sync */
	story_legs(world)->unreadable[0][REGION(20)] = true;
	for (uint32_t id = 2; id <= 3; id++)
		story_wait(story_start_read(world, id, REGION(20)), 1000);
	story_legs(world)->unreadable[0][REGION(20)] = false;
	story_settle(world);
	for (uint32_t id = 2; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	write = story_write_first_leg_only(world, REGION(50));
	for (uint32_t id = 1; id <= 3; id++)
		node_start_daemon(world->nodes[id]);
	story_run_ms(world, 30000);
	story_expect_read_back(write, 1, 1000);
	run_converge(world);
}

/* An administrator holds the device when the next daemon wants to reload it, and then resumes the same table. */
static void tell_interrupted_table_is_resumed(struct world *world)
{
	struct story_io *write;

	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	story_device(world, 1)->administration.held = true;
	interrupt_reconnect(world);
	node_start_daemon(world->nodes[1]);
	story_wait(story_start_read(world, 1, REGION(6)), 10000);
	story_run_ms(world, 500);
	story_device(world, 1)->administration.held = false;
	story_suspend(world, 1);
	story_resume(world, 1);
	story_run_ms(world, 100);
	story_device(world, 1)->administration.held = true;
	story_run_ms(world, 3000);
	story_expect(world, story_status(world, 2).out_of_sync == world->mirrors[0]->region_count,
		     "the resync waits for the reload");
	story_device(world, 1)->administration.held = false;
	write = story_start_write(world, 2, REGION(50));
	story_wait(write, 15000);
	story_expect_read_back(write, 1, 10000);
	run_converge(world);
}

/* The reload finds the device busy, so the legs are changed while the next daemon still has its note. */
static void tell_one_change_follows_reconnect(struct world *world)
{
	struct story_io *write;
	uint64_t epoch;

	story_start(world);
	for (uint32_t id = 1; id <= 3; id++)
		story_write(world, id, REGION(63));
	story_settle(world);
	epoch = store_published_entry(world->nodes[2], 0).epoch;
	story_device(world, 1)->administration.held = true;
	interrupt_reconnect(world);
	write = story_start_write(world, 1, REGION(50));
	node_start_daemon(world->nodes[1]);
	story_wait(write, 40000);
	STORY_AWAIT(world, store_published_entry(world->nodes[2], 0).epoch > epoch);
	story_device(world, 1)->administration.held = false;
	story_run_ms(world, 30000);
	story_expect(
		world, store_published_entry(world->nodes[2], 0).epoch <= epoch + 3,
		"the mirror is split and joined, and no table starts the resync again and again");
	run_converge(world);
}

/* The others drop the first leg before the next daemon has said that only this leg can be trusted. */
static void tell_first_leg_fails_after_reconnect(struct world *world)
{
	struct node *node = world->nodes[1];
	struct story_io *write;

	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	interrupt_reconnect(world);
	story_legs(world)->broken[2][0] = true;
	story_start_write(world, 2, REGION(7));
	story_run_ms(world, 5000);
	node_start_daemon(node);
	write = story_start_write(world, 1, REGION(10));
	story_wait(write, 30000);
	story_run_ms(world, 10000);
	story_expect_read_back(write, 2, 1000);
	run_converge(world);
}

/* --- tables --- */

static void tell_grow(struct world *world)
{
	story_start(world);
	mirror_resize(world->mirrors[0], 100);
	faults_reload_all(world, 0);
	story_run_ms(world, 4000);
	story_write(world, 1, REGION(99));
	story_write(world, 2, REGION(70));
	story_settle(world);
	check_legs_equal(world);
}

/* LVM's pvmove: the same words, on other extents. */
static void tell_next_segment(struct world *world)
{
	story_start(world);
	segment_move(world, 0);
	story_run_ms(world, 2000);
	story_expect(world, world->counts.of[COUNT_SEGMENTS_MOVED] == 1,
		     "the mirror is on other extents");
	story_settle(world);
	check_legs_equal(world);
}

static void tell_second_mirror(struct world *world)
{
	story_start(world);
	story_write(world, 1, REGION(5));
	twin_make(world->nodes[1], 0);
	story_run_ms(world, 5000);
	story_expect(world, world->counts.of[COUNT_TWINS] == 1, "the second mirror is resumed");
	story_write(world, 1, REGION(6));
	story_settle(world);
}

/* Programs write all over the mirror, and do not wait for its slow resync. */
static void tell_load_beside_resync(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	story_run_ms(world, 5000);
	story_expect(world, world_run_until(world, 120 * US_PER_S, check_all_resynced),
		     "the resync ends");
	story_settle(world);
	check_legs_equal(world);
}

/* Node 3 writes a region for the last time while another node is between reading and writing it. */
static void tell_write_during_first_copy(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	/* Only then do writes not wait for the copy. */
	STORY_AWAIT(world,
		    story_is_running(world, 3) && story_device(world, 3)->live->reads_pass_by);
	story_run_ms(world, 2000);
	for (uint32_t region = 0; region < 32; region++)
		if (story_is_copying(world, 1, region) || story_is_copying(world, 2, region))
			for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++)
				story_start_write(world, 3, REGION(region) + i);
	story_run_ms(world, 5000);
	world->settings.copy_pause_us = 0;
	run_converge(world);
}

/* With little to copy left and all nodes writing there, suspends come in between. */
static void tell_suspend_in_recovery(struct world *world)
{
	world_start(world);
	for (uint32_t i = 0; i < 40 && !world->failed; i++) {
		story_run_ms(world, 37);
		admin_cycle(world->nodes[1 + i % 3], 0, true);
	}
	story_run_ms(world, 10000);
	story_settle(world);
	check_legs_equal(world);
}

/*
 * While a mirror is copied for the first time all nodes write to it. A write to
 * one leg only and another node's copy of the region must never pass for sync.
 */
static void tell_writes_in_recovery(struct world *world)
{
	world_start(world);
	for (uint32_t i = 0; i < 64 && !world->failed; i++) {
		story_run_ms(world, 5);
		for (uint32_t id = 1; id <= 3; id++)
			if (story_device(world, id) && story_device(world, id)->live)
				story_start_write(world, id, REGION((17 * i + id) % 64));
	}
	story_run_ms(world, 20000);
	story_settle(world);
	check_legs_equal(world);
}

/* A resync that would take eight minutes. Writes to regions that are out of sync do not wait for it. */
static void tell_limited_recovery(struct world *world)
{
	struct daemon *daemon;

	world_start(world);
	story_run_ms(world, 5000);
	for (uint32_t i = 0; i < 12 && !world->failed; i++)
		story_wait(story_start_write(world, 1 + i % 3, REGION(63 - i)), 2000);
	story_expect(world, !check_all_in_sync(world), "the resync keeps to its limit");
	daemon = world->nodes[1 + random_below(&world->random_fault, 3)]->daemon;
	(void)engine_limit_resync(daemon->engine, daemon_now_ms(daemon), "", 0);
	story_settle(world);
	check_legs_equal(world);
}

static void resync_under_writers(struct world *world, uint64_t limit_s)
{
	story_expect(world, world_run_until(world, limit_s * US_PER_S, check_all_resynced),
		     "the resync does not end while nodes write to the same regions all the time");
	story_settle(world);
	check_legs_equal(world);
}

/*
 * The first resync takes long, so writes do not wait for it. All nodes write to the same regions again and again: these are
 * always marked by somebody, and no copy is without a mark of another node.
 */
static void tell_endless_writers(struct world *world)
{
	static const uint32_t regions[] = {40, 50, 51, 60};

	world_start(world);
	run_start_checks(world);
	story_run_ms(world, 5000);
	for (uint32_t i = 0; i < 12; i++)
		story_start_endless_writer(world, 1 + i % 3, REGION(regions[i / 3]) + i % 3,
					   US_PER_MS);
	resync_under_writers(world, 30);
}

/* Without the module the node that resyncs would write there four times a second. */
static void tell_endless_writers_at_the_end(struct world *world)
{
	uint64_t put_back;

	world_start(world);
	run_start_checks(world);
	story_run_ms(world, 5000);
	for (uint32_t node = 1; node <= 3; node++)
		story_start_endless_writer(world, node, REGION(63) + node - 1, US_PER_MS);
	/* Until the tables have changed, and that region is copied. */
	story_run_ms(world, 8000);
	put_back = world->counts.of[COUNT_PUT_BACK];
	story_run_ms(world, 2000);
	story_expect(world, !check_all_resynced(world), "the resync is still under way");
	story_expect(world, world->counts.of[COUNT_PUT_BACK] == put_back,
		     "no write waits for its turn to ask");
	story_limit_resync(world, 0);
	resync_under_writers(world, 60);
}

/*
 * Endless writes that overlap, so that the kernels hardly ever clear their marks. On such slow legs a copy may take
 * longer than a write waits for it: then it is made again.
 */
static void tell_endless_marks(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	story_run_ms(world, 5000);
	for (uint32_t i = 0; i < 4; i++)
		story_start_endless_writer(world, 1 + i % 2, REGION(60) + i, 0);
	story_limit_resync(world, 0);
	resync_under_writers(world, 120);
}

/* --- a log device that does not come back --- */

static void log_device_dies(struct world *world)
{
	struct disk *disk = world->mirrors[0]->log_disk;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		disk->bad[id] = disk->bad_open[id] = true;
}

static void restart_daemons(struct world *world)
{
	for (uint32_t id = 1; id <= 3; id++) {
		node_kill_daemon(world->nodes[id]);
		node_start_daemon(world->nodes[id]);
		story_run_ms(world, 4000);
	}
}

static uint32_t count_waiting(struct story_io *const *writes, uint32_t count)
{
	uint32_t waiting = 0;

	for (uint32_t i = 0; i < count; i++)
		waiting += !writes[i]->is_over;
	return waiting;
}

/* What is held by the daemons and what the kernels copy must not keep the tables from going. */
static void replace_dead_log(struct world *world, void (*meanwhile)(struct world *world))
{
	struct story_io *writes[64];

	log_device_dies(world);
	for (uint32_t i = 0; i < 64; i++)
		writes[i] = story_start_write(world, 1 + i % 3, REGION(i));
	story_run_ms(world, 3000);
	/* Not one to a region that the device has marked: copied, and not flushed yet. */
	story_expect(world, count_waiting(writes, 64) > 0, "a write waits for the log device");
	if (meanwhile)
		meanwhile(world);
	mirror_replace_log(world->mirrors[0]);
	story_reload_in_step(world);
	for (uint32_t i = 0; i < 64; i++)
		story_wait(writes[i], 20000);
	story_settle(world);
	check_legs_equal(world);
}

static void tell_dead_log_is_replaced(struct world *world)
{
	story_start(world);
	replace_dead_log(world, NULL);
}

static void tell_dead_log_is_replaced_by_other_daemons(struct world *world)
{
	story_start(world);
	replace_dead_log(world, restart_daemons);
}

static void tell_dead_log_is_replaced_in_recovery(struct world *world)
{
	struct mirror *mirror = world->mirrors[0];

	story_start(world);
	mirror->sync_now = LOG_SYNC_FORCE;
	story_reload_in_step(world);
	mirror->sync_now = LOG_SYNC_DEFAULT;
	story_run_ms(world, random_between(&world->random_fault, 200, 600));
	replace_dead_log(world, NULL);
}

/*
 * The suspend has the device's lock, so clogd cannot load the table without the log device. It waits for a copy, which the
 * kernel cannot report while it waits for a mark.
 */
static void tell_log_dies_under_a_suspend(struct world *world)
{
	struct story_io *write;
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	admin_cycle(world->nodes[copier], 0, true);
	story_run_ms(world, 100);
	story_break_log(world);
	write = story_start_write(world, copier, REGION(20));
	story_wait(write, 60000);
	story_expect_read_back(write, 3 - copier, 30000);
	run_converge(world);
}

/* --- quorum --- */

/* The minority is cut off while all write: it freezes, comes back, and nobody has lost a write. */
static void tell_partition(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 3 && !world->failed; i++) {
		bus_partition(&world->bus, NODE_BIT(1 + i));
		story_run_ms(world, 8000);
		bus_heal(&world->bus);
		story_run_ms(world, 15000);
	}
	story_settle(world);
	check_legs_equal(world);
}

/* One of two nodes has the quorum device's votes, and dies between the legs of a write. Then the other one gets them. */
static void tell_votes_move(struct world *world)
{
	story_start(world);
	bus_partition(&world->bus, NODE_BIT(2));
	story_run_ms(world, 12000);
	story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, legs_differ(story_legs(world), 5));
	node_power_off(world->nodes[1]);
	story_run_ms(world, 20000);
	run_converge(world);
}

/* --- comparisons of the legs --- */

static bool compare(struct world *world, uint32_t id, uint64_t differing)
{
	const struct comparison comparison = {.said_s = 1 + world->clock.now_us / US_PER_S,
					      .regions = 64,
					      .differing = differing};
	struct daemon *daemon = world->nodes[id]->daemon;

	return daemon && engine_compared(daemon->engine, daemon_now_ms(daemon),
					 world->mirrors[0]->uuid, &comparison) == 0;
}

static void take_differing(void *context, const struct engine_log_status *log)
{
	*(uint64_t *)context = log->comparison ? log->comparison->differing : 0;
}

/* Nodes make them while others die, are cut off or have no daemon: in the end all know what the last one has found. */
static void tell_comparisons(struct world *world)
{
	uint64_t latest = 0;

	story_start(world);
	for (uint32_t i = 1; i <= 12 && !world->failed; i++) {
		struct node *node = world->nodes[1 + random_below(&world->random_fault, 3)];
		uint64_t fault = random_below(&world->random_fault, 3);

		if (fault == 0)
			node_kill_daemon(node);
		else if (fault == 1)
			node_power_off(node);
		else
			bus_partition(&world->bus, NODE_BIT(node->id));
		story_run_ms(world, random_below(&world->random_fault, 2000));
		if (compare(world, 1 + (uint32_t)random_below(&world->random_fault, 3), i))
			latest = i;
		story_run_ms(world, random_below(&world->random_fault, 2000));
		if (fault == 0)
			node_start_daemon(node);
		else if (fault == 1)
			node_power_on(node);
		else
			bus_heal(&world->bus);
		story_run_ms(world, random_between(&world->random_fault, 1000, 9000));
	}
	story_run_ms(world, 20000);
	for (uint32_t id = 1; id <= 3 && !world->failed; id++) {
		uint64_t known = 0;

		engine_status_logs(world->nodes[id]->daemon->engine, &known, take_differing);
		story_expect(world, known == latest,
			     "a node does not know what the last comparison has found");
	}
	story_settle(world);
}

/* --- legs --- */

static bool all_use_legs(struct world *world, uint8_t count)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct mapped_device *device = story_device(world, id);
		const struct legs_layout *layout =
			device && device->live ? device->live->layout : NULL;

		if (!device || !device->live || device->suspended ||
		    (layout ? layout->count : story_legs(world)->count) != count)
			return false;
	}
	return true;
}

static void set_leg_offline(struct world *world, uint32_t id, unsigned int place, bool offline)
{
	story_set_leg_offline(world, id, place, offline);
	story_run_ms(world, 20000);
}

/* What is written stays in the caches of the legs until somebody flushes them. */
static void tell_volatile_caches(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 8; i++)
		story_write(world, 1, REGION(5 * i));
	story_run_ms(world, 10000);
	story_power_off_all(world);
	run_converge(world);
}

/* A flush fails just when the kernel is given a region to resync that it writes all the time. */
static void tell_flush_fails_during_resync(struct world *world)
{
	const struct mirror_set *set;

	world_start(world);
	run_start_checks(world);
	STORY_AWAIT(world, story_device(world, 1) && !story_device(world, 1)->suspended);
	set = story_device(world, 1)->live;
	story_keep_writing(world, 1, 20);
	story_legs(world)->bad_flush[1][1] = true;
	STORY_AWAIT(world,
		    set->hash.regions[20] && set->hash.regions[20]->state == REGION_RECOVERING);
	story_start_flush(world, 1);
	story_run_ms(world, 5000);
	run_converge(world);
}

/* After a failed flush the kernel writes a busy region to one leg, as soon as it is told that all is in sync. */
static void tell_flush_fails(struct world *world)
{
	const struct mirror_set *set;

	story_start(world);
	set = story_device(world, 1)->live;
	story_start_endless_writer(world, 1, REGION(5), 10 * US_PER_MS);
	story_run_ms(world, 100);
	story_legs(world)->bad_flush[1][1] = true;
	story_start_flush(world, 1);
	STORY_AWAIT(world, set->hash.flush_failure);
	legs_mend(story_legs(world));
	story_run_ms(world, 200);
	story_expect(world,
		     story_legs(world)->content[1][REGION(5)] >=
			     world->mirrors[0]->blocks[REGION(5)].acked,
		     "no write is acknowledged that is on one leg only");
	story_run_ms(world, 3000);
	story_settle(world);
	check_legs_equal(world);
}

/* Node 3's daemon stands still, so its kernel goes on reading the first leg. The others stay suspended until it has changed too. */
static void tell_change_waits_for_all(struct world *world)
{
	story_start(world);
	daemon_pause(world->nodes[3]->daemon, 5 * US_PER_S);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 3000);
	story_expect(world,
		     story_device(world, 1)->suspended && world->counts.of[COUNT_ERRORS] == 0,
		     "no node resumes with the next legs");
	story_run_ms(world, 5000);
	story_expect(world, all_use_legs(world, 1), "the leg is out of use on all nodes");
}

/* After a node's death all legs are complete, and must stay so: a copy must not put old data over the others' writes. */
static void tell_writes_in_resync_after_death(struct world *world)
{
	story_start(world);
	for (uint32_t i = 0; i < 16; i++)
		story_start_endless_writer(world, 3, REGION(2 * i), 100 * US_PER_MS);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[3]);
	for (uint32_t i = 0; i < 32; i++)
		story_start_endless_writer(world, 1 + i % 2, REGION(i / 2 * 2) + 1 + i % 2,
					   200 * US_PER_MS);
	story_run_ms(world, 12000);
	node_power_on(world->nodes[3]);
	story_settle(world);
	check_legs_equal(world);
}

/* Each kernel has been told to ask about no region but the last. */
static bool all_let_writes_pass(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel_log *log = story_device(world, id)->live->log;

		if (log->in_sync_hint < log->region_count - 1)
			return false;
	}
	return true;
}

/* The kernel copies to the second leg too, which is complete and must stay so. Writes do not wait for the whole resync. */
static void tell_writes_in_resync_of_third_leg(struct world *world)
{
	const uint64_t *counts = world->counts.of;
	uint64_t put_back, copies;

	story_start(world);
	set_leg_offline(world, 1, 2, true);
	for (uint32_t i = 0; i < 32; i++)
		story_start_endless_writer(world, 1 + i % 3, REGION(i / 2 * 2) + 1 + i % 2,
					   200 * US_PER_MS);
	story_set_leg_offline(world, 1, 2, false);
	STORY_AWAIT(world, all_use_legs(world, 3));
	story_run_ms(world, 1000);
	/* Two nodes that began to copy before they wrote let no writes pass until one of these copies has ended, however long that takes. */
	copies = story_count_copies(world);
	STORY_AWAIT(world, all_let_writes_pass(world));
	story_expect(world, story_count_copies(world) - copies <= world->settings.node_count,
		     "writes wait only for the copies that were under way");
	put_back = counts[COUNT_PUT_BACK];
	story_expect(world, !check_all_resynced(world), "the third leg is being resynced");
	STORY_AWAIT(world, check_all_resynced(world));
	story_expect(world, counts[COUNT_PUT_BACK] == put_back, "no write is put back meanwhile");
	story_settle(world);
	check_legs_equal(world);
}

/* The daemon that decides is restarted while the first leg is resynced, so it has not heard what the other nodes see. */
static void tell_first_leg_returns_to_its_place(struct world *world)
{
	story_start(world);
	set_leg_offline(world, 1, 0, true);
	for (uint32_t i = 0; i < 32; i++)
		story_write(world, 1, REGION(2 * i));
	story_limit_resync(world, 256 * 1024);
	story_set_leg_offline(world, 1, 0, false);
	story_run_ms(world, 10000);
	node_kill_daemon(world->nodes[1]);
	story_run_ms(world, 500);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 20000);
	story_limit_resync(world, 0);
	run_converge(world);
}

/* For maintenance: neither new daemons nor a loss of power at all nodes bring it back. */
static void tell_leg_is_taken_out(struct world *world)
{
	story_start(world);
	set_leg_offline(world, 2, 1, true);
	story_expect(world, all_use_legs(world, 1), "the leg is out of use on all nodes");
	restart_daemons(world);
	for (uint32_t id = 1; id <= 3; id++)
		node_power_off(world->nodes[id]);
	story_run_ms(world, 1000);
	world_start(world);
	story_run_ms(world, 90000);
	story_expect(world, all_use_legs(world, 1), "the leg stays out of use");
	set_leg_offline(world, 1, 1, false);
	story_expect(world, all_use_legs(world, 2), "the leg is in use again");
	story_settle(world);
	check_legs_equal(world);
}

/* A kernel keeps marks while a leg is out of use, too. What it writes below them is copied to that leg when it is back. */
static void tell_kept_marks_without_a_leg(struct world *world)
{
	struct kernel *kernel;
	uint32_t asked;

	story_start(world);
	kernel = world->nodes[1]->kernel;
	set_leg_offline(world, 2, 1, true);
	story_expect(world, all_use_legs(world, 1), "the leg is out of use on all nodes");
	story_write(world, 1, REGION(5));
	story_write(world, 1, REGION(5));
	asked = kernel->ulog_seq;
	story_write(world, 1, REGION(5) + 1);
	story_expect(world, kernel->ulog_seq == asked, "a further write asks nothing");
	set_leg_offline(world, 2, 1, false);
	story_expect(world, all_use_legs(world, 2), "the leg is in use again");
	story_settle(world);
	check_legs_equal(world);
}

/*
 * A disk has changed data: the legs differ, and the first one, which all read, is wrong. It goes; the region is said to be
 * out of sync; it comes back, and gets what the other leg has (clogctl verify --copy-from).
 */
static void tell_first_leg_is_wrong(struct world *world)
{
	struct mirror *mirror = world->mirrors[0];
	uint32_t first = legs_device(&mirror->legs, 0, mirror->legs.devices_id);
	uint32_t block = REGION(20) + 1;

	story_start(world);
	story_write(world, 2, block);
	story_settle(world);
	world->planted.mirror = mirror;
	world->planted.region = 20;
	mirror->legs.content[first][block] = ~0U;
	set_leg_offline(world, 1, 0, true);
	story_expect(world, all_use_legs(world, 1), "the first leg is out of use on all nodes");
	daemon_push_resync(world->nodes[3]->daemon, mirror->uuid, 20);
	story_run_ms(world, 100);
	set_leg_offline(world, 2, 0, false);
	story_expect(world, all_use_legs(world, 2), "the leg is in use again");
	story_settle(world);
	check_legs_equal(world);
	story_expect(world, mirror->legs.content[first][block] == mirror->blocks[block].acked,
		     "the first leg has what was written");
}

/* The log is in memory, and its device works again. All nodes lose power just as they begin to change back to it. */
static void tell_blackout_while_log_returns(struct world *world)
{
	const struct mapped_device *device;

	story_start(world);
	device = story_device(world, 1);
	log_device_dies(world);
	story_wait(story_start_write(world, 1, REGION(9)), 20000);
	for (uint32_t i = 0; i < 16; i++)
		story_start_endless_writer(world, 3, REGION(20 + i), 0);
	faults_mend_disks(world);
	STORY_AWAIT(world, device->loaded && !mirror_set_has_log_in_memory(device->loaded));
	story_power_off_all(world);
	run_converge(world);
}

/* --- slots --- */

/* A new daemon leaves its slot alone for some time, because a write of the one before may still land there. */
static void start_with_slots(struct world *world)
{
	world->load_stopped = true;
	story_start(world);
	story_run_ms(world, 20000);
	world->load_stopped = false;
}

/* Stops at a moment when legs differ in a region that only a slot names. Returns the node that writes it. */
static uint32_t write_with_slot(struct world *world)
{
	uint32_t node;

	start_with_slots(world);
	node = story_log_writer(world) % 3 + 1;

	for (uint32_t i = 1; i < 64 && !world->failed; i++) {
		uint32_t region = 7 * i % 64;
		uint64_t messages = world->bus.next_entry;
		const struct story_io *io = story_start_write(world, node, REGION(region));

		STORY_AWAIT(world, io->is_over || legs_differ(story_legs(world), region));
		if (!io->is_over && world->bus.next_entry == messages &&
		    disk_has_in_slot(world->mirrors[0]->log_disk, region))
			return node;
		STORY_AWAIT(world, io->is_over);
	}
	check_fail(world, "no write is marked in the slot only");
	return node;
}

static void tell_node_dies_with_its_slot(struct world *world)
{
	node_power_off(world->nodes[write_with_slot(world)]);
	story_run_ms(world, 15000);
	run_converge(world);
}

static void tell_blackout_with_slots(struct world *world)
{
	(void)write_with_slot(world);
	story_power_off_all(world);
	run_converge(world);
}

static void tell_legs_are_compared_beside_a_slot(struct world *world)
{
	struct node *other = world->nodes[write_with_slot(world) % 3 + 1];
	uint32_t region = 0;

	while (region < 63 && !legs_differ(story_legs(world), region))
		region++;
	story_expect(world, verifier_sees_difference(other, region),
		     "the region is clean to another node");
	story_run_ms(world, 5000);
}

/* Slots end when a region goes out of sync. The header must name them until the bitmap has the marks that were only there. */
static void tell_slots_end_under_writes(struct world *world)
{
	start_with_slots(world);
	for (uint32_t round = 0; round < 8 && !world->failed; round++) {
		uint64_t in_slot = world->counts.of[COUNT_IN_SLOT];

		for (uint32_t i = 0; i < 4; i++)
			story_write(world, 2, REGION(4 * round + i));
		for (uint32_t i = 0; i < 4; i++)
			story_start_write(world, 2, REGION(32 + 4 * round + i));
		story_run_ms(world, 3);
		daemon_push_resync(world->nodes[3]->daemon, world->mirrors[0]->uuid, 4 * round);
		story_run_ms(world, 15000);
		story_expect(world, world->counts.of[COUNT_IN_SLOT] > in_slot, "a slot is used");
	}
	story_settle(world);
	check_legs_equal(world);
}

static void tell_slots_come_and_go(struct world *world)
{
	start_with_slots(world);
	for (uint32_t i = 0; i < 6 && !world->failed; i++) {
		story_run_ms(world, 1500);
		node_kill_daemon(world->nodes[3]);
		story_run_ms(world, 100);
		node_start_daemon(world->nodes[3]);
	}
	story_run_ms(world, 20000);
	story_expect(world, world->counts.of[COUNT_IN_SLOT] > 0, "slots are used");
	story_settle(world);
	check_legs_equal(world);
}

static void replaces_legs_alone(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->replaces_legs = true;
	settings->mirrors[0].handle_errors = true;
}

static void without_anchor(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->lacks_anchor = true;
}

static void with_deaf_anchor(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->anchor_is_deaf = true;
}

static void replaces_legs(struct settings *settings)
{
	settings->clients_per_node = 2;
	settings->think_us = 50000;
	settings->replaces_legs = true;
	settings->mirrors[0].handle_errors = true;
}

static void no_clients(struct settings *settings)
{
	settings->clients_per_node = 0;
}

static void slow_copies(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->copy_pause_us = 200 * US_PER_MS;
}

static void slow_copies_to_three_legs(struct settings *settings)
{
	slow_copies(settings);
	settings->mirrors[0].leg_count = 3;
}

static void limited_and_slow_legs(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->resync_limit = 256 * 1024;
	settings->leg_delay_us = 100 * US_PER_MS;
}

static void limited(struct settings *settings)
{
	no_clients(settings);
	settings->resync_limit = 64 * 1024;
}

static void slow_legs(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->leg_delay_us = 20000;
}

static void recommended_with_block_on_error(struct settings *settings)
{
	story_recommended(settings);
	settings->mirrors[0].block_on_error = true;
}

static void block_on_error(struct settings *settings)
{
	slow_legs(settings);
	settings->mirrors[0].block_on_error = true;
}

static void busy(struct settings *settings)
{
	settings->clients_per_node = 3;
	settings->think_us = 20000;
}

static void keeps_marks(struct settings *settings)
{
	no_clients(settings);
	settings->keeps_marks = true;
}

static void replaces_legs_and_keeps_marks(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->keeps_marks = true;
}

static void limited_and_keeps_marks(struct settings *settings)
{
	replaces_legs_and_keeps_marks(settings);
	settings->resync_limit = 64 * 1024;
}

static void busy_and_keeps_marks(struct settings *settings)
{
	busy(settings);
	settings->keeps_marks = true;
	settings->think_us = 10 * US_PER_MS;
}

static void busy_with_fencing(struct settings *settings)
{
	busy(settings);
	settings->fencing = true;
}

static void keeps_marks_with_fencing(struct settings *settings)
{
	busy_and_keeps_marks(settings);
	settings->fencing = true;
}

static void replaces_slow_legs(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->leg_delay_us = 100 * US_PER_MS;
}

static void slots(struct settings *settings)
{
	no_clients(settings);
	settings->slot_after_writes = 1;
}

static void slots_and_slow_legs(struct settings *settings)
{
	slots(settings);
	settings->leg_delay_us = 20 * US_PER_MS;
}

static void busy_with_slots(struct settings *settings)
{
	settings->slot_after_writes = 1;
	settings->window_regions = 4;
	settings->clients_per_node = 2;
	settings->think_us = 60 * US_PER_MS;
	settings->leg_delay_us = 20 * US_PER_MS;
	settings->bus_order_us = 3 * US_PER_MS;
}

static void absent_member(struct settings *settings)
{
	no_clients(settings);
	settings->absent_member = true;
}

static void small_pieces(struct settings *settings)
{
	slow_legs(settings);
	settings->mirrors[0].region_count = REGIONS_MAX;
	settings->window_regions = REGIONS_MAX;
	settings->state_piece_bytes = 32;
}

static void very_slow_copies(struct settings *settings)
{
	replaces_legs_alone(settings);
	settings->mirrors[0].region_count = 32;
	settings->copy_pause_us = 5 * US_PER_S;
}

static void busy_and_slow_copies(struct settings *settings)
{
	replaces_legs(settings);
	settings->mirrors[0].region_count = 32;
	settings->pattern = LOAD_SEQUENTIAL;
	settings->resync_limit = 1024 * 1024;
	settings->leg_delay_us = 50 * US_PER_MS;
	settings->copy_pause_us = 200 * US_PER_MS;
}

static void quorum_device(struct settings *settings)
{
	slow_legs(settings);
	settings->quorum_device = true;
}

static void volatile_legs(struct settings *settings)
{
	no_clients(settings);
	settings->volatile_legs = true;
}

static void late_daemons(struct settings *settings)
{
	slow_legs(settings);
	settings->late_join_us = 60 * US_PER_S;
}

static void keeps_marks_alone_with_fencing(struct settings *settings)
{
	keeps_marks(settings);
	settings->fencing = true;
}

static void only_kernels_keep_marks(struct settings *settings)
{
	keeps_marks(settings);
	settings->window_regions = 0;
}

const struct story stories[] = {
	{"stale_snapshot", "an old snapshot is not taken", 3, LOG_TYPE_DISK, tell_stale_snapshot,
	 no_clients},
	{"lost_write", "a node is told 1 by IN_SYNC until it has resumed", 3, LOG_TYPE_DISK,
	 tell_lost_write, no_clients},
	{"lost_write_core", "the same without a log device", 2, LOG_TYPE_CORE, tell_lost_write,
	 no_clients},
	{"node_dies_writing", "what a dead node had marked is copied", 3, LOG_TYPE_DISK,
	 tell_node_dies_writing, slow_legs},
	{"node_dies_writing_core", "the same without a log device", 3, LOG_TYPE_CORE,
	 tell_node_dies_writing, slow_legs},
	{"marks_die_with_their_writer", "what only a dead writer had marked is on the log device",
	 3, LOG_TYPE_DISK, tell_marks_die_with_their_writer, slow_legs},
	{"late_joiner", "a node joins a mirror in use", 3, LOG_TYPE_DISK, tell_late_joiner,
	 no_clients},
	{"blackout", "all nodes lose power", 3, LOG_TYPE_DISK, tell_blackout, slow_legs},
	{"blackout_with_many_marks", "the same with a state that needs several messages", 2,
	 LOG_TYPE_DISK, tell_blackout_with_many_marks, small_pieces},
	{"node_returns_without_daemon", "a node that has rebooted is not waited for", 3,
	 LOG_TYPE_DISK, tell_node_returns_without_daemon, late_daemons},
	{"member_without_a_node", "a member whose node is not there is not waited for", 3,
	 LOG_TYPE_DISK, tell_member_without_a_node, absent_member},
	{"kernel_outlives_all_daemons", "new daemons expect marks that they do not know", 3,
	 LOG_TYPE_DISK, tell_kernel_outlives_all_daemons, slow_legs},
	{"resume_is_dropped", "a daemon starts anew after its kernel had to drop a request", 2,
	 LOG_TYPE_DISK, tell_resume_is_dropped, no_clients},
	{"daemon_restarts", "daemons die under load", 3, LOG_TYPE_DISK, tell_daemon_restarts, busy},
	{"daemon_restarts_core", "the same without a log device", 3, LOG_TYPE_CORE,
	 tell_daemon_restarts, busy},
	{"write_finds_new_daemon", "a request is repeated after the kernel has reconnected", 3,
	 LOG_TYPE_DISK, tell_write_finds_new_daemon, no_clients},
	{"all_daemons_die", "and all of them at once", 3, LOG_TYPE_DISK, tell_all_daemons_die,
	 busy},
	{"daemon_ends_in_reconnect", "the standby process answers the kernel's RESUME", 2,
	 LOG_TYPE_DISK, tell_daemon_ends_in_reconnect, no_clients},
	{"daemon_ends_in_reconnect_core",
	 "the same without a log device, and with legs that clogd replaces", 2, LOG_TYPE_CORE,
	 tell_daemon_ends_in_reconnect, replaces_legs_alone},
	{"standby_dies_in_reconnect", "the next daemon reloads the table and resyncs everything", 2,
	 LOG_TYPE_DISK, tell_standby_dies_in_reconnect, with_deaf_anchor},
	STORY_WITH(write_waits_for_next_daemon, "daemon and standby are killed, then the node", 3,
		   LOG_TYPE_DISK, replaces_legs_alone),
	STORY_WITH(next_daemon_completes_write, "daemon and standby are killed again and again", 3,
		   LOG_TYPE_DISK, replaces_legs_alone),
	STORY_WITH(table_waits_for_anchor, "so killing clogd and its standby loses no write", 3,
		   LOG_TYPE_DISK, without_anchor),
	{"first_leg_fails_after_reconnect", "no write goes only to a leg that is being dropped", 3,
	 LOG_TYPE_DISK, tell_first_leg_fails_after_reconnect, with_deaf_anchor},
	STORY_WITH(read_error_precedes_full_resync, "no node copies from a leg that lacks a write",
		   3, LOG_TYPE_DISK, with_deaf_anchor),
	STORY_WITH(interrupted_table_is_resumed,
		   "nothing counts as in sync while a table may write to one leg", 3, LOG_TYPE_DISK,
		   with_deaf_anchor),
	STORY_WITH(one_change_follows_reconnect, "only the first new table asks for a full resync",
		   3, LOG_TYPE_DISK, with_deaf_anchor),
	{"grow", "a larger table under load", 3, LOG_TYPE_DISK, tell_grow, busy},
	{"next_segment", "other extents under a core log are resynced completely", 2, LOG_TYPE_CORE,
	 tell_next_segment, no_clients},
	{"second_mirror", "a second mirror with a UUID in use is refused", 2, LOG_TYPE_DISK,
	 tell_second_mirror, no_clients},
	{"load_beside_resync", "a copy does not count if others write its region", 3, LOG_TYPE_DISK,
	 tell_load_beside_resync, busy_and_slow_copies},
	{"write_during_first_copy", "the same for a single write", 3, LOG_TYPE_DISK,
	 tell_write_during_first_copy, very_slow_copies},
	{"suspend_in_recovery", "suspends while all is copied", 3, LOG_TYPE_DISK,
	 tell_suspend_in_recovery, busy},
	{"writes_in_recovery", "writes while all is copied", 3, LOG_TYPE_CORE,
	 tell_writes_in_recovery, no_clients},
	{"limited_recovery", "writes do not wait for a limited resync", 3, LOG_TYPE_DISK,
	 tell_limited_recovery, limited},
	{"endless_writers", "a resync ends while nodes write to the same regions all the time", 3,
	 LOG_TYPE_DISK, tell_endless_writers, slow_copies},
	{"endless_writers_core", "the same without a log device", 3, LOG_TYPE_CORE,
	 tell_endless_writers, slow_copies},
	{"endless_writers_at_the_end", "with the module, all write the last region and resync", 3,
	 LOG_TYPE_DISK, tell_endless_writers_at_the_end, limited_and_keeps_marks},
	{"endless_marks", "a resync ends while nodes hold the same region marked all the time", 3,
	 LOG_TYPE_DISK, tell_endless_marks, limited_and_slow_legs},
	{"comparisons", "all nodes know what the last comparison has found", 3, LOG_TYPE_DISK,
	 tell_comparisons, no_clients},
	{"dead_log_is_replaced", "a log device that held writes is replaced", 3, LOG_TYPE_DISK,
	 tell_dead_log_is_replaced, block_on_error},
	{"dead_log_is_replaced_by_other_daemons",
	 "the same after all daemons have died, one by one", 3, LOG_TYPE_DISK,
	 tell_dead_log_is_replaced_by_other_daemons, block_on_error},
	{"dead_log_is_replaced_in_recovery", "the same while all is copied", 3, LOG_TYPE_DISK,
	 tell_dead_log_is_replaced_in_recovery, block_on_error},
	STORY_WITH(log_dies_under_a_suspend,
		   "the log moves to memory although a suspend waits for a copy", 3, LOG_TYPE_DISK,
		   recommended_with_block_on_error),
	{"first_leg_is_wrong", "where it differs, it gets the data of another leg", 3,
	 LOG_TYPE_DISK, tell_first_leg_is_wrong, replaces_legs_alone},
	{"leg_is_taken_out", "a leg stays out of use until an administrator returns it", 3,
	 LOG_TYPE_DISK, tell_leg_is_taken_out, replaces_legs},
	{"leg_is_taken_out_core", "the same without a log device", 3, LOG_TYPE_CORE,
	 tell_leg_is_taken_out, replaces_legs},

	{"blackout_while_log_returns", "a log device that was out of use is not believed", 3,
	 LOG_TYPE_DISK, tell_blackout_while_log_returns, replaces_slow_legs},
	{"node_dies_with_its_slot", "what only its slot names is resynced", 3, LOG_TYPE_DISK,
	 tell_node_dies_with_its_slot, slots},
	{"blackout_with_slots", "the same when all nodes lose power", 3, LOG_TYPE_DISK,
	 tell_blackout_with_slots, slots},
	{"legs_are_compared_beside_a_slot", "a write that only a slot names is no difference", 3,
	 LOG_TYPE_DISK, tell_legs_are_compared_beside_a_slot, slots},
	STORY_WITH(slots_end_under_writes, "no mark is lost between slot and bitmap", 3,
		   LOG_TYPE_DISK, slots_and_slow_legs),
	{"slots_come_and_go", "a daemon restarts again and again while the others use their slots",
	 3, LOG_TYPE_DISK, tell_slots_come_and_go, busy_with_slots},
	{"volatile_caches", "a region is clean only after its legs are flushed", 2, LOG_TYPE_DISK,
	 tell_volatile_caches, volatile_legs},
	{"flush_fails_during_resync", "the kernel does not forget a copy", 1, LOG_TYPE_DISK,
	 tell_flush_fails_during_resync, slow_legs},
	{"flush_fails", "a kernel that has failed a flush does not write to one leg", 2,
	 LOG_TYPE_DISK, tell_flush_fails, no_clients},
	{"votes_move", "a second quorum expects that the first has written", 2, LOG_TYPE_DISK,
	 tell_votes_move, quorum_device},
	{"change_waits_for_all", "no node uses other legs before all have given up the old ones", 3,
	 LOG_TYPE_DISK, tell_change_waits_for_all, replaces_legs_alone},
	{"writes_in_resync_after_death", "a write waits for the copy of its region", 3,
	 LOG_TYPE_DISK, tell_writes_in_resync_after_death, slow_copies},
	{"writes_in_resync_of_third_leg", "so it does while two legs of three are complete", 3,
	 LOG_TYPE_DISK, tell_writes_in_resync_of_third_leg, slow_copies_to_three_legs},
	{"first_leg_returns_to_its_place", "the legs get the administrator's order again", 3,
	 LOG_TYPE_DISK, tell_first_leg_returns_to_its_place, replaces_legs_alone},
	{"partition", "a minority comes back", 3, LOG_TYPE_DISK, tell_partition, busy_with_fencing},
	{"kept_marks", "a kernel keeps marks, and no longer than it may", 3, LOG_TYPE_DISK,
	 tell_kept_marks, keeps_marks},
	{"kept_marks_and_suspend", "a suspend ends the kept marks", 2, LOG_TYPE_DISK,
	 tell_kept_marks_and_suspend, keeps_marks},
	{"kept_mark_ends", "the end of a kept mark does not overtake the next mark", 2,
	 LOG_TYPE_DISK, tell_kept_mark_ends, only_kernels_keep_marks},
	{"kept_mark_without_quorum", "writes below a kept mark stop without quorum", 3,
	 LOG_TYPE_DISK, tell_kept_mark_without_quorum, keeps_marks_alone_with_fencing},
	{"kept_marks_without_a_leg", "a kernel keeps marks while one leg is left", 3, LOG_TYPE_DISK,
	 tell_kept_marks_without_a_leg, replaces_legs_and_keeps_marks},
	{"kept_marks_and_daemon_restarts", "daemons die under load, and kernels keep marks", 3,
	 LOG_TYPE_DISK, tell_daemon_restarts, busy_and_keeps_marks},
	{"kept_marks_and_partition", "a minority comes back, and kernels keep marks", 3,
	 LOG_TYPE_DISK, tell_partition, keeps_marks_with_fencing},
};
const size_t story_count = sizeof(stories) / sizeof(stories[0]);

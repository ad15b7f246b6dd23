/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories in which clogd cannot know what another node's kernel does, and waits until it does know. */
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/world.h"

/* --- a partitioned reader --- */

static void partition_reader(struct world *world)
{
	story_start(world);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
}

/* The first leg fails everywhere but on node 3, which goes on reading it. */
static struct story_io *write_without_first_leg(struct world *world)
{
	struct story_io *write;

	story_legs(world)->broken[1][0] = story_legs(world)->broken[2][0] = true;
	write = story_start_write(world, 1, REGION(5));
	story_run_ms(world, 20000);
	story_wait(story_start_read(world, 3, REGION(5)), 1000);
	story_expect(world, !write->is_over, "the write waits");
	return write;
}

static void tell_reader_is_fenced_first(struct world *world)
{
	struct story_io *write;

	partition_reader(world);
	write = write_without_first_leg(world);
	fencer_start(world);
	story_wait(write, 10000);
	run_converge(world);
}

/* That makes the table without the first leg live, which clogd has loaded and left suspended. */
static void resume_before_fencing(struct world *world, bool has_daemon)
{
	struct story_io *write;

	partition_reader(world);
	write = write_without_first_leg(world);
	if (!has_daemon)
		node_kill_daemon(world->nodes[1]);
	story_resume(world, 1);
	story_run_ms(world, 1000);
	if (!has_daemon)
		node_start_daemon(world->nodes[1]);
	story_run_ms(world, 20000);
	story_wait(story_start_read(world, 3, REGION(5)), 1000);
	story_expect(world, !write->is_over, "the write still waits");
	fencer_start(world);
	story_wait(write, 30000);
	run_converge(world);
}

static void tell_resume_waits_for_fencing(struct world *world)
{
	resume_before_fencing(world, true);
}

/* As when a table that was refused is suspended and resumed, to be attached after all. */
static void tell_cycle_waits_for_fencing(struct world *world)
{
	resume_before_fencing(world, true);
}

static void tell_unheard_resume_waits_for_fencing(struct world *world)
{
	resume_before_fencing(world, false);
}

/* Its ATTACH is sent before it notices the partition, and comes back in a ring of its own. To the others it is still suspended. */
static void tell_resume_is_cut_off(struct world *world)
{
	story_start(world);
	story_suspend(world, 3);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(3));
	story_resume(world, 3);
	story_run_ms(world, 40000);
	story_expect(world, story_device(world, 3)->block_io, "node 3 stays suspended");
	bus_heal(&world->bus);
	story_expect_writes(world);
	run_converge(world);
}

static void expect_wait_for_third_daemon(struct world *world)
{
	story_run_ms(world, 60000);
	story_expect(world, story_device(world, 1) && story_device(world, 1)->reads.suspended,
		     "node 1 has started the mirror, and waits");
	node_start_daemon(world->nodes[3]);
	story_expect_writes(world);
	faults_mend_disks(world);
	run_converge(world);
}

/* No daemon is left that knows of node 3's table, and the others come back without the first leg. */
static void tell_reader_has_no_daemon(struct world *world)
{
	story_start(world);
	story_run_ms(world, 5000);
	node_kill_daemon(world->nodes[3]);
	node_power_off(world->nodes[1]);
	node_power_off(world->nodes[2]);
	san_vanish(&world->mirrors[0]->san, NODE_BIT(1) | NODE_BIT(2), 0);
	story_run_ms(world, 8000);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	expect_wait_for_third_daemon(world);
}

static void tell_reader_returns(struct world *world)
{
	struct story_io *write;

	partition_reader(world);
	write = write_without_first_leg(world);
	bus_heal(&world->bus);
	story_wait(write, 30000);
	run_converge(world);
}

/* The others are suspended for their next legs, so node 3 has to read the log device before it can attach again. */
static void tell_reader_returns_slowly(struct world *world)
{
	struct story_io *write;

	partition_reader(world);
	write = write_without_first_leg(world);
	mirror_log(world->mirrors[0], SAN_LOG)->slow_factor = 3000;
	bus_heal(&world->bus);
	story_wait(write, 60000);
	faults_mend_disks(world);
	run_converge(world);
}

/* The state has forgotten the mirror, and the others are about to start it without the first leg. */
static void tell_reader_returns_to_start(struct world *world)
{
	partition_reader(world);
	admin_remove(world->nodes[1], 0, false);
	admin_remove(world->nodes[2], 0, false);
	STORY_AWAIT(world, !story_device(world, 1) && !story_device(world, 2));
	san_vanish(&world->mirrors[0]->san, NODE_BIT(1) | NODE_BIT(2), 0);
	admin_create(world->nodes[1], 0);
	admin_create(world->nodes[2], 0);
	story_run_ms(world, 40000);
	mirror_log(world->mirrors[0], SAN_LOG)->slow_factor = 3000;
	bus_heal(&world->bus);
	story_expect_writes(world);
	faults_mend_disks(world);
	run_converge(world);
}

/* A labelled mirror is read while its mirror target is suspended. */
static void tell_reader_returns_suspended(struct world *world)
{
	struct story_io *write;

	story_start(world);
	story_suspend(world, 3);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	write = write_without_first_leg(world);
	bus_heal(&world->bus);
	story_run_ms(world, 5000);
	story_resume(world, 3);
	story_wait(write, 30000);
	run_converge(world);
}

/* So it is during a reload after an error. Node 3 cannot go on to the next legs, because it cannot save them. */
static void tell_reader_returns_in_reload(struct world *world)
{
	struct story_io *write;

	story_start(world);
	/* Until the reconciler is next to try, and not a plain suspend and resume. */
	story_device(world, 3)->administration.held = true;
	story_legs(world)->broken[3][1] = true;
	story_start_write(world, 3, REGION(2));
	STORY_AWAIT(world, world->counts.of[COUNT_LEG_ERRORS] > 0);
	legs_mend(story_legs(world));
	story_run_ms(world, 1500);
	story_device(world, 3)->administration.held = false;
	STORY_AWAIT(world, story_device(world, 3)->suspended);
	daemon_pause(world->nodes[3]->daemon, 5 * US_PER_S);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 8000);
	story_expect(world, story_device(world, 3)->suspended, "its reload waits for quorum");
	write = write_without_first_leg(world);
	world->nodes[3]->is_store_full = true;
	bus_heal(&world->bus);
	story_run_ms(world, 10000);
	world->nodes[3]->is_store_full = false;
	story_wait(write, 30000);
	run_converge(world);
}

static void tell_new_daemon_waits_for_reader(struct world *world)
{
	struct story_io *write;

	partition_reader(world);
	node_kill_daemon(world->nodes[1]);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 10000);
	write = write_without_first_leg(world);
	fencer_start(world);
	story_wait(write, 20000);
	run_converge(world);
}

/* Node 1 loses quorum with node 3, and so founds the state anew when node 2 is back. Then node 2 gets another daemon. */
static void tell_reader_is_lost_without_quorum(struct world *world)
{
	struct story_io *write;

	story_start(world);
	bus_partition(&world->bus, NODE_BIT(2));
	story_run_ms(world, 5000);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	bus_heal(&world->bus);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 10000);
	node_kill_daemon(world->nodes[2]);
	node_start_daemon(world->nodes[2]);
	story_run_ms(world, 10000);
	write = write_without_first_leg(world);
	fencer_start(world);
	story_wait(write, 20000);
	run_converge(world);
}

/* The others reboot without the first leg. No daemon has seen node 3 leave: they only know that it ran clogd. */
static void tell_reader_outlives_the_others(struct world *world)
{
	struct story_io *write;

	partition_reader(world);
	node_power_off(world->nodes[1]);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 5000);
	san_vanish(&world->mirrors[0]->san, NODE_BIT(1) | NODE_BIT(2), 0);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	STORY_AWAIT(world, story_device(world, 1) && story_device(world, 1)->live);
	write = write_without_first_leg(world);
	fencer_start(world);
	story_wait(write, 20000);
	run_converge(world);
}

/* Node 1 is the only user, and is suspended when its daemon ends. So the state has forgotten the mirror when node 2 starts it. */
static void tell_last_user_loses_daemon(struct world *world)
{
	struct story_io *write;

	story_start(world);
	/* Until the end of the first resync is noted, no node may start without the first leg. */
	STORY_AWAIT(world, store_heard_entry(world->nodes[2], 0).epoch &&
				   !store_heard_entry(world->nodes[2], 0).only_first_leg_valid);
	admin_remove(world->nodes[2], 0, false);
	admin_remove(world->nodes[3], 0, false);
	STORY_AWAIT(world, !story_device(world, 2) && !story_device(world, 3));
	story_suspend(world, 1);
	node_kill_daemon(world->nodes[1]);
	story_run_ms(world, 1000);
	story_resume(world, 1);
	san_vanish(&world->mirrors[0]->san, NODE_BIT(2), 0);
	admin_create(world->nodes[2], 0);
	STORY_AWAIT(world, story_device(world, 2) && story_device(world, 2)->live);
	write = story_start_write(world, 2, REGION(5));
	story_run_ms(world, 10000);
	story_expect(world, !write->is_over, "the write waits");
	node_start_daemon(world->nodes[1]);
	story_wait(write, 30000);
	run_converge(world);
}

/* --- a copy whose end nobody reports --- */

static struct story_io *write_under_copy(struct world *world, uint32_t writer)
{
	struct story_io *write = story_start_write(world, writer, REGION(5));

	for (uint32_t i = 1; i < BLOCKS_PER_REGION; i++)
		story_start_write(world, writer, REGION(5) + i);
	story_run_ms(world, 20000);
	story_expect(world, !write->is_over, "the write waits");
	story_expect_wait_reason(world, writer, "may still be resyncing");
	return write;
}

static void tell_copier_loses_daemon(struct world *world)
{
	struct story_io *write;
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	node_kill_daemon(world->nodes[copier]);
	write = write_under_copy(world, 3 - copier);
	story_run_ms(world, 60000);
	node_start_daemon(world->nodes[copier]);
	story_wait(write, 60000);
	run_converge(world);
}

/* The copying node is partitioned, and back before it is fenced. Its slow copy is still under way. */
static void tell_copier_returns(struct world *world)
{
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	node_power_on(world->nodes[3]);
	bus_partition(&world->bus, NODE_BIT(copier));
	story_run_ms(world, 5000);
	bus_heal(&world->bus);
	story_run_ms(world, 3000);
	for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++)
		story_start_write(world, 3 - copier, REGION(5) + i);
	STORY_AWAIT(world, !story_is_copying(world, copier, 5));
	run_converge(world);
}

/* When both survivors are suspended at once, the state comes from the log device again, and all marks count as out of sync. */
static void tell_lost_writer_is_no_copier(struct world *world)
{
	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 5000);
	story_suspend(world, 1);
	story_suspend(world, 2);
	story_resume(world, 1);
	story_resume(world, 2);
	story_run_ms(world, 5000);
	story_write(world, 1, REGION(5));
	story_write(world, 2, REGION(5) + 1);
	fencer_start(world);
	run_converge(world);
}

/* Node 3 returns without its proof that it has saved every change, so only the first leg is trusted from then on. */
static void tell_second_leg_is_distrusted_in_copy(struct world *world)
{
	struct story_io *write;
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	world->nodes[3]->store.witness.size = 1;
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, store_heard_entry(world->nodes[3 - copier], 0).only_first_leg_valid);
	write = story_start_write(world, 3 - copier, REGION(5));
	STORY_AWAIT(world, write->is_over || !story_is_copying(world, copier, 5));
	story_expect(world, !write->is_over, "the write waits for the copy");
	run_converge(world);
}

/* The first leg is to leave, and the writer still has its former table. */
static void tell_legs_change_in_copy(struct world *world)
{
	struct story_io *write;
	uint32_t writer;

	story_start_fenced(world);
	writer = 3 - story_begin_slow_copy(world, 5);
	story_device(world, writer)->administration.held = true;
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 500);
	write = story_start_write(world, writer, REGION(5));
	story_run_ms(world, 3000);
	story_device(world, writer)->administration.held = false;
	story_wait(write, 60000);
	story_run_ms(world, 30000);
	story_expect_read_back(write, writer, 5000);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* No daemon remembers which node copies what. */
static void tell_all_daemons_end_in_copy(struct world *world)
{
	struct story_io *write;
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	node_power_on(world->nodes[3]);
	story_run_ms(world, 1000);
	for (uint32_t id = 1; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	node_start_daemon(world->nodes[3 - copier]);
	node_start_daemon(world->nodes[3]);
	write = write_under_copy(world, 3 - copier);
	node_start_daemon(world->nodes[copier]);
	story_wait(write, 60000);
	run_converge(world);
}

/* Each suspend waits for writes, and these for the suspends of the other nodes. */
static void tell_all_daemons_end_in_writes(struct world *world)
{
	struct story_io *writes[4];

	story_start(world);
	for (uint32_t id = 1; id <= 3; id++)
		story_write(world, id, REGION(id));
	story_run_ms(world, 100);
	for (uint32_t id = 1; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	for (uint32_t id = 1; id <= 3; id++)
		node_start_daemon(world->nodes[id]);
	story_run_ms(world, 100);
	for (uint32_t id = 1; id <= 3; id++)
		writes[id] = story_start_write(world, id, REGION(id));
	for (uint32_t id = 1; id <= 3; id++)
		story_wait(writes[id], 8000);
	run_converge(world);
}

static void tell_copier_is_partitioned(struct world *world)
{
	struct story_io *write;
	uint32_t copier;

	story_start(world);
	copier = story_begin_slow_copy(world, 5);
	node_power_on(world->nodes[3]);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(copier));
	story_run_ms(world, 5000);
	write = write_under_copy(world, 3 - copier);
	fencer_start(world);
	story_wait(write, 20000);
	run_converge(world);
}

/* Node 3 is fenced, and boots while the other daemons are down. */
static void boot_unseen(struct world *world, bool is_reinstalled)
{
	node_power_off(world->nodes[3]);
	STORY_AWAIT(world,
		    store_fencings(world->nodes[1]).count && store_fencings(world->nodes[2]).count);
	story_run_ms(world, 5000);
	for (uint32_t id = 1; id <= 2; id++) {
		admin_remove(world->nodes[id], 0, false);
		STORY_AWAIT(world, !story_device(world, id));
		node_kill_daemon(world->nodes[id]);
	}
	if (is_reinstalled)
		store_lose(world->nodes[3]);
	node_power_on(world->nodes[3]);
}

/* It starts the mirror, and writes on from then on. */
static void start_unseen(struct world *world, bool is_reinstalled)
{
	story_start_fenced(world);
	boot_unseen(world, is_reinstalled);
	story_expect_write(world, 3);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
}

/* Its daemon ends, and the others have no record of node 3 at all. */
static void forget_unseen(struct world *world)
{
	node_kill_daemon(world->nodes[3]);
	story_run_ms(world, 1000);
	for (uint32_t id = 1; id <= 2; id++)
		store_forget_fencings(world->nodes[id]);
}

static void start_others(struct world *world)
{
	for (uint32_t id = 1; id <= 2; id++) {
		node_start_daemon(world->nodes[id]);
		admin_create(world->nodes[id], 0);
	}
}

static void start_beside_unseen(struct world *world)
{
	start_others(world);
	story_expect_write(world, 1);
	story_run_ms(world, 20000);
	story_expect(world, !check_all_resynced(world), "its regions are not resynced yet");
}

static void tell_fenced_node_starts_unseen(struct world *world)
{
	start_unseen(world, false);
	node_kill_daemon(world->nodes[3]);
	start_beside_unseen(world);
	run_converge(world);
}

static void tell_new_node_starts_unseen(struct world *world)
{
	start_unseen(world, true);
	forget_unseen(world);
	start_beside_unseen(world);
	run_converge(world);
}

static void start_others_without_resync(struct world *world)
{
	uint64_t copies = world->counts.of[COUNT_COPIES];

	start_others(world);
	STORY_AWAIT(world, story_device(world, 1) && story_device(world, 1)->live);
	story_run_ms(world, 40000);
	story_expect(world, world->counts.of[COUNT_COPIES] == copies, "nothing is resynced yet");
	run_converge(world);
}

/* Only the log names node 3, and the others cannot read it. */
static void tell_unseen_node_and_unreadable_log(struct world *world)
{
	start_unseen(world, true);
	forget_unseen(world);
	for (uint32_t id = 1; id <= 2; id++)
		world->mirrors[0]->log_disk->bad[id] = true;
	start_others_without_resync(world);
}

static void tell_unseen_node_and_erased_log(struct world *world)
{
	start_unseen(world, true);
	forget_unseen(world);
	disk_erase(world->mirrors[0]->log_disk);
	start_others_without_resync(world);
}

static void start_without_leg_of_unseen(struct world *world, uint32_t disk)
{
	start_unseen(world, true);
	world->load_stopped = true;
	forget_unseen(world);
	san_vanish(&world->mirrors[0]->san, NODE_BIT(1) | NODE_BIT(2), disk);
	start_others(world);
	expect_wait_for_third_daemon(world);
}

static void tell_unseen_node_reads_leg_with_log(struct world *world)
{
	start_without_leg_of_unseen(world, 0);
}

static void tell_unseen_node_reads_other_leg(struct world *world)
{
	start_without_leg_of_unseen(world, 1);
}

/* Node 3 is new, so for all that it knows the others are writing. */
static void tell_new_node_finds_log_in_memory(struct world *world)
{
	uint64_t copies;

	story_start_fenced(world);
	story_break_log(world);
	story_expect_writes(world);
	boot_unseen(world, true);
	copies = world->counts.of[COUNT_COPIES];
	STORY_AWAIT(world, story_is_running(world, 3));
	story_run_ms(world, 20000);
	story_expect(world, world->counts.of[COUNT_COPIES] == copies, "nothing is resynced yet");
	run_converge(world);
}

/* The others know only of its earlier fencing. */
static void tell_unseen_node_is_partitioned(struct world *world)
{
	start_unseen(world, false);
	world->settings.fence_per_mille = 0;
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	start_beside_unseen(world);
	world->settings.fence_per_mille = 1000;
	run_converge(world);
}

/* The log device still names node 3, but from before its fencing. */
static void tell_fenced_node_is_not_unseen(struct world *world)
{
	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
	story_power_off_all(world);
	for (uint32_t id = 1; id <= 2; id++) {
		world->nodes[id]->has_device[0] = false;
		node_power_on(world->nodes[id]);
	}
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[1]->daemon, 3);
	story_run_ms(world, 1000);
	admin_create(world->nodes[1], 0);
	story_expect_write(world, 1);
	STORY_AWAIT(world, check_all_resynced(world));
	fencer_start(world);
	run_converge(world);
}

/* --- a message that only its sender has heard --- */

/* The node is cut off while it has the token, and so hears its own mark. It loses power in its write if that begins. */
static void die_with_mark(struct world *world, uint32_t node, uint32_t block)
{
	const struct bus_node *sender = &world->bus.nodes[node];
	struct story_io *write = story_start_write(world, node, block);

	STORY_AWAIT(world, sender->outbox_count > 0);
	bus_partition(&world->bus, NODE_BIT(node));
	STORY_AWAIT(world,
		    write->is_over || moment_is_torn(world->nodes[node]) || !sender->ring->stalled);
	node_power_off(world->nodes[node]);
	bus_heal(&world->bus);
	story_run_ms(world, 5000);
	node_power_on(world->nodes[node]);
	story_run_ms(world, 20000);
}

/* The region is dirty on the log device anyway, because another node retains a mark there. */
static void cut_off_with_mark(struct world *world, bool is_writer)
{
	story_start_fenced(world);
	for (uint32_t region = 0; region < 8 && !world->failed; region++) {
		uint32_t node =
			is_writer ? story_log_writer(world) : story_log_writer(world) % 3 + 1;

		story_write(world, node % 3 + 1, REGION(2 * region));
		story_run_ms(world, 100);
		die_with_mark(world, node, REGION(2 * region) + 1);
	}
	run_converge(world);
}

static void tell_mark_needs_receipt(struct world *world)
{
	cut_off_with_mark(world, false);
}

static void tell_log_writers_mark_needs_receipt(struct world *world)
{
	cut_off_with_mark(world, true);
}

static void tell_mark_dies_with_its_sender(struct world *world)
{
	story_start(world);
	for (uint32_t region = 0; region < 16 && !world->failed; region++)
		die_with_mark(world, 1, REGION(region));
	run_converge(world);
}

/* Node 1 may hear its own ATTACH before it notices the partition. To the others it is still suspended. */
static void tell_attach_needs_receipt(struct world *world)
{
	const struct bus_node *sender = &world->bus.nodes[1];

	story_start(world);
	for (int round = 0; round < 12 && !world->failed; round++) {
		story_suspend(world, 1);
		story_run_ms(world, 2000);
		story_resume(world, 1);
		STORY_AWAIT(world, sender->outbox_count > 0);
		bus_partition(&world->bus, NODE_BIT(1));
		story_run_ms(world, 20000);
		story_expect(world, story_device(world, 1)->block_io, "node 1 stays suspended");
		bus_heal(&world->bus);
		story_expect_writes(world);
	}
	run_converge(world);
}

/* --- a node that is fenced from the disks, and runs on --- */

/* Node 3 has a write that waits for its mark. The others fence it, and write the same region. */
static void stop_fenced_node(struct world *world, void (*meanwhile)(struct world *world))
{
	struct node *node = world->nodes[3];
	struct story_io *old;

	story_start(world);
	story_write(world, 3, REGION(5)); /* for the lock on that block */
	story_run_ms(world, 15000);
	bus_partition(&world->bus, NODE_BIT(3));
	old = story_start_write(world, 3, REGION(5));
	story_run_ms(world, 5000);
	daemon_push_fenced(world->nodes[1]->daemon, 3);
	story_run_ms(world, 1000);
	story_write(world, 1, REGION(5) + 1);
	if (meanwhile)
		meanwhile(world);
	bus_heal(&world->bus);
	story_run_ms(world, 30000);
	story_expect(world, !old->is_over, "its write never lands");
	story_expect(world, !node->daemon && node->must_reboot, "its daemon has ended");
}

static void reboot_fenced_node(struct world *world)
{
	story_reboot(world, 3);
	story_expect_writes(world);
	run_converge(world);
}

static void let_fenced_node_in(struct world *world, void (*meanwhile)(struct world *world))
{
	stop_fenced_node(world, meanwhile);
	story_write(world, 2, REGION(5) + 2);
	reboot_fenced_node(world);
}

static void tell_fenced_node_returns(struct world *world)
{
	let_fenced_node_in(world, NULL);
}

static void restart_fenced_daemon(struct world *world)
{
	node_kill_daemon(world->nodes[3]);
	node_start_daemon(world->nodes[3]);
}

static void tell_fenced_node_restarts_daemon(struct world *world)
{
	let_fenced_node_in(world, restart_fenced_daemon);
}

/* The lowest node serves the state to those that join. */
static void forget_on_lowest_node(struct world *world)
{
	node_kill_daemon(world->nodes[1]);
	store_forget_fencings(world->nodes[1]);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 5000);
}

static void tell_fenced_node_meets_new_daemon(struct world *world)
{
	let_fenced_node_in(world, forget_on_lowest_node);
}

static void reboot_the_others(struct world *world)
{
	node_power_off(world->nodes[1]);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 5000);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	story_run_ms(world, 20000);
}

static void tell_fenced_node_outlives_the_others(struct world *world)
{
	let_fenced_node_in(world, reboot_the_others);
}

/* Node 3 has quorum some seconds before the other daemons start. They get its state, and so its marks, until it is rebooted. */
static void reboot_into_quorum(struct world *world)
{
	node_power_off(world->nodes[1]);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 5000);
	bus_heal(&world->bus);
	for (uint32_t id = 1; id <= 2; id++) {
		node_power_on(world->nodes[id]);
		node_kill_daemon(world->nodes[id]);
	}
	story_run_ms(world, 10000);
	node_start_daemon(world->nodes[1]);
	node_start_daemon(world->nodes[2]);
}

static void tell_fenced_node_is_first_back(struct world *world)
{
	stop_fenced_node(world, reboot_into_quorum);
	reboot_fenced_node(world);
}

static void restart_and_reboot_into_quorum(struct world *world)
{
	restart_fenced_daemon(world);
	reboot_into_quorum(world);
}

static void tell_fenced_daemon_is_first_back(struct world *world)
{
	stop_fenced_node(world, restart_and_reboot_into_quorum);
	reboot_fenced_node(world);
}

/* Node 1 has no daemon while node 3 comes back from its fencing. Its next one is the first of all, and reminds node 3. */
static void tell_fenced_node_was_rebooted_unseen(struct world *world)
{
	story_start(world);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[1]->daemon, 3);
	story_run_ms(world, 1000);
	node_kill_daemon(world->nodes[1]);
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, story_device(world, 3) && story_device(world, 3)->live);
	story_write(world, 3, REGION(5));
	node_kill_daemon(world->nodes[2]);
	node_kill_daemon(world->nodes[3]);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 5000);
	story_expect(world, store_fencings(world->nodes[1]).count == 1,
		     "node 1 remembers the fencing");
	node_start_daemon(world->nodes[3]);
	node_start_daemon(world->nodes[2]);
	story_run_ms(world, 5000);
	story_expect(world, !world->nodes[3]->must_reboot, "it need not reboot again");
	story_expect(world, store_fencings(world->nodes[1]).count == 0, "the fencing is forgotten");
	run_converge(world);
}

/* Each of two nodes goes on alone after it has fenced the other. Node 2 has had more rings by then. */
static void tell_fenced_node_has_gone_on(struct world *world)
{
	story_start(world);
	world->bus.nodes[2].ring_number += 10;
	node_power_off(world->nodes[1]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[2]->daemon, 1);
	story_expect_write(world, 2);
	node_power_off(world->nodes[2]);
	node_power_on(world->nodes[1]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[1]->daemon, 2);
	story_expect_write(world, 1);
	/* Node 2 has left this region dirty, and its resync needs no second confirmation. */
	story_write(world, 1, REGION(16));
	node_power_on(world->nodes[2]);
	story_run_ms(world, 10000);
	story_expect(world, !world->nodes[1]->must_reboot, "it need not reboot again");
	run_converge(world);
}

/* Node 3 hears of the fencing while it is alone, and has had more rings than the one in which node 1 goes on after its boot. */
static void tell_lone_node_hears_of_fencing(struct world *world)
{
	story_start(world);
	world->bus.nodes[3].ring_number += 10;
	bus_partition(&world->bus, NODE_BIT(3));
	node_power_off(world->nodes[1]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[3]->daemon, 1);
	story_run_ms(world, 1000);
	node_power_on(world->nodes[1]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[2]->daemon, 3);
	story_expect_write(world, 1);
	node_power_off(world->nodes[2]);
	node_kill_daemon(world->nodes[1]);
	node_power_off(world->nodes[3]);
	bus_heal(&world->bus);
	node_power_on(world->nodes[3]);
	story_run_ms(world, 10000);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 10000);
	story_expect(world, !world->nodes[1]->must_reboot, "it need not reboot again");
	fencer_start(world);
	run_converge(world);
}

static bool is_active(const struct world *world, uint32_t node)
{
	return daemon_log_is_active(world->nodes[node]->daemon, world->mirrors[0]->uuid);
}

/* Node 3 has quorum again, and waits for a daemon that could tell it of a fencing. */
static void tell_awaited_daemon_comes(struct world *world)
{
	story_start(world);
	story_write(world, 3, REGION(5));
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	node_kill_daemon(world->nodes[1]);
	node_kill_daemon(world->nodes[2]);
	bus_heal(&world->bus);
	story_run_ms(world, 10000);
	story_expect(world, !is_active(world, 3), "it waits");
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 100);
	story_expect(world, is_active(world, 3), "it continues without waiting for a timer");
	node_start_daemon(world->nodes[2]);
	fencer_start(world);
	run_converge(world);
}

/* Node 3 is fenced and boots. Its daemon has kept what a partitioned node may tell it: that it is still attached. */
static void tell_fenced_node_meets_old_state(struct world *world)
{
	struct node *node = world->nodes[3];

	story_start(world);
	bus_partition(&world->bus, NODE_BIT(3));
	node_power_off(node);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[1]->daemon, 3);
	story_run_ms(world, 1000);
	node_power_on(node);
	node_kill_daemon(node);
	node->kernel->saved.of[SAVED_ATTACHED][0] = (struct saved){
		SAVED_ATTACHED, world->mirrors[0]->uuid,
		.numbers = arena_copy(&world->arena, &(uint32_t){3}, sizeof(uint32_t)), .count = 1};
	node_start_daemon(node);
	story_run_ms(world, 5000);
	bus_heal(&world->bus);
	story_run_ms(world, 10000);
	story_expect(world, !node->must_reboot, "it need not reboot again");
	fencer_start(world);
	run_converge(world);
}

/* --- what a failed log device or an earlier daemon has left --- */

static void tell_log_returns_with_old_slots(struct world *world)
{
	uint64_t copies;

	story_start_fenced(world);
	story_run_ms(world, 10000);
	for (uint32_t region = 0; region < 32; region++)
		story_write(world, 2, REGION(2 * region));
	story_break_log(world);
	story_wait(story_start_write(world, 1, REGION(1)), 20000);
	story_run_ms(world, 20000);
	story_expect(world, check_all_resynced(world), "the failure is dealt with");
	copies = world->counts.of[COUNT_COPIES];
	run_converge(world);
	story_expect(world, world->counts.of[COUNT_COPIES] == copies, "nothing is copied again");
}

/* Its kernel has no reason to contact the next daemon, and clogd does not resume a device that it has not suspended. */
static void tell_mirror_is_suspended_without_daemon(struct world *world)
{
	story_start_fenced(world);
	story_break_leg(world, 1);
	story_expect_writes(world);
	for (uint32_t id = 1; id <= 2; id++)
		node_power_off(world->nodes[id]);
	node_kill_daemon(world->nodes[3]);
	story_suspend(world, 3);
	story_run_ms(world, 10000);
	node_start_daemon(world->nodes[3]);
	for (uint32_t id = 1; id <= 2; id++)
		node_power_on(world->nodes[id]);
	story_run_ms(world, 20000);
	story_expect_write(world, 1);
	story_resume(world, 3);
	run_converge(world);
}

/* --- a node that no daemon here has seen --- */

/* Node 1's first daemon starts after a partition of two nodes. No log device tells it that the mirror is not new. */
static void tell_node_was_never_seen(struct world *world)
{
	world->nodes[1]->has_device[0] = false;
	world_start(world);
	node_kill_daemon(world->nodes[1]);
	run_start_checks(world);
	story_run_ms(world, 15000);
	story_keep_writing(world, 2, 5);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(1));
	story_run_ms(world, 4000);
	node_start_daemon(world->nodes[1]);
	admin_create(world->nodes[1], 0);
	story_run_ms(world, 10000);
	node_power_off(world->nodes[2]);
	fencer_start(world);
	run_converge(world);
}

/* Nobody confirms the fencing to the second daemon. */
static void tell_fencing_outlives_daemon(struct world *world)
{
	story_start(world);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 10000);
	daemon_push_fenced(world->nodes[1]->daemon, 2);
	story_expect_write(world, 1);
	node_kill_daemon(world->nodes[1]);
	node_start_daemon(world->nodes[1]);
	story_write(world, 1, REGION(5));
	fencer_start(world);
	run_converge(world);
}

/* --- nodes that have `fencing = off` --- */

static void restart_with_fencing_off(struct world *world, uint32_t id)
{
	world->nodes[id]->has_fencing_off = true;
	node_kill_daemon(world->nodes[id]);
	node_start_daemon(world->nodes[id]);
	story_run_ms(world, 10000);
}

static void expect_wait_for_reader(struct world *world)
{
	struct story_io *write = write_without_first_leg(world);

	fencer_start(world);
	story_wait(write, 20000);
	run_converge(world);
}

/* Node 1 serves the cluster, and so decides when a lost node is given up. */
static void tell_server_has_fencing_off(struct world *world)
{
	world->nodes[1]->has_fencing_off = true;
	partition_reader(world);
	expect_wait_for_reader(world);
}

/* Node 1 has lost its files, and can learn of node 3's setting only from node 2. */
static void tell_lost_node_alone_has_fencing_on(struct world *world)
{
	world->nodes[2]->has_fencing_off = true;
	partition_reader(world);
	world->nodes[1]->saved.of[SAVED_FENCING_NODES][0] = (struct saved){0};
	restart_with_fencing_off(world, 1);
	expect_wait_for_reader(world);
}

static void tell_fencing_setting_outlives_daemons(struct world *world)
{
	partition_reader(world);
	restart_with_fencing_off(world, 1);
	node_kill_daemon(world->nodes[1]);
	restart_with_fencing_off(world, 2);
	restart_with_fencing_off(world, 1);
	expect_wait_for_reader(world);
}

static void with_prompt_fencing(struct settings *settings)
{
	story_recommended(settings);
	settings->fence_per_mille = 1000;
	settings->mark_ahead_regions = 0;
}

static void without_number(struct settings *settings)
{
	with_prompt_fencing(settings);
	settings->replaces_legs = false;
}

static void with_labels(struct settings *settings)
{
	with_prompt_fencing(settings);
	settings->has_labels = true;
}

static void with_quorum_device(struct settings *settings)
{
	with_labels(settings);
	settings->quorum_device = true;
}

static void with_two_node(struct settings *settings)
{
	with_prompt_fencing(settings);
	settings->two_node = true;
}

#define STORY(name, tells) STORY_WITH(name, tells, 3, LOG_TYPE_DISK, with_prompt_fencing)

const struct story fencing_stories[] = {
	STORY(reader_is_fenced_first, "no leg is given up while a partitioned node can read it"),
	STORY(resume_waits_for_fencing, "nor if an administrator resumes the mirror"),
	STORY(unheard_resume_waits_for_fencing, "or does so while no daemon runs"),
	STORY_WITH(cycle_waits_for_fencing,
		   "nor if clogd resumes a labelled one for another reason", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY(resume_is_cut_off, "a node that resumes as it is partitioned does not begin to read"),
	STORY_WITH(reader_has_no_daemon,
		   "nor is a leg given up that a node without a daemon may read", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY(reader_returns, "its return ends the wait as well"),
	STORY_WITH(reader_returns_slowly, "nor while it reads the log device after its return", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(reader_returns_to_start, "also if the others are starting the mirror", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(reader_returns_in_reload, "nor if it returns in the middle of a reload", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(reader_returns_suspended, "nor if it returns with its mirror target suspended",
		   3, LOG_TYPE_DISK, with_labels),
	STORY(new_daemon_waits_for_reader, "also for a daemon that did not see the partition"),
	STORY(reader_is_lost_without_quorum, "and if the others have founded their state anew"),
	STORY(reader_outlives_the_others, "or have rebooted"),
	STORY(last_user_loses_daemon, "nor while a mirror without a daemon may be read"),
	STORY(copier_loses_daemon, "a write waits for a copy however long its daemon is down"),
	STORY(copier_is_partitioned, "and for a partitioned node's copy until it is fenced"),
	STORY(copier_returns, "or, if it comes back, until it has suspended"),
	STORY_WITH(lost_writer_is_no_copier,
		   "but not for a lost node whose regions were in sync when it was lost", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(second_leg_is_distrusted_in_copy, "also while some node may yet read that leg",
		   3, LOG_TYPE_DISK, with_labels),
	STORY_WITH(fenced_node_starts_unseen, "a fenced node that is up again may be writing", 3,
		   LOG_TYPE_DISK, without_number),
	STORY_WITH(new_node_starts_unseen, "so may one that only the log device names", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(unseen_node_is_partitioned, "also if it is partitioned", 3, LOG_TYPE_DISK,
		   without_number),
	STORY_WITH(unseen_node_and_unreadable_log, "or if the others cannot read the one that does",
		   3, LOG_TYPE_DISK, with_labels),
	STORY_WITH(unseen_node_and_erased_log, "or if somebody has erased it", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY_WITH(unseen_node_reads_leg_with_log,
		   "the others do not start without a leg that it reads", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY_WITH(unseen_node_reads_other_leg,
		   "nor if the log device, which names it, is on the other leg", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY_WITH(new_node_finds_log_in_memory, "any node may, if no log device can name it", 3,
		   LOG_TYPE_DISK, with_labels),
	STORY_WITH(fenced_node_is_not_unseen, "but not one that was fenced since", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY(mark_needs_receipt, "no write begins whose mark the others may never hear"),
	STORY_WITH(log_writers_mark_needs_receipt, "nor on the log writer", 3, LOG_TYPE_DISK,
		   with_labels),
	STORY_WITH(mark_dies_with_its_sender, "nor with the log in memory", 3, LOG_TYPE_CORE,
		   story_recommended),
	STORY_WITH(attach_needs_receipt, "no read begins under a table that they may never hear of",
		   3, LOG_TYPE_CORE, with_prompt_fencing),
	STORY(legs_change_in_copy, "also while its own table is being replaced"),
	STORY(all_daemons_end_in_copy, "and for a copy of which no daemon knows"),
	STORY(all_daemons_end_in_writes, "nodes that all may be copying do not block each other"),
	STORY(fenced_node_returns, "the old writes of a node that was fenced alive never land"),
	STORY(fenced_node_restarts_daemon, "nor with a daemon that has started since"),
	STORY(fenced_node_meets_new_daemon,
	      "nor if it meets a daemon that did not see the fencing"),
	STORY(fenced_node_outlives_the_others, "nor if all other nodes were rebooted"),
	STORY(fenced_node_is_first_back, "nor if it has quorum before their daemons run"),
	STORY(fenced_daemon_is_first_back, "also with a new daemon of its own"),
	STORY(fenced_node_meets_old_state, "but a node that was rebooted has none"),
	STORY(fenced_node_was_rebooted_unseen, "also if a daemon has missed the reboot"),
	STORY_WITH(fenced_node_has_gone_on, "a node that serves is not stopped by an old reminder",
		   2, LOG_TYPE_DISK, with_quorum_device),
	STORY(awaited_daemon_comes, "a node that was not fenced continues as soon as it hears so"),
	STORY(lone_node_hears_of_fencing, "the ring of a node without quorum dates no fencing"),
	STORY_WITH(node_was_never_seen,
		   "a daemon waits for a node that may have run before it started", 2,
		   LOG_TYPE_CORE, with_two_node),
	STORY_WITH(fencing_outlives_daemon,
		   "but not again for one that was fenced and has stayed away", 2, LOG_TYPE_DISK,
		   with_two_node),
	STORY(server_has_fencing_off, "one node cannot switch fencing off for the others"),
	STORY(lost_node_alone_has_fencing_on, "nor can all nodes but the lost one"),
	STORY(fencing_setting_outlives_daemons, "not by restarting their daemons either"),
	STORY(log_returns_with_old_slots, "the log in memory counts, and not the slots"),
	STORY(mirror_is_suspended_without_daemon, "other nodes start it all the same"),
};
const size_t fencing_story_count = sizeof(fencing_stories) / sizeof(fencing_stories[0]);

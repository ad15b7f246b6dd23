/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about labelled mirrors. */
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/process.h"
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
#include "tests/sim/world.h"

#define NODES   3
#define REGIONS 32

static void power_cycle(struct world *world)
{
	story_power_off_all(world);
	story_run_ms(world, 1000);
	world_start(world);
}

static void expect_no_start(struct world *world)
{
	story_run_ms(world, 45000);
	for (uint32_t id = 1; id <= NODES; id++)
		story_expect(world, !world->nodes[id]->is_on || !story_device(world, id),
			     "the mirror does not start");
}

/* --- legs that fail --- */

static bool uses_returning_leg(const struct node *node)
{
	const struct legs_entry entry = store_heard_entry(node, 0);

	return entry.returning && legs_entry_was_used(&entry);
}

/*
 * As when a site returns. The lowest node becomes the server, and so has to order the resync. It joins at each moment while the
 * others take the leg back.
 */
static void tell_server_joins_as_leg_returns(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	admin_remove(world->nodes[1], 0, false);
	STORY_AWAIT(world, !story_device(world, 1));
	story_run_ms(world, 1000);
	for (uint64_t delay_ms = 0; delay_ms < 50 && !world->failed; delay_ms += 2) {
		uint64_t copies = story_count_copies(world);

		node_kill_daemon(world->nodes[1]);
		story_run_ms(world, 1000);
		story_set_leg_offline(world, 2, 1, true);
		story_run_ms(world, 1000);
		story_write(world, 2, REGION(3));
		story_set_leg_offline(world, 2, 1, false);
		STORY_AWAIT(world, uses_returning_leg(world->nodes[2]));
		story_run_ms(world, delay_ms);
		node_start_daemon(world->nodes[1]);
		story_run_ms(world, 10000);
		story_expect(world, story_count_copies(world) - copies < REGIONS / 2,
			     "only what the leg has missed is copied");
	}
	run_converge(world);
}

static void tell_log_outlives_failed_leg(struct world *world)
{
	uint64_t copies;

	story_start_fenced(world);
	copies = story_count_copies(world);
	story_break_leg(world, 0);
	story_expect_writes(world);
	story_write(world, 2, REGION(3));
	power_cycle(world);
	story_expect_writes(world);
	run_converge(world);
	story_expect(world, story_count_copies(world) - copies == NODES + 1,
		     "only what the leg has missed is copied, also after a power failure");
}

/* The leg works otherwise, so nothing is absent at the start. */
static void tell_start_with_unreadable_log(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_break_log(world);
	power_cycle(world);
	story_expect_writes(world);
	STORY_AWAIT(world, check_all_resynced(world));
	run_converge(world);
}

static void tell_reads_pass_daemon(struct world *world)
{
	const struct read_table *reads;

	story_start_fenced(world);
	reads = &story_device(world, 1)->reads.live;
	story_write(world, 2, REGION(3));
	node_kill_daemon(world->nodes[1]);
	story_legs(world)->broken[1][0] = true;
	story_wait(story_start_read(world, 1, REGION(3)), 1000);
	story_expect(world, reads->errors == 1, "the first leg is no longer read");
	run_converge(world);
	story_expect(world, reads->count == 2 && !reads->errors, "both legs are read again");
}

/* Node 1 has had a read error, so its helper is to reload the read device. By then the first leg has been given up. */
static void tell_late_helper_keeps_reads(struct world *world)
{
	struct mapped_device *device;

	story_start_fenced(world);
	device = story_device(world, 1);
	device->helper_delay_us = 3 * US_PER_S;
	story_legs(world)->broken[1][0] = true;
	story_wait(story_start_read(world, 1, REGION(3)), 1000);
	story_legs(world)->broken[1][0] = false;
	STORY_AWAIT(world, !device->helper_delay_us);
	story_break_leg(world, 0);
	story_start_write(world, 2, REGION(4));
	while (!world->failed && device->reads.live.legs[0].leg == 0) {
		struct story_io *read = story_start_read(world, 1, REGION(3));

		story_wait(read, 30000);
		story_expect(world, read->status == 0, "the second leg is read");
	}
	run_converge(world);
}

/* A node that reads a leg which lacks data fails the story. */
static void tell_reads_spare_syncing_leg(struct world *world)
{
	story_start_fenced(world);
	story_set_leg_offline(world, 1, 1, true);
	story_run_ms(world, 5000);
	for (uint32_t region = 0; region < REGIONS; region++)
		story_write(world, 1, REGION(region));
	story_limit_resync(world, 1024 * 1024);
	story_set_leg_offline(world, 1, 1, false);
	story_run_ms(world, 8000);
	story_expect(world, !check_all_resynced(world), "the leg is being resynced");
	power_cycle(world);
	run_converge(world);
}

/* Node 3 resumes without one of three legs, and the others drop another one before its daemon has read the RESUME. */
static void tell_legs_change_at_resume(struct world *world)
{
	const struct mirror_set *former;

	story_start_fenced(world);
	story_expect_writes(world);
	former = story_device(world, 3)->live;
	story_set_leg_offline(world, 1, 2, true);
	STORY_AWAIT(world, story_device(world, 3)->live != former);
	daemon_pause(world->nodes[3]->daemon, 8 * US_PER_S);
	story_run_ms(world, 500);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 2000);
	story_start_write(world, 1, REGION(4));
	story_run_ms(world, 1000);
	story_start_read(world, 3, REGION(4));
	story_run_ms(world, 10000);
	story_set_leg_offline(world, 1, 0, false);
	story_set_leg_offline(world, 1, 2, false);
	run_converge(world);
}

/* Node 3 has loaded its first table, and its daemon has not accepted that yet. So nobody waits for it. */
static void tell_legs_change_at_start(struct world *world)
{
	story_start_fenced(world);
	story_reboot(world, 3);
	STORY_AWAIT(world, story_device(world, 3) && story_device(world, 3)->loaded);
	daemon_pause(world->nodes[3]->daemon, 8 * US_PER_S);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 3000);
	story_write(world, 1, REGION(4));
	story_wait(story_start_read(world, 3, REGION(4)), 20000);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* Node 3 has missed a change, and its mirror target is suspended while no daemon knows its table. Its reads go on. */
static void tell_reads_outlive_suspend(struct world *world)
{
	story_start_fenced(world);
	node_kill_daemon(world->nodes[3]);
	story_run_ms(world, 2000);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 5000);
	node_kill_daemon(world->nodes[1]);
	node_kill_daemon(world->nodes[2]);
	for (uint32_t id = 1; id <= NODES; id++)
		node_start_daemon(world->nodes[id]);
	STORY_AWAIT(world, check_all_joined(world));
	story_suspend(world, 3);
	story_start_write(world, 1, REGION(4));
	story_run_ms(world, 20000);
	story_start_read(world, 3, REGION(4));
	story_run_ms(world, 1000);
	story_resume(world, 3);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* Node 1 tries to write without the first leg, and node 3 reads that block. */
static void drop_first_leg_and_read(struct world *world)
{
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 5000);
	story_start_write(world, 1, REGION(4));
	story_run_ms(world, 5000);
	story_start_read(world, 3, REGION(4));
	story_run_ms(world, 1000);
}

/* The same with a daemon that has not seen the suspend, and to which the kernel has no reason to speak. */
static void tell_reads_outlive_daemon(struct world *world)
{
	story_start_fenced(world);
	story_suspend(world, 3);
	node_kill_daemon(world->nodes[3]);
	node_start_daemon(world->nodes[3]);
	story_run_ms(world, 5000);
	drop_first_leg_and_read(world);
	story_resume(world, 3);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* The same while node 3 has no daemon, and the other daemons are restarted: after its end, or together with it. */
static void read_while_daemons_restart(struct world *world, uint64_t pause_ms)
{
	story_start_fenced(world);
	story_suspend(world, 3);
	story_run_ms(world, 1000);
	node_kill_daemon(world->nodes[3]);
	story_run_ms(world, pause_ms);
	for (uint32_t id = 1; id <= 2; id++) {
		node_kill_daemon(world->nodes[id]);
		if (pause_ms)
			node_start_daemon(world->nodes[id]);
		story_run_ms(world, pause_ms);
	}
	for (uint32_t id = 1; id <= 2 && !pause_ms; id++)
		node_start_daemon(world->nodes[id]);
	story_run_ms(world, 20000);
	drop_first_leg_and_read(world);
	node_start_daemon(world->nodes[3]);
	story_resume(world, 3);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

static void tell_reads_outlive_restarts(struct world *world)
{
	read_while_daemons_restart(world, 10000);
}

static void tell_reads_outlive_all_daemons(struct world *world)
{
	read_while_daemons_restart(world, 0);
}

/* --- which leg is the newest --- */

/* The first leg fails, and is all that is there after a power failure. */
static void leave_only_stale_leg(struct world *world)
{
	story_break_leg(world, 0);
	story_write(world, 1, REGION(3));
	story_power_off_all(world);
	faults_mend_disks(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 1);
}

/* All nodes are off. */
static void start_reinstalled(struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++)
		store_lose(world->nodes[id]);
	world_start(world);
}

static void tell_only_stale_leg_is_there(struct world *world)
{
	story_start_fenced(world);
	leave_only_stale_leg(world);
	start_reinstalled(world);
	expect_no_start(world);
	run_converge(world);
}

/* Node 1 continues alone with the votes of a quorum device, and gives up the first leg. Then the other two boot. */
static void tell_majority_has_missed_change(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	node_power_off(world->nodes[2]);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 20000);
	leave_only_stale_leg(world);
	node_power_on(world->nodes[2]);
	node_power_on(world->nodes[3]);
	expect_no_start(world);
	run_converge(world);
}

/* Nodes 1 and 2 drop the second leg, which node 2 cannot save. After a power failure, nodes 2 and 3 find only that leg. */
static void tell_witness_has_not_saved_change(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 20000);
	world->nodes[2]->is_store_full = true;
	story_break_leg(world, 1);
	story_wait(story_start_write(world, 1, REGION(3)), 20000);
	story_power_off_all(world);
	faults_mend_disks(world);
	world->nodes[2]->is_store_full = false;
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	node_power_on(world->nodes[2]);
	node_power_on(world->nodes[3]);
	expect_no_start(world);
	run_converge(world);
}

static void tell_all_nodes_are_reinstalled(struct world *world)
{
	story_start_fenced(world);
	leave_only_stale_leg(world);
	faults_mend_disks(world);
	start_reinstalled(world);
	story_expect_writes(world);
	run_converge(world);
}

/* The header of the second leg's log would tell as well. */
static void tell_only_labels_know_newest_leg(struct world *world)
{
	story_start_fenced(world);
	leave_only_stale_leg(world);
	faults_mend_disks(world);
	for (uint32_t id = 1; id <= NODES; id++)
		story_mirror(world)->logs[1]->bad[id] = true;
	start_reinstalled(world);
	story_expect_writes(world);
	run_converge(world);
}

/* Two nodes that count as live while they resume would wait for each other. */
static void expect_first_is_not_awaited(void *world, const struct engine_log_status *log)
{
	story_expect(world,
		     !(log->lost_count && log->lost[0] == 1) &&
			     !(log->unheard_count && log->unheard[0] == 1),
		     "node 1 does not announce its suspended table as live");
}

static void stall_labels(struct world *world, uint32_t disk, uint64_t until_us)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_mirror(world)->labels->stalled_until_us[id][disk] = until_us;
}

/* Returns a write that waits, as soon as the last node has suspended the mirror to drop the first leg. */
static struct story_io *suspend_all_for_change(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	story_device(world, NODES)->administration.held = true;
	story_break_leg(world, 0);
	write = story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, story_device(world, 1)->suspended && story_device(world, 2)->suspended);
	story_run_ms(world, 500);
	story_device(world, NODES)->administration.held = false;
	STORY_AWAIT(world, story_device(world, NODES)->suspended);
	return write;
}

static void tell_reconnect_waits_for_anchor(struct world *world)
{
	story_start_fenced(world);
	story_expect_wait_for_anchor(world, REGION(5));
	run_converge(world);
}

/* A suspended kernel does not contact the new daemon. */
static void tell_new_daemon_reports_change(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	write = story_kill_daemon_in_change(world);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[1]);
	STORY_AWAIT(world, strstr(story_status(world, 1).reason, "its table is being changed"));
	story_wait(write, 30000);
	run_converge(world);
}

/* The new daemons have never met the live tables. All resume at once, when the last of them has started. */
static void tell_new_daemons_resume_together(struct world *world)
{
	struct story_io *write = suspend_all_for_change(world);

	for (uint32_t id = 1; id <= NODES; id++)
		node_kill_daemon(world->nodes[id]);
	for (uint32_t id = 1; id <= NODES; id++) {
		story_run_ms(world, 3000);
		node_start_daemon(world->nodes[id]);
	}
	/* Slow label writes leave time between a daemon's decision to resume and its kernel's request. */
	for (int step = 0; step < 200; step++) {
		stall_labels(world, 1, world->clock.now_us + 400 * US_PER_MS);
		story_run_ms(world, 100);
		engine_status_logs(world->nodes[2]->daemon->engine, world,
				   expect_first_is_not_awaited);
	}
	story_wait(write, 30000);
	story_expect_writes(world);
	run_converge(world);
}

/* A node that rejoins claims the legs of its last live table, although the next one is about to resume. */
static void tell_nodes_rejoin_while_resuming(struct world *world)
{
	struct story_io *write = suspend_all_for_change(world);

	stall_labels(world, 1, world->clock.now_us + 900 * US_PER_MS);
	story_run_ms(world, 100);
	bus_partition(&world->bus, NODE_BIT(1));
	bus_partition(&world->bus, NODE_BIT(2));
	story_run_ms(world, 4000);
	bus_heal(&world->bus);
	story_wait(write, 60000);
	story_expect_writes(world);
	run_converge(world);
}

static void force_up(void *context)
{
	struct node *node = context;

	process_enter(node, story_mirror(node->world));
	commands_force_up();
}

/* Only the labels have let node 1 start, and its next daemon has not seen them. */
static void tell_reinstalled_node_waits_in_change(struct world *world)
{
	struct node *node = world->nodes[1];
	struct story_io *write;

	story_start_fenced(world);
	story_power_off_all(world);
	store_lose(node);
	node_power_on(node);
	story_run_ms(world, 60000);
	story_expect_write(world, 1);
	write = story_kill_daemon_in_change(world);
	story_run_ms(world, 1000);
	node_start_daemon(node);
	story_run_ms(world, 30000);
	story_expect_wait_reason(world, 1, "'clogctl up --force ");
	fiber_spawn(node->kernel->fibers, force_up, node);
	story_wait(write, 30000);
	story_expect_read_back(write, 1, 30000);
	run_converge(world);
}

static void tell_labelled_starts_without_leg(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	power_cycle(world);
	story_expect_writes(world);
	run_converge(world);
}

static void stall_paths(struct world *world, uint32_t node, bool is_stalled)
{
	for (uint32_t disk = 0; disk < LEG_DEVICES; disk++)
		story_legs(world)->broken[node][disk] = story_legs(world)->queues[node][disk] =
			is_stalled;
}

/* Node 3 has waited for the first leg as long as it ever does. It is about to write the labels when the others drop another leg. */
static void tell_legs_change_after_wait_for_disk(struct world *world)
{
	struct san *san = &story_mirror(world)->san;

	story_start_fenced(world);
	story_expect_writes(world);
	san_vanish(san, world->all_nodes, 0);
	power_cycle(world);
	STORY_AWAIT(world, san->members[3][1].path);
	stall_paths(world, 3, true);
	story_expect_write(world, 1);
	story_set_leg_offline(world, 1, 2, true);
	story_run_ms(world, 2000);
	stall_paths(world, 3, false);
	story_expect_writes(world);
	story_expect(world, !world->counts.of[COUNT_STARTS_REFUSED], "the first command succeeds");
	story_set_leg_offline(world, 1, 2, false);
	run_converge(world);
}

/* Node 3 returns without its proof that it has saved every change, so only the first leg is trusted until the resync ends. */
static void tell_first_leg_is_lost_as_resync_ends(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_power_off_all(world);
	world->nodes[3]->store.witness.size = 1;
	world_start(world);
	STORY_AWAIT(world, store_heard_entry(world->nodes[1], 0).only_first_leg_valid);
	STORY_AWAIT(world, faults_can_lose_disk(story_mirror(world)));
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	power_cycle(world);
	story_expect_writes(world);
	run_converge(world);
}

/* Node 2 stops the mirror. Then all nodes are off, and the first leg is as it was before the last writes. */
static void roll_back_after_clean_stop(struct world *world)
{
	disks_take_snapshot(story_mirror(world), 0);
	story_expect_writes(world);
	admin_remove(world->nodes[2], 0, true);
	story_run_ms(world, 10000);
	story_power_off_all(world);
	disks_roll_back(story_mirror(world));
}

static void tell_leg_is_rolled_back(struct world *world)
{
	story_start_fenced(world);
	roll_back_after_clean_stop(world);
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
}

/* The other leg is absent, and the one node that has written the labels since the snapshot stays off. */
static void tell_only_leg_is_rolled_back(struct world *world)
{
	story_start_fenced(world);
	roll_back_after_clean_stop(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 1);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[3]);
	expect_no_start(world);
	run_converge(world);
}

/* The second leg is absent. Each daemon is restarted once more after it could save again. */
static void expect_no_start_after_full_stores(struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++)
		world->nodes[id]->is_store_full = true;
	roll_back_after_clean_stop(world);
	for (uint32_t id = 1; id <= NODES; id++)
		world->nodes[id]->is_store_full = false;
	san_vanish(&story_mirror(world)->san, world->all_nodes, 1);
	world_start(world);
	expect_no_start(world);
	story_power_off_all(world);
	world_start(world);
	expect_no_start(world);
}

static void tell_rollback_follows_full_stores(struct world *world)
{
	story_start_fenced(world);
	expect_no_start_after_full_stores(world);
	run_converge(world);
}

/* Its label proves that no other leg is newer. No leg has the last writes, so the mirror stays down. */
static void tell_last_leg_is_rolled_back_after_full_stores(struct world *world)
{
	story_start_fenced(world);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 1);
	story_expect_writes(world);
	story_run_ms(world, 15000);
	expect_no_start_after_full_stores(world);
}

/* Both labels are as they were before the second leg failed. No leg has the last write, so the mirror stays down. */
static void tell_only_leg_is_rolled_back_after_change(struct world *world)
{
	story_start_fenced(world);
	disks_take_snapshot(story_mirror(world), 0);
	story_break_leg(world, 1);
	story_write(world, 1, REGION(3));
	story_run_ms(world, 100);
	story_power_off_all(world);
	faults_mend_disks(world);
	disks_roll_back(story_mirror(world));
	world_start(world);
	expect_no_start(world);
}

static void tell_leg_is_rolled_back_after_crash(struct world *world)
{
	uint64_t copies;

	story_start_fenced(world);
	story_run_ms(world, 130000);
	disks_take_snapshot(story_mirror(world), 0);
	story_expect_writes(world);
	story_run_ms(world, 65000);
	story_power_off_all(world);
	disks_roll_back(story_mirror(world));
	copies = story_count_copies(world);
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
	story_expect(world, story_count_copies(world) - copies >= REGIONS,
		     "the leg gets a full copy");
}

static void overwrite_first_leg(struct world *world, bool has_signature)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_power_off_all(world);
	disks_overwrite(story_mirror(world), 0, has_signature);
	world_start(world);
	story_expect_writes(world);
}

static void tell_leg_is_overwritten(struct world *world)
{
	overwrite_first_leg(world, false);
	run_converge(world);
}

static void tell_leg_is_formatted(struct world *world)
{
	const struct label_area *area;

	overwrite_first_leg(world, true);
	area = &story_mirror(world)->labels->areas[0];
	story_run_ms(world, 200000);
	story_expect(world, area->has_signature, "the other program keeps the disk");
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
	story_expect(world, !area->label.is_overwritten, "the disk has its label back");
}

/* The first order only ends the maintenance: whoever gave it could not know of the signature. */
static void tell_offline_leg_is_formatted(struct world *world)
{
	const struct label_area *area;

	story_start_fenced(world);
	area = &story_mirror(world)->labels->areas[0];
	story_set_leg_offline(world, 1, 0, true);
	story_expect_writes(world);
	story_run_ms(world, 10000);
	disks_overwrite(story_mirror(world), 0, true);
	story_set_leg_offline(world, 1, 0, false);
	story_run_ms(world, 200000);
	story_expect(world, area->has_signature, "the other program keeps the disk");
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
	story_expect(world, !area->label.is_overwritten, "the disk has its label back");
}

/* Nothing but the log shows it. */
static void tell_log_is_erased(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_run_ms(world, 10000);
	story_power_off_all(world);
	disk_erase(story_mirror(world)->logs[0]);
	story_mirror(world)->legs.exchanged |= 1U;
	story_mirror(world)->exchanged = 0;
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
}

/* A node writes the record that drops a leg. That lands when the leg is back, and has a later one. */
static void tell_label_lands_late(struct world *world)
{
	uint64_t copies;

	story_start_fenced(world);
	story_mirror(world)->labels->stalls_between_copies = true;
	stall_labels(world, 1, world->clock.now_us + 100 * US_PER_S);
	story_break_leg(world, 0);
	story_start_write(world, 1, REGION(20));
	STORY_AWAIT(world, world->counts.of[COUNT_LABELS_LATE] > 0);
	stall_labels(world, 1, 0);
	story_expect_write(world, 1);
	faults_mend_disks(world);
	story_run_ms(world, 110000);
	copies = story_count_copies(world);
	power_cycle(world);
	story_expect_writes(world);
	run_converge(world);
	story_expect(world, story_count_copies(world) == copies,
		     "both legs still count as complete");
}

/*
 * The third leg returns, and the power fails before the others have the record of that. New nodes run the mirror while the
 * third leg is absent, and drop the first one. What the third leg's label says must not make that one complete again.
 */
static void tell_unused_label_returns(struct world *world)
{
	story_start_fenced(world);
	story_set_leg_offline(world, 1, 2, true);
	story_run_ms(world, 5000);
	for (uint32_t disk = 0; disk <= 1; disk++)
		stall_labels(world, disk, world->clock.now_us + 3600 * US_PER_S);
	story_set_leg_offline(world, 1, 2, false);
	story_run_ms(world, 30000);
	story_expect(world, world->counts.of[COUNT_LABELS_LATE] > 0, "the record is being written");
	story_power_off_all(world);
	for (uint32_t disk = 0; disk <= 1; disk++)
		stall_labels(world, disk, 0);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 2);
	start_reinstalled(world);
	story_expect_writes(world);
	story_break_leg(world, 0);
	story_write(world, 1, REGION(20));
	story_power_off_all(world);
	faults_mend_disks(world);
	start_reinstalled(world);
	story_expect_writes(world);
	story_wait(story_start_read(world, 1, REGION(20)), 20000);
	story_set_leg_offline(world, 1, 2, false);
	run_converge(world);
}

/* --- power failures at each step of a command --- */

static void power_returns(void *context, uint64_t argument)
{
	(void)argument;
	world_start(context);
}

static void cut_one(void *context, uint64_t argument)
{
	struct node *node = context;

	(void)argument;
	node_power_off(node);
	clock_after(&node->world->clock, 5 * US_PER_S, power_returns, node->world, 0);
}

static void cut_all(void *context, uint64_t argument)
{
	story_power_off_all(((struct node *)context)->world);
	cut_one(context, argument);
}

static bool is_settled(struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++)
		if (!world->nodes[id]->is_on)
			return false;
	return !story_mirror(world)->commands && check_all_in_sync(world);
}

/* What clogd does by itself after a resync may begin a moment later. */
static void settle(struct world *world)
{
	do {
		story_run_ms(world, 1000);
		if (!world_run_until(world, 200 * US_PER_S, is_settled)) {
			check_explain(world);
			check_fail(world, "the cluster does not settle");
		}
	} while (world_run_us(world, US_PER_S) && !is_settled(world));
}

/* Odd tellings begin with the node that takes the step, even ones with all nodes. */
static void set_trap(struct world *world, uint32_t step)
{
	world->step_trap.steps = step;
	world->step_trap.strike = (world->settings.seed + step) % 2 ? cut_all : cut_one;
}

/*
 * Runs the command again and again, with a power failure one step later each time, until it ends before that. The steps of all
 * nodes count. `finish` is what the administrator does afterwards, and leaves the mirror ready for the next round.
 */
static void fail_at_each_step(struct world *world, void (*begin)(struct world *world),
			      void (*finish)(struct world *world))
{
	uint32_t step = 0;
	bool has_struck;

	story_start_fenced(world);
	do {
		set_trap(world, ++step);
		for (uint32_t id = 1; id <= NODES; id++)
			(void)story_start_write(
				world, id,
				REGION((step + 8 * id) % world->settings.mirrors[0].region_count));
		story_run_ms(world, 20);
		begin(world);
		settle(world);
		has_struck = !world->step_trap.steps;
		world->step_trap.steps = 0;
		if (finish && !world->failed)
			finish(world);
		if (!world->failed)
			check_legs_equal(world);
	} while (has_struck && !world->failed);
	story_expect(world, step > 10, "the command has steps");
}

/* The command is repeated after each failure, and comes further each time. */
static void tell_power_fails_in_create(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	fencer_start(world);
	for (uint32_t step = (uint32_t)world->settings.seed;
	     story_mirror(world)->labels->creation != CREATION_FINISHED && !world->failed; step++) {
		set_trap(world, step);
		STORY_AWAIT(world,
			    !world->step_trap.steps ||
				    story_mirror(world)->labels->creation == CREATION_FINISHED);
		story_run_ms(world, 1000);
	}
	world->step_trap.steps = 0;
	settle(world);
	story_expect_writes(world);
	run_converge(world);
}

static void stop_and_start(struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++)
		admin_remove(world->nodes[id], 0, true);
}

static void tell_power_fails_in_down_and_up(struct world *world)
{
	fail_at_each_step(world, stop_and_start, NULL);
}

static void start_leg(struct world *world, int action, uint32_t disk, uint32_t new_disk)
{
	(void)commands_start_leg(
		world->nodes[2], story_mirror(world),
		(struct leg_command){.action = action, .disk = disk, .new_disk = new_disk});
}

static uint8_t count_legs(struct world *world)
{
	return story_mirror(world)->definition->count;
}

static void add_leg(struct world *world)
{
	start_leg(world, LEG_ADD, 0, redefine_free_disk(story_mirror(world)));
}

static void remove_leg(struct world *world)
{
	start_leg(world, LEG_REMOVE, story_mirror(world)->definition->disks[0], 0);
}

static void reach_leg_count(struct world *world, uint8_t count)
{
	if (count_legs(world) == count)
		return;
	(count == 2 ? remove_leg : add_leg)(world);
	settle(world);
	story_expect(world, count_legs(world) == count, "the command succeeds when it is repeated");
}

static void finish_add(struct world *world)
{
	reach_leg_count(world, 3);
	reach_leg_count(world, 2);
}

static void tell_power_fails_in_leg_add(struct world *world)
{
	fail_at_each_step(world, add_leg, finish_add);
}

static void finish_remove(struct world *world)
{
	reach_leg_count(world, 2);
	reach_leg_count(world, 3);
}

static void tell_power_fails_in_leg_remove(struct world *world)
{
	fail_at_each_step(world, remove_leg, finish_remove);
}

/* Disks take turns: 0 and 1, then 1 and 2, and so on. */
static void replace_oldest_leg(struct world *world)
{
	const uint8_t *disks = story_mirror(world)->definition->disks;

	start_leg(world, LEG_REPLACE, disks[0], (disks[1] + 1U) % LEG_STRANGER);
}

static void finish_replace(struct world *world)
{
	/* A removal that was refused while a node was down is repeated after a pause. */
	STORY_AWAIT(world, count_legs(world) == 2);
	settle(world);
}

static void tell_power_fails_in_leg_replace(struct world *world)
{
	fail_at_each_step(world, replace_oldest_leg, finish_replace);
}

static void grow(struct world *world)
{
	(void)redefine_grow(world->nodes[2], story_mirror(world),
			    story_mirror(world)->region_count + 1);
}

static void finish_grow(struct world *world)
{
	uint32_t regions = story_mirror(world)->region_count;

	if (faults_repair(world))
		settle(world);
	for (uint32_t id = 1; id <= NODES && !world->failed; id++)
		story_expect(world, story_device(world, id)->live->region_count == regions,
			     "all nodes have the new size");
}

static void tell_power_fails_in_grow(struct world *world)
{
	fail_at_each_step(world, grow, finish_grow);
}

/* It has read the size before, and has no vote. */
static void tell_node_starts_in_growth(struct world *world)
{
	story_start_fenced(world);
	admin_remove(world->nodes[3], 0, false);
	STORY_AWAIT(world, !world->nodes[3]->has_device[0]);
	admin_create(world->nodes[3], 0);
	STORY_AWAIT(world, story_device(world, 3) && story_device(world, 3)->live);
	daemon_pause(world->nodes[3]->daemon, 200 * US_PER_MS);
	grow(world);
	settle(world);
	finish_grow(world);
}

/* The tables begin with regions out of sync, and are written during the resync. Only new ones may hear of its end. */
static void tell_resync_ends_beside_writes(struct world *world)
{
	const struct mirror_set *first;

	story_start_fenced(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
	story_power_off_all(world);
	world->settings.copy_pause_us = US_PER_S;
	for (uint32_t id = 1; id <= NODES; id++)
		node_power_on(world->nodes[id]);
	story_expect_write(world, 1);
	first = story_device(world, 1)->live;
	story_start_endless_writer(world, 1, REGION(9), 10 * US_PER_MS);
	STORY_AWAIT(world, story_device(world, 1)->live->in_sync);
	story_expect(world, story_device(world, 1)->live != first, "the table is reloaded");
	run_converge(world);
}

static void labelled(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
	settings->mark_ahead_regions = 0;
	settings->mirrors[0].region_count = REGIONS;
}

static void thin(struct settings *settings)
{
	labelled(settings);
	settings->has_thin_disks = true;
	settings->mirrors[0].region_count = REGIONS_MAX / 2;
}

static void labelled_with_three_legs(struct settings *settings)
{
	labelled(settings);
	settings->mirrors[0].leg_count = 3;
}

static void labelled_with_quorum_device(struct settings *settings)
{
	labelled(settings);
	settings->quorum_device = true;
}

static void without_anchor(struct settings *settings)
{
	labelled(settings);
	settings->lacks_anchor = true;
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, labelled)

const struct story label_stories[] = {
	STORY(log_outlives_failed_leg, "the other leg's copy keeps what is missed"),
	STORY(start_with_unreadable_log, "the mirror starts from the other copy"),
	STORY(server_joins_as_leg_returns, "a new server learns what the leg has missed"),
	STORY(resync_ends_beside_writes, "a kernel never forgets the error of a flush"),
	STORY(late_helper_keeps_reads, "no read fails while a complete leg works"),
	STORY(reads_pass_daemon, "reads need no daemon, and go to the next leg after an error"),
	STORY(reads_spare_syncing_leg, "they never go to a leg that lacks data"),
	STORY_WITH(legs_change_at_resume, "reads stay suspended beside a table that is refused",
		   NODES, LOG_TYPE_DISK, labelled_with_three_legs),
	STORY(legs_change_at_start, "also beside the first table of a node"),
	STORY(reads_outlive_suspend,
	      "no leg is given up while only the mirror target is suspended"),
	STORY(reads_outlive_daemon, "also if its daemon is restarted meanwhile"),
	STORY(reads_outlive_restarts, "or stays down while the others are restarted"),
	STORY(reads_outlive_all_daemons, "or has ended together with them"),
	STORY(only_stale_leg_is_there, "a stale leg does not start, whatever its label says"),
	STORY_WITH(majority_has_missed_change, "where one node can be quorate, two prove nothing",
		   NODES, LOG_TYPE_DISK, labelled_with_quorum_device),
	STORY(witness_has_not_saved_change, "nor does a node whose /var was full"),
	STORY(all_nodes_are_reinstalled, "the disks alone tell which leg is the newest"),
	STORY(only_labels_know_newest_leg, "also if the log on that one cannot be read"),
	STORY_WITH(reinstalled_node_waits_in_change, "up --force also continues a suspended mirror",
		   2, LOG_TYPE_DISK, labelled_with_quorum_device),
	STORY_WITH(reconnect_waits_for_anchor, "so killing clogd and its standby loses no write",
		   NODES, LOG_TYPE_DISK, without_anchor),
	STORY(new_daemon_reports_change, "and does not call a suspended mirror unused"),
	STORY(new_daemons_resume_together, "and do not wait for each other's former tables"),
	STORY(nodes_rejoin_while_resuming, "a change of legs ends after all have lost quorum"),
	STORY(labelled_starts_without_leg, "nodes that remember start without the first leg"),
	STORY_WITH(legs_change_after_wait_for_disk, "a slow node tries again, and does not give up",
		   NODES, LOG_TYPE_DISK, labelled_with_three_legs),
	STORY(first_leg_is_lost_as_resync_ends, "as soon as the status calls the resync finished"),
	STORY(leg_is_rolled_back, "a leg that is restored from a snapshot gets a full copy"),
	STORY(leg_is_overwritten, "so does one that another program has written to"),
	STORY(leg_is_formatted,
	      "with that program's signature, only when an administrator says so"),
	STORY(offline_leg_is_formatted, "and only when the signature has been reported"),
	STORY(log_is_erased, "the resync after the loss of a log does not copy from its leg"),
	STORY(only_leg_is_rolled_back, "every node notices a rollback, also without the other leg"),
	STORY(rollback_follows_full_stores,
	      "a node that could not save does not vouch for the leg"),
	STORY(last_leg_is_rolled_back_after_full_stores, "nor does it believe the leg's own label"),
	STORY(only_leg_is_rolled_back_after_change, "also soon after a change of the legs"),
	STORY(leg_is_rolled_back_after_crash,
	      "and if the mirror has never stopped since the snapshot"),
	STORY(label_lands_late, "a write that has timed out does not hide later records"),
	STORY_WITH(unused_label_returns, "nor does a record that was never used", NODES,
		   LOG_TYPE_DISK, labelled_with_three_legs),
	STORY(power_fails_in_create, "the command is repeated until it succeeds"),
	STORY(power_fails_in_down_and_up, "at each step, on one node or on all"),
	STORY(power_fails_in_leg_add, "the same while a leg is added"),
	STORY_WITH(power_fails_in_leg_remove, "or the first leg is removed", NODES, LOG_TYPE_DISK,
		   labelled_with_three_legs),
	STORY(power_fails_in_leg_replace, "or a leg is replaced"),
	STORY(power_fails_in_grow, "or the mirror grows"),
	{"power_fails_in_thin_create", "the same on disks that are zeroed", NODES, LOG_TYPE_DISK,
	 tell_power_fails_in_create, thin},
	{"power_fails_in_thin_replace", "a new one gets what was written", NODES, LOG_TYPE_DISK,
	 tell_power_fails_in_leg_replace, thin},
	{"power_fails_in_thin_grow", "and the new part nothing", NODES, LOG_TYPE_DISK,
	 tell_power_fails_in_grow, thin},
	STORY(node_starts_in_growth,
	      "a node that is just starting the mirror gets the new size too"),
};
const size_t label_story_count = sizeof(label_stories) / sizeof(label_stories[0]);

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about whole arrays and about disks that are not where they were. */
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"

/* --- an array fails and returns --- */

#define STREAM_REGIONS 16

/* As dd does: clogd marks four times as many ahead. */
static void write_stream(struct world *world, uint32_t node, uint32_t first)
{
	for (uint32_t i = 0; i < STREAM_REGIONS; i++)
		story_wait(story_start_write(world, node, REGION(first + i)), 20000);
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
	story_break_leg(world, (uint32_t)random_below(&world->random_fault, 2));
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

/* The only node is suspended for a change, and has no daemon, when the first of the two remaining legs fails. */
static void tell_leg_fails_while_suspended(struct world *world)
{
	story_start_fenced(world);
	story_set_leg_offline(world, 1, 2, true);
	STORY_AWAIT(world, story_device(world, 1)->suspended);
	node_kill_daemon(world->nodes[1]);
	story_break_leg(world, 0);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[1]);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 2, false);
	run_converge(world);
}

/* --- absent disks --- */

static struct san *san_of(struct world *world)
{
	return &world->mirrors[0]->san;
}

static void lose_array(struct world *world, uint32_t nodes, uint32_t leg)
{
	san_vanish(san_of(world), nodes, leg);
	san_vanish(san_of(world), nodes, SAN_LOG);
}

static void tell_disks_vanish(struct world *world)
{
	story_start_fenced(world);
	for (uint32_t round = 0; round < 3 && !world->failed; round++) {
		if (round != 1)
			san_vanish(san_of(world), world->all_nodes, round / 2);
		if (round != 0)
			san_vanish(san_of(world), world->all_nodes, SAN_LOG);
		story_expect_writes(world);
		san_return(san_of(world));
		story_expect(world, world_run_until(world, 600 * US_PER_S, check_all_in_sync),
			     "the disks are used again");
	}
	run_converge(world);
}

/* Nothing can be dropped, so the node needs the same table with the new numbers. */
static void tell_all_disks_are_renumbered(struct world *world)
{
	story_start_fenced(world);
	lose_array(world, NODE_BIT(2), 0);
	san_vanish(san_of(world), NODE_BIT(2), 1);
	story_start_write(world, 2, REGION(1));
	story_run_ms(world, 10000);
	san_return(san_of(world));
	story_run_ms(world, 20000);
	story_expect_writes(world);
	run_converge(world);
}

/* The same without a write, whose error would have the table renewed: only a look at the disks finds that out. */
static void tell_idle_disks_are_renumbered(struct world *world)
{
	struct story_io *read;

	story_start_fenced(world);
	lose_array(world, NODE_BIT(2), 0);
	san_vanish(san_of(world), NODE_BIT(2), 1);
	story_run_ms(world, 10000);
	san_return(san_of(world));
	story_run_ms(world, 60000);
	read = story_start_read(world, 2, REGION(1));
	story_wait(read, 20000);
	story_expect(world, read->status == 0, "the first read succeeds");
	story_expect_writes(world);
	run_converge(world);
}

/* The same in the first moments of the first resync, when the mirror has no record of its legs yet. */
static void tell_new_mirror_is_renumbered(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	STORY_AWAIT(world, story_is_running(world, 1) && story_is_running(world, 2) &&
				   story_is_running(world, 3));
	story_expect(world, !store_heard_entry(world->nodes[1], 0).epoch, "there is no record");
	lose_array(world, world->all_nodes, 0);
	story_run_ms(world, 10000);
	san_return(san_of(world));
	story_run_ms(world, 30000);
	story_expect_writes(world);
	run_converge(world);
}

/* As when its adapter dies. The node cannot load the next table, and no later change can help it. */
static void tell_node_lacks_all_disks(struct world *world)
{
	story_start_fenced(world);
	for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
		san_vanish(san_of(world), NODE_BIT(3), disk);
	story_run_ms(world, 10000);
	story_break_leg(world, (uint32_t)random_below(&world->random_fault, 2));
	story_expect_write(world, 1);
	story_expect_write(world, 2);
	san_return(san_of(world));
	story_run_ms(world, 30000);
	story_expect_writes(world);
	run_converge(world);
}

static void tell_node_starts_without_array(struct world *world)
{
	story_start_fenced(world);
	lose_array(world, world->all_nodes, 0);
	story_expect_writes(world);
	story_reboot(world, 3);
	story_expect_write(world, 3);
	run_converge(world);
}

/* The daemon that decides is new, and has heard no view of node 2. */
static void tell_one_node_lacks_log_device(struct world *world)
{
	story_start_fenced(world);
	node_kill_daemon(world->nodes[1]);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 20000);
	san_vanish(san_of(world), NODE_BIT(3), SAN_LOG);
	story_reboot(world, 3);
	story_expect_write(world, 3);
	run_converge(world);
}

static void tell_only_one_node_lacks_array(struct world *world)
{
	story_start_fenced(world);
	lose_array(world, NODE_BIT(3), 0);
	story_reboot(world, 3);
	story_expect_write(world, 3);
	run_converge(world);
}

static void tell_cluster_starts_without_array(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_power_off_all(world);
	lose_array(world, world->all_nodes, 0);
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
}

static void expect_no_table(struct world *world, const char *what)
{
	story_run_ms(world, 45000);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_expect(world,
			     !world->nodes[id]->is_on || !story_device(world, id) ||
				     !story_device(world, id)->live,
			     what);
}

static void tell_newest_leg_is_absent(struct world *world)
{
	story_start_fenced(world);
	san_vanish(san_of(world), world->all_nodes, 0);
	story_expect_writes(world);
	story_power_off_all(world);
	san_return(san_of(world));
	san_vanish(san_of(world), world->all_nodes, 1);
	world_start(world);
	expect_no_table(world, "no node starts with the old leg");
	run_converge(world);
}

/* Serial numbers need not be the same on all nodes. Only one node has saved its own, and no other disk is left to compare. */
static void tell_only_leg_is_exchanged(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_power_off_all(world);
	san_exchange(san_of(world), 0);
	lose_array(world, world->all_nodes, 1);
	world_start(world);
	expect_no_table(world, "no node starts with the blank disk");
	run_converge(world);
}

/* Only the log device could tell node 1 what the other node knows, so its reconnect is refused until that is back. */
static void tell_log_is_renumbered_in_reconnect(struct world *world)
{
	struct story_io *io;

	story_start_fenced(world);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 15000);
	node_kill_daemon(world->nodes[1]);
	san_stranger_takes_log_number(san_of(world), NODE_BIT(1));
	node_start_daemon(world->nodes[1]);
	io = story_start_read(world, 1, REGION(1));
	story_run_ms(world, 15000);
	story_expect(world, !io->is_over, "a read waits");
	san_vanish(san_of(world), NODE_BIT(1), LEG_STRANGER);
	san_return(san_of(world));
	story_wait(io, 30000);
	story_expect_write(world, 1);
	run_converge(world);
}

/* The daemon works with the device that it has found, and the table still has the number that is gone. */
static void tell_table_is_renewed_with_old_log_number(struct world *world)
{
	const struct mirror_set *former;

	story_start_fenced(world);
	node_kill_daemon(world->nodes[1]);
	san_vanish(san_of(world), NODE_BIT(1), SAN_LOG);
	san_return(san_of(world));
	node_start_daemon(world->nodes[1]);
	story_expect_write(world, 1);
	story_run_ms(world, 10000);
	former = story_device(world, 1)->live;
	admin_cycle_for_daemon(world->nodes[1]->daemon, world->mirrors[0]->uuid, true);
	STORY_AWAIT(world, story_device(world, 1)->live != former);
	story_expect_writes(world);
	run_converge(world);
}

static void tell_log_is_gone_in_reconnect(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		node_kill_daemon(world->nodes[id]);
	san_vanish(san_of(world), world->all_nodes, SAN_LOG);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		node_start_daemon(world->nodes[id]);
	story_expect_writes(world);
	run_converge(world);
}

/* --- wrong disks --- */

/* The second leg is taken out, node 3 writes, and the leg returns: node 3 must have written the other one. */
static void tell_legs_are_swapped(struct world *world)
{
	story_start_fenced(world);
	san_swap_names(san_of(world), 3, 0, 1);
	story_reboot(world, 3);
	story_expect_write(world, 3);
	story_set_leg_offline(world, 1, 1, true);
	story_run_ms(world, 5000);
	story_expect_write(world, 3);
	story_set_leg_offline(world, 1, 1, false);
	run_converge(world);
}

static void tell_stranger_has_name_of_leg(struct world *world)
{
	story_start_fenced(world);
	san_name_stranger(san_of(world), NODE_BIT(3), 1);
	story_reboot(world, 3);
	story_expect_write(world, 3);
	run_converge(world);
}

/* Node 3 starts with the disks that its names lead to. A write waits until its table has been corrected. */
static void start_without_clogctl(struct world *world)
{
	struct story_io *io;

	world->settings.raw_table_per_mille = 1000;
	node_power_off(world->nodes[3]);
	story_run_ms(world, 8000);
	world->nodes[3]->has_device[0] = false;
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, check_all_joined(world));
	admin_create(world->nodes[3], 0);
	STORY_AWAIT(world, story_device(world, 3) && story_device(world, 3)->live);
	if (world->failed)
		return;
	story_expect(world, mirror_set_has_wrong_disk(story_device(world, 3)->live),
		     "the table has a wrong disk");
	io = story_start_write(world, 3, REGION(1));
	story_run_ms(world, 15000);
	story_expect(world,
		     !io->is_over || !mirror_set_has_wrong_disk(story_device(world, 3)->live),
		     "a write waits while the table has a wrong disk");
	faults_repair(world);
	story_wait(io, 30000);
	run_converge(world);
}

static void tell_raw_table_has_legs_swapped(struct world *world)
{
	story_start_fenced(world);
	san_swap_names(san_of(world), 3, 0, 1);
	start_without_clogctl(world);
}

static void tell_raw_table_has_stranger(struct world *world)
{
	story_start_fenced(world);
	san_name_stranger(san_of(world), NODE_BIT(3), 1);
	start_without_clogctl(world);
}

static void tell_raw_table_has_leg_as_log(struct world *world)
{
	story_start_fenced(world);
	san_swap_names(san_of(world), 3, 1, LEGS_LOG_PLACE);
	start_without_clogctl(world);
}

/* The leg is absent on all nodes. On one of them its name, and so its old number, has gone to an empty disk. */
static void tell_empty_stranger_on_one_node(struct world *world)
{
	const struct disk_set *set;

	story_start_fenced(world);
	san_of(world)->stranger_is_empty = true;
	san_vanish(san_of(world), world->all_nodes, 1);
	story_expect_writes(world);
	set = world->nodes[1]->store.disk_sets[0];
	san_name_stranger(san_of(world), NODE_BIT(2), 1);
	story_run_ms(world, 120000);
	story_expect(world, world->nodes[1]->store.disk_sets[0]->generation == set->generation,
		     "the disk set stays");
	run_converge(world);
}

static void tell_leg_is_exchanged(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	san_exchange(san_of(world), 0);
	story_expect_writes(world);
	run_converge(world);
}

/* Node 3 cannot change its table yet. A table that is reloaded meanwhile would have the blank disk as a complete leg. */
static void tell_leg_is_exchanged_before_change(struct world *world)
{
	char id[DISK_ID_SIZE];

	story_start_fenced(world);
	story_device(world, 3)->administration.held = true;
	san_exchange(san_of(world), 0);
	story_start_write(world, 1, REGION(1));
	story_run_ms(world, 30000);
	san_identify(san_of(world), 1, 0, id);
	story_expect(world, disk_set_place_of(world->nodes[1]->store.disk_sets[0], id) < 0,
		     "the blank disk is not the mirror's yet");
	fiber_unlock(&story_device(world, 3)->administration);
	story_expect_writes(world);
	run_converge(world);
}

static void exchange_while_down(struct world *world, uint32_t disk)
{
	story_start_fenced(world);
	story_expect_writes(world);
	story_run_ms(world, 15000);
	story_power_off_all(world);
	san_exchange(san_of(world), disk);
	world_start(world);
	STORY_AWAIT(world, story_is_running(world, 1));
	if (!world->failed)
		story_wait(story_start_read(world, 1, REGION(8)), 30000);
	run_converge(world);
}

static void tell_leg_is_exchanged_while_down(struct world *world)
{
	exchange_while_down(world, 0);
}

static void tell_log_is_exchanged_while_down(struct world *world)
{
	exchange_while_down(world, SAN_LOG);
}

/* All nodes have saved that the log is to be on its device, and whether a table has attached with it. */
static bool log_is_back(const struct world *world, bool was_used)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct legs_entry entry = store_heard_entry(world->nodes[id], 0);

		if (entry.layout.log_in_memory || legs_entry_was_used(&entry) != was_used)
			return false;
	}
	return true;
}

static void move_log_to_memory(struct world *world)
{
	story_start_fenced(world);
	story_break_log(world);
	story_expect_writes(world);
	faults_mend_disks(world);
}

/* The first power failure loses the log in memory. The second comes before the full resync is on the log device. */
static void return_log_in_two_blackouts(struct world *world)
{
	struct disk *disk = world->mirrors[0]->log_disk;

	STORY_AWAIT(world, log_is_back(world, false));
	story_power_off_all(world);
	disk->slow_factor = 1000;
	world_start(world);
	STORY_AWAIT(world, log_is_back(world, true));
	story_power_off_all(world);
	disk->slow_factor = 1;
}

static void expect_full_resync_at_start(struct world *world)
{
	uint64_t copies = world->counts.of[COUNT_COPIES];

	world_start(world);
	story_expect_writes(world);
	STORY_AWAIT(world, story_status(world, 1).out_of_sync == 0);
	story_expect(world,
		     world->counts.of[COUNT_COPIES] - copies >= world->mirrors[0]->region_count,
		     "everything is copied");
	run_converge(world);
}

static void tell_log_returns_in_two_blackouts(struct world *world)
{
	move_log_to_memory(world);
	return_log_in_two_blackouts(world);
	expect_full_resync_at_start(world);
}

/* Node 3 is late for the move to memory, and still writes the log device when that works again. */
static void tell_returning_log_knows_its_failure(struct world *world)
{
	story_start_fenced(world);
	story_device(world, 3)->administration.held = true;
	story_break_log(world);
	story_start_write(world, 1, REGION(1));
	STORY_AWAIT(world, store_heard_entry(world->nodes[3], 0).layout.log_in_memory);
	faults_mend_disks(world);
	story_run_ms(world, 3000);
	fiber_unlock(&story_device(world, 3)->administration);
	story_expect_writes(world);
	return_log_in_two_blackouts(world);
	expect_full_resync_at_start(world);
}

static void tell_leg_goes_before_log_is_rewritten(struct world *world)
{
	move_log_to_memory(world);
	return_log_in_two_blackouts(world);
	san_vanish(san_of(world), world->all_nodes, 2);
	expect_full_resync_at_start(world);
}

/* --- /var/lib/clogd --- */

/* The nodes that are on give up the first leg, and `writer` writes without it. After a power failure the leg is back. */
static void drop_first_leg_and_power_off(struct world *world, uint32_t writer)
{
	story_run_ms(world, 10000);
	lose_array(world, world->all_nodes, 0);
	story_expect_write(world, writer);
	story_power_off_all(world);
	san_return(san_of(world));
}

/* Only node 2 still knows that the first leg is old. */
static void tell_node_is_reinstalled(struct world *world)
{
	story_start_fenced(world);
	node_power_off(world->nodes[3]);
	drop_first_leg_and_power_off(world, 1);
	store_lose(world->nodes[1]);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[3]);
	expect_no_table(world, "nodes that may not know the newest leg do not start");
	run_converge(world);
}

/* Node 3 has missed that the first leg is old, no log device tells, and all daemons start with replace-legs = off. */
static void tell_change_is_told_when_switched_off(struct world *world)
{
	story_start_fenced(world);
	node_power_off(world->nodes[3]);
	drop_first_leg_and_power_off(world, 1);
	world->settings.switched_off_s = 1;
	world->nodes[2]->has_device[0] = false;
	node_power_on(world->nodes[2]);
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, story_is_running(world, 3));
	if (!world->failed)
		story_wait(story_start_read(world, 3, REGION(8)), 30000);
	run_converge(world);
}

/* No node could save that the first leg is out of use. So it stays in use, and writes wait. */
static void tell_stores_are_full(struct world *world)
{
	struct story_io *io;
	const void *record;

	story_start_fenced(world);
	for (uint32_t id = 1; id <= 3; id++)
		world->nodes[id]->is_store_full = true;
	record = world->nodes[1]->heard_legs[0].bytes;
	story_break_leg(world, 0);
	io = story_start_write(world, 1, REGION(5));
	story_run_ms(world, 30000);
	story_expect(world, !io->is_over, "a write waits");
	story_expect(world, world->nodes[1]->heard_legs[0].bytes == record, "the leg stays in use");
	story_power_off_all(world);
	run_converge(world);
}

/* The first leg fails on node 3, and stays in use because of node 2. Node 1 boots, and must hear from node 4 as well. */
static void tell_server_joins_during_alarm(struct world *world)
{
	struct story_io *io;

	story_start_fenced(world);
	node_power_off(world->nodes[1]);
	story_run_ms(world, 20000);
	world->nodes[2]->is_store_full = true;
	story_legs(world)->broken[3][0] = true;
	io = story_start_write(world, 3, REGION(5));
	story_run_ms(world, 2000);
	node_power_on(world->nodes[1]);
	story_run_ms(world, 10000);
	world->nodes[2]->is_store_full = false;
	story_wait(io, 20000);
	run_converge(world);
}

static bool are_all_suspended(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (!story_device(world, id)->suspended)
			return false;
	return true;
}

/*
 * The first leg returns under another number while its failure cannot be saved. Each node suspends its mirror for a new table,
 * and waits until that leg has been dropped.
 */
static void tell_all_wait_for_first_leg(struct world *world)
{
	story_start_fenced(world);
	story_expect_writes(world);
	world->nodes[1]->is_store_full = true;
	san_vanish(san_of(world), world->all_nodes, 0);
	for (uint32_t id = 1; id <= 3; id++)
		(void)story_start_write(world, id, REGION(id));
	story_run_ms(world, 1000);
	san_return(san_of(world));
	STORY_AWAIT(world, are_all_suspended(world));
	story_run_ms(world, 5000);
	world->nodes[1]->is_store_full = false;
	story_expect_writes(world);
	run_converge(world);
}

/* Nodes 1 and 2 are two of the three that are not fenced, but only node 5 knows that the first leg was given up. */
static void tell_fenced_nodes_count(struct world *world)
{
	story_start_fenced(world);
	node_power_off(world->nodes[1]);
	node_power_off(world->nodes[2]);
	drop_first_leg_and_power_off(world, 3);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	node_power_on(world->nodes[5]);
	world->nodes[5]->daemon_wanted = false;
	node_kill_daemon(world->nodes[5]);
	story_run_ms(world, 60000);
	story_expect(world, !story_is_running(world, 1), "the mirror waits for node 5");
	node_start_daemon(world->nodes[5]);
	run_converge(world);
}

/* The second leg is taken out of use although no node can save that, and misses a write. */
static void drop_leg_unsaved(struct world *world)
{
	story_start_fenced(world);
	story_write(world, 1, REGION(5));
	for (uint32_t id = 1; id <= 3; id++)
		world->nodes[id]->is_store_full = true;
	story_break_leg(world, 1);
	story_write(world, 1, REGION(5));
	story_run_ms(world, 10000);
}

static void tell_unsaved_change_outlives_daemons(struct world *world)
{
	uint32_t devices_id;

	drop_leg_unsaved(world);
	devices_id = story_device(world, 1)->live->devices_id;
	for (uint32_t id = 1; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	for (uint32_t id = 1; id <= 3; id++)
		node_start_daemon(world->nodes[id]);
	story_expect(world,
		     store_published_entry(world->nodes[1], 0).layout.devices_id == devices_id,
		     "the next daemon knows the legs in use");
	story_expect_writes(world);
	run_converge(world);
}

/* After a power failure the saved records call the second leg complete, and the first one is gone. */
static void tell_unsaved_change_is_lost(struct world *world)
{
	drop_leg_unsaved(world);
	story_power_off_all(world);
	faults_mend_disks(world);
	san_vanish(san_of(world), world->all_nodes, 0);
	for (uint32_t id = 1; id <= 3; id++) {
		world->nodes[id]->is_store_full = false;
		node_power_on(world->nodes[id]);
	}
	story_run_ms(world, 30000);
	story_expect(world, faults_lack_witnesses(world->mirrors[0], false),
		     "any of the nodes may have run alone and forgotten it");
	(void)faults_lack_witnesses(world->mirrors[0], true);
	story_run_ms(world, 60000);
	story_expect(world, !story_is_running(world, 1), "the mirror waits for its first leg");
	san_return(san_of(world));
	run_converge(world);
}

/* Node 2 may have missed that the second leg was dropped. So only the administrator can do without the first one. */
static void tell_only_trusted_leg_is_lost(struct world *world)
{
	struct mirror *mirror = world->mirrors[0];

	story_start_fenced(world);
	story_write(world, 1, REGION(5));
	story_settle(world);
	story_power_off_all(world);
	world->nodes[2]->has_unsaved = true;
	world->nodes[2]->store.witness.size = 1;
	mirror->exchanged = 0;
	san_exchange(&mirror->san, 0);
	run_converge(world);
	story_expect(world, mirror->definition->disks[0] == 1,
		     "the mirror has needed another table");
}

/* The first leg returns while node 2 cannot save, and so stays second. The daemon that decides is then restarted. */
static void tell_order_is_restored(struct world *world)
{
	story_start_fenced(world);
	story_break_leg(world, 0);
	story_write(world, 1, REGION(5));
	world->nodes[2]->is_store_full = true;
	faults_mend_disks(world);
	story_set_leg_offline(world, 1, 0, false);
	story_run_ms(world, 20000);
	node_kill_daemon(world->nodes[1]);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 20000);
	story_expect(world, story_device(world, 3)->live->leg_order[0] == 1, "the order stays");
	world->nodes[2]->is_store_full = false;
	story_run_ms(world, 20000);
	story_expect(world, story_device(world, 3)->live->leg_order[0] == 0, "it is restored");
	run_converge(world);
}

static void volatile_legs(struct settings *settings)
{
	story_recommended(settings);
	settings->volatile_legs = true;
	settings->mirrors[0].region_count = 128;
}

static void different_identities(struct settings *settings)
{
	story_recommended(settings);
	settings->identities[2] = IDENTITY_SERIAL;
	settings->identities[3] = IDENTITY_LOCAL_SERIAL;
}

static void serials(struct settings *settings)
{
	story_recommended(settings);
	for (uint32_t id = 1; id <= 3; id++)
		settings->identities[id] = IDENTITY_SERIAL;
}

static void two_nodes(struct settings *settings)
{
	story_recommended(settings);
	settings->two_node = true;
}

static void no_identities(struct settings *settings)
{
	story_recommended(settings);
	for (uint32_t id = 1; id <= settings->node_count; id++)
		settings->identities[id] = IDENTITY_NONE;
}

/* Nodes 1 and 2 wait for node 3 with the next table loaded. The daemons die, and an administrator resumes both. */
static void resume_next_tables(struct world *world, bool under_new_daemons)
{
	struct story_io *write;

	story_start_fenced(world);
	story_device(world, 3)->administration.held = true;
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 3000);
	for (uint32_t id = 1; id <= 3; id++)
		node_kill_daemon(world->nodes[id]);
	for (uint32_t id = 1; id <= 3 && under_new_daemons; id++) {
		story_device(world, id)->administration.held = true;
		node_start_daemon(world->nodes[id]);
	}
	story_run_ms(world, 1000);
	for (uint32_t id = 1; id <= 2; id++) {
		story_expect(world, story_device(world, id)->suspended, "the node waits");
		story_device(world, id)->administration.held = false;
		story_resume(world, id);
	}
	story_run_ms(world, 1000);
	for (uint32_t id = 1; id <= 3 && !under_new_daemons; id++)
		node_start_daemon(world->nodes[id]);
	write = story_start_write(world, 1, REGION(4));
	story_run_ms(world, 20000);
	story_start_read(world, 3, REGION(4));
	story_run_ms(world, 10000);
	story_expect(world, !write->is_over, "no write leaves out the leg that node 3 reads");
	story_device(world, 3)->administration.held = false;
	story_wait(write, 60000);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

static void tell_next_table_is_resumed_by_hand(struct world *world)
{
	resume_next_tables(world, false);
}

static void tell_next_table_is_unknown(struct world *world)
{
	resume_next_tables(world, true);
}

const struct story disk_stories[] = {
	{"leg_fails_while_suspended", "a leg is dropped although no node has the mirror live", 1,
	 LOG_TYPE_DISK, tell_leg_fails_while_suspended, story_with_three_legs},
	{"array_fails", "a leg that fails with the log device gets only what it has missed", 3,
	 LOG_TYPE_DISK, tell_array_fails, volatile_legs},
	{"disks_vanish", "a leg, the log device and both return under other numbers", 3,
	 LOG_TYPE_DISK, tell_disks_vanish, story_recommended},
	{"disks_vanish_without_identities", "the same by their names alone", 3, LOG_TYPE_DISK,
	 tell_disks_vanish, no_identities},
	{"all_disks_are_renumbered",
	 "a node loses all disks, and gets them back under other numbers", 3, LOG_TYPE_DISK,
	 tell_all_disks_are_renumbered, story_recommended},
	{"idle_disks_are_renumbered", "also if it has not used them meanwhile", 3, LOG_TYPE_DISK,
	 tell_idle_disks_are_renumbered, story_recommended},
	{"new_mirror_is_renumbered", "also while its first leg is the only complete one", 3,
	 LOG_TYPE_DISK, tell_new_mirror_is_renumbered, story_recommended},
	STORY_WITH(node_lacks_all_disks, "the others go on when a leg fails for them", 3,
		   LOG_TYPE_DISK, story_recommended),
	{"log_returns_in_two_blackouts", "a log device counts only when it has been rewritten", 3,
	 LOG_TYPE_DISK, tell_log_returns_in_two_blackouts, story_recommended},
	{"returning_log_knows_its_failure", "whatever record it has", 3, LOG_TYPE_DISK,
	 tell_returning_log_knows_its_failure, story_recommended},
	{"leg_goes_before_log_is_rewritten", "and also if the legs change in between", 3,
	 LOG_TYPE_DISK, tell_leg_goes_before_log_is_rewritten, story_with_three_legs},
	{"node_starts_without_array", "a node reboots while a leg and the log device are absent", 3,
	 LOG_TYPE_DISK, tell_node_starts_without_array, story_recommended},
	{"only_one_node_lacks_array", "the others drop the disks that a starting node lacks", 3,
	 LOG_TYPE_DISK, tell_only_one_node_lacks_array, story_recommended},
	{"one_node_lacks_log_device", "it starts, and the log moves to memory", 3, LOG_TYPE_DISK,
	 tell_one_node_lacks_log_device, story_recommended},
	{"cluster_starts_without_array", "all nodes start without the first leg and the log device",
	 3, LOG_TYPE_DISK, tell_cluster_starts_without_array, story_recommended},
	{"newest_leg_is_absent", "no node starts while only an old leg is there", 3, LOG_TYPE_DISK,
	 tell_newest_leg_is_absent, story_recommended},
	{"only_leg_is_exchanged", "or a disk with another serial number", 3, LOG_TYPE_DISK,
	 tell_only_leg_is_exchanged, serials},
	{"log_is_renumbered_in_reconnect", "a new daemon opens the log device by its identity", 2,
	 LOG_TYPE_DISK, tell_log_is_renumbered_in_reconnect, two_nodes},
	{"table_is_renewed_with_old_log_number", "so does a reload of that table", 3, LOG_TYPE_DISK,
	 tell_table_is_renewed_with_old_log_number, story_recommended},
	{"log_is_gone_in_reconnect", "all daemons restart, and go on without the log device", 3,
	 LOG_TYPE_DISK, tell_log_is_gone_in_reconnect, story_recommended},
	{"legs_are_swapped", "a node finds its legs under each other's names", 3, LOG_TYPE_DISK,
	 tell_legs_are_swapped, story_recommended},
	{"legs_are_swapped_with_local_serials", "the same where each node has other identities", 3,
	 LOG_TYPE_DISK, tell_legs_are_swapped, different_identities},
	{"stranger_has_name_of_leg", "a node finds the leg, and leaves the stranger alone", 3,
	 LOG_TYPE_DISK, tell_stranger_has_name_of_leg, story_recommended},
	{"raw_table_has_legs_swapped", "a table with its legs in another order is refused", 3,
	 LOG_TYPE_DISK, tell_raw_table_has_legs_swapped, story_recommended},
	{"raw_table_has_stranger", "a table with a foreign leg is refused", 3, LOG_TYPE_DISK,
	 tell_raw_table_has_stranger, story_recommended},
	{"raw_table_has_leg_as_log", "a table with leg and log device swapped is refused", 3,
	 LOG_TYPE_DISK, tell_raw_table_has_leg_as_log, story_recommended},
	{"empty_stranger_on_one_node", "an empty disk is no replacement unless all nodes have it",
	 3, LOG_TYPE_DISK, tell_empty_stranger_on_one_node, story_recommended},
	{"leg_is_exchanged", "a blank disk in the place of a leg gets everything", 3, LOG_TYPE_DISK,
	 tell_leg_is_exchanged, story_recommended},
	{"leg_is_exchanged_with_different_identities",
	 "the same where each node has other identities", 3, LOG_TYPE_DISK, tell_leg_is_exchanged,
	 different_identities},
	{"leg_is_exchanged_before_change",
	 "a blank disk is adopted only when its place is out of use", 3, LOG_TYPE_DISK,
	 tell_leg_is_exchanged_before_change, story_recommended},
	{"only_trusted_leg_is_lost", "the manual's way to start from the second leg loses nothing",
	 3, LOG_TYPE_DISK, tell_only_trusted_leg_is_lost, story_recommended},
	{"leg_is_exchanged_while_down", "a blank first leg is not read", 3, LOG_TYPE_DISK,
	 tell_leg_is_exchanged_while_down, story_recommended},
	{"log_is_exchanged_while_down", "a blank log device is written anew", 3, LOG_TYPE_DISK,
	 tell_log_is_exchanged_while_down, story_recommended},
	{"node_is_reinstalled", "a node that remembers nothing is no witness", 3, LOG_TYPE_DISK,
	 tell_node_is_reinstalled, story_recommended},
	{"change_is_told_when_switched_off",
	 "a node learns of a change even with replace-legs = off", 3, LOG_TYPE_DISK,
	 tell_change_is_told_when_switched_off, story_recommended},
	{"order_is_restored", "a new server hears from all nodes that they can save", 3,
	 LOG_TYPE_DISK, tell_order_is_restored, story_recommended},
	{"unsaved_change_outlives_daemons", "a change that was not saved is kept until a reboot", 3,
	 LOG_TYPE_CORE, tell_unsaved_change_outlives_daemons, story_recommended},
	{"unsaved_change_is_lost", "after that, only the first leg is trusted", 3, LOG_TYPE_CORE,
	 tell_unsaved_change_is_lost, story_recommended},
	{"fenced_nodes_count", "a start needs the daemons of most nodes, fenced or not", 5,
	 LOG_TYPE_DISK, tell_fenced_nodes_count, story_recommended},
	{"next_table_is_resumed_by_hand", "its writes wait until no node has the former one", 3,
	 LOG_TYPE_DISK, tell_next_table_is_resumed_by_hand, story_recommended},
	{"next_table_is_unknown", "two such nodes do not wait for each other", 3, LOG_TYPE_DISK,
	 tell_next_table_is_unknown, story_recommended},
	{"stores_are_full", "the first leg stays in use while that cannot be saved", 3,
	 LOG_TYPE_DISK, tell_stores_are_full, story_recommended},
	STORY_WITH(all_wait_for_first_leg, "it is dropped then, although all nodes are suspended",
		   3, LOG_TYPE_DISK, story_recommended),
	STORY_WITH(server_joins_during_alarm, "all nodes report to it, also those whose disks work",
		   4, LOG_TYPE_DISK, story_recommended),
};
const size_t disk_story_count = sizeof(disk_stories) / sizeof(disk_stories[0]);

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stories in which clogd breaks a promise today, each in a case that the documentation names (checks/excuses.h). Such a story
 * must fail in the expected way. When its case is fixed it moves to stories.c, and its excuse goes. None is ever added for a
 * new fault: check-sim pins their number.
 */
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"

/* --- disks --- */

/* A new daemon says "in sync" of every region until the next suspend. So a read that fails on the first leg goes to the other. */
static void tell_restart_during_resync(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	story_run_ms(world, 5000);
	node_kill_daemon(world->nodes[1]);
	story_legs(world)->broken[1][0] = true;
	story_start_read(world, 1, REGION(40));
	story_run_ms(world, 500);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 20000);
	story_limit_resync(world, 0);
	run_converge(world);
}

/* A node has died. The first leg fails during the resync, and a region that is still out of sync is read. */
static void tell_first_leg_fails_during_resync(struct world *world)
{
	story_start(world);
	story_start_endless_writer(world, 2, REGION(5), 0);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[2]);
	fencer_start(world);
	STORY_AWAIT(world, !check_all_resynced(world));
	story_legs(world)->broken[1][0] = true;
	story_start_read(world, 1, REGION(5));
	story_run_ms(world, 5000);
	run_converge(world);
}

/*
 * One leg cannot be read for a moment, and later the other one. A kernel reads no leg again that it had an error of: clogd
 * gives it a new table, and then it reads both.
 */
static void tell_each_leg_had_an_error(struct world *world)
{
	struct legs *legs = story_legs(world);

	story_start(world);
	story_write(world, 1, REGION(20)); /* its kernel hears that all is in sync */
	for (uint32_t leg = 0; leg < 2; leg++) {
		struct story_io *io = story_start_read(world, 1, REGION(20));

		legs->broken[1][leg] = true;
		/* Not so long that a look at the legs meets it. */
		STORY_AWAIT(world, io->is_over);
		legs->broken[1][leg] = false;
		story_expect(world, leg > 0 || io->status == 0,
			     "the first error does not end the read");
		story_run_ms(world, 5000);
	}
	story_wait(story_start_read(world, 1, REGION(21)), 1000);
}

/* The log device has no room for a backup. The next log writer's marks land first, and all nodes lose power. */
static void tell_late_write_and_blackout(struct world *world)
{
	struct disk *disk = world->mirrors[0]->log_disk;
	uint32_t other;

	story_start(world);
	other = story_kill_slow_log_writer(world) % 3 + 1;
	story_start_endless_writer(world, other, REGION(5), 0);
	STORY_AWAIT(world, disk_is_late(disk, 5) || world->counts.of[COUNT_DISK_LATE]);
	STORY_AWAIT(world, moment_is_torn(world->nodes[other]));
	story_power_off_all(world);
	run_converge(world);
}

/* The kernel writes on without a log, and its node dies between the legs of such a write. */
static void tell_log_fails_without_handle_errors(struct world *world)
{
	story_start(world);
	story_break_log(world);
	story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, moment_is_torn(world->nodes[1]));
	story_power_off_all(world);
	run_converge(world);
}

/* --- changes of legs --- */

static void first_leg_fails(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_legs(world)->broken[id][0] = id != 3;
	story_start_write(world, 1, REGION(5));
}

/* Node 3 is suspended and partitioned while the others give up the first leg. It is resumed after its return. */
static void tell_outdated_table_is_resumed(struct world *world)
{
	story_start(world);
	story_suspend(world, 3);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	first_leg_fails(world);
	story_run_ms(world, 10000);
	story_write(world, 1, REGION(6));
	bus_heal(&world->bus);
	story_run_ms(world, 5000);
	story_start_read(world, 3, REGION(6));
	story_resume(world, 3);
	story_run_ms(world, 10000);
	run_converge(world);
}

/* Node 3 has suspended its mirror for a change. Its daemon has no room for requests, and the mirror is resumed, by an
 * administrator or by the helper. The others change the legs once more, and do not wait for it. */
static void tell_resume_during_change(struct world *world)
{
	struct mapped_device *device;
	struct daemon *daemon;

	story_start(world);
	device = story_device(world, 3);
	daemon = world->nodes[3]->daemon;
	story_set_leg_offline(world, 1, 1, true);
	story_run_ms(world, 5000);
	story_set_leg_offline(world, 1, 1, false);
	/* A daemon that is about to read its socket would notice the overrun at once. */
	STORY_AWAIT(world, device->suspended && !device->administration.held && !daemon->draining);
	daemon_overrun(daemon, 15 * US_PER_S);
	story_run_ms(world, 200);
	story_resume(world, 3);
	story_run_ms(world, 5000);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 2000);
	story_write(world, 1, REGION(6));
	story_wait(story_start_read(world, 3, REGION(6)), 1000);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* Without fencing, nothing stops it. */
static void tell_partitioned_node_reads(struct world *world)
{
	story_start(world);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 5000);
	first_leg_fails(world);
	story_run_ms(world, 10000);
	story_write(world, 1, REGION(6));
	story_wait(story_start_read(world, 3, REGION(6)), 1000);
	run_converge(world);
}

/* --- fencing and quorum --- */

/* It writes on where it has marks, the others resync that region, and it loses power before it can tell them. */
static void tell_unfenced_node_dies(struct world *world)
{
	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 6000);
	STORY_AWAIT(world, moment_is_torn(world->nodes[3]));
	node_power_off(world->nodes[3]);
	run_converge(world);
}

/* It keeps its marks, and the others take the regions for clean once they have resynced them. Its return repairs that. */
static void tell_unfenced_node_returns(struct world *world)
{
	story_start(world);
	story_keep_writing(world, 3, 5);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(3));
	story_run_ms(world, 8000);
	run_converge(world);
}

/* Node 2 is down while node 1 gives something up and writes. Then node 1 dies, and node 2 gets the quorum device's votes. */
static void continue_alone(struct world *world)
{
	story_start(world);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 15000);
}

static void hand_over(struct world *world)
{
	node_power_off(world->nodes[1]);
	faults_mend_disks(world);
	node_power_on(world->nodes[2]);
	story_run_ms(world, 30000);
}

/* Node 2 copies the leg that node 1 had given up over the other one. */
static void tell_second_quorum_uses_old_leg(struct world *world)
{
	continue_alone(world);
	story_legs(world)->broken[1][0] = true;
	story_wait(story_start_write(world, 1, REGION(5)), 20000);
	hand_over(world);
	run_converge(world);
}

/* Node 1 dies between the legs of a write that only its log in memory knew of. */
static void tell_second_quorum_trusts_old_log(struct world *world)
{
	continue_alone(world);
	world->mirrors[0]->log_disk->bad[1] = true;
	story_wait(story_start_write(world, 1, REGION(9)), 20000);
	story_run_ms(world, 5000);
	story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, moment_is_torn(world->nodes[1]));
	hand_over(world);
	run_converge(world);
}

/* --- mirrors and applications --- */

/* A write goes to the first leg only, and its node loses power before a daemon has ordered the resync. */
static void tell_standby_and_node_die(struct world *world)
{
	story_start(world);
	story_write(world, 1, REGION(63));
	story_settle(world);
	story_write_first_leg_only(world, REGION(5));
	node_power_off(world->nodes[1]);
	story_run_ms(world, 10000);
	run_converge(world);
}

/* --- the settings --- */

static void alone(struct settings *settings)
{
	settings->clients_per_node = 0;
	settings->leg_delay_us = 20 * US_PER_MS;
}

static void with_legs(struct settings *settings)
{
	alone(settings);
	settings->replaces_legs = true;
}

static void with_quick_legs(struct settings *settings)
{
	with_legs(settings);
	settings->leg_delay_us = US_PER_MS;
}

static void with_fencing(struct settings *settings)
{
	with_legs(settings);
	settings->fencing = true;
	settings->fence_per_mille = 1000;
}

static void with_quorum_device(struct settings *settings)
{
	with_legs(settings);
	settings->quorum_device = true;
}

/* The table has a device-set number, but clogd replaces no legs, and so does not split it for a resync. */
static void with_number(struct settings *settings)
{
	alone(settings);
	settings->fault_weights[FAULT_REPLACE] = 1;
	settings->resync_limit = 64 * 1024;
}

static void without_handle_errors(struct settings *settings)
{
	alone(settings);
	settings->mirrors[0].handle_errors = false;
}

static void with_deaf_anchor(struct settings *settings)
{
	alone(settings);
	settings->anchor_is_deaf = true;
}

static void with_late_writes(struct settings *settings)
{
	alone(settings);
	settings->late_disk_writes = true;
}

const struct known_failure known_failures[] = {

	{{"restart_during_resync", "a node reads a leg that is not resynced yet", 2, LOG_TYPE_DISK,
	  tell_restart_during_resync, with_number},
	 EXCUSE_RESTART_IN_RESYNC,
	 VIOLATION_STALE_READ,
	 0},
	{{"first_leg_fails_during_resync", "a read fails although a complete leg works", 3,
	  LOG_TYPE_DISK, tell_first_leg_fails_during_resync, with_fencing},
	 EXCUSE_FIRST_LEG_IN_RESYNC,
	 VIOLATION_IO_ERROR,
	 0},
	{{"each_leg_had_an_error", "a read fails although a leg works", 3, LOG_TYPE_DISK,
	  tell_each_leg_had_an_error, with_quick_legs},
	 EXCUSE_EACH_LEG_FAILED,
	 VIOLATION_IO_ERROR,
	 0},
	{{"late_write_and_blackout", "the log device shows a dirty region as clean", 3,
	  LOG_TYPE_DISK, tell_late_write_and_blackout, with_late_writes},
	 EXCUSE_LATE_LOG_WRITE,
	 VIOLATION_LEGS_DIFFER,
	 0},
	{{"log_fails_without_handle_errors", "the legs differ in a clean region", 3, LOG_TYPE_DISK,
	  tell_log_fails_without_handle_errors, without_handle_errors},
	 EXCUSE_ERRORS_IGNORED,
	 VIOLATION_LEGS_DIFFER,
	 0},
	{{"outdated_table_is_resumed", "a node reads a leg that the others have given up", 3,
	  LOG_TYPE_DISK, tell_outdated_table_is_resumed, with_legs},
	 EXCUSE_OUTDATED_TABLE,
	 VIOLATION_STALE_READ,
	 0},
	{{"resume_during_change", "the same after a resume by hand during the change", 3,
	  LOG_TYPE_DISK, tell_resume_during_change, with_fencing},
	 EXCUSE_RESUMED_DURING_CHANGE,
	 VIOLATION_STALE_READ,
	 EXCUSE_BIT(OUTDATED_TABLE)},
	{{"partitioned_node_reads", "without fencing, it reads old data", 3, LOG_TYPE_DISK,
	  tell_partitioned_node_reads, with_legs},
	 EXCUSE_PARTITIONED_READER,
	 VIOLATION_STALE_READ,
	 0},
	{{"unfenced_node_returns", "a region counts as clean while a partitioned node writes it", 3,
	  LOG_TYPE_DISK, tell_unfenced_node_returns, alone},
	 EXCUSE_UNFENCED_WRITER,
	 VIOLATION_MARK_UNKNOWN,
	 0},
	{{"unfenced_node_dies", "the legs differ where it wrote during a partition", 3,
	  LOG_TYPE_DISK, tell_unfenced_node_dies, alone},
	 EXCUSE_UNFENCED_WRITER,
	 VIOLATION_LEGS_DIFFER,
	 0},
	{{"second_quorum_uses_old_leg", "an acknowledged write is overwritten on both legs", 2,
	  LOG_TYPE_CORE, tell_second_quorum_uses_old_leg, with_quorum_device},
	 EXCUSE_FORGOTTEN_LEG,
	 VIOLATION_LOST_WRITE,
	 EXCUSE_BIT(OUTDATED_TABLE)},
	{{"second_quorum_trusts_old_log", "the legs differ in a clean region", 2, LOG_TYPE_DISK,
	  tell_second_quorum_trusts_old_log, with_quorum_device},
	 EXCUSE_FORGOTTEN_LOG,
	 VIOLATION_LEGS_DIFFER,
	 0},
	{{"standby_and_node_die", "an acknowledged write is on one leg, in a clean region", 3,
	  LOG_TYPE_DISK, tell_standby_and_node_die, with_deaf_anchor},
	 EXCUSE_STANDBY_KILLED,
	 VIOLATION_LEGS_DIFFER,
	 0},
};

const size_t known_failure_count = sizeof(known_failures) / sizeof(known_failures[0]);

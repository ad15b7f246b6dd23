/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about faults that nothing reports when they begin: unreadable sectors, legs that hang, machines that stand still. */
#include "tests/sim/checks/check.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/hang_watch.h"

#define NODES 3

static void tell_sector_is_unreadable(struct world *world)
{
	story_start_fenced(world);
	story_write(world, 1, REGION(3));
	story_legs(world)->unreadable[0][REGION(3)] = true;
	for (uint32_t id = 1; id <= NODES; id++) {
		struct story_io *read = story_start_read(world, id, REGION(3));

		story_wait(read, 1000);
		story_expect(world, read->status == 0, "the other leg is read");
	}
	story_expect(world, world->counts.of[COUNT_BAD_READS] >= NODES,
		     "each node has met the sector");
	run_converge(world);
}

/* Node 1 gets a new table during the resync after a crash, and then reads a bad sector of the first leg. */
static struct story_io *read_bad_sector_in_resync(struct world *world)
{
	struct story_io *read;

	story_start_fenced(world);
	story_write(world, 1, REGION(3));
	story_limit_resync(world, 64 * 1024);
	for (uint32_t region = 5; region <= 15; region++)
		story_keep_writing(world, 3, region);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[3]);
	STORY_AWAIT(world, !check_all_resynced(world));
	story_run_ms(world, 8000);
	admin_reload(world->nodes[1], 0);
	story_run_ms(world, 1000);
	story_legs(world)->unreadable[0][REGION(3)] = true;
	read = story_start_read(world, 1, REGION(3));
	story_wait(read, 1000);
	return read;
}

static void expect_reads_in_resync(struct world *world)
{
	struct story_io *read;

	story_expect(world, !check_all_resynced(world), "the resync is still under way");
	read = story_start_read(world, 1, REGION(15) + 3);
	story_wait(read, 5000);
	story_expect(world, read->status == 0, "other regions can be read");
	story_limit_resync(world, 0);
	run_converge(world);
}

/* A table that has never been in sync reads the regions that are out of sync from the first leg only, and not after an error. */
static void tell_sector_is_unreadable_in_resync(struct world *world)
{
	(void)read_bad_sector_in_resync(world);
	story_run_ms(world, 3000);
	expect_reads_in_resync(world);
}

static void without_handling(struct settings *settings)
{
	story_recommended(settings);
	settings->replaces_legs = false;
	settings->leg_delay_us = 50000;
	settings->fault_weights[FAULT_REPLACE] = 1; /* tables get a device-set number */
}

/* After the failed copy the kernel distrusts the first leg, and would read a region that it writes from the blank one. */
static void tell_region_is_written_after_failed_copy(struct world *world)
{
	struct story_io *write;

	story_legs(world)->unreadable[0][REGION(3) + 1] = true;
	world_start(world);
	run_start_checks(world);
	STORY_AWAIT(world, world->counts.of[COUNT_BAD_READS]);
	story_run_ms(world, 200);
	story_legs(world)->content[1][REGION(3) + 2] = LEG_GARBAGE;
	story_start_endless_writer(world, 1, REGION(3), 0);
	for (uint32_t i = 0; i < 300; i++) {
		story_start_read(world, 1, REGION(3) + 2);
		story_run_ms(world, 10);
	}
	story_expect(
		world,
		daemon_log_status(world->nodes[1]->daemon, world->mirrors[0]->uuid).writes_wait,
		"the status says that writes wait");
	write = story_start_write(world, 1, REGION(3) + 1);
	story_wait(write, 30000);
	run_converge(world);
}

static void tell_labelled_reads_pass_bad_sector(struct world *world)
{
	story_expect(world, read_bad_sector_in_resync(world)->status == 0, "the other leg is read");
	expect_reads_in_resync(world);
}

static void tell_hanging_leg_is_given_up(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	hang_watch_cut_paths(world->mirrors[0], world->all_nodes, 0);
	write = story_start_write(world, 2, REGION(3));
	story_run_ms(world, 19000);
	story_expect(world, !write->is_over, "the leg gets the whole disk-timeout");
	story_wait(write, 5000);
	story_expect(world, write->status == 0, "the write goes to the other leg");
	story_expect_writes(world);
	run_converge(world);
}

static void tell_all_legs_hang(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	hang_watch_cut_paths(world->mirrors[0], world->all_nodes, 0);
	write = story_start_write(world, 2, REGION(3));
	story_run_ms(world, 10000);
	hang_watch_cut_paths(world->mirrors[0], world->all_nodes, 1);
	story_run_ms(world, 60000);
	story_expect(world, !write->is_over && !world->counts.of[COUNT_RELEASES],
		     "no I/O is made to fail");
	faults_mend_disks(world);
	story_wait(write, 5000);
	story_expect(world, write->status == 0, "the write completes");
	run_converge(world);
}

/* Node 3 is paused with its clock while it uses its slot. It runs on, begins a first write, and is fenced in the middle of it. */
static void tell_paused_node_outlasts_lease(struct world *world)
{
	story_start(world);
	/* Its application keeps the lock of that block. */
	story_write(world, 3, REGION(51));
	story_run_ms(world, 15000);
	for (uint32_t region = 0; region < 20; region++) {
		story_write(world, 3, REGION(2 * region));
		story_run_ms(world, 10);
	}
	node_freeze(world->nodes[3], 10 * US_PER_S, true, 3 * US_PER_S);
	story_run_ms(world, 10000);
	story_start_write(world, 3, REGION(51));
	STORY_AWAIT(world, moment_is_torn(world->nodes[3]));
	node_power_off(world->nodes[3]);
	fencer_start(world);
	STORY_AWAIT(world, !legs_differ(story_legs(world), 51));
	run_converge(world);
}

static void labelled(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
	settings->mark_ahead_regions = 0;
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, labelled)

const struct story silent_stories[] = {
	STORY(sector_is_unreadable, "a read that fails on one leg is repeated on the other"),
	STORY_WITH(sector_is_unreadable_in_resync,
		   "without labels, it does not end the reads of other regions", NODES,
		   LOG_TYPE_DISK, story_recommended),
	STORY_WITH(region_is_written_after_failed_copy,
		   "with replace-legs = off, no read gets the data of a blank leg", 1,
		   LOG_TYPE_DISK, without_handling),
	STORY(labelled_reads_pass_bad_sector, "with labels, no read fails even for a moment"),
	STORY(hanging_leg_is_given_up, "after disk-timeout, although it has the log"),
	STORY(all_legs_hang, "an outage of all storage costs a pause, and no error"),
	STORY(paused_node_outlasts_lease, "the slot of a lost node is read after it is fenced"),
};
const size_t silent_story_count = sizeof(silent_stories) / sizeof(silent_stories[0]);

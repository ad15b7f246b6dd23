/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stories about two quorums without a common node, and mirrors without labels. Node 1 continues alone with the votes of a
 * quorum device and changes the disks. Then it dies, and only the log device can tell node 2 of that. With fencing,
 * node 2 does not rely on that device.
 */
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
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

#define NEW_DISK 3

static void start_cluster(struct world *world)
{
	if (world->settings.fencing)
		story_start_fenced(world);
	else
		story_start(world);
}

static void continue_alone(struct world *world)
{
	node_power_off(world->nodes[2]);
	story_run_ms(world, 15000);
}

static void start_second(struct world *world)
{
	node_power_on(world->nodes[2]);
	story_run_ms(world, 30000);
}

/* As `clogctl table --force`. */
static void force_start(struct world *world, uint32_t id)
{
	const struct mirror *mirror = world->mirrors[0];
	struct daemon *daemon = world->nodes[id]->daemon;
	struct engine_start answer;

	engine_start_mirror(daemon->engine, daemon_now_ms(daemon), mirror->uuid,
			    mirror->definition->devices_id, 0, true, &answer);
	daemon_settle(daemon);
}

static void hand_over(struct world *world)
{
	node_power_off(world->nodes[1]);
	start_second(world);
	if (world->settings.fencing) {
		force_start(world, 2);
		story_run_ms(world, 30000);
	}
}

static void redefine(struct world *world, const struct definition *next)
{
	const struct proposal_status *status =
		redefine_disks_to(world->nodes[1], world->mirrors[0], next);

	STORY_AWAIT(world, status->state != PROPOSAL_VOTING);
	story_expect(world, status->state == PROPOSAL_ACCEPTED, "the mirror gets the new disks");
	story_run_ms(world, 20000);
	story_write(world, 1, REGION(6));
}

static void expect_refusal(struct world *world)
{
	const struct mapped_device *device = story_device(world, 2);

	story_expect(world, !device || !device->live, "node 2 does not start the mirror");
	run_converge(world);
}

static void tell_second_quorum_has_replaced_leg(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;

	story_start(world);
	continue_alone(world);
	next.disks[0] = next.disks[1];
	next.disks[1] = NEW_DISK;
	redefine(world, &next);
	hand_over(world);
	expect_refusal(world);
}

static void replace_leg_and_log_alone(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;

	continue_alone(world);
	next.disks[0] = next.disks[1];
	next.disks[1] = NEW_DISK;
	next.disks[LEGS_LOG_PLACE] = SAN_OTHER_LOG;
	redefine(world, &next);
	hand_over(world);
	expect_refusal(world);
}

static void tell_second_quorum_has_replaced_log(struct world *world)
{
	story_start(world);
	STORY_AWAIT(world, store_heard_entry(world->nodes[2], 0).epoch);
	replace_leg_and_log_alone(world);
}

/* Node 2 dies during the first resync, so its first record of the legs is the one on the old log device. */
static void tell_second_quorum_has_no_record(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	STORY_AWAIT(world, story_is_running(world, 1) && story_is_running(world, 2));
	replace_leg_and_log_alone(world);
}

/* Node 2's unit has the new disks, but nothing there can tell which of them node 1 has used. */
static void tell_second_quorum_has_unknown_number(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;

	story_start(world);
	continue_alone(world);
	if (world->mirrors[0]->log_disk)
		world->mirrors[0]->log_disk->bad[1] = true;
	story_wait(story_start_write(world, 1, REGION(9)), 20000);
	next.disks[1] = NEW_DISK;
	redefine(world, &next);
	redefine_update_units(world->mirrors[0]);
	hand_over(world);
	expect_refusal(world);
}

/* Node 2 was only cut off, and not fenced, so it has a live table when it gets the votes. */
static void tell_running_node_finds_replaced_leg(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;

	story_start(world);
	bus_partition(&world->bus, NODE_BIT(2));
	story_run_ms(world, 15000);
	next.disks[1] = NEW_DISK;
	redefine(world, &next);
	node_power_off(world->nodes[1]);
	story_run_ms(world, 30000);
	story_expect(world, bus_is_quorate(&world->bus, 2), "node 2 has quorum");
	story_expect(world, story_device(world, 2)->suspended, "node 2 suspends the former disks");
	run_converge(world);
}

/* Node 2 knows only the first leg. Node 1 takes the second one back, and dies while it gives up the first. */
static void tell_second_quorum_follows_change(struct world *world)
{
	start_cluster(world);
	story_set_leg_offline(world, 1, 1, true);
	story_run_ms(world, 3000);
	continue_alone(world);
	story_set_leg_offline(world, 1, 1, false);
	story_run_ms(world, 20000);
	/* This keeps the table from being changed. */
	story_device(world, 1)->administration.held = true;
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 1000);
	story_write(world, 1, REGION(6));
	hand_over(world);
	story_expect_write(world, 2);
	node_power_on(world->nodes[1]);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

/* Node 2 remembers the log device as out of use. Node 1 has used it again since, and has given up the first leg. */
static void tell_second_quorum_reads_unused_log(struct world *world)
{
	struct story_io *write;

	start_cluster(world);
	story_break_log(world);
	story_expect_writes(world);
	continue_alone(world);
	faults_mend_disks(world);
	story_run_ms(world, 90000);
	story_set_leg_offline(world, 1, 0, true);
	story_run_ms(world, 3000);
	write = story_start_write(world, 1, REGION(6));
	story_wait(write, 5000);
	hand_over(world);
	story_expect_write(world, 2);
	story_expect_read_back(write, 2, 30000);
	node_power_on(world->nodes[1]);
	story_expect_writes(world);
	story_set_leg_offline(world, 1, 0, false);
	run_converge(world);
}

static void tell_second_quorum_lacks_unused_log(struct world *world)
{
	story_start(world);
	story_break_log(world);
	story_expect_writes(world);
	continue_alone(world);
	hand_over(world);
	story_expect_write(world, 2);
	run_converge(world);
}

/* Node 1 may have gone on without the log device, so node 2 resyncs everything. That needs no particular leg. */
static void tell_second_quorum_loses_first_leg(struct world *world)
{
	story_start(world);
	story_write(world, 1, REGION(6));
	bus_partition(&world->bus, NODE_BIT(2));
	story_run_ms(world, 15000);
	node_power_off(world->nodes[1]);
	story_break_leg(world, 0);
	story_run_ms(world, 30000);
	story_expect_write(world, 2);
	run_converge(world);
}

/* Node 2 would copy the leg that node 1 has given up over the other one. */
static void tell_second_quorum_may_have_old_leg(struct world *world)
{
	story_start_fenced(world);
	continue_alone(world);
	story_break_leg(world, 0);
	story_expect_write(world, 1);
	node_power_off(world->nodes[1]);
	faults_mend_disks(world);
	start_second(world);
	expect_refusal(world);
}

/* Node 1 dies in a write that only its log in memory knew of. */
static void tell_second_quorum_may_have_old_log(struct world *world)
{
	story_start_fenced(world);
	continue_alone(world);
	story_break_log(world);
	story_expect_write(world, 1);
	story_start_endless_writer(world, 1, REGION(5), 0);
	story_run_ms(world, 5000);
	node_power_off(world->nodes[1]);
	faults_mend_disks(world);
	start_second(world);
	expect_refusal(world);
}

/* Node 1 cannot know what node 2 did before it died. */
static void tell_survivor_waits_in_change(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	write = story_kill_daemon_in_change(world);
	continue_alone(world);
	node_start_daemon(world->nodes[1]);
	story_run_ms(world, 30000);
	story_expect(world, story_device(world, 1)->suspended, "node 1 waits");
	story_expect_wait_reason(world, 1, "only node 2 can tell");
	story_expect_wait_reason(world, 1, "'clogctl table --force'");
	force_start(world, 1);
	story_wait(write, 30000);
	story_expect_read_back(write, 1, 30000);
	run_converge(world);
}

static void tell_survivor_restarts_daemon(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	continue_alone(world);
	write = story_kill_daemon_in_change(world);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[1]);
	story_wait(write, 30000);
	story_expect_read_back(write, 1, 30000);
	story_break_log(world);
	story_write(world, 1, REGION(50));
	run_converge(world);
}

/* Node 2 stays up without its mirror and daemon, and so misses what node 1 does before it dies. */
static void tell_survivor_has_missed_change(struct world *world)
{
	world->nodes[2]->has_device[0] = false;
	world_start(world);
	run_start_checks(world);
	fencer_start(world);
	story_run_ms(world, 15000);
	node_kill_daemon(world->nodes[2]);
	story_break_leg(world, 0);
	story_expect_write(world, 1);
	node_power_off(world->nodes[1]);
	faults_mend_disks(world);
	story_run_ms(world, 15000);
	node_start_daemon(world->nodes[2]);
	admin_create(world->nodes[2], 0);
	story_run_ms(world, 30000);
	expect_refusal(world);
}

static void with_fencing(struct settings *settings)
{
	story_recommended(settings);
	settings->quorum_device = true;
}

static void without_fencing(struct settings *settings)
{
	with_fencing(settings);
	settings->fencing = false;
}

#define STORY(name, tells) STORY_WITH(name, tells, 2, LOG_TYPE_DISK, without_fencing)

const struct story quorum_stories[] = {
	STORY_WITH(second_quorum_may_have_old_leg, "a node that was away does not start alone", 2,
		   LOG_TYPE_CORE, with_fencing),
	STORY_WITH(second_quorum_may_have_old_log, "not even if it can read the log device", 2,
		   LOG_TYPE_DISK, with_fencing),
	STORY_WITH(survivor_restarts_daemon, "but a running mirror goes on", 2, LOG_TYPE_DISK,
		   with_fencing),
	STORY_WITH(survivor_waits_in_change,
		   "unless the other node died meanwhile; the status says so", 2, LOG_TYPE_DISK,
		   with_fencing),
	STORY_WITH(survivor_has_missed_change, "a node whose daemon was down counts as away", 2,
		   LOG_TYPE_CORE, with_fencing),
	STORY(second_quorum_follows_change, "the log device has the record also during a change"),
	STORY(second_quorum_reads_unused_log, "it is read also if it was last seen out of use"),
	{"forced_start_follows_change", "with fencing, a forced start reads that record too", 2,
	 LOG_TYPE_DISK, tell_second_quorum_follows_change, with_fencing},
	{"forced_start_reads_unused_log", "also from a log device last seen out of use", 2,
	 LOG_TYPE_DISK, tell_second_quorum_reads_unused_log, with_fencing},
	STORY(second_quorum_lacks_unused_log, "but the mirror starts if that device still fails"),
	STORY(second_quorum_has_replaced_leg, "the log device shows that a leg was replaced"),
	STORY(second_quorum_has_replaced_log, "so does a log device that was replaced with it"),
	STORY(second_quorum_has_no_record, "also to a node that has no record yet"),
	STORY(second_quorum_has_unknown_number,
	      "nor does it start new disks that the log device does not know"),
	{"second_quorum_has_unknown_number_in_memory", "nor if there is no log device", 2,
	 LOG_TYPE_CORE, tell_second_quorum_has_unknown_number, without_fencing},
	STORY(second_quorum_loses_first_leg, "a doubt about the log is none about the legs"),
	STORY(running_node_finds_replaced_leg, "it also stops a node that has the mirror running"),
};
const size_t quorum_story_count = sizeof(quorum_stories) / sizeof(quorum_stories[0]);

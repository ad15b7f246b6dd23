/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about mirrors that get other disks or another size while they are in use. */
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

#define NEW_DISK 3
#define LARGER   80 /* regions */

static void start_with_writers(struct world *world)
{
	story_start_fenced(world);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_start_endless_writer(world, id, REGION(40 + id), 300 * US_PER_MS);
}

/* On node 1. The leg that stays comes first. */
static const struct proposal_status *replace_leg(struct world *world, uint8_t leg)
{
	struct definition next = *world->mirrors[0]->definition;

	next.disks[0] = next.disks[1 - leg];
	next.disks[1] = NEW_DISK;
	return redefine_disks_to(world->nodes[1], world->mirrors[0], &next);
}

static void expect_outcome(struct world *world, const struct proposal_status *status,
			   enum proposal_state state)
{
	STORY_AWAIT(world, status->state != PROPOSAL_VOTING);
	if (status->state != state)
		check_fail(world, "the proposal ends in state %d, not %d: %s", (int)status->state,
			   (int)state, status->reason);
}

/* Nobody has had to help. */
static void expect_end_with(struct world *world, uint8_t place, uint8_t disk)
{
	run_converge(world);
	story_expect(world, world->mirrors[0]->definition->disks[place] == disk,
		     "the mirror has the expected disks");
	story_expect(world, !world->counts.of[COUNT_RELOADS_BY_HAND],
		     "no table is reloaded by hand");
}

/* The vote and the change of the tables take about as long. */
static void run_to_any_moment(struct world *world)
{
	story_run_ms(world, random_below(&world->random_fault, 80));
}

/* --- other disks --- */

static void tell_first_leg_is_replaced(struct world *world)
{
	start_with_writers(world);
	expect_outcome(world, replace_leg(world, 0), PROPOSAL_ACCEPTED);
	expect_end_with(world, 1, NEW_DISK);
}

static void tell_failed_leg_is_replaced(struct world *world)
{
	start_with_writers(world);
	story_break_leg(world, 0);
	story_expect_writes(world);
	expect_outcome(world, replace_leg(world, 1), PROPOSAL_REFUSED);
	expect_outcome(world, replace_leg(world, 0), PROPOSAL_ACCEPTED);
	expect_end_with(world, 1, NEW_DISK);
}

static void tell_new_leg_fails(struct world *world)
{
	start_with_writers(world);
	expect_outcome(world, replace_leg(world, 1), PROPOSAL_ACCEPTED);
	run_to_any_moment(world);
	story_break_leg(world, NEW_DISK);
	story_expect_writes(world);
	expect_end_with(world, 1, NEW_DISK);
}

/* Node 3 still has the former table, whose first leg is leaving, when its new daemon cannot vouch for the second one. */
static void tell_first_leg_leaves_in_reconnect(struct world *world)
{
	struct story_io *write;

	story_start_fenced(world);
	story_write(world, 3, REGION(63));
	story_settle(world);
	/* This keeps their tables from being changed. */
	story_device(world, 2)->administration.held = true;
	story_device(world, 3)->administration.held = true;
	expect_outcome(world, replace_leg(world, 0), PROPOSAL_ACCEPTED);
	story_run_ms(world, 1000);
	story_write(world, 2, REGION(10) + 1);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 10000);
	node_kill_daemon(world->nodes[3]);
	node_start_daemon(world->nodes[3]);
	story_run_ms(world, 1000);
	write = story_start_write(world, 3, REGION(10));
	story_run_ms(world, 8000);
	story_device(world, 3)->administration.held = false;
	story_wait(write, 60000);
	story_run_ms(world, 10000);
	story_expect_read_back(write, 1, 30000);
	run_converge(world);
}

static void tell_one_node_lacks_new_disk(struct world *world)
{
	start_with_writers(world);
	san_vanish(&world->mirrors[0]->san, NODE_BIT(3), NEW_DISK);
	expect_outcome(world, replace_leg(world, 1), PROPOSAL_REFUSED);
	story_expect_writes(world);
	expect_end_with(world, 1, 1);
}

/* After a restart that daemon would know only the former disks, and go back to them. */
static void tell_one_node_cannot_save_new_disks(struct world *world)
{
	start_with_writers(world);
	world->nodes[3]->is_store_full = true;
	expect_outcome(world, replace_leg(world, 0), PROPOSAL_REFUSED);
	story_expect_writes(world);
	expect_end_with(world, 1, 1);
}

/* The others use the new disks before node 3 has said how these look from there. */
static void tell_slow_look_in_replacement(struct world *world)
{
	start_with_writers(world);
	world->nodes[3]->look_us = US_PER_S;
	expect_outcome(world, replace_leg(world, 1), PROPOSAL_ACCEPTED);
	expect_end_with(world, 1, NEW_DISK);
}

static void tell_node_dies_in_replacement(struct world *world)
{
	start_with_writers(world);
	(void)replace_leg(world, 0);
	run_to_any_moment(world);
	story_reboot(world, 1 + (uint32_t)random_below(&world->random_fault, 3));
	story_expect_writes(world);
	run_converge(world);
}

static void tell_blackout_in_replacement(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;

	start_with_writers(world);
	next.disks[LEGS_LOG_PLACE] = SAN_OTHER_LOG;
	next.disks[1] = NEW_DISK;
	(void)redefine_disks_to(world->nodes[2], world->mirrors[0], &next);
	run_to_any_moment(world);
	story_power_off_all(world);
	world_start(world);
	story_expect_writes(world);
	run_converge(world);
}

/* Node 3 reconnects with the table from before, whose number is that of a layout without one leg. */
static void tell_daemon_restarts_in_log_replacement(struct world *world)
{
	struct definition next = *world->mirrors[0]->definition;
	const struct proposal_status *status;

	start_with_writers(world);
	story_break_leg(world, 2);
	story_expect_writes(world);
	story_run_ms(world, 3000);
	next.disks[LEGS_LOG_PLACE] = SAN_OTHER_LOG;
	status = redefine_disks_to(world->nodes[1], world->mirrors[0], &next);
	STORY_AWAIT(world, world->nodes[3]->daemon->wanted_legs[0]->devices_id !=
				   story_device(world, 3)->live->devices_id);
	node_kill_daemon(world->nodes[3]);
	story_start_write(world, 3, REGION(20));
	node_start_daemon(world->nodes[3]);
	expect_outcome(world, status, PROPOSAL_ACCEPTED);
	story_expect_writes(world);
	run_converge(world);
}

/* --- a former number, another size --- */

/* Returns when node 3 has tried a table that clogctl has not made, and then one that it has. */
static void start_without_clogctl(struct world *world, uint32_t devices_id, uint32_t region_count)
{
	const struct mapped_device *device;

	world->nodes[3]->has_device[0] = false;
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, check_all_joined(world));
	story_run_ms(world, 2000);
	world->settings.raw_table_per_mille = 1000;
	admin_create(world->nodes[3], 0);
	STORY_AWAIT(world, (device = story_device(world, 3)) && device->live);
	if (world->failed)
		return;
	story_expect(world, world->counts.of[COUNT_RAW_TABLES] == 1, "one table is made by hand");
	story_expect(world,
		     device->live->definition->devices_id == devices_id &&
			     device->live->region_count == region_count,
		     "the first table that is loaded has the disks and the size of the others");
	story_expect_writes(world);
	run_converge(world);
}

static void tell_unit_has_former_number(struct world *world)
{
	start_with_writers(world);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 20000);
	expect_outcome(world, replace_leg(world, 0), PROPOSAL_ACCEPTED);
	story_run_ms(world, 10000);
	start_without_clogctl(world, world->mirrors[0]->devices_id,
			      world->mirrors[0]->region_count);
}

static void tell_node_has_other_size(struct world *world)
{
	start_with_writers(world);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 20000);
	world->nodes[3]->other_size[0] = 20;
	start_without_clogctl(world, world->mirrors[0]->devices_id,
			      world->mirrors[0]->region_count);
}

/* --- growth --- */

static void write_behind_former_end(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		STORY_AWAIT(world, story_is_running(world, id) &&
					   story_device(world, id)->live->region_count == LARGER);
		story_wait(story_start_write(world, id, REGION(LARGER - id)), 30000);
	}
}

static void grow_without_leg(struct world *world)
{
	start_with_writers(world);
	story_break_leg(world, 0);
	story_expect_writes(world);
	expect_outcome(world, redefine_grow(world->nodes[2], world->mirrors[0], LARGER),
		       PROPOSAL_ACCEPTED);
	write_behind_former_end(world);
}

static void tell_growth_without_leg(struct world *world)
{
	grow_without_leg(world);
	expect_end_with(world, 0, 0);
}

static void tell_shrink_after_growth(struct world *world)
{
	grow_without_leg(world);
	mirror_resize(world->mirrors[0], LARGER - 1);
	faults_reload_all(world, 0);
	story_run_ms(world, 30000);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_expect(world, story_device(world, id)->live->region_count == LARGER - 1,
			     "each node has the shorter table");
	run_converge(world);
}

static void tell_growth_by_hand_without_leg(struct world *world)
{
	start_with_writers(world);
	story_break_leg(world, 0);
	story_expect_writes(world);
	mirror_resize(world->mirrors[0], LARGER);
	faults_reload_all(world, 0);
	write_behind_former_end(world);
	run_converge(world);
}

static void tell_growth_by_hand_on_one_node(struct world *world)
{
	const struct proposal_status *status;

	start_with_writers(world);
	mirror_resize(world->mirrors[0], LARGER);
	admin_reload(world->nodes[2], 0);
	story_run_ms(world, 5000);
	status = redefine_grow(world->nodes[1], world->mirrors[0], LARGER);
	expect_outcome(world, status, PROPOSAL_REFUSED);
	story_expect(world, strstr(status->reason, "not on all nodes"), "the reason is given");
	run_converge(world);
}

static void tell_leg_fails_in_growth(struct world *world)
{
	const struct proposal_status *status;

	start_with_writers(world);
	status = redefine_grow(world->nodes[2], world->mirrors[0], LARGER);
	run_to_any_moment(world);
	story_break_leg(world, 1);
	expect_outcome(world, status, PROPOSAL_ACCEPTED);
	write_behind_former_end(world);
	expect_end_with(world, 1, 1);
}

#define STORY(name, tells) STORY_WITH(name, tells, 3, LOG_TYPE_DISK, story_recommended)

const struct story redefine_stories[] = {
	STORY(first_leg_is_replaced, "a command on one node gives all another disk"),
	STORY(failed_leg_is_replaced,
	      "a leg that has failed can be replaced, and the last good one cannot"),
	STORY(growth_by_hand_on_one_node, "clogctl grow says that other nodes lack that size"),
	STORY(new_leg_fails, "a new disk fails while it is filled"),
	STORY(first_leg_leaves_in_reconnect, "no write goes only to the leg that is replaced"),
	STORY(one_node_lacks_new_disk, "nothing changes unless all nodes have the new disk"),
	STORY(one_node_cannot_save_new_disks, "or unless all can save which disks the mirror has"),
	STORY(slow_look_in_replacement,
	      "a node that is slow to see the new disks follows the others"),
	STORY(node_dies_in_replacement, "a node dies during the vote or the change of the tables"),
	STORY(blackout_in_replacement, "all nodes do, while a leg and the log device are replaced"),
	STORY_WITH(daemon_restarts_in_log_replacement,
		   "a table from before does not use the new log device", 3, LOG_TYPE_DISK,
		   story_with_three_legs),
	STORY(unit_has_former_number,
	      "a node that has missed a replacement is refused, or corrected"),
	STORY(node_has_other_size, "so is one that asks for another size than the others use"),
	STORY(growth_without_leg, "a leg that is missing while the mirror grows gets the new part"),
	STORY(growth_by_hand_without_leg, "the same where each node reloads its table"),
	STORY(shrink_after_growth, "a degraded mirror that is shrunk by hand does not grow again"),
	STORY(leg_fails_in_growth, "a leg fails during the vote or the change of the tables"),
};
const size_t redefine_story_count = sizeof(redefine_stories) / sizeof(redefine_stories[0]);

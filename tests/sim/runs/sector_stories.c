/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories about old disks: each leg has bad sectors, or one dies while another is being replaced. */
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"

#define NODES    3
#define NEW_DISK 2

/* Two regions have one bad block, and one has a bad block on each leg. */
static const uint32_t bad_blocks[2][2] = {{REGION(3), REGION(9) + 1},
					  {REGION(20) + 2, REGION(9) + 3}};

static void spoil_both_legs(struct world *world)
{
	for (uint32_t leg = 0; leg < 2; leg++)
		for (uint32_t i = 0; i < 2; i++) {
			story_write(world, 1, bad_blocks[leg][i]);
			story_legs(world)->unreadable[leg][bad_blocks[leg][i]] = true;
		}
}

/* The checks compare what is read with what was written. */
static void expect_all_readable(struct world *world)
{
	for (uint32_t leg = 0; leg < 2; leg++)
		for (uint32_t i = 0; i < 2; i++) {
			struct story_io *read = story_start_read(world, 1, bad_blocks[leg][i]);

			story_wait(read, 5000);
			story_expect(world, read->status == 0, "no block is lost");
		}
}

static struct engine_log_status status_of(struct world *world, uint32_t node)
{
	return daemon_log_status(world->nodes[node]->daemon, world->mirrors[0]->uuid);
}

static void start_replacement(struct world *world, uint32_t disk)
{
	const struct leg_command *command = commands_start_leg(
		world->nodes[2], world->mirrors[0],
		(struct leg_command){.action = LEG_REPLACE, .disk = disk, .new_disk = NEW_DISK});

	STORY_AWAIT(world, command->is_over);
	story_expect(world, command->has_succeeded, "the replacement begins");
}

static bool has_disk(const struct world *world, uint32_t disk)
{
	return definition_place_of(world->mirrors[0]->definition, disk) >= 0;
}

static void finish_replacement(struct world *world, uint32_t disk)
{
	STORY_AWAIT(world, !has_disk(world, disk));
	expect_all_readable(world);
	run_converge(world);
}

static void replace_beside_writers(struct world *world, uint32_t disk)
{
	story_start_fenced(world);
	spoil_both_legs(world);
	story_start_endless_writer(world, 1, REGION(9), 20 * US_PER_MS);
	story_start_endless_writer(world, 3, REGION(9) + 2, 20 * US_PER_MS);
	start_replacement(world, disk);
	finish_replacement(world, disk);
}

static void tell_first_of_two_old_disks_is_replaced(struct world *world)
{
	replace_beside_writers(world, 0);
}

static void tell_second_of_two_old_disks_is_replaced(struct world *world)
{
	replace_beside_writers(world, 1);
}

static void write_beside_bad_blocks(struct world *world, uint32_t node)
{
	story_start_endless_writer(world, node, REGION(3) + 1, 0);
	story_start_endless_writer(world, node, REGION(9), 0);
	story_start_endless_writer(world, node, REGION(20), 0);
}

static void tell_node_crashes_over_two_old_disks(struct world *world)
{
	story_start_fenced(world);
	spoil_both_legs(world);
	write_beside_bad_blocks(world, 3);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[3]);
	STORY_AWAIT(world, !check_all_resynced(world));
	STORY_AWAIT(world, check_all_resynced(world));
	story_run_ms(world, 2000);
	for (uint32_t leg = 0; leg < 2; leg++)
		story_expect(world, !legs_have_given_up(story_legs(world), leg), "both legs stay");
	expect_all_readable(world);
	run_converge(world);
}

static uint32_t repairing_node(const struct world *world)
{
	for (uint32_t id = 1; id <= NODES; id++)
		if (world->nodes[id]->kernel->repair_locks[0].held)
			return id;
	return 0;
}

/* The helper has taken the block from the second leg, and its write to the first one is held up. Another node writes the block. */
static void end_daemons_in_repair(struct world *world, bool all)
{
	const uint32_t block = REGION(3);
	struct legs *legs;
	struct story_io *write;
	uint32_t node;

	story_start_fenced(world);
	legs = story_legs(world);
	story_write(world, 1, block);
	legs->unreadable[0][block] = true;
	legs->repair_delay_us = 40 * US_PER_S;
	start_replacement(world, 1);
	STORY_AWAIT(world, world->counts.of[COUNT_REPAIR_WRITES] > 0);
	legs->repair_delay_us = 0;
	node = repairing_node(world);
	story_expect(world, node != 0, "a helper is at work");
	if (world->failed)
		return;
	for (uint32_t id = 1; id <= NODES; id++)
		if (all || id == node)
			node_kill_daemon(world->nodes[id]);
	for (uint32_t id = 1; id <= NODES; id++)
		if (all || id == node)
			node_start_daemon(world->nodes[id]);
	write = story_start_write(world, node % NODES + 1, block);
	story_wait(write, 90000);
	story_run_ms(world, 45000);
	story_expect_read_back(write, node, 30000);
	run_converge(world);
}

static void tell_daemon_dies_in_repair(struct world *world)
{
	end_daemons_in_repair(world, false);
}

static void tell_all_daemons_die_in_repair(struct world *world)
{
	end_daemons_in_repair(world, true);
}

static uint32_t count_naming(struct world *world, uint32_t block)
{
	uint64_t sectors = world->mirrors[0]->settings.region_size_sectors / BLOCKS_PER_REGION;
	uint32_t count = 0;

	for (uint32_t id = 1; id <= NODES; id++) {
		struct sector_range lost = status_of(world, id).lost_sectors;

		count += lost.first == block * sectors && lost.count == sectors;
	}
	return count;
}

static void tell_sector_is_lost_on_all_legs(struct world *world)
{
	const uint32_t block = REGION(5) + 1;

	story_start_fenced(world);
	spoil_both_legs(world);
	story_legs(world)->unreadable[0][block] = story_legs(world)->unreadable[1][block] = true;
	start_replacement(world, 0);
	STORY_AWAIT(world, count_naming(world, block) == NODES);
	STORY_AWAIT(world, status_of(world, 1).in_sync == status_of(world, 1).regions - 1);
	story_run_ms(world, 20000);
	story_expect(world, has_disk(world, 0), "the new leg is not taken for complete");
	expect_all_readable(world);
	for (uint32_t id = 1; id <= NODES; id++) {
		story_wait(story_start_write(world, id, block + 1), 3000);
		story_wait(story_start_write(world, id, REGION(30)), 3000);
	}
	story_write(world, 3, block);
	story_run_ms(world, 30000);
	finish_replacement(world, 0);
}

/* Nobody knows whether the legs are equal in that sector, so the resync after the crash must not end. */
static void tell_sector_is_lost_in_crash(struct world *world)
{
	const uint32_t block = REGION(5) + 1;
	uint64_t tries;

	story_start_fenced(world);
	spoil_both_legs(world);
	story_start_endless_writer(world, 3, block + 1, 0);
	write_beside_bad_blocks(world, 3);
	story_run_ms(world, 1000);
	story_legs(world)->unreadable[0][block] = story_legs(world)->unreadable[1][block] = true;
	story_reboot(world, 3);
	STORY_AWAIT(world, count_naming(world, block) > 0);
	STORY_AWAIT(world, status_of(world, 1).in_sync == status_of(world, 1).regions - 1);
	story_run_ms(world, 300000);
	tries = world->counts.of[COUNT_BAD_READS];
	story_run_ms(world, 60000);
	story_expect(world, world->counts.of[COUNT_BAD_READS] == tries, "tries have become rare");
	story_expect(world, !check_all_resynced(world) && count_naming(world, block) > 0,
		     "the region stays out of sync, and a node says why");
	for (uint32_t leg = 0; leg < 2; leg++)
		story_expect(world, !legs_have_given_up(story_legs(world), leg), "both legs stay");
	expect_all_readable(world);
	/* For some tries, because writes make them more frequent. The region must stay mirrored. */
	for (uint32_t i = 0; i < 2000 && !world->failed; i++) {
		struct story_io *write = story_start_write(world, i / 7 % NODES + 1, block + 1);

		story_wait(write, 3000);
		for (uint32_t leg = 0; leg < 2; leg++)
			story_expect(world,
				     story_legs(world)->content[leg][block + 1] == write->value,
				     "each leg has the write");
		story_run_ms(world, i % 5 * 40);
	}
	story_write(world, 3, block);
	story_run_ms(world, 30000);
	STORY_AWAIT(world, check_all_resynced(world) && count_naming(world, block) == 0);
	run_converge(world);
}

static void lose_sector_in_crash(struct world *world, uint32_t block)
{
	story_start_endless_writer(world, 3, block + 1, 0);
	story_run_ms(world, 1000);
	story_legs(world)->unreadable[0][block] = story_legs(world)->unreadable[1][block] = true;
	node_power_off(world->nodes[3]);
	STORY_AWAIT(world, count_naming(world, block) > 0);
}

/* The long pauses between the tries at the first sector must not hold for the next one. */
static void tell_sector_is_lost_again(struct world *world)
{
	const uint32_t block = REGION(5) + 1;

	story_start_fenced(world);
	lose_sector_in_crash(world, block);
	story_run_ms(world, 300000);
	story_write(world, 1, block);
	story_run_ms(world, 30000);
	STORY_AWAIT(world, check_all_resynced(world));
	node_power_on(world->nodes[3]);
	story_expect_write(world, 3);
	story_run_ms(world, 10000);

	lose_sector_in_crash(world, block);
	story_legs(world)->unreadable[1][block] = false;
	story_run_ms(world, 15000);
	story_expect(world, check_all_resynced(world), "the sector is tried again soon");
	run_converge(world);
}

static void note_old_leg(void *context, const struct engine_log_status *log)
{
	*(bool *)context = log->leg_count > 0 && log->legs[0].is_replaced;
}

static bool says_old_leg_stays(struct world *world)
{
	bool stays = false;

	engine_status_logs(world->nodes[1]->daemon->engine, &stays, note_old_leg);
	return stays;
}

static void tell_other_leg_dies_in_replacement(struct world *world)
{
	story_start_fenced(world);
	story_limit_resync(world, 64 * 1024);
	start_replacement(world, 0);
	story_run_ms(world, 1000);
	story_break_leg(world, 1);
	story_limit_resync(world, 0);
	STORY_AWAIT(world, says_old_leg_stays(world));
	story_run_ms(world, 20000);
	story_expect(world, has_disk(world, 0), "the old leg stays");
	legs_mend(story_legs(world));
	story_run_ms(world, 30000);
	STORY_AWAIT(world, !has_disk(world, 0));
	run_converge(world);
}

/* Here the removal comes from an administrator, who is as late as a helper that has decided before the failure. */
static void tell_old_leg_is_removed_too_late(struct world *world)
{
	const struct leg_command *command;

	story_start_fenced(world);
	story_limit_resync(world, 64 * 1024);
	start_replacement(world, 0);
	story_break_leg(world, 1);
	story_limit_resync(world, 0);
	STORY_AWAIT(world, says_old_leg_stays(world));
	command = commands_start_leg(world->nodes[2], world->mirrors[0],
				     (struct leg_command){.action = LEG_REMOVE, .disk = 0});
	STORY_AWAIT(world, command->is_over);
	story_expect(world, !command->has_succeeded, "the removal is refused");
	run_converge(world);
}

static void labelled(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
}

static void tell_node_crashes_over_old_disks_without_labels(struct world *world)
{
	tell_node_crashes_over_two_old_disks(world);
}

#define STORY(name, tells) STORY_WITH(name, tells, NODES, LOG_TYPE_DISK, labelled)

const struct story sector_stories[] = {
	STORY(first_of_two_old_disks_is_replaced,
	      "the new leg gets each sector from a leg that can read it, while nodes write there"),
	STORY(second_of_two_old_disks_is_replaced, "the same for the other leg"),
	STORY(node_crashes_over_two_old_disks, "the resync gives up neither leg"),
	STORY_WITH(node_crashes_over_old_disks_without_labels, "nor does it without labels", NODES,
		   LOG_TYPE_DISK, story_recommended),
	STORY(daemon_dies_in_repair, "the late write of its helper destroys no newer data"),
	STORY(all_daemons_die_in_repair, "not even if no daemon knows of that helper"),
	STORY(sector_is_lost_on_all_legs,
	      "all nodes name it, writes go on, and one to that sector ends the replacement"),
	STORY(sector_is_lost_in_crash, "the same for the resync between complete legs"),
	STORY(sector_is_lost_again, "a sector that has healed leaves no long pause behind"),
	STORY(other_leg_dies_in_replacement, "the old leg stays until that one is back"),
	STORY(old_leg_is_removed_too_late, "a removal that would leave one copy is refused"),
};
const size_t sector_story_count = sizeof(sector_stories) / sizeof(sector_stories[0]);

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories in which clogd runs the administrator's fence-command and event-command, and nobody else helps. */
#include <string.h>

#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/world.h"

static const struct program_script quick = {0, 2 * US_PER_S, .stays_off = true};
static const struct program_script slow = {15 * US_PER_S, 17 * US_PER_S, .stays_off = true};
static const struct program_script late = {0, 55 * US_PER_S, .stays_off = true};
static const struct program_script failing = {PROGRAM_NEVER, US_PER_S, .fails = true};
static const struct program_script hanging = {PROGRAM_NEVER, .ends_us = PROGRAM_NEVER};

static void set_agents(struct world *world, const struct program_script *script)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		world->programs.fence_script[id] = script;
}

static void set_mailers(struct world *world, const struct program_script *script)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		world->programs.event_script[id] = script;
}

static void start(struct world *world, const struct program_script *agent)
{
	set_agents(world, agent);
	set_mailers(world, &quick);
	story_start(world);
	story_run_ms(world, 25000);
}

static uint32_t count_fencings(const struct world *world)
{
	return programs_count(world, 0, NULL);
}

static uint32_t count_events(const struct world *world, const char *event)
{
	return programs_count(world, 0, event);
}

static struct engine_status status_of(const struct world *world, uint32_t node)
{
	struct engine_status status;

	engine_status(world->nodes[node]->daemon->engine, &status);
	return status;
}

static uint32_t count_successes(const struct world *world, uint32_t node)
{
	const struct engine_status status = status_of(world, node);
	uint32_t count = 0;

	for (size_t i = 0; i < status.fencing_count; i++)
		count += status.fencings[i].state == COMMAND_SUCCEEDED;
	return count;
}

static bool waits_for_fencing(const struct world *world, uint32_t node)
{
	const struct engine_status status = status_of(world, node);

	return status.unfenced.count > 0 || status.other_half.count > 0;
}

/* Of the last run of the fence-command, or of that event; 0: there was none. */
static uint32_t last_runner(const struct world *world, const char *event)
{
	for (const struct program_run *run = world->programs.runs; run; run = run->next)
		if (event ? run->command.event && strcmp(run->command.event, event) == 0
			  : !run->command.event)
			return run->daemon->node->id;
	return 0;
}

static void partition_writer(struct world *world, uint32_t node)
{
	story_write(world, node, REGION(3));
	bus_partition(&world->bus, NODE_BIT(node));
}

/* --- fencing --- */

static void tell_site_is_fenced_once(struct world *world)
{
	start(world, &quick);
	story_write(world, 1, REGION(5)); /* takes the block's lock while it can be had */
	partition_writer(world, 3);
	san_vanish(&story_mirror(world)->san, world->all_nodes, 0);
	story_wait(story_start_write(world, 1, REGION(5)), 30000);
	story_run_ms(world, 60000);
	story_expect(world, !world->nodes[3]->is_on && count_fencings(world) == 1,
		     "one run fences it");
	for (uint32_t id = 1; id <= 2; id++)
		story_expect(world,
			     status_of(world, id).fencing_count == 1 &&
				     status_of(world, id).fencings->state == COMMAND_SUCCEEDED &&
				     strcmp(status_of(world, id).fencings->words, "done") == 0,
			     "both nodes show that run");
	story_expect(world,
		     count_events(world, "fencing-needed") == 1 &&
			     count_events(world, "fencing-ended") == 1,
		     "the administrator is told once");
	run_converge(world);
}

static void tell_failing_agents_take_turns(struct world *world)
{
	start(world, &failing);
	partition_writer(world, 3);
	story_run_ms(world, 120000);
	story_expect(world, waits_for_fencing(world, 1), "a failure confirms nothing");
	story_expect(world,
		     programs_count(world, 1, NULL) >= 3 && programs_count(world, 2, NULL) >= 3,
		     "both nodes try again and again");
	story_expect(world, count_fencings(world) <= 16, "with pauses");
	story_expect(world, !programs_count(world, 3, NULL), "the node without quorum never does");
	world->programs.fence_script[1] = &hanging;
	world->programs.fence_script[2] = &hanging;
	story_run_ms(world, 40000);
	world->programs.fence_script[3 - last_runner(world, NULL)] = &quick;
	story_run_ms(world, 65000);
	story_expect(world, !waits_for_fencing(world, 1),
		     "the other node follows a run that hangs");
	run_converge(world);
}

static void tell_fencer_dies(struct world *world)
{
	uint32_t runner;

	start(world, &slow);
	partition_writer(world, 5);
	STORY_AWAIT(world, count_fencings(world) == 1);
	runner = last_runner(world, NULL);
	node_power_off(world->nodes[runner]);
	story_run_ms(world, 45000);
	story_expect(world,
		     !world->nodes[5]->is_on && !waits_for_fencing(world, runner == 1 ? 2 : 1),
		     "other nodes fence both");
	story_expect(world, count_successes(world, runner == 1 ? 2 : 1) == 2, "each of them once");
	run_converge(world);
}

static void tell_joiner_does_not_fence_too(struct world *world)
{
	uint32_t other;

	start(world, &late);
	partition_writer(world, 3);
	STORY_AWAIT(world, count_fencings(world) == 1);
	other = 3 - last_runner(world, NULL);
	node_kill_daemon(world->nodes[other]);
	story_run_ms(world, 1000);
	node_start_daemon(world->nodes[other]);
	story_run_ms(world, 70000);
	story_expect(world, count_fencings(world) == 1 && !waits_for_fencing(world, other),
		     "the first run goes on, and counts");
	run_converge(world);
}

static void tell_returned_node_is_spared(struct world *world)
{
	start(world, &slow);
	partition_writer(world, 3);
	STORY_AWAIT(world, count_fencings(world) == 1);
	bus_heal(&world->bus);
	story_run_ms(world, 60000);
	story_expect(world, world->nodes[3]->is_on && count_fencings(world) == 1,
		     "the run is stopped");
	story_expect_writes(world);
	run_converge(world);
}

static void tell_late_success_does_not_count(struct world *world)
{
	start(world, &late);
	partition_writer(world, 3);
	STORY_AWAIT(world, !world->nodes[3]->is_on);
	set_agents(world, &failing);
	bus_heal(&world->bus);
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, story_is_running(world, 3));
	partition_writer(world, 3);
	story_run_ms(world, 70000);
	story_expect(world, world->nodes[3]->is_on && waits_for_fencing(world, 1),
		     "its next life has to be fenced anew");
	run_converge(world);
}

static void tell_one_half_survives(struct world *world)
{
	start(world, &quick);
	partition_writer(world, 2);
	story_run_ms(world, 200000);
	story_expect(world, world->nodes[1]->is_on && !world->nodes[2]->is_on,
		     "the first half survives");
	if (!world->failed)
		story_expect_write(world, 1);
	run_converge(world);
}

static void tell_second_half_has_its_turn(struct world *world)
{
	start(world, &quick);
	world->programs.fence_script[1] = &hanging;
	partition_writer(world, 2);
	story_run_ms(world, 65000);
	story_expect(world, !programs_count(world, 2, NULL), "it waits for the first half");
	story_run_ms(world, 30000);
	story_expect(world, !world->nodes[1]->is_on && world->nodes[2]->is_on,
		     "and then fences that");
	if (!world->failed)
		story_expect_write(world, 2);
	run_converge(world);
}

static void tell_stopped_node_is_left_alone(struct world *world)
{
	start(world, &quick);
	story_write(world, 2, REGION(3));
	admin_remove(world->nodes[2], 0, false);
	story_run_ms(world, 3000);
	daemon_stop(world->nodes[2]->daemon);
	STORY_AWAIT(world, !world->nodes[2]->daemon);
	story_run_ms(world, 1000);
	node_power_off(world->nodes[2]);
	story_run_ms(world, 200000);
	story_expect_write(world, 1);
	story_expect(world, !count_fencings(world) && !count_events(world, "fencing-needed"),
		     "nobody fences it, or asks for that");
	run_converge(world);
}

/* --- events --- */

static void tell_degraded_is_told_once(struct world *world)
{
	start(world, &quick);
	story_expect(world, !world->programs.runs, "a start is no event");
	story_break_leg(world, 1);
	story_expect_writes(world);
	story_run_ms(world, 10000);
	for (uint32_t id = 1; id <= 3; id++) {
		node_kill_daemon(world->nodes[id]);
		node_start_daemon(world->nodes[id]);
		story_run_ms(world, 20000);
	}
	story_expect(world,
		     count_events(world, "mirror-degraded") == 1 &&
			     !count_events(world, "mirror-whole"),
		     "new daemons do not tell it again");
	faults_mend_disks(world);
	story_run_ms(world, 90000);
	story_expect(world,
		     count_events(world, "mirror-degraded") == 1 &&
			     count_events(world, "mirror-whole") == 1,
		     "its end is told once");
	run_converge(world);
}

static void tell_event_outlives_its_node(struct world *world)
{
	start(world, &quick);
	set_mailers(world, &hanging);
	story_break_leg(world, 1);
	story_expect_writes(world);
	STORY_AWAIT(world, count_events(world, "mirror-degraded") == 1);
	story_run_ms(world, 5000);
	story_expect_writes(world);
	set_mailers(world, &failing);
	node_power_off(world->nodes[last_runner(world, "mirror-degraded")]);
	story_run_ms(world, 120000);
	story_expect(world, count_events(world, "mirror-degraded") == 2,
		     "another node tells it, and does not repeat a run that fails");
	run_converge(world);
}

static void with_commands(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = settings->has_commands = true;
	settings->two_node = settings->node_count == 2;
}

#define STORY(name, tells, nodes) STORY_WITH(name, tells, nodes, LOG_TYPE_DISK, with_commands)

const struct story command_stories[] = {
	STORY(site_is_fenced_once, "by one node, and the mirror goes on without its leg", 3),
	STORY(failing_agents_take_turns, "until one succeeds", 3),
	STORY(fencer_dies, "another node takes over", 5),
	STORY(joiner_does_not_fence_too, "it is told of the run", 3),
	STORY(returned_node_is_spared, "by a slow agent", 3),
	STORY(late_success_does_not_count, "for the node's next life", 3),
	STORY(one_half_survives, "although both have quorum", 2),
	STORY(second_half_has_its_turn, "when the first one's is over", 2),
	STORY(stopped_node_is_left_alone, "even by the other half", 2),
	STORY(degraded_is_told_once, "for the cluster, and so is its end", 3),
	STORY(event_outlives_its_node, "and delays no write", 3),
};
const size_t command_story_count = sizeof(command_stories) / sizeof(command_stories[0]);

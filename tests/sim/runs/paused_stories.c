/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stories in which a node is paused with its clock, and so never hears that it has no quorum. */
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/world.h"

#define PAUSE_US (20 * US_PER_S)

static void confirm_fencing(struct world *world, uint32_t node)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (world->nodes[id]->daemon)
			daemon_push_fenced(world->nodes[id]->daemon, node);
}

static void take_down(struct world *world, uint32_t node)
{
	node_power_off(world->nodes[node]);
	story_run_ms(world, 5000);
	confirm_fencing(world, node);
	story_run_ms(world, 2000);
}

/* Node 2 ends up as the log writer, so the death of node 1 is no reason for it to read the log device. */
static void start_without_third(struct world *world)
{
	story_start(world);
	take_down(world, 3);
	story_suspend(world, 1);
	story_resume(world, 1);
	story_run_ms(world, 2000);
}

static void await_return(struct world *world)
{
	STORY_AWAIT(world, !node_stands_still(world->nodes[2]));
	bus_heal(&world->bus);
	story_run_ms(world, 5000);
}

static void end_pause(struct world *world)
{
	await_return(world);
	fencer_start(world);
	run_converge(world);
}

/* Node 1 sees one node go and another come, and cannot tell that it was not the paused one itself. */
static void tell_paused_node_is_replaced(struct world *world)
{
	struct story_io *write;

	start_without_third(world);
	node_freeze(world->nodes[2], PAUSE_US, true, 0);
	node_power_on_without_daemon(world->nodes[3]);
	story_run_ms(world, 10000);
	write = story_start_write(world, 1, REGION(5));
	story_run_ms(world, 5000);
	story_expect(world, !write->is_over, "the write waits");
	end_pause(world);
	story_wait(write, 0);
}

/* Node 1 has the vote of node 3, and dies in a write. To node 2, the lists of members look as if it had died before it wrote. */
static void tell_paused_node_misses_a_writer(struct world *world)
{
	start_without_third(world);
	node_power_on_without_daemon(world->nodes[3]);
	story_run_ms(world, 5000);
	node_freeze(world->nodes[2], PAUSE_US, true, 0);
	story_run_ms(world, 10000);
	story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, moment_is_torn(world->nodes[1]));
	node_power_off(world->nodes[1]);
	end_pause(world);
}

/* Node 2 is paused just as it is told that node 3 is fenced. It passes that on when node 3 has long been rebooted. */
static void delay_confirmation(struct world *world)
{
	story_start(world);
	node_power_off(world->nodes[3]);
	story_run_ms(world, 5000);
	node_freeze(world->nodes[2], PAUSE_US, true, 0);
	confirm_fencing(world, 3);
	node_power_on(world->nodes[3]);
	STORY_AWAIT(world, story_is_running(world, 3));
}

static void tell_paused_node_confirms_former_boot(struct world *world)
{
	struct engine_status status;

	delay_confirmation(world);
	story_run_ms(world, 3000);
	story_keep_writing(world, 3, 40);
	story_run_ms(world, 1000);
	bus_partition(&world->bus, NODE_BIT(3));
	STORY_AWAIT(world, !node_stands_still(world->nodes[2]));
	bus_partition(&world->bus, NODE_BIT(1) | NODE_BIT(2));
	story_run_ms(world, 15000);
	story_expect(world, bus_is_quorate(&world->bus, 1), "nodes 1 and 2 have quorum");
	engine_status(world->nodes[1]->daemon->engine, &status);
	story_expect(world, nodelist_has(&status.unfenced, 3), "node 3 is still to be fenced");
	end_pause(world);
}

static void tell_paused_node_confirms_late(struct world *world)
{
	delay_confirmation(world);
	node_power_off(world->nodes[1]);
	await_return(world);
	story_expect(world, !world->nodes[3]->must_reboot, "node 3 need not reboot again");
	end_pause(world);
}

/* Node 1 serves, and is paused before it has said that node 3 is down. It says so when node 3 is back and writes. */
static void tell_paused_node_calls_another_down(struct world *world)
{
	story_start(world);
	story_power_off_all(world);
	node_power_on(world->nodes[1]);
	node_power_on(world->nodes[2]);
	STORY_AWAIT(world, story_is_running(world, 1));
	node_freeze(world->nodes[1], PAUSE_US, false, 3 * US_PER_S);
	node_power_on(world->nodes[3]);
	story_run_ms(world, 15000);
	bus_heal(&world->bus);
	story_run_ms(world, 15000);
	story_write(world, 3, REGION(8));
	fencer_start(world);
	run_converge(world);
}

static void with_labels(struct settings *settings)
{
	story_recommended(settings);
	settings->has_labels = true;
}

#define STORY(name, tells) STORY_WITH(name, tells, 3, LOG_TYPE_DISK, with_labels)

const struct story paused_stories[] = {
	STORY(paused_node_is_replaced, "a node that has booted may have given quorum to others"),
	STORY(paused_node_misses_a_writer, "so may one that seems to have stayed"),
	STORY(paused_node_confirms_late, "an old confirmation does not stop a rebooted node"),
	STORY(paused_node_confirms_former_boot, "nor does it count when that node is lost again"),
	STORY(paused_node_calls_another_down, "its word does not count, and no mark is dropped"),
};
const size_t paused_story_count = sizeof(paused_stories) / sizeof(paused_stories[0]);

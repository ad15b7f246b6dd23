/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/programs.h"

#include <string.h>

#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/world.h"

#define SWITCH_US US_PER_S

/* The runner kills its program when the daemon has died. */
static bool is_alive(const struct program_run *run)
{
	return !run->is_over && run->daemon->node->daemon == run->daemon;
}

static void power_returns(void *context, uint64_t argument)
{
	(void)argument;
	node_power_on(context);
}

static void switch_off(void *context, uint64_t argument)
{
	struct program_run *run = context;
	struct world *world = run->daemon->world;
	struct node *node = world->nodes[run->command.node];

	(void)argument;
	/* All nodes are about to come back, and the checks at the end expect no further loss. */
	if (world->is_healing)
		run->script.fails = true;
	if (world->is_healing || !node->is_on)
		return;
	COUNT(world, FENCED);
	TRACE(world, node->id, "fenced by node %u", run->daemon->node->id);
	node_power_off(node);
	if (!run->script.stays_off)
		clock_after(&world->clock, random_between(&world->random_fault, 4, 30) * US_PER_S,
			    power_returns, node, 0);
}

/* Nothing stops the order once it is sent. */
static void act(void *context, uint64_t argument)
{
	struct program_run *run = context;

	if (is_alive(run))
		clock_after(&run->daemon->world->clock, SWITCH_US, switch_off, run, argument);
}

static void end(void *context, uint64_t is_too_late)
{
	struct program_run *run = context;

	if (!is_alive(run))
		return;
	run->is_over = true;
	daemon_push_command_ended(run->daemon, run->command.serial,
				  !is_too_late && !run->script.fails);
}

/* Quick, slow, failing, hanging, or done long before it says so. A success always follows the switch. */
static struct program_script draw(struct random *random)
{
	uint64_t acts_us =
		random_between(random, 0, random_chance(random, 200) ? 20000 : 1000) * US_PER_MS;
	uint64_t late_us =
		random_between(random, 1, random_chance(random, 250) ? 45000 : 500) * US_PER_MS;

	if (random_chance(random, 150))
		return (struct program_script){PROGRAM_NEVER, acts_us, .fails = true};
	if (random_chance(random, 50))
		return (struct program_script){PROGRAM_NEVER, .ends_us = PROGRAM_NEVER};
	return (struct program_script){acts_us, acts_us + SWITCH_US + late_us,
				       .fails = random_chance(random, 100)};
}

void programs_run(void *context, const struct engine_command *command)
{
	struct daemon *daemon = context;
	struct world *world = daemon->world;
	struct programs *programs = &world->programs;
	const struct program_script *script =
		(command->event ? programs->event_script
				: programs->fence_script)[daemon->node->id];
	struct program_run *run = arena_new(&world->arena, sizeof(*run));
	uint64_t limit_us = command->limit_ms * US_PER_MS;

	*run = (struct program_run){programs->runs, daemon, *command,
				    script ? *script : draw(&world->random_fault),
				    .begun_us = world->clock.now_us};
	programs->runs = run;
	if (command->event)
		TRACE(world, daemon->node->id, "event-command: %s: %s", command->event,
		      command->message);
	else if (run->script.acts_us < limit_us && command->node <= world->settings.node_count)
		clock_after(&world->clock, run->script.acts_us, act, run, 0);
	if (run->script.ends_us < limit_us)
		clock_after(&world->clock, run->script.ends_us, end, run, false);
	else
		clock_after(&world->clock, limit_us, end, run, true);
}

/* Its answer may have been on its way, so one that had acted gets to say that it has succeeded. */
void programs_stop(void *context, uint64_t serial)
{
	const struct daemon *daemon = context;

	for (struct program_run *run = daemon->world->programs.runs; run; run = run->next) {
		if (run->daemon != daemon || run->command.serial != serial)
			continue;
		run->was_stopped = true;
		end(run, daemon->world->clock.now_us - run->begun_us < run->script.acts_us);
	}
}

uint32_t programs_count(const struct world *world, uint32_t runner, const char *event)
{
	uint32_t count = 0;

	for (const struct program_run *run = world->programs.runs; run; run = run->next)
		count += (!runner || run->daemon->node->id == runner) &&
			 (event ? run->command.event && strcmp(run->command.event, event) == 0
				: !run->command.event);
	return count;
}

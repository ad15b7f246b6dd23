/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/world.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "tests/sim/base/fiber.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/redefine.h"

void trace_line(struct world *world, uint32_t node, const char *format, ...)
{
	uint64_t now_us = world->clock.now_us;
	va_list arguments;

	fprintf(world->trace.out, "%5llu.%06llu ", (unsigned long long)(now_us / US_PER_S),
		(unsigned long long)(now_us % US_PER_S));
	if (node)
		fprintf(world->trace.out, "n%u  ", node);
	else
		fprintf(world->trace.out, "--  ");
	va_start(arguments, format);
	vfprintf(world->trace.out, format, arguments);
	va_end(arguments);
	fputc('\n', world->trace.out);
}

struct world *world_new(const struct settings *settings, const struct trace *trace)
{
	struct world *world = memory_new(1, sizeof(*world));

	world->settings = *settings;
	world->trace = *trace;
	list_init(&world->allocations);
	random_init(&world->random_io, settings->chance, 2);
	random_init(&world->random_bus, settings->chance, 3);
	random_init(&world->random_load, settings->chance, 4);
	random_init(&world->random_fault, settings->chance, 5);
	random_init(&world->random_verify, settings->chance, 6);
	bus_init(&world->bus, world);
	for (uint32_t id = 1; id <= settings->node_count; id++) {
		world->nodes[id] = node_new(world, id);
		world->all_nodes |= NODE_BIT(id);
	}
	for (uint32_t i = 0; i < settings->mirror_count; i++)
		world->mirrors[i] = mirror_new(world, i);
	for (uint32_t i = 0; i < settings->mirror_count; i++)
		redefine_update_units(world->mirrors[i]);
	check_init(world);
	return world;
}

void world_free(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct node *node = world->nodes[id];

		if (node->daemon)
			engine_free(node->daemon->engine);
		if (node->kernel)
			fiber_set_kill(node->kernel->fibers);
	}
	process_free_all(world);
	clock_free(&world->clock);
	arena_free(&world->arena);
	free(world);
}

struct mirror *world_mirror(const struct world *world, const char *uuid)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		if (strcmp(world->mirrors[i]->uuid, uuid) == 0)
			return world->mirrors[i];
	return NULL;
}

void world_start(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		node_power_on(world->nodes[id]);
}

bool world_run_us(struct world *world, uint64_t duration_us)
{
	uint64_t end_us = world->clock.now_us + duration_us;

	while (!world->failed && clock_step(&world->clock, end_us))
		continue;
	if (!world->failed)
		world->clock.now_us = end_us;
	return !world->failed;
}

bool world_run_until(struct world *world, uint64_t duration_us,
		     bool (*condition)(struct world *world))
{
	uint64_t end_us = world->clock.now_us + duration_us;

	while (!world->failed && !condition(world)) {
		if (world->clock.now_us >= end_us)
			return false;
		world_run_us(world, 100 * US_PER_MS);
	}
	return !world->failed;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/verifier.h"

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define PAUSE_US  (4 * US_PER_S)
#define ANSWER_US (10 * US_PER_S)

/* A region that is being read. */
struct reading {
	struct node *node;
	struct daemon *daemon;
	struct mapped_device *device;
	struct mirror_set *set;
	uint32_t region;
	uint64_t watch;
	uint64_t since_us; /* when the watch began */
};

struct verdict {
	struct waitlist waiting;
	bool quiet;
};

/* Each leg at its own time, as disks answer. Of a stream of its own, so that the rest of the seed's story stays. */
static uint32_t read_block(const struct reading *reading, uint32_t leg, uint32_t block)
{
	struct world *world = reading->node->world;

	fiber_sleep_us(1 + random_delay(&world->random_verify, world->settings.leg_delay_us));
	return reading->device->mirror->legs.content[reading->set->leg_order[leg]][block];
}

static bool differs(const struct reading *reading)
{
	uint32_t leg_count = reading->set->leg_count;

	for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++) {
		uint32_t block = reading->region * BLOCKS_PER_REGION + i;
		uint32_t first = read_block(reading, 0, block);

		for (uint32_t leg = 1; leg < leg_count; leg++)
			if (read_block(reading, leg, block) != first)
				return true;
	}
	return false;
}

/* clogctl stops when the table changes. */
static bool is_the_same(const struct reading *reading)
{
	return reading->node->daemon == reading->daemon && reading->device->live == reading->set &&
	       !reading->device->suspended;
}

static void find(const struct reading *reading)
{
	struct world *world = reading->node->world;
	const struct mirror *mirror = reading->device->mirror;

	if (world->planted.mirror == mirror && world->planted.region == reading->region)
		world->planted.is_found = true;
	else
		check_violated(world,
			       &(struct violation){.kind = VIOLATION_COMPARISON,
						   .mirror = mirror,
						   .region = reading->region,
						   .since_us = reading->since_us},
			       "node %u: the legs of %s are said to differ in region %u",
			       reading->node->id, mirror->uuid, reading->region);
}

/* The legs were seen to differ. The daemon says whether a write may be the reason. */
static void ask_for_verdict(const struct reading *reading)
{
	struct world *world = reading->node->world;
	struct verdict *verdict = arena_new(&world->arena, sizeof(*verdict));

	COUNT(world, DIFFERED);
	daemon_push_end_watch(reading->daemon, reading->watch, (uint64_t)(uintptr_t)verdict);
	if (waitlist_wait(&verdict->waiting, ANSWER_US) && verdict->quiet && is_the_same(reading))
		find(reading);
}

static bool begin_watch(struct reading *reading)
{
	struct daemon *daemon = reading->daemon;

	reading->since_us = reading->node->world->clock.now_us;
	return !engine_watch_region(daemon->engine, daemon_now_ms(daemon),
				    reading->device->mirror->uuid, reading->region,
				    &reading->watch);
}

static void verify(struct reading *reading)
{
	struct world *world = reading->node->world;

	if (!begin_watch(reading))
		return;
	COUNT(world, VERIFIED);
	if (differs(reading) && is_the_same(reading))
		ask_for_verdict(reading);
}

static void run_verdict(void *context)
{
	ask_for_verdict(context);
}

bool verifier_sees_difference(struct node *node, uint32_t region)
{
	struct reading *reading = arena_new(&node->world->arena, sizeof(*reading));
	struct mapped_device *device = node->kernel->devices[0];

	*reading = (struct reading){node, node->daemon, device, device->live, region, 0, 0};
	if (!begin_watch(reading) || !legs_differ(&device->mirror->legs, region))
		return false;
	fiber_spawn(node->kernel->fibers, run_verdict, reading);
	return true;
}

void verifier_answer(uint64_t call, bool quiet)
{
	struct verdict *verdict = (struct verdict *)(uintptr_t)call;

	verdict->quiet = quiet;
	waitlist_wake(&verdict->waiting);
}

static bool is_being_written(const struct world *world, uint32_t mirror, uint32_t region)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (world->nodes[id]->kernel &&
		    world->nodes[id]->kernel->leg_writes[mirror][region] > 0)
			return true;
	return false;
}

/* Often one that somebody writes just now: there legs may differ, and nothing is wrong. */
static uint32_t choose_region(struct world *world, const struct mirror *mirror)
{
	uint32_t start = (uint32_t)random_below(&world->random_verify, mirror->region_count);

	for (uint32_t i = 0; start % 2 && i < mirror->region_count; i++) {
		uint32_t region = (start + i) % mirror->region_count;

		if (is_being_written(world, mirror->index, region))
			return region;
	}
	return start;
}

static void run_verifier(void *context)
{
	struct node *node = context;
	struct kernel *kernel = node->kernel;
	struct world *world = node->world;

	for (;;) {
		struct reading reading = {.node = node};
		const struct mirror *mirror;

		fiber_sleep_us(1000 + random_delay(&world->random_verify, PAUSE_US));
		mirror = world->mirrors[random_below(&world->random_verify,
						     world->settings.mirror_count)];
		reading.region = choose_region(world, mirror);
		if (world->planted.mirror) {
			mirror = world->planted.mirror;
			reading.region = world->planted.region;
		}
		reading.daemon = node->daemon;
		reading.device = kernel->devices[mirror->index];
		reading.set = reading.device ? reading.device->live : NULL;
		if (reading.daemon && reading.daemon->engine && !reading.daemon->stopping &&
		    world->clock.now_us >= reading.daemon->paused_until_us && reading.set &&
		    !mirror_set_has_one_leg(reading.set) &&
		    reading.region < reading.set->region_count)
			verify(&reading);
	}
}

void verifier_start(struct node *node)
{
	fiber_spawn(node->kernel->fibers, run_verifier, node);
}

void verifier_plant(struct world *world)
{
	struct mirror *mirror =
		world->mirrors[random_below(&world->random_verify, world->settings.mirror_count)];
	uint32_t region = (uint32_t)random_below(&world->random_verify, mirror->region_count);
	uint32_t block = (uint32_t)random_below(&world->random_verify, BLOCKS_PER_REGION);
	uint32_t leg = (uint32_t)random_below(&world->random_verify, mirror->legs.count);

	leg = legs_device(&mirror->legs, leg, mirror->legs.devices_id);
	TRACE(world, 0, "region %u of %s is changed on leg %u", region, mirror->uuid, leg);
	mirror->legs.content[leg][region * BLOCKS_PER_REGION + block] = ~0U;
	world->planted.mirror = mirror;
	world->planted.region = region;
}

bool verifier_has_found_it(struct world *world)
{
	return world->planted.is_found;
}

void verifier_copy(struct world *world)
{
	uint64_t id = 1 + random_below(&world->random_verify, world->settings.node_count);

	daemon_push_resync(world->nodes[id]->daemon, world->planted.mirror->uuid,
			   world->planted.region);
}

bool verifier_has_copied(struct world *world)
{
	return !legs_differ(&world->planted.mirror->legs, world->planted.region) &&
	       check_all_in_sync(world);
}

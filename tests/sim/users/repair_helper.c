/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A block of the simulator is what a sector is to repair_region(). */
#include "tests/sim/users/repair_helper.h"

#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define START_MS 20

struct helper {
	struct daemon *daemon;
	struct kernel *kernel;
	struct mirror *mirror;
	struct repair_task task;
	struct leg_device devices[SET_LEGS_MAX];
	uint32_t buffer[BLOCKS_PER_REGION];
	/* Of the access that is under way. */
	struct waitlist waiting;
	int error;
	uint32_t value;
};

static void accessed(void *context, uint32_t leg, int error, uint32_t value)
{
	struct helper *helper = context;

	(void)leg;
	helper->error = error;
	helper->value = value;
	waitlist_wake(&helper->waiting);
}

static bool await(struct helper *helper)
{
	(void)waitlist_wait(&helper->waiting, FIBER_FOREVER);
	return !helper->error;
}

static bool read_leg(void *context, uint8_t leg, struct sector_range range)
{
	struct helper *helper = context;

	for (uint32_t i = 0; i < range.count; i++) {
		legs_read(&helper->mirror->legs, helper->daemon->node, helper->devices[leg],
			  (uint32_t)range.first + i, accessed, helper);
		if (!await(helper))
			return false;
		helper->buffer[i] = helper->value;
	}
	return true;
}

static bool write_leg(void *context, uint8_t leg, struct sector_range range)
{
	struct helper *helper = context;

	COUNT(helper->daemon->world, REPAIR_WRITES);
	fiber_sleep_us(helper->mirror->legs.repair_delay_us);
	for (uint32_t i = 0; i < range.count; i++) {
		legs_write(&helper->mirror->legs, helper->daemon->node, helper->devices[leg],
			   (uint32_t)range.first + i, helper->buffer[i], accessed, helper);
		if (!await(helper))
			return false;
	}
	return true;
}

static bool leg_answers(void *context, uint8_t leg)
{
	const struct helper *helper = context;

	return legs_reach(&helper->mirror->legs, helper->daemon->node->id, helper->devices[leg]);
}

static struct repair_result repair(struct helper *helper, const struct mirror_set *live)
{
	uint64_t block_sectors = helper->mirror->settings.region_size_sectors / BLOCKS_PER_REGION;
	const struct repair_legs legs = {.context = helper,
					 .count = (uint8_t)live->leg_count,
					 .unit_sectors = 1,
					 .read = read_leg,
					 .write = write_leg,
					 .answers = leg_answers};
	struct repair_result result;

	for (uint32_t i = 0; i < live->leg_count; i++)
		helper->devices[i] = mirror_set_leg(live, i);
	helper->task.region.first /= block_sectors;
	helper->task.region.count /= block_sectors;
	result = repair_region(&helper->task, &legs);
	result.rescued_sectors *= block_sectors;
	result.lost.first *= block_sectors;
	result.lost.count *= block_sectors;
	return result;
}

static void run(void *context)
{
	struct helper *helper = context;
	struct fiber_mutex *lock = &helper->kernel->repair_locks[helper->mirror->index];
	const struct mapped_device *device;
	struct repair_result result = {0};

	fiber_sleep_us(random_delay(&helper->daemon->world->random_io, START_MS * US_PER_MS));
	fiber_lock(lock);
	device = helper->kernel->devices[helper->mirror->index];
	if (device && device->live && device->live->devices_id == helper->task.devices_id)
		result = repair(helper, device->live);
	fiber_unlock(lock);
	if (helper->daemon->engine)
		daemon_push_repaired(helper->daemon, helper->mirror->uuid, &result);
}

static void port_repair(void *context, const char *uuid, const struct repair_task *task)
{
	struct daemon *daemon = context;
	const struct helper helper = {
		.daemon = daemon,
		.kernel = daemon->node->kernel,
		.mirror = world_mirror(daemon->world, uuid),
		.task = *task,
	};

	TRACE(daemon->world, daemon->node->id, "clogd %s sector %llu of %s",
	      task->may_write ? "repairs from" : "looks for bad sectors from",
	      (unsigned long long)task->region.first, uuid);
	fiber_spawn(helper.kernel->fibers, run,
		    arena_copy(&daemon->world->arena, &helper, sizeof(helper)));
}

void repair_helper_add_ports(struct engine_ports *ports)
{
	ports->repair_region = port_repair;
}

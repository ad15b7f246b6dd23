/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/process.h"

#include <stdlib.h>

#include "common/memory.h"
#include "tests/sim/base/fiber.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

struct allocation {
	struct list list;
	_Alignas(16) unsigned char bytes[];
};

void process_enter(struct node *node, struct mirror *mirror)
{
	const struct process process = {.world = node->world, .node = node, .mirror = mirror};

	*fiber_local() = arena_copy(&node->world->arena, &process, sizeof(process));
	process_renew_record();
}

void process_renew_record(void)
{
	struct process *process = process_current();
	const struct node *node = process->node;
	const struct disk_set *disks = node->kernel->disk_sets[process->mirror->index];

	process->record = (struct own_record){.node = node->id};
	process->record.entry = store_published_entry(node, process->mirror->index);
	if (disks)
		process->record.disks = *disks;
}

struct process *process_current(void)
{
	return *fiber_local();
}

void process_step(void)
{
	const struct process *process = process_current();
	struct world *world = process->world;

	if (world->step_trap.steps && --world->step_trap.steps == 0)
		clock_after(&world->clock, 0, world->step_trap.strike, process->node, 0);
	fiber_sleep_us(10);
}

static void *keep(struct allocation *allocation)
{
	list_append(&process_current()->world->allocations, &allocation->list);
	return allocation->bytes;
}

static struct allocation *release(void *memory)
{
	struct allocation *allocation =
		memory ? list_entry(memory, struct allocation, bytes) : NULL;

	if (allocation)
		list_remove(&allocation->list);
	return allocation;
}

void *process_new(size_t count, size_t size)
{
	return keep(memory_new(1, sizeof(struct allocation) + count * size));
}

void *process_resize(void *memory, size_t size)
{
	return keep(memory_resize(release(memory), sizeof(struct allocation) + size));
}

void process_free(void *memory)
{
	free(release(memory));
}

void process_free_all(struct world *world)
{
	for (struct list *at = world->allocations.next, *next; at != &world->allocations;
	     at = next) {
		next = at->next;
		free(list_entry(at, struct allocation, list));
	}
}

/* Never 0, which stands for "not yet". */
uint64_t process_now_ms(void)
{
	return 1 + process_current()->world->clock.now_us / US_PER_MS;
}

void process_pause_ms(unsigned int ms)
{
	fiber_sleep_us(ms * US_PER_MS);
}

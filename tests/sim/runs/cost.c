/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * First writes of regions, one at a time, from the node that writes the log device and from the last
 * one. Then writes of three nodes beside a resync. Corosync's token goes round: ordering takes HOP_US a node, delivery
 * DELIVER_US.
 */
#include "tests/sim/runs/cost.h"

#include <string.h>

#include "tests/sim/base/fiber.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/story.h"
#include "tests/sim/shared/mirror.h"

#define HOP_US     300
#define DELIVER_US 300
#define WRITES     40
enum from { FROM_ANY, FROM_WRITER, FROM_OTHER };

struct cost {
	uint64_t messages;
	uint64_t us;
	bool failed;
};

static void prepare(struct settings *settings, uint32_t node_count, enum log_type type)
{
	settings_calm(settings, 1, node_count, type);
	settings->clients_per_node = 0;
	settings->window_regions = 1024;
	settings->hold_ms = 60000;
	settings->bus_order_us = HOP_US * node_count;
	settings->bus_deliver_us = DELIVER_US;
}

/* The writer is who came first. */
static uint32_t choose(struct world *world, enum from from)
{
	uint32_t last = world->settings.node_count;
	uint32_t writer = story_log_writer(world);
	if (from == FROM_WRITER)
		return writer;
	return from == FROM_OTHER && writer == last ? last - 1 : last;
}

static struct cost write_some(uint32_t node_count, enum log_type type, enum from from)
{
	const struct trace quiet = {0};
	struct settings settings;
	struct world *world;
	struct cost cost = {0};
	uint64_t messages;
	uint32_t node;

	prepare(&settings, node_count, type);
	world = world_new(&settings, &quiet);
	story_start(world);
	node = choose(world, from);
	story_write(world, node, 0); /* its kernel hears that all is in sync */
	story_settle(world);
	messages = world->bus.next_entry;
	for (uint32_t i = 1; i <= WRITES; i++) {
		uint64_t started_us = world->clock.now_us;

		/* Not one after the other: that would be a stream, which is marked ahead. */
		story_write(world, node, i * 37 % 64 * BLOCKS_PER_REGION);
		cost.us += world->clock.now_us - started_us;
	}
	cost.messages = world->bus.next_entry - messages;
	cost.failed = world->failed || world->excused;
	world_free(world);
	fiber_cleanup();
	return cost;
}

/*
 * A message for the marks, and a receipt from each other daemon. The log writer tells other nodes when the device has their
 * marks, and among three nodes that is receipt enough.
 */
static uint64_t messages_per_write(uint32_t node_count, enum from from)
{
	if (from != FROM_OTHER)
		return node_count;
	return node_count <= 3 ? 2 : node_count + 1;
}

static int one_line(FILE *out, uint32_t node_count, enum from from)
{
	static const char *const names[] = {"core log", "disk log, writer", "disk log, other"};
	struct cost cost =
		write_some(node_count, from == FROM_ANY ? LOG_TYPE_CORE : LOG_TYPE_DISK, from);
	uint64_t most = WRITES * messages_per_write(node_count, from) + 2;

	fprintf(out, "%5u  %-16s  %8.2f  %5.2f\n", node_count, names[from],
		(double)cost.messages / WRITES, (double)cost.us / WRITES / US_PER_MS);
	return cost.failed || cost.messages > most;
}

/* --- a resync beside writes --- */

#define RESYNC_LIMIT_US (400 * US_PER_S)
/* As slow as disks, for 256 regions: the resync takes some seconds, and reads go to the complete leg. */
#define LEG_US 60000

static void add_copies(void *context, const struct engine_log_status *log)
{
	for (size_t i = 0; i < log->counter_count; i++)
		if (strcmp(log->counters[i].name, "regions_recovered") == 0)
			*(uint64_t *)context += log->counters[i].value;
}

static struct world *start_resync(uint32_t clients_per_node)
{
	const struct trace quiet = {0};
	struct settings settings;
	struct world *world;

	prepare(&settings, 3, LOG_TYPE_CORE);
	settings.replaces_legs = true;
	settings.clients_per_node = clients_per_node;
	settings.think_us = 0;
	settings.write_per_mille = 1000;
	settings.mirrors[0].region_count = REGIONS_MAX;
	settings.recovery_batch = REGIONS_MAX;
	settings.leg_delay_us = LEG_US;
	world = world_new(&settings, &quiet);
	world_start(world);
	return world;
}

static bool has_begun(struct world *world)
{
	return !check_all_resynced(world);
}

/* A write of another node to a region that is being copied has it copied once more. */
static int resync_line(FILE *out, uint32_t clients_per_node)
{
	struct world *world = start_resync(clients_per_node);
	bool is_over = world_run_until(world, RESYNC_LIMIT_US, has_begun) &&
		       world_run_until(world, RESYNC_LIMIT_US, check_all_resynced);
	double s = (double)world->clock.now_us / US_PER_S;
	uint64_t copies = 0;
	int failed;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		engine_status_logs(world->nodes[id]->daemon->engine, &copies, add_copies);
	fprintf(out, "%7u  %6.1f  %6.2f  %8.0f  %8.2f\n", clients_per_node, s,
		(double)copies / REGIONS_MAX, (double)world->operations / s,
		(double)world->bus.next_entry / (double)(world->operations + 1));
	failed = !is_over || world->failed || world->excused || copies > 2 * REGIONS_MAX;
	world_free(world);
	fiber_cleanup();
	return failed;
}

int cost_print(FILE *out)
{
	static const uint32_t counts[] = {1, 2, 3, 4, 8, 16};
	int failed = 0;

	fprintf(out,
		"nodes  write to          messages     ms   (ordering: %d us a node and %d us)\n",
		HOP_US, DELIVER_US);
	for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
		failed += one_line(out, counts[i], FROM_ANY);
		failed += one_line(out, counts[i], FROM_WRITER);
		if (counts[i] > 1)
			failed += one_line(out, counts[i], FROM_OTHER);
	}
	fprintf(out, "\nresync of %u regions, three nodes\n", REGIONS_MAX);
	fprintf(out, "writers       s  copies  writes/s  messages/write\n");
	failed += resync_line(out, 0);
	failed += resync_line(out, 1);
	failed += resync_line(out, 8);
	return failed;
}

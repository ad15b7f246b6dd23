/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/runs/story.h"

#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/client.h"

#define SETTLE_LIMIT_US (120 * US_PER_S)
#define AWAIT_LIMIT_US  (60 * US_PER_S)

void story_run_ms(struct world *world, uint64_t duration_ms)
{
	world_run_us(world, duration_ms * US_PER_MS);
}

bool story_step(struct world *world, uint64_t since_us, const char *awaited)
{
	if (world->clock.now_us - since_us > AWAIT_LIMIT_US ||
	    !clock_step(&world->clock, UINT64_MAX))
		check_fail(world, "the story waits in vain for %s", awaited);
	return !world->failed;
}

void story_expect(struct world *world, bool condition, const char *what)
{
	if (!condition)
		check_fail(world, "%s", what);
}

void story_settle(struct world *world)
{
	bool stopped = world->load_stopped;

	world->load_stopped = true;
	if (!world_run_until(world, SETTLE_LIMIT_US, check_all_in_sync)) {
		check_explain(world);
		check_fail(world, "the cluster does not settle");
	}
	world->load_stopped = stopped;
}

void story_start(struct world *world)
{
	world_start(world);
	run_start_checks(world);
	story_settle(world);
}

struct mapped_device *story_device(struct world *world, uint32_t node)
{
	return world->nodes[node]->kernel->devices[0];
}

struct mirror *story_mirror(struct world *world)
{
	return world->mirrors[0];
}

uint64_t story_count_copies(const struct world *world)
{
	return world->counts.of[COUNT_COPIES];
}

struct legs *story_legs(struct world *world)
{
	return &world->mirrors[0]->legs;
}

static void take_writer(void *context, const struct engine_log_status *log)
{
	*(uint32_t *)context = log->writer;
}

uint32_t story_log_writer(struct world *world)
{
	uint32_t writer = world->settings.node_count;

	engine_status_logs(world->nodes[1]->daemon->engine, &writer, take_writer);
	return writer;
}

uint32_t story_kill_slow_log_writer(struct world *world)
{
	struct disk *disk = world->mirrors[0]->log_disk;
	uint32_t writer = story_log_writer(world);

	disk->slow_factor = 10000;
	story_start_write(world, writer, REGION(40));
	STORY_AWAIT(world, disk->writes > 0);
	disk->slow_factor = 1;
	node_kill_daemon(world->nodes[writer]);
	return writer;
}

void story_power_off_all(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		node_power_off(world->nodes[id]);
}

static void run_io(void *context)
{
	struct story_io *io = context;

	io->status = io->is_flush   ? client_sync(io->device)
		     : io->is_write ? client_write(io->device, io->block)
				    : client_read(io->device, io->block, &io->value);
	if (io->is_write)
		io->value = io->device->mirror->blocks[io->block].issued;
	io->is_over = true;
}

static struct story_io *start_io(struct world *world, uint32_t node, uint32_t block, bool is_write)
{
	struct story_io *io = arena_new(&world->arena, sizeof(*io));

	io->world = world;
	io->device = story_device(world, node);
	io->block = block;
	io->is_write = is_write;
	fiber_spawn(world->nodes[node]->kernel->fibers, run_io, io);
	return io;
}

struct story_io *story_start_write(struct world *world, uint32_t node, uint32_t block)
{
	return start_io(world, node, block, true);
}

struct story_io *story_start_read(struct world *world, uint32_t node, uint32_t block)
{
	return start_io(world, node, block, false);
}

struct story_io *story_start_flush(struct world *world, uint32_t node)
{
	struct story_io *io = start_io(world, node, 0, false);

	io->is_flush = true;
	return io;
}

struct writer {
	struct world *world;
	struct kernel *kernel;
	uint32_t block;
	uint64_t pause_us;
};

static void write_endlessly(void *context)
{
	const struct writer *writer = context;

	for (;;) {
		struct mapped_device *device = writer->kernel->devices[0];

		if (!device || !device->live || writer->world->load_stopped ||
		    client_write(device, writer->block) != 0)
			fiber_sleep_us(US_PER_MS);
		else if (writer->pause_us)
			fiber_sleep_us(random_delay(&writer->world->random_load, writer->pause_us));
	}
}

void story_start_endless_writer(struct world *world, uint32_t node, uint32_t block,
				uint64_t pause_us)
{
	struct writer *writer = arena_new(&world->arena, sizeof(*writer));

	*writer = (struct writer){world, world->nodes[node]->kernel, block, pause_us};
	fiber_spawn(writer->kernel->fibers, write_endlessly, writer);
}

void story_keep_writing(struct world *world, uint32_t node, uint32_t region)
{
	for (uint32_t i = 0; i < BLOCKS_PER_REGION; i++)
		story_start_endless_writer(world, node, REGION(region) + i, 0);
}

void story_wait(struct story_io *io, uint64_t limit_ms)
{
	for (uint64_t waited = 0; !io->is_over && waited < limit_ms && !io->world->failed; waited++)
		story_run_ms(io->world, 1);
	story_expect(io->world, io->is_over, "a read or write takes too long");
	story_expect(io->world, io->status == 0, "a read or write fails");
}

void story_write(struct world *world, uint32_t node, uint32_t block)
{
	story_wait(story_start_write(world, node, block), 5000);
}

void story_expect_read_back(const struct story_io *write, uint32_t node, uint64_t limit_ms)
{
	struct story_io *read = story_start_read(write->world, node, write->block);

	story_wait(read, limit_ms);
	story_expect(write->world, read->value == write->value, "the write is read back");
}

/* --- mirrors whose legs clogd replaces --- */

/* That the first copy is done, all nodes have saved a little later. */
void story_start_fenced(struct world *world)
{
	story_start(world);
	fencer_start(world);
	story_run_ms(world, 2000);
}

bool story_is_running(struct world *world, uint32_t node)
{
	const struct mapped_device *device = story_device(world, node);

	return device && device->live && !device->suspended && device->live->resumed == 0;
}

void story_expect_write(struct world *world, uint32_t node)
{
	struct story_io *io;

	STORY_AWAIT(world, story_is_running(world, node));
	if (world->failed)
		return;
	io = story_start_write(world, node, REGION(8 * node));
	story_wait(io, 30000);
	story_wait(story_start_read(world, node, REGION(8 * node)), 30000);
}

void story_expect_writes(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count && !world->failed; id++)
		story_expect_write(world, id);
}

void story_reboot(struct world *world, uint32_t node)
{
	node_power_off(world->nodes[node]);
	story_run_ms(world, 8000);
	node_power_on(world->nodes[node]);
}

void story_recommended(struct settings *settings)
{
	settings->log_has_room = true;
	settings->clients_per_node = 0;
	settings->replaces_legs = true;
	settings->fencing = true;
	settings->fence_per_mille = 400;
	settings->slot_after_writes = 8;
	settings->window_regions = 1024;
	settings->hold_ms = 5000;
	settings->mark_ahead_regions = 384;
}

void story_with_three_legs(struct settings *settings)
{
	story_recommended(settings);
	settings->mirrors[0].leg_count = 3;
}

void story_break_leg(struct world *world, uint32_t leg)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		story_legs(world)->broken[id][leg] = true;
}

void story_break_log(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		world->mirrors[0]->log_disk->bad[id] = true;
}

bool story_is_copying(struct world *world, uint32_t node, uint32_t region)
{
	return mirror_set_is_copying(story_device(world, node)->live, region);
}

uint32_t story_begin_slow_copy(struct world *world, uint32_t region)
{
	story_keep_writing(world, 3, region);
	story_run_ms(world, 1000);
	world->settings.copy_stall_us = 15 * US_PER_S;
	node_power_off(world->nodes[3]);
	if (world->settings.fencing) {
		story_run_ms(world, 5000);
		daemon_push_fenced(world->nodes[1]->daemon, 3);
	}
	STORY_AWAIT(world,
		    story_is_copying(world, 1, region) || story_is_copying(world, 2, region));
	story_run_ms(world, 500);
	world->settings.copy_stall_us = 0;
	return story_is_copying(world, 1, region) ? 1 : 2;
}

/* --- reload in step --- */

struct step {
	struct mapped_device *device;
	void (*take)(struct mapped_device *device);
	bool is_over;
};

static void run_step(void *context)
{
	struct step *step = context;

	step->take(step->device);
	step->is_over = true;
}

static void take_step(struct world *world, void (*take)(struct mapped_device *device))
{
	struct step *steps[NODES_MAX + 1] = {NULL};
	bool all_over = false;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		if (!world->nodes[id]->is_on)
			continue;
		steps[id] = arena_new(&world->arena, sizeof(*steps[id]));
		*steps[id] = (struct step){.device = story_device(world, id), .take = take};
		fiber_spawn(world->nodes[id]->kernel->fibers, run_step, steps[id]);
	}
	for (int i = 0; i < 30000 && !all_over && !world->failed; i++) {
		story_run_ms(world, 1);
		all_over = true;
		for (uint32_t id = 1; id <= world->settings.node_count; id++)
			all_over = all_over && (!steps[id] || steps[id]->is_over);
	}
	story_expect(world, all_over, "a suspend or resume takes too long");
}

static void load(struct mapped_device *device)
{
	struct table table = mirror_table(device->mirror);

	fiber_lock(&device->administration);
	if (mapped_device_load(device, &table) != 0)
		check_fail(device->kernel->world, "a table is refused");
}

static void suspend(struct mapped_device *device)
{
	mapped_device_suspend(device, true);
}

static void resume(struct mapped_device *device)
{
	mapped_device_resume(device, false);
	fiber_unlock(&device->administration);
}

void story_reload_in_step(struct world *world)
{
	take_step(world, load);
	take_step(world, suspend);
	take_step(world, resume);
}

/* --- an administrator on one node --- */

void story_set_leg_offline(struct world *world, uint32_t node, unsigned int place, bool offline)
{
	struct daemon *daemon = world->nodes[node]->daemon;

	/* That a first copy is done, all daemons know a little later. */
	story_run_ms(world, 1000);
	/* A node that was fenced may be joining just now, and quorum is unsure meanwhile. */
	STORY_AWAIT(world, daemon_is_quorate(daemon));
	story_expect(world,
		     engine_set_leg_offline(daemon->engine, daemon_now_ms(daemon),
					    world->mirrors[0]->uuid, place,
					    offline) == ENGINE_OFFLINE_ORDERED,
		     "an administrator's order is taken");
}

void story_limit_resync(struct world *world, uint64_t rate)
{
	struct daemon *daemon = world->nodes[1]->daemon;

	(void)engine_limit_resync(daemon->engine, daemon_now_ms(daemon), "", rate);
}

static void suspend_by_hand(void *context)
{
	struct mapped_device *device = context;

	fiber_lock(&device->administration);
	mapped_device_suspend(device, true);
	fiber_unlock(&device->administration);
}

void story_suspend(struct world *world, uint32_t node)
{
	struct mapped_device *device = story_device(world, node);

	fiber_spawn(device->kernel->fibers, suspend_by_hand, device);
	STORY_AWAIT(world, device->suspended && !device->administration.held);
}

static void resume_by_hand(void *context)
{
	struct mapped_device *device = context;

	fiber_lock(&device->administration);

	admin_resume(device);
	fiber_unlock(&device->administration);
}

void story_resume(struct world *world, uint32_t node)
{
	fiber_spawn(world->nodes[node]->kernel->fibers, resume_by_hand, story_device(world, node));
}

struct story_io *story_break_reconnect(struct world *world, uint32_t block, enum ulog_type type,
				       void (*end)(struct node *node))
{
	struct node *node = world->nodes[1];
	struct story_io *io = story_start_write(world, 1, block);

	node->kernel->trap.type = type;
	node->kernel->trap.act = node_kill_daemon;
	STORY_AWAIT(world, !node->daemon);
	story_run_ms(world, 500);
	node->kernel->trap.type = ULOG_RESUME;
	node->kernel->trap.act = end;
	node_start_daemon(node);
	STORY_AWAIT(world, !node->kernel->trap.act);
	story_run_ms(world, 500);
	node_start_daemon(node);
	return io;
}

struct story_io *story_kill_in_two_reconnects(struct world *world, uint32_t block)
{
	struct kernel *kernel = world->nodes[1]->kernel;
	struct story_io *io =
		story_break_reconnect(world, block, ULOG_IN_SYNC, node_kill_daemon_and_standby);

	/* The kernel asks once more before it marks the region. */
	kernel->trap.type = ULOG_RESUME;
	kernel->trap.act = node_kill_daemon_and_standby;
	return io;
}

void story_expect_wait_for_anchor(struct world *world, uint32_t block)
{
	struct node *node = world->nodes[1];
	struct story_io *write;

	node_kill_daemon(node);
	write = story_start_write(world, 1, block);
	node->kernel->trap.type = ULOG_RESUME;
	node->kernel->trap.act = node_kill_daemon_and_standby;
	node_start_daemon(node);
	story_run_ms(world, 2500);
	story_expect(world, node->daemon, "the kernel has not reconnected");
	if (node->daemon)
		story_expect_wait_reason(world, 1, "clogd-anchor");
	STORY_AWAIT(world, !node->daemon);
	story_run_ms(world, 20000);
	story_expect(world, !write->is_over, "the write waits for a daemon");
	node_start_daemon(node);
	story_wait(write, 40000);
	story_expect_read_back(write, 2, 10000);
}

struct story_io *story_write_first_leg_only(struct world *world, uint32_t block)
{
	struct story_io *io = story_kill_in_two_reconnects(world, block);

	STORY_AWAIT(world, io->is_over);
	return io;
}

void story_tell(const struct story *story, uint64_t telling, const struct trace *trace,
		struct run_result *result)
{
	struct settings settings;
	struct world *world;

	settings_calm(&settings, telling, story->node_count, story->type);
	settings.verifies = true;
	if (story->prepare)
		story->prepare(&settings);
	world = world_new(&settings, trace);
	story->tell(world);
	run_end(world, result);
}

struct story_io *story_kill_daemon_in_change(struct world *world)
{
	struct story_io *write;

	story_break_leg(world, 0);
	write = story_start_write(world, 1, REGION(5));
	STORY_AWAIT(world, story_device(world, 1)->suspended);
	node_kill_daemon(world->nodes[1]);
	return write;
}

static void copy_status(void *context, const struct engine_log_status *log)
{
	struct story_status *status = context;

	status->out_of_sync = log->regions - log->in_sync;
	status->writes_wait = log->writes_wait;
	snprintf(status->reason, sizeof(status->reason), "%s", log->reason);
}

struct story_status story_status(struct world *world, uint32_t node)
{
	struct story_status status = {0};

	engine_status_logs(world->nodes[node]->daemon->engine, &status, copy_status);
	return status;
}

void story_expect_wait_reason(struct world *world, uint32_t node, const char *words)
{
	const struct story_status status = story_status(world, node);

	story_expect(world, status.writes_wait && strstr(status.reason, words),
		     "the status says why writes wait");
}

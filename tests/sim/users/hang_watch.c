/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/hang_watch.h"

#include "cluster/engine/hangs/survey.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

/* As in daemons/clogd/helper/probe/multipath.c. */
#define RELEASE_LEAST_US US_PER_S
#define RELEASE_MOST_US  (10 * US_PER_S)
#define RELEASE_STEP_US  (100 * US_PER_MS)

#define QUEUES_MAX ((size_t)MIRRORS_MAX * LEG_DEVICES)

/* A survey with its arrays. A queue has the index of its mirror times LEG_DEVICES, plus that of its disk. */
struct findings {
	struct hang_survey survey;
	struct hang_mirror mirrors[MIRRORS_MAX];
	struct hang_queue queues[QUEUES_MAX];
	struct hang_use uses[MIRRORS_MAX * (LEGS_MAX + 1)];
};

struct release {
	struct kernel *kernel;
	struct mirror *mirror;
	uint32_t disk;
	uint64_t begun_us;
};

/* Until the mirror is suspended. It needs no daemon. */
static void go_on_releasing(void *context, uint64_t argument)
{
	const struct release *release = context;
	const struct kernel *kernel = release->kernel;
	const struct mapped_device *device = kernel->devices[release->mirror->index];
	struct clock *clock = &kernel->world->clock;
	uint64_t elapsed_us = clock->now_us - release->begun_us;
	bool goes_on = !kernel->fibers->killed && elapsed_us < RELEASE_MOST_US &&
		       (elapsed_us < RELEASE_LEAST_US || (device && !device->suspended));

	(void)argument;
	if (!goes_on)
		return;
	release->mirror->legs.released_until_us[kernel->node->id][release->disk] =
		clock->now_us + RELEASE_STEP_US + 1;
	clock_after(clock, RELEASE_STEP_US, go_on_releasing, context, 0);
}

static void start_release(const struct node *node, size_t queue)
{
	struct world *world = node->world;
	const struct release release = {.kernel = node->kernel,
					.mirror = world->mirrors[queue / LEG_DEVICES],
					.disk = queue % LEG_DEVICES,
					.begun_us = world->clock.now_us};

	COUNT(world, RELEASES);
	TRACE(world, node->id, "multipath lets the I/O of leg %u fail", release.disk);
	go_on_releasing(arena_copy(&world->arena, &release, sizeof(release)), 0);
}

static void add_disk(struct findings *findings, const struct mirror_set *set, uint32_t disk,
		     uint8_t place, bool had_errors)
{
	struct hang_survey *survey = &findings->survey;
	struct hang_mirror *found = &survey->mirrors[survey->mirror_count];
	const struct mirror *mirror = set->mirror;
	uint32_t node = set->kernel->node->id;
	enum hang_answer answer =
		san_works(&mirror->san, node, disk) ? HANG_DISK_ANSWERS : HANG_DISK_FAILS;

	if (legs_hold_io(&mirror->legs, node, disk))
		answer = HANG_DISK_HANGS;
	if (answer == HANG_DISK_HANGS && !mirror->legs.hangs_in_driver) {
		survey->uses[survey->use_count++] = (struct hang_use){
			.mirror = survey->mirror_count,
			.disk = found->disk_count,
			.queue = (size_t)mirror->index * LEG_DEVICES + san_host_of(disk)};
	}
	found->disks[found->disk_count++] = (struct hang_disk){
		.place = place,
		.answer = answer,
		.cause = mirror->legs.hangs_in_driver ? HANG_IN_DRIVER : HANG_IN_MULTIPATH,
		.had_errors = had_errors};
}

static void add_mirror(struct findings *findings, const struct mapped_device *device)
{
	struct hang_survey *survey = &findings->survey;
	struct hang_mirror *found = &survey->mirrors[survey->mirror_count];
	const struct mirror_set *set = device->live;
	bool hangs = false;

	*found = (struct hang_mirror){.table_id = set->devices_id,
				      .reads_one_leg = mapped_device_has_read_device(device)
							       ? device->reads.live.count < 2
							       : set->reads_pass_by && !set->own,
				      .is_suspended = device->suspended,
				      .is_stalled = device->pending_io > 0};
	ulog_uuid_copy(found->uuid, set->mirror->uuid);
	for (uint32_t i = 0; i < set->leg_count; i++) {
		int place = definition_place_of(set->definition, set->leg_order[i]);

		if (set->leg_order[i] != LEG_NOTHING)
			add_disk(findings, set, set->leg_order[i],
				 place < 0 ? HANG_PLACE_UNKNOWN : (uint8_t)place,
				 mirror_set_letter(set, i) != 'A' &&
					 mirror_set_letter(set, i) != 'r');
	}
	if (set->mirror->log_disk && !mirror_set_has_log_in_memory(set))
		add_disk(findings, set, set->definition->disks[LEGS_LOG_PLACE], LEGS_LOG_PLACE,
			 false);
	for (size_t i = 0; i < found->disk_count; i++)
		hangs = hangs || found->disks[i].answer == HANG_DISK_HANGS;
	survey->mirror_count += hangs;
}

static bool is_releasing(const struct node *node)
{
	const struct world *world = node->world;

	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		for (uint32_t disk = 0; disk < LEG_DEVICES; disk++)
			if (world->mirrors[i]->legs.released_until_us[node->id][disk] >
			    world->clock.now_us)
				return true;
	return false;
}

static void survey_node(const struct node *node)
{
	struct daemon *daemon = node_listening_daemon(node);
	struct findings findings = {.survey.queue_count = QUEUES_MAX};

	/* One helper at a time. */
	if (!daemon || is_releasing(node))
		return;
	findings.survey.mirrors = findings.mirrors;
	findings.survey.queues = findings.queues;
	findings.survey.uses = findings.uses;
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++)
		if (node->kernel->devices[i] && node->kernel->devices[i]->live)
			add_mirror(&findings, node->kernel->devices[i]);
	if (!findings.survey.mirror_count && !daemon->sees_hangs)
		return;
	daemon->sees_hangs = findings.survey.mirror_count > 0;
	engine_disks_surveyed(daemon->engine, daemon_now_ms(daemon), &findings.survey);
	daemon_settle(daemon);
	for (size_t queue = 0; queue < QUEUES_MAX; queue++)
		if (findings.queues[queue].release)
			start_release(node, queue);
}

static void tick(void *context, uint64_t argument)
{
	struct node *node = context;

	(void)argument;
	survey_node(node);
	clock_after(&node->world->clock, US_PER_S, tick, node, 0);
}

void hang_watch_cut_paths(struct mirror *mirror, uint32_t nodes, uint32_t disk)
{
	struct world *world = mirror->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		if (!world->watches_hangs)
			clock_after(&world->clock, random_below(&world->random_io, US_PER_S), tick,
				    world->nodes[id], 0);
		if (nodes & NODE_BIT(id)) {
			TRACE(world, id, "leg %u hangs", disk);
			mirror->legs.broken[id][disk] = mirror->legs.queues[id][disk] = true;
		}
	}
	world->watches_hangs = true;
}

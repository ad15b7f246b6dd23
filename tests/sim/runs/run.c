/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/runs/run.h"

#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/runs/faults.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/verifier.h"
#include "tests/sim/world.h"

#define CHECK_PERIOD_US US_PER_S
#define FIRST_TABLE_US  US_PER_MS
#define JOIN_LIMIT_US   (120 * US_PER_S)
#define QUIET_LIMIT_US  (120 * US_PER_S)
#define SYNC_LIMIT_US   (400 * US_PER_S)
#define FIND_LIMIT_US   (120 * US_PER_S)
/* A leg that failed again and again is taken back ever later. */
#define LEGS_LIMIT_US (1000 * US_PER_S)

static void look_around(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	if (!world->planted.mirror)
		check_replicas(world);
	check_waits(world);
	exposure_expire(world);
	if (world->healthy_since_us)
		check_answers_in_time(world);
	clock_after(&world->clock, CHECK_PERIOD_US, look_around, world, 0);
}

/* LVM says nosync only when it makes a mirror, which all nodes load at the start; no later table does. */
static void forget_sync_word(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		world->mirrors[i]->sync_now = LOG_SYNC_DEFAULT;
}

void run_start_checks(struct world *world)
{
	clock_after(&world->clock, CHECK_PERIOD_US, look_around, world, 0);
	clock_after(&world->clock, FIRST_TABLE_US, forget_sync_word, world, 0);
}

static bool is_well(struct world *world)
{
	faults_reboot_stopped(world);
	return check_all_joined(world) && !faults_repair(world);
}

/* What failed is seen late by a daemon that was asleep: the administrator looks again. */
static bool is_quiet(struct world *world)
{
	return !faults_repair(world) && check_all_quiet(world);
}

/* Clients go on. */
static bool is_resynced(struct world *world)
{
	return !faults_repair(world) && check_all_resynced(world);
}

static void fail_unless(struct world *world, bool condition, const char *what)
{
	if (condition || world->failed)
		return;
	check_explain(world);
	check_violated(world, &(struct violation){.kind = VIOLATION_NO_PROGRESS}, "%s", what);
}

/* After a stall that was excused, the legs need not be in sync. */
static bool has_stalled(const struct world *world)
{
	return world->excused & EXCUSE_BIT(OLD_RELEASE_WAITS);
}

static uint64_t count_disk_errors(const struct world *world)
{
	return world->counts.of[COUNT_DISK_ERRORS] + world->counts.of[COUNT_PROBES_FAILED];
}

/* Waits until all is in sync, and then some more. */
static bool meets_error_after_sync(struct world *world)
{
	uint64_t limit_us = world->settings.replaces_legs ? LEGS_LIMIT_US : SYNC_LIMIT_US;
	uint64_t errors;

	fail_unless(world, world_run_until(world, limit_us, check_all_in_sync),
		    "healed, and the mirrors do not come into sync");
	errors = count_disk_errors(world);
	world_run_us(world, 5 * US_PER_S);
	return count_disk_errors(world) > errors && !check_all_in_sync(world);
}

void run_converge(struct world *world)
{
	faults_heal(world);
	/* The repair of a suspended mirror may be refused like a start. */
	fail_unless(world,
		    world_run_until(world, JOIN_LIMIT_US, is_well) ||
			    (!world->failed && faults_start_after_reinstall(world) &&
			     world_run_until(world, JOIN_LIMIT_US, is_well)),
		    "healed, and not all daemons join");
	world_run_us(world, 20 * US_PER_S);
	if (!world->failed && faults_start_after_reinstall(world))
		world_run_us(world, 40 * US_PER_S);
	if (!world->failed && faults_give_up_lost_legs(world))
		world_run_us(world, 40 * US_PER_S);
	world->healthy_since_us = world->clock.now_us;
	world_run_us(world, 10 * US_PER_S);
	fail_unless(world, world_run_until(world, SYNC_LIMIT_US, is_resynced),
		    "healed, and a resync does not end while clients write");
	world->load_stopped = true;
	fail_unless(world, world_run_until(world, QUIET_LIMIT_US, is_quiet),
		    "healed, and not all I/O comes to its end");
	/* A disk that was exchanged, or is back as another device, shows only when it is used next. */
	if (meets_error_after_sync(world))
		fail_unless(world, !meets_error_after_sync(world),
			    "healed, and disks go on failing");
	/* A core log without a number for its legs is copied anew with each table, also with one that a daemon loads late. */
	if (world->renewed_us > world->healthy_since_us)
		(void)world_run_until(world, SYNC_LIMIT_US, check_all_in_sync);
	fail_unless(world, check_all_in_sync(world),
		    "in sync, and out of it again without a reason");
	if (!world->failed && !has_stalled(world))
		check_legs_equal(world);
	fail_unless(world, world_run_until(world, QUIET_LIMIT_US, check_all_records_agree),
		    "healed, and the nodes' records of the legs differ");
}

/* With legs that are equal, and writers that have gone. */
static void find_and_repair_what_is_changed(struct world *world)
{
	verifier_plant(world);
	fail_unless(world, world_run_until(world, FIND_LIMIT_US, verifier_has_found_it),
		    "a leg was changed past its mirror, and no comparison finds it");
	if (world->failed)
		return;
	verifier_copy(world);
	fail_unless(world, world_run_until(world, SYNC_LIMIT_US, verifier_has_copied),
		    "a region whose legs differ is not copied");
	if (!world->failed && !has_stalled(world))
		check_legs_equal(world);
}

void run_end(struct world *world, struct run_result *result)
{
	*result = (struct run_result){
		.failed = world->failed,
		.excused = world->excused,
		.virtual_us = world->clock.now_us,
		.operations = world->operations,
		.steps = world->clock.steps,
		.counts = world->counts,
	};
	memcpy(result->failure, world->failed ? world->failure : world->first_excused,
	       sizeof(result->failure));
	memcpy(result->excused_kinds, world->excused_kinds, sizeof(result->excused_kinds));
	world_free(world);
}

void run_seed(const struct settings *settings, const struct trace *trace, struct run_result *result)
{
	struct world *world = world_new(settings, trace);

	if (trace->explain)
		settings_describe(settings, trace->explain);
	world_start(world);
	run_start_checks(world);
	fencer_start(world);
	faults_start(world);
	if (world_run_us(world, settings->hurt_s * US_PER_S))
		run_converge(world);
	if (settings->plants && !world->failed && !has_stalled(world))
		find_and_repair_what_is_changed(world);
	if (!world->failed && has_stalled(world))
		settings->blame_stall(world);
	run_end(world, result);
}

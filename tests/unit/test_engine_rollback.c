/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the labels get their next generation, which reveals a leg that is restored from an earlier snapshot. */
#include "tests/unit/unit.h"

#include "cluster/state/label/label_generations.h"
#include "tests/lib/engine_harness.h"

#define LUID      0xffff888012340000ULL
#define TABLE     "131072 clustered-core 1024 nosync"
#define PERIOD_MS 5600 /* from a write to the next generation, with one mirror, and a tick */

static unsigned int helpers; /* that were started to write the labels */
static uint64_t generation;

static void port_advance(void *context, const char *uuid)
{
	(void)context, (void)uuid;
	helpers++;
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	(void)context, (void)uuid, (void)devices_id;
}

static void add_ports(struct engine_ports *ports)
{
	harness_add_silent_legs(ports);
	ports->advance_labels = port_advance;
	ports->identify_disks = port_identify;
}

static void end_helper(struct harness *harness, bool has_written)
{
	struct label_generations generations = {.count = 1, .of[0].disk = 1};

	generation += has_written;
	generations.of[0].generation = generation;
	engine_learn_generations(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID,
				 &generations);
	harness_run(harness);
}

/* Returns when the region is clean again. */
static void write_once(struct harness *harness)
{
	harness_mark_flush(harness, 2, LUID, 7);
	harness_clear(harness, 2, LUID, 7);
	harness_advance(harness, 10000);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
}

static struct harness *start_and_write(void)
{
	struct harness *harness = harness_new_with(2, NULL, add_ports);

	harness_advance(harness, 5000);
	for (uint32_t node = 1; node <= 2; node++)
		harness_activate(harness, node, LUID, TABLE);
	end_helper(harness, true);
	write_once(harness);
	return harness;
}

static unsigned int helpers_in_a_period(struct harness *harness)
{
	helpers = 0;
	harness_advance(harness, PERIOD_MS);
	return helpers;
}

static void assert_advances_once_more(struct harness *harness)
{
	assert_int_equal(helpers_in_a_period(harness), 1);
	end_helper(harness, true);
	assert_int_equal(helpers_in_a_period(harness), 0);
	harness_free(harness);
}

static void a_write_is_followed_by_one_generation(void **state)
{
	(void)state;
	assert_advances_once_more(start_and_write());
}

static void a_helper_that_fails_is_started_again(void **state)
{
	struct harness *harness = start_and_write();

	(void)state;
	assert_int_equal(helpers_in_a_period(harness), 1);
	end_helper(harness, false);
	assert_advances_once_more(harness);
}

static void a_write_while_the_helper_runs_needs_another_one(void **state)
{
	struct harness *harness = start_and_write();

	(void)state;
	assert_int_equal(helpers_in_a_period(harness), 1);
	harness_mark_flush(harness, 2, LUID, 7);
	harness_clear(harness, 2, LUID, 7);
	end_helper(harness, true);
	assert_int_equal(helpers_in_a_period(harness), 1);
	harness_free(harness);
}

static void a_new_daemon_makes_up_for_writes_before_its_time(void **state)
{
	struct harness *harness = start_and_write();

	(void)state;
	harness_suspend(harness, 1, LUID);
	harness_leave(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_advance(harness, 5000);
	harness_activate(harness, 1, LUID, TABLE);
	assert_advances_once_more(harness);
}

/* The daemons that stayed cannot know what that node wrote meanwhile. */
static void a_node_that_rejoins_may_have_written(void **state)
{
	struct harness *harness = start_and_write();

	(void)state;
	harness_cut_off(harness, 2);
	assert_int_equal(helpers_in_a_period(harness), 1);
	end_helper(harness, true);
	assert_int_equal(helpers_in_a_period(harness), 0);
	harness_heal(harness);
	assert_advances_once_more(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_write_is_followed_by_one_generation),
		cmocka_unit_test(a_helper_that_fails_is_started_again),
		cmocka_unit_test(a_write_while_the_helper_runs_needs_another_one),
		cmocka_unit_test(a_new_daemon_makes_up_for_writes_before_its_time),
		cmocka_unit_test(a_node_that_rejoins_may_have_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

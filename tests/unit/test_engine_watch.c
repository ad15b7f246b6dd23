/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whoever compares the legs of a mirror in use is told whether a region was written meanwhile. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "cluster/engine/node/regionwatch.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024"
#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync"
#define LUID 0xffff888012340000ULL
#define CALL 77

static int begin(struct harness *harness, uint32_t region, uint64_t *watch)
{
	return engine_watch_region(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID,
				   region, watch);
}

static uint64_t watch(struct harness *harness, uint32_t region)
{
	uint64_t number;

	assert_int_equal(begin(harness, region, &number), 0);
	harness_node(harness, 1)->watch_call = 0;
	return number;
}

static int end(struct harness *harness, uint64_t number)
{
	return engine_end_watch(harness_node(harness, 1)->engine, harness->now_ms, number, CALL);
}

/* What the port says in the end. */
static bool is_quiet(struct harness *harness, uint64_t number)
{
	assert_int_equal(end(harness, number), 0);
	harness_run(harness);
	assert_int_equal(harness_node(harness, 1)->watch_call, CALL);
	return harness_node(harness, 1)->watch_quiet;
}

static uint32_t send_mark(struct harness *harness, uint32_t node, uint64_t region)
{
	return harness_send_regions(harness, node, ULOG_MARK_REGION, LUID, &region, 1);
}

static void a_region_that_nobody_writes_is_quiet(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness_mark_flush(harness, 2, LUID, 6);
	assert_true(is_quiet(harness, number));
	/* It has ended. */
	assert_int_equal(end(harness, number), -ENOENT);
	harness_end(harness);
}

/* The log writer asks for receipts when it marks a region that is dirty already. */
static void receipts_for_another_region_disturb_nothing(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness_mark_flush(harness, 2, LUID, 60);
	harness_count_from_here(harness);
	harness_mark_flush(harness, 1, LUID, 60);
	assert_int_equal(harness_node(harness, 2)->messages, 1);
	assert_true(is_quiet(harness, number));
	harness_end(harness);
}

static void only_a_clean_region_can_be_watched(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);
	uint64_t number;

	(void)state;
	assert_int_equal(begin(harness, 5, &number), -ENODATA);
	harness_recover(harness, 1, LUID);
	harness_mark_flush(harness, 2, LUID, 5);
	assert_int_equal(begin(harness, 5, &number), -EBUSY);
	assert_int_equal(begin(harness, 6, &number), 0);
	assert_int_equal(begin(harness, 128, &number), -ENODATA);
	assert_int_equal(engine_watch_region(harness_node(harness, 1)->engine, harness->now_ms,
					     "another", 6, &number),
			 -ENOENT);
	harness_quorum_all(harness, QUORUM_NO);
	harness_run(harness);
	assert_int_equal(begin(harness, 6, &number), -EAGAIN);
	harness_quorum_all(harness, QUORUM_YES);
	harness_end(harness);
}

/* It may yet be refused for having other legs, which are not in sync. */
static void a_table_that_is_not_attached_yet_cannot_be_compared(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	uint64_t number;

	(void)state;
	harness_suspend(harness, 1, LUID);
	harness->hold_bus = true;
	harness_send(harness, 1, ULOG_RESUME, LUID);
	assert_int_equal(begin(harness, 5, &number), -EAGAIN);
	harness->hold_bus = false;
	harness_run(harness);
	assert_int_equal(begin(harness, 5, &number), 0);
	harness_end(harness);
}

/* Node 2 gets its own mark, and writes, before node 1 has heard of it. */
static void a_mark_that_has_not_arrived_yet_is_waited_for(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness->hold_bus = true;
	send_mark(harness, 2, 5);
	assert_int_equal(end(harness, number), 0);
	assert_int_equal(harness_node(harness, 1)->watch_call, 0);
	harness->hold_bus = false;
	harness_run(harness);
	assert_int_equal(harness_node(harness, 1)->watch_call, CALL);
	assert_false(harness_node(harness, 1)->watch_quiet);
	harness_end(harness);
}

static void a_mark_that_has_ended_again_counts(void **state)
{
	struct engine_settings settings;
	struct harness *harness;
	uint64_t number;

	(void)state;
	engine_settings_init(&settings);
	settings.window_regions = 0;
	harness = harness_new(2, &settings);
	for (uint32_t node = 1; node <= 2; node++)
		harness_activate(harness, node, LUID, DISK);
	number = watch(harness, 5);
	harness_mark_flush(harness, 2, LUID, 5);
	harness_clear(harness, 2, LUID, 5);
	assert_int_equal(harness_log(harness, 1).dirty, 0);
	assert_int_equal(end(harness, number), -EBUSY);
	assert_int_equal(end(harness, number), -ENOENT);
	harness_end(harness);
}

static void own_marks_count_too(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness->hold_bus = true;
	send_mark(harness, 1, 5);
	assert_int_equal(end(harness, number), 0);
	harness->hold_bus = false;
	harness_run(harness);
	assert_false(harness_node(harness, 1)->watch_quiet);
	harness_end(harness);
}

/* What it wrote last may be known to nobody. */
static void a_node_that_dies_ends_all_watches(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK);
	uint64_t number = watch(harness, 5);
	uint64_t other = watch(harness, 6);

	(void)state;
	harness->hold_bus = true;
	assert_int_equal(end(harness, number), 0);
	harness->hold_bus = false;
	harness_node_down(harness, 3);
	harness_run(harness);
	assert_int_equal(harness_node(harness, 1)->watch_call, CALL);
	assert_int_equal(end(harness, other), -ENOENT);
	number = watch(harness, 5);
	assert_true(is_quiet(harness, number));
	harness_end(harness);
}

static void a_lost_connection_is_an_answer(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness->hold_bus = true;
	assert_int_equal(end(harness, number), 0);
	engine_disconnected(harness_node(harness, 1)->engine, harness->now_ms);
	assert_int_equal(harness_node(harness, 1)->watch_call, CALL);
	assert_false(harness_node(harness, 1)->watch_quiet);
	harness_free(harness);
}

static void the_oldest_watch_is_given_up(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	uint64_t first = watch(harness, 0);
	uint64_t second = watch(harness, 1);

	(void)state;
	for (uint32_t i = 2; i <= REGIONWATCH_MAX; i++)
		(void)watch(harness, i);
	assert_int_equal(end(harness, first), -ENOENT);
	assert_true(is_quiet(harness, second));
	harness_end(harness);
}

static void a_forgotten_watch_ends_in_time(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	uint64_t number = watch(harness, 5);

	(void)state;
	harness_advance(harness, REGIONWATCH_MS);
	harness_mark_flush(harness, 1, LUID, 6);
	assert_int_equal(end(harness, number), -ENOENT);
	harness_end(harness);
}

static void regions_that_differ_are_copied(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct regionset *regions = regionset_new();
	struct harness_node *node = harness_node(harness, 1);

	(void)state;
	regionset_add(regions, 5);
	regionset_add(regions, 128); /* beyond its end */
	assert_int_equal(engine_resync_regions(node->engine, harness->now_ms, "another", regions),
			 -ENOENT);
	assert_int_equal(
		engine_resync_regions(node->engine, harness->now_ms, HARNESS_UUID, regions), 0);
	harness_run(harness);
	for (uint32_t id = 1; id <= 2; id++)
		assert_int_equal(harness_log(harness, id).in_sync, 127);
	assert_int_equal(harness_recover(harness, 2, LUID), 1);
	assert_int_equal(harness_log(harness, 1).in_sync, 128);
	harness_quorum_all(harness, QUORUM_NO);
	assert_int_equal(engine_resync_regions(node->engine, harness->now_ms, HARNESS_UUID,
					       regions),
			 -EAGAIN);
	harness_quorum_all(harness, QUORUM_YES);
	regionset_free(regions);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_region_that_nobody_writes_is_quiet),
		cmocka_unit_test(receipts_for_another_region_disturb_nothing),
		cmocka_unit_test(only_a_clean_region_can_be_watched),
		cmocka_unit_test(a_table_that_is_not_attached_yet_cannot_be_compared),
		cmocka_unit_test(a_mark_that_has_not_arrived_yet_is_waited_for),
		cmocka_unit_test(a_mark_that_has_ended_again_counts),
		cmocka_unit_test(own_marks_count_too),
		cmocka_unit_test(a_node_that_dies_ends_all_watches),
		cmocka_unit_test(a_lost_connection_is_an_answer),
		cmocka_unit_test(the_oldest_watch_is_given_up),
		cmocka_unit_test(a_forgotten_watch_ends_in_time),
		cmocka_unit_test(regions_that_differ_are_copied),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

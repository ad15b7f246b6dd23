/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes write the same region all the time, under a table whose writes do not wait for copies: it is copied all the same. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "cluster/state/record/mirror_record.h"
#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define NODES   3
#define REGIONS 128
#define HOT     7
#define TABLE   "131072 clustered-core 1024 devices:6"
#define LARGE   "33554432 clustered-core 262144 devices:6"   /* regions of 128 MiB */
#define LARGEST "268435456 clustered-core 2097152 devices:6" /* of 1 GiB */
#define LUID    0xffff888012340000ULL

/* The second leg lacks data, so reads use the first one, and writes need not wait. */
static void recall_legs(struct engine *engine)
{
	const struct legs_entry entry = {
		.configured_id = 5,
		.configured = 2,
		.epoch = 1,
		.layout = {.devices_id = 6, .count = 2, .complete = 1, .places = {0, 1}},
		.previous_id = 6,
		.region_count = REGIONS,
	};

	harness_recall_legs(engine, &entry);
}

static struct harness *start(const char *table)
{
	struct harness *harness = harness_new_with(NODES, NULL, harness_add_silent_legs);

	for (uint32_t node = 1; node <= NODES; node++) {
		recall_legs(harness_node(harness, node)->engine);
		harness_activate(harness, node, LUID, table);
		engine_legs_seen(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID,
				 0, &(struct legs_sight){0});
	}
	return harness;
}

static uint32_t send_mark(struct harness *harness, uint32_t node)
{
	static const uint64_t region = HOT;
	uint32_t seq = harness_send_regions(harness, node, ULOG_MARK_REGION, LUID, &region, 1);

	harness_run(harness);
	return seq;
}

/* The thread of a kernel that does all its work: while it waits for a mark it copies nothing. */
struct worker {
	uint32_t mark; /* request; 0: none yet */
	uint64_t copying;
};

static void work(struct harness *harness, uint32_t node, struct worker *worker)
{
	if (worker->mark && !harness_is_answered(harness, node, worker->mark))
		return;
	if (worker->mark)
		harness_clear(harness, node, LUID, HOT);
	if (worker->mark && worker->copying != REGION_NONE)
		harness_set_sync(harness, node, LUID, worker->copying, true);
	worker->copying = harness_get_work(harness, node, LUID);
	worker->mark = send_mark(harness, node);
}

/* These nodes write the region all the time, until all regions are in sync. */
static void write_until_synced(struct harness *harness, uint32_t nodes)
{
	struct worker workers[NODES] = {0};
	uint64_t waited_ms = 0;

	for (; harness_log(harness, 1).in_sync < REGIONS; waited_ms += 10) {
		assert_true(waited_ms < 10000);
		for (uint32_t node = 1; node <= nodes; node++)
			work(harness, node, &workers[node - 1]);
		harness_advance(harness, 10);
	}
	harness_advance(harness, 1500);
	harness_end(harness);
}

/* Those that write it had it in their windows when a node died that was writing it too. */
static void a_region_whose_marks_were_retained_is_copied(void **state)
{
	struct harness *harness = start(TABLE);

	(void)state;
	assert_int_equal(harness_recover(harness, 1, LUID), REGIONS);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_mark_flush(harness, node, LUID, HOT);
	for (uint32_t node = 1; node < NODES; node++)
		harness_clear(harness, node, LUID, HOT);
	assert_int_equal(harness_log(harness, 1).retained, 1);
	harness_node_down(harness, NODES);
	harness_run(harness);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS - 1);
	write_until_synced(harness, NODES - 1);
}

/* Node 1 is to copy the region, and does not come to it. */
static struct harness *start_hanging_copy(const char *table)
{
	struct harness *harness = start(table);

	assert_int_equal(harness_ask_region(harness, 2, ULOG_MARK_REGION, LUID, HOT)->error, 0);
	assert_int_equal(harness_recover(harness, 1, LUID), REGIONS - 1);
	harness_clear(harness, 2, LUID, HOT);
	assert_int_equal(harness_get_work(harness, 1, LUID), HOT);
	return harness;
}

static void expect_write_held(const char *table, uint64_t ms)
{
	struct harness *harness = start_hanging_copy(table);
	uint32_t mark = send_mark(harness, 2);

	harness_advance(harness, ms - 1);
	assert_false(harness_is_answered(harness, 2, mark));
	harness_advance(harness, 1);
	assert_int_equal(harness_answer(harness, 2, mark)->error, 0);
	/* and not the next one at once */
	harness_clear(harness, 2, LUID, HOT);
	harness_mark_flush(harness, 2, LUID, HOT);
	harness_set_sync(harness, 1, LUID, HOT, true);
	harness_advance(harness, 1000);
	assert_int_equal(harness_log(harness, 2).in_sync, REGIONS - 1);
	harness_end(harness);
}

static void a_copier_that_hangs_holds_a_write_for_a_second(void **state)
{
	(void)state;
	expect_write_held(TABLE, 1000);
}

/* No copy of it would ever count, and the resync would not end. */
static void a_large_region_gets_more_time(void **state)
{
	(void)state;
	expect_write_held(LARGE, 9000);
	expect_write_held(LARGEST, 11000);
}

static void a_write_goes_on_when_the_copy_ends_or_the_copier_dies(void **state)
{
	(void)state;
	for (int dies = 0; dies <= 1; dies++) {
		struct harness *harness = start_hanging_copy(TABLE);
		uint32_t mark = send_mark(harness, 2);

		assert_false(harness_is_answered(harness, 2, mark));
		if (dies)
			harness_kill(harness, 1);
		else
			harness_set_sync(harness, 1, LUID, HOT, true);
		harness_run(harness);
		assert_int_equal(harness_answer(harness, 2, mark)->error, 0);
		assert_int_equal(harness_log(harness, 2).in_sync, dies ? REGIONS - 1 : REGIONS);
		harness_end(harness);
	}
}

static void a_suspend_does_not_wait_for_a_copy(void **state)
{
	struct harness *harness = start_hanging_copy(TABLE);
	uint32_t mark = send_mark(harness, 2);

	(void)state;
	assert_false(harness_is_answered(harness, 2, mark));
	assert_int_equal(harness_ask(harness, 2, ULOG_PRESUSPEND, LUID)->error, 0);
	assert_int_equal(harness_answer(harness, 2, mark)->error, 0);
	harness_end(harness);
}

static bool must_wait(struct harness *harness, uint32_t node)
{
	return harness_value(
		harness_ask_region(harness, node, ULOG_IS_REMOTE_RECOVERING, LUID, HOT), 0);
}

/* From then on writes wait for copies, and the thread that waits is the one that would report its own copy. */
static void copiers_do_not_wait_for_each_other_when_the_legs_change(void **state)
{
	const struct legs_entry next = {
		.configured_id = 5,
		.configured = 2,
		.epoch = 2,
		.layout = {.devices_id = 7, .count = 1, .complete = 1},
		.previous_id = 6,
		.region_count = REGIONS,
	};
	struct harness *harness = start(TABLE);
	uint64_t first = harness_get_work(harness, 1, LUID);
	uint64_t second = harness_get_work(harness, 2, LUID);
	uint32_t waiting;

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_recall_legs(harness_node(harness, node)->engine, &next);
	waiting = harness_send_regions(harness, 1, ULOG_MARK_REGION, LUID, &second, 1);
	harness_run(harness);
	assert_false(harness_is_answered(harness, 1, waiting));
	assert_int_equal(harness_ask_region(harness, 2, ULOG_MARK_REGION, LUID, first)->error,
			 -EIO);
	harness_set_sync(harness, 2, LUID, second, true);
	harness_advance(harness, 1000);
	assert_true(harness_is_answered(harness, 1, waiting));
	harness_end(harness);
}

/* It would forget the copy if a flush failed before these writes end. */
static void a_kernel_copies_no_region_while_it_writes_there(void **state)
{
	struct harness *harness = start(TABLE);

	(void)state;
	harness_mark_flush(harness, 1, LUID, HOT);
	assert_int_equal(harness_recover(harness, 1, LUID), REGIONS - 1);
	harness_clear(harness, 1, LUID, HOT);
	assert_int_equal(harness_get_work(harness, 1, LUID), HOT);
	assert_int_equal(harness_node(harness, 1)->cycles, 0);
	harness_end(harness);
}

/* It no longer marks that region, and the suspend has ended the mark that showed its writes. */
static void a_resumed_table_with_a_missed_write_copies_nothing_until_it_is_renewed(void **state)
{
	struct harness *harness = start(TABLE);

	(void)state;
	harness_mark_flush(harness, 1, LUID, HOT);
	harness_set_sync(harness, 1, LUID, HOT, false);
	harness_advance(harness, 100);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_get_work(harness, 1, LUID), REGION_NONE);
	harness_advance(harness, 6000);
	assert_int_equal(harness_node(harness, 1)->renewals, 1);
	harness_end(harness);
}

/* Its writes there overlap, so it neither clears the mark nor makes it again. */
static void a_kernel_that_never_clears_its_mark_is_suspended(void **state)
{
	struct harness *harness = start(TABLE);

	(void)state;
	for (uint32_t node = 2; node <= 3; node++)
		harness_mark_flush(harness, node, LUID, HOT);
	assert_int_equal(harness_recover(harness, 1, LUID), REGIONS - 1);
	/* They clear others, so nothing is wrong with them (silentfailure.h). */
	for (uint32_t node = 2; node <= 3; node++) {
		harness_mark_flush(harness, node, LUID, HOT + node);
		harness_clear(harness, node, LUID, HOT + node);
	}
	harness_advance(harness, 6000);
	assert_int_equal(harness_node(harness, 2)->cycles, 0);
	harness_advance(harness, 4000);
	for (uint32_t node = 2; node <= 3; node++) {
		assert_int_equal(harness_node(harness, node)->cycles, 1);
		harness_cycle(harness, node, LUID);
		assert_true(must_wait(harness, node));
	}
	assert_int_equal(harness_get_work(harness, 1, LUID), HOT);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_region_whose_marks_were_retained_is_copied),
		cmocka_unit_test(a_copier_that_hangs_holds_a_write_for_a_second),
		cmocka_unit_test(a_large_region_gets_more_time),
		cmocka_unit_test(a_write_goes_on_when_the_copy_ends_or_the_copier_dies),
		cmocka_unit_test(a_suspend_does_not_wait_for_a_copy),
		cmocka_unit_test(copiers_do_not_wait_for_each_other_when_the_legs_change),
		cmocka_unit_test(a_kernel_copies_no_region_while_it_writes_there),
		cmocka_unit_test(
			a_resumed_table_with_a_missed_write_copies_nothing_until_it_is_renewed),
		cmocka_unit_test(a_kernel_that_never_clears_its_mark_is_suspended),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

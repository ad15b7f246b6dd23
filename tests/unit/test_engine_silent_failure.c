/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A leg fails a cache flush, and its kernel writes to one leg from then on, and tells no log. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024"
#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL
#define NEW  0xffff888056780000ULL

static const char *const both[] = {CORE " nosync", DISK " nosync"};

/* --- it shows when the table is suspended --- */

static void what_was_never_cleared_is_out_of_sync_after_a_suspend(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(both); i++) {
		struct harness *harness = harness_new_active(2, LUID, both[i]);
		uint32_t suspend;

		harness->keeps_marks = true;
		harness_mark_flush(harness, 1, LUID, 5);
		harness_mark_flush(harness, 1, LUID, 6);
		harness_clear(harness, 1, LUID, 6);
		harness_ask(harness, 1, ULOG_PRESUSPEND, LUID);
		suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
		harness_advance(harness, 200);
		assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
		assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
		assert_false(harness_in_sync(harness, 1, LUID, 5));
		assert_int_equal(harness_recover(harness, 2, LUID), 1);
		harness_end(harness);
	}
}

/* The kernel's worker runs on for a moment. */
static void a_late_clear_is_waited_for(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");
	uint32_t suspend;

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_ask(harness, 1, ULOG_PRESUSPEND, LUID);
	suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 50);
	assert_false(harness_is_answered(harness, 1, suspend));
	harness_clear(harness, 1, LUID, 5);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 128);
	assert_int_equal(harness_node(harness, 1)->renewals, 0);
	harness_end(harness);
}

/* The kernel gives up on an answer that is late, and asks anew. */
static void a_suspend_that_waits_is_answered_as_often_as_it_is_sent(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, CORE " nosync");
	uint32_t first, second;

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	first = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	second = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 200);
	assert_true(harness_is_answered(harness, 1, first));
	assert_true(harness_is_answered(harness, 1, second));
	harness_end(harness);
}

/* Its kernel would leave them on one leg again, and may never end a copy of a region that it writes. */
static void a_table_that_is_resumed_is_loaded_anew_before_anything_is_copied(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 200);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_get_work(harness, 1, LUID), REGION_NONE);
	assert_int_equal(harness_get_work(harness, 2, LUID), REGION_NONE);
	harness_advance(harness, 1000);
	assert_int_equal(harness_node(harness, 1)->renewals, 1);
	harness_construct(harness, 1, NEW, DISK);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, NEW);
	harness_end_change(harness, 1, 0);
	assert_int_equal(harness_recover(harness, 1, NEW), 1);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 128);
	harness_advance(harness, 20000);
	assert_int_equal(harness_node(harness, 1)->renewals, 1);
	harness_end(harness);
}

/* --- it shows by a question --- */

static void look_at_status(struct harness *harness, uint32_t node)
{
	(void)harness_sync_count(harness, node, LUID);
	(void)harness_ask(harness, node, ULOG_STATUS_INFO, LUID);
}

static void a_worker_that_counts_again_has_met_a_failure(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");
	struct harness_node *node = harness_node(harness, 1);

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_advance(harness, 5000);
	assert_int_equal(node->renewals, 0);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_advance(harness, 5000);
	assert_int_equal(node->renewals, 1);
	assert_non_null(strstr(node->reports, "cache flush"));
	assert_int_equal(harness_node(harness, 2)->renewals, 0);
	harness_end(harness);
}

static void whoever_looks_at_the_status_has_met_none(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	look_at_status(harness, 1);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	for (int i = 0; i < 10; i++) {
		look_at_status(harness, 1);
		look_at_status(harness, 1);
		harness_advance(harness, 700);
	}
	assert_int_equal(harness_node(harness, 1)->renewals, 0);
	harness_end(harness);
}

/* The kernel counts again after a write that missed a leg, of which it told. */
static void a_failure_that_was_told_is_no_secret(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_advance(harness, 2000);
	harness_set_sync(harness, 1, LUID, 7, false);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 127);
	/* Its table is loaded anew as well, but not before the path had time to come back. */
	harness_advance(harness, 4000);
	assert_int_equal(harness_node(harness, 1)->renewals, 0);
	assert_null(strstr(harness_node(harness, 1)->reports, "cache flush"));
	harness_end(harness);
}

/* The kernel holds that write until it has another table. A path that failed for a moment works again by then. */
static void what_missed_a_leg_is_tried_again_less_and_less_often(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");
	struct harness_node *node = harness_node(harness, 1);

	(void)state;
	harness_set_sync(harness, 1, LUID, 7, false);
	harness_advance(harness, 4000);
	assert_int_equal(node->renewals, 0);
	harness_advance(harness, 2000);
	assert_int_equal(node->renewals, 1);
	for (unsigned int renewals = 1; renewals <= 2; renewals++) {
		harness_end_change(harness, node->id, 0);
		harness_advance(harness, 10000 * renewals - 3000);
		assert_int_equal(node->renewals, renewals);
		harness_advance(harness, 4000);
		assert_int_equal(node->renewals, renewals + 1);
	}
	/* A busy device is tried again soon, but does not reset the pause. */
	harness_end_change(harness, node->id, -EBUSY);
	harness_advance(harness, 6000);
	assert_int_equal(node->renewals, 4);
	harness_end_change(harness, node->id, 0);
	harness_advance(harness, 37000);
	assert_int_equal(node->renewals, 4);
	harness_end(harness);
}

/* --- during a resync the worker counts anyway --- */

static void a_kernel_that_ends_no_mark_after_a_resync_has_to_suspend(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct harness_node *node = harness_node(harness, 1);
	unsigned int cycles;

	(void)state;
	harness->keeps_marks = true;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 0);
	assert_int_equal(harness_recover(harness, 1, LUID), 128);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_advance(harness, 3000);
	cycles = node->cycles;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_advance(harness, 4000);
	assert_int_equal(node->cycles, cycles);
	harness_advance(harness, 4000);
	assert_int_equal(node->cycles, cycles + 1);
	harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 200);
	harness_resume(harness, 1, LUID);
	harness_end_change(harness, node->id, 0);
	harness_advance(harness, 1000);
	assert_int_equal(node->renewals, 1);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_free(harness);
}

/* A leg may lack data for long: until then the kernel counts beside each write. */
static void a_kernel_that_counts_all_the_time_has_to_suspend_once(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	struct harness_node *node = harness_node(harness, 1);
	unsigned int cycles;

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	(void)harness_sync_count(harness, 1, LUID);
	harness_advance(harness, 8000);
	cycles = node->cycles;
	assert_int_equal(cycles, 1);
	harness_clear(harness, 1, LUID, 5);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	harness_end_change(harness, node->id, 0);
	for (int i = 0; i < 40; i++) {
		(void)harness_sync_count(harness, 1, LUID);
		harness_advance(harness, 500);
	}
	assert_int_equal(node->cycles, cycles);
	assert_int_equal(node->renewals, 0);
	harness_end(harness);
}

/* One that clears shows that it met none, however long it writes to a region after that. */
static void one_that_has_ended_a_mark_since_has_not(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_mark_flush(harness, 1, LUID, 5);
	harness_mark_flush(harness, 1, LUID, 6);
	harness_clear(harness, 1, LUID, 6);
	harness_advance(harness, 60000);
	assert_int_equal(harness_node(harness, 1)->cycles, 0);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_never_cleared_is_out_of_sync_after_a_suspend),
		cmocka_unit_test(a_late_clear_is_waited_for),
		cmocka_unit_test(a_suspend_that_waits_is_answered_as_often_as_it_is_sent),
		cmocka_unit_test(a_table_that_is_resumed_is_loaded_anew_before_anything_is_copied),
		cmocka_unit_test(a_worker_that_counts_again_has_met_a_failure),
		cmocka_unit_test(whoever_looks_at_the_status_has_met_none),
		cmocka_unit_test(a_failure_that_was_told_is_no_secret),
		cmocka_unit_test(what_missed_a_leg_is_tried_again_less_and_less_often),
		cmocka_unit_test(a_kernel_that_ends_no_mark_after_a_resync_has_to_suspend),
		cmocka_unit_test(a_kernel_that_counts_all_the_time_has_to_suspend_once),
		cmocka_unit_test(one_that_has_ended_a_mark_since_has_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

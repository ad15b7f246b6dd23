/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * More rows of the table in docs/kernel.md: what a live table asks, and calls of one that was replaced, or whose
 * log or legs have failed.
 */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "common/disklog.h"
#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024"
#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL
#define NEW  0xffff888056780000ULL

static struct harness_device *log_device(struct harness *harness)
{
	return harness_device(harness, HARNESS_DEVICE);
}

static uint64_t ask(struct harness *harness, uint32_t node, enum ulog_type type, uint64_t region)
{
	return harness_value(harness_ask_region(harness, node, type, LUID, region), 0);
}

static void assert_text(struct harness *harness, enum ulog_type type, const char *expected)
{
	const struct ulog_reply *reply = harness_ask(harness, 1, type, LUID);

	assert_int_equal(reply->data_size, strlen(expected));
	assert_memory_equal(reply->data, expected, reply->data_size);
}

/* --- resume --- */

/* The kernel's disk log would begin again with each resume. */
static void resume_with_sync(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_device_set_header(log_device(harness), DISKLOG_MAGIC, 2, 128);
	harness_device_set_bits(log_device(harness), 0, 128, true);
	harness_activate(harness, 1, LUID, DISK " sync");
	assert_int_equal(harness_sync_count(harness, 1, LUID), 0);
	harness_recover(harness, 1, LUID);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_end(harness);
}

/* --- live --- */

static void in_sync_and_is_clean(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	assert_int_equal(ask(harness, 1, ULOG_IS_CLEAN, 5), 1);
	harness_mark_flush(harness, 2, LUID, 5);
	assert_int_equal(ask(harness, 1, ULOG_IS_CLEAN, 5), 0);
	assert_true(harness_in_sync(harness, 1, LUID, 5));
	/* After "all in sync" the kernel asks nothing else before a write: so it is told 1 until it resumes. */
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_set_sync(harness, 2, LUID, 5, false);
	assert_int_equal(harness_log(harness, 1).in_sync, 127);
	assert_true(harness_in_sync(harness, 1, LUID, 5));
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_false(harness_in_sync(harness, 1, LUID, 5));
	harness_end(harness);
}

static void get_sync_count(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_set_sync(harness, node, LUID, harness_get_work(harness, node, LUID), true);
	harness_advance(harness, 1000);
	for (uint32_t node = 1; node <= 2; node++)
		assert_int_equal(harness_sync_count(harness, node, LUID), 2);
	harness_end(harness);
}

static void status(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	assert_text(harness, ULOG_STATUS_INFO, "3 clustered-disk 254:3 A");
	log_device(harness)->fails = true;
	(void)harness_ask_region(harness, 1, ULOG_MARK_REGION, LUID, 5);
	assert_text(harness, ULOG_STATUS_INFO, "3 clustered-disk 254:3 D");
	harness_end(harness);
}

static void is_remote_recovering(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	assert_int_equal(ask(harness, 1, ULOG_IS_REMOTE_RECOVERING, 100), 1);
	assert_int_equal(harness_get_work(harness, 2, LUID), 100);
	harness_set_sync(harness, 2, LUID, 100, true);
	harness_run(harness);
	assert_int_equal(ask(harness, 1, ULOG_IS_REMOTE_RECOVERING, 100), 0);
	harness_end(harness);
}

/* --- replaced by another table --- */

static void calls_of_a_table_that_was_replaced(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	harness_construct(harness, 1, NEW, DISK);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, NEW);
	harness_mark_flush(harness, 1, NEW, 9);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_clear(harness, 1, LUID, 9);
	assert_int_equal(harness_ask(harness, 1, ULOG_POSTSUSPEND, LUID)->error, 0);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	assert_false(harness_device_is_clean(log_device(harness), 9));
	harness_end(harness);
}

/* --- failed --- */

static void calls_after_the_log_device_has_failed(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	harness_mark_flush(harness, 1, LUID, 7);
	log_device(harness)->fails = true;
	assert_int_equal(harness_ask_region(harness, 1, ULOG_FLUSH, LUID, 8)->error, -EIO);
	assert_true(harness_in_sync(harness, 1, LUID, 7));
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	assert_int_equal(harness_get_work(harness, 1, LUID), REGION_NONE);
	assert_int_equal(harness_ask_region(harness, 1, ULOG_CLEAR_REGION, LUID, 7)->error, 0);
	/* It works again. Which writes have missed a leg meanwhile the kernel has not said. */
	log_device(harness)->fails = false;
	harness_advance(harness, 20000);
	assert_int_equal(harness_ask(harness, 1, ULOG_FLUSH, LUID)->error, 0);
	assert_false(harness_device_is_clean(log_device(harness), 7));
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_false(harness_in_sync(harness, 1, LUID, 7));
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(resume_with_sync),
		cmocka_unit_test(in_sync_and_is_clean),
		cmocka_unit_test(get_sync_count),
		cmocka_unit_test(status),
		cmocka_unit_test(is_remote_recovering),
		cmocka_unit_test(calls_of_a_table_that_was_replaced),
		cmocka_unit_test(calls_after_the_log_device_has_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Call by call beside the kernel's own logs (drivers/md/dm-log.c): a test for
 * each row of the table in docs/kernel.md, "Call by call", named after it.
 */
#include "tests/unit/unit.h"

#include <errno.h>

#include "common/disklog.h"
#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024"
#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL
#define NEW  0xffff888056780000ULL

static const char *const both[] = {CORE, DISK};

static struct harness_device *log_device(struct harness *harness)
{
	return harness_device(harness, HARNESS_DEVICE);
}

static uint64_t is_clean(struct harness *harness, uint64_t luid, uint64_t region)
{
	return harness_value(harness_ask_region(harness, 1, ULOG_IS_CLEAN, luid, region), 0);
}

/* --- constructed --- */

static void ctr_reads_the_words(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_construct(harness, 1, LUID, CORE);
	harness_construct(harness, 1, LUID, "131072 clustered-core 2048");
	assert_int_equal(harness_value(harness_ask(harness, 1, ULOG_GET_REGION_SIZE, LUID), 0),
			 2048);
	harness_end(harness);
}

static void get_sync_count_before_resume(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(both); i++) {
		struct harness *harness = harness_new_active(1, LUID, both[i]);

		harness_recover(harness, 1, LUID);
		harness_construct(harness, 1, NEW, both[i]);
		assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
		assert_int_equal(harness_sync_count(harness, 1, NEW), 0);
		harness_suspend(harness, 1, LUID);
		assert_int_equal(harness_sync_count(harness, 1, NEW), 0);
		harness_end(harness);
	}
}

static void in_sync_and_is_clean_before_resume(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	harness_construct(harness, 1, NEW, DISK);
	assert_int_equal(is_clean(harness, LUID, 5), 1);
	assert_int_equal(is_clean(harness, NEW, 5), 0);
	assert_false(harness_in_sync(harness, 1, NEW, 5));
	harness_end(harness);
}

/* --- resume --- */

static void resume_of_a_new_core_log(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, CORE " nosync");

	(void)state;
	harness_construct(harness, 1, NEW, CORE);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, NEW);
	assert_int_equal(harness_sync_count(harness, 1, NEW), 0);
	harness_end(harness);
}

static void resume_of_a_new_disk_log(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_device_set_header(log_device(harness), DISKLOG_MAGIC, 2, 100);
	harness_device_set_bits(log_device(harness), 0, 128, true);
	harness_device_set_bits(log_device(harness), 7, 8, false);
	harness_activate(harness, 1, LUID, DISK);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 99);
	assert_false(harness_in_sync(harness, 1, LUID, 7));
	assert_false(harness_in_sync(harness, 1, LUID, 100));
	harness_end(harness);
}

static void resume_after_a_suspend(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(both); i++) {
		struct harness *harness = harness_new_active(1, LUID, both[i]);

		for (uint64_t region = 0; region < 3; region++)
			harness_set_sync(harness, 1, LUID, harness_get_work(harness, 1, LUID),
					 true);
		harness_suspend(harness, 1, LUID);
		harness_resume(harness, 1, LUID);
		assert_int_equal(harness_sync_count(harness, 1, LUID), 3);
		harness_end(harness);
	}
}

/* The kernel's disk log does what the word says at each resume. */
static void resume_with_sync_or_nosync(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_set_sync(harness, 1, LUID, 7, false);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 127);
	harness_end(harness);
}

static void resume_without_a_readable_log(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_device_set_header(log_device(harness), DISKLOG_MAGIC, 2, 128);
	harness_device_set_bits(log_device(harness), 0, 128, true);
	harness_construct(harness, 1, LUID, DISK);
	log_device(harness)->fails = true;
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 0);
	assert_int_equal(harness_log(harness, 1).health, 'D');
	harness_end(harness);
}

static void resume_that_was_lost(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_construct(harness, 1, LUID, CORE);
	assert_int_equal(harness_ask_region(harness, 1, ULOG_MARK_REGION, LUID, 5)->error, -ESRCH);
	harness_send_ctr(harness, 1, LUID, CORE, true);
	harness_resume(harness, 1, LUID);
	harness_mark_flush(harness, 1, LUID, 5);
	harness_end(harness);
}

/* --- live --- */

static void mark_and_flush(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	assert_int_equal(harness_ask_region(harness, 1, ULOG_MARK_REGION, LUID, 5)->error, 0);
	assert_false(harness_device_is_clean(log_device(harness), 5));
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	assert_int_equal(harness_ask(harness, 1, ULOG_FLUSH, LUID)->error, 0);
	assert_int_equal(is_clean(harness, LUID, 5), 0);
	assert_true(harness_in_sync(harness, 1, LUID, 5));
	harness_end(harness);
}

static void clear_region(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_clear(harness, 1, LUID, 5);
	assert_false(harness_device_is_clean(log_device(harness), 5));
	harness_advance(harness, 20000);
	assert_true(harness_device_is_clean(log_device(harness), 5));
	assert_int_equal(is_clean(harness, LUID, 5), 1);
	harness_end(harness);
}

static void get_resync_work(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);
	bool seen[128] = {false};

	(void)state;
	for (int i = 0; i < 128; i++) {
		uint64_t region = harness_get_work(harness, 1, LUID);

		assert_true(region < 128 && !seen[region]);
		seen[region] = true;
		harness_set_sync(harness, 1, LUID, region, true);
	}
	assert_int_equal(harness_get_work(harness, 1, LUID), REGION_NONE);
	harness_end(harness);
}

static void set_region_sync(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE " nosync");

	(void)state;
	harness_set_sync(harness, 1, LUID, 5, false);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	/* for one that it was not given, the word of a copy says nothing */
	harness_set_sync(harness, 2, LUID, 5, true);
	harness_advance(harness, 1000);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_end(harness);
}

static void a_failed_log_device(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	log_device(harness)->fails = true;
	assert_int_equal(harness_ask_region(harness, 1, ULOG_MARK_REGION, LUID, 5)->error, -EIO);
	assert_int_equal(harness_log(harness, 1).health, 'D');
	assert_true(harness_in_sync(harness, 1, LUID, 6));
	harness_end(harness);
}

/* --- suspending, suspended --- */

static void calls_between_presuspend_and_postsuspend(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	uint64_t region = harness_get_work(harness, 1, LUID);

	(void)state;
	assert_int_equal(harness_ask(harness, 1, ULOG_PRESUSPEND, LUID)->error, 0);
	assert_int_equal(harness_get_work(harness, 1, LUID), REGION_NONE);
	harness_mark_flush(harness, 1, LUID, region + 1);
	assert_false(harness_device_is_clean(log_device(harness), region + 1));
	harness_clear(harness, 1, LUID, region + 1);
	harness_set_sync(harness, 1, LUID, region + 2, false);
	assert_int_equal(harness_ask(harness, 1, ULOG_POSTSUSPEND, LUID)->error, 0);
	harness_end(harness);
}

static void marks_that_are_left_at_postsuspend(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync");

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 200);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	assert_false(harness_device_is_clean(log_device(harness), 5));
	harness_end(harness);
}

static void postsuspend_writes_the_log(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");

	(void)state;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_clear(harness, 1, LUID, 5);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_device_count_clean(log_device(harness), 128), 128);
	harness_end(harness);
}

static void calls_after_postsuspend(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");
	uint64_t region = 5;

	(void)state;
	harness_mark_flush(harness, 1, LUID, region);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	assert_int_equal(harness_ask_region(harness, 1, ULOG_CLEAR_REGION, LUID, region)->error, 0);
	assert_int_equal(harness_ask(harness, 1, ULOG_FLUSH, LUID)->error, 0);
	assert_true(harness_ask_region(harness, 1, ULOG_MARK_REGION, LUID, region)->error < 0);
	harness_end(harness);
}

static void dtr(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK " nosync");
	struct engine_log_status status;

	(void)state;
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	assert_int_equal(log_device(harness)->opens, 0);
	assert_false(harness_status(harness, 1, &status));
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ctr_reads_the_words),
		cmocka_unit_test(get_sync_count_before_resume),
		cmocka_unit_test(in_sync_and_is_clean_before_resume),
		cmocka_unit_test(resume_of_a_new_core_log),
		cmocka_unit_test(resume_of_a_new_disk_log),
		cmocka_unit_test(resume_after_a_suspend),
		cmocka_unit_test(resume_with_sync_or_nosync),
		cmocka_unit_test(resume_without_a_readable_log),
		cmocka_unit_test(resume_that_was_lost),
		cmocka_unit_test(mark_and_flush),
		cmocka_unit_test(clear_region),
		cmocka_unit_test(get_resync_work),
		cmocka_unit_test(set_region_sync),
		cmocka_unit_test(a_failed_log_device),
		cmocka_unit_test(calls_between_presuspend_and_postsuspend),
		cmocka_unit_test(marks_that_are_left_at_postsuspend),
		cmocka_unit_test(postsuspend_writes_the_log),
		cmocka_unit_test(calls_after_postsuspend),
		cmocka_unit_test(dtr),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

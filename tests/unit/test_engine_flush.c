/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Legs with volatile caches: what is written stays marked until they are flushed. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024"
#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL

static struct harness *with_caches(const char *constructor)
{
	return harness_new_active_with(2, LUID, constructor, harness_add_caches);
}

static unsigned int flushes(struct harness *harness)
{
	unsigned int count = 0;

	for (size_t i = 0; i < harness->node_count; i++)
		count += harness->nodes[i].flushes;
	return count;
}

static void answer_one(struct harness *harness, uint64_t serial, int result)
{
	harness_end_flush(harness_node(harness, 1), serial, result);
	harness_run(harness);
}

static void answer(struct harness *harness, int result)
{
	assert_int_equal(flushes(harness), 1);
	answer_one(harness, harness_node(harness, 1)->last_flush, result);
}

/* As after the first write: the legs were looked at once. */
static struct harness *after_a_write(int result)
{
	struct harness *harness = with_caches(DISK " nosync");

	harness_mark_flush(harness, 1, LUID, 5);
	harness_advance(harness, 1000);
	answer(harness, result);
	harness_clear(harness, 1, LUID, 5);
	return harness;
}

static void a_region_is_clean_when_the_legs_were_flushed(void **state)
{
	struct harness *harness = after_a_write(0);

	(void)state;
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	assert_int_equal(harness_log(harness, 1).retained, 1);
	answer(harness, 0);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
	harness_advance(harness, 20000);
	assert_int_equal(flushes(harness), 0);
	harness_end(harness);
}

static void legs_without_a_cache_are_not_flushed(void **state)
{
	struct harness *harness = after_a_write(LEGS_WITHOUT_CACHE);

	(void)state;
	harness_advance(harness, 20000);
	assert_int_equal(flushes(harness), 0);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(flushes(harness), 0);
	harness_end(harness);
}

static void port_wake_target(void *context, const char *uuid)
{
	(void)context, (void)uuid;
}

static void add_target(struct engine_ports *ports)
{
	harness_add_caches(ports);
	ports->wake_target = port_wake_target;
}

/* No new table tells the daemon when such a leg gets a cache. */
static void legs_of_the_own_target_are_flushed_each_time(void **state)
{
	struct harness *harness =
		harness_new_active_with(2, LUID, DISK " nosync labelled own_target", add_target);

	(void)state;
	harness_mark_flush(harness, 1, LUID, 5);
	harness_advance(harness, 1000);
	answer(harness, LEGS_WITHOUT_CACHE);
	harness_clear(harness, 1, LUID, 5);
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	answer(harness, LEGS_WITHOUT_CACHE);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
	harness_end(harness);
}

static void a_region_that_is_written_again_waits_for_the_next_flush(void **state)
{
	struct harness *harness = after_a_write(0);

	(void)state;
	harness_advance(harness, 20000);
	harness_mark_flush(harness, 1, LUID, 5);
	answer(harness, 0);
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	harness_end(harness);
}

static void after_a_flush_that_failed_it_stays_marked(void **state)
{
	struct harness *harness = after_a_write(0);

	(void)state;
	harness_advance(harness, 20000);
	answer(harness, -EIO);
	assert_non_null(strstr(harness_node(harness, 1)->reports, "flush"));
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	harness_advance(harness, 10000);
	answer(harness, 0);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
	harness_end(harness);
}

static void a_suspend_waits_for_the_legs(void **state)
{
	static const int results[] = {0, -EIO};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(results); i++) {
		struct harness *harness = after_a_write(0);
		uint32_t suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);

		harness_run(harness);
		assert_false(harness_is_answered(harness, 1, suspend));
		answer(harness, results[i]);
		assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
		assert_int_equal(harness_sync_count(harness, 2, LUID), results[i] ? 127 : 128);
		harness_end(harness);
	}
}

/* The kernel has not cleared it either: it writes it to one leg for as long as it has this table. */
static void what_was_never_cleared_stays_on_one_leg_when_the_last_flush_fails(void **state)
{
	struct harness *harness = after_a_write(0);
	uint32_t suspend;

	(void)state;
	harness->keeps_marks = true;
	harness_mark_flush(harness, 1, LUID, 5);
	suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_run(harness);
	answer(harness, -EIO);
	harness_advance(harness, 200);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	assert_int_equal(harness_get_work(harness, 2, LUID), REGION_NONE);
	harness_advance(harness, 1000);
	assert_int_equal(harness_node(harness, 1)->renewals, 1);
	harness_end(harness);
}

static void legs_that_hang_hold_no_suspend_for_ever(void **state)
{
	struct harness *harness = after_a_write(0);
	uint32_t suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);

	(void)state;
	harness_advance(harness, 6000);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_end(harness);
}

/* No daemon heard of its end, and there are no legs to flush any more. */
static void what_a_mirror_had_marked_that_is_gone_is_out_of_sync(void **state)
{
	struct harness *harness = after_a_write(0);

	(void)state;
	harness_kill(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_run(harness);
	harness_end_change(harness, 1, DEVICE_GONE);
	harness_run(harness);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_end(harness);
}

/* It counts at once, and is copied again if the power fails before the flush. */
static void what_was_copied_is_marked_until_the_flush(void **state)
{
	struct harness *harness = with_caches(CORE);

	(void)state;
	assert_int_equal(harness_recover(harness, 1, LUID), 128);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 128);
	assert_int_equal(harness_log(harness, 2).dirty, 128);
	harness_advance(harness, 1000);
	answer(harness, 0);
	harness_advance(harness, 2000);
	if (flushes(harness))
		answer(harness, 0);
	assert_int_equal(harness_log(harness, 2).dirty, 0);
	harness_end(harness);
}

/* Copies a region every half second, and optionally writes one. Returns how often the legs were flushed. */
static unsigned int flushes_of_a_resync(struct harness *harness, unsigned int seconds, bool writes)
{
	unsigned int count = 0;

	for (unsigned int i = 0; i < 2 * seconds; i++) {
		uint64_t region = harness_get_work(harness, 1, LUID);

		assert_true(region < 128);
		harness_set_sync(harness, 1, LUID, region, true);
		if (writes) {
			harness_mark_flush(harness, 1, LUID, i);
			harness_clear(harness, 1, LUID, i);
		}
		harness_advance(harness, 500);
		count += flushes(harness);
		if (flushes(harness))
			answer(harness, 0);
	}
	return count;
}

static void a_resync_has_the_legs_flushed_every_five_seconds(void **state)
{
	struct harness *harness = with_caches(CORE);

	(void)state;
	assert_in_range(flushes_of_a_resync(harness, 20, false), 4, 5);
	harness_end(harness);
}

/* They would pile up beyond the window. */
static void written_regions_do_not_wait_so_long(void **state)
{
	struct engine_settings settings;
	struct harness *harness;

	(void)state;
	engine_settings_init(&settings);
	settings.window_regions = 0;
	harness = harness_new_stopped(1, &settings);
	harness->add_ports = harness_add_caches;
	harness_start_active(harness, LUID, CORE);
	assert_in_range(flushes_of_a_resync(harness, 20, true), 19, 20);
	harness_end(harness);
}

/* Once the mirror is being removed they cannot be found, and what was copied would count for nothing. */
static void the_legs_are_found_before_the_first_copy_is_reported(void **state)
{
	struct harness *harness = with_caches(CORE);

	(void)state;
	assert_int_equal(harness_get_work(harness, 1, LUID), 0);
	harness_advance(harness, 1000);
	answer(harness, 0);
	harness_advance(harness, 5000);
	assert_int_equal(flushes(harness), 0);
	harness_end(harness);
}

/* Returns the POSTSUSPEND, which waits for the legs. */
static uint32_t suspend_after_restart(struct harness *harness)
{
	harness_kill(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_run(harness);
	return harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
}

static void a_table_that_reconnects_during_its_suspend_attaches_again(void **state)
{
	struct harness *harness = after_a_write(0);
	uint32_t suspend = suspend_after_restart(harness);

	(void)state;
	harness_advance(harness, 2000);
	harness_reconnect(harness, 1, LUID, DISK " nosync");
	harness_advance(harness, 10000);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_log(harness, 2).attached_count, 2);
	harness_end(harness);
}

/* No flush is asked for, because the table ends as soon as it is attached. */
static void a_suspend_during_the_attach_leaves_the_marks_out_of_sync(void **state)
{
	struct harness *harness = after_a_write(0);
	uint32_t suspend;

	(void)state;
	harness_kill(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_run(harness);
	harness_send_ctr(harness, 1, LUID, DISK " nosync", true);
	harness_run(harness);
	harness_send(harness, 1, ULOG_RESUME, LUID);
	suspend = harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 10000);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	assert_int_equal(harness_sync_count(harness, 2, LUID), 127);
	harness_end(harness);
}

static void a_repeated_suspend_ends_an_unknown_table_once(void **state)
{
	struct harness *harness = after_a_write(0);
	uint32_t suspend = harness_send_again(harness, 1, suspend_after_restart(harness));

	(void)state;
	answer(harness, 0);
	assert_int_equal(harness_answer(harness, 1, suspend)->error, 0);
	harness_reconnect(harness, 1, LUID, DISK " nosync");
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, 2).attached_count, 2);
	harness_end(harness);
}

/* With one flush that nothing waits for any more: writes, and has that flush succeed after the next one has failed. */
static void assert_old_flush_cleans_nothing(struct harness *harness, uint64_t old_flush)
{
	uint64_t dirty;

	harness_mark_flush(harness, 1, LUID, 50);
	harness_clear(harness, 1, LUID, 50);
	harness_advance(harness, 20000);
	dirty = harness_log(harness, 2).dirty;
	assert_int_equal(flushes(harness), 2);
	answer_one(harness, harness_node(harness, 1)->last_flush, -EIO);
	harness_advance(harness, 20000);
	answer_one(harness, old_flush, LEGS_WITHOUT_CACHE);
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, 2).dirty, dirty);
	answer(harness, 0);
	harness_advance(harness, 20000);
	assert_true(harness_log(harness, 2).dirty < dirty);
}

static void a_flush_that_was_given_up_does_not_count_for_later_writes(void **state)
{
	struct harness *harness = after_a_write(0);
	uint64_t old_flush;

	(void)state;
	(void)suspend_after_restart(harness);
	harness_advance(harness, 6000);
	old_flush = harness_node(harness, 1)->last_flush;
	harness_reconnect(harness, 1, LUID, DISK " nosync");
	assert_old_flush_cleans_nothing(harness, old_flush);
	harness_end(harness);
}

static void nor_does_a_flush_for_a_mirror_that_was_removed(void **state)
{
	struct harness *harness = after_a_write(0);
	uint64_t old_flush;

	(void)state;
	(void)harness_send(harness, 1, ULOG_PRESUSPEND, LUID);
	(void)harness_send(harness, 1, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 60000);
	(void)harness_send(harness, 1, ULOG_DTR, LUID);
	harness_advance(harness, 60000);
	old_flush = harness_node(harness, 1)->last_flush;
	harness_activate(harness, 1, LUID, DISK " nosync");
	assert_old_flush_cleans_nothing(harness, old_flush);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_region_is_clean_when_the_legs_were_flushed),
		cmocka_unit_test(legs_without_a_cache_are_not_flushed),
		cmocka_unit_test(legs_of_the_own_target_are_flushed_each_time),
		cmocka_unit_test(a_region_that_is_written_again_waits_for_the_next_flush),
		cmocka_unit_test(after_a_flush_that_failed_it_stays_marked),
		cmocka_unit_test(a_suspend_waits_for_the_legs),
		cmocka_unit_test(what_was_never_cleared_stays_on_one_leg_when_the_last_flush_fails),
		cmocka_unit_test(legs_that_hang_hold_no_suspend_for_ever),
		cmocka_unit_test(what_a_mirror_had_marked_that_is_gone_is_out_of_sync),
		cmocka_unit_test(what_was_copied_is_marked_until_the_flush),
		cmocka_unit_test(a_resync_has_the_legs_flushed_every_five_seconds),
		cmocka_unit_test(written_regions_do_not_wait_so_long),
		cmocka_unit_test(the_legs_are_found_before_the_first_copy_is_reported),
		cmocka_unit_test(a_table_that_reconnects_during_its_suspend_attaches_again),
		cmocka_unit_test(a_suspend_during_the_attach_leaves_the_marks_out_of_sync),
		cmocka_unit_test(a_repeated_suspend_ends_an_unknown_table_once),
		cmocka_unit_test(a_flush_that_was_given_up_does_not_count_for_later_writes),
		cmocka_unit_test(nor_does_a_flush_for_a_mirror_that_was_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

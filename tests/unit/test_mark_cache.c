/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory of the module dm-log-clogd (module/mark_cache.c). */
#include "tests/unit/unit.h"

#include "common/ulog.h"
#include "module/mark_cache.h"

struct daemon {
	bool has_no_memory;
	uint64_t cleared[MARK_CACHE_SETS * MARK_CACHE_WAYS];
	unsigned int count, messages;
};

static bool hear_clears(void *context, const uint64_t *regions, unsigned int count)
{
	struct daemon *daemon = context;

	assert_in_range(count, 1, MARK_CACHE_CLEARS_MAX);
	if (daemon->has_no_memory)
		return false;
	daemon->messages++;
	for (unsigned int i = 0; i < count; i++)
		daemon->cleared[daemon->count++] = regions[i];
	return true;
}

static struct daemon daemon;
static struct mark_cache cache;

/* All is in sync, and the mirror knows. */
static int begin(void **state)
{
	(void)state;
	daemon = (struct daemon){0};
	cache = (struct mark_cache){.clear = hear_clears, .context = &daemon};
	mark_cache_counted(&cache, 0, true, true);
	assert_true(cache.is_on);
	return 0;
}

/* One write, from its mark to its end. True: nothing was asked. */
static bool write_region(uint64_t region, uint64_t now_ms)
{
	uint64_t asked;
	bool is_marked, must_ask;

	assert_true(mark_cache_may_write(&cache, region, 0));
	is_marked = mark_cache_mark(&cache, region);
	must_ask = mark_cache_must_ask(&cache, now_ms, &asked);
	if (must_ask)
		assert_int_equal(asked, region);
	mark_cache_flushed(&cache, now_ms, true);
	(void)mark_cache_clear(&cache, region, now_ms);
	return is_marked && !must_ask;
}

static void a_second_write_asks_nothing(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	assert_true(write_region(7, 1001));
	assert_false(write_region(8, 1002));
	assert_true(write_region(7, 1003));
	assert_int_equal(daemon.count, 0);
}

static void only_what_was_marked_is_kept(void **state)
{
	(void)state;
	/* A copy ends with a clear, too. */
	assert_false(mark_cache_clear(&cache, 7, 1000));
	assert_false(mark_cache_mark(&cache, 7));
	assert_true(mark_cache_clear(&cache, 7, 1000));
	assert_false(mark_cache_clear(&cache, 7, 1000));
	assert_false(mark_cache_mark(&cache, 7));
}

static void the_daemon_is_asked_when_the_lease_is_over(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	assert_true(write_region(7, 1000 + MARK_CACHE_LEASE_MS - 1));
	assert_false(write_region(7, 1000 + MARK_CACHE_LEASE_MS));
	assert_true(write_region(7, 1000 + 2 * MARK_CACHE_LEASE_MS - 1));
}

static void a_region_that_is_written_all_the_time_is_asked_about_as_well(void **state)
{
	uint64_t region;

	(void)state;
	assert_true(mark_cache_may_write(&cache, 7, 0));
	assert_false(mark_cache_mark(&cache, 7));
	mark_cache_flushed(&cache, 1000, true);
	/* The next write begins before the last one ends: the mirror marks nothing. */
	assert_true(mark_cache_may_write(&cache, 7, 0));
	assert_true(mark_cache_must_ask(&cache, 1000 + MARK_CACHE_LEASE_MS, &region));
	assert_int_equal(region, 7);
	/* A flush without a write lets none begin. */
	mark_cache_flushed(&cache, 1000 + MARK_CACHE_LEASE_MS, true);
	assert_false(mark_cache_must_ask(&cache, 5000, &region));
}

static void idle_marks_end_together(void **state)
{
	(void)state;
	for (uint64_t region = 0; region < MARK_CACHE_CLEARS_MAX + 1; region++)
		assert_false(write_region(region, 1000 + region));
	mark_cache_tidy(&cache, 999 + MARK_CACHE_IDLE_MS);
	assert_int_equal(daemon.count, 0);
	mark_cache_tidy(&cache, 1010 + MARK_CACHE_IDLE_MS);
	assert_int_equal(daemon.count, 11);
	assert_int_equal(daemon.messages, 1);
	assert_false(write_region(10, 2100));
	assert_true(write_region(11, 2100));
	mark_cache_tidy(&cache, 9000);
	assert_int_equal(daemon.count, 11 + MARK_CACHE_CLEARS_MAX + 1 - 10);
	assert_int_equal(cache.idle_count, 0);
}

static void what_cannot_be_told_stays(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	daemon.has_no_memory = true;
	mark_cache_tidy(&cache, 5000);
	assert_int_equal(cache.idle_count, 1);
	assert_true(mark_cache_mark(&cache, 7));
}

static void a_full_set_makes_room(void **state)
{
	(void)state;
	for (uint64_t i = 0; i < MARK_CACHE_WAYS; i++)
		assert_false(write_region(i * MARK_CACHE_SETS, 1000));
	/* The first one is being written: the others go. */
	assert_true(mark_cache_mark(&cache, 0));
	assert_false(write_region(MARK_CACHE_WAYS * MARK_CACHE_SETS, 1001));
	assert_int_equal(daemon.count, MARK_CACHE_WAYS - 1);
	assert_int_equal(daemon.messages, 1);
	assert_true(mark_cache_clear(&cache, 0, 1002));
	assert_true(write_region(MARK_CACHE_WAYS * MARK_CACHE_SETS, 1003));
}

static void a_set_that_is_written_keeps_no_more(void **state)
{
	(void)state;
	for (uint64_t i = 0; i <= MARK_CACHE_WAYS; i++)
		assert_false(mark_cache_mark(&cache, i * MARK_CACHE_SETS));
	for (uint64_t i = 0; i < MARK_CACHE_WAYS; i++)
		assert_true(mark_cache_clear(&cache, i * MARK_CACHE_SETS, 1000));
	assert_false(mark_cache_clear(&cache, MARK_CACHE_WAYS * MARK_CACHE_SETS, 1000));
}

static void a_suspend_ends_all(void **state)
{
	uint32_t ends;

	(void)state;
	assert_false(write_region(7, 1000));
	assert_false(mark_cache_mark(&cache, 8));
	ends = cache.ends;
	mark_cache_end(&cache);
	assert_int_equal(daemon.count, 1);
	assert_int_equal(daemon.cleared[0], 7);
	/* The mirror's worker is late. */
	assert_false(mark_cache_clear(&cache, 8, 1000));
	assert_false(mark_cache_mark(&cache, 7));
	/* So is the answer to what was asked before. */
	mark_cache_counted(&cache, ends, true, false);
	assert_false(cache.is_on);
	mark_cache_counted(&cache, cache.ends, true, false);
	assert_true(cache.is_on);
}

static void after_a_suspend_the_log_asks_for_the_mirror(void **state)
{
	(void)state;
	assert_false(mark_cache_wants_count(&cache, 1000));
	mark_cache_end(&cache);
	assert_true(mark_cache_wants_count(&cache, 1000));
	assert_false(mark_cache_wants_count(&cache, 1001));
	mark_cache_counted(&cache, cache.ends, false, false);
	assert_false(cache.is_on);
	assert_true(mark_cache_wants_count(&cache, 2000));
}

static void a_failure_is_for_good(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	mark_cache_flushed(&cache, 1001, false);
	assert_int_equal(daemon.count, 1);
	mark_cache_counted(&cache, cache.ends, true, false);
	assert_false(cache.is_on);
	assert_false(mark_cache_wants_count(&cache, 9000));
}

static void a_mirror_that_asks_again_has_a_failed_leg(void **state)
{
	(void)state;
	mark_cache_counted(&cache, cache.ends, true, false);
	assert_true(cache.is_on);
	mark_cache_counted(&cache, cache.ends, true, true);
	assert_false(cache.is_on);
	assert_true(cache.has_failed);
}

static void reads_leave_the_worker_some(void **state)
{
	(void)state;
	mark_cache_round(&cache, 1000);
	assert_true(mark_cache_may_read(&cache, 1000 + MARK_CACHE_ROUND_MS - 1));
	assert_false(mark_cache_may_read(&cache, 1000 + MARK_CACHE_ROUND_MS));
	mark_cache_round(&cache, 2000);
	mark_cache_end(&cache);
	assert_false(mark_cache_may_read(&cache, 2000));
}

static void writes_pass_from_that_answer_until_a_suspend(void **state)
{
	(void)state;
	mark_cache_end(&cache);
	assert_false(mark_cache_may_write(&cache, 7, 1));
	assert_true(mark_cache_may_write(&cache, 7, 0));
	assert_false(cache.writes_pass);
	assert_true(mark_cache_may_write(&cache, 7, ULOG_ASK_NO_MORE));
	assert_true(cache.writes_pass);
	/* Not all is in sync, so each write is marked. */
	assert_false(write_region(7, 1000));
	assert_false(write_region(7, 1001));
	assert_true(cache.writes_pass);
	mark_cache_end(&cache);
	assert_false(cache.writes_pass);
}

static void marks_are_kept_beside_the_only_leg_until_a_suspend(void **state)
{
	(void)state;
	mark_cache_end(&cache);
	mark_cache_no_work(&cache, cache.ends, 0);
	mark_cache_no_work(&cache, cache.ends - 1, ULOG_ONLY_LEG);
	assert_false(cache.is_on);
	mark_cache_no_work(&cache, cache.ends, ULOG_ONLY_LEG);
	assert_true(mark_cache_wants_count(&cache, 1000));
	mark_cache_no_work(&cache, cache.ends, 0);
	assert_false(mark_cache_wants_count(&cache, 1000));
	assert_false(write_region(7, 1000));
	assert_true(write_region(7, 1001));
	assert_true(cache.has_one_leg);
	mark_cache_end(&cache);
	assert_false(cache.has_one_leg);
	mark_cache_fail(&cache);
	mark_cache_no_work(&cache, cache.ends, ULOG_ONLY_LEG);
	assert_false(cache.is_on);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_second_write_asks_nothing, begin),
		cmocka_unit_test_setup(only_what_was_marked_is_kept, begin),
		cmocka_unit_test_setup(the_daemon_is_asked_when_the_lease_is_over, begin),
		cmocka_unit_test_setup(a_region_that_is_written_all_the_time_is_asked_about_as_well,
				       begin),
		cmocka_unit_test_setup(idle_marks_end_together, begin),
		cmocka_unit_test_setup(what_cannot_be_told_stays, begin),
		cmocka_unit_test_setup(a_full_set_makes_room, begin),
		cmocka_unit_test_setup(a_set_that_is_written_keeps_no_more, begin),
		cmocka_unit_test_setup(a_suspend_ends_all, begin),
		cmocka_unit_test_setup(after_a_suspend_the_log_asks_for_the_mirror, begin),
		cmocka_unit_test_setup(a_failure_is_for_good, begin),
		cmocka_unit_test_setup(a_mirror_that_asks_again_has_a_failed_leg, begin),
		cmocka_unit_test_setup(reads_leave_the_worker_some, begin),
		cmocka_unit_test_setup(writes_pass_from_that_answer_until_a_suspend, begin),
		cmocka_unit_test_setup(marks_are_kept_beside_the_only_leg_until_a_suspend, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

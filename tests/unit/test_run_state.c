/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory of the module dm-log-clogd (module/kept.c). */
#include "tests/unit/unit.h"

#include "common/ulog.h"
#include "module/kept.h"

struct daemon {
	bool has_no_memory;
	uint64_t cleared[KEPT_SETS * KEPT_WAYS];
	unsigned int count, messages;
};

static bool hear_clears(void *context, const uint64_t *regions, unsigned int count)
{
	struct daemon *daemon = context;

	assert_in_range(count, 1, KEPT_CLEARS_MAX);
	if (daemon->has_no_memory)
		return false;
	daemon->messages++;
	for (unsigned int i = 0; i < count; i++)
		daemon->cleared[daemon->count++] = regions[i];
	return true;
}

static struct daemon daemon;
static struct kept kept;

/* All is in sync, and the mirror knows. */
static int begin(void **state)
{
	(void)state;
	daemon = (struct daemon){0};
	kept = (struct kept){.clear = hear_clears, .context = &daemon};
	kept_counted(&kept, 0, true, true);
	assert_true(kept.is_on);
	return 0;
}

/* One write, from its mark to its end. True: nothing was asked. */
static bool write_region(uint64_t region, uint64_t now_ms)
{
	uint64_t asked;
	bool is_marked, must_ask;

	assert_true(kept_may_write(&kept, region, 0));
	is_marked = kept_mark(&kept, region);
	must_ask = kept_must_ask(&kept, now_ms, &asked);
	if (must_ask)
		assert_int_equal(asked, region);
	kept_flushed(&kept, now_ms, true);
	(void)kept_clear(&kept, region, now_ms);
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
	assert_false(kept_clear(&kept, 7, 1000));
	assert_false(kept_mark(&kept, 7));
	assert_true(kept_clear(&kept, 7, 1000));
	assert_false(kept_clear(&kept, 7, 1000));
	assert_false(kept_mark(&kept, 7));
}

static void the_daemon_is_asked_when_the_lease_is_over(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	assert_true(write_region(7, 1000 + KEPT_LEASE_MS - 1));
	assert_false(write_region(7, 1000 + KEPT_LEASE_MS));
	assert_true(write_region(7, 1000 + 2 * KEPT_LEASE_MS - 1));
}

static void a_region_that_is_written_all_the_time_is_asked_about_as_well(void **state)
{
	uint64_t region;

	(void)state;
	assert_true(kept_may_write(&kept, 7, 0));
	assert_false(kept_mark(&kept, 7));
	kept_flushed(&kept, 1000, true);
	/* The next write begins before the last one ends: the mirror marks nothing. */
	assert_true(kept_may_write(&kept, 7, 0));
	assert_true(kept_must_ask(&kept, 1000 + KEPT_LEASE_MS, &region));
	assert_int_equal(region, 7);
	/* A flush without a write lets none begin. */
	kept_flushed(&kept, 1000 + KEPT_LEASE_MS, true);
	assert_false(kept_must_ask(&kept, 5000, &region));
}

static void idle_marks_end_together(void **state)
{
	(void)state;
	for (uint64_t region = 0; region < KEPT_CLEARS_MAX + 1; region++)
		assert_false(write_region(region, 1000 + region));
	kept_tidy(&kept, 999 + KEPT_IDLE_MS);
	assert_int_equal(daemon.count, 0);
	kept_tidy(&kept, 1010 + KEPT_IDLE_MS);
	assert_int_equal(daemon.count, 11);
	assert_int_equal(daemon.messages, 1);
	assert_false(write_region(10, 2100));
	assert_true(write_region(11, 2100));
	kept_tidy(&kept, 9000);
	assert_int_equal(daemon.count, 11 + KEPT_CLEARS_MAX + 1 - 10);
	assert_int_equal(kept.idle_count, 0);
}

static void what_cannot_be_told_stays(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	daemon.has_no_memory = true;
	kept_tidy(&kept, 5000);
	assert_int_equal(kept.idle_count, 1);
	assert_true(kept_mark(&kept, 7));
}

static void a_full_set_makes_room(void **state)
{
	(void)state;
	for (uint64_t i = 0; i < KEPT_WAYS; i++)
		assert_false(write_region(i * KEPT_SETS, 1000));
	/* The first one is being written: the others go. */
	assert_true(kept_mark(&kept, 0));
	assert_false(write_region(KEPT_WAYS * KEPT_SETS, 1001));
	assert_int_equal(daemon.count, KEPT_WAYS - 1);
	assert_int_equal(daemon.messages, 1);
	assert_true(kept_clear(&kept, 0, 1002));
	assert_true(write_region(KEPT_WAYS * KEPT_SETS, 1003));
}

static void a_set_that_is_written_keeps_no_more(void **state)
{
	(void)state;
	for (uint64_t i = 0; i <= KEPT_WAYS; i++)
		assert_false(kept_mark(&kept, i * KEPT_SETS));
	for (uint64_t i = 0; i < KEPT_WAYS; i++)
		assert_true(kept_clear(&kept, i * KEPT_SETS, 1000));
	assert_false(kept_clear(&kept, KEPT_WAYS * KEPT_SETS, 1000));
}

static void a_suspend_ends_all(void **state)
{
	uint32_t ends;

	(void)state;
	assert_false(write_region(7, 1000));
	assert_false(kept_mark(&kept, 8));
	ends = kept.ends;
	kept_end(&kept);
	assert_int_equal(daemon.count, 1);
	assert_int_equal(daemon.cleared[0], 7);
	/* The mirror's worker is late. */
	assert_false(kept_clear(&kept, 8, 1000));
	assert_false(kept_mark(&kept, 7));
	/* So is the answer to what was asked before. */
	kept_counted(&kept, ends, true, false);
	assert_false(kept.is_on);
	kept_counted(&kept, kept.ends, true, false);
	assert_true(kept.is_on);
}

static void after_a_suspend_the_log_asks_for_the_mirror(void **state)
{
	(void)state;
	assert_false(kept_wants_count(&kept, 1000));
	kept_end(&kept);
	assert_true(kept_wants_count(&kept, 1000));
	assert_false(kept_wants_count(&kept, 1001));
	kept_counted(&kept, kept.ends, false, false);
	assert_false(kept.is_on);
	assert_true(kept_wants_count(&kept, 2000));
}

static void a_failure_is_for_good(void **state)
{
	(void)state;
	assert_false(write_region(7, 1000));
	kept_flushed(&kept, 1001, false);
	assert_int_equal(daemon.count, 1);
	kept_counted(&kept, kept.ends, true, false);
	assert_false(kept.is_on);
	assert_false(kept_wants_count(&kept, 9000));
}

static void a_mirror_that_asks_again_has_a_failed_leg(void **state)
{
	(void)state;
	kept_counted(&kept, kept.ends, true, false);
	assert_true(kept.is_on);
	kept_counted(&kept, kept.ends, true, true);
	assert_false(kept.is_on);
	assert_true(kept.has_failed);
}

static void reads_leave_the_worker_some(void **state)
{
	(void)state;
	kept_round(&kept, 1000);
	assert_true(kept_may_read(&kept, 1000 + KEPT_ROUND_MS - 1));
	assert_false(kept_may_read(&kept, 1000 + KEPT_ROUND_MS));
	kept_round(&kept, 2000);
	kept_end(&kept);
	assert_false(kept_may_read(&kept, 2000));
}

static void writes_pass_from_that_answer_until_a_suspend(void **state)
{
	(void)state;
	kept_end(&kept);
	assert_false(kept_may_write(&kept, 7, 1));
	assert_true(kept_may_write(&kept, 7, 0));
	assert_false(kept.writes_pass);
	assert_true(kept_may_write(&kept, 7, ULOG_ASK_NO_MORE));
	assert_true(kept.writes_pass);
	/* Not all is in sync, so each write is marked. */
	assert_false(write_region(7, 1000));
	assert_false(write_region(7, 1001));
	assert_true(kept.writes_pass);
	kept_end(&kept);
	assert_false(kept.writes_pass);
}

static void marks_are_kept_beside_the_only_leg_until_a_suspend(void **state)
{
	(void)state;
	kept_end(&kept);
	kept_no_work(&kept, kept.ends, 0);
	kept_no_work(&kept, kept.ends - 1, ULOG_ONLY_LEG);
	assert_false(kept.is_on);
	kept_no_work(&kept, kept.ends, ULOG_ONLY_LEG);
	assert_false(write_region(7, 1000));
	assert_true(write_region(7, 1001));
	assert_true(kept.has_one_leg);
	kept_end(&kept);
	assert_false(kept.has_one_leg);
	kept_fail(&kept);
	kept_no_work(&kept, kept.ends, ULOG_ONLY_LEG);
	assert_false(kept.is_on);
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

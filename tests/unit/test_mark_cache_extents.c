/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The extents that the module dm-log-clogd borrows (module/mark_cache.c). */
#include "tests/unit/unit.h"

#include <string.h>

#include "module/mark_cache.h"

#define EXTENT  128ULL
#define HOLD_MS 5000

static uint64_t cleared[64];
static unsigned int cleared_count;
static struct mark_cache cache;
static struct cached_extent extents[MARK_CACHE_WAYS];

static uint64_t range(uint64_t first, uint64_t count)
{
	return count << 32 | first;
}

static bool hear_clears(void *context, const uint64_t *regions, unsigned int count)
{
	(void)context;
	for (unsigned int i = 0; i < count; i++) {
		assert_int_equal(regions[i] > UINT32_MAX, regions[0] > UINT32_MAX);
		cleared[cleared_count++] = regions[i];
	}
	return true;
}

static int begin(void **state)
{
	(void)state;
	cleared_count = 0;
	memset(extents, 0, sizeof(extents));
	cache = (struct mark_cache){.clear = hear_clears, .extents = extents};
	mark_cache_size_extents(&cache, EXTENT, 1024);
	mark_cache_counted(&cache, 0, true, true);
	return 0;
}

static void borrow(uint64_t region, uint64_t now_ms)
{
	uint64_t asked;

	assert_true(mark_cache_wants_extent(&cache, region, &asked));
	assert_int_equal(asked, range(region - region % EXTENT, EXTENT));
	mark_cache_borrowed(&cache, region, HOLD_MS, now_ms);
}

static void an_extent_lasts_as_long_as_it_is_written(void **state)
{
	(void)state;
	borrow(130, 0);
	assert_true(mark_cache_mark(&cache, 200));
	assert_true(mark_cache_mark(&cache, 200));
	mark_cache_tidy(&cache, 60000);
	assert_true(mark_cache_clear(&cache, 200, 60000));
	mark_cache_tidy(&cache, 59999 + HOLD_MS);
	assert_int_equal(cleared_count, 0);
	mark_cache_tidy(&cache, 60000 + HOLD_MS);
	assert_int_equal(cleared_count, 1);
	assert_int_equal(cleared[0], range(EXTENT, EXTENT));
	assert_false(mark_cache_has_idle(&cache));
	assert_false(mark_cache_mark(&cache, 200));
}

static void the_clear_of_one_region_breaks_it(void **state)
{
	(void)state;
	assert_false(mark_cache_mark(&cache, 7));
	assert_true(mark_cache_clear(&cache, 7, 0));
	borrow(9, 0);
	mark_cache_tidy(&cache, MARK_CACHE_IDLE_MS);
	assert_int_equal(cleared[0], 7);
	assert_false(mark_cache_mark(&cache, 7));
	borrow(9, MARK_CACHE_IDLE_MS);
	assert_true(mark_cache_mark(&cache, 9));
	/* As after a copy. */
	assert_false(mark_cache_clear(&cache, 11, MARK_CACHE_IDLE_MS));
	assert_false(mark_cache_mark(&cache, 11));
}

static void no_clear_overtakes_the_answer(void **state)
{
	uint64_t asked;

	(void)state;
	assert_false(mark_cache_mark(&cache, 7));
	assert_true(mark_cache_clear(&cache, 7, 0));
	assert_true(mark_cache_wants_extent(&cache, 9, &asked));
	mark_cache_tidy(&cache, 9000);
	assert_int_equal(cleared_count, 0);
	/* Nor does an answer count that an end has overtaken. */
	mark_cache_end(&cache);
	mark_cache_borrowed(&cache, 9, HOLD_MS, 9000);
	assert_false(mark_cache_has_idle(&cache));
}

static void the_mark_that_renews_the_lease_is_cleared(void **state)
{
	uint64_t region;

	(void)state;
	borrow(9, 0);
	assert_true(mark_cache_may_write(&cache, 9, 0));
	assert_true(mark_cache_mark(&cache, 9));
	assert_true(mark_cache_must_ask(&cache, 1000, &region));
	/* The request is lost. An earlier write to the region may be under way all that time. */
	mark_cache_tidy(&cache, 15000);
	assert_int_equal(cleared_count, 0);
	mark_cache_flushed(&cache, 1000, true);
	assert_true(mark_cache_clear(&cache, 9, 16000));
	mark_cache_tidy(&cache, 16000 + MARK_CACHE_IDLE_MS);
	assert_int_equal(cleared_count, 2);
	assert_int_equal(cleared[1], 9);
}

static void so_is_one_that_was_made_before_marks_were_kept(void **state)
{
	(void)state;
	mark_cache_end(&cache);
	assert_false(mark_cache_mark(&cache, 7));
	mark_cache_counted(&cache, cache.ends, true, false);
	borrow(9, 0);
	assert_false(mark_cache_mark(&cache, 7));
	assert_false(mark_cache_clear(&cache, 7, 0));
}

static void and_one_that_found_no_place(void **state)
{
	const uint64_t last = (uint64_t)MARK_CACHE_WAYS * MARK_CACHE_SETS;

	(void)state;
	for (uint64_t region = 0; region <= last; region += MARK_CACHE_SETS)
		assert_false(mark_cache_mark(&cache, region));
	assert_true(mark_cache_clear(&cache, 0, 0));
	borrow(last + 1, 0);
	assert_false(mark_cache_mark(&cache, last));
}

static void an_end_gives_back_all_but_what_is_being_written(void **state)
{
	(void)state;
	borrow(0, 0);
	assert_true(mark_cache_mark(&cache, 0));
	assert_true(mark_cache_mark(&cache, 9));
	assert_true(mark_cache_mark(&cache, 8));
	mark_cache_end(&cache);
	assert_int_equal(cleared_count, 2);
	assert_int_equal(cleared[0], range(1, 7));
	assert_int_equal(cleared[1], range(10, UINT32_MAX - 10));
	assert_false(mark_cache_clear(&cache, 8, 0));
	mark_cache_counted(&cache, cache.ends, true, false);
	assert_false(mark_cache_mark(&cache, 20));
}

static void a_daemon_that_refuses_is_seldom_asked(void **state)
{
	unsigned int questions = 0;
	uint64_t asked;

	(void)state;
	for (int i = 0; i < 1600; i++)
		if (mark_cache_wants_extent(&cache, 7, &asked)) {
			mark_cache_borrowed(&cache, 7, 0, 0);
			questions++;
		}
	assert_in_range(questions, 100, 105);
}

static void memory_is_bounded(void **state)
{
	uint64_t asked;

	(void)state;
	for (uint64_t i = 0; i < MARK_CACHE_WAYS; i++)
		borrow(i * EXTENT, 0);
	assert_false(mark_cache_wants_extent(&cache, MARK_CACHE_WAYS * EXTENT, &asked));
	mark_cache_size_extents(&cache, UINT32_MAX, 8);
	assert_int_equal(sizeof(struct cached_extent) * MARK_CACHE_WAYS * cache.extent_sets,
			 384 * 1024);
	assert_true(sizeof(cache) < 18 * 1024);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(an_extent_lasts_as_long_as_it_is_written, begin),
		cmocka_unit_test_setup(the_clear_of_one_region_breaks_it, begin),
		cmocka_unit_test_setup(no_clear_overtakes_the_answer, begin),
		cmocka_unit_test_setup(the_mark_that_renews_the_lease_is_cleared, begin),
		cmocka_unit_test_setup(so_is_one_that_was_made_before_marks_were_kept, begin),
		cmocka_unit_test_setup(and_one_that_found_no_place, begin),
		cmocka_unit_test_setup(an_end_gives_back_all_but_what_is_being_written, begin),
		cmocka_unit_test_setup(a_daemon_that_refuses_is_seldom_asked, begin),
		cmocka_unit_test_setup(memory_is_bounded, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

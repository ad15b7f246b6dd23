/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include "cluster/engine/marks/window.h"

#define SPAN_MS 100
#define EXTENT  8

static struct window *window;

static int begin(void **state)
{
	(void)state;
	window = window_new();
	window_size_generations(window, SPAN_MS, 1000);
	return 0;
}

static int end(void **state)
{
	(void)state;
	assert_int_equal(window_count(window), regionset_count(window_regions(window)));
	window_free(window);
	return 0;
}

static void add(uint64_t first, uint64_t count, uint64_t now_ms)
{
	struct regionset *regions = regionset_new();

	regionset_add_range(regions, first, first + count);
	window_add(window, regions, now_ms);
	regionset_free(regions);
}

static void assert_takes(uint64_t most, uint64_t first, uint64_t count, uint64_t ended_ms)
{
	struct regionset *taken;
	uint64_t first_ms, last_ms;

	assert_true(window_oldest(window, &first_ms, &last_ms));
	assert_int_equal(last_ms, ended_ms);
	taken = window_take_oldest(window, most);
	assert_int_equal(regionset_next(taken, 0), first);
	assert_int_equal(regionset_count(taken), count);
	assert_false(regionset_overlaps(taken, window_regions(window)));
	regionset_free(taken);
}

static void regions_of_one_span_leave_together(void **state)
{
	uint64_t first_ms, last_ms;

	(void)state;
	add(50, 2, 0);
	add(40, 1, SPAN_MS);
	add(10, 5, SPAN_MS + 1);
	assert_takes(UINT64_MAX, 40, 3, SPAN_MS);
	assert_takes(2, 10, 2, SPAN_MS + 1);
	assert_takes(3, 12, 3, SPAN_MS + 1);
	assert_false(window_oldest(window, &first_ms, &last_ms));
}

static void a_generation_ends_with_its_size_too(void **state)
{
	(void)state;
	add(5000, 1000, 0);
	add(0, 10, 0);
	assert_takes(UINT64_MAX, 5000, 1000, 0);
}

static void a_write_renews_its_region_or_its_whole_extent(void **state)
{
	(void)state;
	add(0, 2 * EXTENT - 1, 0);
	window_touch(window, 3, EXTENT, 1000);
	window_touch(window, EXTENT, EXTENT, 1000);
	window_touch(window, 99, EXTENT, 1001);
	assert_takes(UINT64_MAX, EXTENT + 1, EXTENT - 2, 0);
	assert_takes(UINT64_MAX, 0, EXTENT + 2, 1001);
}

/* An earlier time would let a mark end before the legs are flushed. */
static void too_many_generations_merge_into_the_later_one(void **state)
{
	struct regionset *taken;
	uint64_t first_ms, last_ms;

	(void)state;
	for (uint64_t i = 0; i < 100; i++)
		add(i, 1, i * 1000);
	assert_true(window_oldest(window, &first_ms, &last_ms));
	taken = window_take_oldest(window, UINT64_MAX);
	assert_true(regionset_count(taken) > 1);
	assert_int_equal(last_ms, (regionset_count(taken) - 1) * 1000);
	regionset_free(taken);
}

static void the_last_region_can_be_in(void **state)
{
	(void)state;
	add(UINT32_MAX - 3, 3, 0);
	window_touch(window, UINT32_MAX - 1, EXTENT, 1000);
	assert_takes(1, UINT32_MAX - 3, 1, 0);
}

#define MODEL_REGIONS 200

/* When each region was last added or written; 0: it is not in the window. */
static uint64_t model_ms[MODEL_REGIONS];

static void take_and_compare(uint64_t most)
{
	uint64_t first_ms, last_ms;
	struct regionset *taken;

	if (!window_oldest(window, &first_ms, &last_ms))
		return;
	taken = window_take_oldest(window, most);
	assert_in_range(regionset_count(taken), 1, most);
	for (uint32_t region = 0; region < MODEL_REGIONS; region++)
		if (regionset_contains(taken, region)) {
			assert_in_range(model_ms[region], 1, last_ms);
			model_ms[region] = 0;
		}
	regionset_free(taken);
}

static void no_region_is_lost_or_leaves_with_too_early_a_time(void **state)
{
	uint64_t random = 1, now_ms = 1;

	(void)state;
	for (int step = 0; step < 20000; step++) {
		uint32_t region, count;

		random = random * 6364136223846793005ULL + 1442695040888963407ULL;
		region = (uint32_t)(random >> 40) % (MODEL_REGIONS - 2 * EXTENT);
		count = 1 + (uint32_t)(random >> 32) % (2 * EXTENT);
		now_ms += (random >> 20) % SPAN_MS;
		if (random >> 61 == 0) {
			take_and_compare(count);
		} else if (random >> 61 == 1) {
			add(region, count, now_ms);
			while (count-- > 0)
				model_ms[region + count] = now_ms;
		} else {
			window_touch(window, region, EXTENT, now_ms);
			model_ms[region] = now_ms;
		}
		for (region = 0; region < MODEL_REGIONS; region++)
			assert_int_equal(regionset_contains(window_regions(window), region),
					 model_ms[region] != 0);
	}
	while (window_count(window) > 0)
		take_and_compare(UINT64_MAX);
	assert_true(regionset_is_empty(window_regions(window)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(regions_of_one_span_leave_together, begin, end),
		cmocka_unit_test_setup_teardown(a_generation_ends_with_its_size_too, begin, end),
		cmocka_unit_test_setup_teardown(a_write_renews_its_region_or_its_whole_extent,
						begin, end),
		cmocka_unit_test_setup_teardown(too_many_generations_merge_into_the_later_one,
						begin, end),
		cmocka_unit_test_setup_teardown(no_region_is_lost_or_leaves_with_too_early_a_time,
						begin, end),
		cmocka_unit_test_setup_teardown(the_last_region_can_be_in, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks that are as wide as the load needs: what a write costs, and what a crash would cost, with and without the module. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "common/memory.h"
#include "module/mark_cache.h"
#include "tests/lib/engine_harness.h"

#define LUID    0xffff888012340000ULL
#define GB      2048U /* regions of 512 KiB */
#define EXTENT  128U
#define REGIONS (1024 * GB)
#define NODE    2 /* that writes; it is not the log writer */
#define REST_MS 10000

/* One job on a fast disk. */
#define WRITE_US   33
#define REQUEST_US 30
#define JOBS_MAX   8

static struct {
	struct harness *harness;
	struct mark_cache kept;
	uint64_t random;
	uint64_t first_write_ms;
	uint32_t jobs;    /* whose writes the kernel takes together */
	uint64_t owed_us; /* time that has passed, and that the harness does not know of yet */
	uint64_t tidied_ms;
	uint64_t writes, requests, waits;
	uint64_t written_ms[REGIONS / EXTENT]; /* when each extent was written last */
} load;

static uint64_t range(uint64_t first, uint64_t count)
{
	return count << 32 | first;
}

static bool send_clears(void *context, const uint64_t *regions, unsigned int count)
{
	(void)context;
	harness_send_regions(load.harness, NODE, ULOG_CLEAR_REGION, LUID, regions, count);
	return true;
}

static void recall_legs(struct engine *engine)
{
	const struct legs_entry entry = {
		.configured_id = 6,
		.configured = 2,
		.epoch = 1,
		.layout = {.devices_id = 6, .count = 2, .complete = 2, .places = {0, 1}},
		.previous_id = 6,
		.region_count = REGIONS,
	};

	harness_recall_legs(engine, &entry);
}

static void add_legs_with_caches(struct engine_ports *ports)
{
	harness_add_silent_legs(ports);
	harness_add_caches(ports);
}

static void end_flush(void)
{
	struct harness_node *node = harness_node(load.harness, NODE);

	if (node->flushes)
		harness_end_flush(node, node->last_flush, 0);
}

enum { PLAIN = 0, MODULE = 1, CACHES = 2, LVM = 4 };

static void start(const struct engine_settings *settings, unsigned int how)
{
	char table[128];

	(void)snprintf(table, sizeof(table), "%llu clustered-disk " HARNESS_DEVICE " 1024 nosync%s",
		       REGIONS * 1024ULL, how & LVM ? "" : " devices:6");
	memset(&load, 0, sizeof(load));
	load.random = 1;
	load.first_write_ms = 1;
	load.jobs = 1;
	load.harness = harness_new_with(
		2, settings, how & CACHES ? add_legs_with_caches : harness_add_silent_legs);
	for (uint32_t node = 1; node <= 2; node++) {
		struct engine *engine = harness_node(load.harness, node)->engine;

		if (!(how & LVM))
			recall_legs(engine);
		harness_activate(load.harness, node, LUID, table);
		engine_legs_seen(engine, load.harness->now_ms, HARNESS_UUID, 0,
				 &(struct legs_sight){0});
	}
	harness_advance(load.harness, REST_MS);
	if (!(how & MODULE))
		return;
	load.kept.clear = send_clears;
	mark_cache_size_extents(&load.kept, REGIONS, 1024);
	load.kept.extents = memory_new((size_t)load.kept.extent_sets * MARK_CACHE_WAYS,
				       sizeof(struct cached_extent));
	mark_cache_counted(&load.kept, 0, true, true);
}

static void finish(void)
{
	free(load.kept.extents);
	harness_end(load.harness);
}

static void pass_us(uint64_t us)
{
	for (load.owed_us += us; load.owed_us >= 1000;) {
		uint64_t ms = load.owed_us >= 100000 ? 100 : load.owed_us / 1000;

		load.owed_us -= ms * 1000;
		end_flush();
		harness_advance(load.harness, ms);
		if (load.harness->now_ms >= load.tidied_ms + 500) {
			load.tidied_ms = load.harness->now_ms;
			mark_cache_tidy(&load.kept, load.tidied_ms);
		}
	}
}

static uint64_t ask_for(enum ulog_type type, const uint64_t *regions, uint32_t count)
{
	struct harness *harness = load.harness;
	uint32_t seq = harness_send_regions(harness, NODE, type, LUID, regions, count);
	const struct ulog_reply *reply;

	load.requests++;
	load.owed_us += REQUEST_US;
	if (!harness_is_answered(harness, NODE, seq)) {
		load.waits++;
		harness->now_ms += load.first_write_ms;
		harness_run(harness);
	}
	reply = harness_answer(harness, NODE, seq);
	assert_int_equal(reply->error, 0);
	/* The harness would keep millions of them. */
	harness_node(harness, NODE)->request_count = 0;
	return reply->data_size ? harness_value(reply, 0) : 0;
}

static uint64_t ask(enum ulog_type type, uint64_t region)
{
	return ask_for(type, &region, 1);
}

/* What module/main.c does, up to the moment at which the legs are written. */
static void begin_writes(const uint64_t *regions, uint32_t count)
{
	struct mark_cache *kept = &load.kept;
	uint64_t now_ms = load.harness->now_ms, extent, marks[JOBS_MAX + 1];
	uint32_t mark_count = 0;

	for (uint32_t i = 0; i < count; i++) {
		assert_true(mark_cache_may_write(kept, regions[i], 0));
		if (mark_cache_wants_extent(kept, regions[i], &extent))
			mark_cache_borrowed(kept, regions[i], (int)ask(ULOG_IS_CLEAN, extent),
					    now_ms);
	}
	for (uint32_t i = 0; i < count; i++)
		if (!mark_cache_mark(kept, regions[i]))
			marks[mark_count++] = regions[i];
	if (mark_cache_must_ask(kept, now_ms, &marks[mark_count]))
		mark_count++;
	if (mark_count)
		ask_for(ULOG_MARK_REGION, marks, mark_count);
	mark_cache_flushed(kept, now_ms, true);
}

static void write_regions(const uint64_t *regions, uint32_t count)
{
	begin_writes(regions, count);
	for (uint32_t i = 0; i < count; i++) {
		if (!mark_cache_clear(&load.kept, regions[i], load.harness->now_ms))
			ask(ULOG_CLEAR_REGION, regions[i]);
		load.written_ms[regions[i] / EXTENT] = load.harness->now_ms;
	}
	load.writes += count;
	pass_us((uint64_t)count * WRITE_US);
}

static void write_region(uint64_t region)
{
	write_regions(&region, 1);
}

static uint64_t random_region(uint32_t regions)
{
	load.random = load.random * 6364136223846793005ULL + 1442695040888963407ULL;
	return (load.random >> 33) % regions;
}

/* One write of each job. */
static void write_at_random(uint32_t regions)
{
	uint64_t chosen[JOBS_MAX] = {0};

	for (uint32_t i = 0; i < load.jobs; i++)
		chosen[i] = random_region(regions);
	write_regions(chosen, load.jobs);
}

static uint64_t dirty(void)
{
	return harness_log(load.harness, 1).dirty;
}

/* What a bitmap with chunks of 64 MiB has dirty, if it clears them after that time. Cluster MD does after 5 to 10 s. */
static uint64_t dirty_in_chunks(uint64_t ms)
{
	uint64_t regions = 0;

	for (size_t i = 0; i < ARRAY_SIZE(load.written_ms); i++)
		if (load.written_ms[i] && load.written_ms[i] + ms > load.harness->now_ms)
			regions += EXTENT;
	return regions;
}

/* Counts from here. `pause_us` 0: as fast as it goes. */
static void scatter(uint32_t regions, uint64_t ms, uint64_t pause_us)
{
	uint64_t end_ms = load.harness->now_ms + ms;

	load.writes = load.requests = load.waits = 0;
	harness_count_from_here(load.harness);
	while (load.harness->now_ms < end_ms) {
		write_at_random(regions);
		pass_us(pause_us);
	}
}

/* So many writes in one second, if it can. Unlike that of scatter(), this load gains no speed from marks. */
static void scatter_at_rate(uint32_t regions, uint64_t writes)
{
	uint64_t begun_ms = load.harness->now_ms;

	for (uint64_t done = load.jobs; done <= writes; done += load.jobs) {
		write_at_random(regions);
		while (load.harness->now_ms < begun_ms + done * 1000 / writes)
			pass_us(1000);
	}
}

/* For longer than marks are retained. Before that, the node gives up its slot. */
static void assert_costs_nothing_but_requests(uint32_t regions, uint64_t pause_us)
{
	scatter(regions, 3500, pause_us);
	scatter(regions, 7000, pause_us);
	assert_int_equal(load.waits, 0);
	assert_in_range(harness_node(load.harness, NODE)->messages, 0, 1);
	assert_in_range(harness_node(load.harness, 1)->disk_writes, 0, 4);
	assert_int_equal(dirty(), regions);
}

static void scattered_writes_soon_wait_for_nothing(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	scatter(4 * GB, 600, 0);
	assert_in_range(load.waits, 64, 400);
	assert_costs_nothing_but_requests(4 * GB, 1000);
	pass_us(7000000);
	assert_int_equal(dirty(), 0);
	finish();
}

/* Random writes do that now and then. */
static void two_writes_in_a_row_mark_nothing_in_the_next_extent(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	scatter(4 * GB, 2000, 0);
	write_region(4 * GB - 3);
	write_region(4 * GB - 2);
	pass_us(100000);
	assert_int_equal(dirty(), 4 * GB);
	finish();
}

static void with_the_module_they_hardly_ask(void **state)
{
	(void)state;
	start(NULL, MODULE);
	scatter(32 * GB, 5000, 0);
	assert_in_range(load.waits, 32 * GB / EXTENT, 5 * 32 * GB / EXTENT);
	assert_costs_nothing_but_requests(32 * GB, 200);
	assert_in_range(load.requests, 1, load.writes / 100);
	pass_us(17000000);
	assert_int_equal(dirty(), 0);
	finish();
}

static void a_burst_marks_single_regions_until_the_node_is_busy(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	for (uint64_t i = 0; i < 32; i++)
		write_region(i * 2 * GB);
	pass_us(100000);
	assert_int_equal(dirty(), 32);
	for (uint64_t i = 32; i < 64; i++)
		write_region(i * 2 * GB);
	pass_us(100000);
	assert_in_range(dirty(), 16 * EXTENT, 32 * EXTENT);
	finish();
}

static void writes_that_share_a_request_count_each_but_a_large_one_once(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	for (int i = 0; i < 600; i++) {
		uint64_t first = random_region(REGIONS - 2);

		write_regions((uint64_t[]){first + 2, first + 1, first}, 3);
		pass_us(100000);
	}
	/* Each gets some regions ahead, as the start of a stream. */
	assert_in_range(dirty(), 1, 10 * 5 * EXTENT / 4);
	pass_us(10000000);
	load.jobs = 8;
	scatter(REGIONS, 3000, 100000);
	assert_in_range(dirty(), 100 * EXTENT, REGIONS);
	finish();
}

static void eleven_first_writes_a_second_never_make_it_busy(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	for (int second = 0; second < 120; second++)
		scatter_at_rate(REGIONS, 11);
	assert_in_range(dirty(), 11 * 5, 11 * 7);
	finish();
}

/* Its write takes 20 ms, and so does its mark. */
static void one_writer_on_hard_disks_soon_waits_for_no_mark(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	load.first_write_ms = 20;
	scatter(4 * EXTENT, 5000, 20000);
	scatter(4 * EXTENT, 10000, 20000);
	assert_int_equal(load.waits, 0);
	finish();
}

static void each_extent_costs_one_wait(void **state)
{
	static const uint32_t sizes[] = {100 * GB, REGIONS};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		uint32_t extents = sizes[i] / EXTENT;

		start(NULL, MODULE);
		/* Two jobs share a wait, so this is 0.5 ms for each. */
		load.jobs = 2;
		scatter(sizes[i], 2000 + 3 * extents / 2, 0);
		assert_in_range(load.waits, extents / 2, extents + extents / 2);
		scatter(sizes[i], 15000, 0);
		assert_in_range(load.waits, 0, load.writes / 10000);
		pass_us(17000000);
		assert_int_equal(dirty(), 0);
		finish();
	}
}

/* It makes no first writes, and would lose 3% of its extents with the ordinary hold time. */
static void a_node_with_many_marks_stays_busy(void **state)
{
	(void)state;
	for (unsigned int how = PLAIN; how <= MODULE; how++) {
		start(NULL, how);
		scatter(100 * GB, 5000, 0);
		scatter(100 * GB, 15000, 800);
		scatter(100 * GB, 10000, 800);
		assert_in_range(load.waits, 0, load.writes / 500);
		finish();
	}
}

static void a_small_working_set_has_few_first_writes(void **state)
{
	(void)state;
	for (unsigned int how = PLAIN; how <= MODULE; how++) {
		start(NULL, how);
		scatter(4 * GB, 5000, 20000);
		scatter(4 * GB, 60000, 6000);
		assert_in_range(load.waits, 0, 32 + 60 * 12);
		finish();
	}
}

static void a_crash_costs_at_most_twice_as_much_as_with_chunks(void **state)
{
	static const uint64_t rates[] = {30, 200, 800};

	(void)state;
	for (unsigned int how = PLAIN; how <= (MODULE | CACHES); how++)
		for (size_t i = 0; i < ARRAY_SIZE(rates); i++) {
			start(NULL, how);
			for (int second = 0; second < 35; second++) {
				scatter_at_rate(REGIONS, rates[i]);
				assert_in_range(dirty(), 1, 2 * dirty_in_chunks(7500));
			}
			finish();
		}
}

/* They fill most of the window by themselves. */
static void scattered_hot_regions_are_not_displaced_from_a_limited_window(void **state)
{
	(void)state;
	start(NULL, LVM);
	for (int round = 0; round < 2; round++) {
		load.waits = 0;
		for (int i = 0; i < 20000; i++)
			write_region(random_region(800) * GB);
	}
	assert_int_equal(load.waits, 0);
	finish();
}

static void a_load_that_is_soon_fast_marks_only_extents_that_it_writes(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	while (load.writes < 20000) {
		uint64_t region = random_region(100 * GB);

		if (region / EXTENT % 8 != 3)
			write_region(region);
	}
	assert_in_range(dirty(), 80 * GB, dirty_in_chunks(7500));
	finish();
}

static void extents_last_longer_only_while_the_node_is_busy(void **state)
{
	(void)state;
	start(NULL, MODULE);
	scatter(8 * GB, 3000, 0);
	pass_us(9000000);
	assert_in_range(dirty(), 4 * GB, 8 * GB);
	pass_us(8000000);
	assert_int_equal(dirty(), 0);
	write_region(5);
	pass_us(8500000);
	assert_int_equal(dirty(), 0);
	finish();
}

/* Extents take six bytes each, when they are marked and when their marks end. */
static void wide_marks_need_few_bytes(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	scatter(32 * GB, 3000, 0);
	pass_us(17000000);
	assert_int_equal(dirty(), 0);
	assert_in_range(harness_node(load.harness, NODE)->message_bytes, 1, 100 * load.waits);
	finish();
}

static void start_with_hold(uint32_t hold_ms)
{
	struct engine_settings settings;

	engine_settings_init(&settings);
	settings.hold_ms = hold_ms;
	start(&settings, PLAIN);
}

/* It takes more than the hold time to mark everything. */
static void a_load_that_waits_keeps_its_marks_until_it_is_fast(void **state)
{
	(void)state;
	start_with_hold(500);
	scatter(52 * GB, 6000, 0);
	scatter(52 * GB, 3000, 0);
	assert_in_range(load.waits, 0, load.writes / 50);
	finish();
}

static void ten_writes_a_second_mark_single_regions_also_after_a_burst(void **state)
{
	(void)state;
	start(NULL, MODULE);
	scatter(4 * GB, 20000, 100000);
	assert_in_range(dirty(), 50, 80);
	scatter(32 * GB, 3000, 0);
	scatter(4 * GB, 100000, 100000);
	assert_true(dirty() <= dirty_in_chunks(7500) / 10);
	finish();
}

static void a_sequential_writer_leaves_little_behind(void **state)
{
	static const uint64_t regions_per_second[] = {40, 240};

	(void)state;
	for (unsigned int how = PLAIN; how <= (MODULE | CACHES); how++)
		for (size_t i = 0; i < ARRAY_SIZE(regions_per_second); i++) {
			uint64_t rate = regions_per_second[i], most = 0, chunks = 0, looks = 0;

			start(NULL, how);
			for (uint64_t region = 0; region < 14 * rate; region++) {
				write_region(region);
				pass_us(1000000 / rate);
				if (region < 10 * rate || region % 8 != 0)
					continue;
				most = dirty() > most ? dirty() : most;
				chunks += dirty_in_chunks(7500);
				looks++;
			}
			/* Also if the node dies at the worst moment. */
			assert_in_range(most, 1, chunks / looks / 10);
			assert_in_range(load.waits, 1, 3);
			/* Each flush of the legs ends marks. */
			assert_in_range(harness_node(load.harness, NODE)->messages, 14,
					how & CACHES ? 93 + 35 : 93);
			finish();
		}
}

static uint64_t waits_in_a_gigabyte_from(uint64_t first)
{
	load.waits = 0;
	for (uint64_t region = first; region < first + GB; region++) {
		write_region(region);
		pass_us(2000);
	}
	return load.waits;
}

static void a_sequential_writer_hardly_waits_wherever_it_begins(void **state)
{
	static const uint64_t firsts[] = {GB - 200, GB - 9, GB - 2, GB, GB + 5};

	(void)state;
	for (unsigned int how = PLAIN; how <= MODULE; how++)
		for (size_t i = 0; i < ARRAY_SIZE(firsts); i++) {
			start(NULL, how);
			assert_in_range(waits_in_a_gigabyte_from(firsts[i]), 1, 3);
			finish();
			/* The node uses its slot then, and each batch of marks ahead takes one write to that. */
			start(NULL, how);
			scatter(GB, 500, 0);
			assert_in_range(waits_in_a_gigabyte_from(firsts[i]), 1, 22);
			finish();
		}
}

static void one_that_goes_round_in_a_circle_ends_up_retained(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	for (int lap = 0; lap < 12; lap++) {
		load.waits = 0;
		harness_count_from_here(load.harness);
		for (uint64_t region = 0; region < 200; region++) {
			write_region(region);
			pass_us(4000);
		}
	}
	assert_int_equal(load.waits, 0);
	assert_in_range(harness_node(load.harness, NODE)->messages, 0, 2);
	finish();
}

static void assert_limit(const struct engine_settings *settings, unsigned int how, uint64_t limit)
{
	start(settings, how);
	for (int i = 0; i < 10; i++) {
		scatter(8 * GB, 200, 0);
		assert_true(harness_log(load.harness, NODE).retained <= limit);
	}
	assert_true(harness_log(load.harness, NODE).retained >= limit / 2);
	assert_int_equal(harness_log(load.harness, NODE).window_regions, limit);
	finish();
}

static void the_module_is_advised_after_many_requests(void **state)
{
	(void)state;
	for (unsigned int how = PLAIN; how <= LVM; how += LVM) {
		start(NULL, how);
		scatter(EXTENT, 11000, 1000);
		assert_false(harness_log(load.harness, NODE).would_gain_by_module);
		scatter(EXTENT, 11000, 100);
		assert_int_equal(harness_log(load.harness, NODE).would_gain_by_module, how != LVM);
		finish();
	}
}

static void limits_hold(void **state)
{
	struct engine_settings settings;

	(void)state;
	assert_limit(NULL, LVM, 1024);
	engine_settings_init(&settings);
	settings.crash_resync_ms = 10000;
	assert_limit(&settings, MODULE, 2000);
	engine_settings_init(&settings);
	settings.window_adapts = false;
	settings.window_regions = 4096;
	assert_limit(&settings, MODULE, 4096);
}

static void only_what_is_marked_is_lent(void **state)
{
	(void)state;
	start(NULL, PLAIN);
	write_region(5);
	assert_int_equal(ask(ULOG_IS_CLEAN, range(0, EXTENT)), 0);
	assert_int_equal(ask(ULOG_IS_CLEAN, range(REGIONS, EXTENT)), 0);
	assert_int_equal(ask(ULOG_IS_CLEAN, range(UINT32_MAX, UINT32_MAX)), 0);
	assert_int_equal(ask(ULOG_IS_CLEAN, range(5, 1)), 5000);
	pass_us(20000000);
	assert_int_equal(dirty(), 1);
	ask(ULOG_CLEAR_REGION, range(UINT32_MAX, UINT32_MAX));
	ask(ULOG_CLEAR_REGION, range(0, UINT32_MAX));
	pass_us(1000);
	assert_int_equal(dirty(), 0);
	finish();
}

/* After a failed cache flush the mirror clears nothing any more. */
static void of_an_extent_only_the_uncleared_region_is_out_of_sync(void **state)
{
	(void)state;
	start(NULL, MODULE);
	scatter(GB, 2000, 0);
	pass_us(2000000);
	write_region(700);
	write_region(780);
	load.requests = 0;
	begin_writes(&(uint64_t){777}, 1);
	assert_int_equal(load.requests, 0);
	load.harness->keeps_marks = true;
	harness_ask(load.harness, NODE, ULOG_PRESUSPEND, LUID);
	mark_cache_end(&load.kept);
	harness_send(load.harness, NODE, ULOG_POSTSUSPEND, LUID);
	harness_advance(load.harness, 1000);
	assert_int_equal(harness_log(load.harness, 1).in_sync, REGIONS - 1);
	assert_false(harness_in_sync(load.harness, 1, LUID, 777));
	finish();
}

static void the_extents_of_a_dead_node_are_resynced(void **state)
{
	(void)state;
	start(NULL, MODULE);
	scatter(4 * GB, 2000, 0);
	harness_node_down(load.harness, NODE);
	harness_advance(load.harness, 1000);
	assert_int_equal(harness_log(load.harness, 1).in_sync, REGIONS - 4 * GB);
	finish();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scattered_writes_soon_wait_for_nothing),
		cmocka_unit_test(two_writes_in_a_row_mark_nothing_in_the_next_extent),
		cmocka_unit_test(with_the_module_they_hardly_ask),
		cmocka_unit_test(a_burst_marks_single_regions_until_the_node_is_busy),
		cmocka_unit_test(writes_that_share_a_request_count_each_but_a_large_one_once),
		cmocka_unit_test(eleven_first_writes_a_second_never_make_it_busy),
		cmocka_unit_test(one_writer_on_hard_disks_soon_waits_for_no_mark),
		cmocka_unit_test(each_extent_costs_one_wait),
		cmocka_unit_test(a_node_with_many_marks_stays_busy),
		cmocka_unit_test(a_small_working_set_has_few_first_writes),
		cmocka_unit_test(a_crash_costs_at_most_twice_as_much_as_with_chunks),
		cmocka_unit_test(scattered_hot_regions_are_not_displaced_from_a_limited_window),
		cmocka_unit_test(a_load_that_is_soon_fast_marks_only_extents_that_it_writes),
		cmocka_unit_test(extents_last_longer_only_while_the_node_is_busy),
		cmocka_unit_test(wide_marks_need_few_bytes),
		cmocka_unit_test(a_load_that_waits_keeps_its_marks_until_it_is_fast),
		cmocka_unit_test(ten_writes_a_second_mark_single_regions_also_after_a_burst),
		cmocka_unit_test(a_sequential_writer_leaves_little_behind),
		cmocka_unit_test(a_sequential_writer_hardly_waits_wherever_it_begins),
		cmocka_unit_test(one_that_goes_round_in_a_circle_ends_up_retained),
		cmocka_unit_test(the_module_is_advised_after_many_requests),
		cmocka_unit_test(limits_hold),
		cmocka_unit_test(only_what_is_marked_is_lent),
		cmocka_unit_test(of_an_extent_only_the_uncleared_region_is_out_of_sync),
		cmocka_unit_test(the_extents_of_a_dead_node_are_resynced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* First writes that wait only for the node's slot on the log device: what they cost, and that no mark is lost. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/wire/wire.h"
#include "common/diskslots.h"
#include "common/regionset.h"
#include "tests/lib/engine_harness.h"

#define REGIONS  100000 /* four blocks of the bitmap */
#define DISK     "102400000 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID     0xffff888012340000ULL
#define REST_MS  10000 /* of a new daemon */
#define IN_A_ROW 9     /* eight take the slot, and the next one begins the lease */
#define LATE     77777 /* a region whose mark is not ordered */
#define READ_MS  400   /* until a dead node's slot is read */

static struct engine_settings settings_of_test(void)
{
	struct engine_settings settings;

	engine_settings_init(&settings);
	settings.mark_ahead_regions = 0;
	return settings;
}

static struct harness_device *device(struct harness *harness)
{
	return harness_device(harness, HARNESS_DEVICE);
}

static struct harness *start_with(const struct engine_settings *settings, uint32_t block_bytes,
				  uint64_t size_bytes)
{
	struct harness *harness = harness_new_stopped(3, settings);

	device(harness)->block_bytes = block_bytes;
	device(harness)->size_bytes = size_bytes;
	harness_start_active(harness, LUID, DISK " nosync");
	harness_advance(harness, REST_MS);
	return harness;
}

static struct harness *start(void)
{
	struct engine_settings settings = settings_of_test();

	return start_with(&settings, 512, 1 << 20);
}

static void write_once(struct harness *harness, uint32_t node, uint64_t region)
{
	harness_mark_flush(harness, node, LUID, region);
	harness_clear(harness, node, LUID, region);
}

static void write_in_a_row(struct harness *harness, uint32_t node)
{
	for (uint64_t i = 0; i < IN_A_ROW; i++)
		write_once(harness, node, 100 * node + 2 * i);
}

static bool slots_count(struct harness *harness)
{
	return harness_device_region_count(device(harness)) == 0;
}

static void take_slot(struct harness *harness, uint32_t node)
{
	write_in_a_row(harness, node);
	assert_true(slots_count(harness));
	harness_advance(harness, 100);
}

/* The node's kernel writes a region of which only its slot knows. */
static void write_late(struct harness *harness, uint32_t node)
{
	take_slot(harness, node);
	harness_count_from_here(harness);
	harness_mark_flush(harness, node, LUID, LATE);
	assert_int_equal(harness_node(harness, node)->messages, 0);
	assert_true(harness_device_is_clean(device(harness), LATE));
}

static uint32_t send_mark(struct harness *harness, uint32_t node, uint64_t region)
{
	return harness_send_regions(harness, node, ULOG_MARK_REGION, LUID, &region, 1);
}

static void order_unsynced(struct harness *harness, uint32_t node, uint32_t region)
{
	struct regionset *regions = regionset_new();

	regionset_add(regions, region);
	assert_int_equal(engine_resync_regions(harness_node(harness, node)->engine, harness->now_ms,
					       HARNESS_UUID, regions),
			 0);
	regionset_free(regions);
}

/* --- costs --- */

static void first_writes_wait_for_one_write_and_no_message(void **state)
{
	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		struct harness *harness = start();

		take_slot(harness, node);
		harness_count_from_here(harness);
		for (uint64_t i = 1; i <= 100; i++)
			write_once(harness, node, 997 * i);
		assert_int_equal(harness_node(harness, node)->disk_writes, 100);
		assert_int_equal(harness_node(harness, node)->messages, 0);

		/* Behind them: one message with all marks, one write of the four blocks of the bitmap, and receipts or a WRITTEN. */
		harness_count_from_here(harness);
		harness_advance(harness, 200);
		assert_int_equal(harness_node(harness, 2)->messages, 1);
		assert_int_equal(harness_node(harness, 1)->messages, node == 1 ? 2 : 1);
		assert_int_equal(harness_node(harness, 1)->disk_writes, 1);
		for (uint64_t i = 1; i <= 100; i++)
			assert_false(harness_device_is_clean(device(harness), 997 * i));
		harness_end(harness);
	}
}

static void without_a_recent_message_the_two_go_side_by_side(void **state)
{
	struct harness *harness = start();
	uint32_t seq;

	(void)state;
	take_slot(harness, 2);
	harness_advance(harness, 500);
	harness_count_from_here(harness);
	seq = send_mark(harness, 2, LATE);
	assert_int_equal(harness_node(harness, 2)->messages, 1);
	assert_int_equal(harness_node(harness, 2)->disk_writes, 1);
	assert_true(harness_step_disk(harness));
	assert_false(harness_is_answered(harness, 2, seq));
	assert_true(harness_step_bus(harness));
	assert_true(harness_is_answered(harness, 2, seq));
	assert_int_equal(harness_node(harness, 1)->disk_writes, 0);
	harness_end(harness);
}

static void more_first_writes_than_a_slot_holds_go_on(void **state)
{
	struct harness *harness = start();

	(void)state;
	take_slot(harness, 2);
	/* No time passes, so each would wait for ever if only time made the marks go to the bitmap. */
	for (uint64_t i = 0; i < 3 * DISKSLOTS_REGIONS_MAX; i++)
		write_once(harness, 2, 1000 + 31 * i);
	harness_end(harness);
}

static void a_node_without_its_slot_does_not_wait_for_those_with_one(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_advance(harness, 60);
	assert_true(harness_device_is_clean(device(harness), LATE));
	harness_mark_flush(harness, 3, LUID, LATE);
	assert_false(harness_device_is_clean(device(harness), LATE));
	harness_end(harness);
}

/* --- when they count --- */

static void the_header_is_plain_when_writes_pause_or_the_mirror_stops(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_advance(harness, 3600);
	assert_int_equal(harness_device_region_count(device(harness)), REGIONS);
	assert_false(harness_device_is_clean(device(harness), LATE));

	harness_advance(harness, 10000);
	take_slot(harness, 3);
	for (uint32_t node = 1; node <= 3; node++)
		harness_suspend(harness, node, LUID);
	assert_int_equal(harness_device_region_count(device(harness)), REGIONS);
	assert_int_equal(harness_device_count_clean(device(harness), REGIONS), REGIONS);
	harness_end(harness);
}

static void the_header_is_plain_only_when_the_bitmap_has_the_marks(void **state)
{
	static const uint64_t regions[] = {5000, LATE}; /* in the header's block, and behind it */

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		struct engine_settings settings = settings_of_test();
		struct harness *harness = start_with(&settings, i & 1 ? 4096 : 512, 1 << 20);

		take_slot(harness, 2);
		harness_mark_flush(harness, 2, LUID, 1);
		harness_mark_flush(harness, 2, LUID, regions[i / 2]);
		order_unsynced(harness, 2, REGIONS - 1);
		while (harness_step_bus(harness) || harness_step_disk(harness))
			assert_true(slots_count(harness) ||
				    !harness_device_is_clean(device(harness), regions[i / 2]));
		assert_false(slots_count(harness));
		harness_end(harness);
	}
}

static void slots_are_not_used_if_they_must_not_be(void **state)
{
	struct engine_settings settings = settings_of_test();
	struct harness *harness = start_with(&settings, 512, DISKSLOTS_BYTES + 3 * 4096);

	(void)state;
	/* The bitmap reaches into them. */
	write_in_a_row(harness, 2);
	assert_false(slots_count(harness));
	harness_end(harness);

	/* A write of an earlier daemon may still land. */
	harness = harness_new_active(2, LUID, DISK " nosync");
	for (uint64_t i = 1; i <= 100; i++)
		write_once(harness, 2, 997 * i);
	assert_false(slots_count(harness));
	harness_end(harness);

	settings.slot_after_writes = 0;
	harness = start_with(&settings, 512, 1 << 20);
	write_in_a_row(harness, 2);
	assert_false(slots_count(harness));
	harness_end(harness);
}

static void a_slot_that_cannot_be_written_fails_no_write(void **state)
{
	struct harness *harness = start();
	uint32_t seq;

	(void)state;
	take_slot(harness, 2);
	seq = send_mark(harness, 2, LATE);
	device(harness)->fails = true;
	assert_true(harness_step_disk(harness));
	assert_false(harness_is_answered(harness, 2, seq));
	device(harness)->fails = false;
	harness_run(harness);
	assert_int_equal(harness_answer(harness, 2, seq)->error, 0);
	assert_false(harness_device_is_clean(device(harness), LATE));
	assert_non_null(strstr(harness_node(harness, 2)->reports, "cannot write this node's slot"));
	harness_advance(harness, 20000);
	write_in_a_row(harness, 2);
	assert_false(slots_count(harness));
	harness_end(harness);
}

/* --- marks that come late --- */

static void nothing_is_copied_before_all_marks_are_ordered(void **state)
{
	struct harness *harness = start();
	uint32_t seq;

	(void)state;
	write_late(harness, 2);
	harness_node(harness, 2)->refuses_sends = true;
	order_unsynced(harness, 1, LATE);
	order_unsynced(harness, 1, LATE + 1);
	harness_run(harness);
	assert_int_equal(harness_get_work(harness, 1, LUID), UINT64_MAX);
	/* Nor does the slot do any more. */
	seq = send_mark(harness, 2, 50000);
	harness_run(harness);
	assert_false(harness_is_answered(harness, 2, seq));

	harness_node(harness, 2)->refuses_sends = false;
	harness_advance(harness, 10);
	assert_int_equal(harness_recover(harness, 1, LUID), 1);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS - 1);
	harness_end(harness);
}

static bool is_quiet(struct harness *harness, uint32_t region, uint64_t wait_ms)
{
	struct harness_node *node = harness_node(harness, 1);
	uint64_t watch;

	assert_int_equal(engine_watch_region(node->engine, harness->now_ms, HARNESS_UUID, region,
					     &watch),
			 0);
	assert_int_equal(engine_end_watch(node->engine, harness->now_ms, watch, watch), 0);
	harness_advance(harness, wait_ms);
	assert_int_equal(node->watch_call, watch);
	return node->watch_quiet;
}

static void a_comparison_of_the_legs_waits_for_late_marks(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	assert_false(is_quiet(harness, LATE, 1));
	harness_advance(harness, 1000);
	take_slot(harness, 3);
	assert_true(is_quiet(harness, 9, 1));
	harness_end(harness);

	/* But not for ever. */
	harness = start();
	take_slot(harness, 2);
	harness_node(harness, 2)->refuses_sends = true;
	assert_false(is_quiet(harness, 9, 2600));
	harness_free(harness);
}

static void the_slot_of_a_dead_node_is_read_when_its_lease_is_over(void **state)
{
	(void)state;
	for (uint32_t victim = 1; victim <= 2; victim++) {
		struct harness *harness = start();

		write_late(harness, victim);
		harness_node_down(harness, victim);
		harness_advance(harness, 250);
		assert_true(harness_device_is_clean(device(harness), LATE));
		harness_advance(harness, 1000);
		assert_false(harness_device_is_clean(device(harness), LATE));
		assert_false(slots_count(harness));
		assert_false(harness_in_sync(harness, 3, LUID, LATE));
		assert_int_equal(harness_recover(harness, 3, LUID), IN_A_ROW + 1);
		harness_end(harness);
	}
}

static void what_a_slot_names_waits_for_fencing(void **state)
{
	struct engine_settings settings = settings_of_test();
	struct harness *harness;

	(void)state;
	settings.fencing = true;
	settings.window_regions = 0;
	harness = start_with(&settings, 512, 1 << 20);
	write_late(harness, 2);
	harness_node_down(harness, 2);
	harness_advance(harness, 5000);
	assert_true(slots_count(harness)); /* the node may still write to it */
	assert_true(harness_log(harness, 1).waits_for_fencing);
	assert_int_equal(harness_get_work(harness, 1, LUID), UINT64_MAX);
	assert_int_equal(engine_fenced(harness_node(harness, 1)->engine, harness->now_ms, 2), 0);
	harness_advance(harness, READ_MS);
	assert_false(harness_in_sync(harness, 1, LUID, LATE));
	assert_in_range(harness_recover(harness, 1, LUID), 1, 2);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	harness_end(harness);
}

static void the_slot_of_a_dead_daemon_has_marks_of_its_node(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_kill(harness, 2);
	harness_advance(harness, READ_MS);
	assert_false(harness_device_is_clean(device(harness), LATE));
	assert_false(slots_count(harness));
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	assert_int_equal(harness_log(harness, 1).dirty, IN_A_ROW + 1);
	harness_end(harness);
}

static void a_daemon_that_is_back_before_its_slot_is_read_has_unknown_writes(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_kill(harness, 2);
	harness_start(harness, 2);
	harness_run(harness);
	harness_send_ctr(harness, 2, LUID, DISK " nosync", true);
	harness_run(harness);
	harness_resume(harness, 2, LUID);
	harness_advance(harness, READ_MS);
	assert_int_equal(harness_log(harness, 1).unheard_count, 1);
	assert_false(harness_in_sync(harness, 1, LUID, LATE));
	assert_int_equal(harness_get_work(harness, 1, LUID), UINT64_MAX);
	harness_end(harness);
}

/* It has not met its kernel yet, and tells the others again of the marks that it knows. The slot is read at any point of that. */
static void a_daemon_that_fetches_the_state_twice_ends_no_mark_of_its_slot(void **state)
{
	(void)state;
	for (unsigned int steps = 0; steps < 16; steps++) {
		struct harness *harness = start();

		write_late(harness, 2);
		harness_kill(harness, 2);
		harness_start(harness, 2);
		harness_run(harness);
		harness->hold_bus = true;
		harness_quorum(harness, 2, QUORUM_NO);
		harness_quorum(harness, 2, QUORUM_YES);
		for (unsigned int i = 0; i < steps; i++)
			(void)harness_step_bus(harness);
		harness_advance(harness, READ_MS);
		harness->hold_bus = false;
		harness_advance(harness, READ_MS);
		assert_false(harness_device_is_clean(device(harness), LATE));
		harness_end(harness);
	}
}

static void a_daemon_that_stops_leaves_nothing_in_its_slot(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_quiesce(harness, 2);
	harness_leave(harness, 2);
	harness_advance(harness, READ_MS);
	assert_false(harness_device_is_clean(device(harness), LATE));
	assert_int_equal(harness_node(harness, 1)->disk_reads, 0);
	harness_end(harness);
}

static void a_slot_that_cannot_be_read_costs_a_full_resync(void **state)
{
	struct harness *harness = start();

	(void)state;
	write_late(harness, 2);
	harness_node_down(harness, 2);
	device(harness)->fails = true;
	harness_advance(harness, READ_MS);
	assert_int_equal(harness_log(harness, 3).in_sync, 0);
	assert_non_null(
		strstr(harness_node(harness, 1)->reports, "cannot read the last marks of node 2"));
	device(harness)->fails = false;
	harness_advance(harness, 3000);
	assert_false(slots_count(harness));
	assert_int_equal(harness_device_count_clean(device(harness), REGIONS), 0);
	harness_end(harness);
}

static void a_node_that_is_cut_off_stops_answering_from_its_slot(void **state)
{
	struct harness *harness = start();
	uint32_t seq;

	(void)state;
	take_slot(harness, 2);
	harness->hold_bus = true;
	harness_mark_flush(harness, 2, LUID, LATE);
	harness_advance(harness, 250);
	seq = send_mark(harness, 2, 50000);
	harness_run(harness);
	assert_false(harness_is_answered(harness, 2, seq));
	harness->hold_bus = false;
	harness_run(harness);
	harness_end(harness);
}

static void lose_all_power(struct harness *harness)
{
	harness->hold_bus = harness->hold_disk = true;
	for (uint32_t node = 1; node <= 3; node++)
		harness_node_down(harness, node);
	harness->hold_bus = harness->hold_disk = false;
	harness_run(harness);
	assert_true(harness_device_is_clean(device(harness), LATE));
	for (uint32_t node = 1; node <= 3; node++)
		harness_start(harness, node);
	harness_run(harness);
}

/* Node 3 resumes a table of four times the size. Node 2 has written late. */
static void grow_into_slots(struct harness *harness)
{
	uint8_t *slot = device(harness)->bytes + (size_t)6 * 4096;
	uint8_t before[2 * 4096];

	memcpy(before, slot, sizeof(before));
	harness_send(harness, 3, ULOG_RESUME, LUID + 1);
	while (harness_step_bus(harness) || harness_step_disk(harness))
		if (slots_count(harness))
			assert_memory_equal(slot, before, sizeof(before));
	assert_int_equal(harness_device_region_count(device(harness)), 4 * REGIONS);
	assert_false(harness_device_is_clean(device(harness), LATE));
	assert_int_equal(harness_device_count_clean(device(harness), UINT64_C(4) * REGIONS),
			 REGIONS - IN_A_ROW - 1);
}

static void a_bitmap_that_grows_into_the_slots_waits_for_their_end(void **state)
{
	struct engine_settings settings = settings_of_test();

	(void)state;
	for (int after_outage = 0; after_outage < 2; after_outage++) {
		struct harness *harness =
			start_with(&settings, 512, DISKSLOTS_BYTES + UINT64_C(4) * 4096);

		harness_suspend(harness, 3, LUID);
		write_late(harness, 2);
		if (after_outage)
			lose_all_power(harness);
		harness_construct(harness, 3, LUID + 1,
				  "409600000 clustered-disk " HARNESS_DEVICE " 1024");
		grow_into_slots(harness);
		harness_end(harness);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(first_writes_wait_for_one_write_and_no_message),
		cmocka_unit_test(without_a_recent_message_the_two_go_side_by_side),
		cmocka_unit_test(more_first_writes_than_a_slot_holds_go_on),
		cmocka_unit_test(a_node_without_its_slot_does_not_wait_for_those_with_one),
		cmocka_unit_test(the_header_is_plain_when_writes_pause_or_the_mirror_stops),
		cmocka_unit_test(the_header_is_plain_only_when_the_bitmap_has_the_marks),
		cmocka_unit_test(slots_are_not_used_if_they_must_not_be),
		cmocka_unit_test(a_slot_that_cannot_be_written_fails_no_write),
		cmocka_unit_test(nothing_is_copied_before_all_marks_are_ordered),
		cmocka_unit_test(a_comparison_of_the_legs_waits_for_late_marks),
		cmocka_unit_test(the_slot_of_a_dead_node_is_read_when_its_lease_is_over),
		cmocka_unit_test(what_a_slot_names_waits_for_fencing),
		cmocka_unit_test(the_slot_of_a_dead_daemon_has_marks_of_its_node),
		cmocka_unit_test(a_daemon_that_is_back_before_its_slot_is_read_has_unknown_writes),
		cmocka_unit_test(a_daemon_that_fetches_the_state_twice_ends_no_mark_of_its_slot),
		cmocka_unit_test(a_daemon_that_stops_leaves_nothing_in_its_slot),
		cmocka_unit_test(a_slot_that_cannot_be_read_costs_a_full_resync),
		cmocka_unit_test(a_node_that_is_cut_off_stops_answering_from_its_slot),
		cmocka_unit_test(a_bitmap_that_grows_into_the_slots_waits_for_their_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

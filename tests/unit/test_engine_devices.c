/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes whose tables say that they are on different legs: never do two of them write. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/state/wire/wire.h"
#include "tests/lib/engine_harness.h"

#define CORE  "131072 clustered-core 1024 nosync"
#define DISK  "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync"
#define OLD   " devices:1"
#define NEW   " devices:2"
#define LUID  0xffff888012340000ULL
#define LUID2 0xffff888056780000ULL
#define LUID3 0xffff88809abc0000ULL

static void change(struct harness *harness, uint32_t node, const char *constructor)
{
	harness_construct(harness, node, LUID2, constructor);
	harness_suspend(harness, node, LUID);
	harness_resume(harness, node, LUID2);
	assert_int_equal(harness_ask(harness, node, ULOG_DTR, LUID)->error, 0);
}

/*
 * Told that another node copies the region, the kernel holds a write, and reads the first leg only. What it takes for in sync
 * it marks, and holds the write when that fails.
 */
static void assert_refused(struct harness *harness, uint32_t node, uint64_t luid)
{
	uint64_t waits = harness_value(
		harness_ask_region(harness, node, ULOG_IS_REMOTE_RECOVERING, luid, 5), 0);

	assert_string_equal(harness_log(harness, node).state, "refused");
	assert_int_equal(harness_in_sync(harness, node, luid, 5), !waits);
	assert_true(harness_ask_region(harness, node, ULOG_MARK_REGION, luid, 5)->error < 0);
	assert_int_equal(harness_get_work(harness, node, luid), UINT64_MAX);
}

static void a_node_that_changes_its_legs_alone_writes_nothing(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK OLD);

	(void)state;
	harness_construct(harness, 1, LUID2, DISK NEW);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_refused(harness, 1, LUID2);
	harness_mark_flush(harness, 2, LUID, 5);
	assert_int_equal(harness_log(harness, 2).attached_count, 1);
	/* the others follow; clogd has it tried again */
	change(harness, 2, DISK NEW);
	harness_advance(harness, 3000);
	harness_cycle(harness, 1, LUID2);
	harness_mark_flush(harness, 1, LUID2, 6);
	assert_string_equal(harness_log(harness, 1).state, "active");
	assert_int_equal(harness_log(harness, 2).attached_count, 2);
	harness_end(harness);
}

/* An error would make the kernel give up the request behind the reconnect, and a write could go to one leg. */
static void a_known_table_that_reconnects_is_refused_without_an_error(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK OLD);

	(void)state;
	harness_construct(harness, 1, LUID2, DISK NEW);
	harness_suspend(harness, 1, LUID);
	harness_send_ctr(harness, 1, LUID2, DISK NEW, true);
	harness_run(harness);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, 0);
	assert_refused(harness, 1, LUID2);
	harness_end(harness);
}

/* A helper resumes the reads of a labelled mirror if the status works. */
static void a_labelled_table_has_no_status_until_it_is_accepted(void **state)
{
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	harness_construct(harness, 1, LUID, DISK " labelled" OLD);
	assert_int_equal(harness_ask(harness, 1, ULOG_STATUS_INFO, LUID)->error, -EINVAL);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_STATUS_INFO, LUID)->error, 0);
	harness_end(harness);
}

/* The first leg has all data, another one may have lost some. A suspend waits for all writes, also for one that waits. */
static void it_reads_the_first_leg_only_and_can_be_suspended(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK OLD);

	(void)state;
	harness_construct(harness, 1, LUID2, DISK NEW);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_false(harness_in_sync(harness, 1, LUID2, 5));
	assert_int_equal(
		harness_value(harness_ask_region(harness, 1, ULOG_IS_REMOTE_RECOVERING, LUID2, 5),
			      0),
		1);
	assert_int_equal(harness_ask(harness, 1, ULOG_PRESUSPEND, LUID2)->error, 0);
	assert_int_equal(
		harness_value(harness_ask_region(harness, 1, ULOG_IS_REMOTE_RECOVERING, LUID2, 5),
			      0),
		0);
	assert_refused(harness, 1, LUID2);
	/* The write is held. A read of its region that fails later must not go to another leg. */
	assert_false(harness_in_sync(harness, 1, LUID2, 5));
	harness_end(harness);
}

static void nor_while_the_others_are_suspended_in_passing(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE OLD);

	(void)state;
	harness_construct(harness, 1, LUID2, CORE NEW);
	harness_suspend(harness, 1, LUID);
	harness_suspend(harness, 2, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	harness_resume(harness, 2, LUID);
	assert_refused(harness, 1, LUID2);
	harness_mark_flush(harness, 2, LUID, 5);
	harness_end(harness);
}

static void tables_that_do_not_say_it_go_together(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE OLD);

	(void)state;
	change(harness, 1, CORE);
	harness_mark_flush(harness, 1, LUID2, 5);
	assert_int_equal(harness_log(harness, 2).attached_count, 3);
	harness_end(harness);
}

/* One that goes back to the old legs when the others are gone: the new ones have what was written meanwhile. */
static void what_is_known_of_other_legs_counts_for_nothing(void **state)
{
	static const char *const tables[][2] = {
		{DISK OLD, "131072 clustered-disk " HARNESS_DEVICE " 1024" NEW},
		{CORE OLD, "131072 clustered-core 1024" NEW},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		struct harness *harness = harness_new(1, NULL);

		harness_activate(harness, 1, LUID, tables[i][0]);
		harness_mark_flush(harness, 1, LUID, 5);
		assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
		change(harness, 1, tables[i][1]);
		assert_int_equal(harness_sync_count(harness, 1, LUID2), 0);
		assert_int_equal(harness_recover(harness, 1, LUID2), 128);
		harness_end(harness);
	}
}

static void only_the_first_node_says_that_the_log_is_of_other_legs(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK OLD);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		harness_construct(harness, node, LUID2, DISK NEW);
		harness_suspend(harness, node, LUID);
	}
	harness->hold_disk = true;
	for (uint32_t node = 1; node <= 2; node++)
		harness_send(harness, node, ULOG_RESUME, LUID2);
	harness_run(harness);
	assert_true(harness_step_disk(harness));
	harness_run(harness);
	harness->hold_disk = false;
	harness_run(harness);
	assert_non_null(strstr(harness_node(harness, 1)->reports, "full resync"));
	assert_null(strstr(harness_node(harness, 2)->reports, "full resync"));
	harness_end(harness);
}

/* Two mirrors made by the same example have the same number; the second one gets the log device of the first. */
static void the_log_of_another_mirror_counts_for_nothing(void **state)
{
	static const char *const uuids[] = {"mirror-1", "mirror-2", "mirror-2"};
	static const uint64_t in_sync[] = {128, 0, 128};
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(uuids); i++) {
		harness->uuid = uuids[i];
		harness_activate(harness, 1, LUID,
				 i ? "131072 clustered-disk " HARNESS_DEVICE " 1024" OLD
				   : DISK OLD);
		assert_int_equal(harness_sync_count(harness, 1, LUID), in_sync[i]);
		harness_recover(harness, 1, LUID);
		harness_mark_flush(harness, 1, LUID, 5);
		harness_clear(harness, 1, LUID, 5);
		harness_suspend(harness, 1, LUID);
		assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	}
	harness_end(harness);
}

/* The bits of a log speak of regions of another size: for as many, and for fewer or more. */
static void nor_does_one_with_regions_of_another_size(void **state)
{
	static const char *const tables[] = {
		"131072 clustered-disk " HARNESS_DEVICE " 1024" OLD,
		"131072 clustered-disk " HARNESS_DEVICE " 2048" OLD,
		"262144 clustered-disk " HARNESS_DEVICE " 2048" OLD,
		"262144 clustered-disk " HARNESS_DEVICE " 1024" OLD,
	};
	static const uint64_t in_sync[] = {0, 0, 64, 0};
	struct harness *harness = harness_new(1, NULL);

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		harness_activate(harness, 1, LUID, tables[i]);
		assert_int_equal(harness_sync_count(harness, 1, LUID), in_sync[i]);
		harness_recover(harness, 1, LUID);
		harness_suspend(harness, 1, LUID);
		assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	}
	harness_end(harness);
}

/* Its daemon dies, and the next one hears nothing of the suspend: the node still counts as attached, to the old legs. */
static void nor_when_the_end_of_the_old_table_was_lost(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK OLD);

	(void)state;
	harness_construct(harness, 2, LUID2, DISK NEW);
	harness_suspend(harness, 2, LUID);
	harness_kill(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_run(harness);
	harness_construct(harness, 1, LUID2, "131072 clustered-disk " HARNESS_DEVICE " 1024" NEW);
	assert_int_equal(harness_log(harness, 2).attached_count, 1);
	harness_resume(harness, 1, LUID2);
	assert_int_equal(harness_sync_count(harness, 1, LUID2), 0);
	assert_int_equal(harness_device_count_clean(harness_device(harness, HARNESS_DEVICE), 128),
			 0);
	harness_end(harness);
}

/* Daemons that know nothing of it; the kernels' tables do. */
static void a_change_that_all_daemons_forgot_is_noticed(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE OLD);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_kill(harness, node);
	harness_run(harness);
	for (uint32_t node = 1; node <= 2; node++)
		harness_start(harness, node);
	harness_run(harness);
	change(harness, 2, CORE NEW);
	harness_send_ctr(harness, 1, LUID, CORE OLD, true);
	/* An error would fail the request that made the kernel reconnect. */
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID)->error, 0);
	assert_refused(harness, 1, LUID);
	harness_end(harness);
}

/* Nodes 1 and 2 change to the new legs together, and resync them. */
static void change_without_third(struct harness *harness)
{
	for (uint32_t node = 1; node <= 2; node++) {
		harness_construct(harness, node, LUID2, DISK NEW);
		harness_suspend(harness, node, LUID);
	}
	for (uint32_t node = 1; node <= 2; node++)
		harness_resume(harness, node, LUID2);
	harness_recover(harness, 1, LUID2);
}

/* The first leg is still everybody's: what was written there is copied to the new one. */
static void a_node_that_was_cut_off_meanwhile_tells_what_it_wrote(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK OLD);
	uint32_t held;

	(void)state;
	harness_mark_flush(harness, 3, LUID, 7);
	harness_set_sync(harness, 3, LUID, 9, false);
	harness_advance(harness, 3000);
	assert_int_equal(harness_get_work(harness, 3, LUID), 9);
	harness_cut_off(harness, 3);
	/* The copy may have landed on what the others have written since. */
	harness_send_set_sync(harness, 3, LUID, 9, true);
	held = harness_send_regions(harness, 3, ULOG_MARK_REGION, LUID, &(uint64_t){40}, 1);
	harness_advance(harness, 3000);
	change_without_third(harness);
	assert_int_equal(harness_log(harness, 1).in_sync, 128);
	harness_heal(harness);
	harness_advance(harness, 3000);
	assert_true(harness_answer(harness, 3, held)->error < 0);
	assert_refused(harness, 3, LUID);
	assert_int_equal(harness_log(harness, 1).attached_count, 2);
	assert_false(harness_device_is_clean(harness_device(harness, HARNESS_DEVICE), 7));
	/* and region 5, whose mark was refused just now */
	assert_int_equal(harness_log(harness, 1).in_sync, 124);
	/* but not before its kernel was suspended: it writes them still */
	assert_int_equal(harness_recover(harness, 1, LUID2), 0);
	assert_string_equal(harness_node(harness, 3)->cycle_uuid, HARNESS_UUID);
	harness_suspend(harness, 3, LUID);
	assert_int_equal(harness_ask(harness, 3, ULOG_RESUME, LUID)->error, -EINVAL);
	assert_refused(harness, 3, LUID);
	assert_int_equal(harness_recover(harness, 1, LUID2), 4);
	assert_int_equal(harness_log(harness, 1).in_sync, 128);
	harness_end(harness);
}

/* Told "all in sync", its kernel would trust a leg that the others have left. */
static void a_node_that_was_cut_off_is_told_nothing_of_the_others_legs(void **state)
{
	static const uint64_t region = 5;
	struct harness *harness = harness_new_active(3, LUID, DISK OLD);
	uint32_t first, last;

	(void)state;
	harness_cut_off(harness, 3);
	harness_advance(harness, 3000);
	change_without_third(harness);
	harness->hold_bus = true;
	harness_heal(harness);
	first = last = harness_send_regions(harness, 3, ULOG_IS_CLEAN, LUID, &region, 1);
	while (harness_step_bus(harness))
		last = harness_send_regions(harness, 3, ULOG_IS_CLEAN, LUID, &region, 1);
	harness->hold_bus = false;
	harness_run(harness);
	for (uint32_t seq = first; seq <= last; seq++)
		assert_int_equal(harness_value(harness_answer(harness, 3, seq), 0), 0);
	assert_refused(harness, 3, LUID);
	harness_end(harness);
}

/*
 * The others have changed their legs meanwhile, and have just let go of those too. So this node may
 * use its own, but what is known is true of the others' only.
 */
static void a_node_that_was_cut_off_brings_its_legs_where_nobody_has_others(void **state)
{
	static const char *const tables[][3] = {
		{CORE OLD, CORE NEW, CORE " devices:3"},
		{DISK OLD, DISK NEW, DISK " devices:3"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		struct harness *harness = harness_new_active(3, LUID, tables[i][0]);

		harness_cut_off(harness, 3);
		for (uint32_t node = 1; node <= 2; node++) {
			harness_construct(harness, node, LUID2, tables[i][1]);
			harness_suspend(harness, node, LUID);
		}
		for (uint32_t node = 1; node <= 2; node++)
			harness_resume(harness, node, LUID2);
		harness_recover(harness, 1, LUID2);
		assert_int_equal(harness_log(harness, 1).in_sync, 128);
		for (uint32_t node = 1; node <= 2; node++) {
			harness_construct(harness, node, LUID3, tables[i][2]);
			harness_suspend(harness, node, LUID2);
		}
		harness_heal(harness);
		harness_advance(harness, 3000);
		assert_int_equal(harness_log(harness, 1).attached_count, 1);
		assert_int_equal(harness_log(harness, 1).devices_id, 1);
		assert_int_equal(harness_log(harness, 1).in_sync, 0);
		assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
		assert_refused(harness, 1, LUID2);
		harness_end(harness);
	}
}

/* Of two changes in a row it has loaded the first only: its kernel must not take its legs for good, and writes nothing. */
static void a_table_of_devices_that_were_replaced_meanwhile_is_refused(void **state)
{
	(void)state;
	for (int restarts = 0; restarts < 2; restarts++) {
		struct harness *harness = harness_new_active(2, LUID, DISK OLD);

		harness_construct(harness, 2, LUID2, DISK NEW);
		harness_suspend(harness, 2, LUID);
		harness_construct(harness, 1, LUID2, DISK " devices:3");
		harness_suspend(harness, 1, LUID);
		harness_resume(harness, 1, LUID2);
		if (restarts) {
			harness_kill(harness, 2);
			harness_start(harness, 2);
			harness_run(harness);
			harness_send_ctr(harness, 2, LUID2, DISK NEW, true);
			harness_run(harness);
		}
		harness_ask(harness, 2, ULOG_RESUME, LUID2);
		assert_refused(harness, 2, LUID2);
		assert_int_equal(harness_sync_count(harness, 2, LUID2), 0);
		assert_int_equal(harness_log(harness, 1).attached_count, 1);
		harness_end(harness);
	}
}

/*
 * Their kernels took other legs while no daemon ran there, so nobody has heard that they gave up the old ones. The suspend
 * of the table that is refused tells it: else each would wait for the others, for ever.
 */
static void legs_that_were_replaced_unheard_are_given_up(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE OLD);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		harness_kill(harness, node);
		harness_run(harness);
		harness_start(harness, node);
		harness_run(harness);
		harness_send_ctr(harness, node, LUID2, CORE NEW, true);
		assert_int_equal(harness_ask(harness, node, ULOG_RESUME, LUID2)->error, 0);
		assert_refused(harness, node, LUID2);
		harness_advance(harness, 3000);
		harness_cycle(harness, node, LUID2);
		assert_refused(harness, node, LUID2);
	}
	change(harness, 3, CORE NEW);
	harness_advance(harness, 3000);
	for (uint32_t node = 1; node <= 2; node++)
		harness_cycle(harness, node, LUID2);
	assert_int_equal(harness_log(harness, 3).attached_count, 3);
	assert_int_equal(harness_log(harness, 3).changeovers, 1);
	harness_end(harness);
}

/* The new table is loaded when the old one has ended already: with that the node gives up the old legs. */
static void so_are_legs_that_are_replaced_after_a_suspend(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE OLD);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_suspend(harness, node, LUID);
	harness_construct(harness, 1, LUID2, CORE NEW);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_refused(harness, 1, LUID2);
	harness_construct(harness, 2, LUID2, CORE NEW);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, 0);
	harness_advance(harness, 3000);
	harness_cycle(harness, 1, LUID2);
	assert_int_equal(harness_log(harness, 1).attached_count, 2);
	harness_end(harness);
}

/*
 * The kernel resumes a table before it destroys the former one. Where a daemon died between, the next one meets that one
 * first: with devices that all have given up, and beside a live table that has not spoken yet.
 */
static void the_end_of_a_former_table_ends_no_marks(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE OLD);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_construct(harness, node, LUID2, CORE NEW);
	for (uint32_t node = 1; node <= 2; node++)
		harness_suspend(harness, node, LUID);
	for (uint32_t node = 1; node <= 2; node++)
		harness_resume(harness, node, LUID2);
	harness_mark_flush(harness, 1, LUID2, 5);
	harness_kill(harness, 1);
	harness_start(harness, 1);
	harness_run(harness);
	harness_send_ctr(harness, 1, LUID, CORE OLD, true);
	harness_run(harness);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID)->error, 0);
	assert_string_equal(harness_log(harness, 1).state, "refused");
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	assert_int_equal(harness_log(harness, 2).attached_count, 2);
	assert_int_equal(harness_log(harness, 2).dirty, 1);
	harness_end(harness);
}

/* The last other node lets go of its legs at any moment of the rejoin. */
static void a_node_never_rejoins_the_state_of_other_legs(void **state)
{
	bool is_rejoining = true;

	(void)state;
	for (unsigned int steps = 1; is_rejoining; steps++) {
		struct harness *harness = harness_new_active(3, LUID, CORE OLD);

		harness_cut_off(harness, 3);
		for (uint32_t node = 1; node <= 2; node++) {
			harness_construct(harness, node, LUID2, CORE NEW);
			harness_suspend(harness, node, LUID);
		}
		harness_resume(harness, 1, LUID2);
		harness_recover(harness, 1, LUID2);
		harness_suspend(harness, 1, LUID2);
		harness->hold_bus = true;
		harness_heal(harness);
		for (unsigned int i = 0; i < steps; i++)
			is_rejoining = harness_step_bus(harness);
		harness_order(harness, 1, &(struct wire_op){.kind = OP_REPLACE});
		harness->hold_bus = false;
		harness_advance(harness, 3000);
		if (harness_log(harness, 1).attached_count) {
			assert_int_equal(harness_log(harness, 1).devices_id, 1);
			assert_int_equal(harness_log(harness, 1).in_sync, 0);
		}
		harness_end(harness);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_that_changes_its_legs_alone_writes_nothing),
		cmocka_unit_test(a_known_table_that_reconnects_is_refused_without_an_error),
		cmocka_unit_test(a_labelled_table_has_no_status_until_it_is_accepted),
		cmocka_unit_test(it_reads_the_first_leg_only_and_can_be_suspended),
		cmocka_unit_test(nor_while_the_others_are_suspended_in_passing),
		cmocka_unit_test(tables_that_do_not_say_it_go_together),
		cmocka_unit_test(what_is_known_of_other_legs_counts_for_nothing),
		cmocka_unit_test(only_the_first_node_says_that_the_log_is_of_other_legs),
		cmocka_unit_test(nor_when_the_end_of_the_old_table_was_lost),
		cmocka_unit_test(the_log_of_another_mirror_counts_for_nothing),
		cmocka_unit_test(nor_does_one_with_regions_of_another_size),
		cmocka_unit_test(a_change_that_all_daemons_forgot_is_noticed),
		cmocka_unit_test(a_node_that_was_cut_off_meanwhile_tells_what_it_wrote),
		cmocka_unit_test(a_node_that_was_cut_off_is_told_nothing_of_the_others_legs),
		cmocka_unit_test(a_node_that_was_cut_off_brings_its_legs_where_nobody_has_others),
		cmocka_unit_test(a_table_of_devices_that_were_replaced_meanwhile_is_refused),
		cmocka_unit_test(legs_that_were_replaced_unheard_are_given_up),
		cmocka_unit_test(so_are_legs_that_are_replaced_after_a_suspend),
		cmocka_unit_test(the_end_of_a_former_table_ends_no_marks),
		cmocka_unit_test(a_node_never_rejoins_the_state_of_other_legs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A refused table is refused its marks. Without handle_errors its kernel writes all the same, and to legs that the other
 * nodes have as well: that is copied, whatever the table was refused for.
 */
#include "tests/unit/unit.h"

#include <errno.h>

#include "tests/lib/engine_harness.h"

#define CORE  "131072 clustered-core 1024 nosync"
#define DISK  "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync"
#define OLD   " devices:1"
#define NEW   " devices:2"
#define LUID  0xffff888012340000ULL
#define LUID2 0xffff888056780000ULL

static bool waits(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region)
{
	return harness_value(
		harness_ask_region(harness, node, ULOG_IS_REMOTE_RECOVERING, luid, region), 0);
}

static void write_unmarked(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region)
{
	assert_int_equal(harness_ask_region(harness, node, ULOG_MARK_REGION, luid, region)->error,
			 -EINVAL);
}

/* What waits is written when the device is suspended, for the suspend waits for it. */
static void write_in_suspend(struct harness *harness, uint32_t node, uint64_t luid, uint64_t region)
{
	assert_true(waits(harness, node, luid, region));
	assert_int_equal(harness_ask(harness, node, ULOG_PRESUSPEND, luid)->error, 0);
	assert_false(waits(harness, node, luid, region));
	write_unmarked(harness, node, luid, region);
	assert_int_equal(harness_ask(harness, node, ULOG_POSTSUSPEND, luid)->error, 0);
}

/* The others copy just these, and once. */
static void assert_copied(struct harness *harness, uint32_t node, uint64_t luid, uint64_t count)
{
	assert_int_equal(harness_log(harness, node).in_sync, 128 - count);
	assert_int_equal(harness_recover(harness, node, luid), count);
	harness_advance(harness, 20000);
	assert_int_equal(harness_log(harness, node).in_sync, 128);
}

/* Node 1 changes its legs before the others do: they have the first one still. */
static struct harness *begin_alone(const char *old, const char *new)
{
	struct harness *harness = harness_new_active(2, LUID, old);

	harness_construct(harness, 1, LUID2, new);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_string_equal(harness_log(harness, 1).state, "refused");
	return harness;
}

static void under_other_devices(void **state)
{
	static const char *const tables[][2] = {{CORE OLD, CORE NEW}, {DISK OLD, DISK NEW}};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		struct harness *harness = begin_alone(tables[i][0], tables[i][1]);

		write_in_suspend(harness, 1, LUID2, 7);
		assert_copied(harness, 2, LUID, 1);
		harness_end(harness);
	}
}

/* Its kernel took the new table while no daemon ran, and asks for no region whether it may write. */
static struct harness *begin_unheard(void)
{
	struct harness *harness = harness_new_active(2, LUID, CORE OLD);

	harness_kill(harness, 1);
	harness_run(harness);
	harness_start(harness, 1);
	harness_run(harness);
	harness_send_ctr(harness, 1, LUID2, CORE NEW, true);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, 0);
	assert_string_equal(harness_log(harness, 1).state, "refused");
	return harness;
}

static void under_a_table_that_was_taken_unheard(void **state)
{
	struct harness *harness = begin_unheard();

	(void)state;
	write_unmarked(harness, 1, LUID2, 7);
	harness_advance(harness, 3000);
	harness_cycle(harness, 1, LUID2);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* Resumed, a kernel has forgotten what it was told before: from then on its writes wait. */
static void only_until_the_table_was_suspended_once(void **state)
{
	struct harness *harness = begin_unheard();

	(void)state;
	assert_false(waits(harness, 1, LUID2, 7));
	harness_advance(harness, 3000);
	harness_cycle(harness, 1, LUID2);
	assert_string_equal(harness_log(harness, 1).state, "refused");
	assert_true(waits(harness, 1, LUID2, 7));
	harness_end(harness);
}

/*
 * The end of its suspend is lost. That it is over shows when the kernel asks for work: a RESUME may be that of a thread which
 * reconnects, and the suspend waits for the writes still.
 */
static void nor_after_a_suspend_whose_end_was_lost(void **state)
{
	struct harness *harness = begin_alone(CORE OLD, CORE NEW);

	(void)state;
	assert_int_equal(harness_ask(harness, 1, ULOG_PRESUSPEND, LUID2)->error, 0);
	assert_false(waits(harness, 1, LUID2, 7));
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_false(waits(harness, 1, LUID2, 7));
	assert_int_equal(harness_get_work(harness, 1, LUID2), UINT64_MAX);
	assert_true(waits(harness, 1, LUID2, 7));
	harness_end(harness);
}

static void change_first_two(struct harness *harness)
{
	const char *table = harness_log(harness, 1).type == LOG_TYPE_DISK ? DISK NEW : CORE NEW;

	for (uint32_t node = 1; node <= 2; node++) {
		harness_construct(harness, node, LUID2, table);
		harness_suspend(harness, node, LUID);
	}
	for (uint32_t node = 1; node <= 2; node++)
		harness_resume(harness, node, LUID2);
	harness_recover(harness, 1, LUID2);
	assert_int_equal(harness_log(harness, 1).in_sync, 128);
}

/* Node 3 is cut off meanwhile, and back since `ms`. */
static void change_without_third(struct harness *harness, uint64_t ms)
{
	harness_cut_off(harness, 3);
	change_first_two(harness);
	harness_heal(harness);
	harness_advance(harness, ms);
}

/* The others have changed their legs while it was cut off. */
static void when_a_node_rejoins_with_former_devices(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK OLD);

	(void)state;
	harness_mark_flush(harness, 3, LUID, 6);
	change_without_third(harness, 1000);
	assert_string_equal(harness_log(harness, 3).state, "refused");
	write_unmarked(harness, 3, LUID, 7);
	harness_suspend(harness, 3, LUID);
	assert_copied(harness, 1, LUID2, 2);
	harness_end(harness);
}

/* Told before that all is in sync, it never asks whether it may write. With nothing marked, nobody waits for its end. */
static void it_is_suspended_for_that(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE OLD);

	(void)state;
	change_without_third(harness, 5000);
	assert_string_equal(harness_log(harness, 3).state, "refused");
	/* The system runs from it, so it cannot be left suspended. */
	harness_end_change(harness, 3, -EPERM);
	assert_int_equal(harness_node(harness, 3)->cycles, 0);
	write_unmarked(harness, 3, LUID, 7);
	/* they know it at once: they read these legs */
	assert_int_equal(harness_log(harness, 1).in_sync, 127);
	harness_advance(harness, 3000);
	assert_int_equal(harness_node(harness, 3)->cycles, 1);
	harness_suspend(harness, 3, LUID);
	assert_int_equal(harness_ask(harness, 3, ULOG_RESUME, LUID)->error, -EINVAL);
	assert_copied(harness, 1, LUID2, 1);
	assert_int_equal(harness_node(harness, 3)->cycles, 1);
	harness_end(harness);
}

/* What waits is written in a suspend, which may take long: the next one would have more of that written. */
static void but_not_again_while_it_is_being_suspended(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE OLD);

	(void)state;
	change_without_third(harness, 5000);
	assert_int_equal(harness_ask(harness, 3, ULOG_PRESUSPEND, LUID)->error, 0);
	write_unmarked(harness, 3, LUID, 7);
	harness_advance(harness, 5000);
	assert_int_equal(harness_node(harness, 3)->cycles, 0);
	assert_int_equal(harness_ask(harness, 3, ULOG_POSTSUSPEND, LUID)->error, 0);
	assert_copied(harness, 1, LUID2, 1);
	harness_end(harness);
}

/* Nobody hears of its suspend any more. */
static void also_when_its_node_dies(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK OLD);

	(void)state;
	harness_mark_flush(harness, 3, LUID, 6);
	change_without_third(harness, 1000);
	write_unmarked(harness, 3, LUID, 7);
	assert_int_equal(harness_log(harness, 1).in_sync, 126);
	assert_int_equal(harness_recover(harness, 1, LUID2), 0);
	harness_node_down(harness, 3);
	harness_advance(harness, 3000);
	assert_copied(harness, 1, LUID2, 2);
	harness_end(harness);
}

/* It goes on writing what it had marked. The others have copied that by then, and are suspended: so its REJOIN counts for nothing. */
static void when_nobody_hears_what_a_node_had_marked(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK OLD);

	(void)state;
	harness_mark_flush(harness, 3, LUID, 6);
	harness_cut_off(harness, 3);
	harness_advance(harness, 3000);
	change_first_two(harness);
	for (uint32_t node = 1; node <= 2; node++)
		harness_suspend(harness, node, LUID2);
	harness_heal(harness);
	harness_advance(harness, 1000);
	assert_string_equal(harness_log(harness, 3).state, "refused");
	harness_suspend(harness, 3, LUID);
	for (uint32_t node = 1; node <= 2; node++)
		harness_resume(harness, node, LUID2);
	harness_advance(harness, 1000);
	assert_copied(harness, 1, LUID2, 1);
	harness_end(harness);
}

/* Both tables were loaded before either was used. A region may have another size here than there. */
static void under_a_table_of_another_shape(void **state)
{
	static const struct {
		const char *table;
		uint64_t count;
	} others[] = {
		{"131072 clustered-disk " HARNESS_DEVICE " 1024 nosync", 1},
		{"131072 clustered-core 2048 nosync", 2},
		{"131072 clustered-core 512 nosync", 1},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
		struct harness *harness = harness_new(2, NULL);

		harness_construct(harness, 1, LUID, others[i].table);
		harness_activate(harness, 2, LUID, CORE);
		assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID)->error, -EINVAL);
		assert_string_equal(harness_log(harness, 1).state, "refused");
		write_in_suspend(harness, 1, LUID, 7);
		assert_copied(harness, 2, LUID, others[i].count);
		harness_end(harness);
	}
}

/* Until that could be told, the others have left the log, and it has the regions of this table. */
static void also_when_the_log_gets_its_shape(void **state)
{
	static const char table[] = "131072 clustered-core 2048 nosync";
	struct harness *harness = harness_new(2, NULL);

	(void)state;
	harness_construct(harness, 1, LUID, table);
	harness_activate(harness, 2, LUID, CORE);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID)->error, -EINVAL);
	harness_suspend(harness, 2, LUID);
	write_in_suspend(harness, 1, LUID, 7);
	harness_resume(harness, 1, LUID);
	harness_activate(harness, 2, LUID2, table);
	assert_int_equal(harness_log(harness, 2).in_sync, 63);
	assert_int_equal(harness_get_work(harness, 2, LUID2), 7);
	harness_set_sync(harness, 2, LUID2, 7, true);
	harness_end(harness);
}

/* The others' regions are so small that there is no number for where it writes. */
static void but_not_beyond_what_the_others_can_have(void **state)
{
	struct harness *harness = harness_new(2, NULL);

	(void)state;
	harness_construct(harness, 1, LUID, "17179869184 clustered-core 1048576 nosync");
	harness_activate(harness, 2, LUID, "131072 clustered-core 2 nosync");
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID)->error, -EINVAL);
	write_unmarked(harness, 1, LUID, 16383);
	harness_suspend(harness, 1, LUID);
	assert_int_equal(harness_log(harness, 2).in_sync, 65536);
	harness_end(harness);
}

/* Taken for a second mirror's, as the end of the first table was lost, and removed before it was tried again. */
static void under_a_table_that_was_taken_for_another_mirrors(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	harness_construct(harness, 1, LUID2, CORE);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	harness_ask(harness, 1, ULOG_DTR, LUID);
	write_in_suspend(harness, 1, LUID2, 7);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID2)->error, 0);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* A mark that fails keeps the kernel from sending the rest: only their ends tell of those, some after the suspend. */
static void also_regions_that_the_kernel_did_not_get_to_mark(void **state)
{
	struct harness *harness = begin_alone(CORE OLD, CORE NEW);

	(void)state;
	assert_int_equal(harness_ask(harness, 1, ULOG_PRESUSPEND, LUID2)->error, 0);
	write_unmarked(harness, 1, LUID2, 7);
	harness_clear(harness, 1, LUID2, 8);
	assert_int_equal(harness_ask(harness, 1, ULOG_POSTSUSPEND, LUID2)->error, 0);
	harness_clear(harness, 1, LUID2, 9);
	harness_advance(harness, 1000);
	assert_copied(harness, 2, LUID, 3);
	harness_end(harness);
}

/* Its state says nothing yet of what the device is to say. */
static void also_when_nobody_uses_the_mirror_at_that_moment(void **state)
{
	struct harness *harness = begin_alone(DISK OLD, DISK NEW);

	(void)state;
	harness_suspend(harness, 2, LUID);
	write_in_suspend(harness, 1, LUID2, 7);
	harness_resume(harness, 2, LUID);
	harness_advance(harness, 1000);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* Another node copies the region meanwhile: what it reads may be older than the write. */
static struct harness *write_beside_copy(void)
{
	struct harness *harness = begin_alone(CORE OLD, CORE NEW);

	harness_set_sync(harness, 2, LUID, 7, false);
	harness_advance(harness, 3000);
	assert_int_equal(harness_get_work(harness, 2, LUID), 7);
	write_in_suspend(harness, 1, LUID2, 7);
	return harness;
}

static void also_when_that_is_being_copied(void **state)
{
	struct harness *harness = write_beside_copy();

	(void)state;
	harness_set_sync(harness, 2, LUID, 7, true);
	harness_advance(harness, 3000);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* That copy may take long. Until it ends, to say so once more tells nobody anything. */
static void but_not_again_and_again_while_that_is_being_copied(void **state)
{
	struct harness *harness = write_beside_copy();

	(void)state;
	harness_run(harness);
	harness_count_from_here(harness);
	harness_advance(harness, 60000);
	assert_int_equal(harness_node(harness, 1)->messages, 0);
	harness_set_sync(harness, 2, LUID, 7, true);
	harness_advance(harness, 3000);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* The same, and its table turns out to be this mirror's before that copy ends. */
static void also_when_the_table_is_attached_meanwhile(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	harness_set_sync(harness, 2, LUID, 7, false);
	harness_advance(harness, 3000);
	assert_int_equal(harness_get_work(harness, 2, LUID), 7);
	harness_construct(harness, 1, LUID2, CORE);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, -EINVAL);
	harness_ask(harness, 1, ULOG_DTR, LUID);
	write_in_suspend(harness, 1, LUID2, 7);
	harness_resume(harness, 1, LUID2);
	harness_set_sync(harness, 2, LUID, 7, true);
	harness_advance(harness, 3000);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

/* Removed without a word of its suspend. */
static void also_when_the_table_is_removed(void **state)
{
	struct harness *harness = begin_alone(CORE OLD, CORE NEW);

	(void)state;
	write_unmarked(harness, 1, LUID2, 7);
	harness_ask(harness, 1, ULOG_DTR, LUID2);
	harness_ask(harness, 1, ULOG_DTR, LUID);
	assert_copied(harness, 2, LUID, 1);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(under_other_devices),
		cmocka_unit_test(under_a_table_that_was_taken_unheard),
		cmocka_unit_test(only_until_the_table_was_suspended_once),
		cmocka_unit_test(nor_after_a_suspend_whose_end_was_lost),
		cmocka_unit_test(when_a_node_rejoins_with_former_devices),
		cmocka_unit_test(it_is_suspended_for_that),
		cmocka_unit_test(but_not_again_while_it_is_being_suspended),
		cmocka_unit_test(also_when_its_node_dies),
		cmocka_unit_test(when_nobody_hears_what_a_node_had_marked),
		cmocka_unit_test(under_a_table_of_another_shape),
		cmocka_unit_test(also_when_the_log_gets_its_shape),
		cmocka_unit_test(but_not_beyond_what_the_others_can_have),
		cmocka_unit_test(under_a_table_that_was_taken_for_another_mirrors),
		cmocka_unit_test(also_regions_that_the_kernel_did_not_get_to_mark),
		cmocka_unit_test(also_when_nobody_uses_the_mirror_at_that_moment),
		cmocka_unit_test(also_when_that_is_being_copied),
		cmocka_unit_test(but_not_again_and_again_while_that_is_being_copied),
		cmocka_unit_test(also_when_the_table_is_attached_meanwhile),
		cmocka_unit_test(also_when_the_table_is_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

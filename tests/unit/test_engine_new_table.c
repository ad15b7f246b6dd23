/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Core logs whose table is replaced, maybe by one on other extents: all is copied, once. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "tests/lib/engine_harness.h"

/* LVM's pvmove: the words are the same for each segment. */
#define CORE    "32768 clustered-core 1024"
#define REGIONS 32
#define LUID    0xffff888012340000ULL
#define LUID2   0xffff888056780000ULL
#define LUID3   0xffff8880abcd0000ULL

static struct harness *in_sync(size_t nodes, const char *constructor)
{
	struct harness *harness = harness_new(nodes, NULL);

	for (uint32_t node = 1; node <= nodes; node++)
		harness_activate(harness, node, LUID, constructor);
	harness_recover(harness, 1, LUID);
	assert_int_equal(harness_log(harness, 1).in_sync, harness_log(harness, 1).regions);
	return harness;
}

static void load_and_suspend(struct harness *harness, uint32_t node, uint64_t new, uint64_t old,
			     const char *constructor)
{
	harness_construct(harness, node, new, constructor);
	harness_suspend(harness, node, old);
}

static void take(struct harness *harness, uint32_t node, uint64_t new, uint64_t old)
{
	harness_resume(harness, node, new);
	assert_int_equal(harness_ask(harness, node, ULOG_DTR, old)->error, 0);
}

static void copy_some(struct harness *harness, uint32_t node, uint64_t luid, unsigned int count)
{
	for (unsigned int i = 0; i < count; i++)
		harness_set_sync(harness, node, luid, harness_get_work(harness, node, luid), true);
	harness_advance(harness, 1000);
}

static void the_first_node_has_all_copied_and_the_others_join(void **state)
{
	struct harness *harness = in_sync(3, CORE);
	static const uint64_t luids[] = {LUID, LUID2, LUID3, LUID};

	(void)state;
	/* whoever is first */
	for (uint32_t segment = 1; segment <= 3; segment++) {
		uint64_t new = luids[segment], old = luids[segment - 1];

		for (uint32_t node = 1; node <= 3; node++)
			load_and_suspend(harness, node, new, old, CORE);
		for (uint32_t i = 0; i < 3; i++) {
			uint32_t node = 1 + (segment + i) % 3;

			take(harness, node, new, old);
			assert_int_equal(harness_log(harness, node).in_sync, i > 0 ? 5 : 0);
			if (i == 0)
				copy_some(harness, node, new, 5);
		}
		for (uint32_t node = 1; node <= 3; node++)
			harness_recover(harness, node, new);
		assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	}
	harness_end(harness);
}

/* Node 1 has the next table, and 5 regions of it in sync; node 2 is about to take it. */
static struct harness *first_of_two_has_copied_some(void)
{
	struct harness *harness = in_sync(2, CORE);

	for (uint32_t node = 1; node <= 2; node++)
		load_and_suspend(harness, node, LUID2, LUID, CORE);
	take(harness, 1, LUID2, LUID);
	copy_some(harness, 1, LUID2, 5);
	return harness;
}

static void who_was_first_may_be_suspended_in_passing(void **state)
{
	struct harness *harness = first_of_two_has_copied_some();

	(void)state;
	harness_suspend(harness, 1, LUID2);
	take(harness, 2, LUID2, LUID);
	assert_int_equal(harness_log(harness, 2).in_sync, 5);
	harness_resume(harness, 1, LUID2);
	assert_int_equal(harness_log(harness, 1).in_sync, 5);
	harness_end(harness);
}

/* Nobody can tell whether it had the next table or one of before. */
static void who_was_first_may_be_dead(void **state)
{
	struct harness *harness = first_of_two_has_copied_some();

	(void)state;
	harness_node_down(harness, 1);
	take(harness, 2, LUID2, LUID);
	assert_int_equal(harness_log(harness, 2).in_sync, 0);
	harness_end(harness);
}

static void the_same_table_keeps_what_is_in_sync(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_suspend(harness, node, LUID);
	for (uint32_t node = 1; node <= 2; node++) {
		harness_resume(harness, node, LUID);
		assert_int_equal(harness_log(harness, node).in_sync, REGIONS);
	}
	harness_end(harness);
}

static void so_does_one_on_devices_that_are_known_to_be_the_same(void **state)
{
	struct harness *harness = in_sync(2, CORE " devices:7");

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		load_and_suspend(harness, node, LUID2, LUID, "49152 clustered-core 1024 devices:7");
	for (uint32_t node = 1; node <= 2; node++)
		take(harness, node, LUID2, LUID);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	assert_int_equal(harness_log(harness, 1).regions, 48);
	harness_end(harness);
}

static void a_larger_table_may_be_another_segment(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		load_and_suspend(harness, node, LUID2, LUID, "49152 clustered-core 1024");
	for (uint32_t node = 1; node <= 2; node++)
		take(harness, node, LUID2, LUID);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_end(harness);
}

static void nosync_says_that_it_is_in_sync(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		load_and_suspend(harness, node, LUID2, LUID, CORE " nosync");
	for (uint32_t node = 1; node <= 2; node++)
		take(harness, node, LUID2, LUID);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	harness_end(harness);
}

static void a_node_that_comes_to_it_takes_the_clusters_state(void **state)
{
	struct harness *harness = in_sync(3, CORE);

	(void)state;
	harness_suspend(harness, 3, LUID);
	harness_ask(harness, 3, ULOG_DTR, LUID);
	harness_activate(harness, 3, LUID2, CORE);
	assert_int_equal(harness_log(harness, 3).in_sync, REGIONS);
	/* also while the others are suspended in passing */
	harness_suspend(harness, 3, LUID2);
	harness_ask(harness, 3, ULOG_DTR, LUID2);
	for (uint32_t node = 1; node <= 2; node++)
		harness_suspend(harness, node, LUID);
	harness_activate(harness, 3, LUID, CORE);
	assert_int_equal(harness_log(harness, 3).in_sync, REGIONS);
	harness_end(harness);
}

/* Nobody can tell whether the others' tables are on the same extents: in the end all are on the last one, and all was copied since. */
/* Its kernel may have gone on to the next segment, which no daemon has heard. */
static void nobody_joins_a_node_without_a_daemon(void **state)
{
	struct harness *harness = harness_new(2, NULL);

	(void)state;
	harness_activate(harness, 1, LUID, CORE);
	harness_recover(harness, 1, LUID);
	harness_kill(harness, 1);
	harness_run(harness);
	harness_activate(harness, 2, LUID2, CORE);
	assert_int_equal(harness_log(harness, 2).in_sync, 0);
	harness_free(harness);
}

/* It has died with the former segment, perhaps, and the others have not resumed the next one yet. */
static void nobody_joins_a_node_that_is_lost(void **state)
{
	struct harness *harness = in_sync(3, CORE);

	(void)state;
	harness_mark_flush(harness, 1, LUID, 3);
	load_and_suspend(harness, 2, LUID2, LUID, CORE);
	harness_suspend(harness, 3, LUID);
	assert_int_equal(harness_ask(harness, 3, ULOG_DTR, LUID)->error, 0);
	harness->hold_bus = true;
	harness_node_down(harness, 1);
	harness_construct(harness, 3, LUID2, CORE);
	harness->hold_bus = false;
	harness_resume(harness, 3, LUID2);
	assert_int_equal(harness_log(harness, 3).in_sync, 0);
	harness_free(harness);
}

static void restart(struct harness *harness, uint32_t node)
{
	harness_kill(harness, node);
	harness_run(harness);
	harness_start(harness, node);
	harness_run(harness);
}

/* The daemon meets it only after the former table is destroyed. */
static void a_segment_that_an_earlier_daemon_saw_loaded_is_copied(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	load_and_suspend(harness, 1, LUID2, LUID, CORE);
	restart(harness, 1);
	take(harness, 1, LUID2, LUID);
	assert_int_equal(harness_ask(harness, 1, ULOG_GET_RESYNC_WORK, LUID2)->error, -ESRCH);
	harness_reconnect(harness, 1, LUID2, CORE);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_end(harness);
}

/* Its worker has to reconnect first, and the next table writes the same region by then. */
static void a_late_clear_of_the_former_table_ends_no_mark(void **state)
{
	struct harness *harness = in_sync(2, CORE " devices:1");

	(void)state;
	restart(harness, 1);
	harness_reconnect(harness, 1, LUID2, CORE " devices:1");
	harness_mark_flush(harness, 1, LUID2, 5);
	harness_reconnect(harness, 1, LUID, CORE " devices:1");
	harness_clear(harness, 1, LUID, 5);
	harness_advance(harness, 120000);
	assert_false(harness_value(harness_ask_region(harness, 2, ULOG_IS_CLEAN, LUID, 5), 0));
	harness_end(harness);
}

static void who_was_not_suspended_when_others_went_on_starts_anew(void **state)
{
	struct harness *harness = in_sync(3, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 3; node++) {
		load_and_suspend(harness, node, LUID2, LUID, CORE);
		take(harness, node, LUID2, LUID);
		assert_int_equal(harness_log(harness, node).in_sync, 0);
		harness_recover(harness, node, LUID2);
		assert_int_equal(harness_log(harness, node).in_sync, REGIONS);
	}
	harness_end(harness);
}

/* One that takes a table and goes on to the next one was not ahead of those that have loaded that. */
static void nobody_joins_a_node_that_has_gone_on(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	load_and_suspend(harness, 1, LUID3, LUID, CORE);
	load_and_suspend(harness, 2, LUID2, LUID, CORE);
	take(harness, 2, LUID2, LUID);
	harness_recover(harness, 2, LUID2);
	load_and_suspend(harness, 2, LUID3, LUID2, CORE);
	take(harness, 1, LUID3, LUID);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_end(harness);
}

enum end { END_IS_HEARD, END_IS_LOST };

/* The kernel's RESUME is answered 0 by a daemon that does not know the table; the next request makes it reconnect. */
static void take_under_another_daemon(size_t nodes, enum end end, bool destroyed)
{
	struct harness *harness = in_sync(nodes, CORE);

	for (uint32_t node = 1; node <= nodes; node++)
		harness_construct(harness, node, LUID2, CORE);
	if (end == END_IS_HEARD)
		harness_suspend(harness, 1, LUID);
	for (uint32_t node = 2; node <= nodes; node++)
		harness_suspend(harness, node, LUID);
	restart(harness, 1);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, 0);
	if (destroyed)
		assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	if (nodes > 1) {
		take(harness, 2, LUID2, LUID);
		assert_int_equal(harness_log(harness, 2).in_sync, 0);
	}
	harness_reconnect(harness, 1, LUID2, CORE);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	assert_int_equal(harness_sync_count(harness, 1, LUID2), 0);
	/* With unknown writes it has to suspend before it copies. */
	if (harness_node(harness, 1)->cycles)
		harness_cycle(harness, 1, LUID2);
	harness_recover(harness, 1, LUID2);
	/* it is the live one from here on */
	restart(harness, 1);
	harness_reconnect(harness, 1, LUID2, CORE);
	assert_int_equal(harness_log(harness, 1).in_sync, nodes > 1 ? REGIONS : 0);
	harness_end(harness);
}

static void a_daemon_that_is_restarted_in_between_knows_which_table_was_live(void **state)
{
	(void)state;
	for (size_t nodes = 1; nodes <= 3; nodes++) {
		for (int destroyed = 0; destroyed < 2; destroyed++) {
			take_under_another_daemon(nodes, END_IS_HEARD, destroyed);
			take_under_another_daemon(nodes, END_IS_LOST, destroyed);
		}
	}
}

/* The old table is destroyed behind the RESUME, and the new one speaks only then: it is another all the same. */
static void also_when_the_old_table_is_destroyed_first(void **state)
{
	struct harness *harness = in_sync(3, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 3; node++)
		harness_construct(harness, node, LUID2, CORE);
	for (uint32_t node = 1; node <= 3; node++)
		harness_suspend(harness, node, LUID);
	restart(harness, 1);
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, 0);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	restart(harness, 1);
	harness_reconnect(harness, 1, LUID2, CORE);
	assert_int_equal(harness_sync_count(harness, 1, LUID2), 0);
	harness_end(harness);
}

static void a_kernel_that_reconnects_with_its_live_table_keeps_what_is_in_sync(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	restart(harness, 1);
	harness_reconnect(harness, 1, LUID, CORE);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	harness_end(harness);
}

/*
 * Node 1 has the next table loaded, which its new daemon does not know, and suspends the one that was live. Node 2 takes
 * the next one after it had no part in the mirror.
 */
static struct harness *suspended_by_another_daemon(void)
{
	struct harness *harness = in_sync(2, CORE);

	harness_suspend(harness, 2, LUID);
	harness_ask(harness, 2, ULOG_DTR, LUID);
	harness_construct(harness, 1, LUID2, CORE);
	restart(harness, 1);
	harness_reconnect(harness, 1, LUID, CORE);
	harness_suspend(harness, 1, LUID);
	return harness;
}

static void nobody_joins_a_node_that_may_have_another_table_loaded(void **state)
{
	struct harness *harness = suspended_by_another_daemon();

	(void)state;
	harness_activate(harness, 2, LUID3, CORE);
	assert_int_equal(harness_log(harness, 2).in_sync, 0);
	harness_end(harness);
}

/* A thread of the old table still waits for its answer, and constructs its log once more. */
static void nor_one_whose_old_table_comes_again(void **state)
{
	struct harness *harness = suspended_by_another_daemon();

	(void)state;
	assert_int_equal(harness_ask(harness, 1, ULOG_RESUME, LUID2)->error, 0);
	assert_int_equal(harness_ask(harness, 1, ULOG_GET_RESYNC_WORK, LUID2)->error, -ESRCH);
	harness_reconnect(harness, 1, LUID, CORE);
	assert_int_equal(harness_log(harness, 1).attached_count, 0);
	harness_activate(harness, 2, LUID3, CORE);
	assert_int_equal(harness_log(harness, 2).in_sync, 0);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID)->error, 0);
	harness_reconnect(harness, 1, LUID2, CORE);
	assert_int_equal(harness_log(harness, 1).attached_count, 2);
	harness_end(harness);
}

/*
 * A thread of node 2's old table still waits for its answer, and has that one attached once more, by what was in sync on
 * the former extents. Node 1 has not heard of that when it takes the next table.
 */
static void nor_one_whose_old_table_comes_again_at_that_moment(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		load_and_suspend(harness, node, LUID2, LUID, CORE);
	harness_send_ctr(harness, 2, LUID, CORE, true);
	harness_send(harness, 2, ULOG_RESUME, LUID);
	harness_send(harness, 1, ULOG_RESUME, LUID2);
	harness_run(harness);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	assert_int_equal(harness_sync_count(harness, 1, LUID2), 0);
	harness_end(harness);
}

/* Node 1 believes node 2 to be ahead when it takes the last table, but that one had the table before and has just left it. */
static void nor_one_that_comes_again_when_who_seemed_ahead_has_left(void **state)
{
	struct harness *harness = in_sync(3, CORE);
	uint32_t seq;

	(void)state;
	load_and_suspend(harness, 1, LUID3, LUID, CORE);
	load_and_suspend(harness, 3, LUID3, LUID, CORE);
	load_and_suspend(harness, 2, LUID2, LUID, CORE);
	take(harness, 2, LUID2, LUID);
	harness_recover(harness, 2, LUID2);
	harness_construct(harness, 2, LUID3, CORE);
	harness_advance(harness, 10000);
	seq = harness_send(harness, 2, ULOG_POSTSUSPEND, LUID2);
	/* its marks have ended, and its DETACH is under way */
	assert_true(harness_step_bus(harness));
	assert_int_equal(harness_log(harness, 2).attached_count, 1);
	harness_send_ctr(harness, 3, LUID, CORE, true);
	harness_send(harness, 3, ULOG_RESUME, LUID);
	harness_send(harness, 1, ULOG_RESUME, LUID3);
	harness_run(harness);
	assert_true(harness_is_answered(harness, 2, seq));
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_end(harness);
}

/* The table that a suspend of before told is resumed again: nothing is copied for that. */
static void one_that_is_suspended_in_passing_keeps_what_is_in_sync_under_any_daemon(void **state)
{
	struct harness *harness = in_sync(2, CORE);

	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		restart(harness, node);
		harness_reconnect(harness, node, LUID, CORE);
	}
	for (unsigned int times = 0; times < 2; times++) {
		for (uint32_t node = 1; node <= 2; node++)
			harness_suspend(harness, node, LUID);
		for (uint32_t node = 1; node <= 2; node++)
			harness_resume(harness, node, LUID);
		assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	}
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_node_has_all_copied_and_the_others_join),
		cmocka_unit_test(who_was_first_may_be_suspended_in_passing),
		cmocka_unit_test(who_was_first_may_be_dead),
		cmocka_unit_test(the_same_table_keeps_what_is_in_sync),
		cmocka_unit_test(so_does_one_on_devices_that_are_known_to_be_the_same),
		cmocka_unit_test(a_larger_table_may_be_another_segment),
		cmocka_unit_test(nosync_says_that_it_is_in_sync),
		cmocka_unit_test(a_node_that_comes_to_it_takes_the_clusters_state),
		cmocka_unit_test(nobody_joins_a_node_without_a_daemon),
		cmocka_unit_test(nobody_joins_a_node_that_is_lost),
		cmocka_unit_test(a_segment_that_an_earlier_daemon_saw_loaded_is_copied),
		cmocka_unit_test(a_late_clear_of_the_former_table_ends_no_mark),
		cmocka_unit_test(who_was_not_suspended_when_others_went_on_starts_anew),
		cmocka_unit_test(nobody_joins_a_node_that_has_gone_on),
		cmocka_unit_test(a_daemon_that_is_restarted_in_between_knows_which_table_was_live),
		cmocka_unit_test(also_when_the_old_table_is_destroyed_first),
		cmocka_unit_test(
			a_kernel_that_reconnects_with_its_live_table_keeps_what_is_in_sync),
		cmocka_unit_test(nobody_joins_a_node_that_may_have_another_table_loaded),
		cmocka_unit_test(nor_one_whose_old_table_comes_again),
		cmocka_unit_test(nor_one_whose_old_table_comes_again_at_that_moment),
		cmocka_unit_test(nor_one_that_comes_again_when_who_seemed_ahead_has_left),
		cmocka_unit_test(
			one_that_is_suspended_in_passing_keeps_what_is_in_sync_under_any_daemon),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

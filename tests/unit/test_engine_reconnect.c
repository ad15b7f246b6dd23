/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the CTR and the RESUME of a kernel's reconnect somebody has to listen; and what follows if nobody did. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "tests/lib/engine_harness.h"

#define DISK    "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define REGIONS 128
#define LUID    0xffff888012340000ULL
#define LUID2   0xffff888056780000ULL
#define NODE    2

static bool is_guarded(struct harness *harness)
{
	return strcmp(harness_node(harness, NODE)->reconnecting, HARNESS_UUID) == 0;
}

static bool is_interrupted(struct harness *harness)
{
	return harness_node(harness, NODE)->interrupted[0] != '\0';
}

static int construct_again(struct harness *harness)
{
	uint32_t seq = harness_send_ctr(harness, NODE, LUID, DISK, true);

	harness_run(harness);
	return harness_answer(harness, NODE, seq)->error;
}

static void restart(struct harness *harness)
{
	harness_kill(harness, NODE);
	harness_run(harness);
	harness_start(harness, NODE);
	harness_run(harness);
}

/* All is in sync, and the daemon of NODE is new. */
static struct harness *restarted(void)
{
	struct harness *harness = harness_new_active(3, LUID, DISK);

	assert_int_equal(harness_recover(harness, 1, LUID), REGIONS);
	restart(harness);
	return harness;
}

/* The daemon and its guard died behind the answer to CTR. */
static struct harness *interrupted(void)
{
	struct harness *harness = restarted();

	assert_int_equal(construct_again(harness), 0);
	strcpy(harness_node(harness, NODE)->interrupted, harness_node(harness, NODE)->reconnecting);
	restart(harness);
	return harness;
}

static void reconnect(struct harness *harness)
{
	assert_int_equal(construct_again(harness), 0);
	harness_resume(harness, NODE, LUID);
	harness_end_wakeup(harness, NODE, 0);
}

/* What the kernel does as soon as its RESUME is answered. */
static void repeat_request(struct harness *harness)
{
	(void)harness_send(harness, NODE, ULOG_GET_SYNC_COUNT, LUID);
}

static void a_new_table_needs_no_guard(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK);

	(void)state;
	assert_false(is_guarded(harness));
	harness_end(harness);
}

static void the_guard_lasts_from_ctr_to_resume(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	assert_true(is_guarded(harness));
	harness_advance(harness, 5000);
	assert_true(is_guarded(harness));
	harness_resume(harness, NODE, LUID);
	repeat_request(harness);
	harness_advance(harness, 1500);
	assert_false(is_guarded(harness));
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS);
	assert_int_equal(harness_node(harness, NODE)->renewals, 0);
	harness_end(harness);
}

static void the_guard_lasts_while_resume_waits_for_quorum(void **state)
{
	struct harness *harness = restarted();
	uint32_t resume;

	(void)state;
	harness_quorum(harness, NODE, QUORUM_NO);
	assert_int_equal(construct_again(harness), 0);
	resume = harness_send(harness, NODE, ULOG_RESUME, LUID);
	harness_advance(harness, 60000);
	assert_false(harness_is_answered(harness, NODE, resume));
	assert_true(is_guarded(harness));
	harness_quorum(harness, NODE, QUORUM_YES);
	harness_advance(harness, 1500);
	assert_int_equal(harness_answer(harness, NODE, resume)->error, 0);
	repeat_request(harness);
	harness_advance(harness, 1500);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

/* The kernel has repeated the RESUME meanwhile, and that was lost: it ignores the answer, and will send a third one. */
static void the_guard_lasts_until_the_kernel_has_taken_the_answer(void **state)
{
	struct harness *harness = restarted();
	uint32_t resume;

	(void)state;
	harness_quorum(harness, NODE, QUORUM_NO);
	assert_int_equal(construct_again(harness), 0);
	resume = harness_send(harness, NODE, ULOG_RESUME, LUID);
	repeat_request(harness); /* of another thread */
	harness_advance(harness, 16000);
	harness_quorum(harness, NODE, QUORUM_YES);
	harness_advance(harness, 60000);
	assert_int_equal(harness_answer(harness, NODE, resume)->error, 0);
	assert_true(is_guarded(harness));
	harness_resume(harness, NODE, LUID);
	repeat_request(harness);
	harness_advance(harness, 1500);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

static void the_guard_lasts_however_often_resume_is_lost(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	harness_advance(harness, 60000);
	assert_true(is_guarded(harness));
	harness_resume(harness, NODE, LUID);
	repeat_request(harness);
	harness_advance(harness, 1500);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

static void the_guard_ends_if_the_table_is_destroyed(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	(void)harness_send(harness, NODE, ULOG_DTR, LUID);
	harness_advance(harness, 22000);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

static void the_guard_ends_if_a_repeated_ctr_has_no_resume(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	reconnect(harness);
	repeat_request(harness);
	harness_advance(harness, 21000);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

/* Two threads of the kernel reconnect. The RESUME of one is lost, and repeated after 15 s. */
static void the_guard_lasts_until_each_ctr_has_had_its_resume(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	reconnect(harness);
	harness_advance(harness, 15000);
	assert_true(is_guarded(harness));
	harness_resume(harness, NODE, LUID);
	repeat_request(harness);
	harness_advance(harness, 1500);
	assert_false(is_guarded(harness));
	harness_end(harness);
}

static void a_resume_that_has_waited_counts_once(void **state)
{
	struct harness *harness = restarted();
	uint32_t resume;

	(void)state;
	harness_quorum(harness, NODE, QUORUM_NO);
	assert_int_equal(construct_again(harness), 0);
	assert_int_equal(construct_again(harness), 0);
	resume = harness_send(harness, NODE, ULOG_RESUME, LUID);
	harness_quorum(harness, NODE, QUORUM_YES);
	harness_advance(harness, 15000);
	assert_int_equal(harness_answer(harness, NODE, resume)->error, 0);
	assert_true(is_guarded(harness));
	harness_end(harness);
}

static void a_daemon_that_stops_leaves_the_guard_in_place(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	assert_int_equal(construct_again(harness), 0);
	harness_quiesce(harness, NODE);
	harness_advance(harness, 21000);
	assert_true(is_guarded(harness));
	harness_end(harness);
}

static void a_reconnect_that_cannot_be_guarded_has_to_try_again(void **state)
{
	struct harness *harness = restarted();

	(void)state;
	harness_node(harness, NODE)->cannot_guard = true;
	assert_int_equal(construct_again(harness), -EIO);
	harness_node(harness, NODE)->cannot_guard = false;
	reconnect(harness);
	assert_true(is_guarded(harness));
	harness_mark_flush(harness, NODE, LUID, 9);
	harness_end(harness);
}

static void nothing_is_in_sync_when_an_interrupted_kernel_goes_on(void **state)
{
	struct harness *harness = interrupted();

	(void)state;
	reconnect(harness);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_advance(harness, 1000);
	assert_int_equal(harness_node(harness, NODE)->renewals, 1);
	harness_end(harness);
}

static uint64_t resync_on_other_node(struct harness *harness)
{
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	return harness_recover(harness, 1, LUID);
}

/* The next table may attach much later, or never. */
static void the_resync_runs_only_while_its_table_is_suspended(void **state)
{
	struct harness *harness = interrupted();

	(void)state;
	reconnect(harness);
	assert_int_equal(resync_on_other_node(harness), 0);
	harness_suspend(harness, NODE, LUID);
	assert_int_equal(resync_on_other_node(harness), REGIONS);
	harness_resume(harness, NODE, LUID);
	assert_int_equal(resync_on_other_node(harness), 0);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_end(harness);
}

static void a_reload_that_found_the_device_busy_is_repeated(void **state)
{
	struct harness *harness = interrupted();
	struct harness_node *node = harness_node(harness, NODE);

	(void)state;
	reconnect(harness);
	harness_advance(harness, 1000);
	harness_end_change(harness, node->id, -EBUSY);
	harness_advance(harness, 6000);
	assert_int_equal(node->renewals, 2);
	harness_end(harness);
}

static void the_resync_is_repeated_when_its_table_is_replaced(void **state)
{
	struct harness *harness = interrupted();

	(void)state;
	reconnect(harness);
	harness_construct(harness, NODE, LUID2, DISK);
	harness_suspend(harness, NODE, LUID);
	assert_int_equal(resync_on_other_node(harness), REGIONS);
	harness_advance(harness, 5000);
	assert_true(is_interrupted(harness));
	harness_resume(harness, NODE, LUID2);
	assert_int_equal(harness_ask(harness, NODE, ULOG_DTR, LUID)->error, 0);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	harness_advance(harness, 1000);
	assert_false(is_interrupted(harness));
	harness_end(harness);
}

/* The kernel's region hash outlives a suspend. */
static void a_suspend_does_not_end_the_doubt(void **state)
{
	struct harness *harness = interrupted();

	(void)state;
	harness_suspend(harness, NODE, LUID);
	harness_advance(harness, 5000);
	assert_true(is_interrupted(harness));
	harness_end(harness);
}

static void the_others_resync_a_mirror_that_was_removed_without_a_daemon(void **state)
{
	struct harness *harness = interrupted();

	(void)state;
	harness_end_change(harness, NODE, DEVICE_GONE);
	harness_advance(harness, 2000);
	assert_int_equal(harness_log(harness, 1).in_sync, 0);
	assert_false(is_interrupted(harness));
	harness_end(harness);
}

/* The table that reconnected was resumed while no daemon knew it, and the former one is destroyed. */
static void a_mirror_whose_table_is_unknown_is_not_taken_for_removed(void **state)
{
	struct harness *harness = harness_new_active(3, LUID2, DISK);
	struct harness_node *node = harness_node(harness, NODE);

	(void)state;
	harness_suspend(harness, NODE, LUID2);
	restart(harness);
	assert_int_equal(harness_ask(harness, NODE, ULOG_RESUME, LUID)->error, 0);
	assert_int_equal(harness_ask(harness, NODE, ULOG_DTR, LUID2)->error, 0);
	assert_int_equal(construct_again(harness), 0);
	strcpy(node->interrupted, node->reconnecting);
	restart(harness);
	node->cycles = 0;
	harness_advance(harness, 3000);
	assert_true(is_interrupted(harness));
	assert_int_equal(node->cycles, 1);
	harness_end_change(harness, node->id, DEVICE_GONE);
	harness_advance(harness, 2000);
	assert_false(is_interrupted(harness));
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_table_needs_no_guard),
		cmocka_unit_test(the_guard_lasts_from_ctr_to_resume),
		cmocka_unit_test(the_guard_lasts_while_resume_waits_for_quorum),
		cmocka_unit_test(the_guard_lasts_until_the_kernel_has_taken_the_answer),
		cmocka_unit_test(the_guard_lasts_however_often_resume_is_lost),
		cmocka_unit_test(the_guard_ends_if_the_table_is_destroyed),
		cmocka_unit_test(the_guard_ends_if_a_repeated_ctr_has_no_resume),
		cmocka_unit_test(the_guard_lasts_until_each_ctr_has_had_its_resume),
		cmocka_unit_test(a_resume_that_has_waited_counts_once),
		cmocka_unit_test(a_daemon_that_stops_leaves_the_guard_in_place),
		cmocka_unit_test(a_reconnect_that_cannot_be_guarded_has_to_try_again),
		cmocka_unit_test(nothing_is_in_sync_when_an_interrupted_kernel_goes_on),
		cmocka_unit_test(the_resync_runs_only_while_its_table_is_suspended),
		cmocka_unit_test(a_reload_that_found_the_device_busy_is_repeated),
		cmocka_unit_test(the_resync_is_repeated_when_its_table_is_replaced),
		cmocka_unit_test(a_suspend_does_not_end_the_doubt),
		cmocka_unit_test(the_others_resync_a_mirror_that_was_removed_without_a_daemon),
		cmocka_unit_test(a_mirror_whose_table_is_unknown_is_not_taken_for_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node whose table has devices that the others have replaced: nobody is to read them. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/stack/reconciler.h"
#include "cluster/state/wire/wire.h"
#include "common/memory.h"
#include "tests/lib/engine_harness.h"

#define TABLE  "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define FIRST  TABLE " nosync devices:1"
#define SECOND TABLE " devices:2"
#define THIRD  TABLE " devices:3"
#define LUID   0xffff888012340000ULL
#define LUID2  0xffff888056780000ULL
#define LUID3  0xffff88809abc0000ULL

/* What the daemons of node 2 have asked for and kept. */
static struct {
	unsigned int suspends, resumes;
	uint32_t suspended_id, used_id;
	uint64_t changeovers;
} seen;

static bool is_seen(const void *context)
{
	return ((const struct harness_node *)context)->id == 2;
}

static void port_hold(void *context, const char *uuid, struct device_change change)
{
	harness_change_device(context, uuid, change);
	if (!device_change_is_lasting(change.kind))
		return;
	assert_int_equal(change.devices_id, seen.suspended_id);
	assert_true(is_seen(context));
	assert_string_equal(uuid, HARNESS_UUID);
	if (change.kind == DEVICE_SUSPEND)
		seen.suspends++;
	else
		seen.resumes++;
}

static void port_remember(void *context, const char *uuid, uint32_t devices_id)
{
	(void)uuid;
	assert_true(is_seen(context));
	seen.suspended_id = devices_id;
}

static void port_keep(void *context, const struct saved *saved)
{
	struct saved_devices used;

	assert_true(saved_devices_decode(saved, &used));
	if (!is_seen(context))
		return;
	seen.used_id = used.devices_id;
	seen.changeovers = used.changeovers;
}

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_SUSPENDED)
		port_remember(context, saved->uuid, saved->count ? saved->numbers[0] : 0);
	if (saved->kind == SAVED_DEVICES)
		port_keep(context, saved);
	harness_save(context, saved);
}

static void add_ports(struct engine_ports *ports)
{
	ports->change_device = port_hold;
	ports->save = port_save;
}

static struct harness *begin(size_t nodes)
{
	memset(&seen, 0, sizeof(seen));
	return harness_new_active_with(nodes, LUID, FIRST, add_ports);
}

static void answer(struct harness *harness, int result)
{
	harness_end_change(harness, 2, result);
	harness_run(harness);
}

static void start_next_daemon(struct harness *harness)
{
	struct engine *engine;

	harness_start(harness, 2);
	engine = harness_node(harness, 2)->engine;
	harness_recall_devices(engine, HARNESS_UUID, seen.used_id, seen.changeovers);
	if (seen.suspended_id)
		harness_recall(engine, (struct saved){SAVED_SUSPENDED, HARNESS_UUID,
						      .numbers = &(uint32_t){seen.suspended_id},
						      .count = 1});
	harness_run(harness);
}

static void restart_daemon(struct harness *harness)
{
	harness_kill(harness, 2);
	harness_run(harness);
	start_next_daemon(harness);
}

/* The first node gets other devices meanwhile. */
static void replace_while_second_is_off(struct harness *harness)
{
	harness_node_down(harness, 2);
	harness_advance(harness, 3000);
	harness_construct(harness, 1, LUID2, SECOND);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID2);
}

static void assert_state(struct harness *harness, const char *state, const char *reason)
{
	assert_string_equal(harness_log(harness, 2).state, state);
	assert_non_null(strstr(harness_log(harness, 2).reason, reason));
}

/* The device is suspended as the daemon wants it, by a helper that answers then. */
static void suspend_as_asked(struct harness *harness, uint64_t luid)
{
	unsigned int before = seen.suspends;

	harness_advance(harness, 3000);
	harness_end_wakeup(harness, 2, -EBUSY);
	assert_int_equal(seen.suspends, before + 1);
	harness_suspend(harness, 2, luid);
	answer(harness, 0);
	assert_state(harness, "refused", "suspended until");
}

/* Of two changes in a row node 2 has heard the first only. */
static struct harness *begin_outdated(void)
{
	struct harness *harness = begin(2);

	harness_construct(harness, 2, LUID2, SECOND);
	harness_suspend(harness, 2, LUID);
	harness_construct(harness, 1, LUID2, THIRD);
	harness_suspend(harness, 1, LUID);
	harness_resume(harness, 1, LUID2);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_state(harness, "refused", "device-set number");
	suspend_as_asked(harness, LUID2);
	assert_int_equal(seen.suspended_id, 2);
	return harness;
}

static void its_device_is_suspended_until_it_has_their_table(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	assert_non_null(strstr(harness_node(harness, 2)->reports, "would read old data"));
	harness_advance(harness, 20000);
	assert_int_equal(harness_node(harness, 2)->cycles, 0);
	harness_construct(harness, 2, LUID3, THIRD);
	harness_resume(harness, 2, LUID3);
	assert_int_equal(harness_ask(harness, 2, ULOG_DTR, LUID2)->error, 0);
	harness_mark_flush(harness, 2, LUID3, 5);
	assert_state(harness, "active", "");
	assert_int_equal(seen.suspended_id, 0);
	assert_int_equal(seen.used_id, 3);
	harness_advance(harness, 20000);
	assert_int_equal(seen.suspends, 1);
	assert_int_equal(seen.resumes, 0);
	harness_end(harness);
}

/* Its first leg is one of theirs, and they will follow soon. */
static void not_that_of_a_node_that_changes_before_the_others(void **state)
{
	struct harness *harness = begin(2);

	(void)state;
	harness_construct(harness, 2, LUID2, SECOND);
	harness_suspend(harness, 2, LUID);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, -EINVAL);
	harness_advance(harness, 20000);
	assert_state(harness, "refused", "device-set number");
	assert_int_equal(seen.suspends, 0);
	harness_end(harness);
}

static void resumed_as_it_is_it_is_suspended_again(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, -EINVAL);
	suspend_as_asked(harness, LUID2);
	harness_end(harness);
}

static void it_goes_on_when_the_others_have_its_devices_again(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	harness_construct(harness, 1, LUID3, SECOND);
	harness_suspend(harness, 1, LUID2);
	harness_resume(harness, 1, LUID3);
	harness_advance(harness, 2000);
	assert_int_equal(seen.resumes, 1);
	harness_resume(harness, 2, LUID2);
	answer(harness, 0);
	assert_state(harness, "active", "");
	assert_int_equal(seen.suspended_id, 0);
	harness_end(harness);
}

/* It was off, and its unit has not heard of the change. */
static void also_that_of_a_node_that_boots_with_its_former_table(void **state)
{
	struct harness *harness = begin(2);

	(void)state;
	replace_while_second_is_off(harness);
	start_next_daemon(harness);
	harness_construct(harness, 2, LUID3, FIRST);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID3)->error, -EINVAL);
	suspend_as_asked(harness, LUID3);
	/* removed, it is forgotten */
	assert_int_equal(harness_ask(harness, 2, ULOG_DTR, LUID3)->error, 0);
	assert_int_equal(seen.suspended_id, 0);
	assert_string_equal(harness_log(harness, 2).state, "suspended");
	harness_end(harness);
}

/*
 * To answer a mere status the kernel reconnects, as if its table were live. The others may have stopped meanwhile: what they
 * wrote last is on their devices.
 */
static void the_next_daemon_does_not_use_it_either(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	restart_daemon(harness);
	assert_state(harness, "refused", "suspended until");
	/* the device is looked at, for it may have been removed meanwhile */
	harness_advance(harness, 1000);
	assert_int_equal(seen.suspends, 2);
	answer(harness, 0);
	harness_suspend(harness, 1, LUID2);
	assert_int_equal(harness_ask(harness, 1, ULOG_DTR, LUID2)->error, 0);
	harness_send_ctr(harness, 2, LUID2, SECOND, true);
	harness_run(harness);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, 0);
	assert_int_equal(harness_sync_count(harness, 2, LUID2), 0);
	harness_advance(harness, 3000);
	assert_int_equal(seen.suspends, 3);
	answer(harness, 0);
	harness_advance(harness, 20000);
	assert_int_equal(seen.suspends, 3);
	assert_int_equal(harness_node(harness, 2)->cycles, 0);
	assert_state(harness, "refused", "suspended until");
	harness_end(harness);
}

/*
 * Its kernel is given the others' table when the daemon dies. Both tables meet the next one, and the loaded one first: it is
 * not the one that is read.
 */
static void it_is_not_taken_for_the_one_that_was_loaded(bool constructs_twice)
{
	struct harness *harness = begin(2);

	replace_while_second_is_off(harness);
	harness_recover(harness, 1, LUID2);
	start_next_daemon(harness);
	harness_construct(harness, 2, LUID3, FIRST);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID3)->error, -EINVAL);
	assert_int_equal(harness_get_work(harness, 2, LUID3), UINT64_MAX);
	harness_construct(harness, 2, LUID2, SECOND);
	restart_daemon(harness);
	if (constructs_twice) {
		harness_send_ctr(harness, 2, LUID3, FIRST, true);
		harness_run(harness);
	}
	for (int i = 0; i < 2; i++) {
		harness_send_ctr(harness, 2, i ? LUID3 : LUID2, i ? FIRST : SECOND, true);
		harness_run(harness);
		assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, i ? LUID3 : LUID2)->error, 0);
	}
	assert_state(harness, "refused", "device-set number");
	assert_int_equal(harness_sync_count(harness, 2, LUID3), 0);
	suspend_as_asked(harness, LUID3);
	harness_resume(harness, 2, LUID2);
	assert_state(harness, "active", "");
	harness_end(harness);
}

static void nor_is_it_taken_for_the_one_that_was_loaded(void **state)
{
	(void)state;
	it_is_not_taken_for_the_one_that_was_loaded(false);
}

static void nor_when_the_first_answer_of_the_daemon_is_lost(void **state)
{
	(void)state;
	it_is_not_taken_for_the_one_that_was_loaded(true);
}

static void one_that_was_removed_while_no_daemon_ran_is_forgotten(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	restart_daemon(harness);
	harness_advance(harness, 1000);
	answer(harness, DEVICE_GONE);
	assert_string_equal(harness_log(harness, 2).state, "suspended");
	assert_int_equal(seen.suspended_id, 0);
	harness_advance(harness, 20000);
	assert_int_equal(seen.suspends, 2);
	harness_end(harness);
}

static void one_that_cannot_be_suspended_goes_on_as_before(void **state)
{
	struct harness *harness = begin(2);
	unsigned int errors;

	(void)state;
	replace_while_second_is_off(harness);
	start_next_daemon(harness);
	harness_construct(harness, 2, LUID3, FIRST);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID3)->error, -EINVAL);
	errors = harness_node(harness, 2)->errors_reported;
	/* somebody else is changing it */
	harness_advance(harness, 3000);
	answer(harness, -EBUSY);
	assert_int_equal(harness_node(harness, 2)->errors_reported, errors);
	harness_advance(harness, 2000);
	assert_int_equal(seen.suspends, 2);
	/* an error that may pass */
	answer(harness, -ENOMEM);
	harness_advance(harness, 6000);
	assert_int_equal(seen.suspends, 3);
	/* the system runs from it */
	answer(harness, -EPERM);
	harness_advance(harness, 20000);
	assert_int_equal(seen.suspends, 3);
	assert_int_equal(harness_node(harness, 2)->errors_reported, errors + 2);
	assert_state(harness, "refused", "device-set number");
	harness_end(harness);
}

/* The suspend that an earlier daemon began waits for the kernel's reconnect, and all have this table by then. */
static void a_suspend_that_is_no_longer_needed_is_ended(void **state)
{
	struct harness *harness = begin(2);

	(void)state;
	seen.suspended_id = 1;
	restart_daemon(harness);
	harness_advance(harness, 1000);
	harness_end_wakeup(harness, 2, -EBUSY);
	answer(harness, -EBUSY);
	harness_send_ctr(harness, 2, LUID, FIRST, true);
	harness_run(harness);
	harness_resume(harness, 2, LUID);
	harness_suspend(harness, 2, LUID);
	seen.resumes = 0;
	harness_advance(harness, 2000);
	harness_end_wakeup(harness, 2, -EBUSY);
	assert_int_equal(seen.resumes, 1);
	harness_end(harness);
}

/* The saved list of nodes is from before the suspend. */
static void nobody_waits_for_what_an_earlier_daemon_has_suspended(void **state)
{
	struct harness *harness = begin_outdated();
	const uint32_t own = 2;
	struct wire_op expect = {.kind = OP_EXPECT, .uuid = HARNESS_UUID, .region_count = 1};

	(void)state;
	restart_daemon(harness);
	expect.regions = memory_copy(&own, sizeof(own));
	harness_order(harness, 2, &expect);
	harness_advance(harness, 1000);
	assert_int_equal(harness_log(harness, 1).unheard_count, 1);
	answer(harness, 0);
	harness_advance(harness, 2000);
	assert_int_equal(harness_log(harness, 1).unheard_count, 0);
	harness_end(harness);
}

/* During the suspend a write had to pass, so its region counted as in sync. A failed read would try the other leg. */
static void a_refused_table_is_in_sync_nowhere_after_a_suspend(void **state)
{
	struct harness *harness = begin_outdated();

	(void)state;
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, -EINVAL);
	(void)harness_ask(harness, 2, ULOG_PRESUSPEND, LUID2);
	(void)harness_ask_region(harness, 2, ULOG_IS_REMOTE_RECOVERING, LUID2, 7);
	assert_true(harness_in_sync(harness, 2, LUID2, 7));
	(void)harness_ask(harness, 2, ULOG_POSTSUSPEND, LUID2);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID2)->error, -EINVAL);
	assert_false(harness_in_sync(harness, 2, LUID2, 7));
	harness_end(harness);
}

/* The next table may have the same device-set number, so the helper could not tell that it is not the one to suspend. */
static void a_suspend_that_has_to_wait_is_dropped_with_its_table(void **state)
{
	struct harness *harness = begin(2);

	(void)state;
	replace_while_second_is_off(harness);
	harness_recover(harness, 1, LUID2);
	start_next_daemon(harness);
	harness_construct(harness, 2, LUID3, FIRST);
	assert_int_equal(harness_ask(harness, 2, ULOG_RESUME, LUID3)->error, -EINVAL);
	reconciler_want(harness_node(harness, 2)->engine, HARNESS_UUID,
			(struct device_change){.kind = DEVICE_SUSPEND_RESUME});
	harness_advance(harness, 4000);
	assert_int_not_equal(seen.suspended_id, 0);
	harness_construct(harness, 2, LUID2, SECOND);
	harness_suspend(harness, 2, LUID3);
	harness_resume(harness, 2, LUID2);
	harness_end_change(harness, 2, 0);
	harness_advance(harness, 4000);
	assert_int_equal(seen.suspends, 0);
	assert_state(harness, "active", "");
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(its_device_is_suspended_until_it_has_their_table),
		cmocka_unit_test(not_that_of_a_node_that_changes_before_the_others),
		cmocka_unit_test(resumed_as_it_is_it_is_suspended_again),
		cmocka_unit_test(it_goes_on_when_the_others_have_its_devices_again),
		cmocka_unit_test(also_that_of_a_node_that_boots_with_its_former_table),
		cmocka_unit_test(the_next_daemon_does_not_use_it_either),
		cmocka_unit_test(nor_is_it_taken_for_the_one_that_was_loaded),
		cmocka_unit_test(nor_when_the_first_answer_of_the_daemon_is_lost),
		cmocka_unit_test(one_that_was_removed_while_no_daemon_ran_is_forgotten),
		cmocka_unit_test(one_that_cannot_be_suspended_goes_on_as_before),
		cmocka_unit_test(a_suspend_that_is_no_longer_needed_is_ended),
		cmocka_unit_test(a_suspend_that_has_to_wait_is_dropped_with_its_table),
		cmocka_unit_test(nobody_waits_for_what_an_earlier_daemon_has_suspended),
		cmocka_unit_test(a_refused_table_is_in_sync_nowhere_after_a_suspend),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

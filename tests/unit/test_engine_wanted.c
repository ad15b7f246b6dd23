/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Suspends and reloads of one device take turns. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "cluster/engine/stack/reconciler.h"
#include "tests/lib/engine_harness.h"

#define LUID 7

static int begin(void **state)
{
	*state = harness_new_active(1, LUID, "65536 clustered-core 512 nosync");
	return 0;
}

static int end(void **state)
{
	harness_end(*state);
	return 0;
}

static void want(struct harness *harness, enum device_change_kind kind)
{
	reconciler_want(harness_node(harness, 1)->engine, HARNESS_UUID,
			(struct device_change){.kind = kind});
	harness_advance(harness, 600);
}

static void wishes_wait_for_the_helper_and_share_a_reload(void **state)
{
	const struct harness_node *node = harness_node(*state, 1);

	want(*state, DEVICE_SUSPEND_RESUME);
	want(*state, DEVICE_SUSPEND_RESUME);
	want(*state, DEVICE_RELOAD);
	assert_int_equal(node->cycles, 1);
	assert_int_equal(node->renewals, 0);
	harness_end_change(*state, 1, 0);
	assert_int_equal(node->renewals, 1);
	harness_end_change(*state, 1, 0);
	assert_false(node->is_changing);
	assert_false(reconciler_has_wanted(node->engine, HARNESS_UUID));
	assert_int_equal(node->cycles, 1);
}

/* Whoever wanted the reload gets only the last result, which must therefore be that of a reload. */
static void a_reload_is_repeated_as_a_reload(void **state)
{
	const struct harness_node *node = harness_node(*state, 1);

	want(*state, DEVICE_RELOAD);
	want(*state, DEVICE_SUSPEND_RESUME);
	harness_end_change(*state, 1, -EBUSY);
	assert_int_equal(node->renewals, 2);
	assert_int_equal(node->cycles, 0);
}

/* An outdated table serves old data until it is suspended. */
static void a_lasting_suspend_goes_first(void **state)
{
	const struct harness_node *node = harness_node(*state, 1);

	want(*state, DEVICE_SUSPEND_RESUME);
	want(*state, DEVICE_RELOAD);
	want(*state, DEVICE_SUSPEND);
	harness_end_change(*state, 1, 0);
	assert_int_equal(node->change, DEVICE_SUSPEND);
	harness_end_change(*state, 1, 0);
	assert_int_equal(node->change, DEVICE_RELOAD);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(wishes_wait_for_the_helper_and_share_a_reload,
						begin, end),
		cmocka_unit_test_setup_teardown(a_reload_is_repeated_as_a_reload, begin, end),
		cmocka_unit_test_setup_teardown(a_lasting_suspend_goes_first, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

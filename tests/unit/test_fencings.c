/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of fenced nodes. */
#include "tests/unit/unit.h"

#include "cluster/state/fencings.h"

static void the_latest_fencing_of_a_node_counts(void **state)
{
	struct fencings list = {0};

	(void)state;
	assert_true(fencings_add(&list, (struct fencing){3, 20}));
	assert_false(fencings_add(&list, (struct fencing){3, 20}));
	assert_false(fencings_add(&list, (struct fencing){3, 12}));
	assert_true(fencings_add(&list, (struct fencing){3, 28}));
	assert_int_equal(list.count, 1);
	assert_int_equal(list.entries[0].ring, 28);
}

static void a_full_list_takes_no_further_node(void **state)
{
	struct fencings list = {0};

	(void)state;
	assert_false(fencings_add(&list, (struct fencing){0, 4}));
	for (uint32_t node = 1; node <= VIEW_NODES_MAX + 1; node++)
		assert_int_equal(fencings_add(&list, (struct fencing){node, 4}),
				 node <= VIEW_NODES_MAX);
	assert_true(fencings_add(&list, (struct fencing){VIEW_NODES_MAX, 8}));
	assert_true(fencings_drop(&list, 1));
	assert_false(fencings_drop(&list, 1));
	assert_int_equal(list.count, VIEW_NODES_MAX - 1);
	assert_int_equal(list.entries[0].ring, 8);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_latest_fencing_of_a_node_counts),
		cmocka_unit_test(a_full_list_takes_no_further_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of nodes. */
#include "tests/unit/unit.h"

#include "cluster/engine/node/nodes.h"
#include "cluster/state/fencings.h"

static void lists_are_ascending_and_filtered(void **state)
{
	struct nodes nodes = {0};
	struct nodelist list;

	(void)state;
	nodes_assign(&nodes, NODE_KNOWN, (uint32_t[]){7, 2, 4}, 3);
	assert_true(nodes_set(&nodes, 4, NODE_IN_RING));
	assert_false(nodes_set(&nodes, 4, NODE_IN_RING));
	assert_true(nodes_set(&nodes, 3, NODE_MAY_RUN));
	list = nodes_list(&nodes, NODE_KNOWN | NODE_MAY_RUN, NODE_IN_RING);
	assert_int_equal(list.count, 3);
	assert_memory_equal(list.nodes, ((uint32_t[]){2, 3, 7}), 3 * sizeof(uint32_t));
	assert_int_equal(nodes_count(&nodes, NODE_KNOWN | NODE_IN_RING), 3);
}

static void a_row_goes_with_its_last_flag(void **state)
{
	struct nodes nodes = {0};

	(void)state;
	nodes_assign(&nodes, NODE_KNOWN, (uint32_t[]){1, 2, 3}, 3);
	assert_true(nodes_set(&nodes, 2, NODE_UNFENCED));
	nodes_assign(&nodes, NODE_KNOWN, (uint32_t[]){3}, 1);
	assert_int_equal(nodes.row_count, 2);
	assert_false(nodes_clear(&nodes, 2, NODE_KNOWN));
	assert_true(nodes_clear(&nodes, 2, NODE_UNFENCED));
	assert_int_equal(nodes.row_count, 1);
	assert_true(nodes_has(&nodes, 3, NODE_KNOWN));
}

static void the_latest_fencing_of_a_node_counts(void **state)
{
	struct nodes nodes = {0};

	(void)state;
	assert_true(nodes_set_fenced(&nodes, 3, 20));
	assert_false(nodes_set_fenced(&nodes, 3, 20));
	assert_false(nodes_set_fenced(&nodes, 3, 12));
	assert_true(nodes_set_fenced(&nodes, 3, 28));
	assert_true(nodes_fenced_since(&nodes, 3, 28));
	assert_false(nodes_fenced_since(&nodes, 3, 29));
	/* After its return, the ring of the former fencing means nothing. */
	assert_true(nodes_set(&nodes, 3, NODE_KNOWN));
	assert_true(nodes_clear(&nodes, 3, NODE_FENCED));
	assert_false(nodes_fenced_since(&nodes, 3, 0));
	assert_true(nodes_set_fenced(&nodes, 3, 12));
	assert_false(nodes_fenced_since(&nodes, 3, 13));
}

static void a_full_flag_leaves_room_for_the_others(void **state)
{
	struct nodes nodes = {0};
	uint32_t id = UINT32_MAX;

	(void)state;
	for (unsigned int bit = 0; bit < NODE_FLAG_COUNT; bit++)
		for (uint32_t i = 0; i <= VIEW_NODES_MAX; i++)
			assert_int_equal(nodes_set(&nodes, id--, (enum node_flag)(1U << bit)),
					 i < VIEW_NODES_MAX);
	assert_int_equal(nodes.row_count, NODE_FLAG_COUNT * VIEW_NODES_MAX);
	assert_false(nodes_set_fenced(&nodes, 1, 4));
}

static void saved_fencings_never_name_node_0(void **state)
{
	const struct fencings list = fencings_decode((uint32_t[]){0, 0, 4, 2, 1, 8, 5}, 7);

	(void)state;
	assert_int_equal(list.count, 1);
	assert_int_equal(list.entries[0].node, 2);
	assert_int_equal(list.entries[0].ring, (1ULL << 32) + 8);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lists_are_ascending_and_filtered),
		cmocka_unit_test(a_row_goes_with_its_last_flag),
		cmocka_unit_test(the_latest_fencing_of_a_node_counts),
		cmocka_unit_test(a_full_flag_leaves_room_for_the_others),
		cmocka_unit_test(saved_fencings_never_name_node_0),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

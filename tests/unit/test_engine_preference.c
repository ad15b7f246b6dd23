/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node reads the leg that it prefers only while the legs are identical. */
#include "tests/unit/unit.h"

#include "tests/unit/mirror_cluster.h"

#define SECOND_LEG PLACE_BIT(1)

static void prefer(struct harness *harness, const char *id)
{
	engine_prefer_disk(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID, id);
	cluster_wait_ms(harness, 1000);
}

/* Node 2 prefers the second leg. */
static struct harness *start(bool is_labelled)
{
	struct harness *harness;

	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].is_labelled = is_labelled;
	harness = cluster_start(NODES, false);
	prefer(harness, disk_set_id_at(&machines[2].set, 1, ""));
	assert_int_equal(machines[2].preferred, is_labelled ? SECOND_LEG : 0);
	return harness;
}

static void it_concerns_one_node_and_can_be_withdrawn(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	harness_mark_flush(harness, 3, machines[3].luid, 4);
	assert_int_equal(machines[2].preferred, SECOND_LEG);
	assert_int_equal(machines[1].preferred | machines[3].preferred, 0);
	prefer(harness, "");
	assert_int_equal(machines[2].preferred, 0);
	cluster_end(harness);
}

static void it_needs_labels(void **state)
{
	(void)state;
	cluster_end(start(false));
}

static void it_ends_at_once_when_a_writer_dies_until_the_resync(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	harness_mark_flush(harness, 3, machines[3].luid, 4);
	harness_node_down(harness, 3);
	machines[3].luid = 0;
	harness_run(harness);
	assert_int_equal(machines[2].preferred, 0);
	assert_true(machines[2].changes);
	cluster_wait_ms(harness, 5000);
	assert_int_equal(machines[2].preferred, 0);
	assert_int_equal(cluster_resync(harness), 1);
	assert_int_equal(machines[2].preferred, SECOND_LEG);
	cluster_end(harness);
}

static void it_ends_without_quorum(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	harness_quorum(harness, 2, QUORUM_NO);
	assert_int_equal(machines[2].preferred, 0);
	cluster_end(harness);
}

static void set_failing(struct harness *harness, uint16_t failing)
{
	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].failing = failing;
	engine_leg_failed(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, failing ? 3000 : 40000);
}

static void a_leg_that_has_failed_is_read_again_when_it_is_complete(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	set_failing(harness, SECOND_LEG);
	assert_int_equal(machines[2].preferred, 0);
	harness_mark_flush(harness, 1, machines[1].luid, 4);
	harness_clear(harness, 1, machines[1].luid, 4);
	set_failing(harness, 0);
	cluster_assert_legs(5, "0+1");
	assert_int_equal(machines[2].preferred, 0);
	(void)cluster_resync(harness);
	assert_int_equal(machines[2].preferred, SECOND_LEG);
	cluster_end(harness);
}

static void spread(struct harness *harness, bool is_spread)
{
	for (uint32_t node = 1; node <= NODES; node++)
		engine_spread_reads(harness_node(harness, node)->engine, harness->now_ms,
				    HARNESS_UUID, is_spread);
	cluster_wait_ms(harness, 1000);
}

static void assert_reads(uint16_t first, uint16_t second, uint16_t third)
{
	assert_int_equal(machines[1].preferred, first);
	assert_int_equal(machines[2].preferred, second);
	assert_int_equal(machines[3].preferred, third);
}

static void spread_nodes_take_the_legs_in_turn_unless_they_prefer_one(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	prefer(harness, disk_set_id_at(&machines[2].set, 0, ""));
	spread(harness, true);
	assert_reads(PLACE_BIT(0), PLACE_BIT(0), PLACE_BIT(0));
	prefer(harness, "");
	assert_reads(PLACE_BIT(0), SECOND_LEG, PLACE_BIT(0));
	spread(harness, false);
	assert_reads(0, 0, 0);
	cluster_end(harness);
}

static void reads_are_not_spread_while_the_legs_may_differ(void **state)
{
	struct harness *harness = start(true);

	(void)state;
	prefer(harness, "");
	spread(harness, true);
	harness_mark_flush(harness, 3, machines[3].luid, 4);
	harness_node_down(harness, 3);
	machines[3].luid = 0;
	harness_run(harness);
	assert_int_equal(machines[2].preferred, 0);
	cluster_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_concerns_one_node_and_can_be_withdrawn),
		cmocka_unit_test(it_needs_labels),
		cmocka_unit_test(spread_nodes_take_the_legs_in_turn_unless_they_prefer_one),
		cmocka_unit_test(reads_are_not_spread_while_the_legs_may_differ),
		cmocka_unit_test(it_ends_at_once_when_a_writer_dies_until_the_resync),
		cmocka_unit_test(it_ends_without_quorum),
		cmocka_unit_test(a_leg_that_has_failed_is_read_again_when_it_is_complete),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

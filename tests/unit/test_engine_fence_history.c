/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which fencings in the cluster manager's history count. */
#include "tests/unit/unit.h"

#include "tests/lib/engine_harness.h"

#define DISK      "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync"
#define LUID      0xffff888012340000ULL
#define NOTICE_MS 5000
#define VICTIM    3

static unsigned int questions; /* of node 1 */

static void ask(void *context, uint32_t node)
{
	assert_int_equal(node, VICTIM);
	questions += ((struct harness_node *)context)->id == 1;
}

static void add_history(struct engine_ports *ports)
{
	ports->ask_fence_history = ask;
}

/* The victim is writing, and has been in the cluster for that long. */
static struct harness *new_cluster(uint64_t age_ms)
{
	struct engine_settings settings;
	struct harness *harness;

	engine_settings_init(&settings);
	settings.fencing = true;
	settings.loss_notice_ms = NOTICE_MS;
	harness = harness_new_stopped(3, &settings);
	harness->add_ports = add_history;
	harness_advance(harness, 100000);
	harness_start_active(harness, LUID, DISK);
	harness_mark_flush(harness, VICTIM, LUID, 7);
	harness_advance(harness, age_ms);
	questions = 0;
	return harness;
}

/* Returns when that was. */
static uint64_t lose_victim(struct harness *harness)
{
	uint64_t lost_ms = harness->now_ms;

	harness_node_down(harness, VICTIM);
	harness_advance(harness, 1000);
	assert_true(harness_log(harness, 1).waits_for_fencing);
	return lost_ms;
}

static bool counts(struct harness *harness, uint64_t fenced_ms)
{
	engine_fence_history_read(harness_node(harness, 1)->engine, harness->now_ms, VICTIM,
				  fenced_ms);
	harness_advance(harness, 2000);
	return !harness_log(harness, 2).waits_for_fencing;
}

static void the_history_is_read_only_while_a_node_is_waited_for(void **state)
{
	struct harness *harness = new_cluster(60000);

	(void)state;
	harness_advance(harness, 10000);
	assert_int_equal(questions, 0);
	lose_victim(harness);
	harness_advance(harness, 10000);
	assert_int_equal(questions, 1);
	assert_false(counts(harness, 0));
	assert_int_equal(questions, 2);
	assert_true(counts(harness, harness->now_ms));
	harness_advance(harness, 10000);
	assert_int_equal(questions, 2);
	harness_free(harness);
}

static void a_fencing_counts_from_shortly_before_the_node_is_missed(void **state)
{
	struct harness *harness = new_cluster(60000);
	uint64_t lost_ms = lose_victim(harness);

	(void)state;
	assert_false(counts(harness, lost_ms - 3ULL * NOTICE_MS));
	assert_true(counts(harness, lost_ms - NOTICE_MS));
	harness_free(harness);
}

static void a_fencing_from_before_the_node_joined_does_not_count(void **state)
{
	struct harness *harness = new_cluster(1000);
	uint64_t lost_ms = lose_victim(harness);

	(void)state;
	assert_false(counts(harness, lost_ms - NOTICE_MS));
	assert_true(counts(harness, lost_ms));
	harness_free(harness);
}

static void a_fencing_from_before_quorum_returned_does_not_count(void **state)
{
	struct harness *harness = new_cluster(60000);
	uint64_t fenced_ms = lose_victim(harness) + 500;

	(void)state;
	harness_quorum_all(harness, QUORUM_NO);
	harness_advance(harness, 60000);
	harness_quorum_all(harness, QUORUM_YES);
	harness_advance(harness, 5000);
	assert_false(counts(harness, fenced_ms));
	assert_true(counts(harness, harness->now_ms));
	harness_free(harness);
}

static void a_new_daemon_believes_fencings_since_its_ring_was_formed(void **state)
{
	struct harness *harness = new_cluster(60000);
	uint64_t lost_ms = lose_victim(harness);

	(void)state;
	harness_kill(harness, 1);
	harness_advance(harness, 30000);
	harness->settings.ring_formed_ms = lost_ms;
	harness_start(harness, 1);
	harness_advance(harness, 5000);
	assert_false(counts(harness, lost_ms - 1));
	assert_true(counts(harness, lost_ms + 1));
	harness_free(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_history_is_read_only_while_a_node_is_waited_for),
		cmocka_unit_test(a_fencing_counts_from_shortly_before_the_node_is_missed),
		cmocka_unit_test(a_fencing_from_before_the_node_joined_does_not_count),
		cmocka_unit_test(a_fencing_from_before_quorum_returned_does_not_count),
		cmocka_unit_test(a_new_daemon_believes_fencings_since_its_ring_was_formed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

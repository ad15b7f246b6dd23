/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the status says while legs or the log device fail: above all, that writes wait. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define NODES 3
#define LUID  0xffff888012340000ULL
#define CORE  "131072 clustered-core 1024 nosync devices:5"
#define DISK  "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync devices:5"

/* Mirrors of two legs whose tables nobody changes. */
static struct {
	uint16_t failing[NODES + 1];
	bool is_asked[NODES + 1];
} lab;

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)uuid;
	(void)configured_id;
	(void)layout;
	(void)orders;
	lab.is_asked[((struct harness_node *)context)->id] = true;
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)context;
	(void)uuid;
	(void)configured_id;
	(void)layout;
}

static void add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = ports->use_legs = port_change;
}

static void wait_ms(struct harness *harness, uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 250) {
		harness_advance(harness, 250);
		for (uint32_t node = 1; node <= NODES; node++) {
			struct legs_sight sight = {
				.table_id = 5, .configured = 2, .failing = lab.failing[node]};

			if (!lab.is_asked[node])
				continue;
			lab.is_asked[node] = false;
			engine_legs_seen(harness_node(harness, node)->engine, harness->now_ms,
					 HARNESS_UUID, 0, &sight);
			harness_run(harness);
		}
	}
}

static struct harness *start(const char *constructor)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, constructor, add_ports);

	memset(lab.failing, 0, sizeof(lab.failing));
	wait_ms(harness, 3000);
	return harness;
}

static void fail_legs(struct harness *harness, uint32_t node, uint16_t legs)
{
	lab.failing[node] = legs;
	engine_leg_failed(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 2500);
}

struct seen {
	char state[16];
	char reason[256];
	bool writes_wait;
	bool log_in_memory;
	uint32_t log_failing_on;
	size_t log_failing_count;
	size_t changing_count;
	uint64_t changing_ms;
	uint64_t log_in_memory_ms;
};

static void keep(void *context, const struct engine_log_status *log)
{
	struct seen *seen = context;

	*seen = (struct seen){.writes_wait = log->writes_wait,
			      .log_in_memory = log->log_in_memory,
			      .log_failing_count = log->log_failing_count,
			      .changing_count = log->changing_count,
			      .changing_ms = log->changing_ms,
			      .log_in_memory_ms = log->log_in_memory_ms};
	if (log->log_failing_count)
		seen->log_failing_on = log->log_failing_on[0];
	strcpy(seen->state, log->state);
	strcpy(seen->reason, log->reason);
}

static struct seen look(struct harness *harness, uint32_t node)
{
	struct seen seen = {.writes_wait = false};

	engine_status_logs(harness_node(harness, node)->engine, &seen, keep);
	return seen;
}

static void assert_reason(const struct seen *seen, const char *part)
{
	assert_true(seen->writes_wait);
	if (!strstr(seen->reason, part))
		fail_msg("\"%s\" is not in \"%s\"", part, seen->reason);
}

static void a_log_in_use_has_no_reason_to_wait(void **state)
{
	struct harness *harness = start(CORE);
	struct seen seen = look(harness, 2);

	(void)state;
	assert_string_equal(seen.state, "active");
	assert_string_equal(seen.reason, "");
	assert_false(seen.writes_wait);
	harness_quorum(harness, 2, QUORUM_NO);
	seen = look(harness, 2);
	assert_reason(&seen, "no quorum");
	harness_free(harness);
}

static void all_nodes_know_that_no_leg_works(void **state)
{
	struct harness *harness = start(CORE);
	struct seen seen;

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		fail_legs(harness, node, 3);
	for (uint32_t node = 1; node <= NODES; node++) {
		seen = look(harness, node);
		assert_string_equal(seen.state, "active");
		assert_reason(&seen, "no leg with all data works on this node");
	}
	/* They are back. */
	memset(lab.failing, 0, sizeof(lab.failing));
	wait_ms(harness, 10000);
	seen = look(harness, 2);
	assert_string_equal(seen.reason, "");
	assert_false(seen.writes_wait);
	harness_free(harness);
}

/* Its adapter is dead: the others go on. */
static void a_node_that_reaches_no_leg_says_so(void **state)
{
	struct harness *harness = start(CORE);
	struct seen seen;

	(void)state;
	fail_legs(harness, 3, 3);
	seen = look(harness, 3);
	assert_reason(&seen, "no leg with all data works on this node");
	assert_false(look(harness, 1).writes_wait);
	harness_free(harness);
}

/* The others change to a leg that it does not reach: it stays suspended. */
static void a_node_that_cannot_follow_the_others_says_so(void **state)
{
	struct harness *harness = start(CORE);
	struct seen seen;

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		fail_legs(harness, node, 1);
	harness_suspend(harness, 3, LUID);
	seen = look(harness, 3);
	assert_string_equal(seen.state, "suspended");
	assert_false(seen.writes_wait);
	fail_legs(harness, 3, 3);
	seen = look(harness, 3);
	assert_string_equal(seen.state, "suspended");
	assert_reason(&seen, "no leg with all data works on this node");
	harness_free(harness);
}

/* LVM's tables, for example: the kernel holds the write, and no daemon changes the table. */
static void writes_wait_where_nobody_replaces_a_failed_leg(void **state)
{
	struct harness *harness =
		harness_new_active_with(NODES, LUID, "131072 clustered-core 1024 nosync", NULL);
	struct seen seen;

	(void)state;
	harness_mark_flush(harness, 2, LUID, 7);
	harness_set_sync(harness, 2, LUID, 7, false);
	seen = look(harness, 2);
	assert_string_equal(seen.state, "active");
	assert_reason(&seen, "a leg failed on this node");
	assert_false(look(harness, 1).writes_wait);
	harness_free(harness);
}

/* That is a place that cannot be read: writes go on. */
static void a_copy_that_failed_is_no_reason_to_wait(void **state)
{
	struct harness *harness =
		harness_new_active_with(NODES, LUID, "131072 clustered-core 1024", NULL);
	uint64_t region = harness_get_work(harness, 2, LUID);

	(void)state;
	harness_set_sync(harness, 2, LUID, region, false);
	assert_false(look(harness, 2).writes_wait);
	harness_free(harness);
}

/* Until a mirror has been copied once, only its first leg has all data. */
static void a_first_copy_needs_the_first_leg(void **state)
{
	struct harness *harness = start("131072 clustered-core 1024 devices:5");
	struct seen seen;

	(void)state;
	fail_legs(harness, 2, 2);
	assert_false(look(harness, 2).writes_wait);
	fail_legs(harness, 2, 1);
	seen = look(harness, 2);
	assert_reason(&seen, "no leg with all data works on this node");
	harness_free(harness);
}

static void a_leg_that_cannot_go_is_a_reason_to_wait(void **state)
{
	struct harness *harness = start(CORE);
	struct seen seen;

	(void)state;
	/* Nothing depends on it yet. */
	fail_legs(harness, 2, LEGS_CANNOT_KEEP);
	assert_false(look(harness, 1).writes_wait);
	fail_legs(harness, 1, 1);
	for (uint32_t node = 1; node <= NODES; node++) {
		seen = look(harness, node);
		assert_string_equal(seen.state, "active");
		assert_reason(&seen, "the first leg failed and stays in use, because node 2 cannot "
				     "save");
	}
	harness_free(harness);
}

static void fail_log(struct harness *harness)
{
	harness_device(harness, HARNESS_DEVICE)->fails = true;
	harness_send_regions(harness, 1, ULOG_MARK_REGION, LUID, (const uint64_t[]){7}, 1);
	harness_send(harness, 1, ULOG_FLUSH, LUID);
	wait_ms(harness, 3000);
}

static void a_log_in_memory_is_told_with_the_nodes_that_made_it_so(void **state)
{
	struct harness *harness = start(DISK);
	struct seen seen;

	(void)state;
	assert_false(look(harness, 3).log_in_memory);
	fail_legs(harness, 2, 1U << LEGS_LOG_PLACE);
	fail_log(harness);
	seen = look(harness, 3);
	assert_true(seen.log_in_memory);
	assert_int_equal(seen.log_failing_count, 1);
	assert_int_equal(seen.log_failing_on, 2);
	wait_ms(harness, 10000);
	assert_in_range(look(harness, 3).log_in_memory_ms, 9000, 14000);
	harness_free(harness);
}

static void count_failures(void *context, const struct engine_log_status *log)
{
	*(size_t *)context = log->legs[1].failing_count + log->log_failing_count;
}

static size_t failures_known_to(struct harness *harness, uint32_t node)
{
	size_t count = 0;

	engine_status_logs(harness_node(harness, node)->engine, &count, count_failures);
	return count;
}

static void a_failure_that_ends_before_its_report_is_ordered_is_taken_back(void **state)
{
	struct harness *harness = start(CORE);
	struct engine *engine = harness_node(harness, 2)->engine;
	struct legs_sight sight = {.table_id = 5, .configured = 2, .failing = 2};

	(void)state;
	for (int i = 0; i < 2; i++, sight.failing = 0) {
		engine_leg_failed(engine, harness->now_ms, HARNESS_UUID);
		engine_legs_seen(engine, harness->now_ms, HARNESS_UUID, 0, &sight);
	}
	harness_run(harness);
	assert_int_equal(failures_known_to(harness, 1), 0);
	harness_free(harness);
}

/* Such a node never reports that the disks work again. */
static void failures_on_a_node_that_died_are_not_listed(void **state)
{
	struct harness *harness = start(DISK);

	(void)state;
	fail_legs(harness, 2, 1U << LEGS_LOG_PLACE | 2);
	fail_log(harness);
	assert_int_equal(failures_known_to(harness, 1), 2);
	harness_node_down(harness, 2);
	harness_run(harness);
	assert_int_equal(failures_known_to(harness, 1), 0);
	harness_free(harness);
}

static void failures_on_a_node_that_removed_the_mirror_are_not_listed(void **state)
{
	struct harness *harness = start(CORE);

	(void)state;
	fail_legs(harness, 2, 2);
	assert_int_equal(failures_known_to(harness, 1), 1);
	harness_suspend(harness, 2, LUID);
	assert_int_equal(failures_known_to(harness, 1), 1);
	harness_send(harness, 2, ULOG_DTR, LUID);
	harness_run(harness);
	assert_int_equal(failures_known_to(harness, 1), 0);
	harness_free(harness);
}

static void a_log_device_that_cannot_go_is_one_too(void **state)
{
	struct harness *harness = start(DISK);
	struct seen seen;

	(void)state;
	fail_legs(harness, 2, LEGS_CANNOT_KEEP);
	fail_log(harness);
	seen = look(harness, 3);
	assert_string_equal(seen.state, "failed");
	assert_reason(&seen, "the log device failed and stays in use, because node 2 cannot save");
	harness_free(harness);
}

/* Nobody changes the tables here, as if the helpers hung. */
static void a_change_of_legs_is_told_with_its_age(void **state)
{
	struct harness *harness = start(CORE);

	(void)state;
	assert_int_equal(look(harness, 2).changing_ms, 0);
	for (uint32_t node = 1; node <= NODES; node++)
		fail_legs(harness, node, 2);
	wait_ms(harness, 20000);
	for (uint32_t node = 1; node <= NODES; node++) {
		struct seen seen = look(harness, node);

		assert_int_equal(seen.changing_count, NODES);
		assert_in_range(seen.changing_ms, 20000, 30000);
	}
	harness_free(harness);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_log_in_use_has_no_reason_to_wait),
		cmocka_unit_test(all_nodes_know_that_no_leg_works),
		cmocka_unit_test(a_node_that_reaches_no_leg_says_so),
		cmocka_unit_test(a_node_that_cannot_follow_the_others_says_so),
		cmocka_unit_test(writes_wait_where_nobody_replaces_a_failed_leg),
		cmocka_unit_test(a_copy_that_failed_is_no_reason_to_wait),
		cmocka_unit_test(a_first_copy_needs_the_first_leg),
		cmocka_unit_test(a_leg_that_cannot_go_is_a_reason_to_wait),
		cmocka_unit_test(a_log_device_that_cannot_go_is_one_too),
		cmocka_unit_test(a_log_in_memory_is_told_with_the_nodes_that_made_it_so),
		cmocka_unit_test(a_change_of_legs_is_told_with_its_age),
		cmocka_unit_test(a_failure_that_ends_before_its_report_is_ordered_is_taken_back),
		cmocka_unit_test(failures_on_a_node_that_died_are_not_listed),
		cmocka_unit_test(failures_on_a_node_that_removed_the_mirror_are_not_listed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

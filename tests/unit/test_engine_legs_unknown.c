/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A daemon that has just started does not know yet what became of the legs while it was away. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define TABLE      "131072 clustered-core 1024 devices:5"
#define DISK_TABLE "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:5"
#define LUID       100
#define NODES      3

/* What node 2 was last asked to load. */
static struct {
	bool any, has_layout;
	struct legs_layout layout;
} wanted;

/* Helpers that were asked answer when the test says so. */
static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)uuid;
	(void)configured_id;
	if (((struct harness_node *)context)->id != 2)
		return;
	wanted.any = true;
	wanted.has_layout = layout != NULL;
	if (layout)
		wanted.layout = *layout;
}

static void add_ports(struct engine_ports *ports)
{
	harness_add_silent_legs(ports);
	ports->change_legs = ports->use_legs = port_change;
}

static void see_legs(struct harness *harness, uint32_t node, uint16_t errors)
{
	const struct legs_sight sight = {.table_id = 5, .configured = 2, .errors = errors};

	engine_legs_seen(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID, 0,
			 &sight);
	harness_run(harness);
}

/* The next daemon of that node, which knows whom earlier ones have met. */
static void start_daemon(struct harness *harness, uint32_t node)
{
	harness_start(harness, node);
	harness_recall(harness_node(harness, node)->engine,
		       (struct saved){SAVED_KNOWN_NODES, .numbers = (const uint32_t[]){1, 2, 3},
				      .count = NODES});
	harness_run(harness);
}

/* The kernel turns to it. Returns the number of its RESUME. */
static uint32_t return_kernel(struct harness *harness, uint32_t node, const char *table)
{
	uint32_t resume;

	harness_send_ctr(harness, node, LUID, table, true);
	harness_run(harness);
	resume = harness_send(harness, node, ULOG_RESUME, LUID);
	harness_run(harness);
	return resume;
}

/* Of node 1. All others are still missing. */
static void restart_first_daemon(struct harness *harness)
{
	for (uint32_t node = 1; node <= NODES; node++)
		harness_kill(harness, node);
	harness_run(harness);
	start_daemon(harness, 1);
}

/* While the first one was cut off, the others may have changed to other legs. Of these two, one took part. */
static void a_mirror_waits_for_most_daemons_when_all_were_gone(void **state)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, TABLE, add_ports);
	uint32_t resume;

	(void)state;
	restart_first_daemon(harness);
	resume = return_kernel(harness, 1, TABLE);
	harness_advance(harness, 5000);
	assert_false(harness_is_answered(harness, 1, resume));
	start_daemon(harness, 2);
	harness_advance(harness, 1000);
	assert_int_equal(harness_answer(harness, 1, resume)->error, 0);
	harness_end(harness);
}

/* If the log device failed before a leg did, it does not say that the leg lacks data. */
static void a_new_table_waits_for_most_daemons_though_it_has_a_log_device(void **state)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, DISK_TABLE, add_ports);
	uint32_t load;

	(void)state;
	harness_suspend(harness, 1, LUID);
	harness_ask(harness, 1, ULOG_DTR, LUID);
	restart_first_daemon(harness);
	load = harness_send_ctr(harness, 1, LUID, DISK_TABLE, false);
	harness_advance(harness, 5000);
	assert_false(harness_is_answered(harness, 1, load));
	start_daemon(harness, 2);
	harness_advance(harness, 1000);
	assert_int_equal(harness_answer(harness, 1, load)->error, 0);
	harness_end(harness);
}

static void a_kernel_that_uses_a_log_device_waits_for_no_other_daemon(void **state)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, DISK_TABLE, add_ports);
	uint32_t resume;

	(void)state;
	restart_first_daemon(harness);
	resume = return_kernel(harness, 1, DISK_TABLE);
	harness_advance(harness, 1000);
	assert_int_equal(harness_answer(harness, 1, resume)->error, 0);
	harness_end(harness);
}

static void recall_change(struct harness_node *node)
{
	const struct legs_entry entry = {
		.epoch = 2,
		.configured_id = 5,
		.configured = 2,
		.previous_id = 5,
		.layout = {.devices_id = 77, .count = 1, .complete = 1},
	};

	harness_recall_legs(node->engine, &entry);
}

/* No daemon knows the legs of the other kernels. If two nodes waited in a RESUME, neither could leave its former legs. */
static void check_reload_of_outdated(const char *table, bool waits)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, table, add_ports);
	uint32_t resume;

	harness->recall = recall_change;
	restart_first_daemon(harness);
	start_daemon(harness, 2);
	start_daemon(harness, 3);
	harness_advance(harness, 1000);
	harness_construct(harness, 1, LUID + 1, table);
	harness_ask(harness, 1, ULOG_POSTSUSPEND, LUID);
	resume = harness_send(harness, 1, ULOG_RESUME, LUID + 1);
	harness_advance(harness, 5000);
	assert_int_equal(harness_is_answered(harness, 1, resume), !waits);
	harness_free(harness);
}

static void an_outdated_table_waits_for_unknown_legs_only_if_reads_use_it(void **state)
{
	(void)state;
	check_reload_of_outdated(DISK_TABLE " sync", true);
	check_reload_of_outdated(DISK_TABLE " sync labelled", false);
}

/* After an error of the first leg its kernel copies from another one than the others do. */
static void no_kernel_copies_before_its_errors_are_known(void **state)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, TABLE, add_ports);

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		see_legs(harness, node, 0);
	harness_kill(harness, 2);
	harness_run(harness);
	start_daemon(harness, 2);
	(void)return_kernel(harness, 2, TABLE);
	assert_int_equal(harness_get_work(harness, 2, LUID), UINT64_MAX);
	see_legs(harness, 2, 1);
	assert_int_equal(harness_get_work(harness, 2, LUID), UINT64_MAX);
	assert_int_not_equal(harness_get_work(harness, 1, LUID), UINT64_MAX);
	harness_end(harness);
}

/* The first node decides, and its daemon has not heard how the others see their legs. */
static struct harness *start_with_new_server(void)
{
	struct harness *harness = harness_new_active_with(NODES, LUID, DISK_TABLE, add_ports);

	memset(&wanted, 0, sizeof(wanted));
	for (uint32_t node = 1; node <= NODES; node++)
		see_legs(harness, node, 0);
	harness_recover(harness, 2, LUID);
	harness_kill(harness, 1);
	harness_run(harness);
	start_daemon(harness, 1);
	harness_send_ctr(harness, 1, LUID, DISK_TABLE, true);
	harness_run(harness);
	harness_resume(harness, 1, LUID);
	see_legs(harness, 1, 0);
	return harness;
}

static void fail_log(struct harness *harness, bool fails)
{
	const uint64_t region = 9;

	harness_device(harness, HARNESS_DEVICE)->fails = fails;
	if (fails)
		harness_send_regions(harness, 2, ULOG_MARK_REGION, LUID, &region, 1);
	harness_run(harness);
}

static void a_new_server_asks_before_it_gives_up_the_log_device(void **state)
{
	struct harness *harness = start_with_new_server();

	(void)state;
	fail_log(harness, true);
	assert_false(wanted.any);
	for (uint32_t node = 1; node <= NODES; node++)
		see_legs(harness, node, 0);
	assert_true(wanted.any && wanted.has_layout && wanted.layout.log_in_memory);
	harness_end(harness);
}

/* A kernel that was told of it holds its writes until it has another table. */
static void a_short_failure_of_the_log_has_the_table_loaded_anew(void **state)
{
	struct harness *harness = start_with_new_server();

	(void)state;
	fail_log(harness, true);
	assert_false(wanted.any);
	fail_log(harness, false);
	harness_advance(harness, 3000);
	assert_true(wanted.any);
	assert_false(wanted.has_layout);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mirror_waits_for_most_daemons_when_all_were_gone),
		cmocka_unit_test(a_new_table_waits_for_most_daemons_though_it_has_a_log_device),
		cmocka_unit_test(a_kernel_that_uses_a_log_device_waits_for_no_other_daemon),
		cmocka_unit_test(an_outdated_table_waits_for_unknown_legs_only_if_reads_use_it),
		cmocka_unit_test(no_kernel_copies_before_its_errors_are_known),
		cmocka_unit_test(a_new_server_asks_before_it_gives_up_the_log_device),
		cmocka_unit_test(a_short_failure_of_the_log_has_the_table_loaded_anew),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

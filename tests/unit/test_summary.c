/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `systemctl status` shows: never that all is well when it is not. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "daemons/clogd/devices/device.h"
#include "daemons/clogd/runtime/loop/summary.h"
#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024 nosync devices:7"
#define LUID 0xffff888012340000ULL

const char *device_name(const struct devices *devices, const char *uuid)
{
	(void)devices;
	(void)uuid;
	return "mirror-1";
}

static void assert_summary(struct harness *harness, const char *expected)
{
	char line[SUMMARY_SIZE];

	assert_true(summary_of(harness_node(harness, 1)->engine, NULL, line));
	assert_string_equal(line, expected);
}

static void a_mirror_that_is_well_is_in_sync(void **state)
{
	struct harness *harness = harness_new(2, NULL);
	char line[SUMMARY_SIZE];

	(void)state;
	assert_true(summary_of(NULL, NULL, line));
	assert_string_equal(line, "waiting for Corosync");
	assert_summary(harness, "node 1: quorate, 2 nodes; no mirrors");
	harness_activate(harness, 1, LUID, CORE);
	assert_summary(harness, "node 1: quorate, 2 nodes; 1 mirror, all in sync");
	harness_set_sync(harness, 1, LUID, 5, false);
	assert_summary(
		harness,
		"node 1: quorate, 2 nodes; 1 mirror, writes to 1 wait, mirror-1 99% in sync");
	harness_free(harness);
}

/* The second of two legs is out of use, as an earlier daemon has kept it. */
static void a_leg_that_is_missing_is_told(void **state)
{
	struct harness *harness = harness_new_active_with(1, LUID, CORE, harness_add_silent_legs);
	struct legs_entry entry = {.configured_id = 5,
				   .configured = 2,
				   .epoch = 3,
				   .layout = {.devices_id = 7, .count = 1, .complete = 1}};

	(void)state;
	harness_recall_legs(harness_node(harness, 1)->engine, &entry);
	assert_summary(harness, "node 1: quorate, 1 node; 1 mirror, 1 degraded");
	harness_free(harness);
}

static void writes_that_wait_for_a_leg_are_told(void **state)
{
	struct harness *harness = harness_new_active_with(1, LUID, CORE, harness_add_silent_legs);
	struct legs_sight sight = {.table_id = 7, .configured = 2, .failing = 3};

	(void)state;
	engine_legs_seen(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID, 0,
			 &sight);
	harness_run(harness);
	assert_summary(harness, "node 1: quorate, 1 node; 1 mirror, writes to 1 wait");
	harness_free(harness);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mirror_that_is_well_is_in_sync),
		cmocka_unit_test(a_leg_that_is_missing_is_told),
		cmocka_unit_test(writes_that_wait_for_a_leg_are_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a node gives up a disk that hangs, and what all nodes say about it. Node 1 has the mirrors; node 2 only listens. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/wire/wire.h"
#include "common/memory.h"
#include "tests/lib/engine_harness.h"

#define MIRRORS    2
#define CONFIGURED 5
#define TIMEOUT_S  20
#define LOG        2 /* among the disks of a survey, and its queue; queue i has leg i of both mirrors */
#define DISKS      3

static const char *const uuids[MIRRORS] = {"mirror-a", "mirror-b"};

static struct {
	struct harness *harness;
	struct hang_mirror mirrors[MIRRORS];
	size_t mirror_count; /* that are surveyed */
	bool has_other_user;
	bool is_asked[MIRRORS];
	bool drops;            /* a table without a leg was asked for */
	unsigned int released; /* a bit for each queue, at any time */
	unsigned int events;   /* runs of the event-command, on any node */
	uint32_t runner;       /* of the last one */
	uint64_t serial;
} lab;

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)configured_id, (void)layout, (void)orders;
	if (((struct harness_node *)context)->id == 1)
		lab.is_asked[strcmp(uuid, uuids[0]) != 0] = true;
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)context, (void)uuid, (void)configured_id;
	lab.drops = lab.drops || (layout && layout->count < 2);
}

static void port_run(void *context, const struct engine_command *command)
{
	assert_string_equal(command->event, "disk-hangs");
	assert_string_equal(command->uuid, uuids[0]);
	assert_says(command->message, "leg 2 hangs on node 1");
	lab.events++;
	lab.runner = ((struct harness_node *)context)->id;
	lab.serial = command->serial;
}

static void add_ports(struct engine_ports *ports)
{
	harness_add_silent_legs(ports);
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->run_command = port_run;
}

static struct engine *engine_of(uint32_t node)
{
	return harness_node(lab.harness, node)->engine;
}

static void look(size_t index)
{
	struct legs_sight sight = {.table_id = CONFIGURED, .configured = 2};

	for (size_t i = 0; i < DISKS; i++)
		if (lab.mirrors[index].disks[i].answer == HANG_DISK_HANGS)
			sight.silent |= (uint16_t)(1U << lab.mirrors[index].disks[i].place);
	sight.failing = sight.silent;
	lab.is_asked[index] = false;
	engine_legs_seen(engine_of(1), lab.harness->now_ms, uuids[index], 0, &sight);
}

static void survey(void)
{
	struct hang_mirror mirrors[MIRRORS];
	struct hang_queue queues[DISKS] = {{.has_other_user = lab.has_other_user}};
	struct hang_use uses[MIRRORS * DISKS];
	struct hang_survey found = {mirrors, lab.mirror_count, queues, DISKS, uses, 0};

	memcpy(mirrors, lab.mirrors, sizeof(mirrors));
	for (size_t m = 0; m < lab.mirror_count; m++)
		for (size_t i = 0; i < DISKS; i++)
			if (mirrors[m].disks[i].answer == HANG_DISK_HANGS &&
			    mirrors[m].disks[i].cause == HANG_IN_MULTIPATH)
				uses[found.use_count++] = (struct hang_use){m, i, i};
	engine_disks_surveyed(engine_of(1), lab.harness->now_ms, &found);
	for (size_t i = 0; i < DISKS; i++)
		lab.released |= (unsigned int)queues[i].release << i;
}

static void wait_s(unsigned int seconds)
{
	for (unsigned int second = 0; second < seconds; second++) {
		survey();
		for (size_t i = 0; i < MIRRORS; i++)
			if (lab.is_asked[i])
				look(i);
		harness_advance(lab.harness, 1000);
	}
}

static void start_with(const struct engine_settings *settings)
{
	memset(&lab, 0, sizeof(lab));
	lab.harness = harness_new_with(2, settings, add_ports);
	for (size_t i = 0; i < MIRRORS; i++) {
		struct hang_mirror *mirror = &lab.mirrors[i];

		*mirror = (struct hang_mirror){
			.table_id = CONFIGURED, .is_stalled = true, .disk_count = DISKS};
		strcpy(mirror->uuid, uuids[i]);
		for (uint8_t disk = 0; disk < DISKS; disk++)
			mirror->disks[disk] =
				(struct hang_disk){.place = disk == LOG ? LEGS_LOG_PLACE : disk,
						   .answer = HANG_DISK_ANSWERS,
						   .cause = HANG_IN_MULTIPATH};
		lab.harness->uuid = uuids[i];
		harness_activate(lab.harness, 1, 1, "8192 clustered-core 1024 nosync devices:5");
	}
	wait_s(3);
	lab.mirror_count = 1;
}

static int start(void **state)
{
	(void)state;
	start_with(NULL);
	return 0;
}

static int end(void **state)
{
	(void)state;
	harness_free(lab.harness);
	return 0;
}

/* Of both mirrors. */
static void set(size_t disk, enum hang_answer answer)
{
	for (size_t i = 0; i < MIRRORS; i++)
		lab.mirrors[i].disks[disk].answer = answer;
}

static bool says(uint32_t node, const char *part)
{
	const char *text = harness_wait_reason(engine_of(node), uuids[0]);

	return strstr(text, part) != NULL;
}

static void assert_waits(const char *reason)
{
	wait_s(3 * TIMEOUT_S);
	assert_int_equal(lab.released, 0);
	assert_false(lab.drops);
	assert_true(says(1, reason) && says(2, reason));
}

static void disks_are_named_at_once_and_given_up_after_the_timeout(void **state)
{
	uint32_t nodes[VIEW_NODES_MAX];

	(void)state;
	set(0, HANG_DISK_HANGS);
	set(LOG, HANG_DISK_HANGS);
	wait_s(3);
	assert_true(says(2, "leg 1 and the log device hang on node 1: multipath has no path"));
	assert_int_equal(engine_hanging_nodes(engine_of(2), uuids[0], LEGS_LOG_PLACE, nodes), 1);
	assert_int_equal(engine_hanging_nodes(engine_of(2), uuids[0], 1, nodes), 0);
	/* A look for another reason does not cut the timeout short. */
	engine_leg_failed(engine_of(1), lab.harness->now_ms, uuids[0]);
	wait_s(TIMEOUT_S - 3);
	assert_int_equal(lab.released, 0);
	assert_false(lab.drops);
	wait_s(3);
	assert_int_equal(lab.released, 1U << 0 | 1U << LOG);
	assert_true(lab.drops);
}

static void a_disk_that_answers_again_starts_anew(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	wait_s(TIMEOUT_S - 1);
	lab.mirror_count = 0;
	wait_s(1);
	assert_false(says(1, "hang") || says(2, "hang"));
	lab.mirror_count = 1;
	wait_s(TIMEOUT_S - 1);
	assert_int_equal(lab.released, 0);
}

static void all_disks_keep_queueing_and_the_last_to_return_gets_the_whole_timeout(void **state)
{
	(void)state;
	set(0, HANG_DISK_HANGS);
	wait_s(TIMEOUT_S - 1);
	set(1, HANG_DISK_HANGS);
	set(LOG, HANG_DISK_HANGS);
	assert_waits("leg 1, leg 2 and the log device hang on node 1: no other leg");
	set(0, HANG_DISK_ANSWERS);
	wait_s(TIMEOUT_S - 1);
	assert_int_equal(lab.released, 0);
	wait_s(2);
	assert_int_equal(lab.released, 1U << 1 | 1U << LOG);
}

/* With errors on all its legs, the kernel fails the writes. */
static void a_leg_that_had_errors_cannot_take_over(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	lab.mirrors[0].disks[0].had_errors = true;
	assert_waits("no other leg");
}

static void the_leg_that_a_split_mirror_reads_keeps_queueing(void **state)
{
	(void)state;
	set(0, HANG_DISK_HANGS);
	lab.mirrors[0].reads_one_leg = true;
	assert_waits("no other leg");
}

static void the_second_leg_of_an_unknown_table_cannot_take_over(void **state)
{
	(void)state;
	set(0, HANG_DISK_HANGS);
	lab.mirrors[0].table_id = CONFIGURED + 1;
	assert_waits("no other leg");
}

static void another_mirrors_last_leg_keeps_the_device_queueing(void **state)
{
	(void)state;
	lab.mirror_count = 2;
	set(0, HANG_DISK_HANGS);
	lab.mirrors[1].disks[1].answer = HANG_DISK_FAILS;
	assert_waits("another mirror cannot do without");
	lab.mirrors[1].disks[1].answer = HANG_DISK_ANSWERS;
	wait_s(1);
	assert_int_equal(lab.released, 1U << 0);
}

static void an_open_volume_keeps_the_device_queueing(void **state)
{
	(void)state;
	set(0, HANG_DISK_HANGS);
	lab.has_other_user = true;
	assert_waits("another volume");
}

static void mirrors_of_lvm_are_only_reported(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	lab.mirrors[0].table_id = 0;
	assert_waits("set no_path_retry");
}

/* As after the loss of a site. A limit in multipath would be the wrong advice. */
static void nothing_is_given_up_without_quorum(void **state)
{
	const char *reports = harness_node(lab.harness, 1)->reports;

	(void)state;
	set(1, HANG_DISK_HANGS);
	harness_quorum_all(lab.harness, QUORUM_NO);
	wait_s(3 * TIMEOUT_S);
	assert_int_equal(lab.released, 0);
	assert_non_null(strstr(reports, "waits for quorum or fencing"));
	assert_null(strstr(reports, "no_path_retry"));
}

/* The change of legs would stop the other nodes too. */
static void a_disk_whose_io_cannot_be_ended_is_dropped_only_while_idle(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	lab.mirrors[0].disks[1].cause = HANG_IN_ISCSI;
	assert_waits("replacement_timeout");
	lab.mirrors[0].is_stalled = false;
	wait_s(3);
	assert_true(lab.drops);
}

static void the_timeout_does_not_wait_for_the_next_survey(void **state)
{
	const char *reports = harness_node(lab.harness, 1)->reports;

	(void)state;
	set(1, HANG_DISK_HANGS);
	lab.mirrors[0].disks[1].cause = HANG_IN_ISCSI;
	lab.mirrors[0].is_stalled = false;
	wait_s(TIMEOUT_S - 3);
	harness_advance(lab.harness, 2900);
	assert_null(strstr(reports, "giving up"));
	harness_advance(lab.harness, 200);
	assert_non_null(strstr(reports, "giving up"));
}

static void a_leg_that_is_taken_out_is_given_up_at_once(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	assert_int_equal(engine_set_leg_offline(engine_of(2), lab.harness->now_ms, uuids[0], 1,
						true),
			 ENGINE_OFFLINE_ORDERED);
	wait_s(3);
	assert_int_equal(lab.released, 1U << 1);
}

static void nothing_is_given_up_if_the_timeout_is_off(void **state)
{
	struct engine_settings settings;

	(void)state;
	engine_settings_init(&settings);
	settings.disk_timeout_ms = 0;
	start_with(&settings);
	set(1, HANG_DISK_HANGS);
	assert_waits("disk-timeout is off");
}

static void a_new_daemon_learns_of_a_hang_and_that_of_a_dead_one_is_forgotten(void **state)
{
	(void)state;
	set(1, HANG_DISK_HANGS);
	wait_s(3);
	harness_kill(lab.harness, 2);
	harness_run(lab.harness);
	harness_start(lab.harness, 2);
	wait_s(7);
	assert_true(says(2, "leg 2 hangs on node 1"));
	harness_kill(lab.harness, 1);
	harness_run(lab.harness);
	assert_false(says(2, "hang"));
}

static void order_report(const char *bytes, uint32_t size)
{
	lab.harness->uuid = uuids[0];
	harness_order(lab.harness, 2,
		      &(struct wire_op){.kind = OP_HANGS,
					.bytes = memory_copy(bytes, size),
					.byte_count = size});
	harness_run(lab.harness);
}

static void reports_are_checked_and_may_come_from_later_versions(void **state)
{
	(void)state;
	order_report("\x01\x00\x02", 3);
	order_report("\x01\x02\x02\x01", 4);
	assert_false(says(1, "hang"));
	order_report("\x01\x80\x02\x01", 4);
	assert_true(says(1, "leg 1 and the log device hang on node 2: clogd cannot end I/O that "
			    "waits for an iSCSI target"));
	order_report("\x02\x00\xff\x01more", 8);
	assert_true(says(1, "leg 2 hangs on node 2"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, end)

static void each_hang_is_one_event_for_the_cluster(void **state)
{
	struct engine_settings settings;

	(void)state;
	engine_settings_init(&settings);
	settings.has_event_command = true;
	start_with(&settings);
	lab.mirror_count = 0;
	wait_s(15);
	assert_int_equal(lab.events, 0);
	set(1, HANG_DISK_HANGS);
	for (unsigned int hangs = 1; hangs <= 2; hangs++) {
		lab.mirror_count = 1;
		wait_s(5);
		assert_int_equal(lab.events, hangs);
		engine_command_ended(engine_of(lab.runner), lab.harness->now_ms, lab.serial, true,
				     "");
		wait_s(TIMEOUT_S - 10);
		lab.mirror_count = 0;
		wait_s(5);
		assert_int_equal(lab.events, hangs);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(disks_are_named_at_once_and_given_up_after_the_timeout),
		TEST(a_disk_that_answers_again_starts_anew),
		TEST(all_disks_keep_queueing_and_the_last_to_return_gets_the_whole_timeout),
		TEST(a_leg_that_had_errors_cannot_take_over),
		TEST(the_leg_that_a_split_mirror_reads_keeps_queueing),
		TEST(the_second_leg_of_an_unknown_table_cannot_take_over),
		TEST(another_mirrors_last_leg_keeps_the_device_queueing),
		TEST(an_open_volume_keeps_the_device_queueing),
		TEST(mirrors_of_lvm_are_only_reported),
		TEST(nothing_is_given_up_without_quorum),
		TEST(a_disk_whose_io_cannot_be_ended_is_dropped_only_while_idle),
		TEST(the_timeout_does_not_wait_for_the_next_survey),
		TEST(a_leg_that_is_taken_out_is_given_up_at_once),
		cmocka_unit_test_teardown(nothing_is_given_up_if_the_timeout_is_off, end),
		TEST(a_new_daemon_learns_of_a_hang_and_that_of_a_dead_one_is_forgotten),
		TEST(reports_are_checked_and_may_come_from_later_versions),
		cmocka_unit_test_teardown(each_hang_is_one_event_for_the_cluster, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

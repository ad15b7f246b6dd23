/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What one node finds when it compares the legs, all know. */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "tests/lib/engine_harness.h"

#define CORE "131072 clustered-core 1024 nosync"
#define LUID 0xffff888012340000ULL

static struct comparison kept; /* by the last daemon that had something to keep */

static void keep(const struct saved *saved)
{
	struct bytes_reader reader;

	assert_string_equal(saved->uuid, HARNESS_UUID);
	bytes_reader_init(&reader, saved->bytes, saved->size);
	comparison_decode(&reader, &kept);
	assert_true(bytes_reader_done(&reader));
}

static void recall(struct engine *engine, const struct comparison *comparison)
{
	struct bytes_buffer buffer = {0};

	comparison_encode(comparison, &buffer);
	harness_recall_bytes(engine, SAVED_COMPARISON, HARNESS_UUID, buffer.data, buffer.size);
	bytes_free(&buffer);
}

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_COMPARISON)
		keep(saved);
	harness_save(context, saved);
}

/* Runs of the event-command, on any node. */
static struct {
	unsigned int count;
	struct harness_node *runner; /* NULL: the last one has ended */
	uint64_t serial;
	char message[200];
} events;

static void port_run(void *context, const struct engine_command *command)
{
	assert_string_equal(command->event, "verify-found");
	assert_string_equal(command->uuid, HARNESS_UUID);
	(void)snprintf(events.message, sizeof(events.message), "%s", command->message);
	events.count++;
	events.runner = context;
	events.serial = command->serial;
}

static void add_ports(struct engine_ports *ports)
{
	ports->save = port_save;
	ports->run_command = port_run;
}

static void compare(struct harness *harness, uint32_t node, uint64_t at_s, uint64_t regions,
		    uint64_t differing)
{
	const struct comparison comparison = {
		.said_s = at_s, .ended_s = at_s, .regions = regions, .differing = differing};

	assert_int_equal(engine_compared(harness_node(harness, node)->engine, harness->now_ms,
					 HARNESS_UUID, &comparison),
			 0);
	harness_run(harness);
}

static void expect(struct harness *harness, uint32_t node, uint32_t by, uint64_t ended_s,
		   uint64_t differing)
{
	const struct comparison *known = harness_log(harness, node).comparison;

	assert_non_null(known);
	assert_int_equal(known->node, by);
	assert_int_equal(known->ended_s, ended_s);
	assert_int_equal(known->differing, differing);
}

static void all_nodes_know_the_last_one(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE);

	(void)state;
	assert_null(harness_log(harness, 1).comparison);
	compare(harness, 2, 1000, 128, 4);
	for (uint32_t node = 1; node <= 3; node++)
		expect(harness, node, 2, 1000, 4);
	/* The clock of that node is behind. */
	compare(harness, 1, 500, 128, 0);
	for (uint32_t node = 1; node <= 3; node++)
		expect(harness, node, 1, 500, 0);
	/* Said once. */
	harness_count_from_here(harness);
	harness_advance(harness, 20000);
	for (uint32_t node = 1; node <= 3; node++)
		assert_int_equal(harness_node(harness, node)->messages, 0);
	harness_end(harness);
}

static void a_part_tells_of_differences_only(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	compare(harness, 1, 1000, 128, 0);
	compare(harness, 2, 2000, 127, 3);
	expect(harness, 1, 2, 1000, 3);
	harness_end(harness);
}

static void daemons_that_come_later_are_told(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, CORE);

	(void)state;
	harness->add_ports = add_ports;
	compare(harness, 2, 1000, 128, 4);
	harness_node_down(harness, 2);
	harness_kill(harness, 3);
	harness_start(harness, 3);
	harness_run(harness);
	harness_advance(harness, 1000);
	expect(harness, 3, 2, 1000, 4);
	/* It keeps that, for the next one. */
	assert_int_equal(kept.node, 2);
	assert_int_equal(kept.differing, 4);
	harness_free(harness);
}

static void what_an_earlier_daemon_kept_is_told(void **state)
{
	const struct comparison comparison = {
		.node = 2, .said_s = 3000, .ended_s = 3000, .regions = 128, .differing = 5};
	struct harness *harness = harness_new_active(2, LUID, CORE);

	(void)state;
	compare(harness, 1, 1000, 128, 0);
	harness_kill(harness, 2);
	harness_start(harness, 2);
	recall(harness_node(harness, 2)->engine, &comparison);
	harness_run(harness);
	harness_advance(harness, 5000);
	expect(harness, 1, 2, 3000, 5);
	expect(harness, 2, 2, 3000, 5);
	harness_free(harness);
}

/* Long enough for a new daemon to begin to report. */
static void expect_events(struct harness *harness, unsigned int count)
{
	harness_advance(harness, 15000);
	if (events.runner)
		engine_command_ended(events.runner->engine, harness->now_ms, events.serial, true,
				     "");
	events.runner = NULL;
	harness_advance(harness, 15000);
	assert_int_equal(events.count, count);
}

static void each_comparison_that_finds_something_is_one_event(void **state)
{
	const struct comparison bad_sectors = {.said_s = 5000, .regions = 128, .unreadable = 4};
	struct engine_settings settings;
	struct harness *harness;

	(void)state;
	engine_settings_init(&settings);
	settings.has_event_command = true;
	harness = harness_new_stopped(3, &settings);
	harness->add_ports = add_ports;
	harness_start_active(harness, LUID, CORE);
	compare(harness, 1, 1000, 128, 0);
	expect_events(harness, 0);
	compare(harness, 2, 2000, 128, 3);
	expect_events(harness, 1);
	assert_says(events.message, "found 3 regions in which the legs differ, and 0 with bad");
	harness_kill(harness, 1);
	harness_start(harness, 1);
	expect_events(harness, 1);
	compare(harness, 2, 3000, 128, 3);
	expect_events(harness, 2);
	compare(harness, 3, 4000, 128, 0);
	expect_events(harness, 2);
	assert_int_equal(engine_compared(harness_node(harness, 3)->engine, harness->now_ms,
					 HARNESS_UUID, &bad_sectors),
			 0);
	expect_events(harness, 3);
	assert_says(events.message, "found 0 regions in which the legs differ, and 4 with bad");
	harness_free(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_nodes_know_the_last_one),
		cmocka_unit_test(a_part_tells_of_differences_only),
		cmocka_unit_test(daemons_that_come_later_are_told),
		cmocka_unit_test(what_an_earlier_daemon_kept_is_told),
		cmocka_unit_test(each_comparison_that_finds_something_is_one_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

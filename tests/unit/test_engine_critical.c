/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The events about a mirror that is critical on some nodes, of which only some can deliver an event. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "common/uuidmap.h"
#include "tests/lib/engine_harness.h"

#define NODES     3
#define PERIOD_MS 5000
#define NODE(id)  (1U << (id))
#define ALL       (NODE(1) | NODE(2) | NODE(3))

static struct {
	unsigned int count;
	struct harness_node *runner;
	uint64_t serial; /* 0: the last run has ended */
	char last[COMMAND_TEXT_SIZE + 32];
} events;

static void port_run(void *context, const struct engine_command *command)
{
	assert_string_equal(command->uuid, HARNESS_UUID);
	(void)snprintf(events.last, sizeof(events.last), "%s: %s", command->event,
		       command->message);
	events.count++;
	events.runner = context;
	events.serial = command->serial;
}

static void add_ports(struct engine_ports *ports)
{
	ports->run_command = port_run;
}

static struct harness *start(void)
{
	struct engine_settings settings;
	struct harness *harness;

	memset(&events, 0, sizeof(events));
	engine_settings_init(&settings);
	settings.has_event_command = true;
	harness = harness_new_stopped(NODES, &settings);
	harness->add_ports = add_ports;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(harness, node);
	return harness;
}

/* For so many periods, the mirror is critical on the nodes in `critical_on`, and those in `mute` can deliver nothing. */
static void live(struct harness *harness, int periods, unsigned int critical_on, unsigned int mute)
{
	struct engine_critical mirror = {HARNESS_UUID, "no disks"};
	struct uuidmap one = {0}, none = {0};

	uuidmap_add(&one, mirror.uuid, &mirror);
	while (periods--) {
		for (uint32_t node = 1; node <= NODES; node++)
			engine_report_trouble(harness_node(harness, node)->engine, harness->now_ms,
					      critical_on & NODE(node) ? &one : &none,
					      mute & NODE(node));
		harness_advance(harness, PERIOD_MS);
		if (events.serial)
			engine_command_ended(events.runner->engine, harness->now_ms, events.serial,
					     true, "");
		events.serial = 0;
	}
	(void)uuidmap_remove(&one, mirror.uuid);
}

static void any_node_that_can_deliver_reports_it_once(void **state)
{
	(void)state;
	for (unsigned int critical_on = NODE(1); critical_on <= ALL; critical_on += NODE(1))
		for (unsigned int mute = 0; mute < ALL; mute += NODE(1)) {
			struct harness *harness = start();

			live(harness, 8, critical_on, mute);
			assert_int_equal(events.count, 1);
			assert_false(mute & NODE(events.runner->id));
			assert_says(events.last, "mirror-critical: on node");
			assert_says(events.last, "no disks");
			live(harness, 8, 0, mute);
			assert_int_equal(events.count, 2);
			assert_says(events.last, "mirror-recovered");
			harness_free(harness);
		}
}

static void a_trouble_that_passes_is_no_event(void **state)
{
	struct harness *harness = start();

	(void)state;
	live(harness, 4, 0, 0);
	live(harness, 1, NODE(2), 0);
	live(harness, 8, 0, 0);
	assert_int_equal(events.count, 0);
	harness_free(harness);
}

static void it_is_reported_when_a_node_becomes_able_to(void **state)
{
	struct harness *harness = start();

	(void)state;
	live(harness, 8, ALL, ALL);
	assert_int_equal(events.count, 0);
	live(harness, 2, ALL, NODE(1) | NODE(2));
	assert_int_equal(events.count, 1);
	assert_says(events.last, "on nodes 1,2,3");
	harness_free(harness);
}

static void a_restart_of_any_daemon_is_no_event(void **state)
{
	struct harness *harness = start();

	(void)state;
	live(harness, 8, NODE(3), 0);
	for (uint32_t node = 1; node <= NODES; node++) {
		harness_kill(harness, node);
		harness_start(harness, node);
		/* A new daemon may need a minute to find out. */
		live(harness, node == 3 ? 13 : 0, 0, 0);
		live(harness, 30, NODE(3), 0);
		assert_int_equal(events.count, 1);
	}
	live(harness, 8, NODE(2) | NODE(3), 0);
	assert_int_equal(events.count, 2);
	assert_says(events.last, "on nodes 2,3");
	harness_free(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_node_that_can_deliver_reports_it_once),
		cmocka_unit_test(a_trouble_that_passes_is_no_event),
		cmocka_unit_test(it_is_reported_when_a_node_becomes_able_to),
		cmocka_unit_test(a_restart_of_any_daemon_is_no_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

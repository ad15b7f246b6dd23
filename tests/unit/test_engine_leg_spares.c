/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two mirrors that have no node in common name the same spare: one gets it. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define NODES      3
#define MIRRORS    2
#define CONFIGURED 5
#define SPARE      2 /* its place */
#define LONG_MS    200000

/* Mirror i is on node i + 2; the server, node 1, has none. */
static const char *const uuids[MIRRORS] = {"mirror-a", "mirror-b"};

static struct {
	struct harness *harness;
	struct mirror {
		bool is_active, is_asked, is_changing, is_to_resume;
		uint16_t failing;
		uint64_t luid;
		struct legs_layout layout, next;
		bool sees_data; /* on the disk that it names as its spare */
	} mirrors[MIRRORS];
	struct {
		uint8_t bytes[128];
		size_t size;
	} saved[NODES + 1][MIRRORS];
} lab;

static size_t index_of(const char *uuid)
{
	return strcmp(uuid, uuids[0]) != 0;
}

static uint32_t node_of(size_t index)
{
	return (uint32_t)index + 2;
}

static struct engine *engine_of(size_t index)
{
	return harness_node(lab.harness, node_of(index))->engine;
}

/* Calls on nodes without the mirror stay unanswered. */
static struct mirror *find(const struct harness_node *node, const char *uuid)
{
	static struct mirror elsewhere;

	return node->id == node_of(index_of(uuid)) ? &lab.mirrors[index_of(uuid)] : &elsewhere;
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)configured_id;
	(void)layout;
	(void)orders;
	find(context, uuid)->is_asked = true;
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)configured_id;
	find(context, uuid)->is_changing = true;
	find(context, uuid)->next = *layout;
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	(void)configured_id;
	(void)layout;
	find(context, uuid)->is_to_resume = true;
}

static void port_keep(void *context, const char *uuid, const void *bytes, size_t size)
{
	uint32_t node = ((struct harness_node *)context)->id;

	memcpy(lab.saved[node][index_of(uuid)].bytes, bytes, size);
	lab.saved[node][index_of(uuid)].size = size;
}

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_LEGS)
		port_keep(context, saved->uuid, saved->bytes, saved->size);
	harness_save(context, saved);
}

static void add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->save = port_save;
}

static const char *constructor(uint32_t devices_id)
{
	static char text[64];

	(void)snprintf(text, sizeof(text), "131072 clustered-core 1024 devices:%u", devices_id);
	return text;
}

static void look(size_t index)
{
	const struct mirror *mirror = &lab.mirrors[index];
	struct legs_sight sight = {
		.table_id = mirror->layout.devices_id,
		.configured = 3,
		.spares = 1,
		.failing = mirror->failing,
		.may_be_empty = mirror->sees_data ? 0 : 1U << SPARE,
		.obstacles[SPARE] = mirror->sees_data ? OBSTACLE_DATA : OBSTACLE_NONE,
	};

	engine_legs_seen(engine_of(index), lab.harness->now_ms, uuids[index], 0, &sight);
}

static void change_table(size_t index)
{
	struct mirror *mirror = &lab.mirrors[index];
	uint32_t id =
		mirror->next.devices_id == mirror->layout.devices_id ? 0 : mirror->next.devices_id;

	if (id) {
		harness_construct(lab.harness, node_of(index), mirror->luid + 1, constructor(id));
		harness_suspend(lab.harness, node_of(index), mirror->luid);
	}
	engine_legs_changed(engine_of(index), lab.harness->now_ms, uuids[index], 0, id);
}

static void use_table(size_t index)
{
	struct mirror *mirror = &lab.mirrors[index];

	harness_resume(lab.harness, node_of(index), mirror->luid + 1);
	harness_ask(lab.harness, node_of(index), ULOG_DTR, mirror->luid++);
	mirror->layout = mirror->next;
	engine_legs_changed(engine_of(index), lab.harness->now_ms, uuids[index], 0, 0);
}

static bool take(bool *flag)
{
	bool was_set = *flag;

	*flag = false;
	return was_set;
}

static void wait_ms(uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 250) {
		harness_advance(lab.harness, 250);
		for (size_t i = 0; i < MIRRORS; i++) {
			struct mirror *mirror = &lab.mirrors[i];

			lab.harness->uuid = uuids[i];
			if (mirror->is_active && take(&mirror->is_asked))
				look(i);
			if (mirror->is_active && take(&mirror->is_changing))
				change_table(i);
			if (mirror->is_active && take(&mirror->is_to_resume))
				use_table(i);
			harness_run(lab.harness);
		}
	}
}

static void start_daemons(void)
{
	lab.harness = harness_new_stopped(NODES, NULL);
	lab.harness->add_ports = add_ports;
	for (uint32_t node = 1; node <= NODES; node++) {
		harness_start(lab.harness, node);
		for (size_t i = 0; i < MIRRORS; i++)
			if (lab.saved[node][i].size)
				harness_recall_bytes(harness_node(lab.harness, node)->engine,
						     SAVED_LEGS, uuids[i], lab.saved[node][i].bytes,
						     lab.saved[node][i].size);
	}
	harness_run(lab.harness);
}

static void activate(size_t index)
{
	struct mirror *mirror = &lab.mirrors[index];

	lab.harness->uuid = uuids[index];
	harness_activate(lab.harness, node_of(index), mirror->luid,
			 constructor(mirror->layout.devices_id));
	mirror->is_active = true;
}

static bool has_spare(size_t index)
{
	return legs_uses(&lab.mirrors[index].layout, SPARE);
}

/* The second legs of both fail at the same time. Returns the mirror that does not get the spare. */
static size_t compete(void)
{
	memset(&lab, 0, sizeof(lab));
	start_daemons();
	for (size_t i = 0; i < MIRRORS; i++) {
		lab.mirrors[i] = (struct mirror){.luid = 1, .layout.devices_id = CONFIGURED};
		activate(i);
	}
	wait_ms(3000);
	for (size_t i = 0; i < MIRRORS; i++) {
		lab.mirrors[i].failing = 1U << 1;
		engine_leg_failed(engine_of(i), lab.harness->now_ms, uuids[i]);
	}
	wait_ms(LONG_MS);
	assert_int_equal(has_spare(0) + has_spare(1), 1);
	return has_spare(0);
}

static void keep_obstacle(void *context, const struct engine_log_status *log)
{
	if (strcmp(log->uuid, lab.harness->uuid) == 0)
		strcpy(context, log->legs[SPARE].obstacle);
}

static void assert_obstacle(size_t index, const char *part)
{
	char text[256] = "";

	lab.harness->uuid = uuids[index];
	engine_status_logs(engine_of(index), text, keep_obstacle);
	if (!strstr(text, part))
		fail_msg("\"%s\" is not in \"%s\"", part, text);
}

static void one_mirror_gets_a_shared_spare(void **state)
{
	size_t loser = compete();

	(void)state;
	assert_obstacle(loser, "has taken a spare, which may be this disk");
	lab.mirrors[0].sees_data = lab.mirrors[1].sees_data = true;
	wait_ms(LONG_MS);
	assert_false(has_spare(loser));
	assert_obstacle(loser, "it is not empty, and may be the spare that mirror");
	harness_free(lab.harness);
}

/* Its node has last seen the disk before the other mirror wrote to it. */
static void an_old_view_of_the_spare_does_not_count(void **state)
{
	size_t loser = compete();

	(void)state;
	lab.mirrors[loser].is_active = false;
	lab.mirrors[0].sees_data = lab.mirrors[1].sees_data = true;
	wait_ms(LONG_MS);
	assert_false(lab.mirrors[loser].is_changing);
	harness_free(lab.harness);
}

static void a_spare_that_stays_empty_is_another_disk(void **state)
{
	size_t loser = compete();

	(void)state;
	lab.mirrors[!loser].sees_data = true;
	wait_ms(20000);
	assert_true(has_spare(loser));
	harness_free(lab.harness);
}

static void a_stopped_mirror_keeps_its_spare_over_a_restart(void **state)
{
	size_t loser = compete();

	(void)state;
	harness_free(lab.harness);
	lab.mirrors[!loser].is_active = false;
	start_daemons();
	activate(loser);
	wait_ms(LONG_MS);
	assert_false(has_spare(loser));
	assert_obstacle(loser, "if it is not, run 'clogctl leg");
	assert_int_equal(engine_set_leg_offline(engine_of(loser), lab.harness->now_ms, uuids[loser],
						SPARE, false),
			 ENGINE_OFFLINE_ORDERED);
	wait_ms(10000);
	assert_true(has_spare(loser));
	harness_free(lab.harness);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_mirror_gets_a_shared_spare),
		cmocka_unit_test(an_old_view_of_the_spare_does_not_count),
		cmocka_unit_test(a_spare_that_stays_empty_is_another_disk),
		cmocka_unit_test(a_stopped_mirror_keeps_its_spare_over_a_restart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

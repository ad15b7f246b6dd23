/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts, stops and reloads, against a device-mapper that notes its calls. test_helper_change.c tests changes of legs. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/dm/dm_top.h"
#include "daemons/shared/stack/executor.h"
#include "daemons/shared/stack/record_line.h"

#define SECTORS 8192

static const struct legs_names names = {"top", "read", "write"};
static struct dm_state present;
static char calls[1024];
static char tables[STACK_ROLES][MIRROR_LINE_SIZE + 64];
static const char *failing_call; /* fails once */
static int failure;

static int call(const char *verb, const char *name)
{
	char text[DEVICE_NAME_SIZE];

	(void)snprintf(text, sizeof(text), "%s %s", verb, name);
	text_append(calls, sizeof(calls), "%s%s", *calls ? ", " : "", text);
	if (!failing_call || strcmp(text, failing_call) != 0)
		return 0;
	failing_call = NULL;
	return failure;
}

static void begin(const char *failing, int error)
{
	*calls = '\0';
	failing_call = failing;
	failure = error;
	present = (struct dm_state){.exists = true, .has_live = true, .number = "253:7"};
}

/* --- device-mapper --- */

int dm_table_state(const char *name, struct dm_state *state)
{
	(void)name;
	*state = present;
	return 0;
}

int dm_table_status(const char *name, struct dm_table *table)
{
	(void)table;
	return call("status", name);
}

int dm_table_load(const char *name, const struct dm_table *table)
{
	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++)
		if (strcmp(name, executor_name(&names, role)) == 0)
			(void)snprintf(tables[role], sizeof(tables[role]), "%u %s %s",
				       (unsigned int)table->length_sectors, table->type,
				       table->parameters);
	return call("load", name);
}

int dm_table_load_again(const char *name)
{
	return call("load again", name);
}

int dm_table_create_internal(const char *name)
{
	return call("create hidden", name);
}

int dm_table_clear(const char *name)
{
	return call("clear", name);
}

int dm_table_suspend(const char *name)
{
	return call("suspend", name);
}

int dm_table_suspend_above(const char *name, unsigned int seconds)
{
	assert_true(seconds > 0);
	return call("try to suspend", name);
}

int dm_table_resume(const char *name, bool is_internal)
{
	return call(is_internal ? "resume hidden" : "resume", name);
}

int dm_table_remove(const char *name)
{
	return call("remove hidden", name);
}

int dm_top_create(const char *name)
{
	return call("create", name);
}

int dm_top_start(const char *name, uint32_t *cookie)
{
	*cookie = 1;
	return call("start", name);
}

int dm_top_remove(const char *name)
{
	return call("remove", name);
}

/* --- tests --- */

/* Three legs and a spare. The line must not be copied. */
static void make_line(size_t first_leg, struct mirror_line *line)
{
	static const struct record_settings settings = {
		.uuid = "0badcafe-m",
		.region_size_sectors = 1024,
		.switches.block_on_error = true,
		.has_reserve = true,
		.log_type = MIRROR_LOG_OF_KERNEL,
	};
	static const struct disk_devices disks = {
		.list.shape = {.devices_id = 3, .count = 4, .spares = 1, .has_log = true},
		.numbers = {"8:1", "8:2", "8:3", "8:4", [LEGS_LOG_PLACE] = "8:9"},
	};

	record_line_make(&settings, &disks, line);
	mirror_line_put_first(line, first_leg);
}

static struct executor starter(const struct mirror_line *line, uint8_t readable_legs)
{
	struct executor executor = {.names = &names, .line = line};

	executor.observed.readable_legs = readable_legs;
	executor.observed.reserved_sectors = mirror_line_reserved_sectors(line);
	executor.observed.agreed_sectors = SECTORS;
	executor.wanted.goal = STACK_GOAL_START;
	return executor;
}

static void a_start_resumes_the_top_device_last(void **state)
{
	struct mirror_line line;

	(void)state;
	make_line(0, &line);
	line.is_nosync = true;
	for (int holds_reads = 0; holds_reads < 2; holds_reads++) {
		struct executor executor = starter(&line, 2);

		begin(NULL, 0);
		assert_int_equal(executor_run(&executor), 0);
		assert_string_equal(calls, "create top, create hidden read, create hidden write, "
					   "load read, load write, load top, "
					   "resume hidden write, resume hidden read");
		begin(NULL, 0);
		executor.barrier = STACK_BARRIER_OPEN;
		executor.wanted.holds_reads = holds_reads;
		assert_int_equal(executor_run(&executor), 0);
		assert_string_equal(calls, holds_reads ? "suspend read, start top" : "start top");
	}
	assert_string_equal(tables[STACK_TOP], "7168 delay 253:7 0 0 253:7 0 0");
	assert_string_equal(tables[STACK_READ],
			    "8192 mirror core 2 8192 nosync 2 8:1 0 8:2 0 1 handle_errors");
	assert_string_equal(tables[STACK_WRITE],
			    "8192 mirror userspace 10 0badcafe-m clustered-disk 8:9 1024 labelled "
			    "reserve block_on_error "
			    "nosync devices:3 spare:8:4 3 8:1 0 8:2 0 8:3 0 1 handle_errors");
}

static void a_start_reads_and_names_first_the_leg_with_all_data(void **state)
{
	static const char *const endings[] = {
		"devices:3 spare:8:4 3 8:1 0 8:2 0 8:3 0",
		"devices:3 first:2 spare:8:4 3 8:2 0 8:1 0 8:3 0",
		"devices:3 first:3 spare:8:4 3 8:3 0 8:1 0 8:2 0",
		"devices:3 first:4 spare:8:1 3 8:4 0 8:2 0 8:3 0",
	};

	(void)state;
	for (size_t place = 0; place < ARRAY_SIZE(endings); place++) {
		struct mirror_line line;
		struct executor executor;
		char reads[32];

		make_line(place, &line);
		executor = starter(&line, 1);
		begin(NULL, 0);
		assert_int_equal(executor_run(&executor), 0);
		(void)snprintf(reads, sizeof(reads), "8192 linear 8:%zu 0", place + 1);
		assert_string_equal(tables[STACK_READ], reads);
		assert_non_null(strstr(tables[STACK_WRITE], endings[place]));
	}
}

static void a_step_that_fails_is_named(void **state)
{
	struct mirror_line line;
	struct executor executor;

	(void)state;
	make_line(0, &line);
	executor = starter(&line, 1);
	begin("load write", -ENOMEM);
	assert_int_equal(executor_run(&executor), -ENOMEM);
	assert_string_equal(activity_text(), "load a table for write");
}

static void check_stop(const char *failing, int error, const char *expected)
{
	struct executor executor = {.names = &names, .wanted.goal = STACK_GOAL_STOP};

	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++)
		executor.observed.devices[role].exists = true;
	begin(failing, error);
	assert_int_equal(executor_run(&executor), 0);
	assert_string_equal(calls, expected);
}

static void a_stop_tries_again_unless_the_device_is_gone(void **state)
{
	(void)state;
	check_stop("remove top", -ENXIO, "remove top, remove hidden write, remove hidden read");
	check_stop("remove top", -EBUSY,
		   "remove top, remove top, remove hidden write, remove hidden read");
	check_stop("remove hidden read", -ENOMEM,
		   "remove top, remove hidden write, remove hidden read, remove hidden read");
}

static void a_reload_leaves_nothing_suspended_or_loaded(void **state)
{
	static const struct {
		const char *failing;
		int result;
		const char *calls;
	} cases[] = {
		{NULL, 0, "load again m, suspend /253:7, resume /253:7"},
		{"load again m", -ENOMEM, "load again m"},
		{"suspend /253:7", -ENOMEM, "load again m, suspend /253:7, clear /253:7"},
		{"resume /253:7", 0, "load again m, suspend /253:7, resume /253:7, resume /253:7"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin(cases[i].failing, -ENOMEM);
		assert_int_equal(executor_renew("m", STACK_GOAL_RELOAD, NULL), cases[i].result);
		assert_string_equal(calls, cases[i].calls);
	}
	begin("try to suspend /253:7", -ETIMEDOUT);
	assert_int_equal(executor_renew("m", STACK_GOAL_RELOAD,
					&(struct dm_table){.type = "delay"}),
			 -ETIMEDOUT);
	assert_string_equal(calls, "load m, try to suspend /253:7, clear /253:7");
}

static void what_somebody_else_has_begun_is_left_alone(void **state)
{
	/* For a device that is idle, suspended, loaded, and both. NULL: it is busy. */
	static const char *const expected[][4] = {
		[STACK_GOAL_RELOAD] = {"load again m, suspend /253:7, resume hidden /253:7"},
		[STACK_GOAL_SUSPEND_RESUME] = {"suspend /253:7, resume hidden /253:7"},
		[STACK_GOAL_SUSPEND] = {"suspend /253:7", "", NULL, ""},
		[STACK_GOAL_RESUME] = {"", "resume hidden /253:7", "", NULL},
	};

	(void)state;
	for (enum stack_goal goal = STACK_GOAL_RELOAD; goal <= STACK_GOAL_RESUME; goal++) {
		for (int i = 0; i < 4; i++) {
			begin(NULL, 0);
			present.is_internal = true;
			present.suspended = i & 1;
			present.has_loaded = i & 2;
			assert_int_equal(executor_renew("m", goal, NULL),
					 expected[goal][i] ? 0 : -EBUSY);
			assert_string_equal(calls, expected[goal][i] ? expected[goal][i] : "");
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_start_resumes_the_top_device_last),
		cmocka_unit_test(a_start_reads_and_names_first_the_leg_with_all_data),
		cmocka_unit_test(a_step_that_fails_is_named),
		cmocka_unit_test(a_stop_tries_again_unless_the_device_is_gone),
		cmocka_unit_test(a_reload_leaves_nothing_suspended_or_loaded),
		cmocka_unit_test(what_somebody_else_has_begun_is_left_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

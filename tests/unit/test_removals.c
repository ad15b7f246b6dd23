/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "daemons/clogd/runtime/loop/removals.h"

#define START_MS 1000

static struct world {
	struct removals removals;
	bool has_table;
	const char *closing; /* the log whose device is */
	unsigned int sent;
} world;

static bool has_table(void *context, const char *uuid)
{
	(void)context, (void)uuid;
	return world.has_table;
}

static bool is_closing(void *context, const char *uuid)
{
	(void)context;
	return strcmp(world.closing, uuid) == 0;
}

static void count(void *context, const struct ulog_reply *reply)
{
	(void)context, (void)reply;
	world.sent++;
}

static int set_up(void **state)
{
	(void)state;
	world = (struct world){
		.removals = {.has_table = has_table, .is_closing = is_closing, .send = count},
		.closing = "",
	};
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	removals_end(&world.removals);
	return 0;
}

static uint64_t answer(enum ulog_type type, int error)
{
	struct ulog_reply reply = {.uuid = "m", .type = type, .error = error};

	removals_reply(&world.removals, &reply, START_MS);
	return removals_follow(&world.removals, START_MS);
}

static unsigned int sent_after(uint64_t ms)
{
	(void)removals_follow(&world.removals, START_MS + ms);
	return world.sent;
}

static void only_the_end_of_a_table_waits_for_its_log_device(void **state)
{
	(void)state;
	world.closing = "m";
	answer(ULOG_CTR, 0);
	answer(ULOG_FLUSH, -EIO);
	assert_int_equal(world.sent, 2);
	answer(ULOG_DTR, 0);
	answer(ULOG_CTR, -EINVAL);
	assert_int_equal(sent_after(1), 2);
	world.closing = "";
	assert_int_equal(sent_after(2), 4);
}

static void a_removal_waits_for_all_helpers_of_its_mirror(void **state)
{
	(void)state;
	removals_helper_begins(&world.removals, "m");
	removals_helper_begins(&world.removals, "m");
	answer(ULOG_DTR, 0);
	removals_helper_ended(&world.removals, "m");
	assert_int_equal(sent_after(1), 0);
	removals_helper_ended(&world.removals, "m");
	assert_int_equal(sent_after(2), 1);
}

static void other_mirrors_delay_nothing(void **state)
{
	(void)state;
	world.closing = "other";
	removals_helper_begins(&world.removals, "other");
	assert_true(answer(ULOG_DTR, 0) == UINT64_MAX);
	assert_int_equal(world.sent, 1);
}

static void a_device_that_hangs_is_given_up(void **state)
{
	(void)state;
	world.closing = "m";
	assert_int_equal(answer(ULOG_DTR, 0), START_MS + REMOVALS_WAIT_MS);
	assert_int_equal(sent_after(REMOVALS_WAIT_MS - 1), 0);
	assert_int_equal(sent_after(REMOVALS_WAIT_MS), 1);
}

static void a_reload_waits_briefly_and_for_no_helper(void **state)
{
	(void)state;
	world.has_table = true;
	removals_helper_begins(&world.removals, "m");
	answer(ULOG_DTR, 0);
	assert_int_equal(world.sent, 1);
	world.closing = "m";
	assert_int_equal(answer(ULOG_DTR, 0), START_MS + REMOVALS_RELOAD_WAIT_MS);
	assert_int_equal(world.sent, 1);
}

static void a_daemon_that_ends_leaves_no_answer_behind(void **state)
{
	(void)state;
	world.closing = "m";
	answer(ULOG_DTR, 0);
	removals_end(&world.removals);
	assert_int_equal(world.sent, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_the_end_of_a_table_waits_for_its_log_device),
		TEST(a_removal_waits_for_all_helpers_of_its_mirror),
		TEST(other_mirrors_delay_nothing),
		TEST(a_device_that_hangs_is_given_up),
		TEST(a_reload_waits_briefly_and_for_no_helper),
		TEST(a_daemon_that_ends_leaves_no_answer_behind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A kernel that hears that all regions are in sync forgets which legs have failed. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "tests/lib/engine_harness.h"

#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL

static unsigned int reads; /* of errors, asked for */
static uint64_t events;    /* of device-mapper; 0: not known */

static void port_read_errors(void *context, const char *uuid)
{
	(void)context;
	assert_string_equal(uuid, HARNESS_UUID);
	reads++;
}

static uint64_t port_events(void *context)
{
	(void)context;
	return events;
}

static void add_ports(struct engine_ports *ports)
{
	ports->events = port_events;
	ports->read_errors = port_read_errors;
}

static struct harness *start(const char *constructor)
{
	reads = 0;
	events = 0;
	return harness_new_active_with(2, LUID, constructor, add_ports);
}

/* Its answer takes some time. */
static uint32_t ask_again(struct harness *harness)
{
	uint32_t question = harness_send(harness, 1, ULOG_GET_SYNC_COUNT, LUID);

	assert_false(harness_is_answered(harness, 1, question));
	harness_advance(harness, 10);
	return question;
}

static void answer(struct harness *harness, int result)
{
	engine_errors_read(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID, result);
	harness_run(harness);
}

static uint64_t count_in(struct harness *harness, uint32_t request)
{
	const struct ulog_reply *reply = harness_answer(harness, 1, request);
	uint64_t count = 0;

	assert_int_equal(reply->error, 0);
	assert_int_equal(reply->data_size, sizeof(count));
	memcpy(&count, reply->data, sizeof(count));
	return count;
}

static void the_first_question_comes_before_any_error(void **state)
{
	struct harness *harness = start(DISK " nosync");

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	assert_int_equal(reads, 0);
	harness_end(harness);
}

static void later_its_errors_are_read_before_the_answer(void **state)
{
	struct harness *harness = start(DISK " nosync");
	uint32_t question;

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	question = ask_again(harness);
	assert_int_equal(reads, 1);
	assert_false(harness_is_answered(harness, 1, question));
	/* Whoever reads them asks too. */
	assert_int_equal(harness_sync_count(harness, 1, LUID), 127);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	assert_int_equal(reads, 1);
	harness_end(harness);
}

static void ask_status(struct harness *harness)
{
	(void)harness_sync_count(harness, 1, LUID);
	(void)harness_ask(harness, 1, ULOG_STATUS_INFO, LUID);
}

/* Its worker has heard "all" at once, and a second status comes while the errors are read for the first. */
static void a_status_that_got_less_does_not_make_a_labelled_table_late(void **state)
{
	struct harness *harness = start(DISK " nosync labelled devices:1");
	uint32_t question;

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	(void)ask_again(harness);
	ask_status(harness);
	ask_status(harness);
	answer(harness, 0);
	(void)harness_ask(harness, 1, ULOG_STATUS_INFO, LUID);
	harness_advance(harness, 2000);
	question = ask_again(harness);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	harness_end(harness);
}

/* The module asks like a status after each suspend, and keeps no marks until it hears "all". */
static void the_constructors_question_does_not_make_a_labelled_table_late(void **state)
{
	struct harness *harness = harness_new_with(1, NULL, add_ports);
	uint32_t question;

	(void)state;
	events = 0;
	harness_construct(harness, 1, LUID, DISK " nosync labelled devices:1");
	(void)harness_sync_count(harness, 1, LUID);
	harness_resume(harness, 1, LUID);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	(void)ask_again(harness);
	ask_status(harness);
	ask_status(harness);
	answer(harness, 0);
	(void)harness_ask(harness, 1, ULOG_STATUS_INFO, LUID);
	harness_advance(harness, 2000);
	question = ask_again(harness);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	harness_end(harness);
}

static unsigned int suspends_for_a_kept_mark(const char *constructor)
{
	struct harness *harness = harness_new_active(2, LUID, constructor);
	unsigned int cycles;

	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_mark_flush(harness, 1, LUID, 3);
	harness_advance(harness, 20000);
	cycles = harness_node(harness, 1)->cycles;
	harness_end(harness);
	return cycles;
}

/* Under a steady load the module clears nothing, which is also what a kernel does after a failed flush. */
static void a_labelled_table_need_not_prove_that_it_clears(void **state)
{
	(void)state;
	assert_int_equal(suspends_for_a_kept_mark(DISK " nosync labelled devices:1"), 0);
	assert_int_equal(suspends_for_a_kept_mark(DISK " nosync devices:1"), 1);
}

/* The kernel repeats a question whose answer it has not got. Here it then hears less, because errors are being read. */
static void lose_first_answer(uint64_t repeat_ms, uint64_t pause_ms)
{
	struct harness *harness = start(DISK " nosync labelled devices:1");
	uint32_t question;

	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	harness_advance(harness, repeat_ms);
	(void)ask_again(harness);
	ask_status(harness);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 127);
	answer(harness, 0);
	(void)harness_ask(harness, 1, ULOG_STATUS_INFO, LUID);
	harness_advance(harness, pause_ms);
	question = harness_send(harness, 1, ULOG_GET_SYNC_COUNT, LUID);
	harness_advance(harness, 10);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 127);
	harness_end(harness);
}

static void a_labelled_table_that_missed_the_answer_is_late(void **state)
{
	(void)state;
	lose_first_answer(15000, 10);
	lose_first_answer(15000, 2000);
	lose_first_answer(10, 2000);
}

static void nothing_is_read_while_nothing_happens(void **state)
{
	struct harness *harness = start(DISK " nosync");
	uint32_t question;

	(void)state;
	events = 7;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	question = ask_again(harness);
	assert_int_equal(count_in(harness, question), 128);
	/* It tells that it is in sync. */
	events = 8;
	question = ask_again(harness);
	assert_int_equal(count_in(harness, question), 128);
	assert_int_equal(reads, 0);
	events = 9;
	question = ask_again(harness);
	assert_false(harness_is_answered(harness, 1, question));
	assert_int_equal(reads, 1);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	question = ask_again(harness);
	assert_int_equal(count_in(harness, question), 128);
	assert_int_equal(reads, 1);
	harness_end(harness);
}

static void one_with_errors_keeps_them_and_gets_another_table(void **state)
{
	struct harness *harness = start(DISK " nosync");
	uint32_t question;

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	question = ask_again(harness);
	answer(harness, LEGS_HAD_ERRORS);
	assert_int_equal(count_in(harness, question), 127);
	assert_int_equal(harness_sync_count(harness, 1, LUID), 127);
	assert_int_equal(reads, 1);
	harness_advance(harness, 1000);
	assert_int_equal(harness_node(harness, 1)->renewals, 1);
	harness_end(harness);
}

static void after_a_resync_they_are_read_as_well(void **state)
{
	struct harness *harness = start(DISK);
	uint32_t question;

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 0);
	assert_int_equal(harness_recover(harness, 1, LUID), 128);
	question = ask_again(harness);
	assert_int_equal(reads, 1);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	harness_end(harness);
}

/* The kernel's worker does nothing else meanwhile. */
static void a_kernel_whose_errors_cannot_be_read_does_not_wait_for_ever(void **state)
{
	struct harness *harness = start(DISK " nosync");
	uint32_t question;

	(void)state;
	assert_int_equal(harness_sync_count(harness, 1, LUID), 128);
	question = ask_again(harness);
	harness_advance(harness, 3000);
	assert_int_equal(count_in(harness, question), 127);
	answer(harness, DEVICE_GONE);
	question = ask_again(harness);
	assert_int_equal(reads, 2);
	answer(harness, 0);
	assert_int_equal(count_in(harness, question), 128);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_question_comes_before_any_error),
		cmocka_unit_test(later_its_errors_are_read_before_the_answer),
		cmocka_unit_test(a_status_that_got_less_does_not_make_a_labelled_table_late),
		cmocka_unit_test(the_constructors_question_does_not_make_a_labelled_table_late),
		cmocka_unit_test(a_labelled_table_need_not_prove_that_it_clears),
		cmocka_unit_test(a_labelled_table_that_missed_the_answer_is_late),
		cmocka_unit_test(nothing_is_read_while_nothing_happens),
		cmocka_unit_test(one_with_errors_keeps_them_and_gets_another_table),
		cmocka_unit_test(after_a_resync_they_are_read_as_well),
		cmocka_unit_test(a_kernel_whose_errors_cannot_be_read_does_not_wait_for_ever),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

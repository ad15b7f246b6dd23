/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which errors of a mirror's kernel need another table. */
#include "tests/unit/unit.h"

#include "daemons/clogd/helper/probe/leg_errors.h"

static void writes_that_a_leg_missed_count(void **state)
{
	(void)state;
	for (size_t complete = 1; complete <= 2; complete++) {
		assert_true(leg_errors_count("DA", 0, complete, false));
		assert_true(leg_errors_count("AD", 1, complete, false));
		assert_true(leg_errors_count("FA", 0, complete, false));
		assert_true(leg_errors_count("AS", 1, complete, false));
		assert_false(leg_errors_count("AD", 0, complete, false));
		assert_false(leg_errors_count("RA", 0, complete, false));
	}
}

static void a_place_that_cannot_be_read_counts_only_if_all_legs_are_complete(void **state)
{
	(void)state;
	assert_false(leg_errors_count("SA", 0, 1, false));
	assert_false(leg_errors_count("SAA", 0, 2, false));
	assert_true(leg_errors_count("SA", 0, 2, false));
}

static void a_copy_reads_the_first_leg_and_writes_the_others(void **state)
{
	(void)state;
	assert_true(leg_errors_are_of_reads("SS", 0));
	assert_false(leg_errors_are_of_reads("SS", 1));
	assert_true(leg_errors_are_of_reads("DR", 1));
	assert_false(leg_errors_are_of_reads("DR", 0));
}

/* A kernel reads no leg again that it had any error of: two disks with a bad sector each would end all reads. */
static void errors_of_reads_count_when_no_leg_is_left_to_read(void **state)
{
	(void)state;
	assert_true(leg_errors_count("RR", 0, 2, false));
	assert_true(leg_errors_count("RR", 1, 2, false));
	assert_false(leg_errors_count("RR", 2, 2, false));
	assert_false(leg_errors_count("RAR", 0, 3, false));
	/* For the other one it gets another table anyway. */
	assert_false(leg_errors_count("RD", 0, 2, false));
	assert_true(leg_errors_count("RD", 1, 2, false));
}

static void an_error_of_the_first_leg_stops_reads_during_a_resync(void **state)
{
	(void)state;
	assert_true(leg_errors_count("RA", 0, 2, true));
	assert_false(leg_errors_count("RA", 0, 2, false));
	assert_false(leg_errors_count("RA", 1, 2, true));
	assert_false(leg_errors_count("AR", 1, 2, true));
	assert_false(leg_errors_count("RA", 0, 1, true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(writes_that_a_leg_missed_count),
		cmocka_unit_test(an_error_of_the_first_leg_stops_reads_during_a_resync),
		cmocka_unit_test(a_place_that_cannot_be_read_counts_only_if_all_legs_are_complete),
		cmocka_unit_test(a_copy_reads_the_first_leg_and_writes_the_others),
		cmocka_unit_test(errors_of_reads_count_when_no_leg_is_left_to_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

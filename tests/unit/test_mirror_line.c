/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel's line of a mirror, with other legs. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "daemons/shared/dm/mirror_line.h"

#define LINE                                                                       \
	"userspace 6 mirror-1 clustered-disk 254:3 1024 sync devices:5 2 254:1 0 " \
	"254:2 2048 1 handle_errors"

static void a_line_is_taken_apart(void **state)
{
	struct mirror_line line;

	(void)state;
	assert_int_equal(mirror_line_parse(LINE, &line), 0);
	assert_string_equal(line.uuid, "mirror-1");
	assert_int_equal(line.devices_id, 5);
	assert_int_equal(line.leg_count, 2);
	assert_string_equal(line.legs[1].device, "254:2");
	assert_string_equal(line.legs[1].offset, "2048");
	assert_int_equal(line.feature_count, 1);
}

static void it_gets_other_legs_and_another_number(void **state)
{
	const struct mirror_leg legs[] = {{"254:2", "2048"}, {"254:9", "0"}};
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse(LINE, &line), 0);
	assert_int_equal(mirror_line_render(&line, 77, false, legs, 2, text), 0);
	/* `sync` was for the first use: it would copy everything again. */
	assert_string_equal(text, "userspace 5 mirror-1 clustered-disk 254:3 1024 devices:77 2 "
				  "254:2 2048 254:9 0 1 handle_errors");
}

/* Of the module dm-log-clogd. */
static void the_kernels_log_stays_the_same(void **state)
{
	static const char text[] =
		"clogd 4 mirror-1 clustered-core 1024 devices:5 2 254:1 0 254:2 0";
	struct mirror_line line;
	char again[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse(text, &line), 0);
	assert_string_equal(line.uuid, "mirror-1");
	assert_int_equal(mirror_line_render(&line, line.devices_id, false, line.legs,
					    line.leg_count, again),
			 0);
	assert_string_equal(again, text);
	assert_int_equal(mirror_line_type_length("clogd 4 mirror-1"), 5);
	assert_int_equal(mirror_line_type_length("clog 4 mirror-1"), 0);
	assert_int_equal(mirror_line_type_length("core 1 1024"), 0);
}

static void its_legs_have_a_usual_order(void **state)
{
	static const char *const devices[] = {"254:1", "254:2", "254:3"};
	static const char text[] =
		"userspace 5 m clustered-core 1024 devices:5 first:3 3 254:3 0 254:1 0 254:2 0";
	struct mirror_line line;
	char again[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse(text, &line), 0);
	/* Loaded anew as it is, it still says which one is first. */
	assert_int_equal(mirror_line_render(&line, 5, false, line.legs, 3, again), 0);
	assert_string_equal(again, text);
	mirror_line_put_in_order(&line);
	for (size_t i = 0; i < 3; i++)
		assert_string_equal(line.legs[i].device, devices[i]);
	assert_int_equal(mirror_line_parse("userspace 5 m clustered-core 1024 devices:5 first:3 2 "
					   "254:3 0 254:1 0",
					   &line),
			 -EINVAL);
}

static void it_has_no_number_where_there_was_none(void **state)
{
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse("userspace 5 LVM-1 integrated_flush clustered-core 1024 "
					   "nosync 2 254:1 0 254:2 0",
					   &line),
			 0);
	assert_int_equal(mirror_line_render(&line, 0, false, line.legs, 2, text), 0);
	assert_string_equal(text,
			    "userspace 4 LVM-1 integrated_flush clustered-core 1024 2 254:1 0 "
			    "254:2 0");
}

static void its_log_goes_on_in_memory(void **state)
{
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse(LINE, &line), 0);
	assert_string_equal(mirror_line_log_device(&line), "254:3");
	assert_int_equal(mirror_line_render(&line, 77, true, line.legs, 2, text), 0);
	assert_string_equal(text, "userspace 4 mirror-1 clustered-core 1024 devices:77 2 "
				  "254:1 0 254:2 2048 1 handle_errors");
	assert_int_equal(mirror_line_parse(text, &line), 0);
	assert_null(mirror_line_log_device(&line));
}

static void other_lines_are_refused(void **state)
{
	static const char *const lines[] = {
		"",
		"core 2 1024 nosync 2 254:1 0 254:2 0",
		"userspace 3 u clustered-core 1024",
		"userspace 3 u clustered-core 1024 1 254:1 0",
		"userspace 3 u clustered-core 1024 2 254:1 0 254:2",
		"userspace 99999 u clustered-core 1024 2 254:1 0 254:2 0",
	};
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE + 1];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
		assert_int_equal(mirror_line_parse(lines[i], &line), -EINVAL);
	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	assert_int_equal(mirror_line_parse(text, &line), -EINVAL);
}

/* It has all data, so it is named first, and the first leg in its place. */
static void a_spare_can_be_the_first(void **state)
{
	struct mirror_line line;
	char text[MIRROR_LINE_SIZE];

	(void)state;
	assert_int_equal(mirror_line_parse("userspace 6 m clustered-core 1024 devices:5 first:3 "
					   "spare:254:1 2 254:9 0 254:2 0",
					   &line),
			 0);
	mirror_line_put_in_order(&line);
	assert_int_equal(mirror_line_render(&line, 5, false, line.legs, 2, text), 0);
	assert_string_equal(text, "userspace 5 m clustered-core 1024 devices:5 spare:254:9 2 "
				  "254:1 0 254:2 0");
}

static void a_status_has_a_letter_for_each_leg(void **state)
{
	char letters[MIRROR_LETTERS_SIZE];

	(void)state;
	assert_true(mirror_line_letters("2 254:1 254:2 128/128 1 AD 3 clustered-disk 254:3 A",
					letters));
	assert_string_equal(letters, "AD");
	assert_non_null(strpbrk(letters, MIRROR_LETTERS_OF_WRITES));
	/* The kernel reads another leg, and holds nothing. */
	assert_true(
		mirror_line_letters("3 254:1 254:2 254:4 9/128 1 RAA 1 clustered-core", letters));
	assert_null(strpbrk(letters, MIRROR_LETTERS_OF_WRITES));
	assert_false(mirror_line_letters("0 2048 linear", letters));
}

static void a_status_counts_the_regions_in_sync(void **state)
{
	(void)state;
	assert_true(mirror_line_is_resyncing("2 8:1 8:2 34/128 1 RA 1 clustered-core"));
	assert_false(mirror_line_is_resyncing("2 8:1 8:2 128/128 1 RA 1 clustered-core"));
	assert_true(mirror_line_is_resyncing("2 8:1 8:2 129/128 1 RA 1 clustered-core"));
	assert_false(mirror_line_is_resyncing(""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_is_taken_apart),
		cmocka_unit_test(it_gets_other_legs_and_another_number),
		cmocka_unit_test(the_kernels_log_stays_the_same),
		cmocka_unit_test(its_legs_have_a_usual_order),
		cmocka_unit_test(it_has_no_number_where_there_was_none),
		cmocka_unit_test(its_log_goes_on_in_memory),
		cmocka_unit_test(other_lines_are_refused),
		cmocka_unit_test(a_spare_can_be_the_first),
		cmocka_unit_test(a_status_has_a_letter_for_each_leg),
		cmocka_unit_test(a_status_counts_the_regions_in_sync),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

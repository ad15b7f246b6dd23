/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Times, sizes and log levels as people type them. */
#include "tests/unit/unit.h"

#include <syslog.h>

#include "common/level_text.h"
#include "common/size_text.h"
#include "common/time_text.h"

#define UNCHANGED 7
#define MIB       (UINT64_C(1024) * 1024)

struct example {
	const char *text;
	uint64_t value;
};

static void times_have_units(void **state)
{
	static const struct example examples[] = {
		{"250ms", 250},
		{"2s", 2000},
		{"1.5s", 1500},
		{".5 s", 500},
		{"0.29s", 290},
		{"10m", 600000},
		{"10min", 600000},
		{"10 Minutes", 600000},
		{"2h", 7200000},
		{"6H", 21600000},
		{"1d", 86400000},
		{"1w", 604800000},
		{"1h30m", 5400000},
		{"3 min 05 s", 185000},
		{"0s", 0},
		{"0000000000000000000000005s", 5000},
		{"1.99999999999999999999999s", 1999},
		{"18446744073709551615ms", UINT64_MAX},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		uint64_t ms = UNCHANGED;

		assert_int_equal(time_parse(examples[i].text, 1, &ms), TIME_WITH_UNIT);
		assert_int_equal(ms, examples[i].value);
	}
}

static void the_caller_chooses_the_unit_of_a_plain_time(void **state)
{
	uint64_t ms;

	(void)state;
	assert_int_equal(time_parse("7200", 1, &ms), TIME_PLAIN);
	assert_int_equal(ms, 7200);
	assert_int_equal(time_parse("1.5", TIME_SECOND, &ms), TIME_PLAIN);
	assert_int_equal(ms, 1500);
	assert_int_equal(time_parse("18446744073709552", TIME_SECOND, &ms), TIME_WRONG);
}

static void other_times_are_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"s",
		"-1",
		"-1s",
		"1.5",
		"5.000",
		"0.5ms",
		"0.0001s",
		"1,5s",
		"1.s",
		"1..5s",
		"5x",
		"5 ",
		"5s ",
		"1h30",
		"30m1h",
		"5s5s",
		"1:30",
		"1e3",
		"0x10",
		"1mo",
		"18446744073709551616",
		"18446744073709552s",
		"18446744073709551s 616ms",
		"18446744073709551.616s",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		uint64_t ms = UNCHANGED;

		assert_int_equal(time_parse(texts[i], 1, &ms), TIME_WRONG);
		assert_int_equal(ms, UNCHANGED);
	}
}

static void times_are_shown_exactly(void **state)
{
	static const struct example examples[] = {
		{"0", 0}, {"7200ms", 7200}, {"90s", 90000}, {"10min", 600000}, {"24h", 86400000},
	};
	char text[QUANTITY_TEXT_SIZE];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		time_show(text, examples[i].value, TIME_HOUR);
		assert_string_equal(text, examples[i].text);
	}
}

static void units_of_sizes_are_powers_of_1024(void **state)
{
	static const struct example examples[] = {
		{"512B", 512},        {"4k", 4096},           {"4KB", 4096},
		{"100MB", 100 * MIB}, {"100 MiB", 100 * MIB}, {"100Mi", 100 * MIB},
		{"1.5G", 1536 * MIB}, {"2t", 2 * MIB * MIB},
	};
	static const char *const wrong[] = {
		"",     "M",  "-1M", "1.5", "1.000", "1.5B",
		"1,5G", "1P", "1MM", "1M1", "1M/s",  "16777216T",
	};
	uint64_t bytes;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		assert_int_equal(size_parse(examples[i].text, &bytes), SIZE_BYTES);
		assert_int_equal(bytes, examples[i].value);
	}
	assert_int_equal(size_parse("1000", &bytes), SIZE_PLAIN);
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		assert_int_equal(size_parse(wrong[i], &bytes), SIZE_WRONG);
	assert_int_equal(bytes, 1000);
}

static void sectors_are_never_rounded(void **state)
{
	static const struct example examples[] = {
		{"1024", 1024}, {"1024s", 1024}, {"512KB", 1024}, {"1.5G", 3145728}, {"512B", 1},
	};
	static const char *const wrong[] = {"1000B", "1.1G",  "1.5s", "1.5",
					    " 1",    "1Kib ", "0x10", "18446744073709551616"};
	uint64_t sectors;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(examples); i++) {
		assert_true(size_parse_sectors(examples[i].text, &sectors));
		assert_int_equal(sectors, examples[i].value);
	}
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		assert_false(size_parse_sectors(wrong[i], &sectors));
}

static void levels_have_their_usual_short_names(void **state)
{
	(void)state;
	assert_string_equal(level_word(level_parse("WARN")), "warning");
	assert_int_equal(level_parse("err"), LOG_ERR);
	for (int priority = LOG_ERR; priority <= LOG_DEBUG; priority++)
		assert_int_equal(level_parse(level_word(priority)), priority);
	assert_int_equal(level_parse(""), -1);
	assert_int_equal(level_parse("war"), -1);
	assert_int_equal(level_parse("error err"), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(times_have_units),
		cmocka_unit_test(the_caller_chooses_the_unit_of_a_plain_time),
		cmocka_unit_test(other_times_are_refused),
		cmocka_unit_test(times_are_shown_exactly),
		cmocka_unit_test(units_of_sizes_are_powers_of_1024),
		cmocka_unit_test(sectors_are_never_rounded),
		cmocka_unit_test(levels_have_their_usual_short_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

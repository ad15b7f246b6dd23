/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/unit.h"

#include "common/rate_text.h"

#define MIB (UINT64_C(1024) * 1024)

static void rates_are_read_as_people_type_them(void **state)
{
	static const char *const texts[] = {"100M",     "100m",      "100MiB",       "100 MiB",
					    "100M/s",   "100MiB/s",  "100 MiB/s",    "100MiB / s",
					    "100mib/S", "102400K/s", "102400 KiB/s", "100MB",
					    "100mb",    "100MB/s",   "100 MB/sec",   "0.09765625G"};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		uint64_t rate = 0;

		assert_true(rate_parse(texts[i], &rate));
		assert_int_equal(rate, 100 * MIB);
	}
}

static void other_texts_are_refused_and_change_nothing(void **state)
{
	static const char *const texts[] = {
		"",         "100",     "100/s",
		"0M",       "-1M",     "M",
		"/s",       "s",       "1Gb/s",
		"100Mbit",  "100Mbps", "0",
		"100Mb",    "100M/m",  "100Ms",
		"100M/s/s", "1,5G",    "100M s",
		"none ",    "nones",   "99999999999999999999M",
		"100M/",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		uint64_t rate = 7;

		assert_false(rate_parse(texts[i], &rate));
		assert_false(rate_parse_limit(texts[i], &rate));
		assert_int_equal(rate, 7);
	}
}

static void a_limit_is_none_or_large_enough_and_is_shown_as_it_is_read(void **state)
{
	static const struct {
		const char *typed;
		uint64_t rate;
		const char *shown;
	} cases[] = {
		{"none", 0, "none"},
		{"None", 0, "none"},
		{"off", 0, "none"},
		{"unlimited", 0, "none"},
		{"1.5G", 1536 * MIB, "1536M"},
		{"1.1M", 1126 * 1024, "1126K"},
		{"64K", 65536, "64K"},
		{"100 MiB/s", 100 * MIB, "100M"},
		{"1536M", 1536 * MIB, "1536M"},
		{"2048M", 2048 * MIB, "2G"},
		{"4096T", 4096 * MIB * MIB, "4096T"},
	};
	char shown[RATE_TEXT_SIZE];
	uint64_t rate = 7;

	(void)state;
	assert_false(rate_parse_limit("63K", &rate));
	assert_int_equal(rate, 7);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_true(rate_parse_limit(cases[i].typed, &rate));
		assert_int_equal(rate, cases[i].rate);
		rate_show_limit(shown, rate);
		assert_string_equal(shown, cases[i].shown);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rates_are_read_as_people_type_them),
		cmocka_unit_test(other_texts_are_refused_and_change_nothing),
		cmocka_unit_test(a_limit_is_none_or_large_enough_and_is_shown_as_it_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

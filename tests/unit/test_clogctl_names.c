/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names of any bytes, in everything that clogctl prints. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/printable.h"
#include "daemons/clogctl/answers/find_log.h"
#include "daemons/clogctl/print/check_line.h"
#include "daemons/clogctl/print/map_picture.h"
#include "daemons/clogctl/print/metrics_text.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/watch_text.h"
#include "tests/unit/clogctl_samples.h"

/* The reason quotes a table; JSON has escapes of its own for ASCII's control characters. */
#define HOSTILE \
	SAMPLE_LOG("", "\\u001b[2J\302\2335m<b>\\\"x\377", "active", "\\u001b]0;t\\u0007", 128, "")
#define GREEN SAMPLE_LOG("gr\\\\xc3\\\\xbcn", "LVM-gr\303\274n", "active", "", 128, "")
#define KANJI SAMPLE_LOG("", "\346\227\245\346\234\254", "active", "", 128, "")

static const struct status_look plain;

static void print_all(const struct status *status, FILE *out)
{
	struct map_cell cell = {.regions = 1};
	struct region_map map = {.region_bytes = 512,
				 .regions = 1,
				 .cell_regions = 1,
				 .cells = &cell,
				 .cell_count = 1};
	struct watch_page page = {.width = 80, .height = 24};
	struct rates *rates = rates_new();

	status_print(status, &plain, out);
	(void)check_print(status, out);
	metrics_print(status, out);
	watch_print_page(&page, status, rates, out);
	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];
		struct map_title title = {.name = *log->name ? log->title : "", .uuid = log->uuid};
		char line[2048];

		status_print_log(status, log, &plain, out);
		watch_line(line, sizeof(line), log, rates);
		fprintf(out, "%s\n", line);
		map_print_text(&map, &title, 16, false, out);
		map_print_svg(&map, &title, 16, out);
	}
	rates_free(rates);
}

static void no_name_reaches_a_terminal_as_a_command(void **state)
{
	struct status status = sample_status(SAMPLE_STATUS(HOSTILE "," GREEN "," KANJI));
	struct printed printed;

	(void)state;
	printed_begin(&printed);
	print_all(&status, printed.out);
	printed_end(&printed);
	assert_says(printed.text, "\\x1b[2J\\xc2\\x9b5m");
	assert_says(printed.text, "&lt;b&gt;");
	for (char *line = strtok(printed.text, "\n"); line; line = strtok(NULL, "\n"))
		if (!printable_is(line))
			fail_msg("not printable: %s", line);
	free(printed.text);
	status_free(&status);
}

/* Where a word stands in a line, in columns. */
static size_t column_of(const char *text, const char *start, const char *word)
{
	const char *line = strstr(text, start);
	char before[512];

	assert_non_null(line);
	(void)snprintf(before, sizeof(before), "%.*s", (int)(strstr(line, word) - line), line);
	return printable_width(before);
}

static void columns_stand_below_each_other(void **state)
{
	struct status status = sample_status(SAMPLE_STATUS(GREEN "," KANJI "," SAMPLE_COPYING));
	struct watch_page page = {.width = 80, .height = 24};
	struct rates *rates = rates_new();
	struct printed printed;

	(void)state;
	for (int i = 0; i < 2; i++) {
		const char *cell = i ? "active" : "healthy";
		const char *title = i ? "STATE" : "HEALTH";

		printed_begin(&printed);
		if (i)
			watch_print_page(&page, &status, rates, printed.out);
		else
			status_print(&status, &plain, printed.out);
		printed_end(&printed);
		assert_int_equal(column_of(printed.text, "gr\303\274n", cell),
				 column_of(printed.text, "NAME", title));
		assert_int_equal(column_of(printed.text, "\346\227\245", cell),
				 column_of(printed.text, "NAME", title));
		free(printed.text);
	}
	rates_free(rates);
	status_free(&status);
}

static void a_name_is_found_as_it_is_typed_and_as_it_is_shown(void **state)
{
	static const char *const words[] = {"gr\303\274n", "gr\\xc3\\xbcn",
					    "/dev/mapper/gr\\xc3\\xbcn", "/dev/mapper/gr\303\274n"};
	struct status status = sample_status(SAMPLE_STATUS(GREEN "," HOSTILE));
	struct status typed = sample_status(
		SAMPLE_STATUS(SAMPLE_LOG("gr\303\274n", "LVM-green", "active", "", 128, "")));
	char reason[512] = "";

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
		assert_true(find_log(&status, words[i], reason, sizeof(reason)) == &status.logs[0]);
		assert_true(find_log(&typed, words[i], reason, sizeof(reason)) == &typed.logs[0]);
	}
	status_free(&typed);
	assert_true(find_log(&status, "\033[2J\302\2335m<b>\"x\377", reason, sizeof(reason)) ==
		    &status.logs[1]);
	assert_true(find_log(&status, status.logs[1].uuid, reason, sizeof(reason)) ==
		    &status.logs[1]);
	assert_null(find_log(&status, "\033c", reason, sizeof(reason)));
	assert_true(printable_is(reason));
	status_free(&status);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_name_reaches_a_terminal_as_a_command),
		cmocka_unit_test(columns_stand_below_each_other),
		cmocka_unit_test(a_name_is_found_as_it_is_typed_and_as_it_is_shown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

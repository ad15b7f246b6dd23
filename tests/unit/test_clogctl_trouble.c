/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Troubles that no table row shows: each is told by the status, the check and the metrics. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdlib.h>

#include "common/kernel_release.h"
#include "daemons/clogctl/answers/find_log.h"
#include "daemons/clogctl/print/check_line.h"
#include "daemons/clogctl/print/metrics_text.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/trouble.h"
#include "tests/unit/clogctl_samples.h"

#define STATUS(node, logs) "{\"node\":{\"id\":1,\"quorate\":true," node "},\"logs\":[" logs "]}"
#define JOINED             "\"joined\":true,"
#define MISSING(uuid)                           \
	JOINED "\"missing\":[{\"uuid\":\"" uuid \
	       "\",\"name\":\"data\",\"reason\":\"no \\\"a\\\" | b\"}]"
#define ELSEWHERE   SAMPLE_LOG("", "1-data", "suspended", "not in use on this node", 128, "")
#define WITH_TARGET SAMPLE_LOG("data", "1-data", "active", "", 128, "\"kernel_log\":\"target\",")
#define KERNEL      JOINED "\"kernel\":\"6.18.15\",\"kernel_may_crash\":true"

static void each_is_told_everywhere(void **state)
{
	static const struct {
		const char *json;
		enum check_state state;
		const char *words, *metric;
	} cases[] = {
		{STATUS(MISSING("1-data"), ""), CHECK_CRITICAL,
		 "data: should run on this node, but does not: no \"a\" ",
		 "clogd_missing_mirror_info{log=\"data\",uuid=\"1-data\",reason=\"no \\\"a\\\" | "
		 "b\"} 1\n"},
		{STATUS(MISSING("1-data"), ELSEWHERE), CHECK_CRITICAL, "'clogctl up data'",
		 "clogd_missing_mirrors 1\n"},
		{STATUS(JOINED "\"unfenced\":[3]", SAMPLE_FINE), CHECK_WARNING,
		 "'clogctl fenced 3'", "clogd_node_severity 1\n"},
		{STATUS("\"uptime_s\":30", ""), CHECK_WARNING, "has not joined",
		 "clogd_node_severity 1\n"},
		{STATUS(KERNEL, SAMPLE_FINE), CHECK_WARNING, "boot Linux 6.18.50",
		 "clogd_node_severity 1\n"},
		{STATUS("\"joined\":true",
			SAMPLE_LOG("m", "m", "suspended", "by hand", 128, "\"suspended_s\":30,")),
		 CHECK_CRITICAL, ": by hand", "clogd_log_severity{log=\"m\",uuid=\"m\"} 2\n"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct status status = sample_status(cases[i].json);
		struct printed check, page, metrics;

		printed_begin(&check);
		assert_int_equal(check_print(&status, check.out), cases[i].state);
		printed_end(&check);
		printed_begin(&page);
		status_print(&status, &(struct status_look){0}, page.out);
		printed_end(&page);
		printed_begin(&metrics);
		metrics_print(&status, metrics.out);
		printed_end(&metrics);
		assert_says(check.text, cases[i].words);
		assert_says(page.text, cases[i].words);
		assert_says(metrics.text, cases[i].metric);
		free(check.text);
		free(page.text);
		free(metrics.text);
		status_free(&status);
	}
}

static void a_name_selects_among_the_missing_mirrors(void **state)
{
	char data[] = "/dev/mapper/data", fine[] = "fine", reason[512];
	struct status status = sample_status(STATUS(MISSING("1-data"), SAMPLE_FINE "," ELSEWHERE));

	(void)state;
	assert_int_equal(find_logs(&status, (char *[]){data}, 1, reason, sizeof(reason)), 0);
	assert_int_equal(status_severity(&status), SEVERITY_CRITICAL);
	status_free(&status);
	status = sample_status(STATUS(MISSING("1-data"), SAMPLE_FINE));
	assert_int_equal(find_logs(&status, (char *[]){data}, 1, reason, sizeof(reason)), -ENOENT);
	assert_says(reason, "although it should be: no \"a\"");
	assert_int_equal(find_logs(&status, (char *[]){fine}, 1, reason, sizeof(reason)), 0);
	assert_int_equal(status_severity(&status), SEVERITY_FINE);
	status_free(&status);
}

static void the_own_target_does_not_crash_these_kernels(void **state)
{
	struct status status = sample_status(STATUS(KERNEL, WITH_TARGET));

	(void)state;
	assert_int_equal(status_severity(&status), SEVERITY_FINE);
	status_free(&status);
	status = sample_status(STATUS(KERNEL, WITH_TARGET "," SAMPLE_FINE));
	assert_int_equal(status_severity(&status), SEVERITY_WARNING);
	status_free(&status);
}

static void kernels_are_known_by_their_release(void **state)
{
	static const char *const crashing[] = {
		"6.18.0",           "6.18-amd64", "6.18.15+deb13-amd64",  "6.18.49", "6.19.60",
		"7.0.0-14-generic", "7.1.9",      "7.2.3-200.fc44.x86_64"};
	static const char *const others[] = {
		"",        "x",        "6",     "5.19.0",    "6.1.0-18-amd64", "6.12.50", "6.17.13",
		"6.18.50", "6.18.100", "7.2.4", "7.3.0-rc1", "7.10.0",         "8.0.0"};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(crashing); i++)
		assert_true(kernel_release_crashes_in_mirror(crashing[i]));
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		assert_false(kernel_release_crashes_in_mirror(others[i]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_is_told_everywhere),
		cmocka_unit_test(a_name_selects_among_the_missing_mirrors),
		cmocka_unit_test(the_own_target_does_not_crash_these_kernels),
		cmocka_unit_test(kernels_are_known_by_their_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl leg` ends when all nodes have changed over, or says what is waited for. */
#include "tests/unit/unit.h"

#include <string.h>
#include <time.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/verify/verify_copy.h"
#include "tests/unit/clogctl_samples.h"

#define LEG(state, rest) "{\"state\":\"" state "\"" rest "}"
#define SYNCED(regions, first, second, rest)                           \
	SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "active", "", regions, \
				 "\"legs\":[" first "," second "]," rest))
#define LEGS(first, second, rest) SYNCED(127, first, second, rest)
#define STATUS(second, rest)      LEGS(LEG("in use", ""), second, rest)
#define IN_USE                    STATUS(LEG("in use", ""), "")
#define ORDERED                   STATUS(LEG("in use", ",\"taken_out\":true"), "")
#define CHANGING                  STATUS(LEG("not in use", ",\"taken_out\":true"), "\"changing_legs\":[1,3],")
#define OUT                       STATUS(LEG("not in use", ",\"taken_out\":true"), "")
#define FAILED                    STATUS(LEG("not in use", ",\"failing_on\":[2]"), "")
#define COPYING                   STATUS(LEG("copying", ""), "")

/* The daemon: what it says to the order, and its statuses one after the other, the last one for good. */
static struct {
	enum ctl_status status;
	const char *text;
	const char *const *statuses;
	char order[CTL_LINE_SIZE];
	char orders[1024]; /* all of them */
	uint64_t slept_ms;
} lab;

int client_ask(const char *line, struct answer *answer)
{
	if (strncmp(line, "status", 6) == 0) {
		*answer = (struct answer){.text = memory_string(*lab.statuses)};
		if (lab.statuses[1])
			lab.statuses++;
		return 0;
	}
	strcpy(lab.order, line);
	text_append(lab.orders, sizeof(lab.orders), "%s\n", line);
	*answer = (struct answer){.status = lab.status, .text = memory_string(lab.text)};
	return 0;
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)left;
	lab.slept_ms += (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
	return 0;
}

/* What it prints, on either way, is in `text`. */
static int run(const char *what, const char *number, const char *const *statuses, char text[1024])
{
	char *words[] = {"leg", "m", (char *)(uintptr_t)what, (char *)(uintptr_t)number, NULL};
	FILE *streams[] = {stdout, stderr};
	struct printed printed;
	int status;

	lab.statuses = statuses;
	lab.slept_ms = 0;
	lab.order[0] = '\0';
	printed_begin(&printed);
	stdout = stderr = printed.out;
	optind = 1;
	status = leg_command.run(&leg_command, 4, words);
	stdout = streams[0];
	stderr = streams[1];
	printed_end(&printed);
	(void)snprintf(text, 1024, "%s", printed.text);
	free(printed.text);
	return status;
}

static void a_leg_is_out_when_no_node_uses_it(void **state)
{
	static const char *const takes_time[] = {IN_USE, IN_USE, ORDERED, CHANGING, OUT, NULL};
	/* It had failed before, and the order is yet to be heard. */
	static const char *const failed[] = {FAILED, FAILED, OUT, NULL};
	char text[1024];

	(void)state;
	lab.status = CTL_FINE;
	lab.text = "taken\n";
	assert_int_equal(run("fail", "2", takes_time, text), 0);
	assert_string_equal(lab.order, "leg fail 2 uuid-m");
	assert_string_equal(text, "leg 2 of m is out of use on all nodes\n");
	assert_int_equal(lab.slept_ms, 750);
	assert_int_equal(run("fail", "2", failed, text), 0);
	assert_int_equal(lab.slept_ms, 250);
}

static void a_leg_is_back_while_it_is_copied(void **state)
{
	static const char *const copied[] = {OUT, OUT, COPYING, NULL};
	static const char *const all_copied[] = {
		OUT, SYNCED(128, LEG("in use", ""), LEG("copying", ""), ""), NULL};
	static const char *const complete[] = {OUT, IN_USE, NULL};
	char text[1024];

	(void)state;
	lab.status = CTL_FINE;
	lab.text = "taken\n";
	assert_int_equal(run("return", "2", copied, text), 0);
	assert_string_equal(lab.order, "leg return 2 uuid-m");
	assert_string_equal(text,
			    "leg 2 of m is in use again, and 512.0 KiB are being copied to it\n");
	assert_int_equal(run("return", "2", all_copied, text), 0);
	assert_string_equal(text, "leg 2 of m is in use again\n");
	assert_int_equal(run("return", "2", complete, text), 0);
	assert_string_equal(text, "leg 2 of m is in use again, and complete\n");
}

static void what_is_waited_for_is_named(void **state)
{
	static const char *const hangs[] = {IN_USE, CHANGING, NULL};
	static const char *const broken[] = {OUT, FAILED, NULL};
	static const char *const overtaken[] = {
		IN_USE, LEGS(LEG("not in use", ""), LEG("in use", ""), ""), NULL};
	static const char *const late[] = {IN_USE, NULL};
	char text[1024];

	(void)state;
	lab.status = CTL_FINE;
	lab.text = "taken\n";
	assert_int_equal(run("fail", "2", hangs, text), CTL_ATTENTION);
	assert_says(text, "not done yet: nodes 1,3 must still change the mirror's table");
	assert_int_equal(lab.slept_ms, 30000);
	assert_int_equal(run("return", "2", broken, text), CTL_ATTENTION);
	assert_says(text, "not done yet: leg 2 does not work on node 2");
	assert_int_equal(run("fail", "2", overtaken, text), CTL_ATTENTION);
	assert_says(text, "leg 2 stays in use: another one was taken out at the same time");
	assert_int_equal(lab.slept_ms, 3000);
	assert_int_equal(run("fail", "2", late, text), CTL_ATTENTION);
	assert_says(text, "not done yet: leg 2 is still in use");
}

static void a_refusal_says_what_is_allowed(void **state)
{
	static const char *const statuses[] = {OUT, NULL};
	char text[1024];

	(void)state;
	lab.status = CTL_ATTENTION;
	lab.text = "leg 1 stays as it is: for a reason\n";
	assert_int_equal(run("fail", "3", statuses, text), CTL_ATTENTION);
	assert_says(text, "m has no leg 3; its legs are 1 (in use), 2 (not in use)");
	assert_string_equal(lab.order, "");
	assert_int_equal(run("fail", "1", statuses, text), CTL_ATTENTION);
	assert_string_equal(text, "clogctl leg: m: leg 1 stays as it is: for a reason\n");
	assert_int_equal(run("lose", "1", statuses, text), CTL_USAGE);
	assert_says(text, "'lose' is neither 'fail' nor 'return'");
	assert_int_equal(run("fail", "0", statuses, text), CTL_USAGE);
}

#define FIRST_OUT                                 \
	SAMPLE_STATUS(SAMPLE_LOG(                 \
		"m", "uuid-m", "active", "", 127, \
		"\"legs\":[" LEG("not in use", ",\"taken_out\":true") "," LEG("in use", "") "],"))

/* Regions in which the first leg is wrong are copied from the second one: verify --copy-from. */
static void a_wrong_first_leg_goes_while_its_regions_are_ordered(void **state)
{
	static const char *const goes[] = {IN_USE, FIRST_OUT, FIRST_OUT, IN_USE, NULL};
	struct regionset *regions = regionset_new();
	const struct copy_step from_first = {regions, 0};
	const struct copy_step from_second = {regions, 1};

	(void)state;
	regionset_add_range(regions, 5, 8);
	lab.status = CTL_FINE;
	lab.text = "";
	lab.statuses = goes;
	lab.orders[0] = '\0';
	assert_true(verify_copy("uuid-m", &from_second, 1, NULL));
	assert_string_equal(lab.orders, "leg fail 1 uuid-m\nverify copy 5-7 uuid-m\n"
					"leg return 1 uuid-m\n");
	/* The first leg itself needs nothing of that. */
	lab.orders[0] = '\0';
	assert_true(verify_copy("uuid-m", &from_first, 1, NULL));
	assert_string_equal(lab.orders, "verify copy 5-7 uuid-m\n");
	/* Refused: nothing is copied, and there is nothing to take back. */
	lab.status = CTL_ATTENTION;
	lab.text = "this refusal is wanted\n";
	lab.orders[0] = '\0';
	assert_false(verify_copy("uuid-m", &from_second, 1, NULL));
	assert_string_equal(lab.orders, "leg fail 1 uuid-m\n");
	regionset_free(regions);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leg_is_out_when_no_node_uses_it),
		cmocka_unit_test(a_leg_is_back_while_it_is_copied),
		cmocka_unit_test(what_is_waited_for_is_named),
		cmocka_unit_test(a_refusal_says_what_is_allowed),
		cmocka_unit_test(a_wrong_first_leg_goes_while_its_regions_are_ordered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

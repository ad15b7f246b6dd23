/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl verify` from its words to its end, on legs in memory and in a time of its own. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/compare/leg_reader.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/compare/verifier.h"
#include "tests/unit/clogctl_samples.h"

/* The sample's node is the second one. */
#define LOG(name, attached, ended)                                                       \
	"{\"uuid\":\"uuid-" name "\",\"name\":\"" name "\",\"type\":\"clustered-disk\"," \
	"\"state\":\"active\",\"region_size\":1024,\"regions\":128,\"in_sync\":128,"     \
	"\"active_on\":" attached ",\"instances\":[{\"luid\":1,\"state\":\"active\"}],"  \
	"\"verified\":{\"node\":1,\"ended\":" #ended ",\"regions\":128,\"differing\":0}}"
#define REGION_BYTES (512 * 1024)
#define DATA         7
#define LEG_BYTES    (UINT64_C(128) * REGION_BYTES)

static struct {
	const char *logs;
	const char *later_logs; /* after a pause */
	uint64_t now_ms;
	size_t leg_count;
	uint64_t differs_at;  /* a byte of the second leg */
	uint64_t wrong_at[3]; /* another one, of each leg; 0: none */
	size_t zero_leg;      /* has zeros from byte `zeros_from` up to `zeros_to` */
	uint64_t zeros_from, zeros_to;
	uint64_t bad_sector[3]; /* of each leg; 0: none. Any copy heals the second leg. */
	char copied[256];       /* regions, as the daemon was asked */
	char read[256];         /* whose legs were looked for */
	char said[1024];        /* to the daemon, of results */
	uint8_t legs[3][VERIFIER_PIECE_BYTES];
} lab;

/* --- the daemon --- */

int client_ask(const char *line, struct answer *answer)
{
	const char *text = strncmp(line, "status", 6) == 0 ? lab.logs : "7\n";

	if (strncmp(line, "verify done ", 12) == 0)
		text_append(lab.said, sizeof(lab.said), "%s\n", line + 12);
	if (strncmp(line, "verify copy ", 12) == 0) {
		text_append(lab.copied, sizeof(lab.copied), "%s", line + 12);
		lab.bad_sector[1] = 0;
	}
	*answer = (struct answer){.status = CTL_FINE, .text = memory_string(text)};
	answer->size = strlen(answer->text);
	return 0;
}

/* --- the legs --- */

int leg_reader_find(const char *uuid, struct leg_reader *reader)
{
	*reader = (struct leg_reader){
		.bytes = LEG_BYTES, .digest = 1, .count = lab.leg_count, .sector_bytes = 512};
	text_append(lab.read, sizeof(lab.read), "%s ", uuid);
	strcpy(reader->uuid, uuid);
	strcpy(reader->legs[0].name, "/dev/a");
	strcpy(reader->legs[1].name, "/dev/b");
	strcpy(reader->legs[2].name, "/dev/c");
	return 0;
}

void leg_reader_free(struct leg_reader *reader)
{
	(void)reader;
}

size_t leg_reader_find_leg(const struct leg_reader *reader, const char *path)
{
	return strcmp(path, "/dev/a") == 0 ? 0 : reader->count;
}

bool leg_reader_is_current(const struct leg_reader *reader)
{
	(void)reader;
	return true;
}

int leg_reader_open(struct leg_reader *reader)
{
	(void)reader;
	return 0;
}

void leg_reader_close(struct leg_reader *reader)
{
	(void)reader;
}

/* A millisecond for each read. */
const uint8_t *const *leg_reader_read(struct leg_reader *reader, uint64_t offset, size_t bytes)
{
	uint64_t from = lab.zeros_from > offset ? lab.zeros_from : offset;
	uint64_t to = lab.zeros_to < offset + bytes ? lab.zeros_to : offset + bytes;

	lab.now_ms++;
	memset(lab.legs, DATA, sizeof(lab.legs));
	if (from < to)
		memset(lab.legs[lab.zero_leg] + (from - offset), 0, to - from);
	if (lab.differs_at >= offset && lab.differs_at < offset + bytes)
		lab.legs[1][lab.differs_at - offset]++;
	reader->failed_legs = 0;
	for (size_t leg = 0; leg < lab.leg_count; leg++) {
		uint64_t bad = lab.bad_sector[leg] * 512;

		reader->contents[leg] = lab.legs[leg];
		if (lab.wrong_at[leg] && lab.wrong_at[leg] >= offset &&
		    lab.wrong_at[leg] < offset + bytes)
			lab.legs[leg][lab.wrong_at[leg] - offset] = (uint8_t)(100 + leg);
		if (!bad || bad < offset || bad >= offset + bytes)
			continue;
		memset(lab.legs[leg], 0, bytes);
		reader->failed_legs |= (uint16_t)(1U << leg);
	}
	return reader->failed_legs ? NULL : reader->contents;
}

/* --- time, and the terminal --- */

int clock_gettime(clockid_t clock, struct timespec *now)
{
	(void)clock;
	*now = (struct timespec){(time_t)(lab.now_ms / 1000), (long)(lab.now_ms % 1000) * 1000000};
	return 0;
}

static void pass_time(const struct timespec *time)
{
	lab.now_ms += (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
}

int sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *time)
{
	(void)set, (void)info;
	pass_time(time);
	errno = EAGAIN;
	return -1;
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)left;
	pass_time(time);
	lab.logs = lab.later_logs;
	return 0;
}

int isatty(int descriptor)
{
	return descriptor == 2;
}

/* --- the command --- */

/* Returns its exit status; what it prints, on either way, is in `text`. */
static int run(const char *words, char *text, size_t size)
{
	char line[256];
	char *arguments[16] = {line};
	int count = 0;
	FILE *streams[] = {stdout, stderr};
	struct printed printed;
	int status;

	(void)snprintf(line, sizeof(line), "verify %s", words);
	for (char *word = strtok(line, " "); word; word = strtok(NULL, " "))
		arguments[count++] = word;
	lab.read[0] = lab.said[0] = lab.copied[0] = '\0';
	printed_begin(&printed);
	stdout = stderr = printed.out;
	optind = 1;
	status = verify_command.run(&verify_command, count, arguments);
	stdout = streams[0];
	stderr = streams[1];
	printed_end(&printed);
	(void)snprintf(text, size, "%s", printed.text);
	free(printed.text);
	return status;
}

static char directory[] = "/tmp/clogd-test-XXXXXX";

/* Where the results are kept. */
static int begin(void **state)
{
	(void)state;
	strcpy(directory + sizeof(directory) - 7, "XXXXXX");
	memset(&lab, 0, sizeof(lab));
	lab.leg_count = 2;
	lab.now_ms = 5000;
	lab.differs_at = LEG_BYTES;
	return mkdtemp(directory) ? setenv("STATE_DIRECTORY", directory, 1) : -1;
}

static int end(void **state)
{
	char command[64];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

/* The timer runs on all nodes at once. */
static void of_all_mirrors_a_node_reads_those_that_no_lower_one_uses(void **state)
{
	char text[4096];

	(void)state;
	lab.logs = SAMPLE_STATUS(
		LOG("first", "[1,2,3]", 0) "," LOG("ours", "[2,3]", 0) "," LOG("other", "[3]", 0));
	assert_int_equal(run("--all", text, sizeof(text)), CTL_FINE);
	assert_string_equal(lab.read, "uuid-ours ");
	assert_int_equal(run("first", text, sizeof(text)), CTL_FINE);
	assert_string_equal(lab.read, "uuid-first ");
}

static void what_was_begun_comes_first_then_what_was_read_longest_ago(void **state)
{
	char text[4096];

	(void)state;
	lab.logs = SAMPLE_STATUS(
		LOG("new", "[2]", 30) "," LOG("old", "[2]", 20) "," LOG("begun", "[2]", 40));
	assert_int_equal(run("--for 1s --limit 16M begun", text, sizeof(text)), CTL_ATTENTION);
	assert_int_equal(run("--all", text, sizeof(text)), CTL_FINE);
	assert_string_equal(lab.read, "uuid-begun uuid-old uuid-new ");
}

static void out_of_time_it_says_where_it_goes_on_and_does(void **state)
{
	uint64_t begun_ms = lab.now_ms;
	char text[4096];

	(void)state;
	lab.logs = SAMPLE_STATUS(LOG("m", "[2]", 0));
	assert_int_equal(run("--for 2s --limit 16M m", text, sizeof(text)), CTL_ATTENTION);
	assert_in_range(lab.now_ms - begun_ms, 2000, 2300);
	assert_says(text,
		    "m: stopped at region 64 of 128; the next 'clogctl verify' continues there");
	assert_string_equal(lab.said, "");
	assert_int_equal(run("--limit 16M m", text, sizeof(text)), CTL_FINE);
	assert_in_range(lab.now_ms - begun_ms, 4000, 4600);
	assert_says(text, "m: continues at region 64\n");
	assert_says(text, "m: 128 regions read, the legs are equal\n");
	assert_says(lab.said, "uuid-m\n");
}

static void a_terminal_shows_how_far_it_is_how_fast_and_how_long_it_takes(void **state)
{
	char text[16384];

	(void)state;
	lab.logs = SAMPLE_STATUS(LOG("m", "[2]", 0));
	lab.differs_at = 100 * REGION_BYTES + 5000;
	assert_int_equal(run("--limit 1M m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "\r\033[Km: 50.0% read, 1.0 MiB/s, 31 s left");
	/* What stays on the terminal has a line of its own. */
	assert_says(
		text,
		"left\r\033[Km: region 100, sector 102408, 4.0 KiB: /dev/b differs from /dev/a\n");
	assert_says(text, "left\r\033[Km: 128 regions read, 1 differs\n");
	/* A program does not want it. */
	assert_int_equal(run("--limit 1M --json m", text, sizeof(text)), CTL_ATTENTION);
	assert_silent(text, "left");
}

static void a_suspend_in_passing_is_waited_for(void **state)
{
	char text[4096];

	(void)state;
	lab.logs = lab.later_logs =
		SAMPLE_STATUS(SAMPLE_LOG("m", "uuid-m", "suspended", "it is suspended", 128, ""));
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(text, "m: not verified: it is suspended\n");
	lab.later_logs = SAMPLE_STATUS(LOG("m", "[2]", 0));
	assert_int_equal(run("m", text, sizeof(text)), CTL_FINE);
	assert_string_equal(lab.read, "uuid-m ");
}

static void put_zeros(size_t leg, uint64_t first_region, uint64_t regions)
{
	lab.logs = SAMPLE_STATUS(LOG("m", "[2]", 0));
	lab.zero_leg = leg;
	lab.zeros_from = first_region * REGION_BYTES;
	lab.zeros_to = (first_region + regions) * REGION_BYTES;
}

static void zeros_are_reported_and_repaired(void **state)
{
	char text[4096];

	(void)state;
	put_zeros(1, 5, 2);
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text,
		    "m: region 5, sector 5120, 512.0 KiB: /dev/b has only zeros, unlike /dev/a\n");
	assert_says(text, "m: 128 regions read, 2 with zeros in place of data\n");
	assert_says(lab.said, " 128 2 0 0 0 uuid-m\n");
	assert_int_equal(run("--json m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "\"zeroed\":2,");
	assert_says(text, "\"discarded\":0,");
	assert_says(text, "\"proven\":true,\"zeroed\":true}");
	assert_int_equal(run("--copy-from 1 m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(lab.copied, "5-6 uuid-m");
	assert_says(lab.said, " 128 0 0 0 0 uuid-m\n");
}

static void one_of_two_legs_is_copied_only_if_it_is_named(void **state)
{
	char text[4096];

	(void)state;
	put_zeros(0, 5, 2);
	lab.differs_at = 9 * REGION_BYTES;
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "/dev/a has only zeros, unlike /dev/b\n");
	assert_int_equal(run("--copy m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(lab.copied, "");
	assert_says(text, "m: 3 regions are not copied, because no majority");
	assert_int_equal(run("--copy --force m", text, sizeof(text)), CTL_USAGE);
	assert_int_equal(run("--copy-from /dev/a m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(lab.copied, "5-6,9-9 uuid-m");
}

/* The daemon of the sample does not change legs, so only the first one can be the source. */
static void the_first_leg_is_copied_only_where_the_majority_agrees(void **state)
{
	enum {
		AT = 5 * REGION_BYTES,
		NEXT = AT + DIFFERENCE_BLOCK_BYTES,
		THIRD = AT + 2 * DIFFERENCE_BLOCK_BYTES
	};
	static const struct {
		const char *words;
		uint64_t wrong_at[3];
		uint64_t bad_sector; /* of the third leg */
		const char *refusal; /* NULL: the region is copied */
	} cases[] = {
		{"--copy m", {0, AT, 0}, 0, NULL},
		{"--copy m", {0, AT, NEXT}, 0, NULL},
		{"--copy m", {0, AT, 0}, NEXT / 512, NULL},
		{"--copy m", {AT, 0, 0}, 0, "the first leg is the wrong one"},
		{"--copy m", {AT, 0, 0}, NEXT / 512, "the first leg is the wrong one"},
		{"--copy m", {AT, 0, 0}, AT / 512, "no majority"},
		{"--copy m", {0, AT, AT}, 0, "no majority"},
		{"--copy m", {AT, NEXT, THIRD}, 0, "each leg is wrong in some block"},
		{"--copy-from 1 m", {0, AT, AT}, 0, NULL},
		{"--copy-from 1 m",
		 {AT, 0, 0},
		 0,
		 "most legs of m agree against /dev/a in 1 region"},
		{"--copy-from 1 --force m", {AT, 0, 0}, 0, NULL},
	};
	char text[4096];

	(void)state;
	lab.later_logs = lab.logs = SAMPLE_STATUS(LOG("m", "[2]", 0));
	lab.leg_count = 3;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		memcpy(lab.wrong_at, cases[i].wrong_at, sizeof(lab.wrong_at));
		lab.bad_sector[2] = cases[i].bad_sector;
		assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
		assert_int_equal(run(cases[i].words, text, sizeof(text)), CTL_ATTENTION);
		assert_string_equal(lab.copied, cases[i].refusal ? "" : "5-5 uuid-m");
		assert_says(text,
			    cases[i].refusal ? cases[i].refusal : "1 region is copied from /dev/a");
	}
}

static void bad_sectors_are_named_and_hide_no_difference(void **state)
{
	char text[4096];

	(void)state;
	put_zeros(0, 0, 0);
	lab.bad_sector[0] = 5 * 1024 + 9;
	lab.bad_sector[1] = 5 * 1024 + 10;
	lab.differs_at = (5 * 1024 + 11) * 512;
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "m: region 5: cannot read /dev/a at sector 5129\n"
			  "m: region 5: cannot read /dev/b at sector 5130\n");
	assert_says(text, "128 regions read, 1 differs, 1 unreadable\n");
	lab.bad_sector[1] = lab.bad_sector[0];
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "m: region 5: no leg can read sector 5129\n");
}

/* The daemon of the sample does not say that it repairs sectors. */
static void bad_sectors_are_rewritten_only_where_the_copy_can_end(void **state)
{
	char text[4096];

	(void)state;
	put_zeros(0, 0, 0);
	lab.later_logs = lab.logs;
	lab.bad_sector[0] = 5 * 1024;
	lab.bad_sector[1] = 9 * 1024;
	assert_int_equal(run("--copy m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(lab.copied, "9-9 uuid-m");
	assert_says(text, "region 5 is left alone: sector 5120 of the first leg");
	assert_says(text, "the bad sectors of 1 region have been rewritten");
	assert_says(lab.said, " 128 0 0 1 0 uuid-m\n");
}

static void a_bad_sector_is_no_reason_to_copy_zeros_from_the_first_leg(void **state)
{
	char text[4096];

	(void)state;
	put_zeros(0, 5, 1);
	lab.later_logs = lab.logs;
	lab.bad_sector[1] = 5 * 1024 + 9;
	assert_int_equal(run("--copy m", text, sizeof(text)), CTL_ATTENTION);
	assert_string_equal(lab.copied, "");
	assert_says(lab.said, " 128 1 0 1 0 uuid-m\n");
}

static void what_an_older_version_excused_is_reported(void **state)
{
	struct result result;
	char text[4096];

	(void)state;
	put_zeros(1, 5, 2);
	result_init(&result);
	assert_int_equal(
		result_decode("clogctl verify 1\nsummary 9 64 0 0 0 2 uuid-m\nuuid uuid-m\n"
			      "legs 1\nregions 128\nplace 64\nbegun 8\nended 9\ndiffers\n"
			      "discarded 5-6\nunproven\nunsynced\nunreadable\n",
			      &result),
		0);
	assert_int_equal(result_store(&result), 0);
	result_free(&result);
	assert_int_equal(run("m", text, sizeof(text)), CTL_ATTENTION);
	assert_says(text, "m: continues at region 64\n");
	assert_says(text, "m: 128 regions read, 2 with zeros in place of data\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			of_all_mirrors_a_node_reads_those_that_no_lower_one_uses, begin, end),
		cmocka_unit_test_setup_teardown(
			what_was_begun_comes_first_then_what_was_read_longest_ago, begin, end),
		cmocka_unit_test_setup_teardown(out_of_time_it_says_where_it_goes_on_and_does,
						begin, end),
		cmocka_unit_test_setup_teardown(
			a_terminal_shows_how_far_it_is_how_fast_and_how_long_it_takes, begin, end),
		cmocka_unit_test_setup_teardown(a_suspend_in_passing_is_waited_for, begin, end),
		cmocka_unit_test_setup_teardown(zeros_are_reported_and_repaired, begin, end),
		cmocka_unit_test_setup_teardown(one_of_two_legs_is_copied_only_if_it_is_named,
						begin, end),
		cmocka_unit_test_setup_teardown(
			the_first_leg_is_copied_only_where_the_majority_agrees, begin, end),
		cmocka_unit_test_setup_teardown(bad_sectors_are_named_and_hide_no_difference, begin,
						end),
		cmocka_unit_test_setup_teardown(
			bad_sectors_are_rewritten_only_where_the_copy_can_end, begin, end),
		cmocka_unit_test_setup_teardown(
			a_bad_sector_is_no_reason_to_copy_zeros_from_the_first_leg, begin, end),
		cmocka_unit_test_setup_teardown(what_an_older_version_excused_is_reported, begin,
						end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

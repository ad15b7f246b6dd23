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
#include "daemons/clogctl/commands/command.h"
#include "daemons/clogctl/verify/leg_reader.h"
#include "daemons/clogctl/verify/verifier.h"
#include "tests/unit/clogctl_samples.h"

/* The sample's node is the second one. */
#define LOG(name, attached, ended)                                                       \
	"{\"uuid\":\"uuid-" name "\",\"name\":\"" name "\",\"type\":\"clustered-disk\"," \
	"\"state\":\"active\",\"region_size\":1024,\"regions\":128,\"in_sync\":128,"     \
	"\"attached\":" attached ",\"instances\":[{\"luid\":1,\"state\":\"active\"}],"   \
	"\"verified\":{\"node\":1,\"ended\":" #ended ",\"regions\":128,\"differing\":0}}"
#define REGION_BYTES (512 * 1024)
#define DATA         7 /* zeroes on one leg only would be a discard */
#define LEG_BYTES    (UINT64_C(128) * REGION_BYTES)

static struct {
	const char *logs;
	const char *later_logs; /* after a pause */
	uint64_t now_ms;
	uint64_t differs_at; /* a byte of the second leg */
	char read[256];      /* whose legs were looked for */
	char said[1024];     /* to the daemon, of results */
	uint8_t legs[2][VERIFIER_PIECE_BYTES];
} lab;

/* --- the daemon --- */

int client_ask(const char *line, struct answer *answer)
{
	const char *text = strncmp(line, "status", 6) == 0 ? lab.logs : "7\n";

	if (strncmp(line, "verify done ", 12) == 0)
		text_append(lab.said, sizeof(lab.said), "%s\n", line + 12);
	*answer = (struct answer){.status = CTL_FINE, .text = memory_string(text)};
	answer->size = strlen(answer->text);
	return 0;
}

/* --- the legs --- */

int leg_reader_find(const char *uuid, struct leg_reader *reader)
{
	*reader = (struct leg_reader){.bytes = LEG_BYTES, .digest = 1, .count = 2};
	text_append(lab.read, sizeof(lab.read), "%s ", uuid);
	strcpy(reader->uuid, uuid);
	strcpy(reader->legs[0].name, "/dev/a");
	strcpy(reader->legs[1].name, "/dev/b");
	return 0;
}

void leg_reader_free(struct leg_reader *reader)
{
	(void)reader;
}

size_t leg_reader_find_leg(const struct leg_reader *reader, const char *path)
{
	(void)path;
	return reader->count;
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
	lab.now_ms++;
	memset(lab.legs, DATA, sizeof(lab.legs));
	if (lab.differs_at >= offset && lab.differs_at < offset + bytes)
		lab.legs[1][lab.differs_at - offset]++;
	for (size_t leg = 0; leg < 2; leg++)
		reader->contents[leg] = lab.legs[leg];
	return reader->contents;
}

/* --- time, and the terminal --- */

int clock_gettime(clockid_t clock, struct timespec *now)
{
	(void)clock;
	*now = (struct timespec){(time_t)(lab.now_ms / 1000), (long)(lab.now_ms % 1000) * 1000000};
	return 0;
}

int sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *time)
{
	(void)set, (void)info;
	lab.now_ms += (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / 1000000;
	errno = EAGAIN;
	return -1;
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)time, (void)left;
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
	lab.read[0] = lab.said[0] = '\0';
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
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

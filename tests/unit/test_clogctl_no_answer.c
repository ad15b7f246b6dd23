/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each command that asks a daemon which hangs says so, and ends with 2. That it hears of it in time: test_clogctl_client.c. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogctl/cli/command.h"
#include "tests/unit/clogctl_samples.h"

#define WORDS_MAX 6

static int error_of_daemon;

int client_ask(const char *line, struct answer *answer)
{
	(void)line, (void)answer;
	return error_of_daemon;
}

/* Its exit status; what it printed, for people or for a monitoring system, in text[size]. */
static int run(const struct command *command, char *const *words, char *text, size_t size)
{
	char *argv[WORDS_MAX + 2] = {(char *)command->name};
	int standard[] = {dup(STDOUT_FILENO), dup(STDERR_FILENO)};
	FILE *file = tmpfile();
	int argc = 1;
	int result;

	assert_non_null(file);
	for (; *words; words++)
		argv[argc++] = *words;
	(void)fflush(NULL);
	assert_true(dup2(fileno(file), STDOUT_FILENO) >= 0);
	assert_true(dup2(fileno(file), STDERR_FILENO) >= 0);
	optind = 0;
	result = command->run(command, argc, argv);
	(void)fflush(NULL);
	assert_true(dup2(standard[0], STDOUT_FILENO) >= 0);
	assert_true(dup2(standard[1], STDERR_FILENO) >= 0);
	close(standard[0]);
	close(standard[1]);
	rewind(file);
	text[fread(text, 1, size - 1, file)] = '\0';
	(void)fclose(file);
	return result;
}

static void each_command_names_the_daemon_and_ends_with_2(void **state)
{
	static const struct {
		const struct command *command;
		char *words[WORDS_MAX];
	} cases[] = {
		{&status_command, {NULL}},
		{&status_command, {"--json", NULL}},
		{&status_command, {"m", NULL}},
		{&watch_command, {NULL}},
		{&map_command, {"m", NULL}},
		{&check_command, {NULL}},
		{&metrics_command, {NULL}},
		{&verify_command, {"m", NULL}},
		{&leg_command, {"m", "fail", "1", NULL}},
		{&leg_command, {"m", "replace", "1", "/nowhere", NULL}},
		{&resync_limit_command, {NULL}},
		{&resync_limit_command, {"1M", "m", NULL}},
		{&fenced_command, {"3", NULL}},
		{&dump_command, {NULL}},
		{&log_level_command, {"info", NULL}},
		{&stop_command, {"--force", NULL}},
	};
	static const struct {
		int error;
		const char *says;
	} daemons[] = {
		{-ETIMEDOUT, "clogd does not answer within 10 s"},
		{-ECONNRESET, "clogd ended before it answered"},
		{-ENOENT, "no clogd runs on this node"},
	};
	char text[4096];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases) * ARRAY_SIZE(daemons); i++) {
		size_t daemon = i / ARRAY_SIZE(cases);
		size_t command = i % ARRAY_SIZE(cases);
		int result;

		error_of_daemon = daemons[daemon].error;
		result = run(cases[command].command, cases[command].words, text, sizeof(text));
		if (result != 2 || !strstr(text, daemons[daemon].says))
			fail_msg("%s %s: %d, \"%s\"", cases[command].command->name,
				 daemons[daemon].says, result, text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_command_names_the_daemon_and_ends_with_2),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

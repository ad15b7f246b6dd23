/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/rate_text.h"
#include "common/time_text.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/verify/verify_log.h"

#define CHANGE_MS 10000 /* clogd changes the tables of all nodes within seconds */

enum {
	OPTION_LIMIT = 256,
	OPTION_FOR,
	OPTION_JSON,
	OPTION_COPY,
	OPTION_COPY_FROM,
	OPTION_FORCE,
	OPTION_FULL,
	OPTION_ALL
};

static const struct option options[] = {
	{"limit", required_argument, NULL, OPTION_LIMIT},
	{"for", required_argument, NULL, OPTION_FOR},
	{"json", no_argument, NULL, OPTION_JSON},
	{"copy", no_argument, NULL, OPTION_COPY},
	{"copy-from", required_argument, NULL, OPTION_COPY_FROM},
	{"force", no_argument, NULL, OPTION_FORCE},
	{"full", no_argument, NULL, OPTION_FULL},
	{"all", no_argument, NULL, OPTION_ALL},
	{NULL, 0, NULL, 0},
};

struct what {
	struct verify_options how;
	bool as_json;
	bool all; /* the mirrors that no lower node uses */
};

struct turn {
	const struct log_status *log;
	uint64_t last_s; /* when it was last read to the end; 0: never, or it was begun */
};

/* On whichever node that was. */
static uint64_t last_end(const struct log_status *log)
{
	struct result result;
	bool is_begun;

	result_init(&result);
	is_begun = result_load(RESULT_UNFINISHED, log->uuid, &result) == 0;
	result_free(&result);
	return is_begun ? 0 : log->verified.ended_s;
}

static int compare_turns(const void *one, const void *other)
{
	uint64_t first = ((const struct turn *)one)->last_s;
	uint64_t second = ((const struct turn *)other)->last_s;

	return first < second ? -1 : first > second;
}

/* Where the time is limited each mirror is to have its turn: what was begun, then what was read longest ago. */
static struct turn *make_turns(const struct status *status)
{
	struct turn *turns = memory_new(status->log_count, sizeof(*turns));

	for (size_t i = 0; i < status->log_count; i++)
		turns[i] = (struct turn){&status->logs[i], last_end(&status->logs[i])};
	if (status->log_count > 1)
		qsort(turns, status->log_count, sizeof(*turns), compare_turns);
	return turns;
}

/* So that each mirror is read by one node, where all nodes run the same. */
static bool is_ours(const struct status *status, const struct log_status *log)
{
	return log->attached.count > 0 && log->attached.ids[0] == status->node.id;
}

static int verify(const struct status *status, const struct what *what)
{
	struct turn *turns = make_turns(status);
	int exit_status = CTL_FINE;

	verify_log_catch_signals(true);
	for (size_t i = 0; i < status->log_count; i++)
		if ((!what->all || is_ours(status, turns[i].log)) &&
		    verify_log(turns[i].log, &what->how) != CTL_FINE)
			exit_status = CTL_ATTENTION;
	free(turns);
	return exit_status;
}

static bool parse_end(const char *text, uint64_t *end_ms)
{
	uint64_t ms;

	if (time_parse(text, TIME_SECOND, &ms) == TIME_WRONG || !ms || ms > 366 * TIME_DAY)
		return false;
	*end_ms = verify_log_now_ms() + ms;
	return true;
}

static int parse(const struct command *command, int argc, char **argv, struct what *what)
{
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		if (option == OPTION_LIMIT && !rate_parse(optarg, &what->how.limit))
			return command_fail(command, "--limit: '%s' is not " RATE_WORDS, optarg);
		if (option == OPTION_FOR && !parse_end(optarg, &what->how.end_ms))
			return command_fail(
				command,
				"--for: '%s' is not a time of up to 366d, such as 90s, 30min or 6h",
				optarg);
		if (option == OPTION_COPY_FROM && what->how.source &&
		    strcmp(what->how.source, optarg) != 0)
			return command_fail(command, "'--copy-from' is given twice: name one leg");
		what->as_json = what->as_json || option == OPTION_JSON;
		what->how.copies =
			what->how.copies || option == OPTION_COPY || option == OPTION_COPY_FROM;
		if (option == OPTION_COPY_FROM)
			what->how.source = optarg;
		what->how.is_forced |= option == OPTION_FORCE;
		what->how.reads_unwritten |= option == OPTION_FULL;
		what->all = what->all || option == OPTION_ALL;
	}
	if (what->how.is_forced && !what->how.source)
		return command_fail(command, "'--force' needs '--copy-from' and the right leg");
	if (what->all && optind < argc)
		return command_fail(command, "'--all' goes without names: unexpected argument '%s'",
				    argv[optind]);
	if (!what->all && optind == argc)
		return command_fail(command, "name a mirror from 'clogctl status', or use '--all'");
	return 0;
}

/* clogd suspends a mirror for a moment, for example at the end of a resync, which is when people compare its legs. */
static bool is_changing_here(const struct log_status *log)
{
	return log->instances && log_is_changing(log);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct what what = {.how = {.command = command, .end_ms = UINT64_MAX}};
	struct json_object *object;
	struct status status;
	int failed = parse(command, argc, argv, &what);

	if (!failed)
		failed = command_await_logs(command, argv + optind, argc - optind, is_changing_here,
					    CHANGE_MS, &status);
	if (failed)
		return failed;
	object = json_object_new_object();
	if (what.as_json) {
		what.how.all = json_object_new_array();
		json_object_object_add(object, "logs", what.how.all);
	}
	failed = verify(&status, &what);
	if (what.as_json)
		printf("%s\n", json_object_to_json_string_ext(object, JSON_C_TO_STRING_PLAIN));
	json_object_put(object);
	status_free(&status);
	return failed;
}

const struct command verify_command = {
	.name = "verify",
	.arguments = "[OPTION ...] NAME...|--all",
	.summary = "compare the legs of mirrors while they are in use",
	.help = "Reads all legs of mirrors in use, and prints where they differ. Writes that are\n"
		"under way are not reported as differences. After each read the command rests for\n"
		"as long as the read took, so that others can use the disks. When it is\n"
		"interrupted or out of time, the next run continues at the same place.\n"
		"\n"
		"  --copy        at the end, give all legs the data that most of them have, and\n"
		"                rewrite bad sectors, while applications continue. Where there is\n"
		"                no majority, as with two legs, differences are left alone\n"
		"  --copy-from LEG\n"
		"                the same, but LEG has the right data. LEG is its number, or any\n"
		"                name of its disk\n"
		"  --force       do not ask if most legs agree against LEG\n"
		"  --limit RATE  read up to RATE bytes per second of each leg instead, such as\n"
		"                100M\n"
		"  --for TIME    stop after that time, for example 90s, 30m or 6h\n"
		"  --full        also read what was never written\n"
		"  --json        print the result as JSON\n"
		"  --all         all mirrors that are active here and on no node with a lower ID:\n"
		"                for a timer that runs on all nodes\n"
		"\n"
		"Some differences are harmless: swap space, and buffers that a program changes\n"
		"while they are written. After 'nosync', all that was never written may differ.\n"
		"\n"
		"Exit status: 0 the legs are equal; 1 they differ, or not everything could be\n"
		"compared; 2 no daemon, no such mirror, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl verify mirror-1\n"
		"  clogctl verify --limit 50M --for 6h mirror-1 mirror-2\n",
	.run = run,
};

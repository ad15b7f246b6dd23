/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <stdlib.h>

#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/terminal.h"
#include "daemons/clogctl/print/trouble.h"
#include "daemons/shared/client/status_aliases.h"

enum { OPTION_JSON = 256, OPTION_DIGESTS, OPTION_COUNTERS };

static const struct option options[] = {
	{"json", no_argument, NULL, OPTION_JSON},
	{"digests", no_argument, NULL, OPTION_DIGESTS},
	{"counters", no_argument, NULL, OPTION_COUNTERS},
	{NULL, 0, NULL, 0},
};

static int exit_status_of(const struct status *status)
{
	return status_severity(status) == SEVERITY_FINE ? CTL_FINE : CTL_ATTENTION;
}

/* Parsed anew, because status_parse() adds members of its own. */
static void print_without_aliases(const char *text)
{
	struct json_object *status = json_tokener_parse(text);

	status_aliases_remove(status);
	puts(json_object_to_json_string_ext(status, JSON_C_TO_STRING_PLAIN |
							    JSON_C_TO_STRING_NOSLASHESCAPE));
	json_object_put(status);
}

static int print_json(bool digests)
{
	struct answer answer;
	struct status status;
	int error = client_ask(digests ? "status digests" : "status", &answer);
	int exit_status;

	if (error)
		return command_fail_ask(error);
	error = status_parse(answer.text, &status);
	if (!error)
		print_without_aliases(answer.text);
	free(answer.text);
	if (error)
		return command_fail_ask(error);
	exit_status = exit_status_of(&status);
	status_free(&status);
	return exit_status;
}

static int print_text(const struct command *command, char **words, int count, bool counters)
{
	struct status_look look = {.colour = terminal_has_colour(), .width = terminal_width()};
	struct status status;
	int failed = command_ask_logs(command, counters ? COMMAND_WHOLE : COMMAND_BRIEF, words,
				      count, &status);
	int exit_status;

	if (failed)
		return failed;
	if (!count) {
		status_print(&status, &look, stdout);
		(void)fflush(stdout);
		status_print_warnings(&status.node, &look, stderr);
	}
	for (size_t i = 0; count && i < status.log_count; i++) {
		if (i)
			fputc('\n', stdout);
		status_print_log(&status, &status.logs[i], &look, stdout);
	}
	exit_status = exit_status_of(&status);
	status_free(&status);
	return exit_status;
}

static int run(const struct command *command, int argc, char **argv)
{
	bool as_json = false;
	bool digests = false;
	bool counters = false;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		as_json = as_json || option == OPTION_JSON;
		digests = digests || option == OPTION_DIGESTS;
		counters = counters || option == OPTION_COUNTERS;
	}
	if (digests && !as_json)
		return command_fail(command, "'--digests' goes with '--json' only");
	if (counters && optind == argc)
		return command_fail(command, "'--counters' needs the name of a mirror");
	if (as_json && optind < argc)
		return command_fail(command,
				    "'--json' prints all mirrors: unexpected argument '%s'",
				    argv[optind]);
	return as_json ? print_json(digests)
		       : print_text(command, argv + optind, argc - optind, counters);
}

const struct command status_command = {
	.name = "status",
	.arguments = "[--json [--digests] | [--counters] NAME...]",
	.summary = "show this node and all mirrors, or everything about some",
	.help = "Without names: a line for this node, a line per mirror that any node of the\n"
		"cluster uses, and below them what needs attention, with the remedy. With\n"
		"names: everything known about these mirrors, such as the state of each disk,\n"
		"why one is frozen or failed, what is left to resync, what a crash of a node\n"
		"would cost now, and which protection is missing.\n"
		"\n"
		"  --counters  with names: also count requests and writes to the log\n"
		"  --json      everything, for programs\n"
		"  --digests   with --json: digests of the replicated state, equal on all nodes;\n"
		"              computing them takes longer the more is out of sync\n"
		"\n"
		"Exit status: 0 all is well; 1 something needs attention: a mirror is out of\n"
		"sync, joining, frozen, refused or failed, lacks a disk or waits for fencing,\n"
		"its legs or sizes differ, it should run here and does not, or the node has no\n"
		"quorum; 2 no daemon, no such mirror, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl status\n"
		"  clogctl status mirror-1\n"
		"  clogctl status --json | jq '.logs[] | select(.in_sync < .regions) | .name'\n",
	.run = run,
};

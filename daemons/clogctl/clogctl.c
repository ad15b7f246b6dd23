/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clogctl: asks the clogd of this node. A table of subcommands, each in a file of its own. */
#include <stdio.h>
#include <string.h>

#include "common/printable.h"
#include "config.h"
#include "daemons/clogctl/cli/command.h"

static const struct command *const commands[] = {
	&create_command,        &up_command,      &down_command,         &adopt_command,
	&destroy_command,       &examine_command, &wipe_command,         &repair_command,
	&status_command,        &watch_command,   &map_command,          &check_command,
	&metrics_command,       &verify_command,  &leg_command,          &grow_command,
	&adjust_command,        &tune_command,    &resync_limit_command, &fenced_command,
	&check_fencing_command, &dump_command,    &log_level_command,    &table_command,
	&stop_command,
};
#define COMMANDS (sizeof(commands) / sizeof(commands[0]))

static void print_help(void)
{
	fputs("Usage: clogctl COMMAND [ARGUMENT]...\n"
	      "Creates, shows and controls the mirrors of clogd, the cluster log server.\n"
	      "\n",
	      stdout);
	for (size_t i = 0; i < COMMANDS; i++)
		printf("  %-13s %s\n", commands[i]->name, commands[i]->summary);
	fputs("\n"
	      "  -h, --help     print this help and exit; 'clogctl COMMAND --help' has details\n"
	      "                 and examples\n"
	      "  -V, --version  print the version and exit\n"
	      "\n"
	      "NAME is the name of the mirror's device (mirror-1, /dev/mapper/mirror-1), the\n"
	      "UUID of its log, or a unique end of that UUID.\n"
	      "\n"
	      "Exit status: 0 success; 1 something needs attention, or the request could not be\n"
	      "carried out; 2 no daemon, no answer within 10 seconds, no permission, or wrong\n"
	      "usage. 'check' has the exit statuses of a monitoring plugin.\n",
	      stdout);
}

static const struct command *find_command(const char *word)
{
	for (size_t i = 0; i < COMMANDS; i++)
		if (strcmp(word, commands[i]->name) == 0)
			return commands[i];
	return NULL;
}

/* The only one that begins so, or NULL. */
static const struct command *guess_command(const char *word)
{
	const struct command *found = NULL;

	for (size_t i = 0; i < COMMANDS; i++)
		if (strncmp(word, commands[i]->name, strlen(word)) == 0) {
			if (found)
				return NULL;
			found = commands[i];
		}
	return found;
}

static int fail_command(const char *word)
{
	const struct command *guess = *word ? guess_command(word) : NULL;
	char shown[64];

	printable_copy(shown, sizeof(shown), word);
	if (guess)
		fprintf(stderr, "clogctl: unknown command '%s'; did you mean '%s'?\n", shown,
			guess->name);
	else if (*word)
		fprintf(stderr, "clogctl: unknown command '%s'; the commands are\n ", shown);
	else
		fputs("clogctl: no command given; the commands are\n ", stderr);
	for (size_t i = 0; i < COMMANDS && !guess; i++)
		fprintf(stderr, " %s%s", commands[i]->name, i + 1 < COMMANDS ? "," : "\n");
	fputs("Try 'clogctl --help'.\n", stderr);
	return CTL_USAGE;
}

/* Anywhere before a "--": a question for help is not to be answered with an error. */
static bool wants_help(int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
		if (strcmp(argv[i], "-h") == 0 || strcmp(argv[i], "--help") == 0)
			return true;
	return false;
}

int main(int argc, char **argv)
{
	bool asks = argc > 1 && strcmp(argv[1], "help") == 0; /* "clogctl help COMMAND" */
	const char *word = argc > 1 + asks ? argv[1 + asks] : asks ? "--help" : "";
	const struct command *command = find_command(word);
	int exit_status;

	if (strcmp(word, "-V") == 0 || strcmp(word, "--version") == 0) {
		printf("clogctl %s\n", PACKAGE_VERSION);
		return CTL_FINE;
	}
	if (strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0) {
		print_help();
		return CTL_FINE;
	}
	if (!command)
		return fail_command(word);
	if (asks || wants_help(argc - 1, argv + 1)) {
		command_print_help(command);
		return CTL_FINE;
	}
	exit_status = command->run(command, argc - 1, argv + 1);
	if (fflush(stdout) || ferror(stdout)) {
		perror("clogctl: standard output");
		return CTL_USAGE;
	}
	return exit_status;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>

#include "common/level_text.h"
#include "daemons/clogctl/cli/command.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int run(const struct command *command, int argc, char **argv)
{
	char line[CTL_LINE_SIZE];
	int priority;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	if (optind == argc)
		return command_run_plain("log-level");
	if (argc - optind > 1)
		return command_fail(command, "one level at a time");
	priority = level_parse(argv[optind]);
	if (priority < 0)
		return command_fail(command, "'%s' is not " LEVEL_WORDS, argv[optind]);
	(void)snprintf(line, sizeof(line), "log-level %s", level_word(priority));
	return command_run_plain(line);
}

const struct command log_level_command = {
	.name = "log-level",
	.arguments = "[error|warning|notice|info|debug]",
	.summary = "show or set the least severe level that clogd logs",
	.help = "Shows or sets the least severe level that is logged. A change lasts until clogd\n"
		"is restarted; the setting 'log-level' is permanent. The flight recorder\n"
		"('clogctl dump') always has all levels.\n"
		"\n"
		"Exit status: 0 done; 2 no daemon, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl log-level\n"
		"  clogctl log-level debug\n",
	.run = run,
};

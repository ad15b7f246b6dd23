/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/cli/node_name.h"
#include "daemons/clogctl/disks/claims.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int run(const struct command *command, int argc, char **argv)
{
	char line[CTL_LINE_SIZE];
	struct answer answer;
	uint32_t node;
	int failed;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	if (argc - optind != 1)
		return command_fail(command, optind == argc ? "which node? See 'clogctl status'"
							    : "one node at a time");
	failed = node_name_find(command, argv[optind], &node);
	if (failed)
		return failed;
	(void)snprintf(line, sizeof(line), "fenced %" PRIu32, node);
	if (!claims_confirm_fenced(node))
		return command_run_plain(line);
	/* The daemon need not be waiting for that node as well. */
	if (client_ask(line, &answer) == 0)
		free(answer.text);
	printf("node %" PRIu32 " counts as fenced: repeat the command that was refused\n", node);
	return CTL_FINE;
}

const struct command fenced_command = {
	.name = "fenced",
	.arguments = "NODE",
	.summary = "confirm that a dead node cannot write any more",
	.help = "Regions that a dead node may have been writing are resynced only after the node\n"
		"is fenced, by Pacemaker or by clogd's 'fence-command'. If you have neither, or\n"
		"fencing failed, power the node off, check that it is off, and run this command.\n"
		"NODE is the node's ID or name in Corosync.\n"
		"\n"
		"Never confirm a node that still runs: its writes would make the legs differ,\n"
		"unnoticed.\n"
		"\n"
		"Exit status: 0 done; 1 nothing waits for that node; 2 no daemon, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl status          # names the node that is waited for\n"
		"  clogctl fenced 3\n",
	.run = run,
};

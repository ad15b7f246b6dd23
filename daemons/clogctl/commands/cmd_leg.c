/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "daemons/clogctl/commands/leg_change.h"
#include "daemons/clogctl/commands/leg_name.h"
#include "daemons/clogctl/commands/leg_order.h"
#include "daemons/clogctl/commands/leg_replace.h"
#include "daemons/clogctl/commands/replace_disk.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int replace(const struct command *command, char **words)
{
	uint32_t number;
	int failed = leg_name_find(command, words[0], words[2], &number);

	if (failed)
		return failed;
	return leg_replace_run(command, words[0],
			       number == LEG_NAME_LOG ? REPLACE_LOG_PLACE : number - 1, words[3]);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct leg_order order = {.command = command, .done = stdout};
	bool is_replaced;
	int failed;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	argv += optind;
	argc -= optind;
	/* Of a log of that name the second word is an order. */
	if (argc == 3 && strcmp(argv[0], "change") == 0 && strchr(argv[1], ' '))
		return leg_change_run(command, argv[1], argv[2]);
	is_replaced = argc > 1 && strcmp(argv[1], "replace") == 0;
	if (is_replaced && argc != 4)
		return command_fail(command, "expected a log, 'replace', a leg or "
					     "'log', and the device that takes its place");
	if (is_replaced)
		return replace(command, argv);
	if (argc != 3)
		return command_fail(command, "expected LOG fail LEG, LOG return LEG, or "
					     "LOG replace LEG|log DEVICE");
	order.out = strcmp(argv[1], "fail") == 0;
	if (!order.out && strcmp(argv[1], "return") != 0)
		return command_fail(command, "'%s' is neither 'fail' nor 'return' nor 'replace'",
				    argv[1]);
	failed = leg_name_find(command, argv[0], argv[2], &order.number);
	if (failed)
		return failed;
	if (order.number == LEG_NAME_LOG)
		return command_fail(command,
				    "'%s' is the log device, not a leg: it can only be replaced",
				    argv[2]);
	return leg_order_run(&order, argv[0]);
}

const struct command leg_command = {
	.name = "leg",
	.arguments = "LOG fail|return LEG | LOG replace LEG|log DEVICE",
	.summary = "take a leg of a mirror out of use, use it again, or replace it",
	.help = "Takes a leg out of use on all nodes, for example to check, move or back up its\n"
		"disk, and puts it back into use, or puts another disk in its place. All nodes\n"
		"continue with the other legs within a second.\n"
		"\n"
		"  fail    stop using the leg until 'return', also after a restart of all nodes;\n"
		"          clogd does not touch its disk meanwhile\n"
		"  return  use it again as soon as it works on all nodes; only what was written\n"
		"          meanwhile is copied to it\n"
		"  replace use DEVICE instead, which must be empty, and copy everything to it\n"
		"\n"
		"LEG is the leg's position in the mirror's table, starting with 1, or its device\n"
		"on this node.\n"
		"\n"
		"'fail' and 'return' require the setting 'replace-legs = on' on all nodes. They\n"
		"wait up to 30 seconds until all nodes have changed over. Do not remove a disk\n"
		"unless the command has ended with 0. If something else has written to the disk,\n"
		"replace the leg, with the same or another disk, after 'blkdiscard -zf'.\n"
		"\n"
		"Run 'replace' on each node that uses the mirror, at the same time: for example\n"
		"in a terminal for each. DEVICE may have another name on each node, but must be\n"
		"the same disk. The first command waits up to 10 minutes for the others. Then all\n"
		"nodes change together, or none does. It says what the mirror's table must be\n"
		"when the node starts again: change that at once.\n"
		"\n"
		"With 'log' or the present log device as LEG, DEVICE becomes the log device.\n"
		"Afterwards, a complete leg is copied to the others.\n"
		"\n"
		"Exit status: 0 done; data may still be copied; 1 refused, with the reason, or\n"
		"not done yet, with what is waited for; 2 no daemon, no such log, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl leg mirror-1 fail 2\n"
		"  clogctl leg mirror-1 return 2 && clogctl watch mirror-1 --until-in-sync\n"
		"  clogctl leg mirror-1 replace 2 /dev/disk/by-id/leg-c\n"
		"  clogctl leg mirror-1 replace log /dev/disk/by-id/log-2\n",
	.run = run,
};

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stddef.h>

#include "daemons/clogctl/cli/command.h"

enum { OPT_FORCE = 256 };

static const struct option options[] = {{"force", no_argument, NULL, OPT_FORCE},
					{NULL, 0, NULL, 0}};

static int run(const struct command *command, int argc, char **argv)
{
	bool force = false;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option != OPT_FORCE)
			return CTL_USAGE;
		force = true;
	}
	if (optind < argc)
		return command_fail(command, "unexpected argument '%s'", argv[optind]);
	return command_run_plain(force ? "stop force" : "stop");
}

const struct command stop_command = {
	.name = "stop",
	.arguments = "[--force]",
	.summary = "stop the daemon on this node",
	.help = "Refused while mirrors are active on this node, because they need it. To upgrade\n"
		"clogd, restart it instead (systemctl restart clogd): active mirrors continue.\n"
		"Where Pacemaker runs the daemon, stop the resource: Pacemaker would restart it.\n"
		"\n"
		"  --force  stop anyway; writes wait until clogd runs again, and so do the reads\n"
		"           of mirrors without labels\n"
		"\n"
		"Exit status: 0 stopping; 1 refused, with the names of the mirrors; 2 no daemon,\n"
		"or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl stop\n"
		"  clogctl stop --force\n",
	.run = run,
};

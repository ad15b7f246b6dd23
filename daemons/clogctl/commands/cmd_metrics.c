/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>

#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/print/metrics_text.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int run(const struct command *command, int argc, char **argv)
{
	struct status status;
	int failed;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	if (optind < argc)
		return command_fail(command, "unexpected argument '%s'", argv[optind]);
	failed = command_ask_status(COMMAND_WHOLE, &status);
	if (failed)
		return failed;
	metrics_print(&status, stdout);
	status_free(&status);
	return CTL_FINE;
}

const struct command metrics_command = {
	.name = "metrics",
	.arguments = "",
	.summary = "print metrics for Prometheus (OpenMetrics)",
	.help = "Prints gauges and counters of this node and of all mirrors in the OpenMetrics\n"
		"text format. clogd-metrics.timer writes them for the textfile collector of\n"
		"node_exporter.\n"
		"\n"
		"Exit status: 0; 2 no daemon, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl metrics\n",
	.run = run,
};

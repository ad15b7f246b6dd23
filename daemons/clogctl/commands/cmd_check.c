/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "daemons/clogctl/answers/find_log.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/print/check_line.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

/* What says nothing of the mirrors is unknown; a daemon that does not serve is a failure. */
static int fail_ask(int error)
{
	bool serves_nobody = error == -ENOENT || error == -ETIMEDOUT || error == -ECONNRESET;
	enum check_state state = serves_nobody ? CHECK_CRITICAL : CHECK_UNKNOWN;

	check_print_failure(state, client_error_text(error), stdout);
	return (int)state;
}

static int check(char **words, size_t count)
{
	struct answer answer;
	struct status status;
	char reason[2048];
	int error = client_ask("status brief", &answer);
	int exit_status;

	if (error)
		return fail_ask(error);
	error = status_parse(answer.text, &status);
	free(answer.text);
	if (error)
		return fail_ask(error);
	if (find_logs(&status, words, count, reason, sizeof(reason))) {
		check_print_failure(CHECK_CRITICAL, reason, stdout);
		exit_status = CHECK_CRITICAL;
	} else {
		exit_status = (int)check_print(&status, stdout);
	}
	status_free(&status);
	return exit_status;
}

static int run(const struct command *command, int argc, char **argv)
{
	if (command_option(command, argc, argv, no_options) != -1)
		return EXIT_CHECK_UNKNOWN;
	return check(argv + optind, (size_t)(argc - optind));
}

const struct command check_command = {
	.name = "check",
	.arguments = "[NAME...]",
	.summary = "check for a monitoring system: one line, plugin exit status",
	.help = "A plugin for Nagios, Icinga, Checkmk and similar systems: one line with\n"
		"performance data. With names, only these mirrors are checked, and a missing one\n"
		"is critical. Run it as root, or as a member of the 'read-group' of clogd.conf.\n"
		"Keep monitoring out of clogd's --group, whose members may confirm a fencing.\n"
		"\n"
		"Exit status:\n"
		"  0  OK        all mirrors in sync, the node quorate\n"
		"  1  WARNING   a mirror is out of sync, joining or lacks a disk, its legs differ\n"
		"               or have bad sectors, or something on it is unsafe; a failed node\n"
		"               is not fenced; the kernel can crash\n"
		"  2  CRITICAL  a mirror should run here and does not, is frozen, refused or\n"
		"               failed, stays suspended, or waits for fencing; its log device is\n"
		"               dead; no quorum, no daemon, or a named mirror is missing\n"
		"  3  UNKNOWN   clogd does not answer this user, or wrong usage\n"
		"\n"
		"Examples:\n"
		"  clogctl check\n"
		"  clogctl check mirror-1 mirror-2\n",
	.run = run,
};

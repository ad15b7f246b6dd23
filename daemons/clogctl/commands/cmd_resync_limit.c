/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>

#include "common/rate_text.h"
#include "daemons/clogctl/cli/command.h"

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int run(const struct command *command, int argc, char **argv)
{
	char limit[RATE_TEXT_SIZE];
	char line[CTL_LINE_SIZE];
	struct status status;
	uint64_t rate;
	int failed;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	argv += optind;
	argc -= optind;
	if (argc == 0)
		return command_run_plain("resync-limit");
	/* "100 MB/s" without quotes. */
	if (argc > 1 && !rate_parse_limit(argv[0], &rate)) {
		(void)snprintf(line, sizeof(line), "%s %s", argv[0], argv[1]);
		if (rate_parse_limit(line, &rate)) {
			*++argv = line;
			argc--;
		}
	}
	if (argc > 2)
		return command_fail(command, "expected a rate and at most one mirror");
	if (!rate_parse_limit(argv[0], &rate))
		return command_fail(command, "'%s' is not " RATE_LIMIT_WORDS, argv[0]);
	rate_show_limit(limit, rate);
	if (argc == 1) {
		(void)snprintf(line, sizeof(line), "resync-limit %s", limit);
		return command_run_plain(line);
	}
	failed = command_ask_logs(command, COMMAND_BRIEF, argv + 1, 1, &status);
	if (failed)
		return failed;
	(void)snprintf(line, sizeof(line), "resync-limit %s %s", limit, status.logs[0].uuid);
	status_free(&status);
	return command_run_plain(line);
}

const struct command resync_limit_command = {
	.name = "resync-limit",
	.arguments = "[RATE|none [NAME]]",
	.summary = "show or set how fast mirrors are resynced",
	.help = "Shows or sets how fast all nodes together resync a mirror. A limit leaves other\n"
		"mirrors on the same disks their speed. Regions that a write waits for are\n"
		"resynced at once.\n"
		"\n"
		"RATE is in bytes per second with K, M, G or T (powers of 1024), at least 64K:\n"
		"100M, 100MB/s, 1.5G. 'none' or 'off' removes the limit.\n"
		"\n"
		"With NAME, the limit is that of this mirror, until it is deactivated; without,\n"
		"that of all mirrors. It holds on all nodes; where clogd is started later, the\n"
		"setting 'resync-limit' holds, which is permanent.\n"
		"\n"
		"Exit status: 0 done; 1 no node uses the mirror any more; 2 no daemon, no such\n"
		"mirror, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl resync-limit\n"
		"  clogctl resync-limit 100M\n"
		"  clogctl resync-limit none mirror-1\n",
	.run = run,
};

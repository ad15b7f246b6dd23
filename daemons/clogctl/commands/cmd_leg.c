/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/clogctl/legs/leg_order.h"
#include "daemons/clogctl/legs/leg_prefer.h"
#include "daemons/clogctl/redefine/leg_redefine.h"

enum { OPTION_SPARE = 256, OPTION_FORCE, OPTION_FULL_COPY, OPTION_DRY_RUN };

static const struct option options[] = {
	{"spare", no_argument, NULL, OPTION_SPARE},
	{"force", no_argument, NULL, OPTION_FORCE},
	{"full-copy", no_argument, NULL, OPTION_FULL_COPY},
	{"dry-run", no_argument, NULL, OPTION_DRY_RUN},
	{NULL, 0, NULL, 0},
};

static int order_leg(const struct command *command, const struct leg_request *request, bool out)
{
	struct guard guard = {.command = command, .is_forced = request->force};
	struct leg_order order = {.command = command, .out = out, .guard = &guard, .done = stdout};
	int failed;

	if (request->is_dry_run)
		return command_fail(command, "'fail' and 'return' have no option but '--force'");
	failed = leg_name_find(command, request->log, request->leg, &order.number);
	if (failed)
		return failed;
	if (order.number == LEG_NAME_LOG)
		return command_fail(command,
				    "'%s' is the log device, not a leg: it can only be replaced",
				    request->leg);
	order.spares_only_copy = out && !request->force;
	return leg_order_run(&order, request->log);
}

/* `words`: NAME, the action, and what follows it. */
static int act(const struct command *command, struct leg_request *request, int count, char **words)
{
	const char *action = count > 1 ? words[1] : "";
	char path[DISK_NAME_SIZE];

	request->log = words[0];
	if (request->is_spare && strcmp(action, "add") != 0)
		return command_fail(command, "'--spare' goes only with 'add'");
	if (request->is_full_copy && strcmp(action, "add") != 0 && strcmp(action, "replace") != 0)
		return command_fail(command, "'--full-copy' goes only with 'add' and 'replace'");
	if (strcmp(action, "replace") == 0) {
		if (count != 4)
			return command_fail(command, "expected a mirror, 'replace', a leg or "
						     "'log', and the device that takes its place");
		request->leg = words[2];
		request->disk = leg_name_new_disk(words[3], path);
		return leg_redefine_replace(command, request);
	}
	if (count != 3)
		return command_fail(command,
				    "expected NAME fail LEG, NAME return LEG, NAME add DEVICE, "
				    "NAME remove LEG, NAME prefer LEG|none, or NAME replace "
				    "LEG|log DEVICE");
	if (strcmp(action, "add") == 0) {
		request->disk = leg_name_new_disk(words[2], path);
		return leg_redefine_add(command, request);
	}
	request->leg = words[2];
	if (strcmp(action, "remove") == 0)
		return leg_redefine_remove(command, request);
	if (strcmp(action, "prefer") == 0)
		return request->force || request->is_dry_run
			       ? command_fail(command, "'prefer' has no options")
			       : leg_prefer_run(command, request->log, request->leg);
	if (strcmp(action, "fail") != 0 && strcmp(action, "return") != 0)
		return command_fail(command,
				    "'%s' is neither 'fail' nor 'return' nor 'replace', 'add', "
				    "'remove' or 'prefer'",
				    action);
	return order_leg(command, request, strcmp(action, "fail") == 0);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct leg_request request = {0};
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		request.is_spare |= option == OPTION_SPARE;
		request.force |= option == OPTION_FORCE;
		request.is_full_copy |= option == OPTION_FULL_COPY;
		request.is_dry_run |= option == OPTION_DRY_RUN;
	}
	return act(command, &request, argc - optind, argv + optind);
}

const struct command leg_command = {
	.name = "leg",
	.arguments = "NAME fail|return|remove LEG\n"
		     "       clogctl leg NAME replace LEG|log DEVICE\n"
		     "       clogctl leg NAME add DEVICE [--spare]\n"
		     "       clogctl leg NAME prefer LEG|none",
	.summary = "add, remove or replace a leg, or take it out of use and back",
	.help = "Changes the disks of a mirror that is in use. Run it on one node: all nodes\n"
		"change together, or none does, even if the command or a node dies.\n"
		"\n"
		"  fail    stop using the leg until 'return', also after a restart of all nodes;\n"
		"          clogd does not touch its disk meanwhile\n"
		"  return  use it again as soon as it works on all nodes; only what was written\n"
		"          meanwhile is copied to it\n"
		"  replace use DEVICE instead of the leg, and copy the data to it. With 'log'\n"
		"          or the present log device as LEG, DEVICE becomes the log device. In a\n"
		"          labelled mirror, a leg that works stays until the new one is complete\n"
		"  add     use DEVICE as one more leg, and copy the data to it\n"
		"  remove  remove the leg or spare for good; two legs must stay\n"
		"  prefer  on this node only: read that leg of a labelled mirror whenever the\n"
		"          mirror is in sync, also after a reboot. For a moment after a node's\n"
		"          death, nodes may then disagree about its unfinished writes\n"
		"\n"
		"  --spare    add DEVICE as a spare, which replaces a leg that fails\n"
		"  --force    do not ask before overwriting a DEVICE that is not empty, or a leg\n"
		"             that has diverged or was formatted; needed without a terminal. Also\n"
		"             give up a leg that may have the only good copy, as 'verify' found\n"
		"  --full-copy\n"
		"             do not have DEVICE zero itself, but copy all of the mirror to it\n"
		"  --dry-run  check on all nodes and print what would change, but change nothing\n"
		"\n"
		"LEG is the leg's position in the mirror's table, starting with 1, the WWID of\n"
		"its disk, or any name that the disk has or had last on this node. DEVICE is a\n"
		"path or a WWID. It must be unused on all nodes, and may have other names there.\n"
		"\n"
		"'fail' and 'return' require the setting 'replace-legs = on' on all nodes. Do not\n"
		"remove a disk unless the command has ended with 0. If something else has written\n"
		"to the disk, replace the leg, with the same or another disk, after\n"
		"'blkdiscard -zf'.\n"
		"\n"
		"If a unit creates the mirror from a table, 'replace', 'add' and 'remove' say how\n"
		"to change that unit. Do so at once, on all nodes.\n"
		"\n"
		"Exit status: 0 done; data may still be copied; 1 refused, with the reason, or\n"
		"not done after 30 seconds, with what is waited for; 2 no daemon, no such mirror,\n"
		"or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl leg mirror-1 fail 2\n"
		"  clogctl leg mirror-1 return 2 && clogctl watch mirror-1 --until-in-sync\n"
		"  clogctl leg mirror-1 replace 2 /dev/disk/by-id/leg-c\n"
		"  clogctl leg mirror-1 replace log /dev/disk/by-id/log-2\n"
		"  clogctl leg mirror-1 add /dev/disk/by-id/leg-d --spare\n",
	.run = run,
};

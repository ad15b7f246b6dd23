/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>

#include "common/size_text.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/redefine/redefine.h"

enum { OPTION_SIZE = 256, OPTION_FULL_COPY, OPTION_DRY_RUN };

static const struct option options[] = {
	{"size", required_argument, NULL, OPTION_SIZE},
	{"full-copy", no_argument, NULL, OPTION_FULL_COPY},
	{"dry-run", no_argument, NULL, OPTION_DRY_RUN},
	{NULL, 0, NULL, 0},
};

static int make_plan(struct redefine *redefine)
{
	uint64_t sectors = *(const uint64_t *)redefine->request;

	return redefine_plan_grow(&redefine->plan,
				  sectors ? sectors : redefine_largest_size(redefine))
		       ? 0
		       : CTL_ATTENTION;
}

static void say_result(const struct redefine *redefine, bool has_size)
{
	const char *title = redefine->mirror.log->title;
	uint64_t sectors = redefine_plan_size(&redefine->plan);
	char bytes[TEXT_NUMBER];

	text_bytes(bytes, sizeof(bytes), sectors * SECTOR_BYTES);
	if (redefine->was_done)
		printf("%s has %s already%s\n", title, bytes,
		       has_size ? ""
				: ", as much as its smallest leg: enlarge all legs, and rescan "
				  "them on all nodes");
	else if (!redefine->is_dry_run)
		printf("%s has %s (%" PRIu64 " sectors) on all nodes now%s\n", title, bytes,
		       sectors, redefine->has_zeroed ? "" : ", and the new part is being resynced");
	if (!redefine->was_done && !redefine->is_dry_run && !redefine->plan.redefinition.has_labels)
		printf("%s the unit that creates %s at boot%s '--size %" PRIu64 "'\n",
		       has_size ? "Now give" : "If", title,
		       has_size ? "" : " has a size, change that to", sectors);
}

static int run(const struct command *command, int argc, char **argv)
{
	uint64_t sectors = 0;
	struct redefine redefine = {.command = command,
				    .request = &sectors,
				    .make_plan = make_plan,
				    .parameter = "size",
				    .timeout_s = REDEFINE_TIMEOUT_S};
	int failed;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		if (option == OPTION_DRY_RUN)
			redefine.is_dry_run = true;
		else if (option == OPTION_FULL_COPY)
			redefine.is_full_copy = true;
		else if (!size_parse_sectors(optarg, &sectors) || !sectors)
			return command_fail(command,
					    "--size: '%s' is not a whole number of 512-byte "
					    "sectors: give a number "
					    "of sectors, or a size with " SIZE_UNITS,
					    optarg);
	}
	if (argc - optind != 1)
		return command_fail(command, "expected the name of one mirror");
	redefine.log = argv[optind];
	failed = redefine_run(&redefine);
	if (failed)
		return failed;
	say_result(&redefine, sectors);
	defined_mirror_free(&redefine.mirror);
	return CTL_FINE;
}

const struct command grow_command = {
	.name = "grow",
	.arguments = "NAME [--size SIZE] [--full-copy] [--dry-run]",
	.summary = "enlarge a mirror that is in use, on all nodes",
	.help = "Enlarges a mirror on all nodes, while it is in use. First enlarge all its disks,\n"
		"and rescan them on every node. Then run this on one node, and last enlarge the\n"
		"file system. It requires the setting 'replace-legs = on' on all nodes.\n"
		"\n"
		"  --size SIZE  the new size; default: that of the smallest leg\n"
		"  --full-copy  copy the new part, even if the disks could zero it instead\n"
		"  --dry-run    check on all nodes and print the new size, but change nothing\n"
		"\n"
		"SIZE is a number of 512-byte sectors, or of bytes with K, M, G or T (powers of\n"
		"1024).\n"
		"\n"
		"Exit status: 0 the mirror has that size; its new part may still be resynced;\n"
		"1 refused, with the node and the reason, or not done after 30 seconds; 2 no\n"
		"daemon, no such mirror, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl grow mirror-1\n"
		"  clogctl grow mirror-1 --size 200G\n",
	.run = run,
};

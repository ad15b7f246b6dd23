/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "daemons/clogctl/start/on_node.h"
#include "daemons/shared/start/labelled_down.h"

static const struct option options[] = {
	{"local", no_argument, NULL, 'l'},
	{"all", no_argument, NULL, 'a'},
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

/* Neither a name that was mistyped nor another cluster's mirror must look like a mirror that has stopped. */
static int check_names(const struct command *command, const char *const *words, size_t count)
{
	struct labelled_list list;
	struct label_cluster cluster;
	bool are_remembered = true;
	int status = CTL_FINE;

	labelled_list_recall(&list);
	for (size_t i = 0; i < count; i++)
		are_remembered = are_remembered && labelled_list_has(&list, words[i]);
	labelled_list_free(&list);
	if (are_remembered)
		return CTL_FINE;
	(void)labelled_read_cluster(&cluster);
	labelled_list_take(&list);
	labelled_list_judge(&list, &cluster);
	for (size_t i = 0; i < count && !status; i++) {
		char reason[LABELLED_REASON_SIZE];
		const struct labelled_mirror *mirror = labelled_list_find(&list, words[i], reason);

		if (labelled_list_has(&list, words[i]))
			continue;
		if (mirror)
			labelled_describe_owner(mirror, reason, sizeof(reason));
		status = command_fail_to(command, "%s: %s", words[i], reason);
	}
	labelled_list_free(&list);
	return status;
}

static int stop_everywhere(const struct command *command, const char *const *words, size_t count,
			   bool is_dry_run)
{
	int status = check_names(command, words, count);

	if (!status)
		status = on_all_nodes(command, ON_NODE_CHECK_DOWN, words, count);
	if (!status && is_dry_run)
		puts("Nothing keeps the nodes from stopping");
	return status || is_dry_run ? status : on_all_nodes(command, ON_NODE_DOWN, words, count);
}

static int run(const struct command *command, int argc, char **argv)
{
	bool is_local = false, is_all = false, is_dry_run = false;
	const char *const *words;
	size_t count;
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		is_local |= option == 'l';
		is_all |= option == 'a';
		is_dry_run |= option == 'n';
	}
	if (is_all == (optind < argc))
		return command_fail(command, "give the names of mirrors, or --all");
	status = labelled_need_root(command);
	if (status)
		return status;
	words = (const char *const *)(argv + optind);
	count = (size_t)(argc - optind);
	return is_local ? labelled_down(command_reporter(command), words, count, is_dry_run)
			: stop_everywhere(command, words, count, is_dry_run);
}

const struct command down_command = {
	.name = "down",
	.arguments = "[--local] [--dry-run] NAME... | --all",
	.summary = "stop labelled mirrors on all nodes",
	.help = "Removes /dev/mapper/NAME and releases its disks, on every node that runs clogd.\n"
		"If it is open on any node, it is stopped on none. The data and the labels stay,\n"
		"and the mirror starts again with 'clogctl up' or at the next boot.\n"
		"\n"
		"  --local    only on this node; a mirror that is not up here is no failure\n"
		"  --all      all labelled mirrors\n"
		"  --dry-run  only check\n"
		"\n"
		"Exit status: 0 all are down; 1 one is open or unknown; 2 no daemon, or wrong\n"
		"usage.\n"
		"\n"
		"Example:\n"
		"  clogctl down data\n",
	.run = run,
};

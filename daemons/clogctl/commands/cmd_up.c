/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>

#include "common/memory.h"
#include "daemons/clogctl/start/on_node.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/start/labelled_all.h"
#include "daemons/shared/start/labelled_device.h"
#include "daemons/shared/start/labelled_many.h"
#include "daemons/shared/start/labelled_up.h"

static const struct option options[] = {
	{"local", no_argument, NULL, 'l'},   {"all", no_argument, NULL, 'a'},
	{"boot", no_argument, NULL, 'b'},    {"force", no_argument, NULL, 'f'},
	{"dry-run", no_argument, NULL, 'n'}, {NULL, 0, NULL, 0},
};

struct request {
	const struct command *command;
	struct labelled_up up;
	bool is_local, is_all;
	struct labelled_list list;
	char **words; /* owned, each too */
	size_t count;
};

static void add_word(struct request *request, const char *word)
{
	request->words = memory_resize(request->words, (request->count + 1) * sizeof(char *));
	request->words[request->count++] = memory_string(word);
}

/* Only what has started here, so that the reason of a refusal is given once, and --force is used on one node. */
static int start_others(const struct request *request)
{
	const char **uuids = memory_new(request->count + 1, sizeof(*uuids));
	enum on_node_action action = request->up.is_dry_run ? ON_NODE_CHECK_UP
				     : request->up.force    ? ON_NODE_UP_ANYWAY
							    : ON_NODE_UP;
	size_t count = 0;
	int status = CTL_FINE;

	for (size_t i = 0; i < request->count; i++) {
		char reason[LABELLED_REASON_SIZE];
		const struct labelled_mirror *mirror =
			labelled_list_find(&request->list, request->words[i], reason);

		if (mirror && (request->up.is_dry_run || labelled_device_find(mirror) == 0))
			uuids[count++] = mirror->uuid;
	}
	activity_end();
	if (count)
		status = on_all_nodes(request->command, action, uuids, count);
	free(uuids);
	return status;
}

static int start(struct request *request)
{
	struct labelled_up *up = &request->up;
	const char *const *words;
	int status;
	int others;

	labelled_list_take(&request->list);
	if (up->is_boot && !up->is_dry_run)
		labelled_all_leave_to_pacemaker(&request->list);
	/* A node that has nothing to start boots without waiting for quorum. */
	if (up->is_boot && !labelled_all_any_for_boot(&request->list))
		return CTL_FINE;
	status = labelled_await_daemon(up->reporter, &up->node);
	if (status)
		return status;
	labelled_list_judge(&request->list, &up->node.cluster);
	if (request->is_all || up->is_boot)
		request->words = labelled_all_choose(up, &request->list, &request->count);
	if (getenv("OCF_RESOURCE_INSTANCE"))
		up->options.set = LABELLED_BY_PACEMAKER;
	else if (!request->is_local)
		up->options = LABELLED_UP_BY_HAND;
	words = (const char *const *)request->words;
	if (request->is_all && !request->is_local && !up->is_dry_run)
		return on_all_nodes_up_all(request->command, up, &request->list, words,
					   request->count);
	if (request->is_local)
		return labelled_many_up(up, &request->list, words, request->count);
	status = labelled_up(up, &request->list, words, request->count);
	if (status && up->is_dry_run)
		return status;
	others = start_others(request);
	return status ? status : others;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct request request = {.command = command, .up.reporter = command_reporter(command)};
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		request.is_local |= option == 'l' || option == 'b';
		request.is_all |= option == 'a';
		request.up.is_boot |= option == 'b';
		request.up.force |= option == 'f';
		request.up.is_dry_run |= option == 'n';
	}
	if ((request.is_all || request.up.is_boot) == (optind < argc))
		return command_fail(command, "give the names of mirrors, or --all");
	if (request.up.force && optind == argc)
		return command_fail(command,
				    "--force may lose data, and needs the name of a mirror");
	status = labelled_need_root(command);
	if (status)
		return status;
	for (int i = optind; i < argc; i++)
		add_word(&request, argv[i]);
	status = start(&request);
	labelled_list_free(&request.list);
	for (size_t i = 0; i < request.count; i++)
		free(request.words[i]);
	free(request.words);
	return status;
}

const struct command up_command = {
	.name = "up",
	.arguments = "[--local] [--force] [--dry-run] NAME... | --all | --boot",
	.summary = "start labelled mirrors on all nodes",
	.help = "Finds the disks by their labels, and creates /dev/mapper/NAME on every node that\n"
		"runs clogd. It waits 10 seconds for absent disks. Then it starts "
		"without\n"
		"them if the labels or the nodes prove that the newest leg is here; otherwise it\n"
		"says which disk or node it needs.\n"
		"\n"
		"  --local    only on this node\n"
		"  --all      all mirrors of this cluster\n"
		"  --boot     as '--local --all', but not mirrors that Pacemaker starts or "
		"that\n"
		"             were stopped since this node booted; for clogd-up.service\n"
		"  --force    start from the best leg that is here, even if it is stale, rolled\n"
		"             back or a clone. What only other legs have is lost. Also takes over\n"
		"             a mirror of another cluster\n"
		"  --dry-run  only check, and say what would be done\n"
		"\n"
		"Exit status: 0 all are up; 1 one was refused; 2 no daemon, or wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl up data\n",
	.run = run,
};

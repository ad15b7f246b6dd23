/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <json-c/json.h>
#include <stdio.h>

#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/tasks/fence_task.h"

#define CHECK_S 120

static const struct option no_options[] = {{NULL, 0, NULL, 0}};

static int print_result(void)
{
	struct status status;
	char nodes[280] = "";
	int failed = command_ask_status(COMMAND_BRIEF, &status);

	if (failed)
		return failed;
	text_nodes(nodes, sizeof(nodes), &status.node.members);
	if (fence_task_can_check(status.node.fence_command))
		printf("On %s, the agents of all levels answer for all other nodes.\n", nodes);
	else
		printf("On %s, the fence-command is executable. It was not run: only clogd-fence "
		       "can be checked without fencing.\n",
		       nodes);
	status_free(&status);
	return CTL_FINE;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct json_object *task;
	int failed;

	if (command_option(command, argc, argv, no_options) != -1)
		return CTL_USAGE;
	if (optind < argc)
		return command_fail(command, "unexpected argument '%s'", argv[optind]);
	failed = labelled_need_root(command);
	if (failed)
		return failed;
	task = json_object_new_object();
	json_object_object_add(task, "task", json_object_new_string(FENCE_TASK_CHECK));
	failed = propose_task(command, "clogctl-" FENCE_TASK_CHECK, task, CHECK_S);
	json_object_put(task);
	return failed ? failed : print_result();
}

const struct command check_fencing_command = {
	.name = "check-fencing",
	.arguments = "",
	.summary = "check on all nodes that they can fence the others",
	.help = "Has every node that runs clogd check its 'fence-command'. With clogd-fence, each\n"
		"reads its files for all nodes, asks every agent, and looks for all that would\n"
		"make a fencing fail or do nothing; see clogd-fence(8). Nobody is fenced. The\n"
		"first fault is named, with its node. Run it again when nodes or disks change.\n"
		"\n"
		"Exit status: 0 all is well; 1 a node has found a fault; 2 no daemon, or wrong\n"
		"usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl check-fencing\n",
	.run = run,
};

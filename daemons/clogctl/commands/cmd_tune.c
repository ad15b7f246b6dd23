/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <json-c/json.h>
#include <string.h>

#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/tasks/tune_task.h"

#define TASK_S 30

static const struct option options[] = {
	{"reads", required_argument, NULL, 'r'},
	{"module", required_argument, NULL, 'm'},
	{"all", no_argument, NULL, 'a'},
	{NULL, 0, NULL, 0},
};

struct choice {
	const char *option, *member, *yes, *no;
};

static int choose(const struct command *command, struct choice choice, struct json_object *task)
{
	bool is_yes = strcmp(optarg, choice.yes) == 0;

	if (!is_yes && strcmp(optarg, choice.no) != 0)
		return command_fail(command, "--%s: '%s' is neither '%s' nor '%s'", choice.option,
				    optarg, choice.yes, choice.no);
	json_object_object_add(task, choice.member, json_object_new_boolean(is_yes));
	return 0;
}

static void describe(const struct log_status *log, struct json_object *task)
{
	if (json_member(task, TUNE_TASK_SPREAD))
		printf(json_flag(task, TUNE_TASK_SPREAD)
			       ? "%s: the nodes read different legs while it is in sync\n"
			       : "%s: nodes that prefer no leg read the first\n",
		       log->title);
	if (json_member(task, TUNE_TASK_MODULE))
		printf("%s: %s the kernel module\n", log->title,
		       json_flag(task, TUNE_TASK_MODULE) ? "all its nodes use" : "no node uses");
}

static int tune_one(const struct command *command, const struct log_status *log,
		    struct json_object *task)
{
	int status;

	if (!*log->name)
		return command_fail_to(command, "%s is not up on this node", log->title);
	if (!log->devices_id)
		return command_fail_to(command,
				       "%s has no device-set number, so clogd does not change its "
				       "table",
				       log->title);
	json_object_object_add(task, TUNE_TASK_UUID, json_object_new_string(log->uuid));
	/* Not under the mirror's UUID: a leg that fails meanwhile may take a proposal of clogd's own. */
	status = propose_task(command, "clogctl-tune", task, TASK_S);
	if (!status)
		describe(log, task);
	return status;
}

/* Without words: all that can be tuned here. */
static int tune(const struct command *command, char *const *words, int count,
		struct json_object *task)
{
	struct status status;
	int failed = labelled_need_root(command);

	if (!failed)
		failed = count ? command_ask_logs(command, COMMAND_BRIEF, words, count, &status)
			       : command_ask_status(COMMAND_BRIEF, &status);
	if (failed)
		return failed;
	for (size_t i = 0; i < status.log_count && failed != CTL_USAGE; i++) {
		const struct log_status *log = &status.logs[i];
		int result =
			count || (*log->name && log->devices_id) ? tune_one(command, log, task) : 0;

		failed = result ? result : failed;
	}
	status_free(&status);
	return failed;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct json_object *task = json_object_new_object();
	bool is_all = false;
	int failed = 0;
	int option;

	while (!failed && (option = command_option(command, argc, argv, options)) != -1) {
		if (option == 'r')
			failed = choose(command,
					(struct choice){"reads", TUNE_TASK_SPREAD, "spread",
							"first"},
					task);
		else if (option == 'm')
			failed = choose(command,
					(struct choice){"module", TUNE_TASK_MODULE, "on", "off"},
					task);
		else if (option == 'a')
			is_all = true;
		else
			failed = CTL_USAGE;
	}
	if (!failed && json_object_object_length(task) == 0)
		failed = command_fail(command, "give --reads or --module");
	if (!failed && is_all == (optind < argc))
		failed = command_fail(command, "give the names of mirrors, or --all");
	json_object_object_add(task, "task", json_object_new_string(TUNE_TASK));
	if (!failed)
		failed = tune(command, argv + optind, argc - optind, task);
	json_object_put(task);
	return failed;
}

const struct command tune_command = {
	.name = "tune",
	.arguments = "[--module on|off] [--reads spread|first] NAME... | --all",
	.summary = "make mirrors faster while they are in use",
	.help = "Changes how all nodes read and write a mirror that is up on this node. It can be\n"
		"repeated: a node that refuses does not keep the others from the change.\n"
		"\n"
		"  --module on|off       use the kernel modules of the package clogd-dkms, or\n"
		"                        stop using them. Writes pause for a moment. When a\n"
		"                        mirror starts, it uses the modules if they are loaded\n"
		"  --reads spread|first  the nodes read all legs of a labelled mirror while\n"
		"                        it is in sync, or all read the first. It is saved in the\n"
		"                        labels. For a moment after a node's death, nodes that\n"
		"                        read different legs may disagree about its unfinished\n"
		"                        writes\n"
		"  --all                 all mirrors that are up on this node, except LVM's\n"
		"\n"
		"Exit status: 0 done; 1 a node has refused; 2 no daemon, no such mirror, or wrong\n"
		"usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl tune --module on --all\n"
		"  clogctl tune --reads spread data\n",
	.run = run,
};

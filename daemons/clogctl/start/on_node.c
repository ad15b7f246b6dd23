/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/on_node.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/clogctl/cli/propose.h"
#include "daemons/shared/start/labelled_many.h"

/* Each task scans the disks once, so it gets as many words as its text has room for. */
#define WORDS_BYTES (PROPOSAL_TEXT_SIZE * 3 / 4)
#define TASK_S      90
#define MIRROR_S    4 /* more for each mirror */

/* Takes over `task`. */
static int ask_nodes(const struct command *command, struct json_object *task, size_t mirrors)
{
	/* Not under the mirror's UUID: starting it may take a proposal of clogd's own. */
	int status = propose_task(command, "clogctl-on-nodes", task,
				  TASK_S + MIRROR_S * (uint32_t)mirrors);

	json_object_put(task);
	return status;
}

static size_t count_fitting(const char *const *words, size_t count)
{
	size_t fitting = 0;

	for (size_t bytes = 0;
	     fitting < count && fitting < NODE_TASK_WORDS_MAX && bytes < WORDS_BYTES; fitting++)
		bytes += strlen(words[fitting]) + strlen("\"\",");
	return fitting;
}

/* For the time that a task on all mirrors gets. Other nodes may have some that this one has never started. */
static size_t count_known(void)
{
	struct labelled_list list;
	size_t count;

	labelled_list_recall(&list);
	count = list.count;
	labelled_list_free(&list);
	return count + NODE_TASK_WORDS_MAX;
}

int on_all_nodes(const struct command *command, enum on_node_action action,
		 const char *const *words, size_t count)
{
	int status = CTL_FINE;
	size_t done = 0;

	if (!count)
		return ask_nodes(command, node_task_encode(action, NULL, 0), count_known());
	while (done < count && status != CTL_USAGE) {
		size_t part = count_fitting(words + done, count - done);
		int failed = ask_nodes(command, node_task_encode(action, words + done, part), part);

		status = failed ? failed : status;
		done += part;
	}
	return status;
}

static int start_all_elsewhere(const struct command *command, uint64_t own_node, size_t count)
{
	struct json_object *task = node_task_encode(ON_NODE_UP, NULL, 0);

	json_object_object_add(task, NODE_TASK_EXCEPT, json_object_new_uint64(own_node));
	return ask_nodes(command, task, count);
}

/* This node's share is done here, because a vote would tell only its first failure, and no warning. */
int on_all_nodes_up_all(const struct command *command, const struct labelled_up *up,
			struct labelled_list *list, const char *const *names, size_t count)
{
	pid_t asker;
	int status;
	int others;

	if (!count)
		return CTL_FINE;
	asker = fork();
	if (asker == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(start_all_elsewhere(command, up->node.id, count));
	}
	status = labelled_many_up(up, list, names, count);
	if (asker < 0)
		others = start_all_elsewhere(command, up->node.id, count);
	else if (TEMP_FAILURE_RETRY(waitpid(asker, &others, 0)) > 0 && WIFEXITED(others))
		others = WEXITSTATUS(others);
	else
		others = command_fail_to(
			command, "it is unknown whether the other nodes have started the mirrors");
	return status ? status : others;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/on_node.h"

#include <string.h>

#include "daemons/clogctl/cli/propose.h"

/* Each task scans the disks once, so it gets as many words as its text has room for. */
#define WORDS_BYTES (PROPOSAL_TEXT_SIZE * 3 / 4)
#define TASK_S      90
#define MIRROR_S    4 /* more for each mirror */

static int ask_nodes(const struct command *command, enum on_node_action action,
		     const char *const *words, size_t count, size_t mirrors)
{
	struct json_object *task = node_task_encode(action, words, count);
	int status;

	/* Not under the mirror's UUID: starting it may take a proposal of clogd's own. */
	status = propose_task(command, "clogctl-on-nodes", task,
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
		return ask_nodes(command, action, NULL, 0, count_known());
	while (done < count && status != CTL_USAGE) {
		size_t part = count_fitting(words + done, count - done);
		int failed = ask_nodes(command, action, words + done, part, part);

		status = failed ? failed : status;
		done += part;
	}
	return status;
}

int on_all_nodes_up_all(const struct command *command, size_t count)
{
	return count ? ask_nodes(command, ON_NODE_UP, NULL, 0, count) : CTL_FINE;
}

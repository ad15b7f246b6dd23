/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/on_node.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/answers/json_read.h"
#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/start/labelled_all.h"
#include "daemons/clogctl/start/labelled_down.h"
#include "daemons/clogctl/start/labelled_up.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/tasks/label_task.h"

/* Each task scans the disks once, so it gets as many words as its text has room for. */
#define WORDS_MAX   128
#define WORDS_BYTES (PROPOSAL_TEXT_SIZE * 3 / 4)
#define TASK_S      90
#define MIRROR_S    4 /* more for each mirror */

static const char *const actions[] = {
	[ON_NODE_UP] = "up",
	[ON_NODE_UP_ANYWAY] = "up-anyway",
	[ON_NODE_CHECK_UP] = "check-up",
	[ON_NODE_DOWN] = "down",
	[ON_NODE_CHECK_DOWN] = "check-down",
	[ON_NODE_REMEMBER] = "remember",
	[ON_NODE_FORGET] = "forget",
};

static int ask_nodes(const struct command *command, enum on_node_action action,
		     const char *const *words, size_t count, size_t mirrors)
{
	struct json_object *task = json_object_new_object();
	struct json_object *list = json_object_new_array();
	int status;

	json_object_object_add(task, "task", json_object_new_string(LABEL_TASK_CLOGCTL));
	json_object_object_add(task, "action", json_object_new_string(actions[action]));
	json_object_object_add(task, "words", list);
	for (size_t i = 0; i < count; i++)
		json_object_array_add(list, json_object_new_string(words[i]));
	/* Not under the mirror's UUID: starting it may take a proposal of clogd's own. */
	status = propose_task(command, "clogctl-on-nodes", task,
			      TASK_S + MIRROR_S * (uint32_t)mirrors);
	json_object_put(task);
	return status;
}

static size_t count_fitting(const char *const *words, size_t count)
{
	size_t fitting = 0;

	for (size_t bytes = 0; fitting < count && fitting < WORDS_MAX && bytes < WORDS_BYTES;
	     fitting++)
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
	return count + WORDS_MAX;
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

/* --- each node --- */

static const struct command task_command = {.name = LABEL_TASK_COMMAND};

static int start_all(const struct labelled_up *up, struct labelled_list *list)
{
	size_t count;
	char **names = labelled_all_choose(up, list, false, &count);
	int status = labelled_up(up, list, (const char *const *)names, count);

	for (size_t i = 0; i < count; i++)
		free(names[i]);
	free(names);
	return status;
}

static int start(enum on_node_action action, const char *const *words, size_t count)
{
	struct labelled_up up = {.command = &task_command,
				 .ignores_clones = action == ON_NODE_UP_ANYWAY,
				 .is_dry_run = action == ON_NODE_CHECK_UP};
	struct labelled_list list;
	int status = labelled_await_daemon(&task_command, &up.node);

	if (status)
		return status;
	labelled_list_take(&list);
	labelled_list_judge(&list, &up.node.cluster);
	status = count ? labelled_up(&up, &list, words, count) : start_all(&up, &list);
	labelled_list_free(&list);
	return status;
}

static bool copy_word(char *to, size_t size, const char *word)
{
	return (size_t)snprintf(to, size, "%s", word) < size;
}

static int remember(const char *const *words)
{
	struct label_record record = {.generation = 1};
	struct label_record known;
	struct labelled_node node;
	int status = labelled_await_daemon(&task_command, &node);

	if (status || label_file_load(words[1], &known))
		return status;
	memcpy(record.cluster, node.cluster.name, sizeof(record.cluster));
	if (!copy_word(record.name, sizeof(record.name), words[0]) ||
	    !copy_word(record.uuid, sizeof(record.uuid), words[1]) ||
	    !text_parse_id(words[2], &record.region_size_sectors) ||
	    !copy_word(record.options, sizeof(record.options), words[3]) ||
	    !label_file_follow_daemon(&record))
		return command_fail_to(&task_command, "its clogd does not know the disks of %s",
				       words[0]);
	if (label_file_store(&record) || !label_file_load(record.uuid, &known) ||
	    !labelled_tell_daemon("keep", record.uuid))
		return command_fail_to(&task_command, "it cannot save the definition of %s",
				       words[0]);
	return CTL_FINE;
}

static int act(enum on_node_action action, const char *const *words, size_t count)
{
	if (action == ON_NODE_DOWN || action == ON_NODE_CHECK_DOWN)
		return labelled_down(&task_command, words, count, action == ON_NODE_CHECK_DOWN);
	if (action == ON_NODE_REMEMBER)
		return count == 4 ? remember(words) : CTL_USAGE;
	if (action != ON_NODE_FORGET)
		return start(action, words, count);
	for (size_t i = 0; i < count; i++)
		labelled_forget(words[i]);
	return CTL_FINE;
}

int on_node_main(const char *text)
{
	struct json_object *task = json_tokener_parse(text);
	struct json_object *list = json_member(task, "words");
	size_t count = json_length(list);
	const char *words[WORDS_MAX];
	bool is_valid = count <= WORDS_MAX;
	size_t action = 0;
	int status = labelled_need_root(&task_command);

	while (action < sizeof(actions) / sizeof(actions[0]) &&
	       strcmp(actions[action], json_string(task, "action")) != 0)
		action++;
	for (size_t i = 0; i < count && is_valid; i++)
		is_valid = (words[i] = json_object_get_string(json_at(list, i)));
	if (!status && (!is_valid || action == sizeof(actions) / sizeof(actions[0])))
		status = command_fail_to(&task_command, "its clogctl cannot do that: upgrade it");
	if (!status)
		status = act((enum on_node_action)action, words, count);
	json_object_put(task);
	return status;
}

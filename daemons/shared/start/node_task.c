/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/node_task.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/ctlproto.h"
#include "common/size_text.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_all.h"
#include "daemons/shared/start/labelled_down.h"
#include "daemons/shared/start/labelled_many.h"
#include "daemons/shared/tasks/label_task.h"

static const char *const actions[] = {
	[ON_NODE_UP] = "up",
	[ON_NODE_UP_ANYWAY] = "up-anyway",
	[ON_NODE_CHECK_UP] = "check-up",
	[ON_NODE_DOWN] = "down",
	[ON_NODE_CHECK_DOWN] = "check-down",
	[ON_NODE_REMEMBER] = "remember",
	[ON_NODE_FORGET] = "forget",
};

#define ACTIONS (sizeof(actions) / sizeof(actions[0]))

struct json_object *node_task_encode(enum on_node_action action, const char *const *words,
				     size_t count)
{
	struct json_object *task = json_object_new_object();
	struct json_object *list = json_object_new_array();

	json_object_object_add(task, "task", json_object_new_string(LABEL_TASK_ON_NODE));
	json_object_object_add(task, "action", json_object_new_string(actions[action]));
	json_object_object_add(task, "words", list);
	for (size_t i = 0; i < count; i++)
		json_object_array_add(list, json_object_new_string(words[i]));
	return task;
}

static int start_all(const struct labelled_up *up, struct labelled_list *list)
{
	size_t count;
	char **names = labelled_all_choose(up, list, &count);
	int status = labelled_many_up(up, list, (const char *const *)names, count);

	for (size_t i = 0; i < count; i++)
		free(names[i]);
	free(names);
	return status;
}

static int start(struct reporter reporter, enum on_node_action action, const char *const *words,
		 size_t count, uint64_t except)
{
	struct labelled_up up = {.reporter = reporter, .is_dry_run = action == ON_NODE_CHECK_UP};
	struct labelled_list list;
	int status = labelled_await_daemon(reporter, &up.node);

	if (status || up.node.id == except)
		return status;
	/* Only "clogctl up --all" names no mirror, and this node may write the labels before that command does. */
	if (!count)
		up.options = LABELLED_UP_BY_HAND;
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

static bool parse_sectors(const char *word, uint32_t *sectors)
{
	uint64_t number = 0;

	if (!size_parse_sectors(word, &number) || !number || number > UINT32_MAX)
		return false;
	*sectors = (uint32_t)number;
	return true;
}

static int remember(struct reporter reporter, const char *const *words)
{
	struct label_record record = {.generation = 1};
	struct label_record known;
	struct labelled_node node;
	int status = labelled_await_daemon(reporter, &node);

	if (status || label_file_load(words[1], &known))
		return status;
	memcpy(record.cluster, node.cluster.name, sizeof(record.cluster));
	if (!copy_word(record.name, sizeof(record.name), words[0]) ||
	    !copy_word(record.uuid, sizeof(record.uuid), words[1]) ||
	    !parse_sectors(words[2], &record.region_size_sectors) ||
	    !copy_word(record.options, sizeof(record.options), words[3]) ||
	    !label_file_follow_daemon(&record))
		return reporter_fail(reporter, "its clogd does not know the disks of %s", words[0]);
	if (label_file_store(&record) || !label_file_load(record.uuid, &known) ||
	    !labelled_tell_daemon("keep", record.uuid))
		return reporter_fail(reporter, "it cannot save the definition of %s", words[0]);
	return CTL_FINE;
}

static int act(struct reporter reporter, enum on_node_action action, const char *const *words,
	       size_t count, uint64_t except)
{
	if (action == ON_NODE_DOWN || action == ON_NODE_CHECK_DOWN)
		return labelled_down(reporter, words, count, action == ON_NODE_CHECK_DOWN);
	if (action == ON_NODE_REMEMBER)
		return count == 4 ? remember(reporter, words) : CTL_USAGE;
	if (action != ON_NODE_FORGET)
		return start(reporter, action, words, count, except);
	for (size_t i = 0; i < count; i++)
		labelled_forget(words[i]);
	return CTL_FINE;
}

int node_task_run(struct reporter reporter, struct json_object *task)
{
	struct json_object *list = json_member(task, "words");
	size_t count = json_length(list);
	const char *words[NODE_TASK_WORDS_MAX];
	bool is_valid = count <= NODE_TASK_WORDS_MAX;
	size_t action = 0;

	while (action < ACTIONS && strcmp(actions[action], json_string(task, "action")) != 0)
		action++;
	for (size_t i = 0; i < count && is_valid; i++)
		is_valid = (words[i] = json_object_get_string(json_at(list, i)));
	if (!is_valid || action == ACTIONS)
		return reporter_fail(reporter, "its clogd cannot do that: upgrade it");
	return act(reporter, (enum on_node_action)action, words, count,
		   json_number(task, NODE_TASK_EXCEPT));
}

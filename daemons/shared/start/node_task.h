/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task LABEL_TASK_ON_NODE (tasks/label_task.h), with which a command starts and stops mirrors on all nodes. */
#ifndef CLOGD_DAEMONS_NODE_TASK_H
#define CLOGD_DAEMONS_NODE_TASK_H

#include <json-c/json.h>

#include "daemons/shared/start/reporter.h"

#define NODE_TASK_WORDS_MAX 128
/* A member that the task of a start may have: the ID of a node that has nothing to do. */
#define NODE_TASK_EXCEPT "except"

enum on_node_action {
	ON_NODE_UP,         /* words: UUIDs; none: all that the node sees */
	ON_NODE_UP_ANYWAY,  /* the same; version 1.0 ignores clones only with this one */
	ON_NODE_CHECK_UP,   /* the same, as a dry run */
	ON_NODE_DOWN,       /* as labelled_down() */
	ON_NODE_CHECK_DOWN, /* the same, as a dry run */
	ON_NODE_REMEMBER, /* words: name, UUID, region size in sectors, options; the disks are the daemon's */
	ON_NODE_FORGET, /* words: a UUID */
};

/* The caller owns the result. */
struct json_object *node_task_encode(enum on_node_action action, const char *const *words,
				     size_t count);
/* Carries it out on this node. Needs device_dm_init(). Returns the exit status; a failure has been reported. */
int node_task_run(struct reporter reporter, struct json_object *task);

#endif

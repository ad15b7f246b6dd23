/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has clogctl do something on every node that runs clogd, this one included. Both sides of shared/tasks/label_task.h. */
#ifndef CLOGD_CLOGCTL_ON_NODE_H
#define CLOGD_CLOGCTL_ON_NODE_H

#include "daemons/clogctl/start/labelled_command.h"

enum on_node_action {
	ON_NODE_UP,         /* words: UUIDs; none: all that the node sees */
	ON_NODE_UP_ANYWAY,  /* the same, and clones beside the right disks are ignored */
	ON_NODE_CHECK_UP,   /* the same, as a dry run */
	ON_NODE_DOWN,       /* as labelled_down() */
	ON_NODE_CHECK_DOWN, /* the same, as a dry run */
	ON_NODE_REMEMBER, /* words: name, UUID, region size in sectors, options; the disks are the daemon's */
	ON_NODE_FORGET, /* words: a UUID */
};

/* Returns the exit status; a failure has been reported, with the first node on which it failed. */
int on_all_nodes(const struct command *command, enum on_node_action action,
		 const char *const *words, size_t count);
/* Each node starts all mirrors that it sees, with one scan of its disks. `count`: how many this node has. */
int on_all_nodes_up_all(const struct command *command, size_t count);
/* What a node runs for that. */
int on_node_main(const char *text);

#endif

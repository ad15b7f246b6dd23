/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has every node that runs clogd start or stop mirrors, this one included. */
#ifndef CLOGD_CLOGCTL_ON_NODE_H
#define CLOGD_CLOGCTL_ON_NODE_H

#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/start/node_task.h"

/* Returns the exit status; a failure has been reported, with the first node on which it failed. */
int on_all_nodes(const struct command *command, enum on_node_action action,
		 const char *const *words, size_t count);
/* Each node starts all mirrors that it sees, with one scan of its disks. `count`: how many this node has. */
int on_all_nodes_up_all(const struct command *command, size_t count);

#endif

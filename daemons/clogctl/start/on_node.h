/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has every node that runs clogd start or stop mirrors, this one included. */
#ifndef CLOGD_CLOGCTL_ON_NODE_H
#define CLOGD_CLOGCTL_ON_NODE_H

#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/start/labelled_up.h"
#include "daemons/shared/start/node_task.h"

/* Returns the exit status; a failure has been reported, with the first node on which it failed. */
int on_all_nodes(const struct command *command, enum on_node_action action,
		 const char *const *words, size_t count);
/* This node starts these mirrors, as labelled_up(). Meanwhile each other node starts all that it sees, with one scan of its disks. */
int on_all_nodes_up_all(const struct command *command, const struct labelled_up *up,
			struct labelled_list *list, const char *const *names, size_t count);

#endif

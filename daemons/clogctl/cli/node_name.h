/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes as people name them: by their ID, or by their name or address in Corosync's node list. */
#ifndef CLOGD_CLOGCTL_NODE_NAME_H
#define CLOGD_CLOGCTL_NODE_NAME_H

#include "daemons/clogctl/cli/command.h"

/*
 * A number is always an ID, and Corosync is not asked. A name may lack its domain if no other node has the same host name.
 * Returns 0, or the exit status of a failure that has been reported.
 */
int node_name_find(const struct command *command, const char *word, uint32_t *node);

#endif

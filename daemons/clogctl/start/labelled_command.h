/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the commands for labelled mirrors share. A function that returns an exit status has reported any failure. */
#ifndef CLOGD_CLOGCTL_LABELLED_COMMAND_H
#define CLOGD_CLOGCTL_LABELLED_COMMAND_H

#include "daemons/clogctl/cli/command.h"
#include "daemons/shared/start/labelled_list.h"
#include "daemons/shared/start/labelled_node.h"

/* Also prepares the calls to device-mapper. */
int labelled_need_root(const struct command *command);
/* The device that a path or MAJOR:MINOR names. */
int labelled_resolve(const struct command *command, const char *word,
		     char number[DISK_NUMBER_SIZE]);

/*
 * Refuses a disk that is mounted, part of another device, or below a loop device on this node or, if `asks_all`, on another. Other
 * nodes find it by its WWID, or else by its name and size.
 */
int labelled_need_unused(const struct command *command, const char *path, const char *number,
			 bool asks_all);

enum labelled_use {
	LABELLED_UNUSED,
	LABELLED_IN_USE,    /* its mirror is up on some node */
	LABELLED_UNDECIDED, /* the daemon cannot tell now */
	LABELLED_NO_DAEMON,
};
/* Whether a mirror counts on the disk with this valid label. */
enum labelled_use labelled_find_use(const struct label *label);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the commands for labelled mirrors share. A function that returns an exit status has reported any failure. */
#ifndef CLOGD_CLOGCTL_LABELLED_COMMAND_H
#define CLOGD_CLOGCTL_LABELLED_COMMAND_H

#include "cluster/state/label/label_owner.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/start/labelled_list.h"

struct labelled_node {
	struct label_cluster cluster;
	size_t member_count;
	bool has_fencing;
};

/* Also prepares the calls to device-mapper. */
int labelled_need_root(const struct command *command);
/* The device that a path or MAJOR:MINOR names. */
int labelled_resolve(const struct command *command, const char *word,
		     char number[DISK_NUMBER_SIZE]);
/* From Corosync. If that does not run, the name is empty, and this host is the only node. */
void labelled_read_cluster(struct label_cluster *cluster);
/* Waits a while for a daemon that has just started to join the cluster and to have quorum. */
int labelled_await_daemon(const struct command *command, struct labelled_node *node);

/* The request "label" of clogd/runtime/verbs.h. False: the daemon has not carried it out. */
bool labelled_tell_daemon(const char *action, const char *uuid);
/* This node forgets the mirror. */
void labelled_forget(const char *uuid);

enum labelled_use {
	LABELLED_UNUSED,
	LABELLED_IN_USE,    /* its mirror is up on some node */
	LABELLED_UNDECIDED, /* the daemon cannot tell now */
	LABELLED_NO_DAEMON,
};
/* Whether a mirror counts on the disk with this valid label. */
enum labelled_use labelled_find_use(const struct label *label);

#endif

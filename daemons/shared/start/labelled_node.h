/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's cluster and daemon, as far as starting and stopping a mirror needs them. */
#ifndef CLOGD_DAEMONS_LABELLED_NODE_H
#define CLOGD_DAEMONS_LABELLED_NODE_H

#include "cluster/state/label/label_owner.h"
#include "daemons/shared/start/reporter.h"

struct labelled_node {
	struct label_cluster cluster;
	uint64_t id;
	size_t member_count;
	bool has_fencing;
	bool has_corosync;
};

/* From Corosync. False: that has not told all. If it does not run, the name is empty, and this host is the only node. */
bool labelled_read_cluster(struct label_cluster *cluster);
/* Waits a while for a daemon that has just started to join the cluster and to have quorum. Returns the exit status. */
int labelled_await_daemon(struct reporter reporter, struct labelled_node *node);

/* The request "label" of clogd/runtime/verbs/verbs.h. False: the daemon has not carried it out. */
bool labelled_tell_daemon(const char *action, const char *uuid);
/* This node forgets the mirror. */
void labelled_forget(const char *uuid);

#endif

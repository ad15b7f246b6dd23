/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Corosync's node list and quorum settings, which an administrator can change while it runs (corosync-cfgtool -R). */
#ifndef CLOGD_CLUSTER_GROUP_CPG_VOTES_H
#define CLOGD_CLUSTER_GROUP_CPG_VOTES_H

#include "cluster/group/group.h"

/* Starts a thread that reads them at once, and after each change. Returns a descriptor for the results, or a negative errno. */
int cpg_votes_watch(void);
/* Waits for the next result, unless the descriptor is readable. False: the thread has lost Corosync. */
bool cpg_votes_receive(int watch, struct group_votes *votes);
/* Closes the descriptor. Waits for the thread, but only for a second if Corosync hangs. */
void cpg_votes_end(int watch);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who was attached to a log, kept over the daemon's death; and which nodes were ever met. */
#ifndef CLOGD_CLUSTER_PEERS_H
#define CLOGD_CLUSTER_PEERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/group/view.h"

struct engine;
struct regionlog;

/* What an earlier daemon of this node kept: a log's nodes, and those that it ever met. */
void peers_recall(struct engine *engine, const char *uuid, const uint32_t *nodes, size_t count);
void peers_recall_known(struct engine *engine, const uint32_t *nodes, size_t count);
/* An earlier daemon has kept this node as attached to some log, and the cluster has not been told yet. */
bool peers_was_attached(const struct engine *engine);
/* The nodes that are attached to the log may have changed: has them kept for the next daemon. */
void peers_follow(struct engine *engine, const char *uuid);
void peers_follow_all(struct engine *engine);
/*
 * This node has the state now: tells the cluster (OP_EXPECT) which nodes an earlier daemon knew to be attached, for their
 * kernels may hold marks.
 */
void peers_expect(struct engine *engine);
/*
 * The state takes this node for dead, but it was parted only: an earlier daemon in its present life knew it to be attached,
 * and its kernel may be writing. To be called before anything else is said to that state.
 */
void peers_deny_death(struct engine *engine);
/* That was ordered for this log, so the cluster knows it. */
void peers_expected(struct engine *engine, const char *uuid);
/* The state that was told is replaced: the next one has to be told again. */
void peers_expect_again(struct engine *engine);
/* The nodes whose kernels may hold marks, for all that this daemon knows. */
struct nodelist peers_list_possible_writers(const struct engine *engine);
/* These run clogd, or did: they get NODE_KNOWN. */
void peers_meet(struct engine *engine, const uint32_t *nodes, size_t count);
/* The same for all members of the group. */
void peers_add_members(struct engine *engine);
/* A fenced or removed node holds no marks: it does not count as known until it joins again. */
void peers_fenced(struct engine *engine, uint32_t node);
/*
 * The nodes that have left the cluster for good: this daemon has seen them stop clogd or be fenced, they have left nothing to
 * wait for, and they are no longer in Corosync's node list.
 */
struct nodelist peers_list_removed(const struct engine *engine);
/* What this node has marked is out of sync: the legs were not flushed after its writes. */
void peers_unsync_own(struct engine *engine, const char *uuid);
/* The device of that log is gone, so its kernel holds nothing. */
void peers_device_gone(struct engine *engine, const char *uuid);
/* The unread slots of that log cannot be read, for this reason: has everything resynced. */
void peers_give_up_slots(struct engine *engine, const struct regionlog *state, const char *why);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Nodes that have failed, and may only be partitioned. The replicated state forgets such a node unless it was writing. But
 * its kernel still reads the legs that it had, and nothing can tell it otherwise. So where there is fencing, the legs of no
 * mirror change until the node is fenced, or its daemon is back.
 *
 * Each daemon keeps the list for itself, from ordered events, because the state's format has no room for it.
 */
#ifndef CLOGD_CLUSTER_UNFENCED_H
#define CLOGD_CLUSTER_UNFENCED_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"

struct engine;
struct mirror_record;
struct wire_op;

/* Some node has NODE_UNFENCED. */
bool unfenced_any(const struct engine *engine);
/* Those nodes. Without fencing: all nodes that are missing and whose daemon is not known to have ended. */
struct nodelist unfenced_may_run(const struct engine *engine);
/* Whether the record's legs must wait for one of them, because they are others than those that were used last. */
bool unfenced_hold_up(const struct engine *engine, const struct mirror_record *record);
/* That node has left the cluster while it ran clogd, or had a mirror. */
void unfenced_add(struct engine *engine, uint32_t node);
/* For each operation that concerns no single log, after the state has applied it. */
void unfenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* This daemon has got the cluster's state. It may have been the partitioned one itself. */
void unfenced_follow_state(struct engine *engine);
/* Fencing is no longer in effect. */
void unfenced_forget_all(struct engine *engine);
/* Another daemon is about to get the state. */
void unfenced_tell(struct engine *engine);

#endif

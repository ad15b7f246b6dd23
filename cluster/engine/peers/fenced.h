/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node that was fenced from the disks, as by SCSI reservations, still runs. Its kernel holds writes that wait for their
 * marks, and that the others have long overwritten. These must never be let go, also when the node may write again.
 *
 * So each daemon saves whom the cluster has fenced and when, until that node's daemon is back, and passes this on to daemons
 * that join. A node that learns of its own fencing compares the time with when it last served its kernel. If it has mirrors
 * from before, its daemon ends, and does not start again until the node is rebooted. A node that serves with a proven
 * state ignores such news: it has had a later quorum than the one that fenced it.
 */
#ifndef CLOGD_CLUSTER_FENCED_H
#define CLOGD_CLUSTER_FENCED_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/fencings.h"
#include "cluster/state/wire/wire.h"

struct engine;
struct saved;

/* Tells all daemons that this node has been told of a fencing. 0; -EAGAIN: this daemon has not joined them yet. */
int fenced_confirm(struct engine *engine, uint32_t node);
/*
 * What an OP_CONFIRMED of that sender counts as. It may have waited in a paused machine, while the fenced node was rebooted and
 * began to write again. The others have gone on without the sender then, so it is not present in their state. That is logged.
 */
enum wire_op_kind fenced_judge_confirmation(struct engine *engine, uint32_t origin, uint32_t node);
/* For each operation that concerns no single log, before the state applies it. */
void fenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* This daemon's state is replaced, so it may have missed operations. */
void fenced_lost_track(struct engine *engine);
/* The nodes that were fenced, and whose daemons are not back. */
struct fencings fenced_list(const struct engine *engine);
/* SAVED_FENCINGS of an earlier daemon. */
void fenced_recall(struct engine *engine, const struct saved *saved);
/* This daemon has got the state, or another daemon is about to get it from this one. */
void fenced_tell(struct engine *engine);
/*
 * This node has got quorum back with nodes whose daemons it has not heard yet. They may know that it was fenced, so the state
 * that it has founded must stay unproven.
 */
bool fenced_awaits_daemons(const struct engine *engine);
/* To be called now and then while this node has quorum and the state. */
void fenced_drop_returned(struct engine *engine);
/* After each input: a node may be cut off as soon as it has begun to serve. */
void fenced_note_serving(struct engine *engine);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes to a log device can outlive a daemon that was killed. Its successor may meanwhile detach the node, or even see the
 * table removed, and the state then shows no reason to keep a backup of the bitmap. So it tells the other daemons of such
 * writes (OP_OLD_WRITES) before anything else, and again when they have ended. It does not know which logs they are for.
 */
#ifndef CLOGD_CLUSTER_OLD_WRITES_H
#define CLOGD_CLUSTER_OLD_WRITES_H

struct engine;
struct wire_op;

/* Corrects what the daemons believe of this node. */
void old_writes_follow(struct engine *engine);
/* For each operation that concerns no single log. */
void old_writes_hear(struct engine *engine, const struct wire_op *op);
/* Another daemon is about to get the state. */
void old_writes_tell_joiner(struct engine *engine);
/* This daemon has got the state, and is about to be told. */
void old_writes_forget(struct engine *engine);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cut off and with the cluster again: what this node has is said anew, or the log attached anew. */
#ifndef CLOGD_CLUSTER_REJOIN_H
#define CLOGD_CLUSTER_REJOIN_H

#include <stdbool.h>

struct engine;
struct instance;
struct locallog;

/*
 * This node was cut off, and has the state now: tells the cluster what its table has marked or written meanwhile. An attach
 * that was not ordered begins anew.
 */
void rejoin_cluster(struct engine *engine, struct locallog *log);
/*
 * The state forgets the table of a partitioned node. With fencing the others then change no legs until its daemon is present
 * again, and so before that, it tells them which devices its kernel may still read (OP_HOLD).
 */
void rejoin_hold_devices(struct engine *engine, struct locallog *log);
/* That has been ordered. The table may have been destroyed meanwhile, or the next one loaded. */
void rejoin_hold_ordered(struct engine *engine, const char *uuid);
/* The nodes have given up the legs of the table that is attached. rejoin_by_attach() refuses it then. */
bool rejoin_is_outdated(const struct engine *engine, const struct locallog *log);
/*
 * This node's OP_REJOIN was accepted, but its table has other legs than the record or the state. Both may have changed since it
 * was sent.
 */
bool rejoin_needs_attach(const struct engine *engine, const struct locallog *log);
/* Everybody has let the log go, or its state is in doubt: it starts from its device. */
void rejoin_by_attach(struct engine *engine, struct locallog *log);
/* Two tables met this daemon, and that one turns out to be live: the node is attached with it. */
void rejoin_as(struct engine *engine, struct locallog *log, struct instance *instance);
/*
 * The active table may have gone. Where two tables met this daemon one attachment served either: now it is the other's.
 * `was_attaching`, `was_writing`: what was under way for the one that went.
 */
void rejoin_with_other_table(struct engine *engine, struct locallog *log, bool was_attaching,
			     bool was_writing);

#endif

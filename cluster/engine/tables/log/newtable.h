/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table that this node's kernel has not had live before, and what it may
 * believe of the regions. The kernel's own core log starts each table out of
 * sync, unless it says nosync, for nobody knows whether it is on the same
 * extents: LVM's pvmove takes one segment after the other under one UUID, and
 * the words for the log are the same for all.
 *
 * In a cluster the first node that takes the new table has everything copied;
 * the others, which were suspended by then, join it. Who was not is taken for
 * another first one: that costs a copy, the other mistake would cost data.
 */
#ifndef CLOGD_CLUSTER_NEWTABLE_H
#define CLOGD_CLUSTER_NEWTABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/logargs.h"

struct engine;
struct instance;
struct locallog;
struct regionlog;
struct wire_op;

/* The word of its ATTACH: LOG_SYNC_DEFAULT leaves to the cluster what it knows. */
enum log_sync newtable_sync(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance);
/*
 * After an ATTACH with that word, in the same message: where somebody is attached an
 * ATTACH changes no region, and those nodes have a table of before. Always sent, for
 * another node may attach such a table just before this ATTACH is ordered.
 */
void newtable_declare(struct engine *engine, struct locallog *log, const struct instance *instance,
		      enum log_sync sync);
/*
 * Its ATTACH with the word `said` was ordered. Where it was to join others, and these were gone by then, nobody's legs are
 * known any more, whoever else is attached.
 */
void newtable_attached(struct engine *engine, struct locallog *log, const struct instance *instance,
		       enum log_sync said);
/*
 * Whether its node is ahead with this node's next table, or with one of before, nobody will tell: the next daemon does not
 * know of a table that is loaded.
 */
void newtable_daemon_gone(struct engine *engine, uint32_t node);
/* The table that this node had has ended: nodes that take a new one from here on are ahead of this node. */
void newtable_former_ended(struct locallog *log);
/*
 * Whether a table may follow that this daemon does not know, on other extents: it was loaded under a daemon of before. `ended`
 * is the one that ends; NULL: this daemon does not know that one either.
 */
bool newtable_may_follow_unheard(const struct regionlog *state, const struct instance *ended);
/* An operation of another node was ordered, and not refused. */
void newtable_heard(struct locallog *log, uint32_t node, const struct wire_op *op);

#endif

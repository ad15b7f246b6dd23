/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Is a difference between the legs of a mirror in use real, or was it read in the middle of a write? For whoever compares
 * them (clogctl verify):
 *
 *  1. A region is watched when no node has it marked, and it is in sync. Then it is read.
 *  2. This node sends a message. If nothing that was ordered before it comes back marks the region, no write of any node was
 *     under way while it was read: what differs, differs for good.
 *
 * The message is needed: a node gets its own mark first, and writes before this one has heard of it. It is an UPDATE of
 * nothing. Nodes that use their slots give these up when they hear it, and the watch
 * waits for that, because their marks come late.
 */
#ifndef CLOGD_CLUSTER_REGIONWATCH_H
#define CLOGD_CLUSTER_REGIONWATCH_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct wire_op;

/* The oldest is given up for one more: who asked for it may be gone. */
#define REGIONWATCH_MAX 16
/* One that was not ended by then is given up. */
#define REGIONWATCH_MS 60000

/* As engine_watch_region() and engine_end_watch(). */
int regionwatch_begin(struct engine *engine, const char *uuid, uint32_t region, uint64_t *watch);
int regionwatch_end(struct engine *engine, uint64_t watch, uint64_t call);

/* An operation was applied. Only to be called while there are any: engine->watches. */
void regionwatch_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* It is the message that ends a watch, of any node. */
bool regionwatch_is_end(const struct wire_op *op);
/* Gives up those that have waited too long for other nodes; to be called now and then. */
void regionwatch_follow(struct engine *engine);
/* The order of events may have had a gap: nothing that is watched now can be vouched for. */
void regionwatch_doubt(struct engine *engine);
void regionwatch_free(struct engine *engine);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps one node from switching fencing off for the others. Whichever node serves the cluster decides when a dead node is given up,
 * so a single `fencing = off` would otherwise count for all. Instead, every daemon waits for fencing as long as it knows of any node
 * that has `fencing = on` (node_waits_for_fencing()).
 *
 * Each daemon announces its own setting with OP_FENCING_SETTING, and saves which other nodes have fencing on. The nodes that matter
 * most are dead or partitioned, so daemons also pass on what they have saved. Only a node itself can take its `on` back.
 */
#ifndef CLOGD_CLUSTER_FENCING_SETTING_H
#define CLOGD_CLUSTER_FENCING_SETTING_H

#include <stdint.h>

struct engine;
struct saved;
struct wire_op;

/* SAVED_FENCING_NODES of an earlier daemon. */
void fencing_setting_recall(struct engine *engine, const struct saved *saved);
/* This daemon has got the state, or another daemon is about to get the state from this one. */
void fencing_setting_tell(struct engine *engine);
/* For each operation that concerns no single log. */
void fencing_setting_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* The node was removed from the cluster. */
void fencing_setting_forget(struct engine *engine, uint32_t node);

#endif

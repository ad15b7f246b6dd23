/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node may start a mirror while clogd is down on all others, and then lose its daemon or be partitioned. Its kernel writes
 * on, and no daemon that starts afterwards has ever heard of it. So the header of each log device names the nodes that run
 * clogd. Whoever reads a header that was written under another state orders OP_UNSEEN for the nodes that the present state
 * cannot account for. Their writes then count as unknown, until their daemons have reported or they are fenced.
 */
#ifndef CLOGD_CLUSTER_UNSEEN_H
#define CLOGD_CLUSTER_UNSEEN_H

#include <stdint.h>

#include "cluster/state/nodelist.h"

struct engine;
struct logargs;
struct regionlog;
struct wire_op;

/* `block`: the first one of the log device, in both. */
void unseen_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block);
/* Both are to be called before the ATTACH is sent. */
void unseen_learn_from_log(struct engine *engine, const char *uuid, const uint8_t *block);
/* That header was written under the present state of the cluster. */
bool unseen_is_own_header(const struct engine *engine, const uint8_t *block);
/*
 * The mirror's log is out of use, unreadable or overwritten. Unless others run the mirror already, any configured node may be
 * writing to it. Only labelled mirrors with fencing wait for those: other mirrors are also used beside nodes that never run
 * clogd.
 */
void unseen_start_without_log(struct engine *engine, const char *uuid, const struct logargs *table);
/* Nodes that may run, and whose daemon has not reported since all were gone. That includes those of an OP_UNSEEN on its way. */
struct nodelist unseen_list_unreported(const struct engine *engine);
/* For each operation that concerns no single log. */
void unseen_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* This daemon's state was replaced, or founded anew. */
void unseen_follow_state(struct engine *engine);

#endif

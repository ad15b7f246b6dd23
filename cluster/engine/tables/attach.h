/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a table becomes attached, first to last step: the log device is read where nobody has the state, what is too much
 * for one message goes ahead in pieces, then ATTACH is sent.
 */
#ifndef CLOGD_CLUSTER_ATTACH_H
#define CLOGD_CLUSTER_ATTACH_H

#include <stdbool.h>

struct engine;
struct instance;
struct locallog;
struct wire_op;

/* From the start, whatever was under way. The table becomes the active one. */
void attach_begin(struct engine *engine, struct locallog *log, struct instance *instance);
/* The log device is read. */
void attach_loaded(struct engine *engine, struct locallog *log);
/* An OP_STATE of this node was ordered. `log` may be NULL: it is gone meanwhile. */
void attach_piece_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op,
			  bool refused);
/* Begins anew if the attach has waited for other nodes, and need not any more. */
void attach_follow_others(struct engine *engine, struct locallog *log);

#endif

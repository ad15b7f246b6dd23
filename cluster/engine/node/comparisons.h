/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the last comparison of each mirror's legs has found, whichever node made it, so that all can tell. It changes
 * nothing of the replicated state: each daemon keeps what it hears.
 *
 * Whenever a daemon has got the state, the server says what it knows. Others speak only when that was not the latest, or
 * when nothing was said: the server may have died.
 */
#ifndef CLOGD_CLUSTER_COMPARISONS_H
#define CLOGD_CLUSTER_COMPARISONS_H

#include "common/comparison.h"

struct engine;
struct wire_op;

/* Of further logs nothing is known: enough for all that are in use. */
#define COMPARISONS_MAX 4096

/* NULL: none is known. */
const struct comparison *comparisons_find(const struct engine *engine, const char *uuid);
/*
 * The last comparison has left differences. The kernel resyncs from the first leg to all others, so a resync for one leg could
 * destroy the right data on another.
 */
bool comparisons_have_differences(const struct engine *engine, const char *uuid);
/* For SAVED_COMPARISON, and as engine_compared(). */
void comparisons_recall(struct engine *engine, const char *uuid,
			const struct comparison *comparison);
int comparisons_add(struct engine *engine, const char *uuid, const struct comparison *comparison);
/*
 * A full resync begins, which makes the legs equal, and rewrites all bad sectors or names them. To be called on all nodes at
 * the same position.
 */
void comparisons_forget_findings(struct engine *engine, const char *uuid);

/* An OP_COMPARED was ordered. */
void comparisons_hear(struct engine *engine, const struct wire_op *op);
/* A daemon has got the state, maybe this one. */
void comparisons_tell_again(struct engine *engine);
/* Says what is due. */
void comparisons_follow(struct engine *engine);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* RESUME: a table of this node's kernel is used, and so the node is attached to its log. */
#ifndef CLOGD_CLUSTER_RESUME_H
#define CLOGD_CLUSTER_RESUME_H

#include <stdbool.h>

struct engine;
struct instance;
struct locallog;
struct replica_outcome;
struct ulog_request;
struct wire_op;

void resume_table(struct engine *engine, struct locallog *log, struct instance *instance,
		  const struct ulog_request *request);
/*
 * The table is live, and so is another one of this log that nobody suspended: no reload, but two mirrors with one UUID.
 * The first one goes on.
 */
void resume_refuse_second(struct engine *engine, struct locallog *log, struct instance *instance);
/* An OP_ATTACH of this node was ordered. */
void resume_attached(struct engine *engine, struct locallog *log, const struct wire_op *op,
		     const struct replica_outcome *outcome);
/* The other nodes and the log device know of the active table and its legs. Asks for receipts if that is due. */
bool resume_is_confirmed(struct engine *engine, struct locallog *log);
/* Answers the RESUME when the log device has what its attach changed. */
void resume_answer(struct engine *engine, struct locallog *log);

#endif

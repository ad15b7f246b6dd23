/* SPDX-License-Identifier: GPL-2.0-or-later */
/* MARK and FLUSH, from the request to its answer; what ends marks is in retained.h. */
#ifndef CLOGD_CLUSTER_ACTIVITY_H
#define CLOGD_CLUSTER_ACTIVITY_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct ulog_request;
struct wire_op;

/* Answers when all regions that the kernel has marked by then are marked in the order, and on the log device; or are in this node's slot there. */
void activity_mark(struct engine *engine, struct locallog *log, const struct ulog_request *request);
/* An operation of this node with a ticket has come back in the order. */
void activity_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op);
/* Answers what waits only for something that is ordered, and on the log device, by now. */
void activity_settle(struct engine *engine, struct locallog *log);
/* Has what is due written to the log device. True when that ended at once, and what waited for it is answered. */
bool activity_follow_device(struct engine *engine, struct locallog *log);

#endif

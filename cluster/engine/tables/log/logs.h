/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and frees a log of this node (node/locallog.h) together with the parts that each directory keeps in it. */
#ifndef CLOGD_CLUSTER_LOGS_H
#define CLOGD_CLUSTER_LOGS_H

struct engine;
struct locallog;

/* Created if there is none. */
struct locallog *logs_need(struct engine *engine, const char *uuid);
void logs_free(struct engine *engine, struct locallog *log);
/* Frees it unless it has a table or a request that waits. What it still has to report as out of sync is sent first. */
void logs_drop_if_unused(struct engine *engine, struct locallog *log);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The end of a table that only an earlier daemon knew: its node's part in the log ends, with what that one had marked.
 * Before that the legs are flushed, and their labels checked.
 */
#ifndef CLOGD_CLUSTER_ORPHAN_H
#define CLOGD_CLUSTER_ORPHAN_H

#include <stdint.h>

struct engine;
struct ulog_request;

/* POSTSUSPEND: answered when it is over. */
void orphan_end(struct engine *engine, const struct ulog_request *request);
/* For each answer to a flush of the legs. */
void orphan_flushed(struct engine *engine, uint64_t serial, int result);
/* Ends those whose labels have been checked. Those whose legs do not answer end without that. */
void orphan_follow(struct engine *engine);
void orphan_free_all(struct engine *engine);

#endif

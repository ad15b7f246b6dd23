/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A table that may not be used beside those of the other nodes. */
#ifndef CLOGD_CLUSTER_REFUSAL_H
#define CLOGD_CLUSTER_REFUSAL_H

#include "cluster/state/log/regionlog.h"

struct engine;
struct instance;
struct locallog;

/* The log has an active instance, and this came of its attach. */
void refusal_begin(struct engine *engine, struct locallog *log, enum attach_result result);
/* The active instance has legs that the nodes have given up. While no node is attached, the state would accept it. */
void refusal_of_outdated(struct engine *engine, struct locallog *log);
/* See resume_refuse_second(). */
void refusal_of_other_mirror(struct engine *engine, struct locallog *log,
			     struct instance *instance);
/* Why, for people. */
const char *refusal_reason(const struct engine *engine, const char *uuid,
			   const struct instance *instance);
/* The answer to its RESUME: no error in a reconnect, where the kernel would give up the request that it is repeating. */
int refusal_error(const struct instance *instance);

#endif

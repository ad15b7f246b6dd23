/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How many regions are in sync, as the kernel is told. When its worker hears "all", it forgets which legs have failed
 * (reset_ms_flags() in dm-raid1.c). But after a cache flush that failed it would then write to one leg only, and after an
 * error of the first leg that would be another one, while all nodes copy from the first. So it hears "all" only if it has
 * no errors; else one region is left out until it has another table. Its writes wait for that table or go to all legs.
 *
 * A flush may still fail between the look for errors and the answer. That cannot happen to a worker that hears "all" before
 * its first write: it does not ask again until it has an error. So a table of a labelled mirror is told "all" only if its
 * worker has never heard less. Otherwise it is reloaded, to spare the worker a question in each round. Other tables are not
 * clogd's own, and their users expect `dmsetup status` to show the end of a resync.
 */
#ifndef CLOGD_CLUSTER_SYNCCOUNT_H
#define CLOGD_CLUSTER_SYNCCOUNT_H

#include <stdint.h>

struct engine;
struct instance;
struct locallog;
struct ulog_request;

/* Answers GET_SYNC_COUNT some milliseconds later if that is "all", or when ports->read_errors has looked. */
void synccount_get(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request);
/* What read_errors has found: engine.h, engine_errors_read. */
void synccount_errors_read(struct engine *engine, struct locallog *log, int result);
/* Answers when it is time, and says when that is; UINT64_MAX: nobody waits. */
void synccount_follow(struct engine *engine, struct locallog *log);
uint64_t synccount_deadline(const struct locallog *log);

#endif

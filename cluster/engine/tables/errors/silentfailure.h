/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A cache flush that fails on a leg. Its kernel tells no log; but each region
 * that is written from then on it writes to one leg, until it has another table
 * (`flush_failure` in drivers/md/dm-region-hash.c). There are two traces:
 *
 *  - Its worker asks GET_SYNC_COUNT, which it does only until it is told that all
 *    is in sync, and after a write or a flush that missed a leg (do_recovery() in
 *    dm-raid1.c). `dmsetup status` asks too, and STATUS_INFO behind that.
 *  - When it has suspended the table it has not cleared what it had marked.
 *
 * During a resync the worker asks anyway. So a kernel that holds marks after one, and clears none for some seconds, has
 * to suspend: it may write to a few regions without a pause, or have met a failure. The same after a daemon's restart.
 * Then it may also be holding its writes for a mark that had failed (`log_failure` in dm-raid1.c), which looks the
 * same and ends only with another table.
 *
 * The module's own target has none of these troubles.
 */
#ifndef CLOGD_CLUSTER_SILENTFAILURE_H
#define CLOGD_CLUSTER_SILENTFAILURE_H

#include <stdbool.h>

struct engine;
struct instance;
struct locallog;

/* GET_SYNC_COUNT was answered; `all`: as many as there are. */
void silentfailure_counted(const struct engine *engine, struct instance *instance, bool all);
/* Its worker was told "all", and nothing else since. An answer can get lost: the worker then asks again, and may hear less. */
bool silentfailure_has_heard_all(const struct instance *instance);
/* It has cleared regions that it had marked, as it never does after a failure. */
void silentfailure_cleared(struct instance *instance);
/* The table has become active. */
void silentfailure_resumed(const struct engine *engine, const struct locallog *log,
			   struct instance *instance);
/* STATUS_INFO came: the GET_SYNC_COUNT before it was not the worker's, and says nothing of a failure. */
void silentfailure_status(struct instance *instance);
/* SET_REGION_SYNC(0) came: the kernel tells of this failure itself, and its worker has a reason to ask. */
void silentfailure_told(struct instance *instance);
/* A suspended table has not cleared all that it had marked. */
void silentfailure_noticed(struct engine *engine, const struct locallog *log,
			   struct instance *instance);
/* Sees whether the questions since the last look tell of a failure, and then has the table reloaded. */
void silentfailure_follow(struct engine *engine, struct locallog *log);

#endif

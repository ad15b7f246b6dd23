/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copying: what the kernel is told and given, and when its device has to be suspended and resumed for it. */
#ifndef CLOGD_CLUSTER_RECOVERY_H
#define CLOGD_CLUSTER_RECOVERY_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/log/repair.h"

struct engine;
struct instance;
struct locallog;
struct regionset;
struct ulog_request;
struct wire_op;

struct recovery *recovery_new(void);
void recovery_free(struct recovery *recovery);
/* The cluster's state is new, or this node has left the log: no regions are handed to this node. */
void recovery_adopt(struct locallog *log);
/* Handed to an earlier daemon of this node: its kernel may be copying one of them. */
void recovery_inherit(struct locallog *log, const struct regionset *regions);
/* Nothing that was sent counts; what was handed to this node goes back. */
void recovery_rejoin(struct engine *engine, struct locallog *log);
/* Some regions may have got out of sync that its kernel takes for in sync. */
void recovery_hint_may_fall(struct locallog *log);

/*
 * What its kernel was told of copies, and goes by: it forgets that with each RESUME. One that reconnects may have been
 * told that all is in sync, by an earlier daemon.
 */
void recovery_constructed(struct instance *instance, bool reconnects);
void recovery_suspended(struct instance *instance);
void recovery_resumed(struct instance *instance, bool reconnects);
/*
 * May answer a GET_SYNC_COUNT of a table with one leg, and returns whether it has. Such a table must never hear "all". But without
 * a hint its first write has to ask IS_REMOTE_RECOVERING, which the kernel does four times a second for all mirrors together. So it
 * is told one region more than it has, once: the log raises its hint for "all or more" (dm-log-userspace-base.c), and the mirror
 * acts only on exactly "all" (do_recovery() in dm-raid1.c).
 */
bool recovery_give_hint(struct engine *engine, struct instance *instance,
			const struct ulog_request *request);
/* GET_SYNC_COUNT was answered otherwise. */
void recovery_told_count(struct instance *instance, uint64_t count);

/* Its kernel may be copying a region now. */
bool recovery_is_copying(const struct locallog *log);
/* Adds to `into` what it may be copying now; and what was copied, but not said yet. */
void recovery_collect_copying(const struct locallog *log, struct regionset *into);
void recovery_collect_copied(const struct locallog *log, struct regionset *into);
/* Nothing here waits for time to pass. */
bool recovery_may_rest(const struct locallog *log);

/* GET_RESYNC_WORK, SET_REGION_SYNC, IS_REMOTE_RECOVERING, and what IN_SYNC is answered */
void recovery_get_work(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request);
void recovery_set_sync(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request);
void recovery_answer_remote(struct engine *engine, struct locallog *log, struct instance *instance,
			    const struct ulog_request *request);
/* IS_REMOTE_RECOVERING of a table that is refused. */
void recovery_hold_write(struct engine *engine, struct instance *instance,
			 const struct ulog_request *request);
/* The kernel holds these writes now. A read that fails there must not be repeated on another leg, which may lack data. */
void recovery_marks_refused(struct instance *instance, const struct ulog_request *request);
/*
 * Asked IN_SYNC: true when the answer is 0, and comes as soon as all other nodes leave the region
 * to this one.
 */
bool recovery_leave_to_first_leg(struct engine *engine, struct locallog *log,
				 struct instance *instance, const struct ulog_request *request);
bool recovery_in_sync(struct engine *engine, struct locallog *log, struct instance *instance,
		      uint32_t region);
/* An OP_WORK of this node was ordered. */
void recovery_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op);
/* An OP_UNSYNC of any node was ordered. */
void recovery_unsync_ordered(struct locallog *log);
/* The answer to ports->repair_region. */
void recovery_repaired(struct engine *engine, struct locallog *log,
		       const struct repair_result *result);
/* A helper of this daemon, or of an earlier one, may be writing a region whose copy has failed. */
bool recovery_may_be_repairing(const struct locallog *log);
/* That request, if it waits, is not to be started over yet. */
bool recovery_awaits_repair(const struct locallog *log, const struct ulog_request *request);
/* Whichever node resyncs a region, it takes from another leg what the first one cannot read. */
bool recovery_repairs_sectors(const struct engine *engine, const struct locallog *log);
/* The first sectors that keep the resync from ending, because no complete leg can read them. Count 0: none are known. */
struct sector_range recovery_lost_sectors(const struct engine *engine, const struct locallog *log);
/* Its kernel stops copying: all that is left goes back. */
void recovery_stop(struct engine *engine, struct locallog *log);
/* Has the device suspended and resumed when its kernel needs that (recovery_cycle.c); and what came of it. */
void recovery_check_hint(struct engine *engine, struct locallog *log);
void recovery_cycled(struct engine *engine, struct locallog *log, int result);
bool recovery_is_cycling(const struct locallog *log);
/* The legs have changed since the helper began. It may fail on the former table, which is no error: another one follows. */
bool recovery_cycle_is_overtaken(const struct engine *engine, const struct locallog *log);
/*
 * Under a table whose legs clogd does not manage, writes that missed a leg wait for another table. So do those to a region
 * whose copy has failed.
 */
bool recovery_holds_writes(const struct engine *engine, const struct locallog *log);
void recovery_tick(struct engine *engine, struct locallog *log);
/* When recovery_tick() is wanted; UINT64_MAX: with the next housekeeping at the earliest. */
uint64_t recovery_deadline(const struct engine *engine, const struct locallog *log);

/* How fast the log may be copied by all nodes together, in bytes per second; 0: as fast as it can. */
uint64_t recovery_limit(const struct engine *engine, const struct locallog *log);
/* On this node, for one log, or for all (uuid "") in the place of what was set for single ones. */
void recovery_set_limit(struct engine *engine, const char *uuid, uint64_t bytes_per_second);
/* An OP_LIMIT was ordered. */
void recovery_hear_limit(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* An OP_WANT was ordered: the kernel is not left asleep for the limit. */
void recovery_wanted(const struct engine *engine, struct locallog *log);
/* Gives back the regions to resync that other nodes wait for. Call it whenever the state of the log has changed. */
void recovery_yield(struct engine *engine, struct locallog *log);
/* Checks the label of the leg that a resync copies from. To be called when the state has changed, or a label was read. */
void recovery_follow_source(struct engine *engine, struct locallog *log);

#endif

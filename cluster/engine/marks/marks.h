/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node has marked in a log, for all that is not about a single request (activity.h) or the marks that are kept
 * longer than the kernel's (retained.h).
 */
#ifndef CLOGD_CLUSTER_MARKS_H
#define CLOGD_CLUSTER_MARKS_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct marks;
struct regionset;

struct marks *marks_new(uint32_t window_regions);
void marks_free(struct marks *marks);

/* The cluster's state is new: start from what it says of this node. */
void marks_adopt(struct engine *engine, struct locallog *log);
/* This node's part in the log has ended: it has no marks any more. */
void marks_end(struct engine *engine, struct locallog *log);
/*
 * This node was cut off, so what it sent may count for nothing: no mark is settled until marks_sent_again() or
 * marks_adopt().
 */
void marks_stop_settling(struct locallog *log);
/*
 * The kernel uses only marks that this daemon has answered since it last attached or rejoined. Other nodes may have given up
 * earlier ones. That is known only after marks_kernel_begins_anew().
 */
bool marks_of_kernel_are_known(const struct locallog *log);
/* The kernel lets no further write use the marks that it has. */
void marks_kernel_begins_anew(struct locallog *log);
/*
 * After a cut all that may have been written was sent again, with `ticket`: requests that waited for what was sent before
 * wait for that now.
 */
void marks_sent_again(struct locallog *log, const struct regionset *marked, uint64_t ticket);
/* The kernel may be writing these regions under no mark that it has asked this daemon for. They stay marked until it clears them. */
void marks_inherit(struct locallog *log, const struct regionset *regions);

/*
 * Writes that may have missed a leg, without a word of the kernel: each marks_miss_*() notes some, and
 * marks_declare_missed() tells the cluster that they are out of sync.
 */
/*
 * The kernel is told of a failure, so it reports no other: any write that is under way may miss a leg. To be called before
 * the answer, because it leaves a note for the next daemon.
 */
void marks_miss_held(struct engine *engine, struct locallog *log);
/*
 * The table is suspended: have the legs all that it wrote, on stable storage? They are flushed for it, once. True also when
 * that has failed, and when none has a volatile cache. No flush is under way then: who removes a mirror removes its legs.
 */
bool marks_flush_at_end(struct engine *engine, struct locallog *log, uint64_t ended_ms);
/* Marks are about to end: they wait for their message, or for a flush of the legs that may succeed yet. */
bool marks_await_flush(const struct locallog *log);
/*
 * The table ends. Unless marks_flush_at_end() has succeeded, legs with a volatile cache may lose what it has marked: that is
 * declared when marks_declare_missed() is called.
 */
void marks_miss_unflushed(const struct engine *engine, struct locallog *log);
/* Some are noted, and marks_miss_held() was not called in the last `since_ms`. */
bool marks_any_missed(const struct engine *engine, const struct locallog *log, uint64_t since_ms);
/*
 * The table is suspended, and its kernel has not said of these regions that their writes have ended: it may have written
 * them to one leg (silentfailure.h). Those in `known`, which may be NULL, are said to be there already.
 */
bool marks_any_uncleared(const struct locallog *log, const struct regionset *known);
/* The same, declared when marks_declare_missed() is called, and added to `known`, which is needed here. */
bool marks_miss_uncleared(struct locallog *log, struct regionset *known);
void marks_declare_missed(struct engine *engine, struct locallog *log);

/* An earlier daemon left marks that the kernel has neither made again nor cleared. */
bool marks_has_inherited(const struct locallog *log);
bool marks_is_held(const struct locallog *log, uint32_t region); /* by its kernel */
/* The same, or its kernel may have marked the region under an earlier daemon. */
bool marks_may_be_held(const struct engine *engine, const struct locallog *log, uint32_t region);
uint64_t marks_retained_count(const struct locallog *log);
/* How many regions may be retained now. */
uint32_t marks_window_regions(const struct locallog *log);
/* Nothing here waits for time to pass. */
bool marks_may_rest(const struct locallog *log);

/* Each adds to `into`: what the cluster takes this node to write, or will; */
void marks_collect(const struct locallog *log, struct regionset *into);
/* writes that have ended, of which the cluster may not have heard (unconfirmed.h); */
void marks_collect_unconfirmed(const struct locallog *log, struct regionset *into);
/* writes that may have missed a leg; */
void marks_collect_missed(const struct locallog *log, struct regionset *into);
/* what is marked though the kernel has not asked for that region, or has cleared it. */
void marks_collect_retained(const struct locallog *log, struct regionset *into);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The window of marks that are kept though this node's kernel does not hold
 * them: after its CLEAR, and ahead of its writes. docs/design-details.md, "The window".
 */
#ifndef CLOGD_CLUSTER_RETAINED_H
#define CLOGD_CLUSTER_RETAINED_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct regionset;

/* The limit of a window that adapts to the load, in regions. */
#define RETAINED_MAX (1U << 22)

/* Regions in an extent, a power of two. The log has an active table. */
uint32_t retained_extent_regions(const struct engine *engine, const struct locallog *log);
/* CLEAR of the kernel, also of extents (extents.h). 0, or -EINVAL: a region is beyond the mirror's end, none is cleared. */
int retained_clear(struct engine *engine, struct locallog *log, const uint64_t *regions,
		   uint32_t count);
/* Not while a leg fails or is out of use: all that is marked then is copied to that leg when it returns. */
bool retained_may_mark_ahead(const struct engine *engine, const struct locallog *log);
/* Clears what was marked ahead, as soon as that is not allowed any more. */
void retained_withdraw_ahead(struct engine *engine, struct locallog *log);
/* Retains the regions in [first, end), and stages those that are not claimed; but none that is about to be resynced. */
void retained_mark_ahead(struct engine *engine, struct locallog *log, uint64_t first, uint64_t end);
/* A stream has left [first, end) behind: what was written there is let go early. */
void retained_pass(struct engine *engine, struct locallog *log, uint64_t first, uint64_t end);
/*
 * After the marks of a request: lets go what no longer fits. `sends`: a message leaves anyway, so what is older than the
 * hold time goes with it.
 */
void retained_follow_marks(struct engine *engine, struct locallog *log, bool sends);
/* The kernel wants to write a region that was not marked, and is staged now. A busy node (busy.h) marks its extent ahead. */
void retained_follow_first_write(struct engine *engine, struct locallog *log, uint32_t region);
/* How long a mark lasts after its last write, for the present load. */
uint32_t retained_hold_ms(const struct engine *engine, const struct locallog *log);
/* The region is written again, so its mark must not end. True if it was retained. */
bool retained_take_back(struct locallog *log, uint32_t region);
/* The same for many. */
void retained_take_back_all(struct locallog *log, const struct regionset *regions);
/* Some wait only for their turn to be given back. */
bool retained_are_leaving(const struct locallog *log);
/* What others wait to copy, what no longer fits and, when it is time, what is older than the hold time; or all. */
void retained_let_go(struct engine *engine, struct locallog *log, bool everything);
/*
 * This node has copied these regions, and reports it with its next message: until the legs are flushed they are marked, so
 * that nobody has to wait for that.
 */
void retained_copied(struct engine *engine, struct locallog *log, const uint32_t *regions,
		     uint32_t count);
/* The answer to a flush of the legs. */
void retained_legs_flushed(struct engine *engine, struct locallog *log, int result);
/* The check of the labels that follows a flush may have ended: by a read, or because a leg was dropped. True if it has. */
bool retained_follow_labels(struct engine *engine, struct locallog *log);
/* When the next is to be let go, in ms; UINT64_MAX: never. */
uint64_t retained_deadline(const struct engine *engine, const struct locallog *log);
/* Forgets them without a word. */
void retained_drop_all(const struct engine *engine, struct locallog *log);

#endif

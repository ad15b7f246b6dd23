/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes without a mark. A refused table is refused its marks as well, but its
 * kernel holds the writes only with handle_errors (do_writes() in
 * drivers/md/dm-raid1.c), and the daemon cannot see whether the table has that.
 * Whatever it was refused for, it may have legs that the other nodes use. So
 * what it wrote is copied when that has ended, with its suspend.
 */
#ifndef CLOGD_CLUSTER_UNMARKED_H
#define CLOGD_CLUSTER_UNMARKED_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct instance;
struct locallog;
struct regionlog;
struct ulog_request;
struct wire_op;

/* The table is refused from here on. What it had marked is its own matter now, while it goes on writing that. */
void unmarked_from_here(struct engine *engine, struct locallog *log,
			const struct instance *instance);
/* Any of so many regions of that size (sectors) may have been written without a mark. */
void unmarked_everywhere(struct locallog *log, uint64_t region_count, uint32_t region_size);
/* Of any table: what it says of its writes, if it is refused, or was until its suspend. */
void unmarked_hear(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request);
/* Has it copied, unless a refused table may be writing still, or nobody is there who would remember it. */
void unmarked_tell(struct engine *engine, struct locallog *log);
/* The same for all logs; with each housekeeping. */
void unmarked_follow(struct engine *engine);
/* There is nothing to tell. */
bool unmarked_may_rest(const struct locallog *log);
/* In any case: with an ATTACH, or because the log is about to be forgotten here. It has so many regions of that size (sectors). */
void unmarked_tell_now(struct engine *engine, struct locallog *log, uint64_t region_count,
		       uint32_t region_size);
/* An OP_FOUND of this node was ordered. `state`: NULL when no node has the log. */
void unmarked_told(struct locallog *log, const struct wire_op *op, const struct regionlog *state);

#endif

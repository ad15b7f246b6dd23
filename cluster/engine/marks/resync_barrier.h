/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A region that several nodes write all the time would never get in sync: no node may copy it while another has it marked,
 * and each new mark voids a copy. So one node copies it while the MARKs of the others wait. The barrier covers one region
 * at a time, and not for long, because the kernel thread that waits for a MARK also does the copying.
 */
#ifndef CLOGD_CLUSTER_RESYNC_BARRIER_H
#define CLOGD_CLUSTER_RESYNC_BARRIER_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct ulog_request;

/* For a MARK or FLUSH that is new or is tried again. True: it has to wait, and the copying node is told. */
bool resync_barrier_begin(struct engine *engine, struct locallog *log,
			  const struct ulog_request *request);
/* Whether a request that came at `since_ms` still has to wait. */
bool resync_barrier_must_wait(const struct engine *engine, const struct locallog *log,
			      const struct ulog_request *request, uint64_t since_ms);
/* When the first waiting request will have waited long enough, in ms; UINT64_MAX: none waits. */
uint64_t resync_barrier_deadline(const struct engine *engine, const struct locallog *log);
/*
 * The kernel has held a region marked for long that is to be copied. It has writes there at any time, so it neither
 * clears the mark nor makes it again: a suspend ends it. To be asked again and again.
 */
bool resync_barrier_needs_suspend(const struct engine *engine, struct locallog *log);
/*
 * After that suspend, and until the region is copied: writes to it must wait before their MARK, by IS_REMOTE_RECOVERING. That
 * leaves the kernel's thread free, so any of the nodes that have suspended can make the copy.
 */
bool resync_barrier_makes_way(const struct engine *engine, const struct locallog *log);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What marks/ keeps of a log. */
#ifndef CLOGD_CLUSTER_MARKS_INTERNAL_H
#define CLOGD_CLUSTER_MARKS_INTERNAL_H

#include "cluster/engine/marks/busy.h"
#include "cluster/engine/marks/heldset.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/receipts.h"
#include "cluster/engine/marks/slot.h"
#include "cluster/engine/marks/stream.h"
#include "cluster/engine/marks/unconfirmed.h"
#include "cluster/engine/marks/unflushed.h"
#include "cluster/engine/marks/window.h"
#include "cluster/engine/node/node.h"
#include "common/regionset.h"

/* Marks that were sent, and what waits for them. */
struct update {
	struct update *next;
	uint64_t ticket;
	uint64_t position; /* where they were ordered; 0: not yet */
	struct regionset *regions;
	bool needs_receipts;
};

/*
 * A region is `claimed` while the cluster takes it for marked by this node, or will once all that was sent is ordered.
 * What the kernel holds marked is claimed or staged. When the kernel does not need a mark any more, it goes from `window`
 * through `unflushed` to `leaving`, and ends. All of these are claimed. The window may also have regions that the kernel
 * holds again; they go no further.
 */
struct marks {
	struct heldset kernel_marked; /* the kernel holds these marked */
	struct regionset *lent;       /* and may write these without asking: extents.h */
	struct regionset *claimed;
	struct window *window;
	uint32_t limit;              /* of the regions in `window` and `lent` */
	struct regionset *unwritten; /* marked ahead, and not asked for since */
	struct unflushed unflushed;
	struct regionset *leaving;
	uint64_t leave_again_ms; /* when the next of them are given back */
	/* Claimed by an earlier daemon, or for a copy from before a partition. The kernel may hold them, and has not said so yet. */
	struct regionset *inherited;

	struct regionset *staged; /* to be marked with this request; empty between requests */
	struct streams streams;
	struct busy busy;

	uint64_t settled_ticket;     /* all up to it is ordered, and on the device */
	uint64_t flush_ticket;       /* what the next FLUSH has to wait for */
	uint64_t newest_ticket;      /* of `updates`, or of the last that was there */
	struct regionset *unsettled; /* claimed, and not settled yet */
	struct update *updates;      /* ascending by ticket */
	struct update **last_update;
	struct unconfirmed unconfirmed;
	struct receipts receipts;
	bool settling_stopped;     /* marks_stop_settling() */
	bool kernel_has_old_marks; /* see marks_of_kernel_are_known() */
	struct slot slot;

	/* retained.c: regions behind this one are resynced so late that their marks are kept; REGION_NONE: none are. */
	uint64_t resync_front;
	uint64_t resync_left; /* regions out of sync when the front was last moved */

	/* resync_barrier.c */
	uint64_t barrier_again_ms; /* no MARK waits for a copy before */
	uint64_t blocked;          /* the kernel holds it marked, and it is to be copied */
	uint64_t blocked_since_ms; /* 0: there is none */
	uint64_t way_until_ms;     /* of resync_barrier_makes_way() */

	/* Writes to these may have missed a leg, and the kernel has been told that it need not report it any more. */
	struct regionset *missed;
	uint64_t missed_ms; /* when it was told so last */
};

/* Adds to `into` what the kernel may write without asking this daemon again. */
void marks_collect_held(const struct locallog *log, struct regionset *into);

#endif

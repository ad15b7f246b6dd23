/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * First writes that wait for one write to the log device, and for no message: the node records its new marks in its own slot
 * (common/diskslots.h), and answers its kernel. The marks are ordered and written to the bitmap as ever, only later and many
 * at once. docs/design-details.md, "Slots", says why that is safe.
 *
 * A node takes its slot when first writes follow each other, and gives it up as soon as anything else is going on. Whatever
 * the slot does not cover waits until it is settled, as without a slot.
 */
#ifndef CLOGD_CLUSTER_SLOT_H
#define CLOGD_CLUSTER_SLOT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/diskslots.h"

struct engine;
struct locallog;
struct regionset;

struct slot {
	uint64_t ticket;        /* of the OP_SLOT by which it is taken; 0: it is not */
	struct diskslots slots; /* as they were when that was ordered; epoch 0: it is not yet */
	uint64_t again_ms;      /* it is not taken before */
	uint32_t waits;         /* first writes in a row */
	uint64_t waited_ms;     /* the last of them */

	struct regionset *needed;  /* marked by the kernel, and not settled */
	struct regionset *written; /* by the last write that was begun */
	bool lacks_marks;          /* that the kernel has made since */
	unsigned int turn;         /* the block that is written next */
	uint64_t writing_since_ms;

	/* A message that came back proves that this node was a member when it was sent. */
	uint64_t probe_ticket, probe_ms; /* one that is under way; ticket 0: none */
	uint64_t lease_ms;               /* until then marks need not be ordered */
};

/* The kernel has marked a region that is not settled. */
void slot_mark(struct locallog *log, uint32_t region);
/* An UPDATE that the kernel waits for is sent next. Returns when its message has to leave, in ms. */
uint64_t slot_update_due_ms(struct engine *engine, struct locallog *log);
/* A MARK cannot be answered at once. */
void slot_count_wait(struct engine *engine, struct locallog *log);
/* All that the kernel has marked is safe, though it is not settled. */
bool slot_covers_marks(const struct engine *engine, const struct locallog *log);
/* An operation of this node with a ticket has come back in the order. */
void slot_ordered(struct engine *engine, struct locallog *log, uint64_t ticket);
/* Writes the slot if marks wait for that, or gives it up if it may not be used any more. */
void slot_follow(struct engine *engine, struct locallog *log);
/* The write has ended: bytes, or a negative errno. */
void slot_written(struct engine *engine, struct locallog *log, int64_t result);
/* Gives it up, and says so behind all marks that were sent. */
void slot_end(struct engine *engine, struct locallog *log);
/* The same without a word: an ATTACH, REJOIN or RELEASE tells the others. */
void slot_forget(struct locallog *log);

#endif

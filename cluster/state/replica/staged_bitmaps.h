/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a node has read from a log device, when that is too much for its ATTACH:
 * it is ordered before the ATTACH, in pieces, and collected here. Part of the
 * replicated state.
 *
 * A log has one staged bitmap at a time, of one node, and that node's ATTACH takes it.
 * It is dropped when the node leaves, starts again or gives it up, when the
 * log's generation changes, and when the state is founded anew.
 */
#ifndef CLOGD_CLUSTER_STAGED_BITMAPS_H
#define CLOGD_CLUSTER_STAGED_BITMAPS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/wire/wire.h"
#include "common/bytes.h"
#include "common/regionset.h"

struct staged_bitmap;

/* All staged bitmaps, ascending by uuid. {0}: none. */
struct staged_bitmaps {
	struct staged_bitmap *first;
};

void staged_free(struct staged_bitmaps *staged);
/*
 * Adds an OP_STATE of `node`. One that begins at region 0 starts a new staged bitmap.
 * False, with nothing added: it does not continue what is there, or another
 * node's staged bitmap is under way.
 */
bool staged_add(struct staged_bitmaps *staged, uint32_t node, const struct wire_op *op);
/*
 * Takes the staged bitmap of `node` out. The regions that are out of sync, for the caller
 * to free, or NULL when there is no complete staged bitmap for this attach.
 */
struct regionset *staged_take(struct staged_bitmaps *staged, const char *uuid, uint32_t node,
			      const struct regionlog_attach *attach);
/* The node whose staged bitmap the log has; 0: the log has none. */
uint32_t staged_owner(const struct staged_bitmaps *staged, const char *uuid);
/* Drops the staged bitmaps of this log and node; NULL and 0 stand for any. */
void staged_drop(struct staged_bitmaps *staged, const char *uuid, uint32_t node);

/* For the end of a snapshot. Writes nothing when there are no staged bitmaps. */
void staged_encode(const struct staged_bitmaps *staged, struct bytes_buffer *buffer);
/* Reads all that is left, into {0}. Sets reader->failed when it is malformed; staged_free() is needed then too. */
void staged_decode(struct staged_bitmaps *staged, struct bytes_reader *reader);

#endif

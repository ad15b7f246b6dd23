/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The own target drops legs in place: without another table, a suspend or an ATTACH. The barrier is that of any change of legs
 * (stack/reconciler.h). But to write a leg that others have dropped does no harm, so a node passes it when it no longer reads that leg.
 *
 *  1. The node saves the record, and has its target read and copy from only the legs that stay. Then it sends OP_OFFER.
 *  2. When each node has offered, or has suspended for a table, one of those that have offered writes the labels and sends OP_DROP.
 *  3. With that, the state and the tables of these nodes have the next device-set number, and the log is kept on the legs that stay.
 *  4. When a RESUME could be answered, the target gets the order to drop the legs. The writes that have waited are complete then.
 *  5. When all I/O to those legs has ended, the table stops naming them. A leg that hangs can delay that for good.
 *
 * If anything else is to happen to the table, or a step fails, the reconciler loads a table instead.
 */
#ifndef CLOGD_CLUSTER_IN_PLACE_H
#define CLOGD_CLUSTER_IN_PLACE_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct replica_outcome;
struct wire_op;

/* This node could drop a leg now without waiting for its writes to that leg. */
bool in_place_can_leave_io(const struct engine *engine, const char *uuid);
/* Takes the steps that are due. After a change of the record, it has to be called before reconciler_follow(). */
void in_place_follow(struct engine *engine, struct locallog *log);
/* For each ordered operation on the log. */
void in_place_hear(struct engine *engine, struct locallog *log, uint32_t origin,
		   const struct wire_op *op, const struct replica_outcome *outcome);
/* As engine_saves_ended() and engine_labels_secured(). */
void in_place_saves_ended(struct engine *engine, const char *uuid);
void in_place_labels_secured(struct engine *engine, const char *uuid, uint32_t devices_id,
			     int result);

#endif

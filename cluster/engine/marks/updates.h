/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Marks, clears and reports of damage on their way to the cluster, each with its ticket. */
#ifndef CLOGD_CLUSTER_UPDATES_H
#define CLOGD_CLUSTER_UPDATES_H

#include <stdint.h>

struct engine;
struct locallog;
struct marks;
struct wire_op;

/* An OP_UPDATE or OP_WORK; returns its ticket. */
uint64_t updates_send(struct engine *engine, struct locallog *log, struct wire_op *op);
/* The same as node_send_by(). */
uint64_t updates_send_by(struct engine *engine, struct locallog *log, struct wire_op *op,
			 uint64_t due_ms);
/*
 * What waits for this ticket, or for one of these regions, goes on when the operation is ordered and on the device.
 * `position`: where it was ordered; 0: not yet.
 */
void updates_await(struct locallog *log, uint64_t ticket, uint64_t position,
		   const uint32_t *regions, uint32_t region_count);
/* The same for all regions that are claimed. */
void updates_await_claimed(struct locallog *log, uint64_t ticket, uint64_t position);
/* Forgets the oldest of what is waited for. */
void updates_drop_first(struct marks *marks);
/* The marks of an operation that is sent next: claimed from here on, and waited for. */
void updates_claim(struct locallog *log, const struct wire_op *op);

#endif

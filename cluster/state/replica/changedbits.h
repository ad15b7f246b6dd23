/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which bits of a log's device an operation changes: looked at before and after
 * it, so that each node writes only those blocks of the device.
 */
#ifndef CLOGD_CLUSTER_CHANGEDBITS_H
#define CLOGD_CLUSTER_CHANGEDBITS_H

#include <stdbool.h>
#include <stdint.h>

struct regionlog;
struct wire_op;

struct changed_bit {
	uint32_t region;
	bool dirty; /* after the operation */
};

/* Starts as {0}. `bits` is used again for each operation; the owner frees it. */
struct changedbits {
	struct changed_bit *bits;
	uint32_t count, capacity;
};

/* To be called before `op` of node `origin` is applied: notes the bits that it may change. */
void changedbits_before(struct changedbits *changed, const struct regionlog *log, uint32_t origin,
			const struct wire_op *op);
/* To be called after it: keeps those that it has changed. `log` is NULL when the operation removed it: none. */
void changedbits_after(struct changedbits *changed, const struct regionlog *log);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Corosync gives a node its own message before the others have it. If that node is cut off just then, it writes until it is
 * fenced, and the others never learn of its mark. So a mark counts only when other daemons have confirmed it (OP_RECEIPT): so
 * many that every part of the cluster that can continue with its state has one of them. The same holds for an ATTACH, after
 * which the kernel reads legs that the others must not give up.
 */
#ifndef CLOGD_CLUSTER_RECEIPTS_H
#define CLOGD_CLUSTER_RECEIPTS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/group/view.h"

struct engine;
struct locallog;
struct update;
struct wire_op;

/* All zero: none was asked for or heard. */
struct receipts {
	uint64_t asked_ticket; /* the last request followed the operation with this ticket */
	uint64_t asked_ms;
	/* The ATTACH was ordered here or earlier. 0: no RESUME has waited yet. */
	uint64_t attach_position;
	struct {
		uint32_t node;
		uint64_t position; /* it has applied all operations up to this one */
	} heard[VIEW_NODES_MAX];
	uint32_t heard_count;
};

/* Marks were sent at once. The request for receipts shares their message. */
void receipts_ask_ahead(struct engine *engine, struct locallog *log);
/* This node's marks, or its OP_SLOT, were ordered with that ticket. */
void receipts_own_update(struct engine *engine, struct locallog *log, uint64_t ticket);
/* For each operation on a log. `log` is NULL if this node has no table of it; it confirms all the same. */
void receipts_hear(struct engine *engine, struct locallog *log, uint32_t origin,
		   const struct wire_op *op);
/* A daemon has got the state, and may have missed the last request. */
void receipts_ask_again(struct locallog *log);
/* True while an ordered update lacks receipts. Asks for them if that is due. */
bool receipts_await(struct engine *engine, struct locallog *log, const struct update *update);
/* The same for the ATTACH of the active table, which is ordered. Always false without fencing, when nobody waits for readers. */
bool receipts_await_attach(struct engine *engine, struct locallog *log);
/* The active table has got other legs without an ATTACH. receipts_await_attach() waits for that from now on. */
void receipts_table_changed(struct locallog *log);
/* A node for whose receipt a write or a RESUME has waited for seconds; 0: none. */
uint32_t receipts_missing_node(const struct engine *engine, const struct locallog *log);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node that offers a layout has stopped reading the other legs, and passes the barrier without a suspend. Its daemon keeps that
 * promise, so all offers end when a daemon comes or goes, and the nodes repeat them.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/watch.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/reconciler.h"

struct nodelist reconciler_offers(const struct engine *engine, const char *uuid,
				  uint32_t devices_id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->offers.devices_id == devices_id ? watch->offers.nodes
							       : (struct nodelist){0};
}

bool reconciler_breaks_offer(const struct engine *engine, const char *uuid,
			     const struct instance *table)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->offered_id && table->in_place.next_id != watch->offered_id &&
	       legs_of_table(engine, uuid, &table->args).are_outdated &&
	       legs_find_record(engine, uuid)->entry.layout.devices_id == watch->offered_id;
}

void reconciler_offer(struct engine *engine, struct locallog *log, uint32_t devices_id)
{
	legs_need_watch(engine, log->uuid)->offered_id = devices_id;
	node_send(engine, log,
		  &(struct wire_op){.kind = OP_OFFER, .attach.devices_id = devices_id});
}

void reconciler_hear_offers(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	const bool matters = op->kind == OP_OFFER || op->kind == OP_ATTACH ||
			     op->kind == OP_REJOIN || op->kind == OP_DROP;
	struct legs_watch *watch = matters ? legs_find_watch(engine, op->uuid) : NULL;

	if (!watch)
		return;
	if (op->kind == OP_OFFER && watch->offers.devices_id != op->attach.devices_id)
		watch->offers = (struct reconciler_offers){.devices_id = op->attach.devices_id};
	if (op->kind == OP_OFFER)
		nodelist_add(&watch->offers.nodes, origin);
	else if (op->kind == OP_ATTACH || op->kind == OP_REJOIN)
		nodelist_drop(&watch->offers.nodes, origin);
	else if (op->kind == OP_DROP)
		legs_wake(engine);
}

void reconciler_forget_offers(struct engine *engine)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		watch->offers = (struct reconciler_offers){0};
}

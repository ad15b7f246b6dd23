/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A daemon that was started anew knows from the state what its kernel has marked,
 * until the kernel itself speaks. Is this node cut off before that, the others
 * give the marks up; back again, they are told once more.
 *
 * The same goes for a log whose end was ordered without quorum, among the few: the
 * others have taken this node for dead, and copied what it went on writing until
 * that suspend. It is told to each state that comes, until there is quorum with one.
 */
#include <stdlib.h>

#include "cluster/engine/node/node.h"
#include "cluster/engine/tables/log/written.h"
#include "cluster/engine/tables/restart/carried.h"
#include "common/memory.h"

struct carried {
	struct carried *next;
	struct wire_op rejoin;
	bool is_over; /* the log was detached since */
	/* Only then, else NULL: what the table that ended had written to one leg. */
	struct regionset *one_leg;
};

static void add(struct engine *engine, const char *uuid, struct carried *carried)
{
	ulog_uuid_copy(carried->rejoin.uuid, uuid);
	carried->next = engine->carried;
	engine->carried = carried;
}

static void take(struct engine *engine, const struct regionlog *state,
		 const struct regionlog_node *own)
{
	struct carried *carried = memory_new(1, sizeof(*carried));

	carried->rejoin = (struct wire_op){
		.kind = OP_REJOIN,
		.absent = true,
		.attach = {.type = state->type,
			   .region_size_sectors = state->region_size_sectors,
			   .region_count = own->region_count,
			   .devices_id = state->devices_id,
			   .reconnect = own->opaque ||
					regionlog_has_unread_slot(state, own->node) ||
					!regionset_is_empty(own->working)},
		.marked = regionset_copy(own->marked),
		.primary_only = regionset_copy(own->primary_only),
	};
	/* What it was copying when its daemon died may be half done. */
	regionset_add_all(carried->rejoin.marked, own->working);
	add(engine, state->uuid, carried);
}

void carried_end(struct engine *engine, struct locallog *log)
{
	struct carried *carried;

	if (!node_is_frozen(engine))
		return;
	carried = memory_new(1, sizeof(*carried));
	carried->is_over = true;
	carried->one_leg = regionset_copy(log->active->one_leg);
	carried->rejoin = (struct wire_op){
		.kind = OP_REJOIN,
		.attach = instance_shape(log->active),
		.marked = written_ever(log),
		.primary_only = regionset_new(),
	};
	add(engine, log->uuid, carried);
}

static void drop_those(struct engine *engine, bool are_over)
{
	for (struct carried **at = &engine->carried; *at;) {
		struct carried *carried = *at;

		if (carried->is_over != are_over) {
			at = &carried->next;
			continue;
		}
		*at = carried->next;
		wire_op_free(&carried->rejoin);
		regionset_free(carried->one_leg);
		free(carried);
	}
}

void carried_settle(struct engine *engine)
{
	if (!node_is_frozen(engine) && replica_is_present(engine->replica, engine->settings.node))
		drop_those(engine, true);
}

void carried_take(struct engine *engine)
{
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *state = replica_log(engine->replica, i);
		const struct regionlog_node *own =
			regionlog_find_node(state, engine->settings.node);
		const struct locallog *log = locallog_find(engine, state->uuid);

		/* A live instance knows itself what its kernel has. */
		if (own && own->attached &&
		    !(log && log->active && !instance_is_attaching(log->active)))
			take(engine, state, own);
	}
}

/*
 * OP_REJOIN ends the marks that it does not name, so it also names those that the new state has from this node's slot. If that
 * slot is still to be read, its marks may be ordered just ahead of the OP_REJOIN, and nobody can name them.
 */
static void keep_marks_of_slot(struct engine *engine, struct wire_op *rejoin)
{
	const struct regionlog *state = replica_find(engine->replica, rejoin->uuid);
	const struct regionlog_node *own = node_own_part(engine, rejoin->uuid);

	if (!own)
		return;
	regionset_add_all(rejoin->marked, own->marked);
	if (regionlog_has_unread_slot(state, own->node))
		regionset_add_range(rejoin->marked, 0, rejoin->attach.region_count);
	regionset_remove_range(rejoin->marked, rejoin->attach.region_count, LOGARGS_REGIONS_MAX);
}

static void say(struct engine *engine, const struct carried *carried)
{
	struct wire_op rejoin = carried->rejoin;
	struct wire_op detach = {.kind = OP_DETACH};

	rejoin.marked = regionset_copy(carried->rejoin.marked);
	rejoin.primary_only = regionset_copy(carried->rejoin.primary_only);
	if (!carried->is_over)
		keep_marks_of_slot(engine, &rejoin);
	ulog_uuid_copy(detach.uuid, rejoin.uuid);
	node_send(engine, NULL, &rejoin);
	if (!carried->is_over)
		return;
	node_send_unsynced(engine, NULL, detach.uuid, carried->one_leg);
	node_send(engine, NULL, &detach);
}

void carried_send(struct engine *engine)
{
	for (const struct carried *carried = engine->carried; carried; carried = carried->next)
		say(engine, carried);
	/* What is in the state now is taken from it when the next one comes. */
	drop_those(engine, false);
}

void carried_free(struct engine *engine)
{
	drop_those(engine, false);
	drop_those(engine, true);
}

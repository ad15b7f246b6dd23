/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/receipts.h"

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/marks/marks_internal.h"
#include "common/planted.h"

#define ASK_AGAIN_MS 1000
#define OVERDUE_MS   2000 /* a receipt takes about a millisecond */

/*
 * With this node, that makes a majority of the nodes, or all daemons. Survivors that are no majority need none: they read the
 * log device again, or resync everything.
 */
static size_t count_needed(const struct engine *engine)
{
	size_t half = node_ring_size(engine) / 2;
	size_t members;

	if (PLANTED(NO_RECEIPTS))
		return 0;
	(void)membership_members(engine->membership, &members);
	return members > half ? half : members - (members > 0);
}

static void ask(struct engine *engine, struct locallog *log, uint64_t ticket)
{
	struct receipts *receipts = &log->marks->receipts;

	if (count_needed(engine) == 0 || (ticket <= receipts->asked_ticket &&
					  engine->now_ms < receipts->asked_ms + ASK_AGAIN_MS))
		return;
	receipts->asked_ticket = log->ticket;
	receipts->asked_ms = engine->now_ms;
	node_send(engine, log, &(struct wire_op){.kind = OP_RECEIPT});
}

/* The log writer's OP_WRITTEN is a receipt too. */
static bool is_writer_enough(const struct engine *engine, const struct locallog *log)
{
	return log->active->args.type == LOG_TYPE_DISK && !logdisk_is_writer(engine, log) &&
	       count_needed(engine) <= 1;
}

void receipts_ask_ahead(struct engine *engine, struct locallog *log)
{
	if (!is_writer_enough(engine, log))
		ask(engine, log, log->ticket);
}

void receipts_own_update(struct engine *engine, struct locallog *log, uint64_t ticket)
{
	struct update *update = log->marks->updates;

	while (update && update->ticket != ticket)
		update = update->next;
	if (!update || !log->active)
		return;
	update->needs_receipts = true;
	if (!is_writer_enough(engine, log))
		ask(engine, log, ticket);
}

/* `heard_count` if that node is not among them. */
static uint32_t find_heard(const struct receipts *receipts, uint32_t node)
{
	uint32_t at = 0;

	while (at < receipts->heard_count && receipts->heard[at].node != node)
		at++;
	return at;
}

static void note(struct receipts *receipts, uint32_t node, uint64_t position)
{
	uint32_t at = find_heard(receipts, node);

	/* Some of these nodes have left. The others are asked again. */
	if (at == VIEW_NODES_MAX)
		at = receipts->heard_count = 0;
	if (at == receipts->heard_count) {
		receipts->heard[receipts->heard_count++].node = node;
		receipts->heard[at].position = 0;
	}
	if (position > receipts->heard[at].position)
		receipts->heard[at].position = position;
}

void receipts_hear(struct engine *engine, struct locallog *log, uint32_t origin,
		   const struct wire_op *op)
{
	struct wire_op receipt = {.kind = OP_RECEIPT,
				  .position = replica_position(engine->replica)};

	if (origin == engine->settings.node || (op->kind != OP_RECEIPT && op->kind != OP_WRITTEN))
		return;
	if (op->kind == OP_RECEIPT && op->position == 0) {
		ulog_uuid_copy(receipt.uuid, op->uuid);
		node_send(engine, NULL, &receipt);
	} else if (log && op->position < receipt.position) {
		note(&log->marks->receipts, origin, op->position);
	}
}

void receipts_ask_again(struct locallog *log)
{
	log->marks->receipts.asked_ticket = 0;
}

void receipts_table_changed(struct locallog *log)
{
	log->marks->receipts.attach_position = 0;
	log->marks->receipts.asked_ms = 0;
}

static bool is_unconfirmed(const struct engine *engine, const struct receipts *receipts,
			   uint64_t position)
{
	size_t count = 0;

	for (uint32_t i = 0; i < receipts->heard_count; i++)
		count += receipts->heard[i].position >= position;
	return count < count_needed(engine);
}

bool receipts_await(struct engine *engine, struct locallog *log, const struct update *update)
{
	if (!update->needs_receipts ||
	    !is_unconfirmed(engine, &log->marks->receipts, update->position))
		return false;
	ask(engine, log, update->ticket);
	return true;
}

bool receipts_await_attach(struct engine *engine, struct locallog *log)
{
	struct receipts *receipts = &log->marks->receipts;

	if (!node_waits_for_fencing(engine))
		return false;
	if (receipts->attach_position == 0)
		receipts->attach_position = replica_position(engine->replica);
	if (!is_unconfirmed(engine, receipts, receipts->attach_position))
		return false;
	ask(engine, log, log->marks->settled_ticket);
	return true;
}

static bool has_confirmed(const struct receipts *receipts, uint32_t node, uint64_t position)
{
	uint32_t at = find_heard(receipts, node);

	return at < receipts->heard_count && receipts->heard[at].position >= position;
}

static bool is_overdue(const struct engine *engine, const struct locallog *log, enum wait_for wait)
{
	for (const struct pending *pending = log->pending; pending; pending = pending->next)
		if (pending->wait == wait && engine->now_ms >= pending->since_ms + OVERDUE_MS)
			return true;
	return false;
}

/* 0: no request is overdue that may wait for receipts. */
static uint64_t overdue_position(const struct engine *engine, const struct locallog *log)
{
	const struct receipts *receipts = &log->marks->receipts;
	const struct update *update = log->marks->updates;

	if (update && update->needs_receipts && update->ticket <= receipts->asked_ticket &&
	    is_overdue(engine, log, WAIT_SETTLED))
		return update->position;
	return is_overdue(engine, log, WAIT_RESUME) ? receipts->attach_position : 0;
}

uint32_t receipts_missing_node(const struct engine *engine, const struct locallog *log)
{
	const struct receipts *receipts = &log->marks->receipts;
	uint64_t position = overdue_position(engine, log);
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);

	if (position == 0 || !is_unconfirmed(engine, receipts, position))
		return 0;
	for (size_t i = 0; i < count; i++)
		if (members[i] != engine->settings.node &&
		    !has_confirmed(receipts, members[i], position))
			return members[i];
	return 0;
}

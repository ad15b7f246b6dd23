/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/updates.h"

#include <assert.h>
#include <stdlib.h>

#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"

uint64_t updates_send_by(struct engine *engine, struct locallog *log, struct wire_op *op,
			 uint64_t due_ms)
{
	op->ticket = ++log->ticket;
	unconfirmed_sent(&log->marks->unconfirmed, op);
	node_send_by(engine, log, op, due_ms);
	return log->ticket;
}

uint64_t updates_send(struct engine *engine, struct locallog *log, struct wire_op *op)
{
	return updates_send_by(engine, log, op, 0);
}

static void append(struct marks *marks, uint64_t ticket, uint64_t position,
		   struct regionset *regions)
{
	struct update *update = memory_new(1, sizeof(*update));

	/* What settles first stands first: activity_settle() looks no further than the first that has to wait. */
	assert(ticket > marks->newest_ticket);
	*update = (struct update){.ticket = ticket, .position = position, .regions = regions};
	regionset_add_all(marks->unsettled, regions);
	*marks->last_update = update;
	marks->last_update = &update->next;
	marks->newest_ticket = ticket;
}

void updates_await(struct locallog *log, uint64_t ticket, uint64_t position,
		   const uint32_t *regions, uint32_t region_count)
{
	struct regionset *set = regionset_new();

	if (region_count > 0)
		regionset_add_many(set, regions, region_count);
	append(log->marks, ticket, position, set);
}

void updates_await_claimed(struct locallog *log, uint64_t ticket, uint64_t position)
{
	append(log->marks, ticket, position, regionset_copy(log->marks->claimed));
}

void updates_drop_first(struct marks *marks)
{
	struct update *update = marks->updates;

	marks->updates = update->next;
	if (!marks->updates)
		marks->last_update = &marks->updates;
	regionset_free(update->regions);
	free(update);
}

void updates_claim(struct locallog *log, const struct wire_op *op)
{
	regionset_add_many(log->marks->claimed, op->regions, op->region_count);
	/* The ticket that updates_send takes next. */
	updates_await(log, log->ticket + 1, 0, op->regions, op->region_count);
}

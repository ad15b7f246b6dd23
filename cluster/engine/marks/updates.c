/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/updates.h"

#include <assert.h>
#include <string.h>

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

void updates_await(struct locallog *log, uint64_t ticket, uint64_t position,
		   const uint32_t *regions, uint32_t region_count)
{
	struct marks *marks = log->marks;
	struct update *update = memory_new(1, sizeof(*update) + region_count * sizeof(regions[0]));

	/* What settles first stands first: activity_settle() looks no further than the first that has to wait. */
	assert(ticket > marks->newest_ticket);
	update->ticket = ticket;
	update->position = position;
	update->region_count = region_count;
	if (region_count > 0)
		memcpy(update->regions, regions, region_count * sizeof(regions[0]));
	*marks->last_update = update;
	marks->last_update = &update->next;
	marks->newest_ticket = ticket;
}

void updates_claim(struct locallog *log, const struct wire_op *op)
{
	regionset_add_many(log->marks->claimed, op->regions, op->region_count);
	regionset_add_many(log->marks->unsettled, op->regions, op->region_count);
	/* The ticket that updates_send takes next. */
	updates_await(log, log->ticket + 1, 0, op->regions, op->region_count);
}

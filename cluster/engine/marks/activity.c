/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks, clears and flushes of this node's kernel.
 *
 * A region is `claimed` when this node has it marked in the cluster, counting
 * what is still on its way. The kernel's own marks and the window are parts of
 * it; a mark of a claimed region costs nothing.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

/* Of the window, what one first write may take: those that are scattered at random use nothing of it. */
#define NEIGHBOURS_SHARE 16

/* The newest update that is under way and carries this region's mark; 0: there is none. */
static uint64_t ticket_of(const struct locallog *log, uint32_t region)
{
	uint64_t ticket = 0;

	for (const struct update *update = log->marks->updates; update; update = update->next)
		for (uint32_t i = 0; i < update->region_count; i++)
			if (update->regions[i] == region)
				ticket = update->ticket;
	return ticket;
}

/* What was sent again after a cut names no regions: then it is the newest of all that counts. */
static uint64_t unsettled_ticket(const struct locallog *log, uint32_t region)
{
	uint64_t ticket = ticket_of(log, region);

	return ticket ? ticket : log->marks->newest_ticket;
}

static void flush_waits_for(struct locallog *log, uint64_t ticket)
{
	if (ticket > log->marks->flush_ticket)
		log->marks->flush_ticket = ticket;
}

static void stage_ahead(struct locallog *log, uint64_t first, uint64_t end)
{
	uint64_t count = log->active->args.region_count;

	regionset_add_range(log->marks->staged_ahead, first, end < count ? end : count);
}

static void stage_neighbours(struct engine *engine, struct locallog *log, uint32_t region)
{
	uint32_t most = window_capacity(log->marks->window) / NEIGHBOURS_SHARE;
	uint64_t first, end;

	if (most > engine->settings.mark_ahead_regions)
		most = engine->settings.mark_ahead_regions;
	neighbours_of(&log->marks->neighbours, region, log->marks->claimed, most, &first, &end);
	for (; first < end; first++)
		if (first != region && !regionset_contains(log->marks->claimed, (uint32_t)first))
			stage_ahead(log, first, first + 1);
}

static void mark(struct engine *engine, struct locallog *log, uint32_t region)
{
	bool claimed = regionset_contains(log->marks->claimed, region);
	/* A region that was marked ahead stays in the window until it is written; meanwhile as many come in behind it. */
	const struct stream_limits limits = {
		.each = engine->settings.mark_ahead_regions,
		.all = window_capacity(log->marks->window) / 8 * 3,
	};
	enum window_place place = window_remove(log->marks->window, region);
	uint64_t first, end;

	log->counters[COUNTER_MARKS]++;
	heldset_add(&log->marks->kernel_marked, region);
	regionset_remove(log->marks->inherited, region);
	if (place != WINDOW_NOT_IN || unflushed_remove(&log->marks->unflushed, region))
		log->counters[COUNTER_MARKS_RETAINED]++;
	if (place == WINDOW_AHEAD)
		neighbours_ended(&log->marks->neighbours, true);
	if (!claimed) {
		regionset_add(log->marks->staged, region);
		stage_neighbours(engine, log, region);
		slot_mark(log, region);
	} else if (regionset_contains(log->marks->unsettled, region)) {
		flush_waits_for(log, unsettled_ticket(log, region));
		slot_mark(log, region);
	}
	if (!streams_follow(&log->marks->streams, region, log->marks->claimed, &limits, &first,
			    &end))
		return;
	do
		stage_ahead(log, first, end);
	while (streams_top_up(&log->marks->streams, log->marks->claimed, &limits, &first, &end));
}

/* --- flush --- */

static struct wire_op staged_op(struct locallog *log)
{
	struct wire_op op = {.kind = OP_UPDATE};

	op.regions = memory_new(WIRE_REGIONS_MAX, sizeof(uint32_t));
	op.region_count = regionset_list(log->marks->staged, 0, op.regions, WIRE_REGIONS_MAX);
	for (uint32_t i = 0; i < op.region_count; i++)
		regionset_remove(log->marks->staged, op.regions[i]);
	return op;
}

static bool worth_marking_ahead(const struct engine *engine, const struct locallog *log,
				uint64_t region)
{
	return !regionset_contains(log->marks->claimed, (uint32_t)region) &&
	       !heldset_contains(&log->marks->kernel_marked, (uint32_t)region) &&
	       retained_is_worth_marking(engine, log, (uint32_t)region);
}

/*
 * Regions that streams will mark soon are marked now, and kept as if they had been cleared. They
 * take up to half of the window; what makes room for them is older.
 */
static void add_ahead(struct engine *engine, struct locallog *log, struct wire_op *op)
{
	uint32_t most = window_capacity(log->marks->window) / 2;
	uint64_t wanted = regionset_count(log->marks->staged_ahead);
	struct clears clears = {0};

	if (wanted > most)
		wanted = most;
	if (wanted > 0 && !retained_may_mark_ahead(engine, log))
		wanted = 0;
	if (wanted > 0) {
		retained_make_room(engine, log, &clears, (uint32_t)wanted);
		retained_take_old(engine, log, &clears);
	}
	for (uint64_t region = regionset_next(log->marks->staged_ahead, 0);
	     region != REGION_NONE && wanted > 0 && op->region_count < WIRE_REGIONS_MAX;
	     region = regionset_next(log->marks->staged_ahead, region + 1)) {
		if (window_is_full(log->marks->window) || !worth_marking_ahead(engine, log, region))
			continue;
		op->regions[op->region_count++] = (uint32_t)region;
		window_add(log->marks->window, (uint32_t)region, WINDOW_AHEAD, engine->now_ms);
		wanted--;
	}
	op->others = clears.regions;
	op->other_count = clears.count;
	regionset_clear(log->marks->staged_ahead);
}

static void send_staged(struct engine *engine, struct locallog *log)
{
	bool waits = !regionset_is_empty(log->marks->staged);

	do {
		struct wire_op op = staged_op(log);
		uint64_t ticket;

		if (regionset_is_empty(log->marks->staged))
			add_ahead(engine, log, &op);
		if (op.region_count == 0 && op.other_count == 0) {
			wire_op_free(&op);
			return;
		}
		if (op.region_count > 0)
			updates_claim(log, &op);
		ticket = updates_send_by(engine, log, &op,
					 waits ? slot_update_due_ms(engine, log) : 0);
		if (waits)
			flush_waits_for(log, ticket);
	} while (!regionset_is_empty(log->marks->staged));
}

/* Only marks are in a slot: other requests wait for what the state says. */
static bool is_safe(const struct engine *engine, const struct locallog *log,
		    const struct ulog_request *request, uint64_t ticket)
{
	return ticket <= log->marks->settled_ticket ||
	       ((request->type == ULOG_MARK_REGION || request->type == ULOG_FLUSH) &&
		slot_covers_marks(engine, log));
}

/* All that the kernel holds marked is claimed by now. It is settled, or some ticket stands for it. */
static void answer_when_settled(struct engine *engine, struct locallog *log,
				const struct ulog_request *request)
{
	/* A ticket that is never sent would hold the request for ever. */
	assert(log->marks->flush_ticket <= log->ticket);
	if ((is_safe(engine, log, request, log->marks->flush_ticket) &&
	     !copywait_holds(engine, log, request, engine->now_ms)) ||
	    PLANTED(MARK_BEFORE_ORDER)) {
		reply_error(engine, request, 0);
		return;
	}
	pending_add(engine, log, request, WAIT_SETTLED, log->marks->flush_ticket);
	slot_count_wait(engine, log);
	slot_follow(engine, log);
}

/*
 * The kernel repeats only the request that a daemon's death interrupts: a MARK
 * that was answered is not sent again with its FLUSH. So a MARK is answered as
 * a FLUSH is, and the FLUSH behind it has nothing left to wait for.
 */
void activity_mark(struct engine *engine, struct locallog *log, const struct ulog_request *request)
{
	if (!locallog_has_regions(log, request->regions, request->region_count)) {
		reply_error(engine, request, -EINVAL);
		return;
	}
	if ((node_is_frozen(engine) && request->region_count > 0 && !PLANTED(MARK_UNQUORATE)) ||
	    resync_barrier_begin(engine, log, request)) {
		pending_add(engine, log, request, WAIT_STATE, 0);
		return;
	}
	assert(regionset_is_empty(log->marks->staged_ahead));
	for (uint32_t i = 0; i < request->region_count; i++)
		mark(engine, log, (uint32_t)request->regions[i]);
	if (!regionset_is_empty(log->marks->staged) ||
	    !regionset_is_empty(log->marks->staged_ahead))
		send_staged(engine, log);
	if (request->type == ULOG_FLUSH) {
		log->counters[COUNTER_FLUSHES]++;
		log->counters[COUNTER_FLUSHES_AT_ONCE] +=
			is_safe(engine, log, request, log->marks->flush_ticket);
	}
	answer_when_settled(engine, log, request);
}

void activity_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op)
{
	for (struct update *update = log->marks->updates; update; update = update->next)
		if (update->ticket <= op->ticket && update->position == 0)
			update->position = replica_position(engine->replica);
	unconfirmed_ordered(&log->marks->unconfirmed, op->ticket);
	slot_ordered(engine, log, op->ticket);
	activity_settle(engine, log);
}

static void answer_settled(struct engine *engine, struct locallog *log)
{
	for (struct pending **at = &log->pending; *at;) {
		struct pending *pending = *at;

		if (pending->wait != WAIT_SETTLED ||
		    !is_safe(engine, log, &pending->request, pending->ticket) ||
		    copywait_holds(engine, log, &pending->request, pending->since_ms)) {
			at = &pending->next;
			continue;
		}
		*at = pending->next;
		reply_settled(engine, &pending->request);
		free(pending);
	}
}

void activity_settle(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct update *update;

	/* While quorum is unsure, an operation may have been ordered only among the few that were cut off. */
	if (log->marks->settling_stopped || node_is_frozen(engine))
		return;
	while ((update = log->marks->updates) && update->position != 0) {
		if (state && state->type == LOG_TYPE_DISK &&
		    !logdisk_is_settled(log, update->position) && !PLANTED(FLUSH_BEFORE_DISK))
			break;
		log->marks->settled_ticket = update->ticket;
		log->marks->updates = update->next;
		if (!log->marks->updates)
			log->marks->last_update = &log->marks->updates;
		/* A region that was let go meanwhile and marked again is in a later update too. */
		for (uint32_t i = 0; i < update->region_count; i++)
			if (ticket_of(log, update->regions[i]) == 0)
				regionset_remove(log->marks->unsettled, update->regions[i]);
		free(update);
	}
	unconfirmed_settle(&log->marks->unconfirmed);
	answer_settled(engine, log);
}

bool activity_follow_device(struct engine *engine, struct locallog *log)
{
	bool ended = logdisk_follow(engine, log);

	if (ended)
		activity_settle(engine, log);
	slot_follow(engine, log);
	retained_withdraw_ahead(engine, log);
	return ended;
}

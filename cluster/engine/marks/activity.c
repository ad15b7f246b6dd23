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

#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

/* The newest update that is under way and carries this region's mark. */
static uint64_t ticket_of(const struct locallog *log, uint32_t region)
{
	uint64_t ticket = 0;

	for (const struct update *update = log->marks->updates; update; update = update->next)
		if (regionset_contains(update->regions, region))
			ticket = update->ticket;
	assert(ticket != 0);
	return ticket;
}

static void flush_waits_for(struct locallog *log, uint64_t ticket)
{
	if (ticket > log->marks->flush_ticket)
		log->marks->flush_ticket = ticket;
}

static void follow_streams(struct engine *engine, struct locallog *log, uint32_t region)
{
	struct marks *marks = log->marks;
	const struct regionlog *state = locallog_state(engine, log);
	/* A region that was marked ahead stays in the window until it is written; meanwhile as many come in behind it. */
	const struct stream_limits limits = {.each = engine->settings.mark_ahead_regions,
					     .all = marks->limit / 8 * 3,
					     .extent = retained_extent_regions(engine, log),
					     .unwritten = state ? state->unwritten : NULL};
	uint64_t first, end;

	if (streams_follow(&marks->streams, region, engine->now_ms, marks->claimed, &limits, &first,
			   &end)) {
		do
			retained_mark_ahead(engine, log, first, end);
		while (streams_top_up(&marks->streams, marks->claimed, &limits, &first, &end));
	}
	if (streams_passed(&marks->streams, region, engine->now_ms, &first, &end))
		retained_pass(engine, log, first, end);
}

/* True for a first write: the region was not claimed. */
static bool mark(struct locallog *log, uint32_t region)
{
	struct marks *marks = log->marks;
	bool claimed = regionset_contains(marks->claimed, region);
	bool held = !heldset_add(&marks->kernel_marked, region);

	log->counters[COUNTER_MARKS]++;
	regionset_remove(marks->inherited, region);
	if (retained_take_back(log, region) && claimed && !held)
		log->counters[COUNTER_MARKS_RETAINED]++;
	if (!claimed) {
		regionset_add(marks->staged, region);
		slot_mark(log, region);
	} else if (regionset_contains(marks->unsettled, region)) {
		flush_waits_for(log, ticket_of(log, region));
		slot_mark(log, region);
	}
	return !claimed;
}

/* `waits`: the kernel needs some of them. */
static void send_staged(struct engine *engine, struct locallog *log, bool waits)
{
	struct regionset *staged = log->marks->staged;

	while (!regionset_is_empty(staged)) {
		struct wire_op op = {.kind = OP_UPDATE};
		uint64_t due_ms = waits ? slot_update_due_ms(engine, log) : 0;
		uint64_t ticket;

		op.regions = wire_op_regions(staged, 0, &op.region_count);
		regionset_remove_range(staged, op.regions[0],
				       (uint64_t)op.regions[op.region_count - 1] + 1);
		updates_claim(log, &op);
		ticket = updates_send_by(engine, log, &op, due_ms);
		if (due_ms == 0)
			receipts_ask_ahead(engine, log);
		if (waits)
			flush_waits_for(log, ticket);
	}
}

static void mark_all(struct engine *engine, struct locallog *log,
		     const struct ulog_request *request)
{
	bool has_first_write = false;
	bool sends;

	for (uint32_t i = 0; i < request->region_count; i++) {
		uint32_t region = (uint32_t)request->regions[i];

		if (mark(log, region)) {
			retained_follow_first_write(engine, log, region);
			has_first_write = true;
		}
		follow_streams(engine, log, region);
	}
	sends = !regionset_is_empty(log->marks->staged);
	send_staged(engine, log, has_first_write);
	retained_follow_marks(engine, log, sends);
	if (has_first_write)
		label_check_follow_first_write(engine, log->uuid);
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
	     copywait_judge(engine, log, request, engine->now_ms) == COPYWAIT_PASS) ||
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
	mark_all(engine, log, request);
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

static void refuse_mark(struct engine *engine, struct locallog *log,
			const struct ulog_request *request)
{
	if (!log->active->needs_table)
		node_report(
			engine, REPORT_NOTICE,
			"%s: a write cannot wait any longer for another node's resync: reloading "
			"the table",
			node_log_name(log->uuid));
	log->active->needs_table = true;
	marks_miss_held(engine, log);
	reply_error(engine, request, -EIO);
}

static void answer_settled(struct engine *engine, struct locallog *log)
{
	for (struct pending **at = &log->pending; *at;) {
		struct pending *pending = *at;
		enum copywait verdict = COPYWAIT_HOLD;

		if (pending->wait == WAIT_SETTLED &&
		    is_safe(engine, log, &pending->request, pending->ticket))
			verdict = copywait_judge(engine, log, &pending->request, pending->since_ms);
		if (verdict == COPYWAIT_HOLD) {
			at = &pending->next;
			continue;
		}
		*at = pending->next;
		if (verdict == COPYWAIT_PASS)
			reply_settled(engine, &pending->request);
		else
			refuse_mark(engine, log, &pending->request);
		free(pending);
	}
}

void activity_settle(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct marks *marks = log->marks;
	uint64_t before = marks->settled_ticket;
	const struct update *update;

	/* While quorum is unsure, an operation may have been ordered only among the few that were cut off. */
	if (marks->settling_stopped || node_is_frozen(engine))
		return;
	while ((update = marks->updates) && update->position != 0) {
		if (state && state->type == LOG_TYPE_DISK &&
		    !logdisk_is_settled(log, update->position) && !PLANTED(FLUSH_BEFORE_DISK))
			break;
		if (receipts_await(engine, log, update))
			break;
		marks->settled_ticket = update->ticket;
		updates_drop_first(marks);
	}
	if (marks->settled_ticket != before) {
		/* Counted anew, because a region that was let go and marked again is in a later update too. */
		regionset_clear(marks->unsettled);
		for (update = marks->updates; update; update = update->next)
			regionset_add_all(marks->unsettled, update->regions);
		regionset_intersect(marks->slot.needed, marks->unsettled);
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

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/marks_internal.h"

#include <stdlib.h>

#include "cluster/engine/marks/retained.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/livetable.h"
#include "common/memory.h"

struct marks *marks_new(uint32_t window_regions)
{
	struct marks *marks = memory_new(1, sizeof(*marks));

	marks->claimed = regionset_new();
	marks->inherited = regionset_new();
	marks->missed = regionset_new();
	marks->staged = regionset_new();
	marks->lent = regionset_new();
	marks->unwritten = regionset_new();
	marks->leaving = regionset_new();
	marks->unsettled = regionset_new();
	marks->slot.written = regionset_new();
	marks->slot.needed = regionset_new();
	marks->window = window_new();
	marks->limit = window_regions;
	marks->resync_front = REGION_NONE;
	unflushed_init(&marks->unflushed);
	unconfirmed_init(&marks->unconfirmed);
	marks->last_update = &marks->updates;
	return marks;
}

void marks_free(struct marks *marks)
{
	while (marks->updates)
		updates_drop_first(marks);
	heldset_free(&marks->kernel_marked);
	regionset_free(marks->claimed);
	regionset_free(marks->inherited);
	regionset_free(marks->missed);
	regionset_free(marks->staged);
	regionset_free(marks->lent);
	regionset_free(marks->unwritten);
	regionset_free(marks->leaving);
	regionset_free(marks->slot.needed);
	regionset_free(marks->unsettled);
	regionset_free(marks->slot.written);
	window_free(marks->window);
	unflushed_free(&marks->unflushed);
	unconfirmed_free(&marks->unconfirmed);
	free(marks);
}

static void forget_updates(struct locallog *log)
{
	log->marks->kernel_has_old_marks = true;
	while (log->marks->updates)
		updates_drop_first(log->marks);
	regionset_clear(log->marks->unsettled);
	log->marks->receipts = (struct receipts){0};
	slot_forget(log);
}

/* All that waits, waits for this ticket now, and all that is claimed is unsettled until then. */
static void await_claimed(struct locallog *log, uint64_t ticket, uint64_t position)
{
	updates_await_claimed(log, ticket, position);
	log->marks->flush_ticket = ticket;
}

void marks_adopt(struct engine *engine, struct locallog *log)
{
	const struct regionlog_node *node = locallog_own_node(engine, log);

	log->marks->settling_stopped = false;
	forget_updates(log);
	retained_drop_all(engine, log);
	regionset_clear(log->marks->lent);
	unflushed_forget(&log->marks->unflushed);
	unconfirmed_forget(&log->marks->unconfirmed);
	heldset_clear(&log->marks->kernel_marked);
	regionset_clear(log->marks->missed);
	regionset_clear(log->marks->staged);
	log->marks->streams = (struct streams){0};
	regionset_clear(log->marks->claimed);
	if (node)
		regionset_add_all(log->marks->claimed, node->marked);
	/* An earlier daemon made these marks, and only the kernel knows which of them it still holds. */
	regionset_clear(log->marks->inherited);
	regionset_add_all(log->marks->inherited, log->marks->claimed);
	log->adopted_ms = engine->now_ms;
	log->marks->settled_ticket = log->marks->flush_ticket = log->ticket;
	/* They are ordered, but may not be on the log device yet. */
	if (!regionset_is_empty(log->marks->claimed))
		await_claimed(log, ++log->ticket, replica_position(engine->replica));
}

void marks_sent_again(struct locallog *log, const struct regionset *marked, uint64_t ticket)
{
	log->marks->settling_stopped = false;
	forget_updates(log);
	regionset_clear(log->marks->staged);
	regionset_add_all(log->marks->claimed, marked);
	await_claimed(log, ticket, 0);
	for (struct pending *pending = log->pending; pending; pending = pending->next)
		if (pending->wait == WAIT_SETTLED)
			pending->ticket = ticket;
}

void marks_end(struct engine *engine, struct locallog *log)
{
	marks_adopt(engine, log);
	regionset_clear(log->marks->claimed);
	regionset_clear(log->marks->inherited);
}

void marks_stop_settling(struct locallog *log)
{
	log->marks->settling_stopped = true;
	slot_forget(log);
}

bool marks_of_kernel_are_known(const struct locallog *log)
{
	return !log->marks->settling_stopped && !log->marks->kernel_has_old_marks;
}

void marks_kernel_begins_anew(struct locallog *log)
{
	log->marks->kernel_has_old_marks = false;
}

void marks_inherit(struct locallog *log, const struct regionset *regions)
{
	regionset_add_all(log->marks->inherited, regions);
}

void marks_collect_held(const struct locallog *log, struct regionset *into)
{
	heldset_collect(&log->marks->kernel_marked, into);
	regionset_add_all(into, log->marks->lent);
}

void marks_miss_held(struct engine *engine, struct locallog *log)
{
	if (!instance_quirks(log->active).hides_failures)
		return;
	marks_collect_held(log, log->marks->missed);
	regionset_add_all(log->marks->missed, log->marks->inherited);
	log->marks->missed_ms = engine->now_ms;
	livetable_set_error(engine, log->uuid, true);
}

bool marks_any_missed(const struct engine *engine, const struct locallog *log, uint64_t since_ms)
{
	return !regionset_is_empty(log->marks->missed) &&
	       engine->now_ms >= log->marks->missed_ms + since_ms;
}

static struct regionset *collect_uncleared(const struct locallog *log,
					   const struct regionset *known)
{
	struct regionset *uncleared = regionset_new();

	marks_collect_held(log, uncleared);
	if (known)
		regionset_remove_all(uncleared, known);
	return uncleared;
}

bool marks_any_uncleared(const struct locallog *log, const struct regionset *known)
{
	struct regionset *uncleared = collect_uncleared(log, known);
	bool any = !regionset_is_empty(uncleared);

	regionset_free(uncleared);
	return any;
}

bool marks_miss_uncleared(struct locallog *log, struct regionset *known)
{
	struct regionset *uncleared = collect_uncleared(log, known);
	bool any = !regionset_is_empty(uncleared);

	regionset_add_all(known, uncleared);
	regionset_add_all(log->marks->missed, uncleared);
	regionset_free(uncleared);
	return any;
}

bool marks_flush_at_end(struct engine *engine, struct locallog *log, uint64_t ended_ms)
{
	struct unflushed *unflushed = &log->marks->unflushed;

	(void)retained_follow_labels(engine, log);
	if (regionset_is_empty(log->marks->claimed))
		return !unflushed->flushing;
	if (!unflushed_may_lose(engine, log, ended_ms)) {
		unflushed->last = LAST_FLUSH_DONE;
		return !unflushed->flushing;
	}
	if (unflushed->last == LAST_FLUSH_NONE)
		unflushed->last = LAST_FLUSH_WANTED;
	unflushed_follow(engine, log);
	return unflushed->last == LAST_FLUSH_DONE || unflushed->last == LAST_FLUSH_FAILED;
}

bool marks_await_flush(const struct locallog *log)
{
	const struct unflushed *unflushed = &log->marks->unflushed;

	return (unflushed_count(unflushed) > 0 && !unflushed->retry_ms) ||
	       retained_are_leaving(log);
}

void marks_miss_unflushed(const struct engine *engine, struct locallog *log)
{
	if (log->marks->unflushed.last != LAST_FLUSH_DONE &&
	    unflushed_may_lose(engine, log, engine->now_ms))
		regionset_add_all(log->marks->missed, log->marks->claimed);
}

void marks_declare_missed(struct engine *engine, struct locallog *log)
{
	node_send_unsynced(engine, log, log->uuid, log->marks->missed);
}

bool marks_has_inherited(const struct locallog *log)
{
	return !regionset_is_empty(log->marks->inherited);
}

bool marks_is_held(const struct locallog *log, uint32_t region)
{
	return heldset_contains(&log->marks->kernel_marked, region) ||
	       regionset_contains(log->marks->lent, region);
}

bool marks_may_be_held(const struct engine *engine, const struct locallog *log, uint32_t region)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (marks_is_held(log, region))
		return true;
	return log->active && log->active->reconnect &&
	       ((own && own->opaque) || regionset_contains(log->marks->inherited, region));
}

uint32_t marks_window_regions(const struct locallog *log)
{
	uint64_t regions = log->active ? log->active->args.region_count : UINT64_MAX;

	/* A limit that nobody has set should not look larger than the mirror. */
	return log->marks->limit == RETAINED_MAX && regions < RETAINED_MAX ? (uint32_t)regions
									   : log->marks->limit;
}

uint64_t marks_retained_count(const struct locallog *log)
{
	struct regionset *retained = regionset_new();
	uint64_t count;

	marks_collect_retained(log, retained);
	count = regionset_count(retained);
	regionset_free(retained);
	return count;
}

bool marks_may_rest(const struct locallog *log)
{
	const struct marks *marks = log->marks;

	return regionset_is_empty(marks->claimed) && regionset_is_empty(marks->inherited) &&
	       regionset_is_empty(marks->missed) && regionset_is_empty(marks->staged) &&
	       !marks->updates && !marks->settling_stopped && !marks->slot.ticket;
}

void marks_collect(const struct locallog *log, struct regionset *into)
{
	regionset_add_all(into, log->marks->claimed);
	heldset_collect(&log->marks->kernel_marked, into);
	regionset_add_all(into, log->marks->staged);
}

void marks_collect_unconfirmed(const struct locallog *log, struct regionset *into)
{
	unconfirmed_collect(&log->marks->unconfirmed, into);
}

void marks_collect_missed(const struct locallog *log, struct regionset *into)
{
	regionset_add_all(into, log->marks->missed);
}

void marks_collect_retained(const struct locallog *log, struct regionset *into)
{
	const struct marks *marks = log->marks;
	struct regionset *retained = regionset_copy(window_regions(marks->window));

	regionset_add_all(retained, marks->lent);
	heldset_subtract(&marks->kernel_marked, retained);
	regionset_add_all(into, retained);
	regionset_add_all(into, marks->unflushed.waiting);
	regionset_add_all(into, marks->unflushed.begun);
	regionset_add_all(into, marks->leaving);
	regionset_free(retained);
}

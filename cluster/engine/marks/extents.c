/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/extents.h"

#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/node/livetable.h"
#include "common/planted.h"

/* Not while marks may have to end early, because only a suspend gets an extent back. */
static bool may_lend(const struct engine *engine, const struct locallog *log,
		     const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);

	return instance == log->active && instance->state == INSTANCE_ACTIVE &&
	       livetable_may_be_live(log, instance->luid) && state && !state->failed &&
	       regionset_is_empty(state->unsynced) && !node_is_frozen(engine) &&
	       !log->marks->settling_stopped && !engine->quiescing &&
	       engine->settings.hold_ms > 0 && retained_may_mark_ahead(engine, log);
}

static bool is_settled(const struct marks *marks, uint64_t first, uint64_t end)
{
	return regionset_count_range(marks->claimed, first, end) == end - first &&
	       (regionset_next(marks->unsettled, first) >= end || PLANTED(LEND_UNSETTLED));
}

/* An eighth of the window is left for the other writes. */
static bool fits(const struct marks *marks, uint64_t first, uint64_t end)
{
	uint64_t more = end - first - regionset_count_range(marks->lent, first, end);

	return regionset_count(marks->lent) + more <= marks->limit - marks->limit / 8;
}

uint32_t extents_lend(struct engine *engine, struct locallog *log, const struct instance *instance,
		      uint64_t range)
{
	struct marks *marks = log->marks;
	uint64_t first = (uint32_t)range, end;
	struct regionset *regions;

	if (!may_lend(engine, log, instance))
		return 0;
	end = ulog_range_end(range, instance->args.region_count);
	/* Behind a stream, the marks of an extent would last much longer than they are needed. */
	if (first >= end || !is_settled(marks, first, end) || !fits(marks, first, end) ||
	    streams_cross(&marks->streams, first, end, engine->now_ms))
		return 0;
	for (uint64_t region = first; !instance_quirks(instance).clears_in_extents && region < end;
	     region++)
		heldset_remove(&marks->kernel_marked, (uint32_t)region);
	regions = regionset_new();
	regionset_add_range(regions, first, end);
	window_remove(marks->window, regions);
	retained_take_back_all(log, regions);
	regionset_remove_all(marks->unwritten, regions);
	if (PLANTED(FORGET_LENT))
		window_add(marks->window, regions, engine->now_ms);
	else
		regionset_add_all(marks->lent, regions);
	regionset_free(regions);
	return retained_hold_ms(engine, log);
}

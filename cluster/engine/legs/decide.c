/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/legs/decide.h"
#include "common/planted.h"

#include <string.h>

#define PATIENCE_DOUBLES 7 /* times at most: about an hour by default */

/* A copy that takes less is not worth two changes of tables. */
#define LONG_COPY_MS 5000

uint64_t legs_patience_ms(uint32_t return_after_ms, uint8_t returns)
{
	return (uint64_t)return_after_ms
	       << (returns < PATIENCE_DOUBLES ? returns : PATIENCE_DOUBLES);
}

static bool fails_at(const struct legs_view *view, uint8_t place)
{
	return view->failing & (1U << place);
}

static uint8_t wanted(const struct legs_question *question)
{
	return question->configured - question->spares;
}

static struct legs_layout present_layout(const struct legs_question *question)
{
	struct legs_layout layout = {
		.devices_id = question->present_id, .count = wanted(question), .complete = 1};

	if (question->record) {
		layout = question->record->entry.layout;
		if (question->record->entry.only_first_leg_valid)
			layout.complete = 1;
		return layout;
	}
	for (uint8_t i = 0; i < layout.count; i++)
		layout.places[i] = i;
	return layout;
}

static bool is_offline(const struct legs_question *question, uint8_t place)
{
	return question->record && question->record->entry.offline & (1U << place);
}

/* A node that reaches no complete leg has no vote on which legs stay: its adapter is dead, not the disks. */
static bool has_a_vote(const struct legs_view *view, const struct legs_layout *layout)
{
	for (uint8_t i = 0; i < layout->complete; i++)
		if (!fails_at(view, layout->places[i]))
			return true;
	return false;
}

static size_t count_failing(const struct legs_question *question, const struct legs_layout *layout,
			    uint8_t place)
{
	size_t count = is_offline(question, place) ? question->view_count : 0;

	for (size_t i = 0; i < question->view_count; i++)
		if (has_a_vote(&question->views[i], layout) && fails_at(&question->views[i], place))
			count++;
	return count;
}

/* Where different legs fail on different nodes, the one that fails on the fewest stays. */
static uint8_t least_bad(const struct legs_question *question, const struct legs_layout *layout)
{
	uint8_t best = 0;

	for (uint8_t i = 1; i < layout->complete; i++)
		if (count_failing(question, layout, layout->places[i]) <
		    count_failing(question, layout, layout->places[best]))
			best = i;
	return best;
}

/* Fills `next` with the legs that stay, in their order; the first has all data. False: no node reaches a complete leg. */
static bool drop_failing(const struct legs_question *question, const struct legs_layout *layout,
			 struct legs_layout *next)
{
	bool any_has_a_vote = false;

	for (size_t i = 0; i < question->view_count; i++)
		any_has_a_vote = any_has_a_vote || has_a_vote(&question->views[i], layout);
	if (!any_has_a_vote)
		return false;
	*next = (struct legs_layout){.devices_id = layout->devices_id,
				     .log_in_memory = layout->log_in_memory};
	for (uint8_t i = 0; i < layout->count; i++) {
		if (i == layout->complete && next->complete == 0) {
			next->places[next->count++] = layout->places[least_bad(question, layout)];
			next->complete++;
		}
		if (count_failing(question, layout, layout->places[i]) > 0)
			continue;
		next->places[next->count++] = layout->places[i];
		next->complete += i < layout->complete;
	}
	if (next->complete == 0) {
		next->places[next->count++] = layout->places[least_bad(question, layout)];
		next->complete++;
	}
	return true;
}

static bool works_everywhere(const struct legs_question *question, uint8_t place)
{
	bool is_readded = question->record->entry.readd & (1U << place);
	uint64_t patience_ms = is_readded ? 0
					  : legs_patience_ms(question->return_after_ms,
							     question->record->entry.returns);

	if ((question->daemon_is_missing && !is_readded) ||
	    question->now_ms < question->dropped_ms[place] + patience_ms)
		return false;
	for (size_t i = 0; i < question->view_count; i++)
		if (fails_at(&question->views[i], place) ||
		    question->now_ms < question->views[i].good_ms + patience_ms)
			return false;
	return true;
}

static bool is_stale(const struct legs_question *question, uint8_t place)
{
	return question->record->entry.stale & (1U << place);
}

/*
 * The resync of a leg copies the first leg over all others. While these differ, that might destroy the right data, and the mirror
 * is still redundant. So only the administrator brings a leg into use then.
 */
static bool waits_for_equal_legs(const struct legs_question *question,
				 const struct legs_layout *layout, uint8_t place)
{
	return question->legs_differ && layout->complete > 1 &&
	       !(question->record->entry.readd & (1U << place));
}

static bool add_working(const struct legs_question *question, bool stale,
			struct legs_layout *layout)
{
	uint8_t before = layout->count;

	for (uint8_t place = 0; place < question->configured && layout->count < wanted(question);
	     place++)
		if (!legs_uses(&question->record->entry.layout, place) &&
		    is_stale(question, place) == stale && !is_offline(question, place) &&
		    works_everywhere(question, place) &&
		    !waits_for_equal_legs(question, layout, place))
			layout->places[layout->count++] = place;
	return layout->count > before;
}

/* A table with several legs that rewrites the log device resyncs everything, unless all is in sync (may_rewrite_log()). */
static bool waits_for_log(const struct legs_question *question)
{
	const struct legs_entry *entry = &question->record->entry;

	return !question->in_sync && entry->layout.count == 1 && entry->log_is_old &&
	       !entry->layout.log_in_memory && !legs_entry_was_used(entry);
}

/* All legs that work come back together, because each change suspends the mirror on all nodes. */
static enum legs_reason take_back(const struct legs_question *question, struct legs_layout *layout)
{
	if (!question->record || waits_for_log(question))
		return LEGS_STAY;
	if (add_working(question, false, layout))
		return LEGS_TAKE_BACK;
	if (question->lost_ms >= question->spare_after_ms && add_working(question, true, layout))
		return LEGS_SPARE;
	return LEGS_STAY;
}

/* Restores the administrator's order, if exactly the legs of that table are in use. */
static void put_in_order(struct legs_layout *layout, uint8_t legs)
{
	bool all = layout->count == legs;

	for (uint8_t place = 0; place < legs; place++)
		all = all && legs_uses(layout, place);
	for (uint8_t i = 0; all && i < legs; i++)
		layout->places[i] = i;
}

static bool is_as_configured(const struct legs_layout *layout, uint8_t legs)
{
	for (uint8_t i = 0; i < layout->count; i++)
		if (layout->places[i] != i)
			return false;
	return layout->complete == legs && !layout->log_in_memory;
}

/*
 * A number that this mirror's tables have not had lately. Partitions that decide separately get the same one only for
 * the same legs.
 */
static uint32_t draw_id(const struct legs_question *question, const struct legs_layout *layout,
			uint64_t epoch)
{
	uint8_t shape[] = {layout->complete, layout->log_in_memory};
	uint64_t hash = bytes_hash(BYTES_HASH_START, &question->configured_id,
				   sizeof(question->configured_id));

	hash = bytes_hash(hash, shape, sizeof(shape));
	hash = bytes_hash(hash, layout->places, layout->count);
	hash = bytes_hash(hash, &epoch, sizeof(epoch));
	return legs_layout_number(hash, question->configured_id, question->present_id);
}

static void fill_change(const struct legs_question *question, const struct legs_layout *layout,
			struct legs_entry *change)
{
	*change = (struct legs_entry){
		.configured_id = question->configured_id,
		.configured = question->configured,
		.spares = question->spares,
		.epoch = question->record ? question->record->entry.epoch + 1 : 1,
		.layout = *layout,
		.previous_id = question->present_id,
		.returns = question->record ? question->record->entry.returns : 0,
		.offline = question->record ? question->record->entry.offline : 0,
		/* Carried over, so that a node which missed the previous change does not trust the stale log device either. */
		.log_is_old = question->record && legs_log_lacks_marks(&question->record->entry),
	};
	for (uint8_t place = 0; question->record && place < question->configured; place++)
		if (!legs_uses(layout, place))
			change->readd |= question->record->entry.readd & (uint16_t)(1U << place);
	change->layout.devices_id = is_as_configured(layout, wanted(question))
					    ? question->configured_id
					    : draw_id(question, layout, change->epoch);
}

static bool all_can_save(const struct legs_question *question)
{
	for (size_t i = 0; i < question->view_count; i++)
		if (question->views[i].failing & LEGS_CANNOT_KEEP && !PLANTED(IGNORE_FULL_STORE))
			return false;
	return true;
}

/*
 * A log device that comes into use is rewritten with all regions clean. With one leg in use that loses nothing: the regions
 * that are out of sync are among those that the other legs have missed.
 */
static bool may_rewrite_log(const struct legs_question *question, const struct legs_layout *next)
{
	return question->in_sync || (next->count == 1 && !question->is_changing &&
				     question->record->entry.layout.count == 1);
}

static enum legs_reason follow_log(const struct legs_question *question, bool loads_tables,
				   struct legs_layout *next)
{
	bool failed = question->log_failed || (loads_tables && question->log_is_unreachable);
	bool back = next->log_in_memory && may_rewrite_log(question, next) &&
		    works_everywhere(question, LEGS_LOG_PLACE);

	if (!back && (next->log_in_memory || !failed))
		return LEGS_STAY;
	next->log_in_memory = !back;
	return back ? LEGS_LOG_BACK : LEGS_LOG_DROP;
}

/* The present tables were loaded before anybody knew that a leg lacks data. */
static bool reads_use_any_leg(const struct legs_question *question)
{
	return !question->record || question->record->entry.only_first_leg_valid;
}

static bool is_out_of_order(const struct legs_entry *entry)
{
	struct legs_layout ordered = entry->layout;

	put_in_order(&ordered, legs_wanted(entry));
	return memcmp(ordered.places, entry->layout.places, ordered.count) != 0;
}

bool legs_need_views(const struct mirror_record *record)
{
	return record && (legs_any_missing(record) || record->entry.layout.log_in_memory ||
			  is_out_of_order(&record->entry));
}

/* When the legs became complete, a node could not save another first leg. */
static enum legs_reason restore_order(const struct legs_question *question,
				      struct legs_layout *next)
{
	if (!question->record || !is_out_of_order(&question->record->entry) || !question->in_sync ||
	    question->record->entry.returning || question->daemon_is_missing ||
	    !all_can_save(question))
		return LEGS_STAY;
	put_in_order(next, wanted(question));
	return LEGS_COMPLETE;
}

static enum legs_reason next_step(const struct legs_question *question,
				  const struct legs_layout *layout, struct legs_layout *next)
{
	enum legs_reason log;
	enum legs_reason back;
	bool drops_leg;

	if (!drop_failing(question, layout, next))
		return LEGS_NONE_WORKS;
	drops_leg = next->count < layout->count || next->places[0] != layout->places[0];
	log = follow_log(question, drops_leg || question->is_changing, next);
	if ((next->places[0] != layout->places[0] || log == LEGS_LOG_DROP) &&
	    !all_can_save(question))
		return LEGS_CANNOT_REMEMBER;
	if (drops_leg)
		return LEGS_DROP;
	if (log != LEGS_STAY)
		return log;
	back = take_back(question, next);
	if (back != LEGS_STAY)
		return back;
	if (layout->complete == layout->count)
		return restore_order(question, next);
	if (question->in_sync && !(question->record && question->record->entry.returning)) {
		next->complete = next->count;
		/* A change of the first leg has to be saved on all nodes. */
		if (next->places[0] == 0 || !question->save_has_failed)
			put_in_order(next, wanted(question));
		return LEGS_COMPLETE;
	}
	if (question->daemon_is_missing)
		return LEGS_STAY;
	return reads_use_any_leg(question) && question->copy_ms >= LONG_COPY_MS ? LEGS_SPLIT
										: LEGS_STAY;
}

/* A leg that was out for maintenance did not fail. */
static bool has_failed(const struct legs_question *question, const struct legs_layout *layout,
		       const struct legs_layout *next)
{
	for (uint8_t i = 0; i < next->count; i++)
		if (!legs_uses(layout, next->places[i]) &&
		    !(question->record->entry.readd & (1U << next->places[i])))
			return true;
	return false;
}

enum legs_reason legs_decide(const struct legs_question *question, struct legs_entry *change)
{
	struct legs_layout layout = present_layout(question);
	struct legs_layout next = layout;
	enum legs_reason reason = next_step(question, &layout, &next);

	if (reason == LEGS_STAY || reason == LEGS_NONE_WORKS || reason == LEGS_CANNOT_REMEMBER)
		return reason;
	fill_change(question, &next, change);
	if (reason == LEGS_TAKE_BACK && has_failed(question, &layout, &next) &&
	    change->returns < UINT8_MAX)
		change->returns++;
	/* Legs that have worked for as long as the longest wait do not come and go. */
	if (question->whole_ms >= legs_patience_ms(question->return_after_ms, PATIENCE_DOUBLES))
		change->returns = 0;
	return reason;
}

void legs_decide_redefinition(const struct legs_question *question, uint16_t fresh, bool grows,
			      struct legs_entry *change)
{
	struct legs_layout next = question->record->entry.layout;

	for (uint8_t place = 0; place < wanted(question) && next.count < wanted(question); place++)
		if (fresh & (1U << place) && !is_offline(question, place))
			next.places[next.count++] = place;
	if (fresh & LEGS_LOG_BIT)
		next.log_in_memory = !may_rewrite_log(question, &next);
	/* Beyond the old end, the other legs differ from the first. */
	if (grows)
		next.complete = 1;
	if (next.complete == next.count && question->in_sync)
		put_in_order(&next, wanted(question));
	fill_change(question, &next, change);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server has other legs used: from all views to the change that is ordered. decide.c says which. */
#include "cluster/engine/legs/legs_internal.h"

#include "cluster/engine/node/node.h"
#include "cluster/state/wire_legs.h"

#define ALL_VIEWS_MS    1500 /* for the other nodes to say how they see the legs */
#define ORDERED_MS      5000 /* a change that has not come back by then was lost */
#define FOLLOW_MS       500  /* between two looks at a copy */
#define MEASURE_COPY_MS 1000 /* before its speed says how long it will take */

/* Until then: the kernel copies one region at a time, which hard disks do about this fast. */
#define ASSUMED_SECTORS_PER_MS 200

struct views {
	struct legs_view list[VIEW_NODES_MAX];
	size_t count;
	bool complete;      /* of each attached node, and none older than the alarm */
	uint8_t configured; /* legs and spares that the tables of all these nodes have */
	uint16_t said;      /* to fail, by any of them */
};

/*
 * A node that has not spoken yet (`heard` is NULL) is taken to reach what is in use, and nothing else. None reaches a spare
 * that its table lacks.
 */
static void add_view(const struct engine *engine, const struct legs_watch *watch, uint32_t node,
		     const struct legs_heard *heard, uint16_t unused, struct views *views)
{
	struct legs_view view = {.node = node, .failing = unused, .is_assumed = true};
	uint8_t configured = heard ? heard->configured : 0;

	if (heard) {
		view = heard->view;
		views->said |= view.failing;
		view.failing |= LEGS_PLACES(unused) >> configured << configured;
		view.failing |= legs_spares_in_doubt(engine, watch, heard);
	}
	if (!heard || (watch->alarm_ms != LEGS_NEVER && heard->heard_ms < watch->alarm_ms))
		views->complete = false;
	if (configured < views->configured)
		views->configured = configured;
	views->list[views->count++] = view;
}

static void collect_views(const struct engine *engine, const struct legs_watch *watch,
			  const struct regionlog *state, struct views *views)
{
	uint16_t unused = (uint16_t)~legs_in_use(engine, watch);

	*views = (struct views){.complete = true, .configured = LEGS_MAX};
	for (size_t i = 0; i < state->node_count && views->count < VIEW_NODES_MAX; i++) {
		uint32_t node = state->nodes[i].node;

		if (state->nodes[i].holds && membership_is_member(engine->membership, node))
			add_view(engine, watch, node, legs_find_heard(watch, node), unused, views);
	}
	for (size_t i = 0; i < watch->heard_count && views->count < VIEW_NODES_MAX; i++) {
		const struct legs_heard *heard = &watch->heard[i];
		const struct regionlog_node *part = regionlog_find_node(state, heard->view.node);

		if (engine->now_ms >= heard->starting_until_ms || (part && part->holds) ||
		    !membership_is_member(engine->membership, heard->view.node))
			continue;
		add_view(engine, watch, heard->view.node, heard, unused, views);
		/* That node cannot load a table that names the log device. */
		if (heard->view.failing & (1U << LEGS_LOG_PLACE))
			views->said |= LEGS_LOG_BLOCKS;
	}
}

static bool is_daemon_missing(const struct engine *engine, const struct legs_watch *watch,
			      const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (!membership_is_member(engine->membership, state->nodes[i].node))
			return true;
	return watch->unattended.nodes.count > 0;
}

/* None of the legs that go has failed. */
static bool is_by_hand(const struct engine *engine, const struct legs_watch *watch,
		       const struct legs_entry *change)
{
	uint16_t gone = legs_in_use(engine, watch);

	for (uint8_t i = 0; i < change->layout.count; i++)
		gone &= (uint16_t) ~(1U << change->layout.places[i]);
	return gone && (gone & ~change->offline) == 0;
}

static void report_decision(struct engine *engine, const struct legs_watch *watch,
			    enum legs_reason reason, const struct legs_entry *change)
{
	bool by_hand = reason == LEGS_DROP && is_by_hand(engine, watch, change);
	static const char *const texts[] = {
		[LEGS_DROP] = "a leg failed: all nodes continue without it",
		[LEGS_TAKE_BACK] = "a leg works again: what it missed is copied to it",
		[LEGS_SPARE] =
			"a spare takes the place of a leg that failed: everything is copied to it",
		[LEGS_SPLIT] = "writes do not wait for the resync: reads use a complete leg",
		[LEGS_COMPLETE] = "all legs in use are complete",
		[LEGS_LOG_DROP] = "the log device failed: the daemons keep the log in memory",
		[LEGS_LOG_BACK] = "the log device works again and is rewritten",
	};

	node_report(engine,
		    (reason == LEGS_DROP && !by_hand) || reason == LEGS_LOG_DROP ? REPORT_WARNING
										 : REPORT_NOTICE,
		    "%s: %s (%u of %u legs in use)", node_log_name(watch->uuid),
		    by_hand ? "a leg was taken out by hand: all nodes continue without it"
			    : texts[reason],
		    change->layout.count, legs_wanted(change));
}

static bool is_in_sync(const struct regionlog *state)
{
	return regionlog_first_unsynced(state, state->region_count) >= state->region_count;
}

/* When the same question may have another answer, though nobody says anything. */
static uint64_t next_decision_ms(const struct engine *engine, const struct legs_watch *watch,
				 const struct mirror_record *record)
{
	if (!record || record->entry.only_first_leg_valid ||
	    record->entry.layout.complete < record->entry.layout.count)
		return engine->now_ms + FOLLOW_MS;
	if (legs_any_missing(record) || record->entry.layout.log_in_memory ||
	    watch->alarm_ms != LEGS_NEVER)
		return engine->now_ms + LEGS_AGAIN_MS;
	return LEGS_NEVER;
}

static void order_change(struct engine *engine, struct legs_watch *watch, enum legs_reason reason,
			 const struct legs_entry *change)
{
	struct legs_message news = {.kind = LEGS_MESSAGE_CHANGE, .entry = *change};

	/* A mirror whose first copy is done and that never had another layout: only noted. */
	if (reason != LEGS_COMPLETE || change->previous_id != change->layout.devices_id)
		report_decision(engine, watch, reason, change);
	watch->sent_ms = engine->now_ms;
	watch->shared.is_taking = watch->shared.is_taking || reason == LEGS_SPARE;
	legs_send_message(engine, watch->uuid, &news);
}

/* The whole copy, as fast as it goes. What is found out of sync meanwhile is not expected. */
static uint64_t copy_takes_ms(const struct engine *engine, struct legs_watch *watch,
			      const struct regionlog *state)
{
	uint64_t left = state->region_count - regionlog_sync_count(state, state->region_count);
	uint64_t elapsed = engine->now_ms - watch->unsynced_ms;

	if (left == 0 || watch->unsynced_ms == 0) {
		watch->unsynced_ms = left ? engine->now_ms : 0;
		watch->unsynced = left;
		return left * state->region_size_sectors / ASSUMED_SECTORS_PER_MS;
	}
	if (elapsed < MEASURE_COPY_MS || left >= watch->unsynced)
		return elapsed;
	return elapsed + left * elapsed / (watch->unsynced - left);
}

static uint64_t lost_for_ms(const struct engine *engine, struct legs_watch *watch,
			    const struct mirror_record *record)
{
	if (!record || !legs_lost(&record->entry))
		watch->lost_ms = 0;
	else if (watch->lost_ms == 0)
		watch->lost_ms = engine->now_ms;
	return watch->lost_ms ? engine->now_ms - watch->lost_ms : 0;
}

/* All nodes have loaded a table with further spares while a leg is missing. Older daemons, too, must know that they are empty. */
static void add_spares(struct engine *engine, const struct legs_watch *watch,
		       const struct mirror_record *record, uint8_t configured)
{
	struct legs_entry entry;

	if (!record || !legs_lost(&record->entry) || configured <= record->entry.configured ||
	    watch->configured - watch->spares != legs_wanted(&record->entry))
		return;
	entry = record->entry;
	legs_entry_add_spares(&entry, configured - entry.configured);
	legs_send_later(engine, watch->uuid, &entry);
}

void legs_propose(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct views views;
	struct legs_question question;
	struct legs_entry change;
	enum legs_reason reason;

	watch->decide_ms = LEGS_NEVER;
	if (!state || !state->devices_id || !watch->configured)
		return;
	/* While all nodes change their tables nobody is attached. */
	watch->decide_ms = next_decision_ms(engine, watch, record);
	if (!legs_can_agree(engine) || node_is_frozen(engine) || !regionlog_any_attached(state))
		return;
	/* While this daemon was away the others have changed to legs that it is about to be told: its own may lack data. */
	if (record && !legs_entry_is_in_use(state, &record->entry)) {
		watch->decide_ms = engine->now_ms + LEGS_AGAIN_MS;
		return;
	}
	if (!membership_is_server(engine->membership) ||
	    (watch->sent_ms && engine->now_ms < watch->sent_ms + ORDERED_MS))
		return;
	collect_views(engine, watch, state, &views);
	if (views.count == 0)
		return;
	if (watch->alarm_ms != LEGS_NEVER && !views.complete &&
	    engine->now_ms < watch->alarm_ms + ALL_VIEWS_MS) {
		watch->decide_ms = watch->alarm_ms + ALL_VIEWS_MS;
		return;
	}
	question = (struct legs_question){
		.now_ms = engine->now_ms,
		.return_after_ms = engine->settings.return_after_ms,
		.spare_after_ms = engine->settings.spare_after_ms,
		.present_id = record ? record->entry.layout.devices_id : state->devices_id,
		.configured_id = record ? record->entry.configured_id : state->devices_id,
		.configured = record ? record->entry.configured : watch->configured,
		.spares = record ? record->entry.spares : watch->spares,
		.record = record,
		/* Said of the legs that were in use before, it says nothing of one that is back. */
		.in_sync = is_in_sync(state) &&
			   (!record || record->entry.layout.devices_id == state->devices_id),
		.lost_ms = lost_for_ms(engine, watch, record),
		.copy_ms = copy_takes_ms(engine, watch, state),
		.log_failed = state->failed || (views.said & LEGS_LOG_BLOCKS),
		.log_is_unreachable = views.said & (1U << LEGS_LOG_PLACE),
		.is_changing = record && record->entry.layout.devices_id != state->devices_id,
		.daemon_is_missing = is_daemon_missing(engine, watch, state),
		.views = views.list,
		.view_count = views.count,
	};
	reason = legs_decide(&question, &change);
	if (reason == LEGS_NONE_WORKS && !watch->hopeless)
		node_report(engine, REPORT_ERROR,
			    "%s: no leg with all data works: reads fail, and writes fail or wait",
			    node_log_name(watch->uuid));
	if (reason == LEGS_CANNOT_REMEMBER && !watch->hopeless)
		node_report(engine, REPORT_ERROR,
			    "%s: the first leg or the log device failed and stays in use, because "
			    "a node cannot save which devices are in use: writes wait",
			    node_log_name(watch->uuid));
	watch->hopeless = reason == LEGS_NONE_WORKS || reason == LEGS_CANNOT_REMEMBER;
	if (reason == LEGS_STAY || watch->hopeless) {
		legs_order_count(engine, watch);
		add_spares(engine, watch, record, views.configured);
		return;
	}
	order_change(engine, watch, reason, &change);
}

static void send_found(struct engine *engine, const struct regionlog *state,
		       const struct mirror_record *record)
{
	struct wire_op op = {.kind = OP_FOUND, .attach.region_count = state->region_count};

	op.marked = regionset_copy(record->missed);
	if (record->missed_from < state->region_count)
		regionset_add_range(op.marked, record->missed_from, state->region_count);
	regionset_remove_range(op.marked, state->region_count, LOGARGS_REGIONS_MAX);
	ulog_uuid_copy(op.uuid, record->uuid);
	node_send(engine, NULL, &op);
}

/*
 * What the returned leg missed: known to each daemon, said by one. They forget it when it is copied, or the log device has
 * it: the next one that uses the mirror after all have ended knows only what that says.
 */
void legs_say_missed(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_message news = {.kind = LEGS_MESSAGE_RESYNC_QUEUED};
	bool was_found;

	if (!record || !record->entry.returning || !state || !regionlog_any_attached(state) ||
	    state->devices_id != record->entry.layout.devices_id || node_is_frozen(engine) ||
	    !membership_is_server(engine->membership) ||
	    (watch->sent_ms && engine->now_ms < watch->sent_ms + ORDERED_MS))
		return;
	was_found = watch->found_at && watch->found_generation == state->generation;
	if (was_found && !watch->found_is_kept && !is_in_sync(state))
		return;
	watch->sent_ms = engine->now_ms;
	if (!was_found) {
		send_found(engine, state, record);
		return;
	}
	news.entry.epoch = record->entry.epoch;
	legs_send_message(engine, watch->uuid, &news);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server collects the views of all nodes, asks decide.c, and proposes the change that results. Only the end of a resync is
 * proposed by a node that uses the mirror, because the legs have to be flushed first.
 */
#include "cluster/engine/legs/legs_internal.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_silent.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/state/record/wire_legs.h"

#define ALL_VIEWS_MS    1500 /* for the other nodes to report their views */
#define ORDERED_MS      5000 /* a change that has not come back by then was lost */
#define FOLLOW_MS       500  /* between two checks whether a copy is done */
#define TURN_AGAIN_MS   200  /* between two attempts to get a turn (legs_turns.c) */
#define MEASURE_COPY_MS 1000 /* before a copy's speed is used to predict its duration */

/* Until then: the kernel copies one region at a time, which hard disks do about this fast. */
#define ASSUMED_SECTORS_PER_MS 200

struct views {
	struct legs_view list[VIEW_NODES_MAX];
	size_t count;
	bool complete;      /* each node has reported, and since the alarm */
	uint8_t configured; /* legs and spares that the tables of all these nodes have */
	uint16_t reported;  /* what any of them has really reported, not what is assumed */
};

/*
 * A node that has not reported yet (`heard` is NULL) is assumed to reach the legs in use and nothing else, and to be
 * unable to save the record. No node reaches a spare that its table lacks.
 */
static void add_view(const struct engine *engine, const struct legs_watch *watch, uint32_t node,
		     const struct legs_heard *heard, uint16_t unused, struct views *views)
{
	struct legs_view view = {.node = node, .failing = unused};
	uint8_t configured = heard ? heard->configured : 0;

	if (heard) {
		view = heard->view;
		views->reported |= view.failing;
		view.failing |= LEGS_PLACES(unused) >> configured << configured;
		view.failing |= legs_spares_in_doubt(engine, watch, heard);
	}
	if (!heard ||
	    (watch->views.alarm_ms != LEGS_NEVER && heard->heard_ms < watch->views.alarm_ms))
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
	for (size_t i = 0; i < watch->views.count && views->count < VIEW_NODES_MAX; i++) {
		const struct legs_heard *heard = &watch->views.heard[i];
		const struct regionlog_node *part = regionlog_find_node(state, heard->view.node);

		if (engine->now_ms >= heard->starting_until_ms || (part && part->holds) ||
		    !membership_is_member(engine->membership, heard->view.node))
			continue;
		add_view(engine, watch, heard->view.node, heard, unused, views);
		/* That node cannot load a table that names the log device. */
		if (heard->view.failing & LEGS_LOG_BIT)
			views->reported |= LEGS_LOG_BLOCKS;
	}
}

static bool is_daemon_missing(const struct engine *engine, const struct legs_watch *watch,
			      const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (!membership_is_member(engine->membership, state->nodes[i].node))
			return true;
	return watch->unattended.nodes.count > 0 || unfenced_any(engine);
}

/* All legs that the change drops are offline. */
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

/* The log is only as long as the tables that are attached. A suspended node, as in each change of legs, may have a longer one. */
static uint64_t longest_table(const struct regionlog *state)
{
	uint64_t regions = state->region_count;

	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].holds && state->nodes[i].region_count > regions)
			regions = state->nodes[i].region_count;
	return regions;
}

bool legs_is_in_sync(const struct regionlog *state)
{
	uint64_t regions = longest_table(state);

	return regionlog_first_unsynced(state, regions) >= regions;
}

/* When the decision may come out differently without any new view. */
static uint64_t next_decision_ms(const struct engine *engine, const struct legs_watch *watch,
				 const struct mirror_record *record)
{
	if (!record || record->entry.only_first_leg_valid ||
	    record->entry.layout.complete < record->entry.layout.count)
		return engine->now_ms + FOLLOW_MS;
	if (legs_need_views(record) || watch->views.alarm_ms != LEGS_NEVER)
		return engine->now_ms + LEGS_AGAIN_MS;
	return LEGS_NEVER;
}

static bool is_proposal_under_way(const struct engine *engine, const struct legs_watch *watch)
{
	return watch->proposal.sent_ms && engine->now_ms < watch->proposal.sent_ms + ORDERED_MS;
}

bool legs_may_propose(const struct engine *engine, const struct legs_watch *watch)
{
	return membership_is_server(engine->membership) && !is_proposal_under_way(engine, watch);
}

bool legs_ends_resyncs(const struct engine *engine, const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (regionlog_is_served(&state->nodes[i]) && !state->nodes[i].released)
			return state->nodes[i].node == engine->settings.node;
	return false;
}

void legs_proposal_sent(const struct engine *engine, struct legs_watch *watch)
{
	watch->proposal.sent_ms = engine->now_ms;
}

void legs_proposal_ordered(struct legs_watch *watch)
{
	watch->proposal.sent_ms = 0;
}

void legs_set_needs_epoch(struct legs_watch *watch, bool needs_epoch)
{
	watch->proposal.needs_epoch = needs_epoch;
}

/*
 * Otherwise a node that was away while an administrator took a leg offline would consider its own record as recent. A
 * change of legs raises the epoch as well, so this is needed only where none follows.
 */
static void order_next_epoch(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_message message = {.kind = LEGS_MESSAGE_CHANGE};

	if (!watch->proposal.needs_epoch || !record)
		return;
	message.entry = record->entry;
	message.entry.epoch = LEGS_EPOCH_COUNTS;
	message.entry.previous_id = record->entry.layout.devices_id;
	legs_proposal_sent(engine, watch);
	legs_send_message(engine, watch->uuid, &message);
}

static void order_change(struct engine *engine, struct legs_watch *watch, enum legs_reason reason,
			 const struct legs_entry *change)
{
	struct legs_message message = {.kind = LEGS_MESSAGE_CHANGE, .entry = *change};

	/* The end of a new mirror's first copy changes no table, and is not worth a message. */
	if (reason != LEGS_COMPLETE || change->previous_id != change->layout.devices_id)
		report_decision(engine, watch, reason, change);
	legs_proposal_sent(engine, watch);
	if (reason == LEGS_SPARE)
		legs_spares_set_taking(watch, true);
	legs_send_message(engine, watch->uuid, &message);
}

/* Predicts how long the whole copy takes, from its speed so far. Regions that go out of sync later are not foreseen. */
static uint64_t copy_takes_ms(const struct engine *engine, struct legs_watch *watch,
			      const struct regionlog *state)
{
	uint64_t left = state->region_count - regionlog_sync_count(state, state->region_count);
	uint64_t elapsed = engine->now_ms - watch->proposal.unsynced_ms;

	if (left == 0 || watch->proposal.unsynced_ms == 0) {
		watch->proposal.unsynced_ms = left ? engine->now_ms : 0;
		watch->proposal.unsynced = left;
		return left * state->region_size_sectors / ASSUMED_SECTORS_PER_MS;
	}
	if (elapsed < MEASURE_COPY_MS || left >= watch->proposal.unsynced)
		return elapsed;
	return elapsed + left * elapsed / (watch->proposal.unsynced - left);
}

/* How long a condition has held. `*since_ms` remembers its beginning from call to call. */
static uint64_t held_for_ms(const struct engine *engine, bool holds, uint64_t *since_ms)
{
	if (!holds)
		*since_ms = 0;
	else if (*since_ms == 0)
		*since_ms = engine->now_ms;
	return *since_ms ? engine->now_ms - *since_ms : 0;
}

/* All nodes have loaded a table with more spares while a leg is missing. The whole record says that these are blank. */
static void add_spares(struct engine *engine, const struct legs_watch *watch,
		       const struct mirror_record *record, uint8_t configured)
{
	struct legs_entry entry;

	if (!record || !legs_lost(&record->entry) || configured <= record->entry.configured ||
	    watch->views.configured - watch->views.spares != legs_wanted(&record->entry))
		return;
	entry = record->entry;
	legs_entry_add_spares(&entry, configured - entry.configured);
	legs_send_later(engine, watch->uuid, &entry);
}

static bool awaits_flush(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return engine->ports.flush_legs && log && log->active && !log->are_copies_flushed &&
	       legs_are_being_filled(engine, uuid, &log->active->args);
}

static bool may_complete(const struct engine *engine, const struct regionlog *state,
			 const struct legs_entry *change)
{
	/* Other tables would wait for the fencing, and all I/O with them. */
	return legs_ends_resyncs(engine, state) && !awaits_flush(engine, state->uuid) &&
	       (change->layout.devices_id == change->previous_id || !unfenced_any(engine));
}

/* If the log is on the legs, its writer says in its view which one has failed. */
static bool has_log_failed(const struct engine *engine, const struct regionlog *state)
{
	return state->failed && !legs_have_log(engine, state->uuid);
}

/* Nodes that have suspended the mirror for a reload do not resume it with a first leg that fails. All may be waiting so. */
static bool are_all_waiting(const struct legs_watch *watch, const struct regionlog *state,
			    const struct mirror_record *record)
{
	return !regionlog_any_attached(state) && regionlog_others_have_devices(state, 0) &&
	       record && record->entry.layout.devices_id == state->devices_id &&
	       watch->views.alarm_ms != LEGS_NEVER;
}

static bool can_wait(enum legs_reason reason, const struct legs_entry *change)
{
	return (reason == LEGS_TAKE_BACK || reason == LEGS_SPARE || reason == LEGS_COMPLETE) &&
	       change->layout.devices_id != change->previous_id;
}

void legs_propose(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct views views;
	struct legs_question question;
	struct legs_entry change;
	enum legs_reason reason;
	bool lacks_leg = record && legs_lost(&record->entry);
	/* Every node counts this, because the server may fail together with the leg. */
	uint64_t whole_ms = held_for_ms(engine, record && !lacks_leg, &watch->proposal.whole_ms);
	bool only_drops;

	watch->decide_ms = LEGS_NEVER;
	if (!state || !state->devices_id || !watch->views.configured)
		return;
	watch->decide_ms = next_decision_ms(engine, watch, record);
	only_drops = are_all_waiting(watch, state, record);
	/* While all nodes change their tables nobody is attached. */
	if (!legs_can_agree(engine) || node_is_frozen(engine) ||
	    (!regionlog_any_attached(state) && !only_drops))
		return;
	/* The others changed legs while this daemon was away. Until it gets their record, the legs in its own may lack data. */
	if (record && !only_drops && !legs_entry_is_in_use(state, &record->entry)) {
		watch->decide_ms = engine->now_ms + LEGS_AGAIN_MS;
		return;
	}
	if (is_proposal_under_way(engine, watch) ||
	    !(membership_is_server(engine->membership) || legs_ends_resyncs(engine, state)))
		return;
	collect_views(engine, watch, state, &views);
	if (views.count == 0)
		return;
	if (watch->views.alarm_ms != LEGS_NEVER && !views.complete &&
	    engine->now_ms < watch->views.alarm_ms + ALL_VIEWS_MS) {
		watch->decide_ms = watch->views.alarm_ms + ALL_VIEWS_MS;
		return;
	}
	question = (struct legs_question){
		.now_ms = engine->now_ms,
		.return_after_ms = engine->settings.return_after_ms,
		.spare_after_ms = engine->settings.spare_after_ms,
		.present_id = record ? record->entry.layout.devices_id : state->devices_id,
		.configured_id = record ? record->entry.configured_id : state->devices_id,
		.configured = record ? record->entry.configured : watch->views.configured,
		.spares = record ? record->entry.spares : watch->views.spares,
		.record = record,
		/* While the state is still about the former legs, it says nothing about one that is back. */
		.in_sync = legs_is_in_sync(state) && !legs_are_partly_used(engine, state) &&
			   (!record || record->entry.layout.devices_id == state->devices_id),
		.legs_differ = comparisons_have_differences(engine, watch->uuid),
		.lost_ms = held_for_ms(engine, lacks_leg, &watch->proposal.lost_ms),
		.whole_ms = whole_ms,
		.copy_ms = copy_takes_ms(engine, watch, state),
		.log_failed = has_log_failed(engine, state) || (views.reported & LEGS_LOG_BLOCKS),
		.log_is_unreachable = views.reported & LEGS_LOG_BIT,
		.save_has_failed = views.reported & LEGS_CANNOT_KEEP,
		.is_changing = record && record->entry.layout.devices_id != state->devices_id,
		.daemon_is_missing = is_daemon_missing(engine, watch, state),
		.views = views.list,
		.view_count = views.count,
	};
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		question.dropped_ms[place] = watch->disks[place].dropped_ms;
	reason = legs_decide(&question, &change);
	if (only_drops && reason != LEGS_DROP)
		return;
	if (reason == LEGS_COMPLETE ? !may_complete(engine, state, &change)
				    : !membership_is_server(engine->membership))
		return;
	if (reason == LEGS_NONE_WORKS && !watch->proposal.is_stuck)
		node_report(engine, REPORT_ERROR,
			    "%s: no leg with all data works: reads fail, and writes fail or wait",
			    node_log_name(watch->uuid));
	if (reason == LEGS_CANNOT_REMEMBER && !watch->proposal.is_stuck)
		node_report(engine, REPORT_ERROR,
			    "%s: the first leg or the log device failed and stays in use, because "
			    "a node cannot save which devices are in use: writes wait",
			    node_log_name(watch->uuid));
	watch->proposal.is_stuck = reason == LEGS_NONE_WORKS || reason == LEGS_CANNOT_REMEMBER;
	if (reason == LEGS_STAY || watch->proposal.is_stuck) {
		order_next_epoch(engine, watch);
		add_spares(engine, watch, record, views.configured);
		return;
	}
	if (can_wait(reason, &change) &&
	    (legs_await_dropped(engine, watch) || !legs_take_turn(engine, watch->uuid))) {
		watch->decide_ms = engine->now_ms + TURN_AGAIN_MS;
		return;
	}
	change.region_count = longest_table(state);
	order_change(engine, watch, reason, &change);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node has its disks looked at, reports its view to the others, and collects theirs. */
#include "cluster/engine/legs/legs_internal.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_silent.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"
#include "common/device_gone.h"
#include "common/memory.h"
#include "common/planted.h"

#define RELOAD_MS 10000 /* errors that come back so soon after a reload are not transient */

/* For a node that starts the mirror to attach its table. Until then a disk that it lacks must not be taken back. */
#define STARTING_MS 30000

void legs_had_error(struct engine *engine, const char *uuid)
{
	if (legs_are_followed(engine, uuid))
		legs_look_at(engine, legs_need_watch(engine, uuid), engine->now_ms);
}

void legs_send_view(struct engine *engine, struct legs_watch *watch, const struct legs_sight *sight,
		    uint16_t failing)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_message message = {.kind = LEGS_MESSAGE_VIEW,
				       .table_id = sight->table_id,
				       .configured = sight->configured,
				       .spares = sight->spares,
				       .failing = failing};

	/* That tells this view from one that was sent before a redefinition, also if other nodes use the new disks already. */
	if (record && (record->entry.previous_id == sight->table_id ||
		       watch->views.void_id == sight->table_id))
		message.table_id = record->entry.layout.devices_id;
	watch->look.must_report = false;
	watch->look.sent = failing;
	legs_send_message(engine, watch->uuid, &message);
}

/* The table is about to be replaced anyway, and the next one repeats the writes that this one holds. */
static bool gets_other_table(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id != table_id;
}

/*
 * The kernel had errors on legs that work now. It holds the failed writes until its table is replaced, so this node
 * reloads the same table. If the errors come back at once, the leg counts as failing. A table cannot be loaded while
 * its log device is unreadable, so all nodes must give that up then. Returns what counts as failing.
 *
 * Failed reads never make a leg that answers count as failing: it may have the only copy of another leg's bad sector.
 */
static uint16_t take_errors(struct engine *engine, struct legs_watch *watch,
			    const struct legs_sight *sight)
{
	uint16_t passed = sight->errors & (uint16_t)~sight->failing;
	uint16_t refused = passed & (uint16_t)~sight->read_errors;
	uint16_t blocks = sight->failing & LEGS_LOG_BIT ? LEGS_LOG_BLOCKS : 0;

	if (legs_may_lack_disk(watch->change.error))
		return sight->failing | blocks;
	if (!passed || !legs_look_is_current(watch) || sight->is_changing ||
	    gets_other_table(engine, watch->uuid, sight->table_id))
		return sight->failing;
	if (!refused) {
		legs_want_reload(engine, watch);
		return sight->failing | blocks;
	}
	if (watch->look.reloaded_ms && engine->now_ms < watch->look.reloaded_ms + RELOAD_MS) {
		legs_disks_refuse_writes(engine, watch, refused);
		return sight->failing | blocks | refused;
	}
	node_report(engine, REPORT_WARNING,
		    "%s: a leg had errors and works again: repeating its writes",
		    node_log_name(watch->uuid));
	watch->look.reloaded_ms = engine->now_ms;
	legs_want_reload(engine, watch);
	return sight->failing | blocks;
}

/*
 * Another disk is in the place of a missing leg. Copying the missed regions would not be enough, so it counts as
 * failing until all daemons know that it lacks everything.
 */
static uint16_t take_replaced(struct engine *engine, struct legs_watch *watch,
			      const struct legs_sight *sight, uint16_t failing)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t replaced = sight->replaced & (uint16_t) ~(legs_in_use(engine, watch) | failing);

	if (!record || !legs_any_missing(record) || !replaced || PLANTED(TRUST_BLANK))
		return 0;
	/* The first node that attaches may still find the missed regions on the log. */
	if (record->missed_from == 0)
		return legs_table_is_agreed(engine, watch) &&
				       !instance_is_attaching(
					       locallog_find(engine, watch->uuid)->active)
			       ? 0
			       : replaced;
	legs_send_later(engine, watch->uuid, &record->entry);
	return replaced;
}

/*
 * An offline disk counts as failing until it has been looked at again. If it was returned during this look, the last view stands:
 * the server may have put the disk into use on the strength of that.
 */
static uint16_t take_skipped(const struct engine *engine, const struct legs_watch *watch,
			     const struct mirror_record *record)
{
	if (!record || !legs_find_heard(watch, engine->settings.node))
		return watch->look.skipped;
	return watch->look.skipped & (record->entry.offline | watch->look.sent);
}

/*
 * A message may be lost in a partition, so only a view that has come back counts. The server may have ignored one of a former
 * table, and would not take a disk back without it.
 */
static bool was_reported(const struct engine *engine, const struct legs_watch *watch,
			 const struct legs_sight *sight, uint16_t failing)
{
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);

	return own && own->view.failing == failing && watch->look.sent == failing &&
	       own->configured == sight->configured &&
	       (own->table_id == sight->table_id ||
		!legs_need_views(legs_find_record(engine, watch->uuid)));
}

/*
 * It was started before the mirror got other disks, and has the disks in their former places. Or before a leg was taken back that it
 * calls failing: a node starts without the legs that are out of use, and finds them only at the end of its first look.
 */
static bool is_look_void(const struct legs_watch *watch, const struct mirror_record *record,
			 const struct legs_sight *sight)
{
	return record &&
	       (record->entry.configured_id !=
			(watch->look.configured_id ? watch->look.configured_id : sight->table_id) ||
		sight->failing & watch->look.unused & legs_places_in_use(&record->entry.layout));
}

/* Nothing else may ask for a look again, and writes may be waiting for this one. -ENODATA: the table is not one that clogd changes. */
static void follow_failed_look(struct engine *engine, struct legs_watch *watch, int result)
{
	int error = result == DEVICE_GONE || result == -ENODATA ? 0 : result;

	if (error && error != watch->look.error)
		node_report(engine, REPORT_WARNING, "%s: cannot check its disks: %s; trying again",
			    node_log_name(watch->uuid), strerror(-error));
	if (error)
		legs_look_at(engine, watch, engine->now_ms + LEGS_AGAIN_MS);
	watch->look.error = error;
}

/* Only writes to the dropped legs are left in that table, and no reload is needed for their errors. */
static struct legs_sight as_after_drop(const struct engine *engine, const struct legs_watch *watch,
				       const struct legs_sight *sight)
{
	struct legs_sight judged = *sight;

	judged.table_id = legs_active_table(engine, watch->uuid)->args.devices_id;
	judged.errors &= legs_in_use(engine, watch);
	return judged;
}

void legs_seen(struct engine *engine, const char *uuid, int result, const struct legs_sight *sight)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint16_t failing;

	if (!watch)
		return;
	watch->look.is_running = false;
	watch->look.failing = 0;
	follow_failed_look(engine, watch, result);
	if (result == 0 && sight->table_id && is_look_void(watch, record, sight)) {
		legs_look_at(engine, watch, engine->now_ms);
	} else if (result == 0 && sight->table_id) {
		struct legs_sight judged = *sight;

		if (instance_shows_dropped(legs_active_table(engine, uuid)))
			judged = as_after_drop(engine, watch, sight);
		judged.failing |= legs_failing_suspects(engine, watch, sight->failing);
		sight = &judged;
		failing = take_errors(engine, watch, sight);
		failing &= (uint16_t)~legs_still_awaited(engine, watch, sight);
		failing = legs_judge_log_areas(engine, uuid, failing);
		watch->look.failing = failing;
		failing |= take_skipped(engine, watch, record);
		failing |= legs_find_obstacles(engine, watch, sight);
		failing |= take_replaced(engine, watch, sight, failing);
		failing |= legs_spares_seen(engine, watch, sight);
		/* Before it takes a spare, the server counts views (legs_spares.c). */
		watch->look.must_report = watch->look.must_report || legs_need_spare(record);
		if (legs_can_agree(engine) &&
		    (watch->look.must_report || !was_reported(engine, watch, sight, failing)))
			legs_send_view(engine, watch, sight, failing);
		/* Also with LEGS_CANNOT_KEEP: a disk that fails on another node may stay in use only because of that. */
		if ((failing & ~LEGS_SPARES_SHOW_DATA) || legs_need_views(record))
			legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
		/* No event tells that the top device of a split mirror has got another table, and the lower ones must go. */
		if (record && legs_is_split(&record->entry.layout))
			legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	}
	/* Another look may have been asked for meanwhile. */
	legs_wake(engine);
}

static bool is_conclusive(const struct engine *engine, const struct legs_watch *watch,
			  uint16_t working, uint16_t unreadable)
{
	return legs_may_look_quickly(engine, watch) && (unreadable || !watch->quick.has_failed) &&
	       working & legs_complete_places(engine, watch->uuid) & ~watch->look.sent &&
	       !legs_suspects(engine, watch->uuid) &&
	       engine->ports.can_save(engine->ports.context, watch->uuid);
}

void legs_quickly_seen(struct engine *engine, const char *uuid, uint16_t working)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);
	/* Legs that hang were not read. */
	const uint16_t unknown =
		legs_hanging(engine, watch) & (uint16_t) ~(watch->hangs.here | watch->given_up);
	const uint16_t unreadable = legs_in_use(engine, watch) & (uint16_t) ~(working | unknown);
	const struct legs_entry entry = legs_known_entry(engine, uuid);
	const struct legs_sight sight = {.table_id = entry.layout.devices_id,
					 .configured = entry.configured,
					 .spares = entry.spares};

	/* The other nodes were quicker. */
	if (legs_table_is_outdated(engine, uuid))
		return;
	if (!is_conclusive(engine, watch, working, unreadable)) {
		legs_quick_look_ended(engine, watch, false);
		return;
	}
	watch->look.failing |= unreadable;
	if (watch->look.must_report || unreadable & ~watch->look.sent)
		legs_send_view(engine, watch, &sight, watch->look.sent | unreadable);
	legs_quick_look_ended(engine, watch, true);
}

void legs_follow_looks(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_layout layout = {0};
	struct legs_orders orders = {0};

	if (watch->look.is_running ||
	    engine->now_ms < legs_after_hurry(engine, watch, watch->look_ms))
		return;
	if (record)
		layout = record->entry.layout;
	/* Where the mirror grew, only the first leg has data. */
	if (record && record->entry.only_first_leg_valid)
		layout.complete = 1;
	watch->look.is_running = true;
	watch->look.change_serial = watch->change.serial;
	watch->look.configured_id = record ? record->entry.configured_id : 0;
	watch->look_ms = LEGS_NEVER;
	watch->look.unused = record ? LEGS_PLACES(~legs_places_in_use(&layout)) : 0;
	watch->look.skipped = record ? record->entry.offline : 0;
	orders.offline = watch->look.skipped;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (watch->disks[place].is_erasable)
			orders.erasable |= PLACE_BIT(place);
	engine->ports.look_at_legs(engine->ports.context, watch->uuid, watch->look.configured_id,
				   record ? &layout : NULL, orders);
}

static struct legs_heard *need_heard(struct legs_watch *watch, uint32_t node)
{
	size_t at = 0;

	while (at < watch->views.count && watch->views.heard[at].view.node < node)
		at++;
	if (at < watch->views.count && watch->views.heard[at].view.node == node)
		return &watch->views.heard[at];
	watch->views.heard = memory_resize(watch->views.heard,
					   (watch->views.count + 1) * sizeof(*watch->views.heard));
	memmove(&watch->views.heard[at + 1], &watch->views.heard[at],
		(watch->views.count - at) * sizeof(*watch->views.heard));
	watch->views.count++;
	watch->views.heard[at] = (struct legs_heard){.view.node = node};
	return &watch->views.heard[at];
}

/* While all legs are in use, spares are added or removed by loading a table with the same device-set number. */
static void follow_spares(struct engine *engine, const char *uuid, const struct legs_message *view)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (record && view->table_id == record->entry.configured_id &&
	    view->configured - view->spares == legs_wanted(&record->entry))
		legs_apply(engine, uuid,
			   &(struct record_op){.kind = RECORD_SET_SPARES, .spares = view->spares});
}

void legs_hear_view(struct engine *engine, struct legs_watch *watch, uint32_t node,
		    const struct legs_message *message)
{
	struct legs_heard *heard;
	uint16_t news;
	bool alarms;

	if (watch->views.void_id && message->table_id == watch->views.void_id)
		return;
	heard = need_heard(watch, node);
	news = message->failing & (uint16_t)~heard->view.failing;
	if (heard->heard_ms == 0 ||
	    (heard->view.failing & ~message->failing & ~LEGS_SPARES_SHOW_DATA))
		heard->view.good_ms = engine->now_ms;
	heard->view.failing = message->failing & (uint16_t)~LEGS_STARTING;
	if (message->failing & LEGS_STARTING)
		heard->starting_until_ms = engine->now_ms + STARTING_MS;
	heard->heard_ms = engine->now_ms;
	heard->configured = message->configured;
	heard->table_id = message->table_id;
	watch->views.configured = message->configured;
	watch->views.spares = message->spares;
	follow_spares(engine, watch->uuid, message);
	legs_spares_hear_view(engine, watch, heard, message);
	alarms = message->failing & legs_in_use(engine, watch);
	if (alarms && watch->views.alarm_ms == LEGS_NEVER) {
		watch->views.alarm_ms = engine->now_ms;
		/* The leg may fail on the other nodes too, even if no write has noticed that. */
		watch->look.must_report = node != engine->settings.node;
		if (watch->look.must_report)
			legs_want_quick_look(engine, watch, false);
	}
	/*
	 * A starting node may lack only the log device, which is no alarm. To give that up, each node must say that it can save the
	 * record. And no I/O makes the others notice that a spare is gone, or that another disk has its place.
	 */
	if (node != engine->settings.node &&
	    (message->failing & LEGS_STARTING ||
	     LEGS_PLACES(news) >> (message->configured - message->spares)))
		legs_report_view(engine, watch, engine->now_ms);
	legs_decide_now(engine, watch);
}

void legs_report_view(struct engine *engine, struct legs_watch *watch, uint64_t when_ms)
{
	watch->look.must_report = true;
	legs_look_at(engine, watch, when_ms);
}

void legs_raise_alarm(struct engine *engine, struct legs_watch *watch)
{
	watch->views.alarm_ms = engine->now_ms;
	watch->look.must_report = true;
	legs_want_quick_look(engine, watch, false);
}

void legs_end_alarm(struct legs_watch *watch)
{
	watch->views.alarm_ms = LEGS_NEVER;
}

void legs_forget_views(struct legs_watch *watch, bool of_table)
{
	watch->views.count = 0;
	watch->views.void_id = 0;
	if (of_table)
		watch->views.configured = watch->views.spares = 0;
}

void legs_start_afresh(struct engine *engine, struct legs_watch *watch)
{
	const struct legs_entry *entry = &legs_find_record(engine, watch->uuid)->entry;

	watch->look.failing = watch->given_up = 0;
	watch->views.count = 0;
	watch->views.configured = entry->configured;
	watch->views.spares = entry->spares;
	watch->views.void_id = entry->previous_id;
	legs_end_alarm(watch);
	legs_forget_obstacles(watch);
	legs_spares_forget(watch);
	legs_report_view(engine, watch, engine->now_ms);
}

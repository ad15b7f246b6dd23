/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the legs look: this node has its own looked at, tells the others, and hears theirs. */
#include "cluster/engine/legs/legs_internal.h"

#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/wire_legs.h"
#include "common/memory.h"

#define RENEW_MS 10000 /* errors that come back within this have not passed */

/* For a node that starts the mirror to attach its table. Until then a disk that it lacks must not be taken back. */
#define STARTING_MS 30000

/* Most mirrors are suspended and resumed by then, which shows that they are live. */
#define AFTER_RECONNECT_MS 3000

void legs_attached(struct engine *engine, const char *uuid, bool reconnects)
{
	struct legs_watch *watch;

	if (!legs_are_followed(engine, uuid))
		return;
	watch = legs_need_watch(engine, uuid);
	watch->live_id = 0;
	watch->live_but_detached = false;
	watch->may_be_suspended = reconnects;
	if (reconnects)
		watch->find_ms = engine->now_ms + AFTER_RECONNECT_MS;
	else
		legs_undo_ready(engine, watch);
	watch->find_is_old = watch->finding;
	legs_look_at(engine, watch, engine->now_ms);
}

void legs_had_error(struct engine *engine, const char *uuid)
{
	if (legs_are_followed(engine, uuid))
		legs_look_at(engine, legs_need_watch(engine, uuid), engine->now_ms);
}

static void say_view(struct engine *engine, struct legs_watch *watch,
		     const struct legs_sight *sight, uint16_t failing)
{
	struct legs_message news = {.kind = LEGS_MESSAGE_VIEW,
				    .table_id = sight->table_id,
				    .configured = sight->configured,
				    .spares = sight->spares,
				    .failing = failing};

	watch->asked = false;
	legs_send_message(engine, watch->uuid, &news);
}

/* The table in use has legs that all nodes give up: the next one repeats what this one holds. */
static bool gets_other_table(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id != table_id;
}

/*
 * The kernel had errors of legs that work now. It holds what missed a leg until
 * its table is replaced, so the same one is loaded anew, on this node only. An
 * error that comes back at once has not passed. A table whose log device cannot
 * be read is not loaded: then all nodes have to give that up.
 */
static uint16_t take_errors(struct engine *engine, struct legs_watch *watch,
			    const struct legs_sight *sight)
{
	uint16_t passed = sight->errors & (uint16_t)~sight->failing;
	uint16_t blocks = sight->failing & (1U << LEGS_LOG_PLACE) ? LEGS_LOG_BLOCKS : 0;

	if (!passed || watch->look_is_old || sight->is_changing ||
	    gets_other_table(engine, watch->uuid, sight->table_id))
		return sight->failing;
	if (watch->renewed_ms && engine->now_ms < watch->renewed_ms + RENEW_MS) {
		legs_disks_refuse_writes(engine, watch, passed);
		return sight->failing | blocks | passed;
	}
	node_report(engine, REPORT_WARNING,
		    "%s: a leg had errors and works again: repeating its writes",
		    node_log_name(watch->uuid));
	watch->renewed_ms = engine->now_ms;
	watch->renew = true;
	legs_want_change(engine, watch);
	return sight->failing | blocks;
}

/*
 * Another disk stands in the place of a leg. All daemons have counted what that one missed, and the one that takes it back
 * says what to copy: so it counts as failing until all know that it lacks everything.
 */
static uint16_t take_replaced(struct engine *engine, struct legs_watch *watch,
			      const struct legs_sight *sight, uint16_t failing)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t replaced = sight->replaced & (uint16_t) ~(legs_in_use(engine, watch) | failing);

	if (!record || !legs_any_missing(record) || record->missed_from == 0 || !replaced)
		return 0;
	legs_send_later(engine, watch->uuid, &record->entry);
	return replaced;
}

const struct legs_heard *legs_find_heard(const struct legs_watch *watch, uint32_t node)
{
	for (size_t i = 0; i < watch->heard_count; i++)
		if (watch->heard[i].view.node == node)
			return &watch->heard[i];
	return NULL;
}

/* A node that has died or removed the mirror never takes back its last report. */
static bool is_report_current(const struct engine *engine, const struct legs_watch *watch,
			      uint32_t node)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *entry = state ? regionlog_find_node(state, node) : NULL;

	return node == engine->settings.node || (entry && entry->holds);
}

size_t legs_failing_on(const struct engine *engine, const struct legs_watch *watch, uint8_t place,
		       uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < watch->heard_count && count < VIEW_NODES_MAX; i++) {
		const struct legs_view *view = &watch->heard[i].view;

		if (view->failing & (1U << place) && is_report_current(engine, watch, view->node))
			nodes[count++] = view->node;
	}
	return count;
}

bool legs_are_failing(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	for (size_t i = 0; watch && i < watch->heard_count; i++)
		if (watch->heard[i].view.failing & legs_in_use(engine, watch) &&
		    is_report_current(engine, watch, watch->heard[i].view.node))
			return true;
	return false;
}

/* A message may be lost with the cluster that it was sent to: what came back was said. */
static bool has_said(const struct engine *engine, const struct legs_watch *watch,
		     const struct legs_sight *sight, uint16_t failing)
{
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);

	return own && own->view.failing == failing && own->configured == sight->configured;
}

void legs_seen(struct engine *engine, const char *uuid, int result, const struct legs_sight *sight)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint16_t failing;

	if (!watch)
		return;
	watch->looking = false;
	watch->failing = 0;
	watch->seen_id = result == 0 && !watch->look_is_old ? sight->table_id : 0;
	if (result == 0 && sight->table_id) {
		/* An earlier daemon began to change it, and its kernel has no reason to speak to this one. */
		if (sight->is_changing && !watch->look_is_old) {
			watch->was_changing = true;
			legs_want_change(engine, watch);
		}
		failing = watch->failing = take_errors(engine, watch, sight);
		/* A leg that nobody touched has to be looked at before it is used again. */
		failing |= watch->untouched;
		failing |= legs_find_obstacles(engine, watch, sight);
		failing |= take_replaced(engine, watch, sight, failing);
		failing |= legs_spares_seen(engine, watch, sight);
		/* Whoever has to decide wants to hear from each node once. */
		if (legs_can_agree(engine) &&
		    (watch->asked || !has_said(engine, watch, sight, failing)))
			say_view(engine, watch, sight, failing);
		if ((failing & ~(LEGS_CANNOT_KEEP | LEGS_SPARES_SHOW_DATA)) ||
		    (record && (legs_any_missing(record) || record->entry.layout.log_in_memory)))
			legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	}
	/* It goes on when its first leg works here. */
	if (watch->ready_id)
		legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	/* Another look may have been asked for meanwhile. */
	legs_wake(engine);
}

void legs_follow_looks(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_layout layout = {0};

	if (watch->looking || engine->now_ms < watch->look_ms)
		return;
	if (record)
		layout = record->entry.layout;
	/* Where the mirror grew, only the first leg has data. */
	if (record && record->entry.only_first_leg_valid)
		layout.complete = 1;
	watch->looking = true;
	watch->look_is_old = watch->changing || watch->ready_id;
	watch->look_ms = LEGS_NEVER;
	watch->untouched = record ? record->entry.offline : 0;
	engine->ports.look_at_legs(engine->ports.context, watch->uuid,
				   record ? record->entry.configured_id : 0,
				   record ? &layout : NULL, watch->untouched);
}

static struct legs_heard *need_heard(struct legs_watch *watch, uint32_t node)
{
	size_t at = 0;

	while (at < watch->heard_count && watch->heard[at].view.node < node)
		at++;
	if (at < watch->heard_count && watch->heard[at].view.node == node)
		return &watch->heard[at];
	watch->heard =
		memory_resize(watch->heard, (watch->heard_count + 1) * sizeof(*watch->heard));
	memmove(&watch->heard[at + 1], &watch->heard[at],
		(watch->heard_count - at) * sizeof(*watch->heard));
	watch->heard_count++;
	watch->heard[at] = (struct legs_heard){.view.node = node};
	return &watch->heard[at];
}

uint16_t legs_in_use(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record ? legs_places_in_use(&record->entry.layout)
		      : (uint16_t)((1U << (watch->configured - watch->spares)) - 1);
}

/* Spares can be named, or left out, while all legs are in use: a table with the same number for its devices is enough. */
static void follow_spares(struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	if (!record || watch->present_id != record->entry.configured_id ||
	    watch->configured - watch->spares != legs_wanted(&record->entry))
		return;
	legs_apply(engine, watch->uuid,
		   &(struct record_op){.kind = RECORD_SET_SPARES, .spares = watch->spares});
}

void legs_hear_view(struct engine *engine, struct legs_watch *watch, uint32_t node,
		    const struct legs_message *news)
{
	struct legs_heard *heard = need_heard(watch, node);
	bool alarms;

	if (heard->heard_ms == 0 || (heard->view.failing & ~news->failing & ~LEGS_SPARES_SHOW_DATA))
		heard->view.good_ms = engine->now_ms;
	heard->view.failing = news->failing & (uint16_t)~LEGS_STARTING;
	if (news->failing & LEGS_STARTING)
		heard->starting_until_ms = engine->now_ms + STARTING_MS;
	heard->heard_ms = engine->now_ms;
	heard->configured = news->configured;
	watch->configured = news->configured;
	watch->spares = news->spares;
	watch->present_id = news->table_id;
	follow_spares(engine, watch);
	legs_spares_hear_view(engine, watch, heard, news);
	alarms = news->failing & legs_in_use(engine, watch);
	if (alarms && watch->alarm_ms == LEGS_NEVER) {
		watch->alarm_ms = engine->now_ms;
		/* The others' legs may fail as well, without a write that has met it. */
		watch->asked = node != engine->settings.node;
		if (watch->asked)
			legs_look_at(engine, watch, engine->now_ms);
	}
	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/stack/preference.h"

#include <stdio.h>

#include "cluster/engine/legs/watch.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/stack/stack.h"

/* By this node's rank among those that have the mirror. A suspend does not change that. */
static int spread_place(const struct engine *engine, const char *uuid,
			const struct legs_entry *entry)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	size_t rank = 0;

	if (!state || !entry->epoch)
		return -1;
	for (size_t i = 0; i < state->node_count; i++)
		rank += state->nodes[i].holds && state->nodes[i].node < engine->settings.node;
	return entry->layout.places[rank % stack_readable_legs(entry)];
}

/* -1: the administrator has chosen none, or that disk has left the mirror. */
static int chosen_place(const struct mirror_record *record, const struct legs_watch *watch)
{
	return *watch->preference.id ? disk_set_place_of(&record->disks, watch->preference.id) : -1;
}

/* -1: none is preferred. */
static int preferred_place(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	int place = record ? chosen_place(record, watch) : -1;

	return record && place < 0 && watch->preference.is_spread
		       ? spread_place(engine, watch->uuid, &record->entry)
		       : place;
}

static bool may_read(const struct engine *engine, const char *uuid, uint8_t place)
{
	const struct legs_entry *entry = &legs_find_record(engine, uuid)->entry;
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct locallog *log = locallog_find(engine, uuid);

	return log && log->active && log->active->args.kind == MIRROR_LABELLED &&
	       !node_is_frozen(engine) && state && regionlog_has_identical_legs(state) &&
	       stack_position_to_read(entry, place) >= 0;
}

void preference_follow(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);
	uint16_t in_force;
	int place;

	if (!watch)
		return;
	place = preferred_place(engine, watch);
	in_force = place >= 0 && may_read(engine, uuid, (uint8_t)place) ? PLACE_BIT(place) : 0;
	if (in_force == watch->preference.in_force)
		return;
	watch->preference.in_force = in_force;
	engine->ports.prefer_leg(engine->ports.context, uuid, in_force ? place : -1);
	if (legs_find_record(engine, uuid))
		legs_want_check(engine, watch);
}

void preference_follow_all(struct engine *engine)
{
	const struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		preference_follow(engine, watch->uuid);
}

void preference_set(struct engine *engine, const char *uuid, const char *id)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);

	(void)snprintf(watch->preference.id, sizeof(watch->preference.id), "%s", id);
	preference_follow(engine, uuid);
}

void preference_spread(struct engine *engine, const char *uuid, bool is_spread)
{
	struct legs_watch *watch =
		is_spread ? legs_need_watch(engine, uuid) : legs_find_watch(engine, uuid);

	if (!watch)
		return;
	watch->preference.is_spread = is_spread;
	preference_follow(engine, uuid);
}

bool preference_is_spread(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->preference.is_spread;
}

struct preferred_reads preference_reads(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	struct preferred_reads reads = {.readable = stack_readable_legs(&record->entry)};
	int place = watch ? preferred_place(engine, watch) : -1;

	if (place < 0 || !may_read(engine, uuid, (uint8_t)place))
		return reads;
	reads.first = (uint8_t)stack_position_to_read(&record->entry, (uint8_t)place);
	reads.are_spread = chosen_place(record, watch) < 0;
	return reads;
}

void preference_describe(const struct engine *engine, const char *uuid,
			 struct engine_leg_status *legs, size_t count)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	int place = watch ? preferred_place(engine, watch) : -1;

	if (place < 0 || (size_t)place >= count)
		return;
	legs[place].is_preferred = true;
	legs[place].is_read = watch->preference.in_force && legs_table_is_settled(watch);
}

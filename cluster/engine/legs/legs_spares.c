/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Several mirrors may name the same spare. Which ones do is not known: disks have other numbers on each node, not all have
 * a WWID, and a leg has no room for a label. What keeps a second mirror away is that a spare must be empty. That leaves
 * the time from a mirror's decision until its data shows on the disk, which is unlimited if the resync is slow, the mirror
 * is stopped, or it holds only zeros.
 *
 * So a mirror takes a spare only while all spares that other mirrors have taken are known to show data, and only if its
 * own nodes have found the disk empty after that. Then it is none of theirs. Every daemon saves the records of all mirrors,
 * so this holds over restarts, and for mirrors that have no node in common.
 */
#include "cluster/engine/legs/legs_internal.h"

#include <string.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"

/* The look for the next view may have begun already, and one view may be on its way. */
#define EARLY_VIEWS 2

/* The spares that are in use, or are missing and would get only the regions that they missed. */
static uint16_t taken_spares(const struct mirror_record *record)
{
	return record && record->entry.spares ? legs_places_of_spares(&record->entry) &
							(uint16_t)~legs_stale_places(record)
					      : 0;
}

static bool may_hide_spare(const struct engine *engine, const struct mirror_record *record)
{
	const struct legs_watch *watch =
		taken_spares(record) ? legs_find_watch(engine, record->uuid) : NULL;

	return taken_spares(record) & ~(watch ? watch->spares.show_data : 0);
}

bool legs_need_spare(const struct mirror_record *record)
{
	return record && legs_lost(&record->entry) && legs_stale_places(record);
}

static uint16_t unvouched(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return legs_need_spare(record)
		       ? legs_stale_places(record) & (uint16_t)~watch->spares.vouched_for
		       : 0;
}

uint16_t legs_spares_seen(struct engine *engine, struct legs_watch *watch,
			  const struct legs_sight *sight)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t taken = taken_spares(record);

	if (!taken)
		return 0;
	if (sight->table_id == record->entry.layout.devices_id &&
	    sight->configured >= record->entry.configured &&
	    !(taken & (sight->may_be_empty | sight->failing)))
		return LEGS_SPARES_SHOW_DATA;
	legs_look_at(engine, watch, engine->now_ms + ENGINE_LOOK_AT_LEGS_MS);
	return 0;
}

/* Mirrors that have taken a spare look at once. The others look later, so that many changes cost them one look. */
static void look_at_other_spares(struct engine *engine, const struct legs_watch *watch)
{
	struct legs_watch *other;

	FOR_EACH_PART(engine, legs, other)
		if (other != watch && other->views.spares)
			legs_look_at(engine, other,
				     engine->now_ms + (other->spares.show_data
							       ? 0
							       : ENGINE_LOOK_AT_LEGS_MS));
}

void legs_spares_hear_view(struct engine *engine, struct legs_watch *watch,
			   struct legs_heard *heard, const struct legs_message *message)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t shown = message->failing & LEGS_SPARES_SHOW_DATA ? taken_spares(record) : 0;

	if (heard->early_views)
		heard->early_views--;
	if (!record || message->table_id != record->entry.layout.devices_id)
		return;
	/* So that their status shows that the spare is taken. */
	if (shown & ~watch->spares.show_data)
		look_at_other_spares(engine, watch);
	watch->spares.show_data = shown;
}

void legs_spares_set_taking(struct legs_watch *watch, bool is_taking)
{
	watch->spares.is_taking = is_taking;
}

void legs_spares_vouch(struct legs_watch *watch, uint8_t place)
{
	watch->spares.vouched_for |= (uint16_t)(1U << place);
}

void legs_spares_forget(struct legs_watch *watch)
{
	watch->spares = (struct legs_spares){0};
}

void legs_spares_changed(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	watch->spares.show_data &= taken_spares(record);
	watch->spares.vouched_for = 0;
	/* A spare that another mirror has taken may have been erased since. */
	if (legs_need_spare(record))
		look_at_other_spares(engine, watch);
}

static void distrust_views(struct engine *engine, const char *but_uuid)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		for (size_t j = 0; j < watch->views.count && strcmp(watch->uuid, but_uuid) != 0;
		     j++)
			watch->views.heard[j].early_views = EARLY_VIEWS;
}

void legs_spares_follow(struct engine *engine)
{
	const struct mirror_record *record;
	unsigned int found = 0;

	/* Each call covers all mirrors but one, so two calls cover all. */
	for (size_t i = 0; found < 2 && (record = legs_next_record(engine, &i));)
		if (may_hide_spare(engine, record)) {
			distrust_views(engine, record->uuid);
			found++;
		}
}

static bool is_another_taking(const struct engine *engine, const struct legs_watch *watch)
{
	const struct legs_watch *other;

	FOR_EACH_PART(engine, legs, other)
		if (other != watch && other->spares.is_taking)
			return true;
	return false;
}

uint16_t legs_spares_in_doubt(const struct engine *engine, const struct legs_watch *watch,
			      const struct legs_heard *heard)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	if (!legs_need_spare(record))
		return 0;
	if (is_another_taking(engine, watch))
		return legs_stale_places(record);
	return heard->early_views ? unvouched(engine, watch) : 0;
}

const char *legs_spares_competitor(const struct engine *engine, const struct legs_watch *watch,
				   uint8_t place)
{
	const struct mirror_record *record;

	if (!(unvouched(engine, watch) & (1U << place)))
		return NULL;
	for (size_t i = 0; (record = legs_next_record(engine, &i));)
		if (strcmp(record->uuid, watch->uuid) != 0 && may_hide_spare(engine, record))
			return record->uuid;
	return NULL;
}

const char *legs_spares_other_taker(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record;

	for (size_t i = 0; (record = legs_next_record(engine, &i));)
		if (strcmp(record->uuid, watch->uuid) != 0 && taken_spares(record))
			return record->uuid;
	return NULL;
}

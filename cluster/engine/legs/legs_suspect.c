/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Suspects are legs in use that may lack writes of this node, although they may work and have the right label by now. They count
 * as failing here until they are out of use.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/label/label.h"

#include <string.h>

const char *legs_label_at(const struct engine *engine, const char *uuid, uint8_t place)
{
	return disk_set_id_at(legs_known_disks(engine, uuid), place, LABEL_ID_PREFIX);
}

static uint64_t key_at(const struct engine *engine, const char *uuid, uint8_t place)
{
	const char *id = legs_label_at(engine, uuid, place);

	return bytes_hash(BYTES_HASH_START, id, strlen(id)) | 1;
}

uint16_t legs_labelled_in_use(const struct engine *engine, const char *uuid)
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);

	return legs_places_in_use(&entry.layout) &
	       label_labelled_legs(legs_known_disks(engine, uuid));
}

const char *legs_label_of_first(const struct engine *engine, const char *uuid)
{
	uint8_t place = legs_known_entry(engine, uuid).layout.places[0];

	return legs_labelled_in_use(engine, uuid) & PLACE_BIT(place)
		       ? legs_label_at(engine, uuid, place)
		       : "";
}

uint16_t legs_complete_places(const struct engine *engine, const char *uuid)
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);

	return entry.only_first_leg_valid ? PLACE_BIT(entry.layout.places[0])
					  : legs_places_complete(&entry.layout);
}

/* Those of the listed disks that are in use. */
static uint16_t places_of(const struct engine *engine, const char *uuid,
			  const struct legs_disk_keys *disks)
{
	uint16_t in_use = disks->count ? legs_labelled_in_use(engine, uuid) : 0;
	uint16_t places = 0;

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		for (size_t i = 0; in_use & PLACE_BIT(place) && i < disks->count; i++)
			if (disks->keys[i] == key_at(engine, uuid, place))
				places |= PLACE_BIT(place);
	return places;
}

static void list(const struct engine *engine, const char *uuid, uint16_t places,
		 struct legs_disk_keys *disks)
{
	disks->count = 0;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (places & PLACE_BIT(place))
			disks->keys[disks->count++] = key_at(engine, uuid, place);
}

uint16_t legs_suspects(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch ? places_of(engine, uuid, &watch->suspects.changed) |
			       places_of(engine, uuid, &watch->suspects.restarted)
		     : 0;
}

bool legs_had_suspects(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->suspects.changed.count || watch->suspects.restarted.count) &&
	       legs_table_is_outdated(engine, uuid);
}

/* Forgets those that are out of use, and all if no other leg is complete. Returns whether any is left. */
static bool tidy(const struct engine *engine, struct legs_watch *watch)
{
	const char *uuid = watch->uuid;
	struct legs_suspects *suspects = &watch->suspects;
	uint16_t kept = legs_suspects(engine, uuid);

	if (kept && !(legs_complete_places(engine, uuid) & ~kept))
		kept = 0;
	list(engine, uuid, places_of(engine, uuid, &suspects->changed) & kept, &suspects->changed);
	list(engine, uuid, places_of(engine, uuid, &suspects->restarted) & kept,
	     &suspects->restarted);
	return kept;
}

bool legs_suspect(struct engine *engine, const char *uuid, uint16_t places, bool has_restarted)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);
	struct legs_disk_keys *disks =
		has_restarted ? &watch->suspects.restarted : &watch->suspects.changed;

	list(engine, uuid, places_of(engine, uuid, disks) | places, disks);
	return tidy(engine, watch);
}

/* A leg that has restarted still has all that was flushed. So it is better than none, while no other complete leg works. */
uint16_t legs_failing_suspects(const struct engine *engine, const struct legs_watch *watch,
			       uint16_t failing)
{
	uint16_t suspects = legs_suspects(engine, watch->uuid);

	if (!suspects || legs_complete_places(engine, watch->uuid) & ~failing & ~suspects)
		return suspects;
	return places_of(engine, watch->uuid, &watch->suspects.changed);
}

bool legs_keep_suspects(const struct engine *engine, struct legs_watch *watch)
{
	return legs_had_suspects(engine, watch->uuid) || tidy(engine, watch);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/redefine.h"

#include "common/planted.h"

static bool has_place(const struct mirror_shape *shape, uint8_t place)
{
	return place < DISK_PLACES && mirror_shape_places(shape) & (1U << place);
}

/* -1: that disk leaves the mirror. */
static int new_place_of(const struct redefinition *redefinition, uint8_t old_place)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has_place(&redefinition->shape, place) &&
		    redefinition->sources[place] == old_place)
			return place;
	return -1;
}

static uint16_t move_places(const struct redefinition *redefinition, uint16_t old_places)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		int moved = new_place_of(redefinition, place);

		if (moved >= 0 && old_places & (1U << place))
			places |= (uint16_t)(1U << moved);
	}
	return places;
}

struct redefinition redefinition_of_shape(const struct mirror_shape *shape)
{
	struct redefinition redefinition = {.base_id = shape->devices_id, .shape = *shape};

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		redefinition.sources[place] = has_place(shape, place) ? place : DISK_IS_NEW;
	return redefinition;
}

bool redefinition_remove(struct redefinition *redefinition, uint8_t place, uint16_t in_use)
{
	struct mirror_shape *shape = &redefinition->shape;
	uint8_t *sources = redefinition->sources;
	uint8_t legs = shape->count - shape->spares;
	uint16_t used_spares = LEGS_PLACES(in_use) & (uint16_t) ~(PLACE_BIT(legs) - 1);

	if (place < legs && used_spares && !(in_use & PLACE_BIT(place))) {
		uint8_t spare = (uint8_t)__builtin_ctz(used_spares);

		sources[place] = sources[spare];
		place = spare;
	}
	if (place < legs && legs == 2)
		return false;
	shape->spares -= place >= legs;
	for (shape->count--; place < shape->count; place++)
		sources[place] = sources[place + 1];
	sources[place] = DISK_IS_NEW;
	return true;
}

bool redefinition_is_valid(const struct redefinition *redefinition)
{
	const struct mirror_shape *shape = &redefinition->shape;

	if (!redefinition->base_id || !shape->devices_id || shape->count > LEGS_MAX ||
	    shape->spares + 2 > shape->count)
		return false;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint8_t source = redefinition->sources[place];

		if (!has_place(shape, place) || source == DISK_IS_NEW)
			continue;
		if (new_place_of(redefinition, source) != place ||
		    (place == LEGS_LOG_PLACE ? source != LEGS_LOG_PLACE : source >= LEGS_MAX))
			return false;
	}
	return true;
}

uint16_t redefinition_new_places(const struct redefinition *redefinition)
{
	return mirror_shape_places(&redefinition->shape) &
	       (uint16_t)~move_places(redefinition, UINT16_MAX);
}

static bool keeps_disks(const struct redefinition *redefinition, const struct mirror_shape *present)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (has_place(present, place) && new_place_of(redefinition, place) != place)
			return false;
	return !redefinition_new_places(redefinition) &&
	       redefinition->shape.spares == present->spares;
}

const char *redefinition_misfit(const struct redefinition *redefinition,
				const struct disk_set *disks)
{
	const struct mirror_shape *present = &disks->shape;
	const struct mirror_shape *next = &redefinition->shape;

	if (redefinition->base_id != present->devices_id ||
	    move_places(redefinition, (uint16_t)~mirror_shape_places(present)))
		return "the mirror has got other disks meanwhile";
	if (next->size_sectors < present->size_sectors)
		return "the mirror is larger than that, and cannot shrink this way";
	if (next->devices_id != present->devices_id)
		return disk_set_is_former(disks, next->devices_id)
			       ? "the mirror has had that device-set number before"
			       : NULL;
	if (!keeps_disks(redefinition, present))
		return "other disks need another device-set number";
	return next->size_sectors == present->size_sectors ? "the mirror has that size already"
							   : NULL;
}

void redefine_disks(const struct disk_set *disks, const struct redefinition *redefinition,
		    struct disk_set *next)
{
	disk_set_copy(next, disks);
	next->shape = redefinition->shape;
	/* Users of the mirror rely on it. */
	if (next->shape.sector_bytes < disks->shape.sector_bytes)
		next->shape.sector_bytes = disks->shape.sector_bytes;
	next->generation++;
	disk_set_add_former(next, disks->shape.devices_id);
	next->id_count = 0;
	for (size_t i = 0; i < disks->id_count; i++) {
		int place = new_place_of(redefinition, disks->ids[i].place);

		if (place < 0)
			continue;
		next->ids[next->id_count] = disks->ids[i];
		next->ids[next->id_count++].place = (uint8_t)place;
	}
}

struct legs_entry redefine_entry(const struct mirror_record *record,
				 const struct redefinition *redefinition)
{
	const struct legs_entry *present = &record->entry;
	const struct mirror_shape *shape = &redefinition->shape;
	uint16_t new_places = redefinition_new_places(redefinition);
	struct legs_entry moved = *present;

	moved.configured_id = shape->devices_id;
	moved.configured = shape->count;
	moved.spares = shape->spares;
	moved.offline = move_places(redefinition, present->offline);
	moved.readd = move_places(redefinition, present->readd);
	moved.stale = move_places(redefinition, legs_stale_places(record)) |
		      LEGS_PLACES(PLANTED(NEW_LEG_IS_OLD) ? 0 : new_places);
	moved.log_is_old = shape->has_log && (present->log_is_old || new_places & LEGS_LOG_BIT);
	moved.layout = (struct legs_layout){.devices_id = present->layout.devices_id,
					    .log_in_memory = shape->has_log &&
							     present->layout.log_in_memory};
	for (uint8_t i = 0; i < present->layout.count; i++) {
		int place = new_place_of(redefinition, present->layout.places[i]);

		if (place < 0)
			continue;
		moved.layout.places[moved.layout.count++] = (uint8_t)place;
		moved.layout.complete +=
			i < (present->only_first_leg_valid ? 1 : present->layout.complete);
	}
	return moved;
}

struct legs_entry legs_entry_of_shape(const struct mirror_shape *shape)
{
	struct legs_entry entry = {
		.configured_id = shape->devices_id,
		.configured = shape->count,
		.spares = shape->spares,
		.layout = {.devices_id = shape->devices_id,
			   .count = shape->count - shape->spares,
			   .complete = shape->count - shape->spares},
		.previous_id = shape->devices_id,
		.only_first_leg_valid = true,
	};

	for (uint8_t place = 0; place < entry.layout.count; place++)
		entry.layout.places[place] = place;
	entry.stale = legs_places_of_spares(&entry);
	return entry;
}

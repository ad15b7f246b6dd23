/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine_plan.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void redefine_plan_keep(struct redefine_plan *plan, const struct mirror_shape *shape,
			struct mirror_switches switches)
{
	*plan = (struct redefine_plan){.redefinition = redefinition_of_shape(shape),
				       .switches = switches};
}

bool redefine_plan_refuse(struct redefine_plan *plan, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(plan->reason, sizeof(plan->reason), format, values);
	va_end(values);
	return false;
}

/* --- places --- */

static uint8_t count_legs(const struct redefine_plan *plan)
{
	return plan->redefinition.shape.count - plan->redefinition.shape.spares;
}

static void swap_places(struct redefine_plan *plan, uint8_t one, uint8_t other)
{
	uint8_t *sources = plan->redefinition.sources;
	uint8_t source = sources[one];
	const char *path = plan->paths[one];

	sources[one] = sources[other];
	plan->paths[one] = plan->paths[other];
	sources[other] = source;
	plan->paths[other] = path;
}

/* --- what the daemon says of the present places --- */

static bool is_used(const struct log_status *log, uint8_t place)
{
	return place < log->leg_count && leg_is_in_use(&log->legs[place]);
}

static bool is_complete(const struct log_status *log, uint8_t place)
{
	/* clogd does not handle the legs, and knows nothing of them. */
	if (log->leg_count == 0)
		return place != DISK_IS_NEW;
	return place < log->leg_count && strcmp(log->legs[place].state, "in use") == 0 &&
	       log->legs[place].failing_on.count == 0;
}

/*
 * A leg counts as in use during the first resync too. So until all is in sync, only the first or the only one is certain,
 * unless clogd has told them apart from one that it copies to.
 */
static bool has_all_data(const struct log_status *log, uint8_t place)
{
	bool any_is_copying = false;
	size_t complete = 0;

	for (size_t i = 0; i < log->leg_count; i++) {
		complete += is_complete(log, (uint8_t)i);
		any_is_copying |= strcmp(log->legs[i].state, "copying") == 0;
	}
	return is_complete(log, place) &&
	       (log->in_sync == log->regions || place == 0 || complete == 1 || any_is_copying);
}

/* The first leg of a unit is the one that is copied if a node knows no better. */
static bool put_complete_leg_first(struct redefine_plan *plan, const struct log_status *log)
{
	if (plan->redefinition.has_labels)
		return true;
	for (uint8_t place = 0; place < count_legs(plan); place++)
		if (has_all_data(log, plan->redefinition.sources[place])) {
			swap_places(plan, 0, place);
			return true;
		}
	return redefine_plan_refuse(
		plan, "no other leg is known to have all data: wait until 'clogctl status' says "
		      "that all is in sync");
}

static bool is_spare_in_use(const struct redefine_plan *plan, const struct log_status *log)
{
	for (uint8_t place = count_legs(plan); place < plan->redefinition.shape.count; place++)
		if (is_used(log, place))
			return true;
	return false;
}

/* --- the commands --- */

bool redefine_plan_replace(struct redefine_plan *plan, const struct log_status *log, uint8_t place,
			   const char *path)
{
	bool has_labels = plan->redefinition.has_labels;

	if (is_spare_in_use(plan, log) && !(has_labels && place == LEGS_LOG_PLACE))
		return redefine_plan_refuse(
			plan,
			"a spare is in use, so the mirror needs a table that names it as a leg: "
			"'clogctl leg %s remove LEG' for the leg that it stands in for",
			log->title);
	for (size_t i = 0; i < log->leg_count; i++)
		if (i != place && log->legs[i].taken_out && !has_labels)
			return redefine_plan_refuse(
				plan,
				"leg %zu is taken out of use, and would be copied over: "
				"'clogctl leg %s return %zu' first",
				i + 1, log->title, i + 1);
	plan->redefinition.sources[place] = DISK_IS_NEW;
	plan->paths[place] = path;
	return put_complete_leg_first(plan, log);
}

bool redefine_plan_add(struct redefine_plan *plan, const struct log_status *log, const char *path,
		       bool is_spare)
{
	struct mirror_shape *shape = &plan->redefinition.shape;

	if (shape->count == LEGS_MAX)
		return redefine_plan_refuse(plan, "a mirror has at most %d legs and spares",
					    LEGS_MAX);
	plan->paths[shape->count++] = path;
	shape->spares += is_spare;
	for (uint8_t place = shape->count - 1; !is_spare && place >= count_legs(plan); place--)
		swap_places(plan, place, place - 1);
	return put_complete_leg_first(plan, log);
}

bool redefine_plan_remove(struct redefine_plan *plan, const struct log_status *log, uint8_t place)
{
	uint16_t in_use = 0;

	for (uint8_t i = 0; i < plan->redefinition.shape.count; i++)
		in_use |= is_used(log, i) ? PLACE_BIT(i) : 0;
	if (!redefinition_remove(&plan->redefinition, place, in_use))
		return redefine_plan_refuse(
			plan,
			"a mirror needs two legs: replace it, or take it out of use with "
			"'clogctl leg %s fail %d'",
			log->title, place + 1);
	return put_complete_leg_first(plan, log);
}

uint64_t redefine_plan_size(const struct redefine_plan *plan)
{
	return plan->redefinition.shape.size_sectors - plan->reserved_sectors;
}

bool redefine_plan_grow(struct redefine_plan *plan, uint64_t size_sectors)
{
	struct mirror_shape *shape = &plan->redefinition.shape;
	uint64_t present = redefine_plan_size(plan);

	if (size_sectors < present)
		return redefine_plan_refuse(plan,
					    "%" PRIu64 " sectors are less than the %" PRIu64
					    " it has: a mirror in use cannot be made smaller",
					    size_sectors, present);
	if (size_sectors > present && shape->sector_bytes &&
	    size_sectors % (shape->sector_bytes / SECTOR_BYTES))
		return redefine_plan_refuse(plan,
					    "its size must be a multiple of its sectors of %" PRIu32
					    " bytes",
					    shape->sector_bytes);
	shape->size_sectors = size_sectors + plan->reserved_sectors;
	return true;
}

void redefine_plan_number(struct redefine_plan *plan, const struct disk_set *set, uint32_t wanted)
{
	uint32_t present = plan->redefinition.base_id;

	if (!wanted || wanted == present || disk_set_is_former(set, wanted))
		wanted = disk_set_next_number(set, present);
	plan->redefinition.shape.devices_id = wanted;
}

bool redefine_plan_moves_disks(const struct redefine_plan *plan, const struct mirror_shape *present)
{
	const struct redefinition same = redefinition_of_shape(present);

	return memcmp(same.sources, plan->redefinition.sources, DISK_PLACES) != 0 ||
	       mirror_shape_places(present) != mirror_shape_places(&plan->redefinition.shape) ||
	       present->spares != plan->redefinition.shape.spares;
}

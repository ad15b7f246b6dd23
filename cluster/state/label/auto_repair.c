/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/auto_repair.h"

#include "cluster/state/record/redefine.h"

bool auto_repair_has_room_for_log(const struct disk_set *disks,
				  const struct redefinition *redefinition)
{
	uint16_t labelled = label_labelled_legs(disks);

	for (uint8_t place = 0; place < redefinition->shape.count - redefinition->shape.spares;
	     place++)
		if (redefinition->sources[place] == DISK_IS_NEW ||
		    labelled & PLACE_BIT(redefinition->sources[place]))
			return true;
	return false;
}

/* With `spreads_log`, the log goes from one leg to all. */
static struct redefinition redefine(const struct label_record *record, bool spreads_log)
{
	struct redefinition redefinition = redefinition_of_shape(&record->shape);
	struct disk_set set;

	redefinition.has_labels = true;
	label_record_get_set(record, &set);
	redefinition.shape.devices_id = disk_set_next_number(&set, redefinition.base_id);
	disk_set_free(&set);
	if (spreads_log)
		redefinition.sources[LEGS_LOG_PLACE] = DISK_IS_NEW;
	return redefinition;
}

struct auto_repair auto_repair_of_log(const struct label_record *record)
{
	const char *log = record->members[LEGS_LOG_PLACE].id;

	if (!label_is_id(log) || label_is_stand_in(log))
		return (struct auto_repair){0};
	return (struct auto_repair){.kind = AUTO_REPAIR_SPREAD_LOG,
				    .redefinition = redefine(record, true)};
}

struct auto_repair auto_repair_of_legs(const struct label_record *record,
				       const int replaced[LEGS_MAX])
{
	const struct legs_layout layout = label_record_layout(record);
	int legs = record->shape.count - record->shape.spares;
	uint16_t begun = 0;
	uint16_t done = 0;

	for (uint8_t i = 0; i < layout.count && legs > 2; i++) {
		int place = replaced[layout.places[i]];

		begun |= place < 0 ? 0 : PLACE_BIT(place);
		done |= place < 0 || i >= layout.complete ? 0 : PLACE_BIT(place);
	}
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		struct auto_repair repair = {.kind = AUTO_REPAIR_DROP_LEG, .leg = place};
		uint16_t others = (uint16_t)~PLACE_BIT(place);

		if (!(done & PLACE_BIT(place)) ||
		    __builtin_popcount(legs_places_complete(&layout) & others) <
			    legs - __builtin_popcount(begun))
			continue;
		repair.redefinition =
			redefine(record, label_is_log_of(record->members[LEGS_LOG_PLACE].id,
							 record->members[place].id));
		if (redefinition_remove(&repair.redefinition, place, legs_places_in_use(&layout)))
			return repair;
	}
	return (struct auto_repair){.kept = done};
}

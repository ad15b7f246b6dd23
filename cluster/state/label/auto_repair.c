/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/auto_repair.h"

#include "cluster/state/record/redefine.h"

static struct redefinition renumber(const struct label_record *record)
{
	struct redefinition redefinition = redefinition_of_shape(&record->shape);
	struct disk_set set;

	redefinition.has_labels = true;
	label_record_get_set(record, &set);
	redefinition.shape.devices_id = disk_set_next_number(&set, redefinition.base_id);
	disk_set_free(&set);
	return redefinition;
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
		struct auto_repair repair = {.is_due = true, .leg = place};
		uint16_t others = (uint16_t)~PLACE_BIT(place);

		if (!(done & PLACE_BIT(place)) ||
		    __builtin_popcount(legs_places_complete(&layout) & others) <
			    legs - __builtin_popcount(begun))
			continue;
		repair.redefinition = renumber(record);
		if (redefinition_remove(&repair.redefinition, place, legs_places_in_use(&layout)))
			return repair;
	}
	return (struct auto_repair){.kept = done};
}

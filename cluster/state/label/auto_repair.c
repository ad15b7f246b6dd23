/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/auto_repair.h"

#include "cluster/state/record/redefine.h"
#include "common/text_append.h"

/* The first complete leg among `staying` that has a label. -1: there is none, or the log is on one of these that is in use. */
static int find_leg_for_log(const struct label_record *record, uint16_t staying)
{
	const struct legs_layout layout = label_record_layout(record);
	const char *log = record->members[LEGS_LOG_PLACE].id;
	int found = -1;

	if (!label_is_id(log))
		return -1;
	for (uint8_t i = layout.count; i-- > 0;) {
		const char *id = record->members[layout.places[i]].id;

		if (!(staying & PLACE_BIT(layout.places[i])))
			continue;
		if (label_is_log_of(log, id))
			return -1;
		if (i < layout.complete && label_is_id(id))
			found = layout.places[i];
	}
	return found;
}

/* `log_leg`: -1 if the log stays. */
static void redefine(const struct label_record *record, int log_leg, struct auto_repair *repair)
{
	struct redefinition *redefinition = &repair->redefinition;
	struct disk_set set;

	*redefinition = redefinition_of_shape(&record->shape);
	redefinition->has_labels = true;
	label_record_get_set(record, &set);
	redefinition->shape.devices_id = disk_set_next_number(&set, redefinition->base_id);
	disk_set_free(&set);
	if (log_leg < 0)
		return;
	redefinition->sources[LEGS_LOG_PLACE] = DISK_IS_NEW;
	text_append(repair->log_id, sizeof(repair->log_id), "%s" LABEL_LOG_SUFFIX,
		    record->members[log_leg].id);
}

struct auto_repair auto_repair_of_log(const struct label_record *record)
{
	int leg = find_leg_for_log(record, UINT16_MAX);
	struct auto_repair repair = {0};

	if (leg >= 0) {
		repair = (struct auto_repair){.kind = AUTO_REPAIR_MOVE_LOG, .leg = (uint8_t)leg};
		redefine(record, leg, &repair);
	}
	return repair;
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
		redefine(record, find_leg_for_log(record, others), &repair);
		if (redefinition_remove(&repair.redefinition, place, legs_places_in_use(&layout)))
			return repair;
	}
	return (struct auto_repair){.kept = done};
}

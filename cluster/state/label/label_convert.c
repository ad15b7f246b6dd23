/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/label_convert.h"

#include <assert.h>
#include <string.h>

bool label_is_log_of_one_leg(const char *log_id)
{
	return label_is_id(log_id) && !label_is_stand_in(log_id);
}

/* Whatever has erased the log may have reached the data, so that leg must not be the source of the full resync. */
static void give_up_erased_leg(struct label_record *record, const struct label_group *group)
{
	const char *log_id = record->members[LEGS_LOG_PLACE].id;
	uint16_t complete = label_places(record, group, LABEL_COMPLETE);

	if (legs_log_lacks_marks(&record->entry) || __builtin_popcount(complete) < 2)
		return;
	for (size_t i = 0; i < group->count; i++) {
		const struct label *label = group->labels[i];
		int place = label_record_place_of(record, label->header.id);

		/* A disk that lacks a record which it is known to have had counts as rolled back. */
		if (place >= 0 && label->has_blank_log &&
		    strncmp(log_id, label->header.id, strlen(label->header.id)) == 0)
			record->members[place].generation = record->generation;
	}
}

static void renumber_entry(struct legs_entry *entry, uint32_t devices_id)
{
	uint32_t layout_id = entry->layout.devices_id;
	uint64_t hash = bytes_hash(devices_id, &layout_id, sizeof(layout_id));

	/* The log of a mirror that has stopped in the middle of a change may be from before a resync was ordered. */
	entry->log_is_old |=
		!legs_entry_was_used(entry) || entry->returning || entry->only_first_leg_valid;
	entry->layout.devices_id = legs_is_as_configured(entry)
					   ? devices_id
					   : legs_layout_number(hash, devices_id, layout_id);
	entry->configured_id = devices_id;
	entry->epoch++;
}

void label_convert(struct label_record *record, const struct label_group *group)
{
	uint32_t former_id = record->shape.devices_id;
	struct disk_set set;

	assert(label_is_log_of_one_leg(record->members[LEGS_LOG_PLACE].id));
	record->generation++;
	give_up_erased_leg(record, group);
	label_make_stand_in(record->uuid, record->members[LEGS_LOG_PLACE].id);
	label_record_get_set(record, &set);
	set.shape.devices_id = disk_set_next_number(&set, former_id);
	set.generation++;
	disk_set_add_former(&set, former_id);
	label_record_put_set(record, &set);
	disk_set_free(&set);
	if (record->entry.epoch)
		renumber_entry(&record->entry, record->shape.devices_id);
}

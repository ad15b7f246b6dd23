/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/labels/label_update.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"

/* --- reading --- */

static bool is_of(const struct label_disk *disk, const char *uuid)
{
	return disk->label.kind == LABEL_VALID && strcmp(disk->label.header.uuid, uuid) == 0 &&
	       !label_disk_is_clone(disk);
}

static void find_newest(const char *uuid, struct label_reading *reading)
{
	struct label_record saved;
	bool is_saved = label_file_load(uuid, &saved);

	reading->group.count = 0;
	for (size_t i = 0; i < reading->count; i++)
		if (is_of(&reading->disks[i], uuid))
			reading->group.labels[reading->group.count++] = &reading->disks[i].label;
	(void)label_find_newest(&reading->group, is_saved ? &saved : NULL, &reading->newest);
}

void label_reading_take(const char *uuid, unsigned int timeout_ms, struct label_reading *reading)
{
	label_disk_read(reading->disks, reading->count, timeout_ms);
	find_newest(uuid, reading);
	/* Another node may have written to a disk after it was read, and have noted that on a disk that was read later. */
	for (size_t i = 0; i < reading->count; i++) {
		struct label_disk *disk = &reading->disks[i];

		if (is_of(disk, uuid) &&
		    label_judge(&reading->newest, &disk->label) == LABEL_ROLLED_BACK)
			label_disk_read(disk, 1, timeout_ms);
	}
	for (size_t i = reading->group.count; i-- > 0;)
		if (reading->group.labels[i]->kind != LABEL_VALID)
			reading->group.labels[i] = reading->group.labels[--reading->group.count];
}

void label_reading_take_members(const struct label_record *record, uint16_t places,
				unsigned int timeout_ms, struct label_reading *reading)
{
	reading->count = 0;
	for (uint8_t place = 0; place < record->shape.count; place++)
		if ((places & PLACE_BIT(place)) &&
		    label_member_disk(record->members[place].id,
				      reading->disks[reading->count].number) == 0)
			reading->count++;
	label_reading_take(record->uuid, timeout_ms, reading);
}

void label_reading_keep_in_use(struct label_reading *reading, const struct label_record *record)
{
	struct legs_layout layout = label_record_layout(record);
	size_t count = 0;

	for (size_t i = 0; i < reading->count; i++) {
		int place = label_record_place_of(record, reading->disks[i].label.header.id);

		if (place >= 0 && legs_uses(&layout, (uint8_t)place))
			reading->disks[count++] = reading->disks[i];
	}
	reading->count = count;
	find_newest(record->uuid, reading);
}

const struct label_disk *label_reading_find(const struct label_reading *reading, const char *id)
{
	for (size_t i = 0; i < reading->count; i++)
		if (label_disk_is(&reading->disks[i], id) &&
		    !label_disk_is_clone(&reading->disks[i]))
			return &reading->disks[i];
	return NULL;
}

/* --- writing --- */

static uint16_t find_targets(const struct label_reading *reading, const struct label_record *next)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < next->shape.count; place++) {
		const struct label_disk *disk =
			label_reading_find(reading, next->members[place].id);

		if (disk && label_is_target(next, &disk->label))
			places |= PLACE_BIT(place);
	}
	return places;
}

/* Returns the places whose disks have it now. */
static uint16_t write_record(const struct label_reading *reading, const struct label_record *next,
			     uint16_t places, unsigned int timeout_ms)
{
	const struct label_disk *disks[LEGS_MAX] = {0};
	int errors[LEGS_MAX];
	size_t count = 0;

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (places & PLACE_BIT(place))
			disks[count++] = label_reading_find(reading, next->members[place].id);
	if (count)
		label_disk_write_record(disks, count, next, timeout_ms, errors);
	for (size_t i = 0; i < count; i++)
		if (errors[i])
			places &= (uint16_t)~PLACE_BIT(
				label_record_place_of(next, disks[i]->label.header.id));
	return places;
}

int label_update_write(const struct label_reading *reading, struct label_record *next,
		       unsigned int timeout_ms)
{
	struct legs_layout layout = label_record_layout(next);
	uint16_t complete = legs_places_complete(&layout);
	uint16_t targets = find_targets(reading, next);
	uint16_t written;

	for (size_t i = 0; i < reading->group.count; i++)
		label_record_put_wwid(next, &reading->group.labels[i]->header);
	label_next_generation(next, targets);
	written = write_record(reading, next, targets & complete, timeout_ms);
	if (!label_is_secured(next, written))
		return -EIO;
	/* Syncing legs come last: a start may miss one, and a record that only it has would overrule later ones. */
	written |= write_record(reading, next, targets & ~complete, timeout_ms);
	label_note_written(next, written);

	next->generation++;
	label_note_written(next, write_record(reading, next, written, timeout_ms));
	(void)label_file_store(next);
	return 0;
}

static bool is_up_to_date(const struct label_reading *reading, const struct label_record *next)
{
	uint16_t places = find_targets(reading, next);

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((places & PLACE_BIT(place)) &&
		    !label_is_up_to_date(
			    next, &label_reading_find(reading, next->members[place].id)->label))
			return false;
	return label_is_secured(next, places);
}

/* A layout that was only decided on stays out of the labels: the node that knows of it may have been cut off. */
static int choose_next(const struct label_record *daemons, uint32_t layout_id,
		       struct label_record *next)
{
	bool is_same =
		label_record_layout(daemons).devices_id == label_record_layout(next).devices_id;
	struct disk_set set;

	if (daemons->entry.epoch < next->entry.epoch)
		return layout_id && !is_same ? -ESTALE : 0;
	if (!layout_id && !is_same)
		return 0;
	label_record_get_set(daemons, &set);
	(void)label_follow(next, &set, &daemons->entry);
	disk_set_free(&set);
	return 0;
}

bool label_options_apply(const struct label_options *options, struct label_record *record)
{
	uint64_t serial = record->options_serial;

	if (options->set)
		(void)label_set_option(record, options->set, true);
	for (size_t i = 0; i < sizeof(options->cleared) / sizeof(options->cleared[0]); i++)
		if (options->cleared[i])
			(void)label_set_option(record, options->cleared[i], false);
	return record->options_serial != serial;
}

static int update_labels(const struct label_record *daemons, const struct label_update *update,
			 struct label_reading *reading)
{
	struct legs_layout layout = label_record_layout(daemons);
	struct label_record next;
	int error;

	if (update->layout_id && update->layout_id != layout.devices_id)
		return -EBUSY;
	label_reading_take_members(daemons, legs_places_in_use(&layout), update->timeout_ms,
				   reading);
	next = reading->newest;
	error = choose_next(daemons, update->layout_id, &next);
	if (error)
		return error;
	if (update->cluster)
		label_set_owner(&next, update->cluster);
	(void)label_options_apply(&update->options, &next);
	if (update->advances || !is_up_to_date(reading, &next))
		return label_update_write(reading, &next, update->timeout_ms);
	(void)label_file_store(&next);
	return 0;
}

static bool has_spoilt_leg(const struct label_reading *reading)
{
	for (size_t i = 0; i < reading->count; i++) {
		const struct label_disk *disk = &reading->disks[i];

		if (!disk->error && (!is_of(disk, reading->newest.uuid) ||
				     !label_is_target(&reading->newest, &disk->label)))
			return true;
	}
	return false;
}

int label_update_from(const struct label_record *daemons, const struct label_update *update)
{
	struct label_reading *reading = memory_new(1, sizeof(*reading));
	int error = update_labels(daemons, update, reading);

	if (update->checks_legs && has_spoilt_leg(reading))
		error = -EUCLEAN;
	free(reading);
	return error;
}

int label_update(const char *uuid, const struct label_update *update)
{
	struct label_record daemons;

	if (!label_file_load(uuid, &daemons))
		return -ENODATA;
	if (!label_file_follow_daemon(&daemons) && update->layout_id)
		return -EBUSY;
	return label_update_from(&daemons, update);
}

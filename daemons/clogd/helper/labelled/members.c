/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/labelled/members.h"

#include <errno.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"

/* --- devices --- */

/* The device of a disk fails all I/O until the next look has found the disk. */
static bool attach(const char *uuid, const char *name, const char *id, uint8_t place)
{
	char device[DISK_NUMBER_SIZE];

	if (label_member_disk(id, device) == 0)
		return place == LEGS_LOG_PLACE && label_member_attach(uuid, id, NULL, device) == 0;
	return label_member_map(name, id, NULL, device) == 0;
}

bool members_attach(const char *uuid, const struct disk_set *set, const struct disk_list *disks)
{
	bool has_attached = false;
	struct label_record record;

	if (!disks->absent || set->shape.devices_id != disks->shape.devices_id ||
	    !label_file_load(uuid, &record))
		return false;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disk_set_id_at(set, place, LABEL_ID_PREFIX);

		if (disks->absent & PLACE_BIT(place) && label_is_id(id))
			has_attached |= attach(uuid, record.name, id, place);
	}
	return has_attached;
}

void members_detach_former(const struct own_record *record)
{
	/* A daemon that has died between two saves may have to go on with the former disks. */
	if (record->entry.configured_id != record->disks.shape.devices_id)
		return;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = record->former_disks.ids[place];

		if (label_is_id(id) && disk_set_place_of(&record->disks, id) < 0)
			(void)label_member_detach(id);
	}
}

/* --- changes that are due --- */

int members_plan_repair(const char *uuid, const struct own_record *own, struct auto_repair *repair)
{
	struct label_record record;
	struct legs_layout layout;
	int replaced[LEGS_MAX];
	int error = 0;

	*repair = (struct auto_repair){0};
	if (!label_file_load(uuid, &record))
		return 0;
	if (!label_follow(&record, &own->disks, &own->entry))
		return -EBUSY;
	if (record.shape.count - record.shape.spares <= 2)
		return 0;
	layout = label_record_layout(&record);
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const char *id = record.members[place].id;
		char old[DISK_ID_SIZE] = "";
		int result = legs_uses(&layout, place) && label_is_id(id)
				     ? label_member_replaces(id, old)
				     : 0;

		error = result < 0 ? result : error;
		replaced[place] = *old ? label_record_place_of(&record, old) : -1;
	}
	*repair = auto_repair_of_legs(&record, replaced);
	return repair->is_due ? 0 : error;
}

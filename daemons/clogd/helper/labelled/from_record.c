/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/labelled/from_record.h"

#include <string.h>

#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/stack/record_line.h"

/* -1: the device is that of a disk which has left, or stands in for a missing leg. */
static int place_of(const struct disk_devices *disks, const char *device)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (strcmp(disks->numbers[place], device) == 0)
			return place;
	return -1;
}

/* A table keeps its devices open, so their numbers cannot have gone to others. */
static void find_live_places(struct legs_mirror *mirror)
{
	const char *log = mirror_line_log_device(&mirror->live);

	mirror->live_places =
		log && place_of(&mirror->disks, log) == LEGS_LOG_PLACE ? LEGS_LOG_BIT : 0;
	for (size_t i = 0; i < mirror->live.leg_count; i++) {
		mirror->place_of_leg[i] = place_of(&mirror->disks, mirror->live.legs[i].device);
		if (mirror->place_of_leg[i] >= 0)
			mirror->live_places |= PLACE_BIT(mirror->place_of_leg[i]);
	}
}

/* The live table has a present device-set number, but other devices than that stands for. */
static bool is_made_by_hand(const struct legs_request *request, const struct legs_mirror *mirror)
{
	const struct mirror_line *live = &mirror->live;
	size_t found = (size_t)__builtin_popcount(LEGS_PLACES(mirror->live_places));
	bool lacks_log = mirror_line_log_device(live) && !(mirror->live_places & LEGS_LOG_BIT);

	if (live->devices_id == mirror->configured.devices_id)
		return lacks_log || found < live->leg_count;
	return request->has_layout && live->devices_id == request->layout.devices_id &&
	       (lacks_log ||
		legs_places_in_use(&request->layout) != LEGS_PLACES(mirror->live_places));
}

/* The record is copied when the request begins to run, and may have got other disks while the request waited. */
static bool list_disks(const struct legs_request *request, uint32_t live_id, struct disk_list *list)
{
	uint32_t devices_id = request->configured_id ? request->configured_id : live_id;

	label_list_disks(&request->record.disks, list);
	if (list->shape.devices_id != devices_id)
		*list = request->record.former_disks;
	return list->shape.devices_id == devices_id && label_is_on_all_disks(list);
}

int from_record_describe(const struct legs_request *request, struct legs_mirror *mirror)
{
	const struct record_settings settings = record_settings_of_table(&mirror->live);
	struct disk_devices *disks = &mirror->disks;
	struct disk_list list;
	int error;

	if (mirror->kind != MIRROR_LABELLED || !list_disks(request, mirror->live.devices_id, &list))
		return -EMEDIUMTYPE;
	error = label_member_find_devices(&list, disks);
	if (!error && members_attach(request->uuid, &request->record.disks, &disks->list))
		error = label_member_find_devices(&list, disks);
	if (error)
		return error;
	record_line_make(&settings, disks, &mirror->configured);
	find_live_places(mirror);
	mirror->agreed_sectors = list.shape.size_sectors;
	if (disks->list.shape.size_sectors < mirror->table.length_sectors)
		disks->list.shape.size_sectors = mirror->table.length_sectors;
	mirror->unusable = disks->list.absent;
	return is_made_by_hand(request, mirror) ? -EMEDIUMTYPE : 0;
}

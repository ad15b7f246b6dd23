/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/disk_names.h"

#include <string.h>

#include "daemons/clogd/process/log.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

/* The device that clogd keeps for a labelled disk has no name while that is absent. Returns whether `seen` has changed. */
static bool note_present(const struct disk_devices *disks, struct leg_devices *devices,
			 struct seen_disks *seen)
{
	bool has_changed = false;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disks->list.ids[place];
		struct seen_disk disk;

		disk_name(&DISK_ROOTS, disks->numbers[place], devices->names[place]);
		if (!*id || !*devices->names[place] || (place == LEGS_LOG_PLACE && label_is_id(id)))
			continue;
		memcpy(disk.id, id, sizeof(disk.id));
		memcpy(disk.path, devices->names[place], sizeof(disk.path));
		disk_name_wwid(&DISK_ROOTS, disks->numbers[place], disk.wwid);
		has_changed |= disk_set_file_note_seen(seen, &disk);
	}
	return has_changed;
}

/* Only a labelled mirror is started without the administrator's names, and is ever destroyed, which removes the saved file. */
static void keep(struct leg_saves *saves, const char *uuid, const struct seen_disks *seen,
		 bool is_labelled)
{
	struct bytes_buffer file = {0};

	disk_set_file_encode_seen(seen, &file);
	disk_set_file_publish_seen(uuid, file.data, file.size);
	if (is_labelled)
		leg_saves_add(saves, SAVED_SEEN_DISKS, uuid, file.data, file.size);
	bytes_free(&file);
}

void disk_names_follow(struct leg_saves *saves, const struct disk_set *set,
		       const struct disk_devices *disks, struct leg_devices *devices)
{
	const char *uuid = devices->uuid;
	struct label_record record;
	bool is_labelled = label_file_load(uuid, &record);
	bool is_same_set = set->shape.devices_id == disks->list.shape.devices_id;
	struct seen_disks seen;

	memcpy(devices->numbers, disks->numbers, sizeof(devices->numbers));
	disk_set_file_load_seen(uuid, &seen);
	if (note_present(disks, devices, &seen))
		keep(saves, uuid, &seen, is_labelled);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disks->list.ids[place];

		if (!*id && is_same_set)
			id = disk_set_id_at(set, place, LABEL_ID_PREFIX);
		devices->seen[place] =
			*id ? disk_set_file_find_seen(uuid, is_labelled ? &record : NULL, id)
			    : (struct seen_disk){0};
	}
}

static void report_leg(const struct leg_devices *devices, uint8_t place,
		       const struct legs_entry *entry)
{
	const struct seen_disk *seen = &devices->seen[place];
	struct disk_text disk = disk_name_text(devices->names[place], seen->wwid, seen->path);
	const char *name = *disk.text ? disk.text : "absent";

	if (legs_uses(&entry->layout, place))
		log_notice("%s: leg %d (%s) goes into use", devices->uuid, place + 1, name);
	else if (entry->offline & PLACE_BIT(place))
		log_notice("%s: leg %d (%s) was taken out by hand, and goes out of use",
			   devices->uuid, place + 1, name);
	else
		log_warning("%s: leg %d (%s) has failed, and goes out of use", devices->uuid,
			    place + 1, name);
}

void disk_names_report_change(const struct leg_devices *devices, const struct legs_entry *former,
			      const struct legs_entry *entry)
{
	uint16_t changed;

	/* Under another device-set number, a place may be another disk's. */
	if (!devices || !entry->epoch ||
	    (former->epoch && former->configured_id != entry->configured_id))
		return;
	changed = former->epoch ? legs_places_in_use(&former->layout)
				: PLACE_BIT(entry->configured - entry->spares) - 1;
	changed ^= legs_places_in_use(&entry->layout);
	for (uint8_t place = 0; place < entry->configured; place++)
		if (changed & PLACE_BIT(place))
			report_leg(devices, place, entry);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/legs_child_members.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/record/redefine.h"
#include "daemons/clogd/helper/vote/prepare_label.h"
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

bool legs_child_attach_members(const char *uuid, const char *name, const struct disk_list *disks)
{
	bool has_attached = false;
	struct disk_set set;
	uint32_t node;

	if (!disks->absent || !disk_set_file_load(uuid, &set, &node))
		return false;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disk_set_id_at(&set, place, LABEL_ID_PREFIX);

		if (disks->absent & (1U << place) &&
		    set.shape.devices_id == disks->shape.devices_id && label_is_id(id) &&
		    label_mirror_is_labelled(uuid))
			has_attached |= attach(uuid, name, id, place);
	}
	disk_set_free(&set);
	return has_attached;
}

void legs_child_detach_former(const struct next_table *next)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (label_is_id(next->leaving[place]))
			(void)label_member_detach(next->leaving[place]);
}

/* --- redefinitions that are due --- */

/* NULL: the log stays where it is. */
static const char *find_leg_for_log(const struct label_record *record,
				    const struct legs_layout *layout)
{
	const char *log = record->members[LEGS_LOG_PLACE].id;
	const char *found = NULL;

	if (!label_is_id(log))
		return NULL;
	for (uint8_t i = layout->count; i-- > 0;) {
		const char *id = record->members[layout->places[i]].id;

		if (label_is_log_of(log, id))
			return NULL;
		if (i < layout->complete && label_is_id(id))
			found = id;
	}
	return found;
}

/* Masks of places. */
struct replacements {
	uint16_t begun; /* a leg in use is the successor of these */
	uint16_t done;  /* and it is complete */
};

/* Returns 0, or the negative errno of a label that cannot be read. */
static int find_replacements(const struct label_record *record, const struct legs_layout *layout,
			     struct replacements *found)
{
	int error = 0;

	for (uint8_t i = 0; i < layout->count && record->shape.count - record->shape.spares > 2;
	     i++) {
		const char *id = record->members[layout->places[i]].id;
		char old[DISK_ID_SIZE] = "";
		int result = label_is_id(id) ? label_member_replaces(id, old) : 0;
		int place = *old ? label_record_place_of(record, old) : -1;

		if (result < 0)
			error = result;
		if (place < 0)
			continue;
		found->begun |= PLACE_BIT(place);
		if (i < layout->complete)
			found->done |= PLACE_BIT(place);
	}
	return error;
}

static int become_clogctl(const char *uuid, const char *action, const char *leg, const char *disk)
{
	char path[PATH_MAX];

	prepare_find_clogctl(path);
	if (dup2(STDOUT_FILENO, STDERR_FILENO) >= 0)
		execlp(path, "clogctl", "leg", "--", uuid, action, leg, disk, (char *)NULL);
	return -errno;
}

int legs_child_tend(const char *uuid, uint16_t *kept)
{
	struct label_record record;
	struct legs_layout layout;
	struct replacements replacements = {0};
	const char *leg;
	int error;

	*kept = 0;
	if (!label_file_load(uuid, &record))
		return 0;
	if (!label_file_follow_daemon(&record))
		return -EBUSY;
	layout = label_record_layout(&record);
	leg = find_leg_for_log(&record, &layout);
	if (leg)
		return become_clogctl(uuid, "replace", "log", leg);
	error = find_replacements(&record, &layout, &replacements);
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (replacements.done & PLACE_BIT(place) &&
		    redefine_may_drop_replaced(&layout, record.shape.count - record.shape.spares,
					       replacements.begun, place))
			return become_clogctl(uuid, "remove", record.members[place].id, NULL);
	*kept = replacements.done;
	return error;
}

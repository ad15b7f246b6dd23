/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine_label.h"

#include <string.h>

#include "cluster/state/record/redefine.h"
#include "daemons/shared/labels/label_member.h"

bool redefine_label_read(const struct defined_mirror *mirror, const char *path, struct label *label)
{
	struct label_disk disk = {0};

	if (!mirror->has_labels || !disk_scan_resolve(path, disk.number))
		return false;
	label_disk_read(&disk, 1, LABEL_DISK_PATIENT_MS);
	*label = disk.label;
	return label->kind == LABEL_VALID && strcmp(label->header.uuid, mirror->uuid) == 0 &&
	       !label_disk_is_clone(&disk);
}

enum disk_relation redefine_label_relation(const struct defined_mirror *mirror, const char *path,
					   struct label *label)
{
	if (!redefine_label_read(mirror, path, label))
		return RELATION_NONE;
	if (disk_set_place_of(&mirror->set, label->header.id) >= 0)
		return RELATION_MEMBER;
	if (label->record.generation &&
	    !disk_set_knows_number(&mirror->set, label->record.shape.devices_id))
		return RELATION_LATER;
	return RELATION_STRAY;
}

/* A spare has no copy of the log while it is not in use. */
static bool has_labelled_leg(const struct disk_set *disks, const struct redefinition *redefinition)
{
	uint16_t labelled = label_labelled_legs(disks);

	for (uint8_t place = 0; place < redefinition->shape.count - redefinition->shape.spares;
	     place++)
		if (redefinition->sources[place] == DISK_IS_NEW ||
		    labelled & PLACE_BIT(redefinition->sources[place]))
			return true;
	return false;
}

bool redefine_label_keep_log(const struct defined_mirror *mirror, struct redefine_plan *plan)
{
	const struct redefinition *redefinition = &plan->redefinition;
	bool needs_room = label_has_log_on_legs(&mirror->set) ||
			  (redefinition_new_places(redefinition) & LEGS_LOG_BIT &&
			   !plan->paths[LEGS_LOG_PLACE]);

	return !needs_room || has_labelled_leg(&mirror->set, redefinition) ||
	       redefine_plan_refuse(plan, "no leg of the mirror would have a label, and so room "
					  "for the log: add one first");
}

static bool write_label(const struct defined_mirror *mirror, struct redefine_plan *plan,
			const char *path, char id[DISK_ID_SIZE])
{
	const char *replaces = plan->replaces ? plan->replaces : "";
	char number[DISK_NUMBER_SIZE];

	(void)disk_scan_resolve(path, number);
	return label_member_create(mirror->uuid, number, plan->redefinition.shape.size_sectors,
				   replaces, id, plan->reason, sizeof(plan->reason)) == 0;
}

bool redefine_label_write(const struct defined_mirror *mirror, struct redefine_plan *plan,
			  char labels[DISK_PLACES][DISK_ID_SIZE])
{
	const struct redefinition *redefinition = &plan->redefinition;

	memset(labels, 0, sizeof(labels[0]) * DISK_PLACES);
	for (uint8_t place = 0; place < redefinition->shape.count; place++)
		if (plan->paths[place] &&
		    !write_label(mirror, plan, plan->paths[place], labels[place]))
			return false;
	if (redefinition_new_places(redefinition) & LEGS_LOG_BIT && !plan->paths[LEGS_LOG_PLACE])
		label_make_stand_in(mirror->uuid, labels[LEGS_LOG_PLACE]);
	return true;
}

void redefine_label_erase(const struct redefine_plan *plan, char labels[DISK_PLACES][DISK_ID_SIZE])
{
	char number[DISK_NUMBER_SIZE];

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (*labels[place] && disk_scan_resolve(plan->paths[place], number))
			(void)label_disk_erase(number, labels[place]);
}

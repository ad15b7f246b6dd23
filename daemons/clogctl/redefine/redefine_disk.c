/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine_disk.h"

#include <errno.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <time.h>

#include "daemons/clogctl/disks/disk_extent.h"
#include "daemons/clogctl/disks/disk_loss.h"
#include "daemons/clogctl/redefine/redefine_label.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/clogctl/tables/block_device.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/disks/new_disk.h"

/* For how long after it has written its token a command may yet make the disk part of its mirror. */
#define CLAIM_S 60

uint64_t redefine_disk_purpose(const struct defined_mirror *mirror)
{
	return bytes_hash(BYTES_HASH_START, mirror->uuid, strlen(mirror->uuid));
}

/* --- the mirror's own disks --- */

static bool lies_on(const struct table_device *device, uint64_t number)
{
	for (size_t i = 0; i < device->below_count; i++)
		if (device->below[i] == number)
			return true;
	return false;
}

/* `other`: MAJOR:MINOR, or "". */
static bool shares(const struct table_device *device, const char *other)
{
	struct table_device used = {0};
	unsigned major_number;
	unsigned minor_number;

	if (!device_node_parse(other, &major_number, &minor_number))
		return false;
	used.number = makedev(major_number, minor_number);
	block_device_find_below("/sys", used.number, &used);
	return device->number == used.number || lies_on(device, used.number) ||
	       lies_on(&used, device->number);
}

/* A leg that leaves may come back as a new disk, if it is not in use. */
static bool check_mirror(const struct table_device *device, const struct defined_mirror *mirror,
			 struct redefine_plan *plan)
{
	const struct mirror_shape *shape = &mirror->shape;

	for (uint8_t place = 0; place < shape->count; place++) {
		if (!memchr(plan->redefinition.sources, place, DISK_PLACES) ||
		    !shares(device, mirror->disks.numbers[place]))
			continue;
		if (place < shape->count - shape->spares)
			return redefine_plan_refuse(plan,
						    "%s is leg %d of this mirror, or on the same "
						    "disk: name another disk",
						    device->path, place + 1);
		return redefine_plan_refuse(plan,
					    "%s is a spare of this mirror: clogd uses it by itself "
					    "when a leg has failed",
					    device->path);
	}
	return !shares(device, mirror->disks.numbers[LEGS_LOG_PLACE]) ||
	       redefine_plan_refuse(plan, "%s has the log of this mirror: name another disk",
				    device->path);
}

/* A leg that is being replaced stays in the plan until its successor is complete. */
static void add_shared_disks(const struct table_device *device, const struct defined_mirror *mirror,
			     const struct redefine_plan *plan, struct guard *guard)
{
	struct disk_extent own;

	disk_extent_find_whole(LEG_DISK_SYSFS, device->number, &own);
	for (uint8_t place = 0; place < mirror->shape.count; place++) {
		struct disk_extent other;
		unsigned major_number;
		unsigned minor_number;
		char leg[16];

		if (!memchr(plan->redefinition.sources, place, DISK_PLACES) ||
		    (plan->replaces &&
		     strcmp(plan->replaces, mirror->disks.list.ids[place]) == 0) ||
		    !device_node_parse(mirror->disks.numbers[place], &major_number, &minor_number))
			continue;
		disk_extent_find_whole(LEG_DISK_SYSFS, makedev(major_number, minor_number), &other);
		(void)snprintf(leg, sizeof(leg), "leg %d", place + 1);
		if (disk_extents_overlap(&own, &other))
			disk_loss_add_shared(guard, device->path, leg);
	}
}

/* --- what is on it --- */

static bool is_recent(const struct new_disk_token *token)
{
	return token->value && token->written_s + CLAIM_S > (uint64_t)time(NULL);
}

/* It was a leg before, and still has the UUID of the file system on the leg that will be copied to it. */
static bool has_mirrors_signature(const struct defined_mirror *mirror,
				  const struct redefine_plan *plan,
				  const struct disk_signature *own)
{
	uint8_t first = plan->redefinition.sources[0];
	struct disk_signature leg;

	return first != DISK_IS_NEW && *own->uuid &&
	       disk_probe_signature(mirror->disks.numbers[first], 0, 0, LABEL_DISK_PATIENT_MS,
				    &leg) == 0 &&
	       strcmp(own->type, leg.type) == 0 && strcmp(own->uuid, leg.uuid) == 0;
}

/* It has nothing but what this mirror has put there, or what the command may overwrite without asking. */
static bool is_expendable(const struct defined_mirror *mirror, const struct redefine_plan *plan,
			  const struct disk_contents *contents, enum redefine_overwrite overwrite)
{
	enum disk_log log =
		disk_content_log(contents->first_block, mirror->uuid, mirror->shape.devices_id);
	struct new_disk_token token = new_disk_token_decode(contents->first_block);

	if (log == DISK_LOG_OTHERS)
		return false;
	if (*contents->signature.type)
		return overwrite == OVERWRITE_UNKNOWN_DATA &&
		       has_mirrors_signature(mirror, plan, &contents->signature);
	/* The command on another node has checked it, and its token may hide that the rest is a former log. */
	if (is_recent(&token) && token.purpose == redefine_disk_purpose(mirror))
		return true;
	return overwrite == OVERWRITE_UNKNOWN_DATA || log == DISK_LOG_OWN;
}

static bool check_content(const struct defined_mirror *mirror, struct redefine_plan *plan,
			  uint8_t place, enum redefine_overwrite overwrite, struct guard *guard)
{
	const struct mirror_shape *shape = &plan->redefinition.shape;
	const char *path = plan->paths[place];
	bool is_spare = place >= shape->count - shape->spares && place != LEGS_LOG_PLACE;
	struct label label = {0};
	enum disk_relation relation = redefine_label_relation(mirror, path, &label);
	struct disk_contents contents;
	struct new_disk_token token;

	disk_loss_read(path, &label, &contents);
	if (contents.error)
		return redefine_plan_refuse(plan, "%s cannot be read: %s", path,
					    label_disk_error_text(contents.error));
	if (relation == RELATION_NONE && label.kind == LABEL_VALID &&
	    strcmp(label.header.uuid, mirror->uuid) != 0 &&
	    labelled_find_use(&label) == LABELLED_IN_USE)
		return redefine_plan_refuse(
			plan, "%s is in use: it belongs to the mirror %s, which is up", path,
			label.header.name);
	token = new_disk_token_decode(contents.first_block);
	/* Mirrors may share a spare. */
	if (!is_spare && is_recent(&token) && token.purpose != redefine_disk_purpose(mirror))
		return redefine_plan_refuse(plan,
					    "%s was just named for another mirror: name another "
					    "disk, or try again in a minute",
					    path);
	/* The token of an interrupted command makes a label look overwritten. */
	if (relation == RELATION_STRAY && (!label.is_overwritten || token.value))
		return true;
	if (relation == RELATION_LATER)
		guard_add_loss(guard,
			       "%s joined this mirror without this node's knowledge, and may have "
			       "its newest data (see 'clogctl examine'), which would be lost",
			       path);
	else if (!is_expendable(mirror, plan, &contents, overwrite))
		disk_loss_add(guard, path, &label, &contents, "");
	return true;
}

bool redefine_disk_check(const struct defined_mirror *mirror, struct redefine_plan *plan,
			 uint8_t place, enum redefine_overwrite overwrite, struct guard *guard)
{
	const struct disk_needs needs = {
		.is_log = place == LEGS_LOG_PLACE,
		.gets_label = mirror->has_labels,
		.size_sectors = plan->redefinition.shape.size_sectors,
		.region_sectors = mirror_line_region_size(&mirror->line),
		.sector_bytes = mirror->shape.sector_bytes,
	};
	const char *path = plan->paths[place];
	char number[DISK_NUMBER_SIZE];
	struct table_device device;
	int error = block_device_look_up(path, &device);

	if (error)
		return redefine_plan_refuse(plan, "%s: %s; name a disk that this node has", path,
					    error == -ENOTBLK ? "not a block device"
							      : strerror(-error));
	(void)snprintf(number, sizeof(number), "%u:%u", major(device.number), minor(device.number));
	if (!check_mirror(&device, mirror, plan))
		return false;
	if (place != LEGS_LOG_PLACE)
		add_shared_disks(&device, mirror, plan, guard);
	return new_disk_fits(path, device.bytes / SECTOR_BYTES, device.block_bytes, &needs,
			     plan->reason, sizeof(plan->reason)) &&
	       new_disk_is_free(path, number, plan->reason, sizeof(plan->reason)) &&
	       check_content(mirror, plan, place, overwrite, guard);
}

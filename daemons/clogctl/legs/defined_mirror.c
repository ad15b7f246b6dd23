/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/defined_mirror.h"

#include <errno.h>
#include <string.h>

#include "common/printable.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/disks/new_disk.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/tables/next_table.h"

int defined_mirror_ask(const struct command *command, const char *word, uint64_t limit_ms,
		       struct defined_mirror *mirror)
{
	char *words[] = {(char *)(uintptr_t)word};
	int failed;

	memset(mirror, 0, sizeof(*mirror));
	failed = command_await_logs(command, words, 1, log_is_changing, limit_ms, &mirror->status);
	if (failed)
		return failed;
	mirror->log = &mirror->status.logs[0];
	mirror->has_labels = label_mirror_is_labelled(mirror->log->uuid);
	return 0;
}

void defined_mirror_free(struct defined_mirror *mirror)
{
	status_free(&mirror->status);
	disk_set_free(&mirror->set);
}

static int find_device(const char *printable_uuid, struct device_entry *found)
{
	char printable[ULOG_UUID_SIZE * PRINTABLE_GROWTH];
	struct device_list list = {0};
	int error = device_dm_scan(&list);

	if (!error)
		error = -ENOENT;
	for (size_t i = 0; i < list.count && error == -ENOENT; i++) {
		printable_copy(printable, sizeof(printable), list.entries[i].uuid);
		if (strcmp(printable, printable_uuid) != 0)
			continue;
		*found = list.entries[i];
		error = 0;
	}
	device_list_free(&list);
	return error;
}

/* `line` has its legs in their usual order. */
static void name_disks(const struct mirror_line *line, struct disk_devices *disks)
{
	const char *log = mirror_line_log_device(line);
	char number[DISK_NUMBER_SIZE];

	*disks = (struct disk_devices){
		.list.shape = {.devices_id = line->devices_id,
			       .count = (uint8_t)(line->leg_count + line->spare_count),
			       .spares = (uint8_t)line->spare_count,
			       .has_log = log != NULL}};
	for (uint8_t place = 0; place < disks->list.shape.count; place++)
		disk_scan_put(&DISK_ROOTS, disks, place,
			      place < line->leg_count ? line->legs[place].device
						      : line->spares[place - line->leg_count]);
	if (!log)
		return;
	(void)disk_scan_resolve(log, number);
	disk_scan_put(&DISK_ROOTS, disks, LEGS_LOG_PLACE, number);
}

/* Replaces the devices of labelled disks by the disks themselves. */
static void look_below_members(struct disk_devices *disks)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disks->list.ids[place];

		if (label_is_id(id) && place == LEGS_LOG_PLACE)
			*disks->numbers[place] = '\0'; /* the disk counts as a leg */
		else if (label_is_id(id))
			(void)label_member_disk(id, disks->numbers[place]);
	}
}

/* --- from the administrator's table --- */

/* A disk that is not in use may have gone since the table was saved, and its number may be another one's. */
static void choose_disks(struct defined_mirror *mirror, uint32_t node)
{
	enum disk_source sources[DISK_PLACES];

	disk_scan_choose(&DISK_ROOTS, &mirror->set, node, &mirror->disks, sources);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (sources[place] == DISK_STRANGER)
			disk_scan_put(&DISK_ROOTS, &mirror->disks, place, "");
	look_below_members(&mirror->disks);
}

/* Returns the size that the redefinition has given the mirror; 0: none is known. */
static uint64_t take_next_table(struct defined_mirror *mirror)
{
	struct mirror_line base;
	struct next_table next;
	uint64_t agreed_sectors = next_table_load(mirror->uuid, mirror->line.devices_id, &next)
					  ? next_table_agreed_sectors(&mirror->set, &next)
					  : 0;

	if (!agreed_sectors || next.base_id == next.devices_id ||
	    mirror_line_parse(next.base.parameters, &base))
		return agreed_sectors;
	mirror->last.base_id = next.base_id;
	memcpy(mirror->last.sources, next.sources, DISK_PLACES);
	name_disks(&base, &mirror->last.disks);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (*next.leaving[place])
			memcpy(mirror->last.disks.list.ids[place], next.leaving[place],
			       DISK_ID_SIZE);
	return agreed_sectors;
}

static int read_from_table(struct defined_mirror *mirror, uint32_t devices_id, uint32_t node)
{
	if (mirror->line.devices_id != devices_id) {
		struct dm_table configured;
		int error = next_table_find_configured(mirror->uuid, devices_id, &configured);

		if (!error)
			error = mirror_line_parse(configured.parameters, &mirror->line);
		if (error)
			return error;
	}
	mirror_line_put_in_order(&mirror->line);
	name_disks(&mirror->line, &mirror->disks);
	if (mirror->set.shape.devices_id == devices_id)
		choose_disks(mirror, node);
	mirror->shape = mirror->disks.list.shape;
	mirror->shape.size_sectors = take_next_table(mirror);
	return 0;
}

/* --- from the record --- */

static void take_former_disks(struct defined_mirror *mirror, const struct disk_list *present)
{
	struct disk_devices *disks = &mirror->last.disks;
	struct disk_set former;
	uint32_t node;

	if (!disk_set_file_load_former(mirror->uuid, &former, &node))
		return;
	mirror->last.base_id = former.shape.devices_id;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		int source = disk_set_place_of(&former, present->ids[place]);

		mirror->last.sources[place] = source < 0 ? DISK_IS_NEW : (uint8_t)source;
	}
	label_list_disks(&former, &disks->list);
	/* Only the disk itself can stand for one that has no label. */
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = disks->list.ids[place];

		if (*id && !label_is_id(id) &&
		    !disk_scan_find_wwid(&DISK_ROOTS, id, disks->numbers[place]))
			*disks->numbers[place] = '\0';
	}
	disk_set_free(&former);
}

static int read_from_record(struct defined_mirror *mirror, const struct disk_list *list)
{
	int error = label_member_find_devices(list, &mirror->disks);

	if (error)
		return error;
	look_below_members(&mirror->disks);
	take_former_disks(mirror, list);
	mirror->shape = list->shape;
	return 0;
}

/* --- both --- */

int defined_mirror_read(struct defined_mirror *mirror)
{
	uint32_t devices_id = (uint32_t)mirror->log->devices_id;
	struct device_entry device;
	struct dm_table live;
	struct disk_list list;
	uint32_t sector_bytes;
	uint32_t node = 0;
	bool is_split;
	int error;

	device_dm_init();
	error = find_device(mirror->log->uuid, &device);
	if (!error)
		error = split_names_find(device.name, &mirror->names, &is_split);
	if (!error)
		error = dm_table_read(device.name, false, &live);
	if (!error)
		error = mirror_line_parse(live.parameters, &mirror->line);
	if (error)
		return error;
	memcpy(mirror->uuid, device.uuid, sizeof(mirror->uuid));
	sector_bytes = leg_disk_mirror_sector_bytes(LEG_DISK_SYSFS, &mirror->line);
	disk_set_file_load_paths(mirror->uuid, devices_id, &mirror->paths);
	(void)disk_set_file_load(mirror->uuid, &mirror->set, &node);
	label_list_disks(&mirror->set, &list);
	mirror->is_from_record = mirror_line_has_word(&mirror->line, LOGARGS_LABELLED) &&
				 list.shape.devices_id == devices_id &&
				 label_is_on_all_disks(&list);
	error = mirror->is_from_record ? read_from_record(mirror, &list)
				       : read_from_table(mirror, devices_id, node);
	if (mirror->shape.size_sectors < live.length_sectors)
		mirror->shape.size_sectors = live.length_sectors;
	mirror->shape.sector_bytes = sector_bytes;
	return error;
}

int defined_mirror_got(const struct defined_mirror *mirror, const char *path)
{
	char number[DISK_NUMBER_SIZE];

	if (!mirror->last.base_id || !disk_scan_resolve(path, number))
		return -1;
	new_disk_topmost(&DISK_ROOTS, number);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror->last.sources[place] == DISK_IS_NEW &&
		    strcmp(mirror->disks.numbers[place], number) == 0)
			return place;
	return -1;
}

bool defined_mirror_lost(const struct defined_mirror *mirror, uint8_t former_place)
{
	return former_place < DISK_PLACES &&
	       mirror_shape_places(&mirror->last.disks.list.shape) & (1U << former_place) &&
	       !memchr(mirror->last.sources, former_place, DISK_PLACES);
}

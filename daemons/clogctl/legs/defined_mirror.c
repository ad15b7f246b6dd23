/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/defined_mirror.h"

#include <errno.h>
#include <string.h>

#include "common/printable.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/disks/new_disk.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/labels/label_member.h"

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

/* A disk that is not in use may have gone since the table was saved, and its number may be another one's. */
static void find_disks(struct defined_mirror *mirror)
{
	enum disk_source sources[DISK_PLACES];
	uint32_t node;

	name_disks(&mirror->line, &mirror->disks);
	disk_set_file_load_paths(mirror->uuid, mirror->line.devices_id, &mirror->paths);
	if (!disk_set_file_load(mirror->uuid, &mirror->set, &node) ||
	    mirror->set.shape.devices_id != mirror->line.devices_id)
		return;
	disk_scan_choose(&DISK_ROOTS, &mirror->set, node, &mirror->disks, sources);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = mirror->disks.list.ids[place];

		if (sources[place] == DISK_STRANGER)
			disk_scan_put(&DISK_ROOTS, &mirror->disks, place, "");
		else if (label_is_id(id) && place == LEGS_LOG_PLACE)
			*mirror->disks.numbers[place] = '\0'; /* the disk counts as a leg */
		else if (label_is_id(id))
			(void)label_member_disk(id, mirror->disks.numbers[place]);
	}
}

static void find_last(struct defined_mirror *mirror)
{
	uint64_t agreed_sectors = 0;

	if (next_table_load(mirror->uuid, mirror->shape.devices_id, &mirror->last))
		agreed_sectors = next_table_agreed_sectors(&mirror->set, &mirror->last);
	if (mirror->shape.size_sectors < agreed_sectors)
		mirror->shape.size_sectors = agreed_sectors;
	if (!agreed_sectors || mirror->last.base_id == mirror->last.devices_id)
		mirror->last.base_id = 0;
}

int defined_mirror_read(struct defined_mirror *mirror)
{
	uint32_t devices_id = (uint32_t)mirror->log->devices_id;
	struct device_entry device;
	struct dm_table live;
	struct dm_table configured;
	uint32_t sector_bytes;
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
	if (mirror->line.devices_id != devices_id) {
		error = next_table_find_configured(mirror->uuid, devices_id, &configured);
		if (!error)
			error = mirror_line_parse(configured.parameters, &mirror->line);
		if (error)
			return error;
	}
	mirror_line_put_in_order(&mirror->line);
	find_disks(mirror);
	mirror->shape = mirror->disks.list.shape;
	mirror->shape.size_sectors = live.length_sectors;
	mirror->shape.sector_bytes = sector_bytes;
	find_last(mirror);
	return 0;
}

void defined_mirror_former(const struct defined_mirror *mirror, struct disk_devices *disks,
			   struct disk_paths *paths)
{
	struct mirror_line line;

	*disks = (struct disk_devices){0};
	disk_set_file_load_paths(mirror->uuid, mirror->last.base_id, paths);
	if (mirror->last.base_id && mirror_line_parse(mirror->last.base.parameters, &line) == 0)
		name_disks(&line, disks);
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
	struct disk_devices former;
	struct disk_paths paths;

	defined_mirror_former(mirror, &former, &paths);
	return former_place < DISK_PLACES &&
	       mirror_shape_places(&former.list.shape) & (1U << former_place) &&
	       !memchr(mirror->last.sources, former_place, DISK_PLACES);
}

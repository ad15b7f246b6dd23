/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/tables/stage.h"

#include <string.h>

#include "daemons/shared/tables/next_table.h"

#define LOG_PATH_MAX 128 /* the kernel has room for 331 characters of the log's words */

struct staging {
	const struct redefine_text *text;
	const struct disk_devices *found;
	struct disk_paths paths; /* by the present places */
};

/* A log device is named by its path if it can be: that stays the same when the disk comes back under another number. */
static const char *name_new_log(const char *path, const char *number)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+:=@";

	return *path && strlen(path) <= LOG_PATH_MAX && !path[strspn(path, plain)] ? path : number;
}

/* The name of a new disk is kept only if it leads to that disk on this node too. */
static void name_places(const struct staging *staging, struct next_table *next)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *path = staging->text->disks[place].path;
		char number[DISK_NUMBER_SIZE];

		if (next->sources[place] != DISK_IS_NEW)
			path = staging->paths.paths[next->sources[place]];
		else if (*path != '/' || !disk_scan_resolve(path, number) ||
			 strcmp(number, staging->found->numbers[place]) != 0)
			continue;
		memcpy(next->paths.paths[place], path, DISK_PATH_SIZE);
	}
}

static int render(const struct staging *staging, struct next_table *next)
{
	const struct mirror_shape *shape = &staging->text->redefinition.shape;
	struct mirror_leg legs[LEGS_MAX];
	struct mirror_line line;
	const char *log;
	int error = mirror_line_parse(next->base.parameters, &line);

	if (error)
		return error;
	mirror_line_add_spares(&line);
	line.spare_count = 0;
	for (uint8_t place = 0; place < shape->count; place++) {
		legs[place] = next->sources[place] == DISK_IS_NEW
				      ? (struct mirror_leg){staging->found->numbers[place], "0"}
				      : line.legs[next->sources[place]];
		if (place < shape->count - shape->spares)
			continue;
		/* A table has no offset for a spare. */
		if (strcmp(legs[place].offset, "0") != 0)
			return -EINVAL;
		line.spares[line.spare_count++] = legs[place].device;
	}
	log = next->sources[LEGS_LOG_PLACE] == DISK_IS_NEW
		      ? name_new_log(next->paths.paths[LEGS_LOG_PLACE],
				     staging->found->numbers[LEGS_LOG_PLACE])
		      : mirror_line_log_device(&line);
	mirror_line_set_log(&line, shape->has_log ? log : NULL, staging->text->switches);
	return mirror_line_render(&line, shape->devices_id, false, legs,
				  shape->count - shape->spares, next->table.parameters);
}

int stage_next_table(uint64_t serial, const struct legs_mirror *mirror,
		     const struct redefine_text *text, const struct disk_devices *found)
{
	const struct redefinition *redefinition = &text->redefinition;
	struct staging staging = {.text = text, .found = found};
	struct next_table next = {
		.base_id = redefinition->base_id,
		.base_live_id = mirror->live.devices_id,
		.devices_id = redefinition->shape.devices_id,
		.base = mirror->configured_table,
		.table.length_sectors = redefinition->shape.size_sectors,
	};
	int error;

	memcpy(next.sources, redefinition->sources, sizeof(next.sources));
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (!memchr(next.sources, place, DISK_PLACES))
			memcpy(next.leaving[place], mirror->disks.list.ids[place], DISK_ID_SIZE);
	disk_set_file_load_paths(mirror->live.uuid, redefinition->base_id, &staging.paths);
	name_places(&staging, &next);
	error = render(&staging, &next);
	return error ? error : next_table_stage(mirror->live.uuid, serial, &next);
}

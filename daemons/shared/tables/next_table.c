/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/tables/next_table.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/files/mirror_file.h"
#include "daemons/shared/tables/table_cache.h"

#define ENDING ".next"
/* Holds the size of the next table once the live table has had it. */
#define GROWN_ENDING ".grown"
#define ENDING_SIZE  24
#define VERSION      1

/* --- the file --- */

static int store(const char *uuid, const char *ending, const struct next_table *next)
{
	struct bytes_buffer buffer = {0};
	int error;

	bytes_put_u8(&buffer, VERSION);
	bytes_put_u32(&buffer, next->base_id);
	bytes_put_u32(&buffer, next->base_live_id);
	bytes_put_u32(&buffer, next->devices_id);
	bytes_put_u64(&buffer, next->table.length_sectors);
	bytes_put_text(&buffer, next->base.parameters);
	bytes_put_text(&buffer, next->table.parameters);
	for (size_t place = 0; place < DISK_PLACES; place++) {
		bytes_put_u8(&buffer, next->sources[place]);
		bytes_put_text(&buffer, next->paths.paths[place]);
		bytes_put_text(&buffer, next->leaving[place]);
	}
	error = mirror_file_write(uuid, ending, buffer.data, buffer.size);
	bytes_free(&buffer);
	return error;
}

static bool load(const char *uuid, const char *ending, struct next_table *next)
{
	uint8_t bytes[sizeof(*next)];
	struct bytes_reader reader;

	*next = (struct next_table){.base.type = "mirror", .table.type = "mirror"};
	bytes_reader_init(&reader, bytes, mirror_file_read(uuid, ending, bytes, sizeof(bytes)));
	if (bytes_get_u8(&reader) != VERSION)
		return false;
	next->base_id = bytes_get_u32(&reader);
	next->base_live_id = bytes_get_u32(&reader);
	next->devices_id = bytes_get_u32(&reader);
	next->table.length_sectors = bytes_get_u64(&reader);
	bytes_get_text(&reader, next->base.parameters, sizeof(next->base.parameters));
	bytes_get_text(&reader, next->table.parameters, sizeof(next->table.parameters));
	for (size_t place = 0; place < DISK_PLACES; place++) {
		next->sources[place] = bytes_get_u8(&reader);
		bytes_get_text(&reader, next->paths.paths[place], DISK_PATH_SIZE);
		bytes_get_text(&reader, next->leaving[place], DISK_ID_SIZE);
	}
	return bytes_reader_done(&reader);
}

static const char *name_staged(uint64_t serial, char ending[ENDING_SIZE])
{
	(void)snprintf(ending, ENDING_SIZE, ENDING "-%" PRIx64, serial);
	return ending;
}

int next_table_stage(const char *uuid, uint64_t serial, const struct next_table *next)
{
	char ending[ENDING_SIZE];

	return store(uuid, name_staged(serial, ending), next);
}

int next_table_adopt(const char *uuid, uint64_t serial)
{
	const char *paths[DISK_PLACES];
	char ending[ENDING_SIZE];
	struct next_table next;
	int error;

	if (!mirror_file_exists(uuid, name_staged(serial, ending)))
		return -ENOENT;
	if (!load(uuid, ending, &next))
		return -ENODATA;
	for (size_t place = 0; place < DISK_PLACES; place++)
		paths[place] = next.paths.paths[place];
	mirror_file_remove(uuid, GROWN_ENDING);
	error = disk_set_file_store_paths(uuid, next.devices_id, paths);
	return error ? error : store(uuid, ENDING, &next);
}

void next_table_discard(const char *uuid, uint64_t serial)
{
	char ending[ENDING_SIZE];

	mirror_file_remove(uuid, name_staged(serial, ending));
}

void next_table_remove(const char *uuid)
{
	mirror_file_remove(uuid, ENDING);
	mirror_file_remove(uuid, GROWN_ENDING);
}

bool next_table_load(const char *uuid, uint32_t devices_id, struct next_table *next)
{
	return load(uuid, ENDING, next) && next->devices_id == devices_id;
}

/* --- what follows from it --- */

int next_table_find_configured(const char *uuid, uint32_t devices_id, struct dm_table *table)
{
	struct mirror_line line;
	struct next_table next;

	if (table_cache_load(uuid, table) == 0 &&
	    mirror_line_parse(table->parameters, &line) == 0 && line.devices_id == devices_id)
		return 0;
	if (!next_table_load(uuid, devices_id, &next))
		return -ENODATA;
	*table = next.table;
	table_cache_store(uuid, table);
	return 0;
}

static bool has_all_identities(const struct disk_set *set)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&set->shape) & (1U << place) &&
		    !*disk_set_id_at(set, place, ""))
			return false;
	return true;
}

/* A disk set does not tell where on its disk a leg begins. */
static int render_without_devices(const struct mirror_shape *shape, const char *live,
				  char parameters[MIRROR_LINE_SIZE])
{
	struct mirror_leg legs[LEGS_MAX];
	struct mirror_line line;

	if (mirror_line_parse(live, &line) < 0)
		return -ENODATA;
	for (size_t i = 0; i < line.leg_count; i++)
		if (strcmp(line.legs[i].offset, "0") != 0)
			return -ENODATA;
	for (size_t i = 0; i < LEGS_MAX; i++) {
		legs[i] = (struct mirror_leg){.device = MIRROR_NO_DEVICE, .offset = "0"};
		line.spares[i] = MIRROR_NO_DEVICE;
	}
	line.spare_count = shape->spares;
	line.first_leg = 0;
	mirror_line_set_log(&line, shape->has_log ? MIRROR_NO_DEVICE : NULL,
			    mirror_line_switches(&line));
	return mirror_line_render(&line, shape->devices_id, false, legs,
				  shape->count - shape->spares, parameters);
}

int next_table_derive(const char *uuid, const struct disk_set *set, const struct dm_table *live)
{
	struct next_table next = {.devices_id = set->shape.devices_id};
	struct mirror_line line;
	int error;

	if (!has_all_identities(set) || set->shape.size_sectors < live->length_sectors ||
	    mirror_line_parse(live->parameters, &line))
		return -ENODATA;
	next.base_live_id = line.devices_id;
	next.table.length_sectors = set->shape.size_sectors;
	memset(next.sources, DISK_IS_NEW, sizeof(next.sources));
	error = render_without_devices(&set->shape, live->parameters, next.table.parameters);
	if (error)
		return error;
	table_cache_store_disks(uuid, NULL, 0);
	mirror_file_remove(uuid, GROWN_ENDING);
	return store(uuid, ENDING, &next);
}

uint64_t next_table_agreed_sectors(const struct disk_set *set, const struct next_table *next)
{
	bool is_agreed = set->shape.devices_id == next->devices_id &&
			 set->shape.size_sectors == next->table.length_sectors;

	return is_agreed ? next->table.length_sectors : 0;
}

uint64_t next_table_wanted_sectors(const char *uuid, const struct disk_set *set,
				   const struct next_table *next, uint64_t live_sectors)
{
	uint64_t agreed = next_table_agreed_sectors(set, next);
	uint64_t grown = 0;

	if (!agreed)
		return 0;
	(void)mirror_file_read(uuid, GROWN_ENDING, &grown, sizeof(grown));
	if (grown == agreed)
		return live_sectors;
	if (live_sectors >= agreed)
		(void)mirror_file_write(uuid, GROWN_ENDING, &agreed, sizeof(agreed));
	return agreed;
}

/* The lower half of leg_disk.mirror is the number of the table that has used the disk, which tells whose places these are. */
void next_table_move_disks(const char *uuid, const struct next_table *next)
{
	struct leg_disk former[MIRROR_LEGS_MAX] = {0};
	struct leg_disk moved[MIRROR_LEGS_MAX] = {0};
	bool must_move = false;

	if (!next->base_id || next->devices_id == next->base_id)
		return;
	table_cache_load_disks(uuid, former, MIRROR_LEGS_MAX);
	for (size_t place = 0; place < MIRROR_LEGS_MAX; place++) {
		if ((uint32_t)former[place].mirror != next->base_id)
			continue;
		former[place].mirror ^= next->base_id ^ next->devices_id;
		must_move = true;
	}
	if (!must_move)
		return;
	for (size_t place = 0; place < MIRROR_LEGS_MAX; place++)
		if (next->sources[place] < MIRROR_LEGS_MAX)
			moved[place] = former[next->sources[place]];
	table_cache_store_disks(uuid, moved, MIRROR_LEGS_MAX);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disk sets and lists as bytes, for messages and for files. Nodes and later versions depend on this format. */
#include "cluster/state/record/disk_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

void disk_set_free(struct disk_set *set)
{
	free(set->ids);
	*set = (struct disk_set){0};
}

uint16_t mirror_shape_places(const struct mirror_shape *shape)
{
	return (uint16_t)(((1U << shape->count) - 1) | (shape->has_log ? LEGS_LOG_BIT : 0));
}

void mirror_shape_encode(const struct mirror_shape *shape, struct bytes_buffer *buffer)
{
	bytes_put_u32(buffer, shape->devices_id);
	bytes_put_u8(buffer, shape->count);
	bytes_put_u8(buffer, shape->spares);
	bytes_put_u8(buffer, shape->has_log);
	bytes_put_u64(buffer, shape->size_sectors);
	bytes_put_u32(buffer, shape->sector_bytes);
}

void mirror_shape_decode(struct bytes_reader *reader, struct mirror_shape *shape)
{
	shape->devices_id = bytes_get_u32(reader);
	shape->count = bytes_get_u8(reader);
	shape->spares = bytes_get_u8(reader);
	shape->has_log = bytes_get_u8(reader) != 0;
	shape->size_sectors = bytes_get_u64(reader);
	shape->sector_bytes = bytes_get_u32(reader);
	if (!shape->devices_id || shape->count > LEGS_MAX || shape->spares + 2 > shape->count) {
		*shape = (struct mirror_shape){0};
		reader->failed = true;
	}
}

void disk_id_decode(struct bytes_reader *reader, char id[DISK_ID_SIZE])
{
	bytes_get_string(reader, id, DISK_ID_SIZE);
	for (const char *at = id; *at && !reader->failed; at++)
		reader->failed = *at <= ' ' || *at > '~';
}

void disk_set_encode(const struct disk_set *set, struct bytes_buffer *buffer)
{
	uint8_t former_count = 0;

	while (former_count < DISK_SET_FORMER_MAX && set->former_ids[former_count])
		former_count++;
	mirror_shape_encode(&set->shape, buffer);
	bytes_put_u64(buffer, set->generation);
	bytes_put_u8(buffer, former_count);
	for (uint8_t i = 0; i < former_count; i++)
		bytes_put_u32(buffer, set->former_ids[i]);
	bytes_put_u8(buffer, (uint8_t)set->id_count);
	for (size_t i = 0; i < set->id_count; i++) {
		bytes_put_u8(buffer, set->ids[i].place);
		bytes_put_u32(buffer, set->ids[i].node);
		bytes_put_string(buffer, set->ids[i].id);
	}
}

int disk_set_compare(const struct disk_set *one, const struct disk_set *other)
{
	struct bytes_buffer first = {0};
	struct bytes_buffer second = {0};
	int order;

	disk_set_encode(one, &first);
	disk_set_encode(other, &second);
	if (first.size != second.size)
		order = first.size < second.size ? -1 : 1;
	else
		order = memcmp(first.data, second.data, first.size);
	bytes_free(&first);
	bytes_free(&second);
	return order;
}

static void get_former_ids(struct bytes_reader *reader, struct disk_set *set)
{
	uint8_t count = bytes_get_u8(reader);

	if (count > DISK_SET_FORMER_MAX)
		reader->failed = true;
	for (uint8_t i = 0; i < count && !reader->failed; i++) {
		set->former_ids[i] = bytes_get_u32(reader);
		if (!set->former_ids[i] || set->former_ids[i] == set->shape.devices_id)
			reader->failed = true;
	}
}

void disk_set_decode(struct bytes_reader *reader, struct disk_set *set)
{
	uint8_t counts[DISK_PLACES] = {0};

	*set = (struct disk_set){0};
	mirror_shape_decode(reader, &set->shape);
	set->generation = bytes_get_u64(reader);
	get_former_ids(reader, set);
	set->id_count = bytes_get_u8(reader);
	if (set->id_count)
		set->ids = memory_new(set->id_count, sizeof(*set->ids));
	for (size_t i = 0; i < set->id_count && !reader->failed; i++) {
		struct disk_set_id *known = &set->ids[i];

		known->place = bytes_get_u8(reader);
		known->node = bytes_get_u32(reader);
		disk_id_decode(reader, known->id);
		if (known->place >= DISK_PLACES || !*known->id ||
		    !(mirror_shape_places(&set->shape) & (1U << known->place)) ||
		    ++counts[known->place] > DISK_SET_IDS_MAX)
			reader->failed = true;
	}
	if (reader->failed)
		disk_set_free(set);
}

void disk_list_encode(const struct disk_list *list, struct bytes_buffer *buffer)
{
	mirror_shape_encode(&list->shape, buffer);
	bytes_put_u16(buffer, list->absent);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&list->shape) & (1U << place))
			bytes_put_string(buffer, list->ids[place]);
}

void disk_list_decode(struct bytes_reader *reader, struct disk_list *list)
{
	*list = (struct disk_list){0};
	mirror_shape_decode(reader, &list->shape);
	list->absent = bytes_get_u16(reader);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&list->shape) & (1U << place))
			disk_id_decode(reader, list->ids[place]);
}

#define SAVED_VERSION 1

void disk_set_save(const struct disk_set *set, uint32_t node, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, SAVED_VERSION);
	bytes_put_u32(buffer, node);
	disk_set_encode(set, buffer);
}

bool disk_set_load(const void *bytes, size_t size, struct disk_set *set, uint32_t *node)
{
	struct bytes_reader reader;

	*set = (struct disk_set){0};
	*node = 0;
	bytes_reader_init(&reader, bytes, size);
	if (bytes_get_u8(&reader) != SAVED_VERSION)
		return false;
	*node = bytes_get_u32(&reader);
	disk_set_decode(&reader, set);
	if (reader.failed)
		return false;
	if (!bytes_reader_done(&reader))
		disk_set_free(set);
	return bytes_reader_done(&reader);
}

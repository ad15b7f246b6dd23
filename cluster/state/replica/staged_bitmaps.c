/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/replica/staged_bitmaps.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/planted.h"

struct staged_bitmap {
	struct staged_bitmap *next;
	char uuid[ULOG_UUID_SIZE];
	uint32_t node;
	uint64_t generation;   /* the log's when its device was read */
	uint64_t region_count; /* of the table */
	uint64_t end;          /* what was read of the regions below it is here */
	struct regionset *unsynced;
};

static void free_bitmap(struct staged_bitmap *bitmap)
{
	regionset_free(bitmap->unsynced);
	free(bitmap);
}

void staged_free(struct staged_bitmaps *staged)
{
	staged_drop(staged, NULL, 0);
}

void staged_drop(struct staged_bitmaps *staged, const char *uuid, uint32_t node)
{
	for (struct staged_bitmap **at = &staged->first; *at;) {
		struct staged_bitmap *bitmap = *at;

		if ((uuid && strcmp(bitmap->uuid, uuid) != 0) || (node && bitmap->node != node)) {
			at = &bitmap->next;
			continue;
		}
		*at = bitmap->next;
		free_bitmap(bitmap);
	}
}

static struct staged_bitmap *find(const struct staged_bitmaps *staged, const char *uuid)
{
	struct staged_bitmap *bitmap = staged->first;

	while (bitmap && strcmp(bitmap->uuid, uuid) != 0)
		bitmap = bitmap->next;
	return bitmap;
}

uint32_t staged_owner(const struct staged_bitmaps *staged, const char *uuid)
{
	const struct staged_bitmap *bitmap = find(staged, uuid);

	return bitmap ? bitmap->node : 0;
}

static struct staged_bitmap *start(struct staged_bitmaps *staged, uint32_t node,
				   const struct wire_op *op)
{
	struct staged_bitmap **at = &staged->first;
	struct staged_bitmap *bitmap = memory_new(1, sizeof(*bitmap));

	while (*at && strcmp((*at)->uuid, op->uuid) < 0)
		at = &(*at)->next;
	ulog_uuid_copy(bitmap->uuid, op->uuid);
	bitmap->node = node;
	bitmap->generation = op->attach.generation;
	bitmap->region_count = op->attach.region_count;
	bitmap->unsynced = regionset_new();
	bitmap->next = *at;
	*at = bitmap;
	return bitmap;
}

bool staged_add(struct staged_bitmaps *staged, uint32_t node, const struct wire_op *op)
{
	struct staged_bitmap *bitmap;

	if (op->first == 0)
		staged_drop(staged, op->uuid, node);
	bitmap = find(staged, op->uuid);
	if (op->first == 0 && !bitmap)
		bitmap = start(staged, node, op);
	if (!bitmap || bitmap->node != node || bitmap->end != op->first ||
	    bitmap->generation != op->attach.generation ||
	    bitmap->region_count != op->attach.region_count)
		return false;
	if (op->first == 0 || !PLANTED(FIRST_PIECE))
		regionset_add_all(bitmap->unsynced, op->attach.unsynced);
	bitmap->end = op->end;
	return true;
}

struct regionset *staged_take(struct staged_bitmaps *staged, const char *uuid, uint32_t node,
			      const struct regionlog_attach *attach)
{
	struct staged_bitmap *bitmap = find(staged, uuid);
	struct regionset *unsynced = NULL;

	if (!bitmap || bitmap->node != node)
		return NULL;
	if (attach->staged && bitmap->generation == attach->generation &&
	    bitmap->region_count == attach->region_count && bitmap->end == bitmap->region_count) {
		unsynced = bitmap->unsynced;
		bitmap->unsynced = NULL;
	}
	staged_drop(staged, uuid, node);
	return unsynced;
}

void staged_encode(const struct staged_bitmaps *staged, struct bytes_buffer *buffer)
{
	for (const struct staged_bitmap *bitmap = staged->first; bitmap; bitmap = bitmap->next) {
		bytes_put_string(buffer, bitmap->uuid);
		bytes_put_u32(buffer, bitmap->node);
		bytes_put_u64(buffer, bitmap->generation);
		bytes_put_u64(buffer, bitmap->region_count);
		bytes_put_u64(buffer, bitmap->end);
		regionset_encode(bitmap->unsynced, buffer);
	}
}

static struct staged_bitmap *decode_bitmap(struct bytes_reader *reader)
{
	struct staged_bitmap *bitmap = memory_new(1, sizeof(*bitmap));

	bytes_get_string(reader, bitmap->uuid, sizeof(bitmap->uuid));
	bitmap->node = bytes_get_u32(reader);
	bitmap->generation = bytes_get_u64(reader);
	bitmap->region_count = bytes_get_u64(reader);
	bitmap->end = bytes_get_u64(reader);
	if (bitmap->uuid[0] == '\0' || bitmap->node == 0 ||
	    bitmap->region_count > LOGARGS_REGIONS_MAX || bitmap->end == 0 ||
	    bitmap->end > bitmap->region_count)
		reader->failed = true;
	else
		bitmap->unsynced = regionset_decode(reader, bitmap->end);
	return bitmap;
}

void staged_decode(struct staged_bitmaps *staged, struct bytes_reader *reader)
{
	struct staged_bitmap **last = &staged->first;
	const char *previous = "";

	while (!reader->failed && bytes_left(reader) > 0) {
		struct staged_bitmap *bitmap = decode_bitmap(reader);

		*last = bitmap;
		last = &bitmap->next;
		if (strcmp(bitmap->uuid, previous) <= 0)
			reader->failed = true;
		previous = bitmap->uuid;
	}
}

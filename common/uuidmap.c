/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/uuidmap.h"

#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

struct uuidmap_entry {
	const char *uuid;
	void *value;
};

/* True: `*at` is its index; false: the index that it would get. */
static bool search(const struct uuidmap *map, const char *uuid, size_t *at)
{
	size_t low = 0;
	size_t high = map->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(map->entries[middle].uuid, uuid);

		if (order == 0) {
			*at = middle;
			return true;
		}
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*at = low;
	return false;
}

void *uuidmap_find(const struct uuidmap *map, const char *uuid)
{
	size_t at;

	return search(map, uuid, &at) ? map->entries[at].value : NULL;
}

void *uuidmap_at(const struct uuidmap *map, size_t index)
{
	return index < map->count ? map->entries[index].value : NULL;
}

void uuidmap_add(struct uuidmap *map, const char *uuid, void *value)
{
	size_t at;
	bool is_known = search(map, uuid, &at);

	assert(value && !is_known);
	map->entries = memory_resize(map->entries, (map->count + 1) * sizeof(*map->entries));
	memmove(&map->entries[at + 1], &map->entries[at],
		(map->count - at) * sizeof(*map->entries));
	map->entries[at] = (struct uuidmap_entry){uuid, value};
	map->count++;
}

void *uuidmap_remove(struct uuidmap *map, const char *uuid)
{
	void *value;
	size_t at;

	if (!search(map, uuid, &at))
		return NULL;
	value = map->entries[at].value;
	map->count--;
	memmove(&map->entries[at], &map->entries[at + 1],
		(map->count - at) * sizeof(*map->entries));
	if (map->count == 0) {
		free(map->entries);
		map->entries = NULL;
	}
	return value;
}

void uuidmap_clear(struct uuidmap *map, void (*free_value)(void *value))
{
	for (size_t i = 0; i < map->count; i++)
		free_value(map->entries[i].value);
	free(map->entries);
	*map = (struct uuidmap){0};
}

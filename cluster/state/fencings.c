/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/fencings.h"

static struct fencing *find(struct fencings *list, uint32_t node)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (list->entries[i].node == node)
			return &list->entries[i];
	return NULL;
}

bool fencings_add(struct fencings *list, struct fencing fencing)
{
	struct fencing *entry = find(list, fencing.node);

	if (entry ? entry->ring >= fencing.ring : !fencing.node || list->count == VIEW_NODES_MAX)
		return false;
	if (!entry)
		entry = &list->entries[list->count++];
	*entry = fencing;
	return true;
}

bool fencings_drop(struct fencings *list, uint32_t node)
{
	struct fencing *entry = find(list, node);

	if (entry)
		*entry = list->entries[--list->count];
	return entry != NULL;
}

size_t fencings_encode(const struct fencings *list, uint32_t numbers[FENCINGS_NUMBERS_MAX])
{
	size_t count = 0;

	for (uint32_t i = 0; i < list->count; i++) {
		numbers[count++] = list->entries[i].node;
		numbers[count++] = (uint32_t)(list->entries[i].ring >> 32);
		numbers[count++] = (uint32_t)list->entries[i].ring;
	}
	return count;
}

struct fencings fencings_decode(const uint32_t *numbers, size_t count)
{
	struct fencings list = {0};

	for (; count >= 3; count -= 3, numbers += 3)
		(void)fencings_add(&list, (struct fencing){.node = numbers[0],
							   .ring = (uint64_t)numbers[1] << 32 |
								   numbers[2]});
	return list;
}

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

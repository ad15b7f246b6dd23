/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/fencings.h"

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

	for (; count >= 3 && list.count < VIEW_NODES_MAX; count -= 3, numbers += 3)
		if (numbers[0])
			list.entries[list.count++] =
				(struct fencing){.node = numbers[0],
						 .ring = (uint64_t)numbers[1] << 32 | numbers[2]};
	return list;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/nodes.h"

#include <assert.h>
#include <string.h>

static_assert(NODE_DROPPED_OUT == 1 << (NODE_FLAG_COUNT - 1), "each flag has room for its rows");

/* The index of the node's row, or of the one that it would go before. */
static uint32_t position(const struct nodes *nodes, uint32_t id)
{
	uint32_t i = 0;

	while (i < nodes->row_count && nodes->rows[i].id < id)
		i++;
	return i;
}

bool nodes_has(const struct nodes *nodes, uint32_t id, unsigned int flags)
{
	uint32_t i = position(nodes, id);

	return i < nodes->row_count && nodes->rows[i].id == id && (nodes->rows[i].flags & flags);
}

uint32_t nodes_count(const struct nodes *nodes, unsigned int flags)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < nodes->row_count; i++)
		count += (nodes->rows[i].flags & flags) != 0;
	return count;
}

struct nodelist nodes_list(const struct nodes *nodes, unsigned int any, unsigned int none)
{
	struct nodelist list = {0};

	for (uint32_t i = 0; i < nodes->row_count; i++)
		if ((nodes->rows[i].flags & any) && !(nodes->rows[i].flags & none))
			nodelist_add(&list, nodes->rows[i].id);
	return list;
}

bool nodes_set(struct nodes *nodes, uint32_t id, enum node_flag flag)
{
	uint32_t i = position(nodes, id);
	struct node_row *row = &nodes->rows[i];

	if (nodes_has(nodes, id, flag) || nodes_count(nodes, flag) == VIEW_NODES_MAX)
		return false;
	if (i == nodes->row_count || row->id != id) {
		memmove(row + 1, row, (nodes->row_count++ - i) * sizeof(*row));
		*row = (struct node_row){.id = id};
	}
	row->flags |= flag;
	return true;
}

bool nodes_clear(struct nodes *nodes, uint32_t id, unsigned int flags)
{
	uint32_t i = position(nodes, id);
	struct node_row *row = &nodes->rows[i];

	if (!nodes_has(nodes, id, flags))
		return false;
	row->flags &= ~flags;
	if (!row->flags)
		memmove(row, row + 1, (--nodes->row_count - i) * sizeof(*row));
	return true;
}

void nodes_assign(struct nodes *nodes, enum node_flag flag, const uint32_t *ids, size_t count)
{
	for (uint32_t i = nodes->row_count; i-- > 0;)
		(void)nodes_clear(nodes, nodes->rows[i].id, flag);
	for (size_t i = 0; i < count; i++)
		(void)nodes_set(nodes, ids[i], flag);
}

bool nodes_set_fenced(struct nodes *nodes, uint32_t id, uint64_t ring)
{
	if (nodes_fenced_since(nodes, id, ring))
		return false;
	if (!nodes_has(nodes, id, NODE_FENCED) && !nodes_set(nodes, id, NODE_FENCED))
		return false;
	nodes->rows[position(nodes, id)].fenced_ring = ring;
	return true;
}

bool nodes_fenced_since(const struct nodes *nodes, uint32_t id, uint64_t ring)
{
	return nodes_has(nodes, id, NODE_FENCED) &&
	       nodes->rows[position(nodes, id)].fenced_ring >= ring;
}

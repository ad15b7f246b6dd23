/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One log's replicated state: its nodes, what can be asked of it, and marks. */
#include "cluster/state/log/regionlog_internal.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/planted.h"

struct regionlog *regionlog_new(const char *uuid)
{
	struct regionlog *log = memory_new(1, sizeof(*log));

	ulog_uuid_copy(log->uuid, uuid);
	log->unsynced = regionset_new();
	return log;
}

static void free_node(struct regionlog_node *node)
{
	regionset_free(node->marked);
	regionset_free(node->primary_only);
	regionset_free(node->working);
	regionset_free(node->tainted);
	regionset_free(node->in_sync_at_loss);
}

void regionlog_free(struct regionlog *log)
{
	if (!log)
		return;
	for (size_t i = 0; i < log->node_count; i++)
		free_node(&log->nodes[i]);
	free(log->nodes);
	regionset_free(log->unsynced);
	regionset_free(log->unwritten);
	free(log);
}

struct regionlog_node *regionlog_find_node(const struct regionlog *log, uint32_t node)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].node == node)
			return &log->nodes[i];
	return NULL;
}

struct regionlog_node *regionlog_need_node(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *found = regionlog_find_node(log, node);
	size_t at = 0;

	if (found)
		return found;
	while (at < log->node_count && log->nodes[at].node < node)
		at++;
	log->nodes = memory_resize(log->nodes, (log->node_count + 1) * sizeof(*log->nodes));
	memmove(&log->nodes[at + 1], &log->nodes[at], (log->node_count - at) * sizeof(*log->nodes));
	log->node_count++;
	log->nodes[at] = (struct regionlog_node){
		.node = node,
		.marked = regionset_new(),
		.primary_only = regionset_new(),
		.working = regionset_new(),
		.tainted = regionset_new(),
	};
	return &log->nodes[at];
}

/* Entries that say nothing are dropped, so that equal states have equal encodings. */
void regionlog_drop_idle_node(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *found = regionlog_find_node(log, node);
	size_t at;

	if (!found || found->holds || regionlog_may_write(found) ||
	    !regionset_is_empty(found->marked))
		return;
	at = (size_t)(found - log->nodes);
	free_node(found);
	memmove(found, found + 1, (log->node_count - at - 1) * sizeof(*log->nodes));
	log->node_count--;
}

bool regionlog_any_attached(const struct regionlog *log)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].attached)
			return true;
	return false;
}

bool regionlog_may_write(const struct regionlog_node *entry)
{
	return entry->attached || entry->opaque || entry->lost;
}

bool regionlog_is_unused(const struct regionlog *log)
{
	return log->node_count == 0;
}

static uint32_t lowest_writer(const struct regionlog *log, bool released)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (regionlog_is_served(&log->nodes[i]) && log->nodes[i].released == released)
			return log->nodes[i].node;
	return 0;
}

/* The lowest attached node with a daemon, one that stays if there is one, when the one that was it cannot be any more. */
void regionlog_elect_writer(struct regionlog *log)
{
	const struct regionlog_node *writer = regionlog_find_node(log, log->writer);

	if (writer && regionlog_is_served(writer))
		return;
	log->writer = lowest_writer(log, false);
	if (log->writer == 0)
		log->writer = lowest_writer(log, true);
}

static bool marked_by_lost(const struct regionlog *log, uint32_t region)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].lost && regionset_contains(log->nodes[i].marked, region))
			return true;
	return false;
}

bool regionlog_in_sync(const struct regionlog *log, uint32_t region)
{
	return !regionset_contains(log->unsynced, region) && !marked_by_lost(log, region);
}

bool regionlog_is_marked(const struct regionlog *log, uint32_t region)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (regionset_contains(log->nodes[i].marked, region))
			return true;
	return false;
}

static struct regionset *union_of_marks(const struct regionlog *log, bool lost_only)
{
	struct regionset *set = regionset_new();

	for (size_t i = 0; i < log->node_count; i++)
		if (!lost_only || log->nodes[i].lost)
			regionset_add_all(set, log->nodes[i].marked);
	return set;
}

static bool any_lost(const struct regionlog *log)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].lost)
			return true;
	return false;
}

bool regionlog_has_identical_legs(const struct regionlog *log)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].lost || log->nodes[i].absent || log->nodes[i].opaque)
			return false;
	return !log->unread_slots && regionset_is_empty(log->unsynced);
}

uint64_t regionlog_sync_count(const struct regionlog *log, uint64_t region_count)
{
	uint64_t unsynced = regionset_count_range(log->unsynced, 0, region_count);

	if (any_lost(log)) {
		struct regionset *set = union_of_marks(log, true);

		regionset_remove_all(set, log->unsynced);
		unsynced += regionset_count_range(set, 0, region_count);
		regionset_free(set);
	}
	/* A table larger than what the log knows of: the rest is not in sync. */
	if (region_count > log->region_count)
		unsynced += region_count - log->region_count;
	return region_count - unsynced;
}

uint64_t regionlog_dirty_count(const struct regionlog *log)
{
	struct regionset *set = union_of_marks(log, false);
	uint64_t count = regionset_count(set);

	regionset_free(set);
	return count;
}

void regionlog_collect_writable(const struct regionlog *log, struct regionset *into)
{
	for (size_t i = 0; i < log->node_count; i++) {
		regionset_add_all(into, log->nodes[i].marked);
		regionset_add_all(into, log->nodes[i].primary_only);
	}
}

uint64_t regionlog_first_unsynced(const struct regionlog *log, uint64_t region_count)
{
	uint64_t first = regionset_next(log->unsynced, 0);

	for (size_t i = 0; i < log->node_count; i++) {
		uint64_t lost =
			log->nodes[i].lost ? regionset_next(log->nodes[i].marked, 0) : REGION_NONE;

		if (lost < first)
			first = lost;
	}
	if (log->region_count < region_count && log->region_count < first)
		first = log->region_count;
	return first < region_count ? first : region_count;
}

const struct regionset *regionlog_dirty_set(const struct regionlog *log, size_t index)
{
	if (index > log->node_count)
		return NULL;
	return index ? log->nodes[index - 1].marked : log->unsynced;
}

void regionlog_render_bits(const struct regionlog *log, uint64_t first, uint64_t end,
			   uint8_t *block, uint32_t first_bit)
{
	const struct regionset *set;

	for (size_t i = 0; (set = regionlog_dirty_set(log, i)); i++)
		regionset_clear_bits(set, first, end, block, first_bit);
}

static void taint_others(struct regionlog *log, uint32_t node, uint32_t region)
{
	if (PLANTED(SKIP_TAINT))
		return;
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].node != node && regionset_contains(log->nodes[i].working, region))
			regionset_add(log->nodes[i].tainted, region);
}

bool regionlog_is_clean(const struct regionlog *log, uint32_t region)
{
	return !regionset_contains(log->unsynced, region) && !regionlog_is_marked(log, region);
}

void regionlog_mark(struct regionlog *log, uint32_t node, uint32_t region)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry || region >= log->region_count)
		return;
	regionset_add(entry->marked, region);
	taint_others(log, node, region);
}

void regionlog_clear(struct regionlog *log, uint32_t node, uint32_t region)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (entry)
		regionset_remove(entry->marked, region);
}

void regionlog_unsync(struct regionlog *log, uint32_t node, uint32_t region)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry || region >= log->region_count)
		return;
	regionset_add(log->unsynced, region);
	regionset_add(entry->primary_only, region);
	regionset_remove(entry->working, region);
	regionset_remove(entry->tainted, region);
	taint_others(log, node, region);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which region is recovered by whom, and whether the copy counts. */
#include <string.h>

#include "cluster/state/log/regionlog.h"
#include "common/planted.h"

bool regionlog_is_wanted(const struct regionlog *log, uint32_t region)
{
	for (size_t i = 0; i < log->wanted_count; i++)
		if (log->wanted[i] == region)
			return true;
	return false;
}

void regionlog_want(struct regionlog *log, uint32_t region)
{
	if (regionset_contains(log->unsynced, region) && log->wanted_count < REGIONLOG_WANTED_MAX &&
	    !regionlog_is_wanted(log, region))
		log->wanted[log->wanted_count++] = region;
}

static void unwant(struct regionlog *log, uint32_t region)
{
	for (size_t i = 0; i < log->wanted_count; i++) {
		if (log->wanted[i] != region)
			continue;
		log->wanted_count--;
		memmove(&log->wanted[i], &log->wanted[i + 1],
			(log->wanted_count - i) * sizeof(log->wanted[0]));
		return;
	}
}

bool regionlog_recovered(struct regionlog *log, uint32_t node, uint32_t region, bool success)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);
	bool tainted;

	/* Not handed out, or taken back by a suspend: a copy that nobody can vouch for. */
	if (!entry || !regionset_remove(entry->working, region))
		return false;
	success = success || PLANTED(BROKEN_OFF_COPY);
	tainted = regionset_remove(entry->tainted, region);
	/* Its own kernel finished the copy, so its own hash knows the region again. */
	if (success)
		regionset_remove(entry->primary_only, region);
	if (!success || tainted)
		return false;
	regionset_remove(log->unsynced, region);
	unwant(log, region);
	return true;
}

static bool marks_may_come_late(const struct regionlog *log)
{
	return log->slots.epoch != 0;
}

/* A copy is safe only when no other node writes the region, or may do so without saying. */
static bool may_work_on(const struct regionlog *log, uint32_t node, uint32_t region)
{
	if (marks_may_come_late(log))
		return false;
	for (size_t i = 0; i < log->node_count; i++) {
		const struct regionlog_node *other = &log->nodes[i];

		if (regionset_contains(other->working, region) && !PLANTED(DOUBLE_HAND_OUT))
			return false;
		if (other->node == node)
			continue;
		if (other->opaque)
			return false;
		if ((regionset_contains(other->marked, region) && !PLANTED(HAND_OUT_MARKED)) ||
		    regionset_contains(other->primary_only, region))
			return false;
	}
	return true;
}

static bool any_opaque(const struct regionlog *log)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].opaque)
			return true;
	return false;
}

/* Whose marks keep `node` from copying a region; with 0, whose marks keep every node from it for a long time. */
static bool is_in_the_way(const struct regionlog_node *entry, uint32_t node)
{
	return node ? entry->node != node && !PLANTED(HAND_OUT_MARKED)
		    : entry->lost || entry->absent;
}

static bool has_mark_in_the_way(const struct regionlog *log, uint32_t node, uint32_t region)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (is_in_the_way(&log->nodes[i], node) &&
		    regionset_contains(log->nodes[i].marked, region))
			return true;
	return false;
}

/* The next region that is out of sync and has no such mark. Millions in a row may have one, so they are skipped in parts. */
static uint64_t next_unmarked(const struct regionlog *log, uint32_t node, uint64_t from)
{
	const uint64_t part_regions = 65536;
	uint64_t region = regionset_next(log->unsynced, from);

	while (region != REGION_NONE && has_mark_in_the_way(log, node, (uint32_t)region)) {
		uint64_t end = region - region % part_regions + part_regions;
		struct regionset *part = regionset_part(log->unsynced, region, end);

		for (size_t i = 0; i < log->node_count; i++)
			if (is_in_the_way(&log->nodes[i], node))
				regionset_remove_all(part, log->nodes[i].marked);
		region = regionset_is_empty(part) ? regionset_next(log->unsynced, end)
						  : regionset_next(part, 0);
		regionset_free(part);
	}
	return region;
}

/* Some kernel writes the region to one leg only, until something happens that no other node can bring about. */
static bool is_kept(const struct regionlog *log, uint32_t region)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (regionset_contains(log->nodes[i].primary_only, region))
			return true;
	return false;
}

uint64_t regionlog_contested(const struct regionlog *log)
{
	uint64_t region = any_opaque(log) || marks_may_come_late(log) ? REGION_NONE
								      : next_unmarked(log, 0, 0);

	while (region != REGION_NONE && is_kept(log, (uint32_t)region))
		region = next_unmarked(log, 0, region + 1);
	return region;
}

static bool can_copy(const struct regionlog_node *entry)
{
	return regionlog_is_served(entry) && !entry->released;
}

uint32_t regionlog_copier(const struct regionlog *log, uint32_t region, uint64_t turn)
{
	uint32_t nodes = 0;

	for (size_t i = 0; i < log->node_count; i++) {
		const struct regionlog_node *entry = &log->nodes[i];

		/* A copy that is tainted has to be made again: it is not worth a wait. */
		if (regionset_contains(entry->working, region))
			return can_copy(entry) && !regionset_contains(entry->tainted, region)
				       ? entry->node
				       : 0;
		nodes += can_copy(entry);
	}
	for (size_t i = 0; i < log->node_count; i++)
		if (can_copy(&log->nodes[i]) && turn-- % nodes == 0)
			return log->nodes[i].node;
	return 0;
}

/* The next region for a node at or after `from`, or REGION_NONE. */
static uint64_t next_candidate(const struct regionlog *log, const struct regionlog_node *entry,
			       uint64_t from)
{
	if (marks_may_come_late(log))
		return REGION_NONE;
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].opaque && log->nodes[i].node != entry->node)
			return REGION_NONE;
	for (uint64_t region = next_unmarked(log, entry->node, from); region < entry->region_count;
	     region = next_unmarked(log, entry->node, region + 1))
		if (may_work_on(log, entry->node, (uint32_t)region))
			return region;
	return REGION_NONE;
}

/* A wanted region for a node. */
static bool may_have_wanted(const struct regionlog *log, const struct regionlog_node *entry,
			    uint32_t region)
{
	return region < entry->region_count && regionset_contains(log->unsynced, region) &&
	       may_work_on(log, entry->node, region);
}

static uint32_t hand_out_wanted(struct regionlog *log, struct regionlog_node *entry, uint32_t count)
{
	uint32_t given = 0;

	for (size_t i = 0; i < log->wanted_count && given < count; i++) {
		uint32_t region = log->wanted[i];

		if (!may_have_wanted(log, entry, region))
			continue;
		regionset_add(entry->working, region);
		given++;
	}
	return given;
}

uint64_t regionlog_unassigned_count(const struct regionlog *log)
{
	uint64_t left = regionset_count(log->unsynced);

	for (size_t i = 0; i < log->node_count; i++) {
		uint64_t working = regionset_count(log->nodes[i].working);

		left -= working < left ? working : left;
	}
	return left;
}

uint32_t regionlog_hand_out(struct regionlog *log, uint32_t node, uint32_t count)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);
	uint32_t given;
	uint64_t region = 0;

	if (!entry || !entry->attached || count == 0)
		return 0;
	given = hand_out_wanted(log, entry, count);
	while (given < count && (region = next_candidate(log, entry, region)) != REGION_NONE) {
		regionset_add(entry->working, (uint32_t)region);
		given++;
		region++;
	}
	return given;
}

bool regionlog_has_work(const struct regionlog *log, uint32_t node)
{
	const struct regionlog_node *entry = regionlog_find_node(log, node);

	return entry && entry->attached && next_candidate(log, entry, 0) != REGION_NONE;
}

bool regionlog_has_wanted_work(const struct regionlog *log, uint32_t node)
{
	const struct regionlog_node *entry = regionlog_find_node(log, node);

	for (size_t i = 0; entry && entry->attached && i < log->wanted_count; i++)
		if (may_have_wanted(log, entry, log->wanted[i]))
			return true;
	return false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whose slots on the log device may have marks that the state lacks. */
#include "cluster/state/log/regionlog_internal.h"
#include "common/planted.h"

bool regionlog_uses_slot(const struct regionlog *log, uint32_t node)
{
	return log->slot_users & ~log->unread_slots & diskslots_bit(node);
}

bool regionlog_has_unread_slot(const struct regionlog *log, uint32_t node)
{
	return log->unread_slots & diskslots_bit(node);
}

bool regionlog_allows_slots(const struct regionlog *log, const struct diskslots *slots)
{
	return log->type == LOG_TYPE_DISK && !log->failed && regionset_is_empty(log->unsynced) &&
	       log->region_count <= diskslots_regions_before(slots);
}

void regionlog_take_slot(struct regionlog *log, uint32_t node, const struct diskslots *proposed)
{
	const struct regionlog_node *entry = regionlog_find_node(log, node);
	const struct diskslots *slots = log->slots.epoch ? &log->slots : proposed;

	if (!entry || !entry->attached || entry->released || entry->absent || entry->opaque ||
	    !diskslots_bit(node) || regionlog_has_unread_slot(log, node) ||
	    !regionlog_allows_slots(log, slots))
		return;
	log->slots = *slots;
	log->slot_users |= diskslots_bit(node);
}

void regionlog_drop_slot_user(struct regionlog *log, uint32_t node)
{
	log->slot_users &= ~diskslots_bit(node);
	if (!log->slot_users && !log->unread_slots)
		log->slots = (struct diskslots){0};
}

void regionlog_end_slot(struct regionlog *log, uint32_t node)
{
	if (regionlog_uses_slot(log, node))
		regionlog_drop_slot_user(log, node);
}

void regionlog_doubt_slot(struct regionlog *log, uint32_t node, bool is_absent)
{
	if (!PLANTED(SLOT_UNREAD))
		log->unread_slots |= log->slot_users & diskslots_bit(node);
	if (!is_absent || PLANTED(SLOT_UNREAD))
		regionlog_drop_slot_user(log, node);
}

/* The node's entry, if its kernel may still be writing what its slot names, and no daemon speaks for it. */
static struct regionlog_node *unheard_writer(const struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	return entry && (entry->lost || log->slot_users & diskslots_bit(node)) ? entry : NULL;
}

static void settle_slot(struct regionlog *log, uint32_t node)
{
	log->unread_slots &= ~diskslots_bit(node);
	regionlog_drop_slot_user(log, node);
}

void regionlog_slot_read(struct regionlog *log, uint32_t node, const uint32_t *regions,
			 uint32_t count)
{
	const struct regionlog_node *entry = unheard_writer(log, node);

	if (!regionlog_has_unread_slot(log, node))
		return;
	for (uint32_t i = 0; i < count; i++) {
		if (entry)
			regionlog_mark(log, node, regions[i]);
		else if (regions[i] < log->region_count)
			regionset_add(log->unsynced, regions[i]);
	}
	settle_slot(log, node);
}

bool regionlog_slot_lost(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = unheard_writer(log, node);

	if (!regionlog_has_unread_slot(log, node))
		return false;
	regionset_add_range(log->unsynced, 0, log->region_count);
	/* No slot answers a mark before the write map has its chunk. */
	regionlog_spare_unwritten(log);
	if (entry)
		entry->opaque = true;
	settle_slot(log, node);
	return true;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes come to a log and go; its size follows the tables of those that are there. */
#include "cluster/state/log/regionlog_internal.h"
#include "common/planted.h"

void regionlog_end_loss(struct regionlog_node *entry)
{
	entry->lost = false;
	regionset_free(entry->in_sync_at_loss);
	entry->in_sync_at_loss = NULL;
}

void regionlog_give_up_marks(struct regionlog *log, struct regionlog_node *entry)
{
	regionset_add_all(log->unsynced, entry->marked);
	regionset_clear(entry->marked);
	regionlog_end_loss(entry);
	entry->opaque = false;
}

/* A lost node counts until it is fenced: it may be writing what lies beyond the tables of the others. */
static uint64_t largest_table(const struct regionlog *log)
{
	uint64_t largest = 0;

	for (size_t i = 0; i < log->node_count; i++)
		if ((log->nodes[i].attached || log->nodes[i].lost) &&
		    log->nodes[i].region_count > largest)
			largest = log->nodes[i].region_count;
	return largest;
}

void regionlog_fit_to_tables(struct regionlog *log)
{
	if (regionlog_any_attached(log) && largest_table(log) != log->region_count)
		regionlog_resize(log, largest_table(log), false);
}

void regionlog_resize(struct regionlog *log, uint64_t region_count, bool new_in_sync)
{
	uint64_t old = log->region_count;

	if (region_count > old && !new_in_sync)
		regionset_add_range(log->unsynced, old, region_count);
	if (region_count < old) {
		regionlog_drop_map(log);
		regionset_remove_range(log->unsynced, region_count, old);
		for (size_t i = 0; i < log->node_count; i++) {
			regionset_remove_range(log->nodes[i].marked, region_count, old);
			regionset_remove_range(log->nodes[i].primary_only, region_count, old);
			regionset_remove_range(log->nodes[i].working, region_count, old);
			regionset_remove_range(log->nodes[i].tainted, region_count, old);
		}
		for (size_t i = 0; i < log->wanted_count; i++)
			if (log->wanted[i] >= region_count)
				log->wanted[i--] = log->wanted[--log->wanted_count];
	}
	log->region_count = region_count;
}

/* Nobody is attached: the state of a disk log is what its device says, if that speaks of these legs (logdisk_load.c). */
static void start_from_device(struct regionlog *log, const struct regionlog_attach *attach)
{
	regionset_clear(log->unsynced);
	regionlog_resize(log, attach->region_count, true);
	if (attach->sync == LOG_SYNC_NONE)
		return;
	if (attach->sync == LOG_SYNC_FORCE) {
		regionset_add_range(log->unsynced, 0, attach->region_count);
		return;
	}
	regionset_move(log->unsynced, attach->unsynced);
	regionset_add_range(log->unsynced, attach->valid_count, attach->region_count);
	regionlog_spare_unwritten(log);
}

/* A core log has nothing but its memory: new, or as it was left. */
static void start_from_memory(struct regionlog *log, const struct regionlog_attach *attach)
{
	regionlog_resize(log, attach->region_count, attach->sync == LOG_SYNC_NONE);
	if (attach->sync == LOG_SYNC_FORCE)
		regionset_add_range(log->unsynced, 0, attach->region_count);
}

static enum attach_result attach_first(struct regionlog *log, const struct regionlog_attach *attach)
{
	bool same_shape = log->type == attach->type &&
			  log->region_size_sectors == attach->region_size_sectors;

	if (attach->type == LOG_TYPE_DISK &&
	    (!attach->unsynced || attach->generation != log->generation))
		return ATTACH_STALE;
	/* The same UUID with another shape: a different log, nothing of the old one holds. */
	if (!same_shape)
		regionlog_resize(log, 0, true);
	log->type = attach->type;
	log->region_size_sectors = attach->region_size_sectors;
	log->failed = false;
	log->generation++;
	regionlog_take_map(log, attach);
	if (attach->type == LOG_TYPE_DISK)
		start_from_device(log, attach);
	else
		start_from_memory(log, attach);
	return ATTACH_FIRST;
}

/* A lost node may be writing to them, one that is suspended will. */
bool regionlog_has_its_devices(const struct regionlog_node *entry)
{
	return regionlog_may_write(entry) || (entry->holds && !entry->replaces);
}

bool regionlog_others_have_devices(const struct regionlog *log, uint32_t node)
{
	for (size_t i = 0; i < log->node_count; i++)
		if (log->nodes[i].node != node && regionlog_has_its_devices(&log->nodes[i]))
			return true;
	return false;
}

bool regionlog_has_other_devices(const struct regionlog *log, uint32_t node, uint32_t devices_id)
{
	return logargs_devices_differ(devices_id, log->devices_id) &&
	       regionlog_others_have_devices(log, node) && !PLANTED(MIXED_LEGS);
}

void regionlog_take_over_devices(struct regionlog *log, uint32_t node, uint32_t devices_id,
				 enum log_type type)
{
	if (regionlog_others_have_devices(log, node))
		return;
	/* Only a first attach reads the write maps of the other legs. */
	if (regionlog_any_attached(log))
		regionlog_drop_map(log);
	log->devices_id = devices_id;
	log->type = type;
}

static bool is_listed(uint32_t node, const uint32_t *nodes, uint32_t count)
{
	while (count > 0 && nodes[count - 1] != node)
		count--;
	return count > 0;
}

bool regionlog_may_drop_legs(const struct regionlog *log, const uint32_t *nodes, uint32_t count)
{
	for (size_t i = 0; i < log->node_count; i++) {
		const struct regionlog_node *entry = &log->nodes[i];

		if (regionlog_has_its_devices(entry) && !PLANTED(DROP_UNOFFERED) &&
		    !(regionlog_is_served(entry) && !entry->released &&
		      is_listed(entry->node, nodes, count)))
			return false;
	}
	return regionlog_any_attached(log);
}

void regionlog_drop_legs(struct regionlog *log, uint32_t devices_id, bool leaves_one_leg)
{
	log->devices_id = devices_id;
	log->failed = false;
	log->changeovers++;
	if (leaves_one_leg)
		regionset_clear(log->unsynced);
}

/* What was known is known of the old ones, also when this node had them, and its end was never ordered. */
static enum attach_result take_devices(struct regionlog *log, uint32_t node,
				       const struct regionlog_attach *attach,
				       enum attach_result result)
{
	if (logargs_devices_differ(attach->devices_id, log->devices_id)) {
		regionset_add_range(log->unsynced, 0, log->region_count);
		result = ATTACH_FIRST;
	}
	if (!log->devices_id || !regionlog_others_have_devices(log, node))
		log->devices_id = attach->devices_id;
	return result;
}

enum attach_result regionlog_attach(struct regionlog *log, uint32_t node,
				    const struct regionlog_attach *attach)
{
	enum attach_result result = ATTACH_OK;
	struct regionlog_node *entry;

	if (regionlog_has_other_devices(log, node, attach->devices_id))
		return ATTACH_OTHER_DEVICES;
	if (!regionlog_any_attached(log)) {
		result = attach_first(log, attach);
		if (result == ATTACH_STALE)
			return result;
	} else if (log->type != attach->type ||
		   log->region_size_sectors != attach->region_size_sectors) {
		return ATTACH_MISMATCH;
	} else if (attach->region_count > log->region_count) {
		regionlog_resize(log, attach->region_count, attach->sync == LOG_SYNC_NONE);
	}
	result = take_devices(log, node, attach, result);
	entry = regionlog_need_node(log, node);
	/* Marks of a former life: this one's kernel cannot vouch for them. */
	if (entry->lost)
		regionlog_give_up_marks(log, entry);
	if (!entry->attached)
		entry->opaque = attach->reconnect;
	/* Its daemon takes over the marks that the state has now, and those of the slot are not among them. */
	if (attach->reconnect && log->slot_users & diskslots_bit(node))
		entry->opaque = true;
	regionlog_doubt_slot(log, node, false);
	entry->holds = true;
	entry->attached = true;
	entry->released = false;
	entry->replaces = false;
	entry->absent = false;
	entry->region_count = attach->region_count;
	regionlog_fit_to_tables(log);
	regionlog_elect_writer(log);
	return result;
}

void regionlog_count_changeover(struct regionlog *log)
{
	if (!regionlog_others_have_devices(log, 0))
		log->changeovers++;
}

void regionlog_release(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry)
		return;
	/* A life later, nobody can say that these writes reached both legs. */
	if (entry->lost)
		regionlog_give_up_marks(log, entry);
	regionset_clear(entry->marked);
	regionset_clear(entry->working);
	regionset_clear(entry->tainted);
	regionlog_drop_slot_user(log, node);
	entry->opaque = false;
	entry->released = entry->attached;
}

void regionlog_end_attachment(struct regionlog *log, struct regionlog_node *entry)
{
	if (!entry->attached)
		return;
	entry->attached = entry->released = false;
	entry->absent = false;
	regionlog_elect_writer(log);
	regionset_clear(entry->primary_only);
	if (!regionlog_any_attached(log))
		log->generation++;
	regionlog_fit_to_tables(log);
}

void regionlog_detach(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry)
		return;
	regionlog_release(log, node);
	regionlog_end_attachment(log, entry);
	regionlog_drop_idle_node(log, node);
	regionlog_count_changeover(log);
}

void regionlog_replace(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry || entry->attached)
		return;
	entry->replaces = true;
	regionlog_count_changeover(log);
}

void regionlog_hold(struct regionlog *log, uint32_t node, uint32_t devices_id, enum log_type type)
{
	if (!log->devices_id && !log->region_size_sectors)
		regionlog_take_over_devices(log, node, devices_id, type);
	if (!logargs_devices_differ(devices_id, log->devices_id))
		regionlog_need_node(log, node)->holds = true;
}

void regionlog_forget(struct regionlog *log, uint32_t node)
{
	struct regionlog_node *entry = regionlog_find_node(log, node);

	if (!entry)
		return;
	entry->holds = false;
	regionlog_detach(log, node);
}

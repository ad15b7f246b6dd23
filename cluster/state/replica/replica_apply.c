/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ordered operations on the logs, and what is ordered with them: nodes and daemons that are gone. */
#include "cluster/state/replica/replica_internal.h"

#include <assert.h>

/* Nodes that no daemon has heard may be writing to a log that the state does not have yet. */
static struct regionlog *need_log(struct replica *replica, uint32_t origin, const char *uuid)
{
	const struct nodelist *strangers = &replica->attendance.strangers;
	struct regionlog *log = replica_find(replica, uuid);

	if (!log) {
		log = replica_need_log(replica, uuid);
		regionlog_expect(log, origin, strangers->nodes, strangers->count);
	}
	return log;
}

static void apply_attach(struct replica *replica, uint32_t origin, const struct wire_op *op,
			 struct replica_outcome *outcome)
{
	bool known = replica_find(replica, op->uuid) != NULL;
	struct regionlog *log = need_log(replica, origin, op->uuid);
	uint64_t old_count = log->region_count;
	struct regionset *staged = staged_take(&replica->staged, op->uuid, origin, &op->attach);
	struct regionlog_attach brought = op->attach;

	if (staged)
		brought.unsynced = staged;
	outcome->attach = regionlog_attach(log, origin, &brought);
	regionset_free(staged);
	outcome->refused = outcome->attach != ATTACH_OK && outcome->attach != ATTACH_FIRST;
	if (outcome->refused && !known) {
		/* Never was: no generation is used up, or attachers would make each other read again. */
		regionlog_free(uuidmap_remove(&replica->logs, op->uuid));
		return;
	}
	outcome->log = log;
	if (outcome->attach == ATTACH_FIRST) {
		staged_drop(&replica->staged, op->uuid, 0);
		outcome->bits_changed = true;
		outcome->changed_from =
			op->attach.sync == LOG_SYNC_DEFAULT ? op->attach.valid_count : 0;
	} else if (outcome->attach == ATTACH_OK && log->region_count != old_count) {
		outcome->bits_changed = true;
		outcome->changed_from =
			old_count < log->region_count ? old_count : log->region_count;
	} else if (outcome->attach == ATTACH_OK && log->failed) {
		/* A reload may have brought the device back: the header is written to find out. */
		outcome->bits_changed = true;
		outcome->changed_from = log->region_count;
	}
}

static void apply_state(struct replica *replica, uint32_t origin, const struct wire_op *op,
			struct replica_outcome *outcome)
{
	const struct regionlog *log = replica_find(replica, op->uuid);

	outcome->log = replica_find(replica, op->uuid);
	if (op->end == 0) {
		staged_drop(&replica->staged, op->uuid, origin);
		return;
	}
	outcome->refused = (log && regionlog_any_attached(log)) ||
			   op->attach.generation != replica_generation(replica, op->uuid) ||
			   !staged_add(&replica->staged, origin, op);
}

static void apply_update(struct regionlog *log, uint32_t origin, const struct wire_op *op)
{
	/* Clears first: a region in both was cleared, then marked again. */
	for (uint32_t i = 0; i < op->other_count; i++)
		regionlog_clear(log, origin, op->others[i]);
	for (uint32_t i = 0; i < op->region_count; i++)
		regionlog_mark(log, origin, op->regions[i]);
	if (op->slot_news == SLOT_ENDED)
		regionlog_end_slot(log, origin);
}

static void apply_work(struct regionlog *log, uint32_t origin, const struct wire_op *op)
{
	for (uint32_t i = 0; i < op->region_count; i++)
		regionlog_recovered(log, origin, op->regions[i], true);
	for (uint32_t i = 0; i < op->other_count; i++)
		regionlog_recovered(log, origin, op->others[i], false);
	regionlog_hand_out(log, origin, op->want);
}

bool replica_ignores(enum wire_op_kind kind)
{
	return kind == OP_WRITTEN || kind == OP_LEGS || kind == OP_COMPARED || kind == OP_LIMIT ||
	       kind == OP_DISKS || kind == OP_PROPOSAL || kind == OP_RECORD || kind == OP_HANGS ||
	       kind == OP_GENERATIONS || kind == OP_WAS_FENCED || kind == OP_RECEIPT ||
	       kind == OP_CONFIRMED || kind == OP_OLD_WRITES || kind == OP_COMMAND ||
	       kind == OP_OFFER;
}

static void apply_to_log(struct regionlog *log, uint32_t origin, const struct wire_op *op)
{
	switch (op->kind) {
	case OP_RELEASE:
		regionlog_release(log, origin);
		break;
	case OP_DETACH:
		regionlog_detach(log, origin);
		break;
	case OP_REPLACE:
		regionlog_replace(log, origin);
		break;
	case OP_FORGET:
		regionlog_forget(log, origin);
		break;
	case OP_UPDATE:
		apply_update(log, origin, op);
		break;
	case OP_WORK:
		apply_work(log, origin, op);
		break;
	case OP_WANT:
		for (uint32_t i = 0; i < op->region_count; i++)
			regionlog_want(log, op->regions[i]);
		break;
	case OP_UNSYNC:
		for (uint32_t i = 0; i < op->region_count; i++)
			regionlog_unsync(log, origin, op->regions[i]);
		break;
	case OP_HEALTH:
		log->failed = op->failed;
		break;
	case OP_REJOIN:
		regionlog_rejoin(log, origin, &op->attach, op->marked, op->primary_only);
		/* Nobody there could write the device: as if its daemon had just gone. */
		if (op->absent)
			regionlog_daemon_gone(log, origin);
		break;
	case OP_FOUND:
		regionlog_add_unsynced(log, op->marked);
		break;
	case OP_DEVICES:
		regionlog_take_over_devices(log, origin, op->attach.devices_id, op->attach.type);
		break;
	case OP_SLOT:
		regionlog_take_slot(log, origin, &op->slots);
		break;
	case OP_SLOT_READ:
		regionlog_slot_read(log, op->node, op->regions, op->region_count);
		break;
	default:
		assert(replica_ignores(op->kind));
		break;
	}
}

/* The sender may have been paused or cut off since it has counted the offers. */
static void apply_drop(struct replica *replica, uint32_t origin, const struct wire_op *op,
		       struct replica_outcome *outcome)
{
	struct regionlog *log = outcome->log = replica_find(replica, op->uuid);

	outcome->refused = !log || replica->unproven || !replica_is_present(replica, origin) ||
			   log->devices_id != op->former_id ||
			   !regionlog_may_drop_legs(log, op->regions, op->region_count);
	if (outcome->refused)
		return;
	outcome->bits_changed = op->leaves_one_leg && !regionset_is_empty(log->unsynced);
	regionlog_drop_legs(log, op->attach.devices_id, op->leaves_one_leg);
}

static void apply_founded(struct replica *replica, const struct wire_op *op)
{
	/* Said twice, by two that saw the same. */
	if (!replica->unproven)
		return;
	replica->unproven = false;
	/* Those who sent them may be gone, unseen; those who are not begin anew. */
	staged_drop(&replica->staged, NULL, 0);
	attendance_set_strangers(&replica->attendance, op->regions, op->region_count);
	for (size_t i = 0; op->doubtful && i < replica->logs.count; i++) {
		regionlog_invalidate(replica_log(replica, i));
		for (uint32_t j = 0; j < replica->attendance.strangers.count; j++)
			regionlog_make_opaque(replica_log(replica, i),
					      replica->attendance.strangers.nodes[j]);
	}
}

static void apply_unseen(struct replica *replica, const struct wire_op *op)
{
	for (uint32_t i = 0; i < op->region_count; i++) {
		if (op->regions[i] == 0 ||
		    !attendance_add_stranger(&replica->attendance, op->regions[i]))
			continue;
		for (size_t j = 0; j < replica->logs.count; j++)
			if (!regionlog_find_node(replica_log(replica, j), op->regions[i]))
				regionlog_make_opaque(replica_log(replica, j), op->regions[i]);
	}
}

static void apply_fenced(struct replica *replica, uint32_t node)
{
	attendance_node_gone(&replica->attendance, node);
	for (size_t i = 0; i < replica->logs.count; i++)
		regionlog_fenced(replica_log(replica, i), node);
	replica_drop_unused(replica);
}

void replica_daemon_gone(struct replica *replica, uint32_t node)
{
	attendance_daemon_gone(&replica->attendance, node);
	staged_drop(&replica->staged, NULL, node);
	for (size_t i = 0; i < replica->logs.count; i++)
		regionlog_daemon_gone(replica_log(replica, i), node);
	replica_drop_unused(replica);
}

void replica_node_down(struct replica *replica, uint32_t node)
{
	attendance_node_gone(&replica->attendance, node);
	staged_drop(&replica->staged, NULL, node);
	for (size_t i = 0; i < replica->logs.count; i++)
		regionlog_node_down(replica_log(replica, i), node);
	replica_drop_unused(replica);
}

static void apply(struct replica *replica, uint32_t origin, const struct wire_op *op,
		  struct replica_outcome *outcome)
{
	struct regionlog *log;
	uint64_t old_count, old_epoch;

	*outcome = (struct replica_outcome){0};
	if (op->kind == OP_NODE_DOWN) {
		replica_node_down(replica, op->node);
		return;
	}
	if (op->kind == OP_FENCED) {
		apply_fenced(replica, op->node);
		return;
	}
	if (op->kind == OP_DAEMON_GONE) {
		replica_daemon_gone(replica, op->node);
		return;
	}
	if (op->kind == OP_FOUNDED) {
		apply_founded(replica, op);
		return;
	}
	if (op->kind == OP_UNSEEN) {
		apply_unseen(replica, op);
		return;
	}
	if (op->kind == OP_PRESENT) {
		attendance_present(&replica->attendance, origin);
		return;
	}
	if (op->kind == OP_ATTACH) {
		apply_attach(replica, origin, op, outcome);
		return;
	}
	if (op->kind == OP_HOLD) {
		outcome->log = need_log(replica, origin, op->uuid);
		regionlog_hold(outcome->log, origin, op->attach.devices_id, op->attach.type);
		return;
	}
	if (op->kind == OP_DROP) {
		apply_drop(replica, origin, op, outcome);
		return;
	}
	if (op->kind == OP_STATE) {
		apply_state(replica, origin, op, outcome);
		return;
	}
	if (op->kind == OP_EXPECT) {
		regionlog_expect(replica_need_log(replica, op->uuid), origin, op->regions,
				 op->region_count);
		replica_drop_if_unused(replica, op->uuid);
		return;
	}
	log = replica_find(replica, op->uuid);
	if (!log || (op->kind == OP_REJOIN && regionlog_needs_attach(log))) {
		outcome->refused = true;
		return;
	}
	if (op->kind == OP_REJOIN &&
	    regionlog_has_other_devices(log, origin, op->attach.devices_id)) {
		regionlog_refuse_rejoin(log, origin, op->marked, op->primary_only);
		*outcome =
			(struct replica_outcome){.refused = true, .log = log, .bits_changed = true};
		return;
	}
	old_count = log->region_count;
	old_epoch = log->slots.epoch;
	if (op->slot_news == SLOT_LOST)
		outcome->bits_changed = regionlog_slot_lost(log, op->node);
	changedbits_before(&replica->changed, log, origin, op);
	apply_to_log(log, origin, op);
	replica_drop_if_unused(replica, op->uuid);
	outcome->log = replica_find(replica, op->uuid);
	changedbits_after(&replica->changed, outcome->log);
	outcome->slots_changed = outcome->log && outcome->log->slots.epoch != old_epoch;
	outcome->changed = replica->changed.bits;
	outcome->changed_count = replica->changed.count;
	/* What is found may have been made coarse, so that it goes into one message: more than the device calls dirty. */
	if (op->kind == OP_FOUND) {
		outcome->bits_changed = true;
	} else if (op->kind == OP_REJOIN && outcome->log) {
		outcome->bits_changed = outcome->log->region_count != old_count;
		outcome->changed_from = old_count;
	}
}

void replica_apply(struct replica *replica, uint32_t origin, const struct wire_op *op,
		   struct replica_outcome *outcome)
{
	const struct regionlog *before = replica_find(replica, op->uuid);
	bool had_map = before && before->unwritten;
	struct regionlog *log;

	apply(replica, origin, op, outcome);
	log = replica_find(replica, op->uuid);
	outcome->map_changed = log && (regionlog_note_writes(log) || (had_map && !log->unwritten));
}

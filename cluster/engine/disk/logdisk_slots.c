/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log writer's part in the slots (marks/slot.h): it has the header say whether they count, and reads those of the dead. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/peers/peers.h"
#include "common/planted.h"

/* By then the node has stopped answering from its slot, even if it has not noticed that it is out. */
#define READ_AFTER_MS (LOGDISK_SLOT_LEASE_MS + 50)
/* The operation with what was read is lost if this node has to fetch the state again meanwhile. */
#define READ_AGAIN_MS 2000

static_assert(DISKSLOTS_BYTES <= DISK_JOB_BYTES_MAX, "the slots are read at once");
static_assert(2 * DISKSLOTS_REGIONS_MAX <= WIRE_REGIONS_MAX, "a slot fits one operation");

/* --- the header --- */

void logdisk_slots_changed(struct engine *engine, struct locallog *log,
			   const struct regionlog *state)
{
	struct logdisk *disk = log->disk;

	logdisk_header_changed(engine, log);
	if (state->slots.epoch || PLANTED(SLOTS_END_EARLY))
		return;
	disk->slots_ended = replica_position(engine->replica);
	disk->header_is_last = true;
}

void logdisk_void_loaded_slots(struct engine *engine, struct locallog *log)
{
	if (log->disk->loaded_slots.epoch)
		logdisk_rewrite(engine, log, log->active->args.region_count);
}

uint64_t logdisk_written_regions(const struct logdisk *disk, const struct regionlog *state)
{
	return disk->regions_before_slots && disk->regions_before_slots < state->region_count
		       ? disk->regions_before_slots
		       : state->region_count;
}

void logdisk_spare_slots(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk *disk = log->disk;
	uint64_t written = logdisk_written_regions(disk, state);

	if (state->slots.epoch) {
		disk->regions_before_slots = diskslots_regions_before(&state->slots);
		return;
	}
	if (state->writer != engine->settings.node || !logdisk_is_quiet(log) ||
	    !logdisk_is_settled(log, disk->slots_ended))
		return;
	disk->regions_before_slots = 0;
	if (written < state->region_count)
		logdisk_rewrite(engine, log, written);
}

/* --- slots that are unread --- */

static void give_up(struct engine *engine, struct locallog *log, const struct regionlog *state,
		    const char *why)
{
	peers_give_up_slots(engine, state, why);
	log->disk->read_slots_ms = engine->now_ms + READ_AGAIN_MS;
}

/*
 * A virtual machine that is paused stops its clock, and may run on with a lease that it takes for valid. So where there is
 * fencing, the slot of a lost node is complete only when that node is fenced, or back.
 */
static uint32_t slots_to_read(const struct engine *engine, const struct regionlog *state)
{
	uint32_t slots = state->unread_slots;

	if (!node_waits_for_fencing(engine) || PLANTED(SLOT_BEFORE_FENCING))
		return slots;
	for (size_t i = 0; slots && i < state->node_count; i++)
		if (state->nodes[i].lost)
			slots &= ~diskslots_bit(state->nodes[i].node);
	return slots;
}

void logdisk_read_slots(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk *disk = log->disk;
	uint32_t slots = slots_to_read(engine, state);
	struct disk_job job = {
		.kind = DISK_READ,
		.handle = log->active->handle,
		.offset_bytes = state->slots.offset_bytes,
		.length_bytes = DISKSLOTS_BYTES,
	};

	if (slots & ~disk->unread_slots) {
		disk->read_slots_ms = engine->now_ms + READ_AFTER_MS;
		disk->slots_job = 0;
	}
	disk->unread_slots = slots;
	if (!disk->unread_slots || state->writer != engine->settings.node || disk->slots_job ||
	    engine->now_ms < disk->read_slots_ms)
		return;
	if (state->type != LOG_TYPE_DISK || log->active->args.type != LOG_TYPE_DISK ||
	    (log->active->handle >= 0 &&
	     !diskslots_are_within(&state->slots, log->active->size_bytes))) {
		give_up(engine, log, state, "that log device is not in use");
		return;
	}
	diskjob_start(engine, log, log->active, DISK_FOR_SLOTS, &job);
	disk->slots_job = job.id;
}

static void order_slot(struct engine *engine, struct locallog *log, const struct regionlog *state,
		       const struct disk_finished *read, uint32_t node)
{
	struct wire_op op = {.kind = OP_SLOT_READ, .node = node};
	struct regionset *regions = regionset_new();

	for (size_t i = 0; i < read->copy_count; i++)
		diskslots_collect(read->copies[i].data, state->slots.epoch, node, regions);
	if (regionset_count(regions) > WIRE_REGIONS_MAX) {
		regionset_free(regions);
		give_up(engine, log, state, "the legs have very different copies");
		return;
	}
	op.regions = wire_op_regions(regions, 0, &op.region_count);
	regionset_free(regions);
	node_report(engine, REPORT_INFO,
		    "%s: the slot of node %" PRIu32 " names %" PRIu32 " regions",
		    node_log_name(log->uuid), node, op.region_count);
	node_send(engine, log, &op);
}

/* A leg that is being synced may have come into use after the slots were written. */
static bool has_complete_copy(const struct disk_finished *read)
{
	for (size_t i = 0; i < read->copy_count; i++)
		if (read->copies[i].is_complete)
			return true;
	return false;
}

void logdisk_slots_were_read(struct engine *engine, const struct disk_finished *read)
{
	const struct disk_result *result = &read->result;
	struct locallog *log = read->log;
	const struct regionlog *state = locallog_state(engine, log);
	struct logdisk *disk = log->disk;

	if (result->id != disk->slots_job)
		return;
	disk->slots_job = 0;
	if (!state || node_is_frozen(engine) || result->result == -EAGAIN ||
	    slots_to_read(engine, state) != disk->unread_slots)
		return;
	if (!has_complete_copy(read)) {
		give_up(engine, log, state,
			strerror(result->result < 0 ? (int)-result->result : EIO));
		return;
	}
	for (uint32_t node = 1; node <= DISKSLOTS_NODES; node++)
		if (disk->unread_slots & diskslots_bit(node))
			order_slot(engine, log, state, read, node);
	disk->read_slots_ms = engine->now_ms + READ_AGAIN_MS;
}

uint64_t logdisk_slots_deadline(const struct engine *engine, const struct locallog *log)
{
	const struct logdisk *disk = log->disk;

	/* When it is overdue, something else is waited for. */
	return disk->unread_slots && disk->read_slots_ms > engine->now_ms ? disk->read_slots_ms
									  : UINT64_MAX;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/marks/slot.h"

#include <assert.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks_internal.h"
#include "cluster/engine/marks/updates.h"
#include "common/planted.h"

#define IN_A_ROW_MS 1000  /* between two first writes */
#define IDLE_MS     3000  /* without one, until the slot is given up */
#define PAUSE_MS    1000  /* until it is taken again */
#define FAILED_MS   60000 /* the same, after its write has failed */
#define SLOW_MS     1000  /* for a write: the log writer may have a better path to the device */
#define SHARE_MS    80    /* marks of this time share a message */

static_assert(3 * SHARE_MS < LOGDISK_SLOT_LEASE_MS, "such messages keep the lease alive");

/* What a missing leg lacks must be known when it returns, so its marks must not come late. */
static bool may_use(const struct engine *engine, const struct locallog *log,
		    const struct diskslots *slots)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct instance *table = log->active;

	return state && table && table->state == INSTANCE_ACTIVE &&
	       table->args.type == LOG_TYPE_DISK && logareas_are_open(table) &&
	       diskslots_are_within(slots, table->size_bytes) &&
	       regionlog_allows_slots(state, slots) && !node_is_frozen(engine) &&
	       !engine->quiescing && !log->marks->settling_stopped &&
	       !legs_are_missing_writes(engine, log->uuid);
}

/* When the OP_SLOT is settled, the header on the device says that the slots count. */
static bool is_open(const struct engine *engine, const struct locallog *log)
{
	const struct slot *slot = &log->marks->slot;

	return slot->slots.epoch &&
	       (slot->ticket <= log->marks->settled_ticket || PLANTED(SLOT_BEFORE_HEADER)) &&
	       may_use(engine, log, &slot->slots);
}

static bool has_company(const struct engine *engine)
{
	size_t count;

	membership_members(engine->membership, &count);
	return count > 1;
}

static void take(struct engine *engine, struct locallog *log)
{
	const uint64_t chance[] = {engine->settings.join_seed, engine->now_ms, log->ticket};
	const struct instance *table = log->active;
	struct slot *slot = &log->marks->slot;
	struct wire_op op = {.kind = OP_SLOT};

	op.slots.epoch = bytes_hash(BYTES_HASH_START, chance, sizeof(chance)) | 1;
	op.slots.offset_bytes = diskslots_offset(table->size_bytes, table->args.region_count,
						 table->args.region_size_sectors);
	if (!may_use(engine, log, &op.slots))
		return;
	slot->ticket = op.ticket = ++log->ticket;
	slot->lacks_marks = true;
	updates_await(log, op.ticket, 0, NULL, 0);
	node_send(engine, log, &op);
}

void slot_count_wait(struct engine *engine, struct locallog *log)
{
	struct slot *slot = &log->marks->slot;

	if (engine->now_ms >= slot->waited_ms + IN_A_ROW_MS)
		slot->waits = 0;
	slot->waited_ms = engine->now_ms;
	if (slot->ticket || !log->active || engine->settings.slot_after_writes == 0 ||
	    ++slot->waits < engine->settings.slot_after_writes)
		return;
	if (engine->now_ms >= slot->again_ms && diskslots_bit(engine->settings.node) &&
	    has_company(engine) && diskjob_slot_is_free(engine, log))
		take(engine, log);
}

void slot_forget(struct locallog *log)
{
	struct slot *slot = &log->marks->slot;

	slot->ticket = slot->probe_ticket = slot->lease_ms = 0;
	slot->slots = (struct diskslots){0};
	slot->waits = 0;
	regionset_clear(slot->written);
}

void slot_end(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {
		.kind = OP_UPDATE, .slot_news = SLOT_ENDED, .node = engine->settings.node};

	if (!log->marks->slot.ticket)
		return;
	slot_forget(log);
	log->marks->slot.again_ms = engine->now_ms + PAUSE_MS;
	node_send(engine, log, &op);
}

void slot_ordered(struct engine *engine, struct locallog *log, uint64_t ticket)
{
	struct slot *slot = &log->marks->slot;
	const struct regionlog *state;

	if (slot->probe_ticket && ticket >= slot->probe_ticket) {
		slot->lease_ms = slot->probe_ms + LOGDISK_SLOT_LEASE_MS;
		slot->probe_ticket = 0;
	}
	if (!slot->ticket || slot->slots.epoch || ticket < slot->ticket)
		return;
	state = locallog_state(engine, log);
	if (state && regionlog_uses_slot(state, engine->settings.node))
		slot->slots = state->slots;
	else
		slot_end(engine, log);
}

void slot_mark(struct locallog *log, uint32_t region)
{
	regionset_add(log->marks->slot.needed, region);
	if (!regionset_contains(log->marks->slot.written, region))
		log->marks->slot.lacks_marks = true;
}

static bool has_room(const struct locallog *log)
{
	return regionset_count(log->marks->slot.needed) <= DISKSLOTS_REGIONS_MAX;
}

uint64_t slot_update_due_ms(struct engine *engine, struct locallog *log)
{
	struct slot *slot = &log->marks->slot;

	/* Not one that may share the message of the OP_SLOT: a node has its own message before the others do. */
	if (!slot->slots.epoch)
		return 0;
	if (!slot->probe_ticket) {
		slot->probe_ticket = log->ticket + 1;
		slot->probe_ms = engine->now_ms;
	}
	if (logdisk_map_may_lack(engine, log, log->marks->staged))
		return 0;
	return is_open(engine, log) && has_room(log) && engine->now_ms + SHARE_MS < slot->lease_ms
		       ? engine->now_ms + SHARE_MS
		       : 0;
}

/* The time of a request may be that of an earlier input. That is enough: the write has to have ended within the lease. */
bool slot_covers_marks(const struct engine *engine, const struct locallog *log)
{
	const struct marks *marks = log->marks;

	if (marks->slot.lacks_marks || !is_open(engine, log) || diskjob_writes_slot(log) ||
	    logdisk_map_may_lack(engine, log, marks->slot.needed))
		return false;
	return marks->flush_ticket <= marks->unconfirmed.ordered_ticket ||
	       engine->now_ms < marks->slot.lease_ms;
}

/* All that is needed, so that the other block does not count any more. Marks made ahead too, if they all fit. */
static void write_slot(struct engine *engine, struct locallog *log)
{
	struct slot *slot = &log->marks->slot;
	uint8_t block[DISKSLOTS_BLOCK_BYTES];
	struct disk_job job = {
		.kind = DISK_WRITE,
		.handle = log->active->handle,
		.offset_bytes =
			diskslots_block_offset(&slot->slots, engine->settings.node, slot->turn),
		.length_bytes = sizeof(block),
		.data = block,
	};

	regionset_clear(slot->written);
	regionset_add_all(slot->written,
			  regionset_count(log->marks->unsettled) <= DISKSLOTS_REGIONS_MAX
				  ? log->marks->unsettled
				  : slot->needed);
	diskslots_block_encode(slot->slots.epoch, slot->written, block);
	slot->lacks_marks = false;
	slot->turn = !slot->turn;
	slot->writing_since_ms = engine->now_ms;
	log->counters[COUNTER_SLOT_WRITES]++;
	diskjob_start(engine, log, log->active, DISK_FOR_OWN_SLOT, &job);
}

static bool has_to_end(const struct engine *engine, const struct locallog *log)
{
	const struct slot *slot = &log->marks->slot;

	return !may_use(engine, log, &slot->slots) ||
	       !regionlog_uses_slot(locallog_state(engine, log), engine->settings.node) ||
	       engine->now_ms >= slot->waited_ms + IDLE_MS ||
	       (diskjob_writes_slot(log) && engine->now_ms >= slot->writing_since_ms + SLOW_MS);
}

void slot_follow(struct engine *engine, struct locallog *log)
{
	const struct marks *marks = log->marks;

	if (!marks->slot.slots.epoch)
		return;
	if (has_to_end(engine, log))
		slot_end(engine, log);
	else if (marks->slot.lacks_marks && marks->flush_ticket > marks->settled_ticket &&
		 !diskjob_writes_slot(log) && has_room(log) && is_open(engine, log))
		write_slot(engine, log);
}

void slot_written(struct engine *engine, struct locallog *log, int64_t result)
{
	if (result >= 0)
		return;
	node_report(engine, REPORT_NOTICE,
		    "%s: cannot write this node's slot on the log device: %s; first writes wait "
		    "for the log writer",
		    node_log_name(log->uuid), strerror((int)-result));
	slot_end(engine, log);
	log->marks->slot.again_ms = engine->now_ms + FAILED_MS;
}

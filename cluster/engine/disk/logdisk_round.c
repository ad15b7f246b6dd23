/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writing the log device: one round at a time, of all blocks that changed. What
 * changes while a round is out goes with the next one: many flushes, one write.
 */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unseen.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/planted.h"

#define RETRY_MS       2000
#define RING_PROOF_MS  100
#define PROBE_AGAIN_MS 500
#define TELL_MS        5000
#define ROUND_JOBS_MAX 32
#define BLOCKS_PER_JOB 16

static void render_block(const struct engine *engine, const struct locallog *log,
			 const struct regionlog *state, uint64_t region_count, uint64_t block,
			 uint8_t *bytes)
{
	struct disklog_header header = {
		.magic = DISKLOG_MAGIC,
		.version = DISKLOG_VERSION,
		.region_count = region_count,
		.devices_id = state->devices_id,
		.owner = disklog_owner(state->uuid),
		.region_size_sectors = state->region_size_sectors,
	};
	const struct mirror_record *record = logdisk_missed(engine, log);
	uint64_t first, end;
	uint32_t bit;

	memset(bytes, 0, LOGDISK_BLOCK_BYTES);
	if (block == 0) {
		disklog_header_encode(&header, bytes);
		if (state->slots.epoch)
			diskslots_header_encode(&state->slots, bytes);
		if (state->unwritten)
			diskmap_stamp(bytes);
		logdisk_missed_note(log, bytes);
		legs_note_on_log(engine, state, bytes);
		unseen_note_on_log(engine, state, bytes);
		if (log->active->is_on_legs)
			disklog_seal(bytes);
	}
	disklog_block_regions(block, LOGDISK_BLOCK_BYTES, region_count, &first, &end);
	if (record && record->missed_from < end)
		end = record->missed_from;
	if (first >= end)
		return;
	bit = disklog_bit_in_block((uint32_t)first, LOGDISK_BLOCK_BYTES);
	assert(bit % 8 == 0);
	memset(bytes + bit / 8, 0xff, (end - first) / 8);
	if ((end - first) % 8)
		bytes[(bit + end - first) / 8] = (uint8_t)((1U << (end - first) % 8) - 1);
	regionlog_render_bits(state, first, end, bytes, bit);
	if (record)
		regionset_clear_bits(record->missed, first, end, bytes, bit);
}

/* The last block may reach beyond the end of the log, where the device may end too. */
static uint32_t trimmed(const struct instance *instance, uint64_t region_count, uint64_t offset,
			uint32_t length)
{
	uint64_t size = disklog_size_bytes(region_count, instance->block_bytes);

	assert(offset < size);
	return offset + length > size ? (uint32_t)(size - offset) : length;
}

static void write_blocks(struct engine *engine, struct locallog *log, const struct regionlog *state,
			 uint64_t first, uint32_t count)
{
	static uint8_t bytes[BLOCKS_PER_JOB * LOGDISK_BLOCK_BYTES];
	/* The device writes one of its own blocks whole or not at all, and several in any order. */
	uint32_t spared = first == 0 && log->disk->round_spares_header
				  ? logareas_header_bytes(log->active)
				  : 0;
	uint64_t region_count = logdisk_written_regions(log->disk, state);
	uint32_t length = trimmed(log->active, region_count, first * LOGDISK_BLOCK_BYTES,
				  count * LOGDISK_BLOCK_BYTES);
	struct disk_job job = {
		.kind = DISK_WRITE,
		.handle = log->active->handle,
		.offset_bytes = first * LOGDISK_BLOCK_BYTES + spared,
		.length_bytes = length - spared,
		.data = bytes + spared,
	};

	if (length == spared)
		return;
	for (uint32_t i = 0; i < count; i++)
		render_block(engine, log, state, region_count, first + i,
			     bytes + (size_t)i * LOGDISK_BLOCK_BYTES);
	log->disk->round_jobs++;
	log->counters[COUNTER_DISK_WRITES]++;
	diskjob_start(engine, log, log->active,
		      log->disk->round_only_cleans ? DISK_FOR_CLEANING : DISK_FOR_WRITE, &job);
}

static uint64_t count_blocks(const struct logdisk *disk, const struct regionlog *state)
{
	return disklog_size_bytes(logdisk_written_regions(disk, state), LOGDISK_BLOCK_BYTES) /
	       LOGDISK_BLOCK_BYTES;
}

/* True if that block has changed, and is in no job of this round yet. It is from now on. */
static bool take_changed(struct logdisk *disk, uint64_t block)
{
	for (size_t i = 0; i < disk->changed_count; i++)
		if (disk->changed[i].block == block && !disk->changed[i].writing) {
			disk->changed[i].writing = true;
			return true;
		}
	return false;
}

/* In the order of their changes. Neighbours share a job. */
static void write_changed(struct engine *engine, struct locallog *log,
			  const struct regionlog *state)
{
	struct logdisk *disk = log->disk;
	uint64_t blocks = count_blocks(disk, state);

	if (take_changed(disk, MAP_BLOCK))
		logdisk_map_write(engine, log, state);
	for (size_t i = 0; i < disk->changed_count && disk->round_jobs < ROUND_JOBS_MAX; i++) {
		uint64_t first = disk->changed[i].block;
		uint32_t count = 1;

		if (disk->changed[i].writing)
			continue;
		disk->changed[i].writing = true;
		if (first >= blocks) /* the log has shrunk, or it is another entry for the map */
			continue;
		for (; count < BLOCKS_PER_JOB && first > 0 && take_changed(disk, first - 1);
		     count++)
			first--;
		while (count < BLOCKS_PER_JOB && first + count < blocks &&
		       take_changed(disk, first + count))
			count++;
		write_blocks(engine, log, state, first, count);
	}
}

static void write_rest(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk *disk = log->disk;
	uint64_t blocks = count_blocks(disk, state);

	if (disk->rewrite_end > blocks)
		disk->rewrite_end = blocks;
	disk->rewrite_writing = disk->rewrite_block;
	while (disk->rewrite_writing < disk->rewrite_end && disk->round_jobs < ROUND_JOBS_MAX) {
		uint64_t left = disk->rewrite_end - disk->rewrite_writing;
		uint32_t count = left < BLOCKS_PER_JOB ? (uint32_t)left : BLOCKS_PER_JOB;

		write_blocks(engine, log, state, disk->rewrite_writing, count);
		disk->rewrite_writing += count;
	}
}

/* Also ends entries that went into no job: of blocks that the log had before it shrank. */
static void finish_round(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;
	size_t kept = 0;

	bool is_done = !disk->round_failed && !disk->round_again;
	/* The header vouches for what was rewritten, and voids the slots, whose marks the bitmap may still lack. */
	uint64_t before_header =
		disk->slots_ended > disk->rewrite_last ? disk->slots_ended : disk->rewrite_last;
	bool owes_bits = false;

	for (size_t i = 0; i < disk->changed_count; i++) {
		bool is_spared = disk->round_spares_header && disk->changed[i].block == 0;

		if (!disk->changed[i].writing && disk->changed[i].first_dirty <= before_header)
			owes_bits = true;
		if (disk->changed[i].writing && is_done && !is_spared)
			continue;
		disk->changed[kept] = disk->changed[i];
		disk->changed[kept++].writing = false;
	}
	disk->changed_count = kept;
	if (is_done)
		disk->rewrite_block = disk->rewrite_writing;
	else
		disk->backup.written_hash = 0;
	if (is_done && disk->round_spares_header) {
		logdisk_owe_header(disk);
		disk->header_is_last = disk->rewrite_block < disk->rewrite_end || owes_bits;
	}
	if (disk->changed_count > 0 || disk->rewrite_block < disk->rewrite_end)
		disk->urgent = !disk->round_failed;
	if (disk->round_failed)
		disk->write_at_ms = engine->now_ms + RETRY_MS;
}

static void say_health(struct engine *engine, struct locallog *log, bool failed)
{
	struct wire_op op = {.kind = OP_HEALTH, .failed = failed};

	node_send(engine, log, &op);
}

/* The highest position at which nothing is left to be written. */
static uint64_t settled_position(const struct engine *engine, const struct locallog *log)
{
	const struct logdisk *disk = log->disk;
	uint64_t position = replica_position(engine->replica);

	if (PLANTED(WRITTEN_TOO_MUCH))
		return position;
	if (disk->rewrite_block < disk->rewrite_end && disk->rewrite_first <= position)
		position = disk->rewrite_first - 1;
	for (size_t i = 0; i < disk->changed_count; i++)
		if (disk->changed[i].first <= position)
			position = disk->changed[i].first - 1;
	return position;
}

static void tell(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {.kind = OP_WRITTEN, .position = settled_position(engine, log)};

	/* Others still wait for what was ordered while the round was out. */
	if (log->disk->others_last <= op.position)
		log->disk->others_first = log->disk->others_last = 0;
	else if (log->disk->others_first <= op.position)
		log->disk->others_first = op.position + 1;
	log->disk->told_position = op.position;
	log->disk->tell_at_ms = engine->now_ms + TELL_MS;
	node_send(engine, log, &op);
}

static bool has_company(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	for (size_t i = 0; state && i < state->node_count; i++)
		if (state->nodes[i].attached && state->nodes[i].node != engine->settings.node)
			return true;
	return false;
}

bool logdisk_round_done(struct engine *engine, struct locallog *log, int64_t result)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct logdisk *disk = log->disk;

	assert(disk->round_jobs > 0);
	if (result == -EAGAIN) {
		disk->round_again = true;
	} else if (result < 0) {
		disk->round_failed = true;
		log->counters[COUNTER_DISK_ERRORS]++;
	}
	if (--disk->round_jobs > 0 || !state)
		return false;
	finish_round(engine, log);
	if (log->active && (disk->round_failed || !disk->round_again))
		logareas_round_ended(engine, log->uuid, log->active, disk->round_failed);
	if (disk->round_failed != state->failed && (disk->round_failed || !disk->round_again))
		say_health(engine, log, disk->round_failed);
	return true;
}

/* What the others do not know yet. */
static bool has_to_tell(const struct engine *engine, const struct locallog *log)
{
	return log->disk->writer == engine->settings.node && has_company(engine, log) &&
	       log->disk->changed_position > log->disk->told_position;
}

void logdisk_tell_written(struct engine *engine, struct locallog *log)
{
	if (node_is_frozen(engine) || !has_to_tell(engine, log))
		return;
	/* Until they hear of it the others only keep an entry for each block: it is enough to tell them now and then. */
	if (log->disk->changed_count == 0 && engine->now_ms >= log->disk->tell_at_ms)
		tell(engine, log);
}

bool logdisk_may_rest(const struct engine *engine, const struct locallog *log)
{
	const struct logdisk *disk = log->disk;

	if (!logdisk_is_quiet(log) || disk->recheck != RECHECK_NONE)
		return false;
	/* A node that does not write needs its account of the device only when it becomes the writer. */
	if (disk->writer != engine->settings.node)
		return true;
	if (disk->others_first != 0 || disk->repeat_at_ms != UINT64_MAX ||
	    disk->write_at_ms != UINT64_MAX)
		return false;
	return logdisk_is_written(log) && !has_to_tell(engine, log);
}

/* What to write depends on the size of the device and of its blocks, so this round does nothing else. */
static void open_device(struct engine *engine, struct locallog *log)
{
	struct disk_job job = {.kind = DISK_OPEN};

	log->disk->round_jobs++;
	diskjob_start(engine, log, log->active, DISK_FOR_WRITE, &job);
}

/* It says nothing about the health of the device. One that has failed is tried with its header. */
static void end_empty_round(struct engine *engine, struct locallog *log,
			    const struct regionlog *state)
{
	finish_round(engine, log);
	if (state->failed)
		logdisk_note_changed(engine, log);
}

/* True when there was nothing to write in it, as in a log that shrank: then it has ended. */
static bool start_round(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk *disk = log->disk;

	/* Two writers, or two rounds, could leave an old block behind a new one. */
	assert(state->writer == engine->settings.node && disk->round_jobs == 0 &&
	       disk->recheck == RECHECK_NONE);
	disk->urgent = false;
	disk->delayed_bits = 0;
	disk->write_at_ms = UINT64_MAX;
	disk->round_failed = disk->round_again = false;
	disk->round_spares_header = disk->header_is_last;
	disk->round_only_cleans = logdisk_is_settled(log, replica_position(engine->replica));
	if (!logareas_are_open(log->active)) {
		open_device(engine, log);
	} else if (!logdisk_backup_read(engine, log, state)) {
		write_changed(engine, log, state);
		write_rest(engine, log, state);
		logdisk_backup_write(engine, log, state);
	}
	if (disk->round_jobs > 0)
		return false;
	end_empty_round(engine, log, state);
	return true;
}

static bool may_start_round(const struct locallog *log)
{
	const struct logdisk *disk = log->disk;

	if (disk->round_jobs > 0 || disk->recheck != RECHECK_NONE ||
	    disk->backup.state == BACKUP_CONFIRMING || !log->active ||
	    log->active->state == INSTANCE_DETACHING || log->active->args.type != LOG_TYPE_DISK)
		return false;
	return disk->changed_count > 0 || disk->rewrite_block < disk->rewrite_end;
}

uint64_t logdisk_deadline(const struct engine *engine, const struct locallog *log)
{
	bool writes = log->disk->writer == engine->settings.node && !node_is_frozen(engine) &&
		      replica_is_present(engine->replica, engine->settings.node);

	if (!writes || !may_start_round(log))
		return UINT64_MAX;
	/* A write is due, but waits for the proof that the ring is whole: this is when to ask again. */
	if (engine->now_ms < log->disk->probe_again_ms &&
	    (log->disk->urgent || log->disk->write_at_ms <= engine->now_ms))
		return log->disk->probe_again_ms;
	return log->disk->write_at_ms;
}

static bool round_is_due(const struct engine *engine, const struct locallog *log,
			 const struct regionlog *state)
{
	const struct logdisk *disk = log->disk;

	if (!may_start_round(log))
		return false;
	if (engine->now_ms >= disk->write_at_ms)
		return true;
	/* A device that failed is tried again at its time, not at each flush. */
	return disk->urgent && (!state->failed || disk->write_at_ms == UINT64_MAX);
}

/*
 * A node that is cut off learns of it only after a token timeout, and the others
 * may have another writer by then. What was delivered just now proves that the
 * ring was whole just now; a write that starts here ends long before others can
 * take over.
 */
static bool ring_is_whole(const struct engine *engine)
{
	return !engine->has_stalled && engine->now_ms <= engine->delivered_ms + RING_PROOF_MS;
}

/* Any message of this node that comes back is such a proof; this one only says that no round is under way. */
static void probe_ring(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {.kind = OP_WRITTEN, .position = 0};

	if (engine->now_ms < log->disk->probe_again_ms)
		return;
	log->disk->probe_again_ms = engine->now_ms + PROBE_AGAIN_MS;
	node_send(engine, log, &op);
}

/* Sees who writes the device now. */
static void follow_writer(struct engine *engine, struct locallog *log,
			  const struct regionlog *state)
{
	struct logdisk *disk = log->disk;
	const struct regionlog_node *entry;
	bool is_lost; /* the node itself, not only its daemon or its part in this log */

	if (state->writer == disk->writer)
		return;
	entry = disk->writer ? regionlog_find_node(state, disk->writer) : NULL;
	is_lost = disk->writer && (!entry || entry->lost);
	if (is_lost)
		nodelist_add(&disk->lost_writers, disk->writer);
	if (is_lost || (entry && entry->absent))
		nodelist_add(&disk->backup.former_writers, disk->writer);
	disk->writer = state->writer;
	if (state->writer != engine->settings.node)
		return;
	logdisk_take_over(engine, log);
	logdisk_backup_take_over(engine, log, state);
	/* The last writer may have owed the header a node. */
	if (is_lost || (entry && entry->absent))
		logdisk_note_changed(engine, log);
	if (is_lost)
		logdisk_recheck(engine, log);
}

/* Starts a round when one is due. True when one ended at once. */
static bool write_what_is_due(struct engine *engine, struct locallog *log,
			      const struct regionlog *state)
{
	bool ended = false;

	while (round_is_due(engine, log, state)) {
		/* The probe would vouch for an earlier daemon too, whose writes only an open waits for. */
		if (logareas_are_open(log->active) && !ring_is_whole(engine)) {
			probe_ring(engine, log);
			break;
		}
		if (!start_round(engine, log, state))
			break;
		ended = true;
	}
	return ended;
}

bool logdisk_follow(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	bool ended;

	if (!state || node_is_frozen(engine))
		return false;
	/* The state that was fetched is from before what this node has sent: that may make another one the writer. */
	if (!replica_is_present(engine->replica, engine->settings.node))
		return false;
	/* An earlier daemon of this node attached it: until this one does, it has no account of the device. */
	if (!log->active || instance_is_attaching(log->active))
		return false;
	logdisk_read_slots(engine, log, state);
	if (state->type != LOG_TYPE_DISK)
		return false;
	logdisk_spare_slots(engine, log, state);
	/* A smaller table shrank the log. Bits behind its new end must not count when it grows again. */
	if (state->region_count < log->disk->region_count)
		logdisk_rewrite(engine, log, state->region_count);
	log->disk->region_count = state->region_count;
	follow_writer(engine, log, state);
	logdisk_tell_idle(engine, log, state);
	if (state->writer != engine->settings.node)
		return false;
	logdisk_backup_follow(engine, log, state);
	logdisk_missed_follow(engine, log);
	if (engine->now_ms >= log->disk->repeat_at_ms)
		logdisk_repeat(engine, log);
	ended = write_what_is_due(engine, log, state);
	if (log->disk->others_first != 0 && has_company(engine, log) &&
	    settled_position(engine, log) >= log->disk->others_first)
		tell(engine, log);
	return ended;
}

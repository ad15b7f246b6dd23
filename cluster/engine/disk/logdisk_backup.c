/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A log writer that is partitioned, paused or killed may put an old block onto the device at any later time, and so make
 * dirty regions clean there. As long as that can happen, the present writer keeps a backup of the bitmap
 * (common/diskbackup.h). It is part of each round, so no mark is answered before the backup has it.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/state/record/mirror_record.h"
#include "common/diskbackup.h"
#include "common/disklog.h"
#include "common/memory.h"
#include "common/planted.h"

static_assert(DISKBACKUP_BYTES <= DISK_JOB_BYTES_MAX, "the backups are read at once");
static_assert(VIEW_NODES_MAX <= DISKBACKUP_WRITERS_MAX, "a backup can name every node");

/* 0: the device has no room. Slots that were placed before the device was enlarged may be in the way. */
static uint64_t find_offset(const struct locallog *log, const struct regionlog *state)
{
	uint64_t offset = diskbackup_offset(log->active->size_bytes, state->region_count,
					    state->region_size_sectors);
	uint64_t slots = state->slots.offset_bytes;

	return state->slots.epoch && slots < offset + DISKBACKUP_BYTES &&
			       offset < slots + DISKSLOTS_BYTES
		       ? 0
		       : offset;
}

/* Of this node's block; 0: it has none. */
static uint64_t own_offset(const struct engine *engine, const struct locallog *log,
			   const struct regionlog *state)
{
	const struct nodelist *nodes = &engine->settings.configured;
	int block = diskbackup_block_of(engine->settings.node, nodes->nodes, nodes->count);
	uint64_t offset = find_offset(log, state);

	if (!offset || block < 0 || PLANTED(NO_BACKUP) ||
	    (engine->settings.log_devices_are_shared && log->active->args.kind != MIRROR_LABELLED))
		return 0;
	return offset + (uint64_t)block * DISKBACKUP_BLOCK_BYTES;
}

bool logdisk_lacks_backup(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return state && state->region_size_sectors && log->active &&
	       log->active->args.type == LOG_TYPE_DISK && log->active->handle >= 0 &&
	       !instance_is_attaching(log->active) && !own_offset(engine, log, state);
}

/* --- former writers --- */

static bool is_attached(const struct regionlog *state, uint32_t node)
{
	const struct regionlog_node *entry = state ? regionlog_find_node(state, node) : NULL;

	return entry && regionlog_is_served(entry) && !entry->lost;
}

static void add_unheard(struct logdisk_backup *backup, uint32_t node)
{
	if (nodelist_has(&backup->former_writers, node))
		return;
	nodelist_add(&backup->former_writers, node);
	nodelist_add(&backup->unheard, node);
}

void logdisk_node_detached(struct engine *engine, struct locallog *log, uint32_t node)
{
	const struct regionlog *state = locallog_state(engine, log);

	log->disk->backup.is_handed_over = state && !state->failed && node == log->disk->writer &&
					   state->writer == engine->settings.node;
}

void logdisk_backup_take_over(struct engine *engine, struct locallog *log,
			      const struct regionlog *state)
{
	const struct nodelist forgotten = unfenced_may_run(engine);
	const struct nodelist killed = nodes_list(&engine->nodes, NODE_OLD_WRITES, 0);
	struct logdisk_backup *backup = &log->disk->backup;

	/*
	 * Any of them may have been the writer before this node attached, or before the state was in doubt. Even one that is
	 * attached may have been lost in between, while this node had no quorum or no state.
	 */
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *entry = &state->nodes[i];

		if (entry->lost || entry->absent || (entry->attached && !backup->is_handed_over)) {
			nodelist_add(&backup->former_writers, entry->node);
			nodelist_drop(&backup->unheard, entry->node);
		} else if (regionlog_awaits_fencing(entry)) {
			add_unheard(backup, entry->node);
		}
	}
	/* The state forgets a lost node that has no marks, and without fencing any lost node. */
	for (uint32_t i = 0; i < forgotten.count; i++)
		add_unheard(backup, forgotten.nodes[i]);
	for (uint32_t i = 0; i < killed.count; i++)
		add_unheard(backup, killed.nodes[i]);
	logdisk_drop_former_writer(backup, engine->settings.node);
	backup->state = BACKUP_UNREAD;
	if (backup->former_writers.count && own_offset(engine, log, state))
		logdisk_note_changed(engine, log);
}

/* A node without a table never attaches, so it would never say that it is idle. */
static void drop_nodes_without_table(const struct engine *engine, struct logdisk_backup *backup,
				     const struct regionlog *state)
{
	for (size_t i = backup->unheard.count; i-- > 0;) {
		uint32_t node = backup->unheard.nodes[i];

		if (!regionlog_find_node(state, node) &&
		    replica_is_present(engine->replica, node) &&
		    !nodes_has(&engine->nodes, node, NODE_OLD_WRITES))
			logdisk_drop_former_writer(backup, node);
	}
}

void logdisk_node_is_idle(struct engine *engine, struct locallog *log, uint32_t node)
{
	/* Before it has rejoined, it may still take itself for the writer. */
	if (is_attached(locallog_state(engine, log), node))
		logdisk_drop_former_writer(&log->disk->backup, node);
}

/* A log writer that takes former writers from the device has missed what they said before. */
void logdisk_asked_if_idle(struct locallog *log)
{
	log->disk->backup.has_told_idle = false;
}

/*
 * A node may rejoin while its last round is still under way, so it says separately when that has ended. Only opening the device
 * proves that the writes of an earlier daemon have ended.
 */
void logdisk_tell_idle(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk_backup *backup = &log->disk->backup;

	if (backup->has_told_idle || !logareas_are_open(log->active) || !logdisk_is_quiet(log) ||
	    !is_attached(state, engine->settings.node))
		return;
	backup->has_told_idle = true;
	if (state->writer != engine->settings.node && find_offset(log, state))
		node_send(engine, log, &(struct wire_op){.kind = OP_WRITTEN, .position = 0});
}

/* --- reading the backups of others --- */

bool logdisk_backup_read(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	struct logdisk_backup *backup = &log->disk->backup;
	uint64_t own = own_offset(engine, log, state);
	struct disk_job job = {
		.kind = DISK_READ,
		.handle = log->active->handle,
		.length_bytes = DISKBACKUP_BYTES,
	};

	if (backup->state != BACKUP_UNREAD && backup->offset_bytes == own)
		return false;
	backup->offset_bytes = own;
	backup->serial = backup->written_hash = 0;
	backup->state = own ? BACKUP_READING : BACKUP_OFF;
	if (!own)
		return false;
	job.offset_bytes = find_offset(log, state);
	log->disk->round_jobs++;
	diskjob_start(engine, log, log->active, DISK_FOR_BACKUPS, &job);
	return true;
}

static void take_newest(struct engine *engine, struct locallog *log, const struct regionlog *state,
			const struct diskbackup *newest)
{
	struct logdisk_backup *backup = &log->disk->backup;

	for (size_t i = 0; i < newest->writer_count; i++)
		if (newest->writers[i] != engine->settings.node)
			nodelist_add(&backup->former_writers, newest->writers[i]);
	backup->state = BACKUP_OFF;
	if (!newest->region_count && !backup->former_writers.count)
		return;
	/*
	 * If this node was paused before it read, it may have seen the backup of its successor, and must not supersede that. A
	 * message that comes back proves that it is still the writer. It also asks the other nodes whether they are idle.
	 */
	backup->serial = newest->serial + 1;
	backup->state = BACKUP_CONFIRMING;
	backup->ticket = logdisk_order_found(engine, log, regionset_new(), state->region_count);
}

/* A leg that was out of use may have an older backup that is not void. That has to be superseded too. */
static struct diskbackup find_newest(const struct disk_finished *read)
{
	struct diskbackup newest = {0};
	uint64_t region_count = 0;

	for (size_t i = 0; i < read->copy_count; i++) {
		struct diskbackup found =
			diskbackup_newest(read->copies[i].data, disklog_owner(read->log->uuid));

		region_count = found.region_count ? found.region_count : region_count;
		if (found.serial > newest.serial ||
		    (found.serial == newest.serial && found.writer_count > newest.writer_count))
			newest = found;
	}
	newest.region_count = region_count;
	return newest;
}

int64_t logdisk_backups_were_read(struct engine *engine, const struct disk_finished *read)
{
	const struct disk_result *result = &read->result;
	struct locallog *log = read->log;
	const struct regionlog *state = locallog_state(engine, log);
	struct logdisk_backup *backup = &log->disk->backup;

	if (backup->state == BACKUP_READING) {
		backup->state = BACKUP_UNREAD;
		if (result->result >= 0 && state && !node_is_frozen(engine) &&
		    logdisk_is_writer(engine, log)) {
			struct diskbackup newest = find_newest(read);

			take_newest(engine, log, state, &newest);
		}
	}
	return result->result < 0 ? result->result : -EAGAIN;
}

void logdisk_backup_confirmed(struct engine *engine, struct locallog *log, uint64_t ticket)
{
	struct logdisk_backup *backup = &log->disk->backup;

	if (backup->state != BACKUP_CONFIRMING || ticket != backup->ticket)
		return;
	backup->state = BACKUP_ON;
	for (size_t i = 0; i < backup->former_writers.count; i++)
		if (!is_attached(locallog_state(engine, log), backup->former_writers.nodes[i]))
			node_report(engine, REPORT_INFO,
				    "%s: keeping a backup of the bitmap until node %" PRIu32
				    " is fenced or back: it may still write to the log device",
				    node_log_name(log->uuid), backup->former_writers.nodes[i]);
}

/* --- keeping this node's --- */

void logdisk_backup_follow(struct engine *engine, struct locallog *log,
			   const struct regionlog *state)
{
	struct logdisk_backup *backup = &log->disk->backup;

	drop_nodes_without_table(engine, backup, state);
	if (backup->state == BACKUP_ON && !backup->former_writers.count) {
		logdisk_rewrite(engine, log, 0);
		backup->ending_position = replica_position(engine->replica);
		backup->state = BACKUP_ENDING;
	} else if (backup->state == BACKUP_ENDING && logdisk_is_quiet(log) &&
		   logdisk_is_settled(log, backup->ending_position)) {
		logdisk_note_changed(engine, log);
		backup->state = BACKUP_OFF;
	}
}

/* Returns the hash of the block. */
static uint64_t render(const struct engine *engine, const struct locallog *log,
		       const struct regionlog *state, uint8_t *block)
{
	const struct logdisk_backup *own = &log->disk->backup;
	const struct mirror_record *record = logdisk_missed(engine, log);
	const struct regionset **sets =
		memory_new(state->node_count + 2, sizeof(struct regionset *));
	struct diskbackup backup = {.serial = own->serial};
	size_t count = 0;
	uint64_t hash;

	if (own->state != BACKUP_OFF) {
		backup.region_count = state->region_count;
		backup.slots_epoch = state->slots.epoch;
		for (size_t i = 0; i < own->former_writers.count; i++)
			backup.writers[backup.writer_count++] = own->former_writers.nodes[i];
	}
	while ((sets[count] = regionlog_dirty_set(state, count)))
		count++;
	if (record)
		sets[count++] = record->missed;
	hash = diskbackup_encode(&backup, disklog_owner(log->uuid), sets, count,
				 record ? record->missed_from : UINT64_MAX, block);
	free(sets);
	return hash;
}

void logdisk_backup_write(struct engine *engine, struct locallog *log,
			  const struct regionlog *state)
{
	struct logdisk_backup *backup = &log->disk->backup;
	uint8_t block[DISKBACKUP_BLOCK_BYTES];
	struct disk_job job = {
		.kind = DISK_WRITE,
		.handle = log->active->handle,
		.offset_bytes = backup->offset_bytes,
		.length_bytes = sizeof(block),
		.data = block,
	};
	uint64_t hash;

	if (!backup->serial)
		return;
	hash = render(engine, log, state, block);
	if (hash == backup->written_hash)
		return;
	backup->written_hash = hash;
	log->disk->round_jobs++;
	log->counters[COUNTER_DISK_WRITES]++;
	diskjob_start(engine, log, log->active, DISK_FOR_WRITE, &job);
}

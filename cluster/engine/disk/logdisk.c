/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which blocks of the log device differ from the state, and since when. */
#include <stdlib.h>

#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"
#include "common/memory.h"

/* A bit that only became clean can wait: being late costs no more than a copy after a crash. */
#define LAZY_WRITE_MS 1000
/* Marks that are in a slot wait this long for others, or until there are so many: a slot has room for four times as many. */
#define DELAY_MS   80
#define DELAY_BITS (DISKSLOTS_REGIONS_MAX / 4)
/* The list of changed blocks is searched for each change. Beyond this length, a range takes the rest. */
#define SINGLE_BLOCKS_MAX 4096

struct logdisk *logdisk_new(void)
{
	struct logdisk *disk = memory_new(1, sizeof(*disk));

	disk->write_at_ms = UINT64_MAX;
	disk->repeat_at_ms = UINT64_MAX;
	disk->repeated = regionset_new();
	disk->of_lost_writers = regionset_new();
	return disk;
}

void logdisk_free(struct logdisk *disk)
{
	logdisk_content_free(&disk->loaded);
	regionset_free(disk->in_slots);
	regionset_free(disk->repeated);
	regionset_free(disk->of_lost_writers);
	free(disk->changed);
	free(disk);
}

static void plan_write(struct engine *engine, struct locallog *log, bool urgent)
{
	if (urgent)
		log->disk->urgent = true;
	else if (log->disk->write_at_ms == UINT64_MAX)
		log->disk->write_at_ms = engine->now_ms + LAZY_WRITE_MS;
}

static struct changed_block *need_block(struct logdisk *disk, uint64_t block)
{
	for (size_t i = 0; i < disk->changed_count; i++)
		if (disk->changed[i].block == block && !disk->changed[i].writing)
			return &disk->changed[i];
	if (disk->changed_count == disk->changed_capacity) {
		disk->changed_capacity = disk->changed_capacity ? 2 * disk->changed_capacity : 16;
		disk->changed = memory_resize(disk->changed,
					      disk->changed_capacity * sizeof(*disk->changed));
	}
	disk->changed[disk->changed_count] = (struct changed_block){
		.block = block, .first = UINT64_MAX, .first_dirty = UINT64_MAX};
	return &disk->changed[disk->changed_count++];
}

/* `since`: the change may have been as early as that. */
static void changed_block(struct engine *engine, struct locallog *log, uint64_t block,
			  uint64_t since, bool dirty)
{
	struct changed_block *changed = need_block(log->disk, block);

	log->disk->changed_position = changed->last = replica_position(engine->replica);
	if (since < changed->first)
		changed->first = since;
	if (!dirty)
		return;
	changed->last_dirty = changed->last;
	if (since < changed->first_dirty)
		changed->first_dirty = since;
}

void logdisk_owe_header(struct logdisk *disk)
{
	struct changed_block *header = need_block(disk, 0);

	if (disk->rewrite_first < header->first)
		header->first = disk->rewrite_first;
	if (disk->rewrite_first < header->first_dirty)
		header->first_dirty = disk->rewrite_first;
	if (disk->rewrite_last > header->last)
		header->last = disk->rewrite_last;
	if (disk->rewrite_last > header->last_dirty)
		header->last_dirty = disk->rewrite_last;
}

void logdisk_changed(struct engine *engine, struct locallog *log, uint32_t region, bool dirty)
{
	changed_block(engine, log, disklog_block_of_region(region, LOGDISK_BLOCK_BYTES),
		      replica_position(engine->replica), dirty);
	plan_write(engine, log, dirty);
}

void logdisk_changed_in_slot(struct engine *engine, struct locallog *log, uint32_t region)
{
	struct logdisk *disk = log->disk;

	changed_block(engine, log, disklog_block_of_region(region, LOGDISK_BLOCK_BYTES),
		      replica_position(engine->replica), true);
	if (++disk->delayed_bits >= DELAY_BITS)
		disk->urgent = true;
	if (disk->write_at_ms > engine->now_ms + DELAY_MS)
		disk->write_at_ms = engine->now_ms + DELAY_MS;
}

void logdisk_end_delay(struct locallog *log)
{
	if (log->disk->delayed_bits > 0)
		log->disk->urgent = true;
	log->disk->delayed_bits = 0;
}

void logdisk_block_changed(struct engine *engine, struct locallog *log, uint64_t block,
			   uint64_t since)
{
	changed_block(engine, log, block, since, true);
	plan_write(engine, log, true);
}

void logdisk_header_changed(struct engine *engine, struct locallog *log)
{
	logdisk_block_changed(engine, log, 0, replica_position(engine->replica));
}

void logdisk_note_changed(struct engine *engine, struct locallog *log)
{
	if (!logdisk_is_writer(engine, log))
		return;
	changed_block(engine, log, 0, replica_position(engine->replica), false);
	plan_write(engine, log, true);
}

void logdisk_others_wait(struct engine *engine, struct locallog *log, bool always)
{
	struct logdisk *disk = log->disk;

	/* Nothing has changed since all heard the last WRITTEN: no node has an entry left that it could wait for. */
	if (!always && disk->changed_position <= disk->heard_position)
		return;
	disk->others_last = replica_position(engine->replica);
	if (disk->others_first == 0)
		disk->others_first = disk->others_last;
	/* That node waits for everything, also for what became clean. */
	disk->urgent = disk->urgent || always;
}

/* All blocks from that of `region` on, and the write maps. `since`: they may have changed as early as that. */
static bool rewrite_from(struct engine *engine, struct locallog *log, uint64_t region,
			 uint64_t since)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct logdisk *disk = log->disk;
	uint64_t first = disklog_block_of_region((uint32_t)region, LOGDISK_BLOCK_BYTES);
	uint64_t position = replica_position(engine->replica);

	if (!state)
		return false;
	/* A range that is still to be written stays part of it, also when its round is out: that may fail. */
	if (disk->rewrite_block >= disk->rewrite_end)
		disk->rewrite_block = disk->rewrite_first = UINT64_MAX;
	if (since < disk->rewrite_first)
		disk->rewrite_first = since;
	disk->rewrite_end =
		disklog_size_bytes(state->region_count, LOGDISK_BLOCK_BYTES) / LOGDISK_BLOCK_BYTES;
	if (disk->rewrite_block > disk->rewrite_end)
		disk->rewrite_block = disk->rewrite_end;
	if (region < state->region_count && first < disk->rewrite_block)
		disk->rewrite_block = first;
	disk->rewrite_writing = disk->rewrite_block;
	disk->rewrite_last = disk->changed_position = position;
	disk->header_is_last = true;
	if (log->active && log->active->args.kind == MIRROR_LABELLED)
		logdisk_block_changed(engine, log, MAP_BLOCK, since);
	return true;
}

void logdisk_map_changed(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	logdisk_block_changed(engine, log, MAP_BLOCK, replica_position(engine->replica));
	/* The stamp goes. */
	if (!state->unwritten)
		logdisk_header_changed(engine, log);
	/* Their slots are of no use until they hear of the write. */
	if (state->slots.epoch)
		logdisk_others_wait(engine, log, true);
}

void logdisk_rewrite(struct engine *engine, struct locallog *log, uint64_t region)
{
	if (!rewrite_from(engine, log, region, replica_position(engine->replica)))
		return;
	log->disk->resume_position = log->disk->rewrite_last;
	changed_block(engine, log, 0, log->disk->rewrite_last, true);
	plan_write(engine, log, true);
	log->disk->write_at_ms = engine->now_ms;
}

void logdisk_rewrite_regions(struct engine *engine, struct locallog *log,
			     const struct regionset *regions)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t region = regionset_next(regions, 0);

	if (!state)
		return;
	while (region < state->region_count && log->disk->changed_count < SINGLE_BLOCKS_MAX) {
		uint64_t block = disklog_block_of_region((uint32_t)region, LOGDISK_BLOCK_BYTES);
		uint64_t first, end;

		changed_block(engine, log, block, replica_position(engine->replica), true);
		disklog_block_regions(block, LOGDISK_BLOCK_BYTES, state->region_count, &first,
				      &end);
		region = regionset_next(regions, end);
	}
	logdisk_rewrite(engine, log, region);
}

void logdisk_rewrite_unknown(struct engine *engine, struct locallog *log)
{
	/*
	 * What was ordered before, the device may lack as well: others wait for that still. If this node is the writer still, nothing
	 * else makes it write.
	 */
	if (rewrite_from(engine, log, 0, 1))
		log->disk->urgent = true;
}

/* --- a new writer --- */

#define REPEAT_FIRST_MS 500
#define REPEAT_LAST_MS  8000

static void repeat_marked(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	for (size_t i = 0; state && i < state->node_count; i++) {
		const struct regionset *marked = state->nodes[i].marked;

		for (uint64_t region = regionset_next(marked, 0); region != REGION_NONE;
		     region = regionset_next(marked, region + 1))
			regionset_add(log->disk->repeated,
				      (uint32_t)disklog_block_of_region((uint32_t)region,
									LOGDISK_BLOCK_BYTES));
	}
}

static void start_repeating(struct engine *engine, struct locallog *log)
{
	repeat_marked(engine, log);
	log->disk->repeat_step_ms = REPEAT_FIRST_MS;
	log->disk->repeat_at_ms = engine->now_ms + REPEAT_FIRST_MS;
}

void logdisk_take_over(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;

	disk->missed = (struct logdisk_missed){0};
	regionset_clear(disk->repeated);
	for (size_t i = 0; i < disk->changed_count; i++)
		regionset_add(disk->repeated, (uint32_t)disk->changed[i].block);
	start_repeating(engine, log);
	disk->urgent = true;
	logdisk_others_wait(engine, log, true);
}

void logdisk_node_is_back(struct engine *engine, struct locallog *log, uint32_t node)
{
	if (!nodelist_has(&log->disk->lost_writers, node))
		return;
	nodelist_drop(&log->disk->lost_writers, node);
	if (!log->disk->lost_writers.count)
		regionset_clear(log->disk->of_lost_writers);
	if (log->disk->writer == engine->settings.node)
		start_repeating(engine, log);
}

void logdisk_drop_former_writer(struct logdisk_backup *backup, uint32_t node)
{
	nodelist_drop(&backup->former_writers, node);
	nodelist_drop(&backup->unheard, node);
}

void logdisk_node_is_fenced(struct engine *engine, struct locallog *log, uint32_t node)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct regionset *regions = log->disk->of_lost_writers;

	logdisk_drop_former_writer(&log->disk->backup, node);
	if (!nodelist_has(&log->disk->lost_writers, node))
		return;
	/* The mirror may have shrunk since. */
	regionset_remove_range(regions, state ? state->region_count : 0, LOGARGS_REGIONS_MAX);
	if (state && !regionset_is_empty(regions))
		(void)logdisk_order_found(engine, log, regionset_copy(regions),
					  state->region_count);
	logdisk_node_is_back(engine, log, node);
}

void logdisk_repeat(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;
	uint64_t position = replica_position(engine->replica);

	disk->repeat_step_ms *= 2;
	disk->repeat_at_ms = disk->repeat_step_ms <= REPEAT_LAST_MS
				     ? engine->now_ms + disk->repeat_step_ms
				     : UINT64_MAX;
	for (uint64_t block = regionset_next(disk->repeated, 0); block != REGION_NONE;
	     block = regionset_next(disk->repeated, block + 1))
		changed_block(engine, log, block, position, true);
	disk->urgent = true;
}

void logdisk_written(struct locallog *log, uint64_t position)
{
	struct logdisk *disk = log->disk;
	size_t kept = 0;

	if (position > disk->heard_position)
		disk->heard_position = position;
	if (position > disk->told_position)
		disk->told_position = position;
	for (size_t i = 0; i < disk->changed_count; i++) {
		if (disk->changed[i].last <= position && !disk->changed[i].writing)
			continue;
		if (disk->changed[i].first <= position)
			disk->changed[i].first = position + 1;
		if (disk->changed[i].last_dirty <= position)
			disk->changed[i].first_dirty = UINT64_MAX;
		else if (disk->changed[i].first_dirty <= position)
			disk->changed[i].first_dirty = position + 1;
		disk->changed[kept++] = disk->changed[i];
	}
	disk->changed_count = kept;
	if (disk->round_jobs > 0)
		return;
	if (disk->rewrite_last <= position) {
		disk->rewrite_block = disk->rewrite_end;
		disk->header_is_last = disk->header_is_last && disk->slots_ended > position;
	} else if (disk->rewrite_first <= position) {
		disk->rewrite_first = position + 1;
	}
}

bool logdisk_is_settled(const struct locallog *log, uint64_t position)
{
	const struct logdisk *disk = log->disk;

	if (disk->rewrite_block < disk->rewrite_end && disk->rewrite_first <= position)
		return false;
	for (size_t i = 0; i < disk->changed_count; i++)
		if (disk->changed[i].first_dirty <= position)
			return false;
	return true;
}

bool logdisk_is_written(const struct locallog *log)
{
	return log->disk->changed_count == 0 &&
	       log->disk->rewrite_block >= log->disk->rewrite_end && !log->disk->unread_slots;
}

bool logdisk_is_quiet(const struct locallog *log)
{
	return log->disk->round_jobs == 0;
}

void logdisk_reset(struct locallog *log)
{
	struct logdisk *disk = log->disk;

	disk->changed_count = 0;
	disk->rewrite_block = disk->rewrite_end = 0;
	disk->resume_position = 0;
	/* Another state has other positions, and nobody was told of these yet. */
	disk->changed_position = disk->told_position = disk->heard_position = 0;
	disk->urgent = disk->header_is_last = disk->skips_bitmap = false;
	disk->others_first = disk->others_last = 0;
	disk->write_at_ms = UINT64_MAX;
	disk->repeat_at_ms = UINT64_MAX;
	regionset_clear(disk->repeated);
	disk->recheck = RECHECK_NONE;
	disk->backup.state = BACKUP_UNREAD;
	disk->backup.has_told_idle = disk->backup.is_handed_over = false;
	disk->writer = 0;
	disk->region_count = 0;
	disk->missed = (struct logdisk_missed){0};
	disk->slots_ended = disk->regions_before_slots = disk->slots_job = 0;
	disk->delayed_bits = disk->unread_slots = 0;
}

/*
 * The bitmap lacks what the slots name. The state may lack it too: a table with one leg has all in sync, and what the other
 * leg misses is counted from the operations.
 */
static void adopt_loaded_slots(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;
	struct regionset *regions = disk->in_slots;

	if (!regions || regionset_is_empty(regions))
		return;
	disk->in_slots = NULL;
	disk->regions_before_slots = diskslots_regions_before(&disk->loaded_slots);
	disk->slots_ended = replica_position(engine->replica);
	logdisk_rewrite_regions(engine, log, regions);
	logdisk_order_found(engine, log, regions, log->active->args.region_count);
}

/* Any copy on a leg may be new, or damaged. But after a leg has failed, writes wait, and the other copies were in use until now. */
static void rewrite_copies(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionset *dirty;

	if (!state || !log->disk->skips_bitmap) {
		logdisk_rewrite(engine, log, 0);
		return;
	}
	for (size_t i = 0; (dirty = regionlog_dirty_set(state, i)); i++)
		logdisk_rewrite_regions(engine, log, dirty);
}

void logdisk_attached(struct engine *engine, struct locallog *log, bool is_first,
		      uint64_t changed_from)
{
	if (is_first) {
		if (log->active->is_on_legs)
			rewrite_copies(engine, log);
		else
			logdisk_rewrite(engine, log, changed_from);
		adopt_loaded_slots(engine, log);
	} else {
		logdisk_rewrite_unknown(engine, log);
	}
	log->disk->told_position = log->disk->heard_position = replica_position(engine->replica);
}

void logdisk_legs_dropped(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	logareas_choose(engine, log->uuid, log->active);
	log->active->has_failed_round = false;
	log->disk->missed = (struct logdisk_missed){0};
	logdisk_rewrite(engine, log, state->region_count);
	logdisk_others_wait(engine, log, true);
}

bool logdisk_has_attach(const struct locallog *log)
{
	return logdisk_is_settled(log, log->disk->resume_position);
}

void logdisk_hurry(struct locallog *log)
{
	log->disk->urgent = true;
}

bool logdisk_is_writer(const struct engine *engine, const struct locallog *log)
{
	return log->disk->writer == engine->settings.node;
}

void logdisk_change_table(struct engine *engine, struct locallog *log, bool may_land)
{
	logdisk_stop_loading(engine, log);
	logdisk_reset(log);
	logdisk_rewrite_unknown(engine, log);
	if (may_land)
		logdisk_repeat(engine, log);
}

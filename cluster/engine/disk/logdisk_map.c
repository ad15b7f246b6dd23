/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The write maps of the legs (common/diskmap.h). This node's block belongs to the round that has the first mark in a chunk, so no
 * leg is written where its own map says that it has zeros.
 *
 * That holds for each disk by itself, also if it is new, was missing, or was restored from a snapshot. Each change of legs leads to a
 * first attach, which reads the maps of all legs. So the regions that it finds unwritten need no copy to any of them.
 */
#include <assert.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/locallog.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/log/regionlog.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/planted.h"
#include "common/regionset.h"

static_assert(DISKMAP_BYTES <= DISK_JOB_BYTES_MAX, "a map is read at once");

void logdisk_report_map_lost(struct engine *engine, const char *uuid, const char *why)
{
	node_report(engine, REPORT_NOTICE, "%s: %s: all regions count as written from now on",
		    node_log_name(uuid), why);
}

/* --- writing --- */

bool logdisk_map_may_lack(const struct engine *engine, const struct locallog *log,
			  const struct regionset *regions)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (!log->active || !log->active->is_on_legs || PLANTED(WRITE_BEFORE_MAP))
		return false;
	for (size_t i = 0; i < log->disk->changed_count; i++)
		if (log->disk->changed[i].block == MAP_BLOCK)
			return true;
	return state && state->unwritten && regionset_overlaps(regions, state->unwritten);
}

/* A void block is written too, because a former log writer may yet put back a stamp. */
void logdisk_map_write(struct engine *engine, struct locallog *log, const struct regionlog *state)
{
	const struct nodelist *nodes = &engine->settings.configured;
	uint32_t node = PLANTED(SHARED_MAP) ? 1 : engine->settings.node;
	uint8_t block[DISKMAP_BLOCK_BYTES];
	struct disk_job job = {
		.kind = DISK_WRITE,
		.handle = log->active->handle,
		.is_in_map = true,
		.offset_bytes = diskmap_node_offset(node, nodes->nodes, nodes->count),
		.length_bytes = sizeof(block),
		.data = block,
	};

	if (!log->active->is_on_legs)
		return;
	diskmap_node_encode(disklog_owner(log->uuid), state->unwritten, state->region_count, block);
	log->disk->round_jobs++;
	log->counters[COUNTER_DISK_WRITES]++;
	diskjob_start(engine, log, log->active, DISK_FOR_WRITE, &job);
}

/* --- reading --- */

/* The log has seen all writes to the mirror, or there have been none. */
static bool is_log_current(const struct engine *engine, const struct locallog *log)
{
	enum logdisk_header header = log->disk->loaded.header;

	return header == HEADER_CURRENT ||
	       (header == HEADER_BLANK && !legs_have_history(engine, log->uuid));
}

void logdisk_map_find_stamps(struct engine *engine, const struct disk_finished *read)
{
	struct logdisk *disk = read->log->disk;

	disk->stamped_copy_count = 0;
	if (!read->log->active->is_on_legs || disk->recheck == RECHECK_READING)
		return;
	for (size_t i = 0; i < read->copy_count; i++)
		if (diskmap_has_stamp(read->copies[i].data))
			disk->stamped_copies[disk->stamped_copy_count++] = read->copies[i].key;
	if (!is_log_current(engine, read->log))
		logdisk_map_distrust(engine, read->log, "its log has missed writes");
	else if (disk->stamped_copy_count < read->copy_count && !PLANTED(ANY_DISK_IS_ZERO))
		logdisk_map_distrust(engine, read->log, "a leg was not zeroed");
}

void logdisk_map_distrust(struct engine *engine, struct locallog *log, const char *why)
{
	if (log->disk->stamped_copy_count)
		logdisk_report_map_lost(engine, log->uuid, why);
	log->disk->stamped_copy_count = 0;
}

static bool is_stamped(const struct logdisk *disk, const struct log_copy *copy)
{
	for (size_t i = 0; i < disk->stamped_copy_count; i++)
		if (disk->stamped_copies[i] == copy->key)
			return true;
	return false;
}

/* What all maps that were read call unwritten; NULL if one of them is void, or none is of a complete leg. */
static struct regionset *combine(const struct disk_finished *read, size_t *count)
{
	const struct locallog *log = read->log;
	struct regionset *all = regionset_new();
	bool has_complete = false;

	regionset_add_range(all, 0, log->active->args.region_count);
	for (size_t i = 0; i < read->copy_count; i++) {
		struct regionset *own;

		if (!is_stamped(log->disk, &read->copies[i]))
			continue;
		own = diskmap_decode(read->copies[i].data, disklog_owner(log->uuid),
				     &log->active->args);
		if (!own && PLANTED(TRUST_DAMAGED_MAP))
			own = regionset_copy(all);
		if (!own) {
			has_complete = false;
			break;
		}
		regionset_intersect(all, own);
		regionset_free(own);
		has_complete |= read->copies[i].is_complete;
		++*count;
	}
	if (has_complete)
		return all;
	regionset_free(all);
	return NULL;
}

/*
 * A leg that cannot be read is about to be dropped. The other maps have taken over what its own says, unless it has only just come
 * into use, or the mirror has just been created or enlarged.
 */
void logdisk_map_take(struct engine *engine, const struct disk_finished *read)
{
	const struct locallog *log = read->log;
	const struct logargs *table = &log->active->args;
	const struct table_legs legs = legs_of_table(engine, log->uuid, table);
	struct logdisk_content *loaded = &log->disk->loaded;
	struct leg_with_log in_use[LEGS_MAX];
	size_t count = 0;

	loaded->unwritten = combine(read, &count);
	if (!loaded->unwritten)
		logdisk_map_distrust(engine, read->log,
				     "a write map is void, damaged or unreadable");
	if (!loaded->unwritten || PLANTED(ANY_DISK_IS_ZERO) ||
	    (!legs.are_outdated && count == log->active->area_count &&
	     count == legs_with_log(engine, log->uuid, table, in_use)))
		return;
	regionset_remove_range(loaded->unwritten, legs.has_returning_leg ? 0 : loaded->valid_count,
			       table->region_count);
}

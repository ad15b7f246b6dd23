/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Regions that were never written. They are zeros on all legs, and so need no copy. */
#include "cluster/state/log/regionlog.h"
#include "cluster/state/log/regionlog_internal.h"
#include "common/diskmap.h"
#include "common/regionset.h"

void regionlog_drop_map(struct regionlog *log)
{
	regionset_free(log->unwritten);
	log->unwritten = NULL;
}

void regionlog_take_map(struct regionlog *log, const struct regionlog_attach *attach)
{
	struct regionset *before = log->unwritten;

	log->unwritten = attach->unwritten ? regionset_copy(attach->unwritten) : NULL;
	/* The disks lack the last changes if they could not be written. */
	if (before && log->unwritten) {
		regionset_add_range(before, log->region_count, LOGARGS_REGIONS_MAX);
		regionset_intersect(log->unwritten, before);
	}
	regionset_free(before);
}

void regionlog_spare_unwritten(struct regionlog *log)
{
	if (log->unwritten)
		regionset_remove_all(log->unsynced, log->unwritten);
}

static void note_writes(struct regionlog *log, const struct regionset *dirty)
{
	uint64_t width = diskmap_chunk_regions(log->region_count);
	struct regionset *first_writes = regionset_copy(dirty);

	regionset_intersect(first_writes, log->unwritten);
	for (uint64_t region = regionset_next(first_writes, 0); region != REGION_NONE;) {
		uint64_t first = region - region % width;

		regionset_remove_range(log->unwritten, first, first + width);
		region = regionset_next(first_writes, first + width);
	}
	regionset_free(first_writes);
}

bool regionlog_note_writes(struct regionlog *log)
{
	const struct regionset *dirty;
	bool has_changed = false;

	for (size_t i = 0; log->unwritten && (dirty = regionlog_dirty_set(log, i)); i++) {
		if (!regionset_overlaps(dirty, log->unwritten))
			continue;
		note_writes(log, dirty);
		has_changed = true;
	}
	return has_changed;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel copies from whatever is behind the first leg, and cannot be stopped between the read and the write. So a resync
 * begins only after a check of that leg's label (disk/label_check.h), and more checks run beside it. If one of them finds another
 * disk, the regions that were copied since the one before are spoilt on the other legs.
 */
#include <errno.h>
#include <string.h>

#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/recovery/recovery_internal.h"

/* Between two checks. Each costs a rotating disk a seek. */
#define CHECK_MS 100

static bool is_resyncing(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return log->active && state && !regionset_is_empty(state->unsynced) &&
	       !legs_of_table(engine, log->uuid, &log->active->args).is_only_one;
}

/* The source is about to be dropped. Its return would overwrite the only good data of these regions, so it must not return by itself. */
static void keep_source_out(struct engine *engine, const struct locallog *log, uint16_t place,
			    const struct regionset *spoilt)
{
	unsigned long long region_bytes = log->active->args.region_size_sectors * 512ULL;
	uint64_t first = regionset_next(spoilt, 0);
	uint64_t last = first;

	while (regionset_next(spoilt, last + 1) != REGION_NONE)
		last = regionset_next(spoilt, last + 1);
	node_report(
		engine, REPORT_ERROR,
		"%s: a resync may have copied another disk's data to %llu regions between bytes "
		"%llu and %llu. Leg %d has the right data there, and stays out of use until you "
		"return it",
		node_log_name(log->uuid), (unsigned long long)regionset_count(spoilt),
		first * region_bytes, (last + 1) * region_bytes, __builtin_ffs(place));
	(void)legs_set_offline(engine, log->uuid, (unsigned int)__builtin_ctz(place), true);
}

static void take_unchecked(struct source_check *source)
{
	regionset_add_all(source->checking, source->unchecked);
	regionset_clear(source->unchecked);
}

static void distrust_copies(struct engine *engine, struct locallog *log)
{
	struct source_check *source = &log->recovery->source;
	uint16_t place = legs_place_of(engine, log->uuid, source->id);

	take_unchecked(source);
	if (log->recovery->started != REGION_NONE)
		regionset_add(source->checking, (uint32_t)log->recovery->started);
	if (source->is_confirmed && place && log->active && !regionset_is_empty(source->checking)) {
		if (legs_complete_places(engine, log->uuid) == place)
			regionset_add_all(source->to_repeat, source->checking);
		else
			keep_source_out(engine, log, place, source->checking);
	}
	regionset_clear(source->checking);
	source->is_confirmed = false;
}

/* A region that is still being copied, or not reported yet, can be put out of sync only afterwards. */
static void repeat_copies(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct regionset *to_repeat = log->recovery->source.to_repeat;
	struct regionset *in_sync;

	if (regionset_is_empty(to_repeat) || !state || !log->active || node_is_frozen(engine))
		return;
	in_sync = regionset_copy(to_repeat);
	regionset_remove_all(in_sync, state->unsynced);
	regionset_remove_all(to_repeat, in_sync);
	if (regionset_is_empty(in_sync))
		regionset_free(in_sync);
	else
		(void)logdisk_order_found(engine, log, in_sync, state->region_count);
}

static void take_result(struct engine *engine, struct locallog *log)
{
	struct source_check *source = &log->recovery->source;
	int result = label_check_result_of(engine, log->uuid, source->id, source->ticket);

	if (result == -ESTALE) {
		distrust_copies(engine, log);
	} else if (result != -EINPROGRESS && source->ticket) {
		/* A leg with bad sectors in its label may be the only source. The helper may yet find another disk, though. */
		if (result == 0)
			regionset_clear(source->checking);
		source->is_confirmed = true;
	}
	if (result != -EINPROGRESS)
		source->ticket = 0;
}

static void choose_source(struct source_check *source, const char *id)
{
	if (strcmp(source->id, id) == 0)
		return;
	memcpy(source->id, id, strlen(id) + 1);
	source->is_confirmed = false;
	source->next_ms = 0;
	regionset_clear(source->checking);
	regionset_clear(source->unchecked);
}

void recovery_follow_source(struct engine *engine, struct locallog *log)
{
	struct source_check *source = &log->recovery->source;
	bool is_wanted = is_resyncing(engine, log);

	if (*source->id)
		take_result(engine, log);
	repeat_copies(engine, log);
	if (source->ticket)
		return;
	if (!is_wanted && regionset_is_empty(source->unchecked)) {
		source->is_confirmed = source->is_confirmed &&
				       !regionset_is_empty(source->checking) &&
				       legs_use_disk(engine, log->uuid, source->id);
		if (!source->is_confirmed)
			choose_source(source, "");
		return;
	}
	if (is_wanted && !legs_table_is_outdated(engine, log->uuid))
		choose_source(source, legs_label_of_first(engine, log->uuid));
	if (!*source->id || (is_wanted && engine->now_ms < source->next_ms) ||
	    (source->is_confirmed && regionset_is_empty(source->unchecked)))
		return;
	take_unchecked(source);
	source->next_ms = engine->now_ms + CHECK_MS;
	source->ticket = label_check_begin(engine, log->uuid);
	source->is_confirmed = source->is_confirmed || !source->ticket;
}

void recovery_note_copy(struct engine *engine, struct locallog *log, uint32_t region)
{
	if (!*log->recovery->source.id)
		return;
	regionset_add(log->recovery->source.unchecked, region);
	recovery_follow_source(engine, log);
}

bool recovery_source_is_confirmed(const struct locallog *log)
{
	return log->recovery->source.is_confirmed || !*log->recovery->source.id;
}

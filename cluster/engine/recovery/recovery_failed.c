/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Regions that could not be copied, most often because the only leg with all data has a place that cannot be read. The
 * next try would fail as well, may keep the disk busy for seconds, and is an error in the kernel's log: so there are fewer
 * and fewer. But a path may have failed for a moment, and a disk replaces a bad sector when it is written.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery_internal.h"

#define FAILED_MAX   64 /* with a bad disk all would fail */
#define PAUSE_MS     1000
#define PAUSE_MAX_MS 3600000
#define USED_MAX_MS  60000 /* when somebody has written to one of them */

bool recovery_a_leg_failed(const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (!regionset_is_empty(state->nodes[i].primary_only))
			return true;
	return false;
}

void recovery_count_failed(const struct engine *engine, struct locallog *log, uint32_t region)
{
	struct recovery *recovery = log->recovery;
	/* Those that failed before are copied, or there is another table. */
	bool is_first = !recovery->failed_pause_ms || (regionset_is_empty(log->active->one_leg) &&
						       !regionset_contains(recovery->lost, region));
	uint64_t pause = is_first ? PAUSE_MS : 2 * recovery->failed_pause_ms;

	if (regionset_is_empty(recovery->failed)) {
		recovery->failed_pause_ms = pause < PAUSE_MAX_MS ? pause : PAUSE_MAX_MS;
		recovery->failed_again_ms = engine->now_ms + recovery->failed_pause_ms;
		recovery->failed_used = false;
	}
	regionset_add(recovery->failed, region);
	log->active->gave_up = regionset_count(recovery->failed) >= FAILED_MAX;
}

/* Writes of other nodes taint the copy that this one has still to make. */
static bool is_written(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint64_t region = regionset_next(log->recovery->failed, 0);

	while (own && region != REGION_NONE && !regionset_contains(own->tainted, (uint32_t)region))
		region = regionset_next(log->recovery->failed, region + 1);
	return log->recovery->failed_used || (own && region != REGION_NONE);
}

void recovery_retry_failed(const struct engine *engine, struct locallog *log)
{
	struct recovery *recovery = log->recovery;
	uint64_t again_ms = recovery->failed_again_ms;

	/* Others get another table soon, and begin anew with it (recovery_cycle.c). */
	if (regionset_is_empty(recovery->failed) ||
	    !legs_are_watched(engine, log->uuid, &log->active->args))
		return;
	if (recovery->failed_pause_ms > USED_MAX_MS && is_written(engine, log))
		again_ms -= recovery->failed_pause_ms - USED_MAX_MS;
	if (engine->now_ms < again_ms)
		return;
	regionset_clear(recovery->failed);
	log->active->gave_up = false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/disk/lost_writes.h"

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"

static void report(struct engine *engine, const char *uuid, uint16_t places, enum loss loss,
		   const char *result)
{
	static const char *const texts[] = {
		[LOSS_OTHER_DISK] = "is another disk now, or has lost its label",
		[LOSS_ROLLED_BACK] = "has an older label than before, as after a restore",
		[LOSS_OF_CACHE] = "may have restarted, and lost its volatile cache",
	};

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (places & PLACE_BIT(place))
			node_report(engine, REPORT_WARNING, "%s: leg %u %s: %s",
				    node_log_name(uuid), place + 1, texts[loss], result);
}

/* False: there were none that are not out of sync already. */
static bool resync_dirty_regions(struct engine *engine, struct locallog *log,
				 const struct regionlog *state)
{
	struct regionset *dirty = regionset_new();

	regionlog_collect_writable(state, dirty);
	regionset_remove_all(dirty, state->unsynced);
	if (regionset_is_empty(dirty)) {
		regionset_free(dirty);
		return false;
	}
	(void)logdisk_order_found(engine, log, dirty, state->region_count);
	return true;
}

void lost_writes_found(struct engine *engine, const char *uuid, uint16_t places, enum loss loss)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct locallog *log = locallog_find(engine, uuid);
	uint16_t before = legs_suspects(engine, uuid);
	bool has_resync;
	bool has_suspects;

	if (!places || (loss == LOSS_OF_CACHE && state && !regionlog_dirty_count(state)))
		return;
	has_suspects = legs_suspect(engine, uuid, places, loss == LOSS_OF_CACHE);
	if (legs_suspects(engine, uuid) != before)
		legs_had_error(engine, uuid);
	if (has_suspects) {
		report(engine, uuid, legs_suspects(engine, uuid) & (uint16_t)~before, loss,
		       "recent writes count as missed");
		return;
	}
	has_resync = state && log && log->active && resync_dirty_regions(engine, log, state);
	if (has_resync || loss != LOSS_OF_CACHE)
		report(engine, uuid, places, loss,
		       "recent writes may be lost, because no other leg is known to have them");
}

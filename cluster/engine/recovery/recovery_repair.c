/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When the kernel fails to copy a region and several legs are complete, a helper copies it sector by sector (state/log/repair.h).
 *
 * The helper writes to the first leg too, so no node may write the region meanwhile. The kernel's own copy has arranged for
 * that, and it stays so while the SET_REGION_SYNC that reports the failure is not answered: this kernel holds its writes, a
 * suspend waits, and the MARKs of other nodes wait because the region is still this node's (marks/copywait.h). If the daemon
 * dies, the kernel repeats that request to the next one, whose helper first waits for the earlier helper to end.
 *
 * A sector that no complete leg can read keeps its region out of sync, and a new leg from becoming complete. For a new leg, each
 * node has the helper look for that sector, so that its status can name it.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery_internal.h"

static void start_helper(struct engine *engine, struct locallog *log, uint32_t region,
			 enum repair_helper purpose)
{
	const struct logargs *table = &log->active->args;
	struct repair_task task = {
		.devices_id = table->devices_id,
		.region = {(uint64_t)region * table->region_size_sectors,
			   table->region_size_sectors},
		.complete = legs_count_sources(engine, log->uuid, table->devices_id),
		.may_write = purpose == HELPER_COPIES,
	};

	log->recovery->repair.helper = purpose;
	log->recovery->repair.region = region;
	engine->ports.repair_region(engine->ports.context, log->uuid, &task);
}

static enum repair_helper choose_helper(const struct engine *engine, const struct locallog *log,
					uint32_t region)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (!own)
		return HELPER_NONE;
	if (recovery_was_copying(log, region) && regionset_contains(own->working, region) &&
	    legs_are_complete(engine, log->uuid, log->active->args.devices_id))
		return HELPER_COPIES;
	/* Other nodes wait for this one, but it is not known to have the region to itself. */
	if (log->active->reconnect && (own->opaque || recovery_was_copying(log, region)) &&
	    legs_of_table(engine, log->uuid, &log->active->args).has_second_leg)
		return HELPER_AWAITS_EARLIER;
	return HELPER_NONE;
}

enum repair_verdict recovery_repair(struct engine *engine, struct locallog *log, uint32_t region)
{
	struct repair_state *repair = &log->recovery->repair;
	enum repair_helper purpose = choose_helper(engine, log, region);
	enum repair_verdict verdict = repair->verdict;

	if (repair->helper == HELPER_COPIES || repair->helper == HELPER_AWAITS_EARLIER)
		return REPAIR_PENDING;
	repair->verdict = REPAIR_PENDING;
	if (verdict != REPAIR_PENDING && repair->region == region)
		return recovery_was_copying(log, region) ? verdict : REPAIR_FAILED;
	if (purpose == HELPER_NONE)
		return REPAIR_FAILED;
	if (repair->helper == HELPER_NONE)
		start_helper(engine, log, region, purpose);
	return REPAIR_PENDING;
}

bool recovery_repairs_sectors(const struct engine *engine, const struct locallog *log)
{
	return log->active && legs_are_complete(engine, log->uuid, log->active->args.devices_id);
}

bool recovery_may_be_repairing(const struct locallog *log)
{
	const struct recovery *recovery = log->recovery;

	return recovery->repair.helper == HELPER_COPIES ||
	       recovery->repair.helper == HELPER_AWAITS_EARLIER ||
	       !regionset_is_empty(recovery->inherited);
}

bool recovery_awaits_repair(const struct locallog *log, const struct ulog_request *request)
{
	return request->type == ULOG_SET_REGION_SYNC && log->recovery->repair.helper != HELPER_NONE;
}

static void report_result(struct engine *engine, const struct locallog *log,
			  const struct repair_result *result)
{
	const struct repair_state *repair = &log->recovery->repair;

	if (repair->helper == HELPER_COPIES && result->rescued_sectors)
		node_report(
			engine, REPORT_WARNING,
			"%s: the first leg could not read %llu sector%s of region %u, and another "
			"leg could",
			node_log_name(log->uuid), (unsigned long long)result->rescued_sectors,
			result->rescued_sectors == 1 ? "" : "s", repair->region);
	if (result->lost.count && (!repair->lost.count || result->lost.first != repair->lost.first))
		node_report(engine, REPORT_ERROR, "%s: no complete leg can read sector %llu",
			    node_log_name(log->uuid), (unsigned long long)result->lost.first);
}

void recovery_repaired(struct engine *engine, struct locallog *log,
		       const struct repair_result *result)
{
	struct repair_state *repair = &log->recovery->repair;

	if (repair->helper == HELPER_NONE)
		return;
	report_result(engine, log, result);
	if (repair->helper == HELPER_EXAMINES || result->lost.count)
		repair->lost = result->lost;
	if (repair->helper == HELPER_COPIES && result->lost.count)
		regionset_add(log->recovery->lost, repair->region);
	if (repair->helper != HELPER_EXAMINES)
		repair->verdict = result->is_in_sync ? REPAIR_COPIED : REPAIR_FAILED;
	repair->helper = HELPER_NONE;
}

/* REGION_NONE: no copy and no write has failed. */
static uint64_t first_failed(const struct regionlog *state)
{
	uint64_t first = REGION_NONE;

	for (size_t i = 0; i < state->node_count; i++) {
		uint64_t region = regionset_next(state->nodes[i].primary_only, 0);

		if (region < first)
			first = region;
	}
	return first;
}

void recovery_examine_failed(struct engine *engine, struct locallog *log)
{
	struct repair_state *repair = &log->recovery->repair;
	uint64_t region = first_failed(locallog_state(engine, log));

	if (region == REGION_NONE || (repair->is_examined && region == repair->region) ||
	    repair->helper != HELPER_NONE ||
	    !legs_are_being_filled(engine, log->uuid, &log->active->args) ||
	    legs_are_failing(engine, log->uuid) || pending_has(log, WAIT_STATE))
		return;
	repair->is_examined = true;
	start_helper(engine, log, (uint32_t)region, HELPER_EXAMINES);
}

/* Nothing may stay of the tries at a sector that has healed: the next loss would be tried late, and not be named in the journal. */
void recovery_forget_healed(const struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct recovery *recovery = log->recovery;
	struct regionset *healed;

	if (!state || regionset_is_empty(recovery->lost))
		return;
	healed = regionset_copy(recovery->lost);
	regionset_remove_all(healed, state->unsynced);
	regionset_remove_all(recovery->lost, healed);
	regionset_remove_all(recovery->failed, healed);
	regionset_free(healed);
	if (!regionset_is_empty(recovery->lost))
		return;
	recovery->repair.lost = (struct sector_range){0};
	if (regionset_is_empty(recovery->failed))
		recovery->failed_pause_ms = 0;
}

void recovery_unsync_ordered(struct locallog *log)
{
	log->recovery->repair.is_examined = false;
}

struct sector_range recovery_lost_sectors(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct sector_range lost = log->recovery->repair.lost;
	uint64_t region;
	bool is_current;

	/* After a partition the state may have no region size, until a node attaches to it. */
	if (!lost.count || !state || !state->region_size_sectors)
		return (struct sector_range){0};
	region = lost.first / state->region_size_sectors;
	is_current = region == first_failed(state) ||
		     regionset_contains(log->recovery->lost, (uint32_t)region);
	return is_current && regionset_contains(state->unsynced, (uint32_t)region)
		       ? lost
		       : (struct sector_range){0};
}

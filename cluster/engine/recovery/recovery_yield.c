/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resyncs beside writes, where several legs have all data: the other side of marks/copywait.h.
 *
 * The kernel's thread that waits for a MARK is also the one that reports a copy. So two nodes that both write and resync
 * could wait for each other. To prevent that, a node that writes begins a copy only while no other node has regions to
 * resync. Nodes that do not write resync side by side.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/recovery/recovery_internal.h"

/* Regions whose copy has failed do not count: they may stay for ever. */
static bool has_work(const struct regionlog_node *node)
{
	uint64_t region = regionset_next(node->working, 0);

	while (region != REGION_NONE && regionset_contains(node->primary_only, (uint32_t)region))
		region = regionset_next(node->working, region + 1);
	return region != REGION_NONE;
}

bool recovery_others_have_work(const struct engine *engine, const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *other = &state->nodes[i];

		if (other->node != engine->settings.node && !other->absent && has_work(other))
			return true;
	}
	return false;
}

bool recovery_must_yield(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (!state || !copywait_applies(engine, log))
		return false;
	/* The others' writes would wait for the next daemon. */
	if (engine->quiescing)
		return true;
	return (log->active->writes_beside_resync || instance_first_asked(log->active) > 0) &&
	       recovery_others_have_work(engine, state);
}

bool recovery_let_writes_pass(const struct engine *engine, struct locallog *log,
			      struct instance *instance)
{
	if (instance != log->active ||
	    !legs_are_complete(engine, log->uuid, instance->args.devices_id))
		return false;
	/* The copy to an incomplete leg may fail for ever, at a sector that no other leg can read. */
	if (recovery_a_leg_failed(locallog_state(engine, log)) &&
	    !legs_of_table(engine, log->uuid, &instance->args).is_split)
		return false;
	instance->writes_beside_resync = true;
	return !recovery_is_copying(log) || !recovery_must_yield(engine, log);
}

void recovery_yield(struct engine *engine, struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	struct recovery *recovery = log->recovery;
	const struct regionset *unwanted;
	struct regionset *regions;

	if (!own || regionset_is_empty(own->working) || node_is_frozen(engine) ||
	    !copywait_applies(engine, log) || log->active->state != INSTANCE_ACTIVE)
		return;
	unwanted = recovery_must_yield(engine, log) ? own->working : own->tainted;
	if (regionset_is_empty(unwanted))
		return;
	regions = regionset_copy(unwanted);
	/* A region whose copy has failed stays here, unless another node wants to write it. That may heal it. */
	regionset_remove_all(regions, recovery->failed);
	regionset_add_all(regions, own->tainted);
	recovery->failed_used |= regionset_overlaps(recovery->failed, own->tainted);
	if (recovery->started != REGION_NONE)
		regionset_remove(regions, (uint32_t)recovery->started);
	regionset_remove_all(regions, recovery->inherited);
	regionset_remove_all(regions, recovery->reported);
	if (!regionset_is_empty(regions))
		recovery_give_back(engine, log, regions);
	regionset_free(regions);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Learns of fencings that the cluster manager has carried out, whoever has requested them. While something waits for a missing node,
 * every daemon asks for the time of that node's last fencing, and confirms the fencing if it has ended the node's latest life.
 *
 * A fencing counts only if it was completed
 *  - after the node last joined Corosync's ring;
 *  - after this node last lacked quorum, because the missing node may have been running with other nodes until then; and
 *  - not long before the node left the ring. An administrator's fencing is complete before Corosync misses the node, but a node
 *    that stays in the ring for longer than that has survived the fencing.
 */
#include "cluster/engine/commands/commands.h"
#include "cluster/engine/commands/commands_internal.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/split_brain.h"

#define ASK_AGAIN_MS 1000

static void count_from(struct engine *engine, uint32_t node, uint64_t time_ms)
{
	struct fence_target *target = claims_need_target(engine, node);

	if (target && target->counts_from_ms < time_ms)
		target->counts_from_ms = time_ms;
}

void commands_ring_changes(struct engine *engine, enum quorum quorum, const uint32_t *nodes,
			   size_t count)
{
	struct nodelist gone = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	/* On a loaded machine, Corosync may need a second attempt to form the next ring. */
	uint64_t notice_ms = 2 * (uint64_t)engine->settings.loss_notice_ms;

	if (!engine->ports.ask_fence_history)
		return;
	for (size_t i = 0; i < count; i++) {
		if (!node_sees(engine, nodes[i]))
			count_from(engine, nodes[i], engine->now_ms);
		nodelist_drop(&gone, nodes[i]);
	}
	for (uint32_t i = 0; i < gone.count && engine->now_ms > notice_ms; i++)
		count_from(engine, gone.nodes[i], engine->now_ms - notice_ms);
	/* A new daemon has neither quorum nor a ring until Corosync has answered. */
	if (quorum == QUORUM_NO && (count > 0 || node_ring_size(engine) > 0))
		engine->commands->history_counts_from_ms = UINT64_MAX;
	else if (quorum == QUORUM_YES && engine->commands->history_counts_from_ms == UINT64_MAX)
		engine->commands->history_counts_from_ms = engine->now_ms;
}

static bool is_awaited(const struct engine *engine, uint32_t node)
{
	return engine->quorum_said == QUORUM_YES && split_brain_awaits_fencing(engine, node);
}

void fence_history_follow(struct engine *engine)
{
	for (size_t i = 0; i < engine->commands->target_count; i++) {
		struct fence_target *target = &engine->commands->targets[i];

		if (engine->now_ms < target->ask_ms || !is_awaited(engine, target->node))
			continue;
		target->ask_ms = UINT64_MAX;
		engine->ports.ask_fence_history(engine->ports.context, target->node);
	}
}

void commands_history_read(struct engine *engine, uint32_t node, uint64_t fenced_ms)
{
	struct fence_target *target = claims_need_target(engine, node);

	if (!target)
		return;
	target->ask_ms = engine->now_ms + ASK_AGAIN_MS;
	if (fenced_ms <= target->counts_from_ms ||
	    fenced_ms <= engine->commands->history_counts_from_ms || !is_awaited(engine, node))
		return;
	if (fenced_confirm(engine, node) == 0)
		node_report(engine, REPORT_NOTICE, "Pacemaker has fenced node %u", node);
}

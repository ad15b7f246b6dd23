/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/split_brain.h"

#include "cluster/engine/node/node.h"
#include "cluster/engine/node/reports.h"
#include "common/planted.h"

/*
 * A node whose daemon ended before the partition cannot continue on its own: its next daemon has no state, and waits. So a
 * node that is shut down in order need not be fenced.
 */
void split_brain_view(struct engine *engine, const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++) {
		enum view_change change = view->changes[i].change;
		uint32_t node = view->changes[i].node;

		(void)nodes_clear(&engine->nodes, node, NODE_DAEMON_ENDED | NODE_DROPPED_OUT);
		if (change == VIEW_LEFT || change == VIEW_PROCDOWN)
			(void)nodes_set(&engine->nodes, node, NODE_DAEMON_ENDED);
		else if (change == VIEW_NODEDOWN)
			(void)nodes_set(&engine->nodes, node, NODE_DROPPED_OUT);
	}
}

void split_brain_disconnected(struct engine *engine)
{
	nodes_assign(&engine->nodes, NODE_DAEMON_ENDED, NULL, 0);
}

static void note_running(struct engine *engine, const uint32_t *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (nodes[i] && nodes[i] != engine->settings.node)
			(void)nodes_set(&engine->nodes, nodes[i], NODE_MAY_RUN);
}

void split_brain_recall(struct engine *engine, const struct saved *saved)
{
	engine->watched_ring = saved->value;
	note_running(engine, saved->numbers, saved->count);
}

static void save_running(const struct engine *engine)
{
	const struct nodelist running = nodes_list(&engine->nodes, NODE_MAY_RUN, 0);

	if (node_waits_for_fencing(engine))
		node_save(engine, (struct saved){SAVED_HEARD, .value = engine->watched_ring,
						 .numbers = running.nodes, .count = running.count});
}

/*
 * Where half of the nodes or fewer can be quorate, any node may have started its mirrors while no daemon watched here. Then each
 * one counts as running, as in the startup fencing of Pacemaker and the DLM.
 */
static bool may_have_missed_nodes(const struct engine *engine, uint64_t ring)
{
	return node_ring_size(engine) == 0 && ring != engine->watched_ring &&
	       (engine->settings.minority_may_be_quorate || engine->settings.half_may_be_quorate);
}

/* A node that comes may start a daemon of which we never hear, when it is parted from us at once. */
void split_brain_add_nodes(struct engine *engine, uint64_t ring, const uint32_t *nodes,
			   size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!node_sees(engine, nodes[i]))
			(void)nodes_clear(&engine->nodes, nodes[i], NODE_DAEMON_ENDED);
	if (count == 0)
		return;
	if (may_have_missed_nodes(engine, ring))
		note_running(engine, engine->settings.configured.nodes,
			     engine->settings.configured.count);
	note_running(engine, nodes, count);
	engine->watched_ring = ring;
	save_running(engine);
}

void split_brain_fenced(struct engine *engine, uint32_t node)
{
	(void)nodes_clear(&engine->nodes, node, NODE_MAY_RUN | NODE_DROPPED_OUT);
	save_running(engine);
}

struct nodelist split_brain_other_half(const struct engine *engine)
{
	struct nodelist absent;

	if (!node_waits_for_fencing(engine) || engine->quorum_said != QUORUM_YES)
		return (struct nodelist){0};
	absent = nodes_list(&engine->nodes, NODE_KNOWN | NODE_MAY_RUN,
			    NODE_IN_RING | NODE_DAEMON_ENDED);
	return absent.count < node_ring_size(engine) ? (struct nodelist){0} : absent;
}

/*
 * The missing nodes can have been quorate if they are at least as many as those that are here. With fencing, an equal half
 * would have waited for ours to be fenced, unless ours had lost its quorum. Without fencing, a minority can also have been
 * quorate if the majority was not.
 */
bool split_brain_was_possible(const struct engine *engine)
{
	size_t missing = membership_missing(engine->membership);

	if (PLANTED(TRUST_FEW))
		return false;
	if (node_waits_for_fencing(engine))
		return missing > node_ring_size(engine) ||
		       (missing == node_ring_size(engine) &&
			membership_lost_quorum(engine->membership));
	return missing >= node_ring_size(engine) ||
	       membership_majority_lost_quorum(engine->membership);
}

/* A node that has returned may still have old writes in flight, until a daemon there says otherwise. */
bool split_brain_awaits_fencing(const struct engine *engine, uint32_t node)
{
	const struct nodelist other_half = split_brain_other_half(engine);
	bool may_read = nodes_has(&engine->nodes, node, NODE_UNFENCED);

	if (node_sees(engine, node))
		return (may_read || replica_went_down(engine->replica, node)) &&
		       !membership_is_member(engine->membership, node);
	return may_read || replica_awaits_fencing(engine->replica, node) ||
	       nodelist_has(&other_half, node);
}

static enum quorum certain(const struct engine *engine)
{
	return split_brain_other_half(engine).count > 0 ? QUORUM_UNSURE : engine->quorum_said;
}

/* True: the node was frozen and is not any more. */
static bool take(struct engine *engine)
{
	const struct nodelist ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	bool was_frozen = node_is_frozen(engine);

	engine->quorum = certain(engine);
	membership_quorum(engine->membership, engine->quorum, engine->quorum_ring, ring.nodes,
			  ring.count);
	if (!was_frozen || node_is_frozen(engine))
		return false;
	reports_thawed(engine);
	return true;
}

bool split_brain_quorum(struct engine *engine, enum quorum quorum, uint64_t ring)
{
	bool thawed;

	engine->quorum_said = quorum;
	engine->quorum_ring = ring;
	if (quorum == QUORUM_YES)
		engine->quorate_ring = ring;
	thawed = take(engine);
	if (engine->quorum != quorum)
		reports_split_brain(engine);
	return thawed;
}

bool split_brain_follow(struct engine *engine)
{
	return engine->quorum != engine->quorum_said && certain(engine) == engine->quorum_said &&
	       take(engine);
}

void split_brain_decide_again(struct engine *engine)
{
	save_running(engine);
	if (engine->quorum != certain(engine))
		(void)split_brain_quorum(engine, engine->quorum_said, engine->quorum_ring);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who was attached when all daemons died at once. Their kernels went on, with
 * marks that nobody else remembers; the first daemon that is back says so before
 * anybody attaches. It may be one that had no part in the log itself, so each
 * daemon remembers the nodes of every log.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/split_brain.h"
#include "common/memory.h"
#include "common/planted.h"

/* What the next daemon of this node is told of a log. */
struct peers {
	char uuid[ULOG_UUID_SIZE];
	uint32_t nodes[VIEW_NODES_MAX];
	uint32_t node_count;
	bool recalled; /* of an earlier daemon, and the cluster has not heard of it yet */
};

static struct peers *need(struct engine *engine, const char *uuid)
{
	struct peers *peers = mirror_find(engine, uuid)->peers;

	if (peers)
		return peers;
	peers = memory_new(1, sizeof(*peers));
	ulog_uuid_copy(peers->uuid, uuid);
	mirror_need(engine, peers->uuid)->peers = peers;
	return peers;
}

void peers_recall(struct engine *engine, const char *uuid, const uint32_t *nodes, size_t count)
{
	struct peers *peers;

	if (!*uuid || strlen(uuid) >= ULOG_UUID_SIZE || count > VIEW_NODES_MAX)
		return;
	peers = need(engine, uuid);
	memcpy(peers->nodes, nodes, count * sizeof(nodes[0]));
	peers->node_count = (uint32_t)count;
	peers->recalled = true;
}

static uint32_t list_nodes(const struct regionlog *state, uint32_t *nodes)
{
	uint32_t count = 0;

	for (size_t i = 0; state && i < state->node_count && count < VIEW_NODES_MAX; i++)
		if (regionlog_may_write(&state->nodes[i]))
			nodes[count++] = state->nodes[i].node;
	return count;
}

void peers_follow(struct engine *engine, const char *uuid)
{
	struct peers *peers = mirror_find(engine, uuid)->peers;
	uint32_t nodes[VIEW_NODES_MAX];
	uint32_t count = list_nodes(replica_find(engine->replica, uuid), nodes);

	if (peers ? peers->recalled : count == 0)
		return;
	if (peers && peers->node_count == count &&
	    memcmp(peers->nodes, nodes, count * sizeof(nodes[0])) == 0)
		return;
	peers = need(engine, uuid);
	memcpy(peers->nodes, nodes, count * sizeof(nodes[0]));
	peers->node_count = count;
	node_save(engine, (struct saved){SAVED_ATTACHED, uuid, .numbers = nodes, .count = count});
	if (count == 0)
		MIRROR_FREE_PART(engine, uuid, peers);
}

void peers_follow_all(struct engine *engine)
{
	const struct peers *peers;

	FOR_EACH_PART(engine, peers, peers) {
		/* The others come below. */
		if (!replica_find(engine->replica, peers->uuid))
			peers_follow(engine, peers->uuid);
	}
	for (size_t i = 0; i < replica_log_count(engine->replica); i++)
		peers_follow(engine, replica_log(engine->replica, i)->uuid);
}

static void expect(struct engine *engine, const struct peers *peers)
{
	struct wire_op op = {.kind = OP_EXPECT, .region_count = peers->node_count};

	ulog_uuid_copy(op.uuid, peers->uuid);
	op.regions = memory_copy(peers->nodes, peers->node_count * sizeof(peers->nodes[0]));
	node_send(engine, NULL, &op);
}

static bool has_own_node(const struct engine *engine, const struct peers *peers)
{
	for (uint32_t i = 0; i < peers->node_count; i++)
		if (peers->nodes[i] == engine->settings.node)
			return true;
	return false;
}

bool peers_was_attached(const struct engine *engine)
{
	const struct peers *peers;

	FOR_EACH_PART(engine, peers, peers)
		/* An outdated state of other nodes may name this one from before its boot. */
		if (peers->recalled && has_own_node(engine, peers) &&
		    livetable_luid(engine, peers->uuid))
			return true;
	return false;
}

/*
 * Of a node that is lost OP_EXPECT says nothing new: it stays lost, and without a daemon it would be taken for fenced. So
 * that part ends first, which leaves its marks out of sync. Both are said together, or others would copy in between.
 */
void peers_deny_death(struct engine *engine)
{
	const struct peers *peers;

	FOR_EACH_PART(engine, peers, peers) {
		const struct regionlog_node *own = node_own_part(engine, peers->uuid);
		const struct locallog *log = locallog_find(engine, peers->uuid);

		/* A live instance knows itself what its kernel has. */
		if (!peers->recalled || !own || !own->lost || !has_own_node(engine, peers) ||
		    (log && log->active && !instance_is_attaching(log->active)))
			continue;
		node_send_of(engine, peers->uuid, OP_FORGET);
		expect(engine, peers);
	}
}

void peers_expect(struct engine *engine)
{
	struct peers *peers;

	FOR_EACH_PART(engine, peers, peers)
		if (peers->recalled)
			expect(engine, peers);
	peers_follow_all(engine);
}

void peers_expected(struct engine *engine, const char *uuid)
{
	struct peers *peers = mirror_find(engine, uuid)->peers;

	if (peers)
		peers->recalled = false;
}

void peers_expect_again(struct engine *engine)
{
	struct peers *peers;

	FOR_EACH_PART(engine, peers, peers)
		peers->recalled = true;
}

/* --- known nodes --- */

void peers_recall_known(struct engine *engine, const uint32_t *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (nodes[i] != 0)
			(void)nodes_set(&engine->nodes, nodes[i], NODE_KNOWN);
}

static void save_known(const struct engine *engine)
{
	const struct nodelist known = nodes_list(&engine->nodes, NODE_KNOWN, 0);

	node_save(engine,
		  (struct saved){SAVED_KNOWN_NODES, .numbers = known.nodes, .count = known.count});
}

void peers_meet(struct engine *engine, const uint32_t *nodes, size_t count)
{
	uint32_t before = nodes_count(&engine->nodes, NODE_KNOWN);

	peers_recall_known(engine, nodes, count);
	if (nodes_count(&engine->nodes, NODE_KNOWN) > before)
		save_known(engine);
}

void peers_add_members(struct engine *engine)
{
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);

	peers_meet(engine, members, count);
}

static bool may_write(const struct engine *engine, const struct node_row *row)
{
	/* A fenced node that is up again may have had a daemon since, while none ran here. */
	if (row->flags & NODE_IN_RING)
		return row->flags & (NODE_KNOWN | NODE_FENCED);
	/* Without fencing it counts as dead. With it, it may even have got a daemon that none here has seen. */
	return node_waits_for_fencing(engine) && (row->flags & (NODE_KNOWN | NODE_MAY_RUN));
}

struct nodelist peers_list_possible_writers(const struct engine *engine)
{
	struct nodelist writers = {0};

	for (uint32_t i = 0; i < engine->nodes.row_count; i++)
		if (may_write(engine, &engine->nodes.rows[i]))
			nodelist_add(&writers, engine->nodes.rows[i].id);
	return writers;
}

void peers_fenced(struct engine *engine, uint32_t node)
{
	split_brain_fenced(engine, node);
	if (nodes_clear(&engine->nodes, node, NODE_KNOWN))
		save_known(engine);
}

struct nodelist peers_list_removed(const struct engine *engine)
{
	struct nodelist removed = {0};
	struct nodelist involved = {0};
	struct nodelist gone;

	if (node_is_frozen(engine) || !membership_is_live(engine->membership))
		return removed;
	gone = nodes_list(&engine->nodes, NODE_DAEMON_ENDED | NODE_SEEN_FENCED,
			  NODE_IN_RING | NODE_UNFENCED);
	for (uint32_t i = 0; i < gone.count; i++)
		if (!node_is_configured(engine, gone.nodes[i]))
			nodelist_add(&removed, gone.nodes[i]);
	if (removed.count > 0)
		replica_collect_nodes(engine->replica, &involved);
	for (uint32_t i = 0; i < involved.count; i++)
		nodelist_drop(&removed, involved.nodes[i]);
	return removed;
}

void peers_unsync_own(struct engine *engine, const char *uuid)
{
	const struct regionlog_node *own = node_own_part(engine, uuid);

	if (own)
		node_send_unsynced(engine, NULL, uuid, own->marked);
}

void peers_device_gone(struct engine *engine, const char *uuid)
{
	oneleg_forget(engine, uuid);
	livetable_forget(engine, uuid);
	if (!node_own_part(engine, uuid))
		return;
	/* Its writes have ended, but nobody has flushed the legs. */
	if (engine->ports.flush_legs && !PLANTED(CLEAN_UNFLUSHED))
		peers_unsync_own(engine, uuid);
	node_send_of(engine, uuid, OP_FORGET);
}

void peers_give_up_slots(struct engine *engine, const struct regionlog *state, const char *why)
{
	for (uint32_t node = 1; node <= DISKSLOTS_NODES; node++) {
		struct wire_op op = {.kind = OP_UPDATE, .slot_news = SLOT_LOST, .node = node};

		if (!regionlog_has_unread_slot(state, node))
			continue;
		node_report(engine, REPORT_WARNING,
			    "%s: cannot read the last marks of node %u from the log device: %s; "
			    "full resync",
			    node_log_name(state->uuid), node, why);
		ulog_uuid_copy(op.uuid, state->uuid);
		node_send(engine, NULL, &op);
	}
}

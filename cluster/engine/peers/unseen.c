/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/peers/unseen.h"

#include <assert.h>
#include <string.h>

#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/state/replica/attendance.h"
#include "common/disklog.h"
#include "common/memory.h"
#include "common/planted.h"

static_assert(DISKLOG_NODES_MAX == VIEW_NODES_MAX, "a header has room for all nodes");

void unseen_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block)
{
	struct disklog_nodes note = {.lineage = replica_lineage(engine->replica),
				     .ring = engine->quorum_ring};
	struct nodelist nodes = nodes_list(&engine->nodes, NODE_KNOWN, 0);

	/* A node stays known if it was fenced while this daemon was down. */
	for (uint32_t i = nodes.count; i-- > 0;)
		if (nodes_has(&engine->nodes, nodes.nodes[i], NODE_FENCED) &&
		    !membership_is_member(engine->membership, nodes.nodes[i]))
			nodelist_drop(&nodes, nodes.nodes[i]);
	for (size_t i = 0; i < state->node_count; i++)
		nodelist_add(&nodes, state->nodes[i].node);
	note.count = nodes.count;
	memcpy(note.nodes, nodes.nodes, nodes.count * sizeof(nodes.nodes[0]));
	disklog_nodes_encode(&note, block);
}

/* Without fencing, a node outside the cluster counts as dead. With it, only one that is no longer configured does. */
static bool may_run(const struct engine *engine, uint32_t node, uint64_t since_ring)
{
	/* The numbers of two rings without a common node do not tell which was first. */
	if (nodes_has(&engine->nodes, node, NODE_SEEN_FENCED) ||
	    nodes_fenced_since(&engine->nodes, node, since_ring))
		return false;
	return node_sees(engine, node) ||
	       (node_waits_for_fencing(engine) && nodelist_has(&engine->settings.configured, node));
}

/* Those of `nodes` that are not accounted for become unseen. `why` goes before "node N" in the report. */
static void suspect(struct engine *engine, const char *uuid, const struct nodelist *nodes,
		    uint64_t since_ring, const char *why)
{
	struct wire_op op = {.kind = OP_UNSEEN};
	struct nodelist unseen = {0};

	for (uint32_t i = 0; i < nodes->count && !PLANTED(FORGET_UNSEEN); i++) {
		uint32_t node = nodes->nodes[i];

		if (node == engine->settings.node ||
		    nodes_has(&engine->nodes, node, NODE_REPORTED) ||
		    attendance_is_stranger(replica_attendance(engine->replica), node) ||
		    !may_run(engine, node, since_ring))
			continue;
		node_report(engine, REPORT_NOTICE,
			    "%s: %s node %u, whose clogd has not reported: it may still be writing",
			    node_log_name(uuid), why, node);
		nodelist_add(&unseen, node);
		/* Without Corosync the operation is lost. */
		if (membership_is_member(engine->membership, engine->settings.node))
			(void)nodes_set(&engine->nodes, node, NODE_SUSPECTED);
	}
	if (unseen.count == 0)
		return;
	op.regions = memory_copy(unseen.nodes, unseen.count * sizeof(unseen.nodes[0]));
	op.region_count = unseen.count;
	node_send(engine, NULL, &op);
}

void unseen_learn_from_log(struct engine *engine, const char *uuid, const uint8_t *block)
{
	struct disklog_nodes note;
	struct nodelist named = {0};

	if (!disklog_nodes_decode(block, &note) || note.lineage == replica_lineage(engine->replica))
		return;
	for (uint32_t i = 0; i < note.count; i++)
		nodelist_add(&named, note.nodes[i]);
	suspect(engine, uuid, &named, note.ring, "the log device names");
}

bool unseen_is_own_header(const struct engine *engine, const uint8_t *block)
{
	struct disklog_nodes note;

	return disklog_nodes_decode(block, &note) &&
	       note.lineage == replica_lineage(engine->replica);
}

void unseen_start_without_log(struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	if (table->kind != MIRROR_LABELLED || !node_waits_for_fencing(engine) ||
	    (state && state->region_size_sectors))
		return;
	suspect(engine, uuid, &engine->settings.configured, engine->quorum_ring,
		"no log device rules out");
}

struct nodelist unseen_list_unreported(const struct engine *engine)
{
	const struct nodelist suspected = nodes_list(&engine->nodes, NODE_SUSPECTED, 0);
	struct nodelist nodes = replica_attendance(engine->replica)->strangers;

	for (uint32_t i = 0; i < suspected.count; i++)
		nodelist_add(&nodes, suspected.nodes[i]);
	return nodes;
}

void unseen_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_PRESENT) {
		(void)nodes_set(&engine->nodes, origin, NODE_REPORTED);
		(void)nodes_clear(&engine->nodes, origin, NODE_SUSPECTED);
	} else if (op->kind == OP_UNSEEN) {
		peers_meet(engine, op->regions, op->region_count);
		for (uint32_t i = 0; i < op->region_count; i++)
			(void)nodes_clear(&engine->nodes, op->regions[i], NODE_SUSPECTED);
	}
}

void unseen_follow_state(struct engine *engine)
{
	const struct nodelist *present = &replica_attendance(engine->replica)->present;

	nodes_assign(&engine->nodes, NODE_REPORTED, present->nodes, present->count);
	nodes_assign(&engine->nodes, NODE_SUSPECTED, NULL, 0);
}

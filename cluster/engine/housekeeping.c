/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/housekeeping.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/regionwatch.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/old_writes.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/stack/reconciler.h"
#include "common/memory.h"
#include "common/planted.h"

#define HOUSEKEEPING_MS 500
#define WAKE_KERNELS_MS 2000

void housekeeping_make_due(struct engine *engine)
{
	engine->housekeeping_ms = engine->now_ms;
}

bool housekeeping_is_due(const struct engine *engine)
{
	return engine->now_ms >= engine->housekeeping_ms;
}

uint64_t housekeeping_deadline(const struct engine *engine)
{
	bool needed = engine->logs || replica_log_count(engine->replica) > 0 ||
		      replica_is_unproven(engine->replica) || engine->reconnect_count > 0 ||
		      nodes_count(&engine->nodes, NODE_OLD_WRITES) > 0 ||
		      (membership_applies_ops(engine->membership) &&
		       !replica_is_present(engine->replica, engine->settings.node));

	return needed ? engine->housekeeping_ms : UINT64_MAX;
}

static void say_node(struct engine *engine, enum wire_op_kind kind, uint32_t node)
{
	struct wire_op op = {.kind = kind, .node = node};

	node_send(engine, NULL, &op);
}

/*
 * Back with a daemon, it speaks for itself. Without one it is as dead as before, unless its kernel may have written since:
 * the word would end the wait for that as well.
 */
static bool is_given_up(const struct engine *engine, uint32_t node)
{
	if (node_waits_for_fencing(engine) && !PLANTED(IGNORE_FENCING))
		return false;
	if (!node_sees(engine, node))
		return true;
	return !membership_is_member(engine->membership, node) &&
	       !replica_is_unheard(engine->replica, node) && !PLANTED(FORGET_RETURNED);
}

/* A node has at most one thing to be said of it at a time; the next run sees what came of it. True when it was said. */
static bool check_node(struct engine *engine, const struct regionlog_node *entry)
{
	bool runs = membership_is_member(engine->membership, entry->node) ||
		    entry->node == engine->settings.node;
	enum wire_op_kind kind;

	if (entry->lost) {
		if (!is_given_up(engine, entry->node))
			return false;
		kind = OP_FENCED;
	} else if (!runs && !node_sees(engine, entry->node)) {
		kind = OP_NODE_DOWN;
	} else if (!runs && regionlog_is_served(entry)) {
		kind = OP_DAEMON_GONE;
	} else {
		return false;
	}
	say_node(engine, kind, entry->node);
	return true;
}

/* The others have the same devices by now, or none. */
static bool may_try_again(const struct engine *engine, const struct regionlog *state,
			  const struct instance *refused)
{
	if (refused->refused == ATTACH_OTHER_MIRROR)
		return refused->other_mirror != OTHER_REFUSED &&
		       !locallog_find(engine, state->uuid)->active;
	return refused->refused == ATTACH_OTHER_DEVICES && !refused->later_id &&
	       !regionlog_has_other_devices(state, engine->settings.node, refused->args.devices_id);
}

/* What an earlier daemon, or a table that is refused, may be writing still comes to an end with a suspend. */
static bool needs_suspend(const struct engine *engine, const struct regionlog *state)
{
	const struct regionlog_node *own = regionlog_find_node(state, engine->settings.node);
	const struct locallog *log = locallog_find(engine, state->uuid);
	const struct instance *refused = log ? locallog_refused_table(log) : NULL;
	bool takes_part = own && regionlog_may_write(own);

	if (refused && refused->refused == ATTACH_OTHER_MIRROR)
		return may_try_again(engine, state, refused);
	/* It is suspended for other legs, or until it has them, and would be refused again until then. */
	if (refused && (refused->gets_other_legs || refused->is_left_suspended))
		return false;
	/* Its writes wait as soon as it is resumed anew. */
	if (refused)
		return takes_part || (refused->writes_unmarked && !refused->suspending) ||
		       may_try_again(engine, state, refused) ||
		       locallog_has_given_up_devices(engine, log, refused);
	return takes_part && !(log && log->instances);
}

/* Mirrors whose kernel has no reason to speak. */
static void wake_own_kernel(struct engine *engine)
{
	if (engine->now_ms < engine->wake_kernels_ms)
		return;
	engine->wake_kernels_ms = engine->now_ms + WAKE_KERNELS_MS;
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *state = replica_log(engine->replica, i);

		if (needs_suspend(engine, state) && !reconciler_has_wanted(engine, state->uuid))
			reconciler_want(engine, state->uuid,
					(struct device_change){.kind = DEVICE_SUSPEND_RESUME});
	}
}

/* Another node's word that this one was fenced may be from before it came back, and have reached all only now. */
static void say_present_again(struct engine *engine)
{
	if (!replica_is_present(engine->replica, engine->settings.node) &&
	    outbox_is_empty(engine->outbox) && outbox_in_flight(engine->outbox) == 0)
		node_send(engine, NULL, &(struct wire_op){.kind = OP_PRESENT});
}

/*
 * A state founded by those that were cut off is the latest if each node of the
 * quorate cluster vouches for it: any quorum that went on without us would have
 * had one of these nodes in it, but for those of which split_brain.h tells.
 */
static void prove_state(struct engine *engine)
{
	struct wire_op op = {.kind = OP_FOUNDED};
	struct nodelist writers;
	struct nodelist ring;

	if (engine->quorum != QUORUM_YES || !membership_is_server(engine->membership) ||
	    !replica_is_unproven(engine->replica) || fenced_awaits_daemons(engine))
		return;
	/* The proof counts only from a daemon that is present. */
	say_present_again(engine);
	writers = peers_list_possible_writers(engine);
	op.regions = memory_copy(writers.nodes, sizeof(writers.nodes));
	op.region_count = writers.count;
	op.doubtful = split_brain_was_possible(engine);
	ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	for (uint32_t i = 0; i < ring.count; i++)
		op.doubtful = op.doubtful || !membership_vouches(engine->membership, ring.nodes[i]);
	node_send(engine, NULL, &op);
}

/* What one log knows of a node another one may not: it was lost, and is back, only in those that it has not used since. */
static void check_nodes(struct engine *engine)
{
	struct nodelist said = {0};

	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *log = replica_log(engine->replica, i);

		for (size_t j = 0; j < log->node_count; j++)
			if (!nodelist_has(&said, log->nodes[j].node) &&
			    check_node(engine, &log->nodes[j]))
				nodelist_add(&said, log->nodes[j].node);
	}
}

static bool awaits_other_half(const struct engine *engine)
{
	return membership_applies_ops(engine->membership) && !engine->was_fenced &&
	       split_brain_other_half(engine).count > 0;
}

void housekeeping_run(struct engine *engine)
{
	engine->housekeeping_ms = engine->now_ms + HOUSEKEEPING_MS;
	livetable_tidy(engine);
	prove_state(engine);
	/* That wait ends only with a confirmation, and a confirmation counts only from a daemon that is present. */
	if (awaits_other_half(engine))
		say_present_again(engine);
	if (node_is_frozen(engine))
		return;
	fenced_drop_returned(engine);
	old_writes_follow(engine);
	say_present_again(engine);
	membership_thawed(engine->membership);
	wake_own_kernel(engine);
	comparisons_follow(engine);
	regionwatch_follow(engine);
	if (membership_is_server(engine->membership))
		check_nodes(engine);
}

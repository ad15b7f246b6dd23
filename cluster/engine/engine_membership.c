/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What membership asks of the engine: to send, to save and load the state, and to follow views. */
#include "cluster/engine/engine_membership.h"

#include <errno.h>

#include "cluster/engine/commands/commands.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/housekeeping.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/regionwatch.h"
#include "cluster/engine/node/reports.h"
#include "cluster/engine/operations.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/fencing_setting.h"
#include "cluster/engine/peers/old_writes.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/engine/peers/unseen.h"
#include "cluster/engine/progress.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/rejoin.h"
#include "cluster/engine/tables/restart/carried.h"

static void port_send(void *context, struct bytes_buffer *message)
{
	struct engine *engine = context;

	outbox_message(engine->outbox, message);
}

static uint64_t port_position(void *context)
{
	return replica_position(((struct engine *)context)->replica);
}

static void port_save(void *context, struct bytes_buffer *buffer)
{
	struct engine *engine = context;

	replica_encode(engine->replica, buffer);
	/* Ordered before the snapshot's first piece, so the joiner knows the legs before it lets a table use them. */
	fencing_setting_tell(engine);
	legs_tell_all(engine);
	identity_tell_all(engine);
	unfenced_tell(engine);
	fenced_tell(engine);
	old_writes_tell_joiner(engine);
}

static void lose_track(struct engine *engine)
{
	fenced_lost_track(engine);
	unseen_follow_state(engine);
	legs_lost_track(engine);
	reconciler_lost_track(engine);
	reconciler_forget_offers(engine);
}

static int port_load(void *context, const void *bytes, size_t size)
{
	struct engine *engine = context;
	struct replica *replica = replica_decode(bytes, size);

	if (!replica) {
		node_report(engine, REPORT_ERROR,
			    "cannot decode the state snapshot (%zu bytes); requesting another",
			    size);
		return -EBADMSG;
	}
	carried_take(engine);
	if (replica_is_unproven(engine->replica))
		peers_expect_again(engine);
	replica_free(engine->replica);
	engine->replica = replica;
	old_writes_forget(engine);
	commands_lost_track(engine);
	lose_track(engine);
	for (struct locallog *log = engine->logs; log; log = log->next) {
		logdisk_reset(log);
		if (log->active && log->active->args.type == LOG_TYPE_DISK)
			logdisk_rewrite_unknown(engine, log);
	}
	return 0;
}

static uint64_t port_lineage(void *context)
{
	return replica_lineage(((struct engine *)context)->replica);
}

static bool port_is_unproven(void *context)
{
	return replica_is_unproven(((struct engine *)context)->replica);
}

static void port_start_empty(void *context, uint64_t lineage)
{
	struct engine *engine = context;

	peers_expect_again(engine);
	replica_free(engine->replica);
	engine->replica = replica_new();
	replica_set_unproven(engine->replica, lineage);
	lose_track(engine);
}

static void port_founded(void *context, uint64_t lineage)
{
	struct engine *engine = context;

	replica_set_unproven(engine->replica, lineage);
	/* Others may have written meanwhile, and died since. */
	lose_track(engine);
}

static void port_apply_ops(void *context, uint32_t node, const void *bytes, size_t size)
{
	struct engine *engine = context;

	engine->delivered_ms = engine->now_ms;
	if (operations_apply(engine, node, bytes, size) < 0) {
		engine->malformed_messages++;
		node_report(engine, REPORT_ERROR, "malformed message from node %u dropped", node);
	}
}

static void apply_change(struct engine *engine, uint32_t node, enum view_change change)
{
	if (change != VIEW_JOINED)
		newtable_daemon_gone(engine, node);
	switch (change) {
	case VIEW_JOINED:
		node_report(engine, REPORT_NOTICE, "node %u joined", node);
		break;
	case VIEW_LEFT:
	case VIEW_PROCDOWN:
		reconciler_daemon_ends(engine, node);
		replica_daemon_gone(engine->replica, node);
		node_report(engine, change == VIEW_LEFT ? REPORT_NOTICE : REPORT_WARNING,
			    "clogd on node %u %s", node,
			    change == VIEW_LEFT ? "left" : "died; the node is still up");
		break;
	case VIEW_NODEDOWN:
		reports_node_down(engine, node);
		replica_node_down(engine->replica, node);
		unfenced_add(engine, node);
		break;
	}
}

static void port_apply_view(void *context, const struct view *view)
{
	struct engine *engine = context;

	replica_advance(engine->replica);
	reconciler_forget_offers(engine);
	for (size_t i = 0; i < view->change_count; i++)
		apply_change(engine, view->changes[i].node, view->changes[i].change);
	peers_follow_all(engine);
	progress_all_logs(engine);
}

static void port_live(void *context)
{
	struct engine *engine = context;

	if (engine->was_fenced)
		return;
	node_report(engine, REPORT_NOTICE, "joined: this node has the cluster's state");
	node_touch_all(engine);
	fencing_setting_tell(engine);
	old_writes_follow(engine);
	unfenced_follow_state(engine);
	peers_deny_death(engine);
	/* Before a reconnecting instance attaches, and takes over what is said here. */
	carried_send(engine);
	for (struct locallog *log = engine->logs; log; log = log->next) {
		recovery_hint_may_fall(log);
		rejoin_cluster(engine, log);
		logdisk_restart_recheck(engine, log);
	}
	peers_expect(engine);
	/* Only now, because other nodes cannot be expected in a log that has a node already. */
	for (struct locallog *log = engine->logs; log; log = log->next)
		rejoin_hold_devices(engine, log);
	legs_tell_others(engine);
	identity_tell_all(engine);
	fenced_tell(engine);
	/* After all that this daemon knows of its kernel. */
	node_send(engine, NULL, &(struct wire_op){.kind = OP_PRESENT});
	housekeeping_run(engine);
}

static void port_outdated(void *context)
{
	struct engine *engine = context;

	node_report(engine, REPORT_WARNING,
		    "this node was partitioned from the cluster: fetching the state again");
	outbox_reset(engine->outbox);
	regionwatch_doubt(engine);
	for (struct locallog *log = engine->logs; log; log = log->next)
		marks_stop_settling(log);
}

static void port_found_too_old(void *context, uint32_t node, bool must_leave)
{
	struct engine *engine = context;

	node_report(engine, REPORT_ERROR, "clogd on node %u is older than 1.0, %s", node,
		    must_leave ? "so this daemon ends: stop the mirrors and clogd on all nodes, "
				 "upgrade them all, and start clogd again"
			       : "and is refused: stop clogd there, and upgrade it");
	if (must_leave && engine->ports.leave)
		engine->ports.leave(engine->ports.context);
}

struct membership_ports engine_membership_ports(struct engine *engine)
{
	/* With one node that leaves its legs alone all do. */
	uint32_t left_out = legs_are_switched_on(engine) ? 0 : wire_capability(OP_LEGS);

	return (struct membership_ports){
		.context = engine,
		.capabilities = WIRE_CAPABILITIES & ~left_out,
		.piece_bytes = engine->settings.snapshot_piece_bytes,
		.send = port_send,
		.position = port_position,
		.save = port_save,
		.load = port_load,
		.lineage = port_lineage,
		.is_unproven = port_is_unproven,
		.start_empty = port_start_empty,
		.founded = port_founded,
		.apply_ops = port_apply_ops,
		.apply_view = port_apply_view,
		.live = port_live,
		.outdated = port_outdated,
		.found_too_old = port_found_too_old,
	};
}

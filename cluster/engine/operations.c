/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ordered operations: applied to the replica, then told to this node's parts. */
#include "cluster/engine/operations.h"

#include "cluster/engine/commands/commands.h"
#include "cluster/engine/completions.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/hangs/hangs.h"
#include "cluster/engine/housekeeping.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/receipts.h"
#include "cluster/engine/marks/slot.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/regionwatch.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/fencing_setting.h"
#include "cluster/engine/peers/old_writes.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/engine/peers/unseen.h"
#include "cluster/engine/progress.h"
#include "cluster/engine/proposals/proposals.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/attach.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/in_place.h"
#include "cluster/engine/tables/log/newtable.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/rejoin.h"
#include "cluster/engine/tables/resume.h"
#include "cluster/engine/tables/suspend.h"
#include "common/planted.h"

static bool keeps_disk(const struct locallog *log, const struct regionlog *state)
{
	return log && log->active && state && state->type == LOG_TYPE_DISK;
}

static void own_operation(struct engine *engine, struct locallog *log, const struct wire_op *op,
			  const struct replica_outcome *outcome)
{
	/* A REJOIN that is refused brought nothing: what waits for it waits for the next. */
	if (op->kind == OP_REJOIN && (outcome->refused || rejoin_needs_attach(engine, log))) {
		rejoin_by_attach(engine, log);
		return;
	}
	if ((op->kind == OP_UPDATE && op->region_count > 0) || op->kind == OP_SLOT)
		receipts_own_update(engine, log, op->ticket);
	if (op->ticket != 0)
		activity_ordered(engine, log, op);
	switch (op->kind) {
	case OP_ATTACH:
		resume_attached(engine, log, op, outcome);
		break;
	case OP_RELEASE:
		suspend_released(engine, log, op->ticket);
		break;
	case OP_DETACH:
		if (log->active && log->active->state == INSTANCE_DETACHING)
			suspend_detached(engine, log);
		else
			suspend_next_table_loaded(engine, log);
		break;
	case OP_WORK:
		recovery_ordered(engine, log, op);
		break;
	case OP_FOUND:
		logdisk_recheck_ordered(log, op->ticket);
		logdisk_backup_confirmed(engine, log, op->ticket);
		unmarked_told(log, op, outcome->log);
		break;
	case OP_REJOIN:
		if (outcome->log->type == LOG_TYPE_DISK)
			logdisk_rewrite_unknown(engine, log);
		break;
	default:
		break;
	}
}

/* Regions that a kernel was told to be in sync may not be so any more. */
static bool may_unsync(const struct wire_op *op)
{
	return op->kind == OP_ATTACH || op->kind == OP_RELEASE || op->kind == OP_DETACH ||
	       op->kind == OP_FORGET || op->kind == OP_REJOIN || op->kind == OP_FOUND ||
	       op->kind == OP_SLOT_READ || op->slot_news == SLOT_LOST;
}

static void local_effects(struct engine *engine, struct locallog *log, uint32_t origin,
			  const struct wire_op *op, const struct replica_outcome *outcome)
{
	if (op->kind == OP_WRITTEN)
		logdisk_written(log, op->position);
	if (origin == engine->settings.node)
		own_operation(engine, log, op, outcome);
	else if (!outcome->refused)
		newtable_heard(log, origin, op);
	in_place_hear(engine, log, origin, op, outcome);
	if (op->kind == OP_DROP && log->active)
		completions_leave_dropped(engine, log->active);
	/* A node that joins later may be the one that knows. */
	if ((op->kind == OP_DROP || op->kind == OP_LEGS || op->kind == OP_RECORD ||
	     op->kind == OP_PROPOSAL) &&
	    membership_is_live(engine->membership) && rejoin_is_outdated(engine, log))
		rejoin_by_attach(engine, log);
	if (op->kind == OP_WANT)
		recovery_wanted(engine, log);
	if (op->kind == OP_UNSYNC)
		recovery_unsync_ordered(log);
	if (regionwatch_is_end(op))
		slot_end(engine, log);
	if (may_unsync(op))
		recovery_hint_may_fall(log);
	logfailure_follow(engine, log);
	progress_log(engine, log);
}

/* Its sender answers its kernel only when the device has it. */
static bool is_waited_for(const struct wire_op *op)
{
	return (op->kind == OP_UPDATE && op->region_count > 0) || op->kind == OP_ATTACH ||
	       op->kind == OP_UNSYNC || op->kind == OP_REJOIN || op->kind == OP_SLOT;
}

/* Before anybody is answered: this daemon may not live to do it later. */
static void follow_peers(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	switch (op->kind) {
	case OP_EXPECT:
		if (origin == engine->settings.node)
			peers_expected(engine, op->uuid);
		peers_follow(engine, op->uuid);
		break;
	case OP_ATTACH:
	case OP_RELEASE:
	case OP_DETACH:
	case OP_FORGET:
	case OP_REJOIN:
		peers_follow(engine, op->uuid);
		break;
	case OP_NODE_DOWN:
	case OP_DAEMON_GONE:
	case OP_FENCED:
	case OP_FOUNDED:
	case OP_UNSEEN:
		peers_follow_all(engine);
		break;
	default:
		break;
	}
}

static void follow_legs(struct engine *engine, uint32_t origin, const struct wire_op *op,
			const struct replica_outcome *outcome)
{
	if (op->kind == OP_LEGS || op->kind == OP_RECORD) {
		legs_heard(engine, origin, op);
	} else if (op->kind == OP_HANGS) {
		hangs_heard(engine, origin, op);
	} else if (op->kind == OP_ATTACH && !outcome->refused && outcome->attach != ATTACH_STALE) {
		if (op->attach.devices_id)
			identity_note_user(engine, op->uuid, origin);
		if (origin == engine->settings.node)
			identity_trust_generations(engine, op->uuid);
		if (legs_table_used(engine, op->uuid, &op->attach))
			reconciler_cancel(engine, op->uuid);
	} else if (op->kind == OP_DROP && !outcome->refused) {
		legs_dropped_in_place(engine, op->uuid, &op->attach);
	} else if (op->kind == OP_PRESENT) {
		reconciler_follow_nodes(engine);
		legs_other_came(engine);
	} else {
		legs_operation_applied(engine, op);
	}
}

/* What is no part of the state, and each daemon is to know. */
static void follow_news(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	if (op->kind == OP_COMPARED)
		comparisons_hear(engine, op);
	else if (op->kind == OP_PRESENT)
		comparisons_tell_again(engine);
	else if (op->kind == OP_LIMIT)
		recovery_hear_limit(engine, origin, op);
}

/* The log device is to say what the state says now. */
static void follow_disk(struct engine *engine, struct locallog *log, uint32_t origin,
			const struct wire_op *op, const struct replica_outcome *outcome)
{
	bool foreign = origin != engine->settings.node;
	bool is_found = op->kind == OP_FOUND || op->slot_news == SLOT_LOST;
	bool in_slot =
		op->kind == OP_UPDATE && outcome->log && regionlog_uses_slot(outcome->log, origin);

	logdisk_node_is_back(engine, log, origin);
	if (op->kind == OP_WRITTEN && op->position == 0)
		logdisk_node_is_idle(engine, log, origin);
	if (op->kind == OP_DETACH)
		logdisk_node_detached(engine, log, origin);
	if (op->kind == OP_FOUND && regionset_is_empty(op->marked))
		logdisk_asked_if_idle(log);
	for (uint32_t i = 0; i < outcome->changed_count; i++) {
		const struct changed_bit *bit = &outcome->changed[i];

		if (in_slot && bit->dirty)
			logdisk_changed_in_slot(engine, log, bit->region);
		else
			logdisk_changed(engine, log, bit->region, bit->dirty);
	}
	if (!in_slot && op->kind != OP_WRITTEN && op->kind != OP_RECEIPT)
		logdisk_end_delay(log);
	if (outcome->map_changed)
		logdisk_map_changed(engine, log);
	if (outcome->slots_changed)
		logdisk_slots_changed(engine, log, outcome->log);
	/* A vote may have replaced this very device, which then has to tell that to nodes that are away. */
	if (op->kind == OP_PROPOSAL)
		logdisk_note_changed(engine, log);
	if (op->kind == OP_FOUND && outcome->bits_changed)
		logdisk_rewrite_regions(engine, log, op->marked);
	else if ((foreign || is_found || op->kind == OP_DROP) && outcome->bits_changed)
		logdisk_rewrite(engine, log, outcome->changed_from);
	if (foreign && is_waited_for(op))
		logdisk_others_wait(engine, log, op->kind == OP_ATTACH || op->kind == OP_REJOIN);
	if (is_found)
		logdisk_others_wait(engine, log, true);
}

static void apply_one(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	struct locallog *log = op->uuid[0] ? locallog_find(engine, op->uuid) : NULL;
	bool has_disk = op->uuid[0] && keeps_disk(log, replica_find(engine->replica, op->uuid));
	struct replica_outcome outcome;

	if (log)
		node_touch_log(engine, log);
	replica_apply(engine->replica, origin, op, &outcome);
	if (engine->watches)
		regionwatch_hear(engine, origin, op);
	follow_legs(engine, origin, op, &outcome);
	reconciler_hear_offers(engine, origin, op);
	identity_hear(engine, origin, op);
	proposals_hear(engine, origin, op);
	follow_news(engine, origin, op);
	follow_peers(engine, origin, op);
	receipts_hear(engine, log, origin, op);
	if (op->kind == OP_STATE && origin == engine->settings.node)
		attach_piece_ordered(engine, log, op, outcome.refused);
	if (op->kind == OP_HOLD && origin == engine->settings.node)
		rejoin_hold_ordered(engine, op->uuid);
	if (!log)
		return;
	if (has_disk)
		follow_disk(engine, log, origin, op, &outcome);
	local_effects(engine, log, origin, op, &outcome);
}

static void attach_logs_anew(struct engine *engine)
{
	if (replica_log_count(engine->replica) == 0)
		return;
	node_report(engine, REPORT_WARNING,
		    "all daemons were restarted or partitioned, and may have missed writes: "
		    "reading the log devices again, and resyncing mirrors with their log in memory "
		    "completely");
	for (struct locallog *log = engine->logs; log; log = log->next) {
		const struct regionlog *state = locallog_state(engine, log);

		if (state && regionlog_needs_attach(state))
			rejoin_by_attach(engine, log);
	}
}

static void follow_new_daemon(struct engine *engine, struct locallog *log)
{
	receipts_ask_again(log);
	/* The header is to name its node before that attaches. */
	if (keeps_disk(log, locallog_state(engine, log)))
		logdisk_note_changed(engine, log);
}

/* Lost and found nodes, and the state's own fate, concern every log. */
static void node_operation(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	bool unproven = replica_is_unproven(engine->replica);

	node_touch_all(engine);
	if (op->kind == OP_FOUNDED && op->doubtful && unproven && split_brain_was_possible(engine))
		legs_doubt_logs(engine);
	fencing_setting_hear(engine, origin, op);
	fenced_hear(engine, origin, op);
	apply_one(engine, origin, op);
	if (op->kind == OP_FOUNDED && unproven)
		membership_proven(engine->membership);
	if (op->kind == OP_FOUNDED && op->doubtful && unproven)
		attach_logs_anew(engine);
	/* The proof of the state may have waited for that daemon, and all writes with it. */
	if (op->kind == OP_PRESENT && unproven)
		housekeeping_make_due(engine);
	if (op->kind == OP_FENCED && node_waits_for_fencing(engine) &&
	    !membership_is_member(engine->membership, op->node))
		peers_fenced(engine, op->node);
	unfenced_hear(engine, origin, op);
	unseen_hear(engine, origin, op);
	old_writes_hear(engine, op);
	for (struct locallog *log = engine->logs; log; log = log->next) {
		/* Without fencing it only says that nobody waits for that node any more. */
		if (op->kind == OP_FENCED && node_waits_for_fencing(engine))
			logdisk_node_is_fenced(engine, log, op->node);
		if (op->kind == OP_PRESENT)
			follow_new_daemon(engine, log);
		recovery_hint_may_fall(log);
		progress_log(engine, log);
	}
}

/*
 * A paused daemon runs on with what it knew, and may call a node down that is back and writing. The state would then drop that
 * node's marks. The others have gone on without the paused daemon, so it is not present in their state. A daemon that is
 * merely not present yet repeats its word.
 */
static bool is_late_word(const struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	bool is_about_others = op->kind == OP_NODE_DOWN || op->kind == OP_DAEMON_GONE ||
			       op->kind == OP_FENCED || op->kind == OP_FOUNDED;

	return is_about_others && !replica_is_present(engine->replica, origin) &&
	       !PLANTED(LATE_WORD);
}

int operations_apply(struct engine *engine, uint32_t origin, const void *bytes, size_t size)
{
	struct bytes_reader reader;
	int result = 0;

	bytes_reader_init(&reader, bytes, size);
	while (result == 0 && bytes_left(&reader) > 0) {
		struct wire_op op;

		result = wire_op_decode(&reader, &op);
		if (result < 0)
			break;
		/* Each has a position of its own: what is said of one must not cover the next. */
		replica_advance(engine->replica);
		if (op.kind == OP_CONFIRMED)
			op.kind = fenced_judge_confirmation(engine, origin, op.node);
		if (op.kind != OP_COMMAND && op.uuid[0])
			apply_one(engine, origin, &op);
		else if (op.kind != OP_COMMAND && !is_late_word(engine, origin, &op))
			node_operation(engine, origin, &op);
		commands_hear(engine, origin, &op);
		wire_op_free(&op);
	}
	return result;
}

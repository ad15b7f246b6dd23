/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cut off and with the cluster again: what this node has is said anew, or the log attached anew. */
#include "cluster/engine/tables/rejoin.h"

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/attach.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/written.h"
#include "cluster/engine/tables/suspend.h"
#include "common/planted.h"

static void clear(struct engine *engine, struct locallog *log, const struct regionset *regions)
{
	for (uint64_t from = 0;;) {
		struct wire_op op = {.kind = OP_UPDATE};

		op.others = wire_op_regions(regions, from, &op.other_count);
		if (op.other_count == 0)
			return;
		from = op.others[op.other_count - 1] + UINT64_C(1);
		updates_send(engine, log, &op);
	}
}

/*
 * Those that went on without this node gave up its marks, and may have copied what its kernel was writing. So the marks end
 * here: the rejoin that follows the attach names them anew, and such regions are out of sync.
 */
static void end_marks(struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own =
		state ? regionlog_find_node(state, engine->settings.node) : NULL;
	struct regionset *written;

	/* Refused for its devices, it is lost with its marks: these are out of sync when it attaches. */
	if (!own || own->lost)
		return;
	written = written_ever(log);
	clear(engine, log, written);
	regionset_free(written);
}

/*
 * Since the state is in doubt this node does not count as attached, and its end would leave there what its table wrote to
 * one leg, which nobody would copy. What it holds of the log is said anew when it attaches.
 */
static void forget_one_leg(struct engine *engine, struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (own && !own->attached && !regionset_is_empty(own->primary_only))
		node_send_simple(engine, log, OP_FORGET, 0);
}

static void attach_anew(struct engine *engine, struct locallog *log)
{
	marks_stop_settling(log);
	attach_begin(engine, log, log->active);
}

bool rejoin_is_outdated(const struct engine *engine, const struct locallog *log)
{
	return log->active && log->active->state == INSTANCE_ACTIVE &&
	       legs_are_given_up(engine, log->uuid, &log->active->args);
}

void rejoin_by_attach(struct engine *engine, struct locallog *log)
{
	if (log->active && instance_is_releasing(log->active)) {
		suspend_detached(engine, log);
		forget_one_leg(engine, log);
		suspend_send_detach(engine, log);
	}
	if (!log->active || log->active->state != INSTANCE_ACTIVE)
		return;
	/* No rejoin follows the attach of such a table: its marks end with its suspend. */
	if (!rejoin_is_outdated(engine, log))
		end_marks(engine, log);
	attach_anew(engine, log);
}

/* The others know what this node has marked, and go on knowing it: its kernel may be writing there. */
void rejoin_as(struct engine *engine, struct locallog *log, struct instance *instance)
{
	log->active = instance;
	attach_anew(engine, log);
}

void rejoin_with_other_table(struct engine *engine, struct locallog *log, bool was_attaching,
			     bool was_writing)
{
	struct instance *other = log->instances;

	while (other && other->state != INSTANCE_ACTIVE)
		other = other->next;
	if (log->active || !other)
		return;
	log->active = other;
	if (was_attaching)
		attach_anew(engine, log);
	else if (other->args.type == LOG_TYPE_DISK)
		logdisk_change_table(engine, log, was_writing);
}

/* What the rejoin named only because it was copied or let go is not written any more. */
static void clear_written_before(struct engine *engine, struct locallog *log,
				 struct regionset *before)
{
	struct regionset *marked = regionset_new();

	marks_collect(log, marked);
	regionset_remove_all(before, marked);
	regionset_free(marked);
	clear(engine, log, before);
}

/* Two tables may have met this daemon: what only the larger one has, this one never wrote, and nobody would take it. */
static void keep_to_table(struct wire_op *op)
{
	regionset_remove_range(op->marked, op->attach.region_count, LOGARGS_REGIONS_MAX);
	regionset_remove_range(op->primary_only, op->attach.region_count, LOGARGS_REGIONS_MAX);
}

/*
 * The state speaks of devices that nobody has any more. A REJOIN would leave it at that: what is in
 * sync there would count for those of this node, and others might use the former ones beside it. An
 * ATTACH makes the state speak of this node's devices, and has everything copied.
 */
static bool brings_other_devices(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct logargs *table = &log->active->args;

	return log->active->state == INSTANCE_ACTIVE && state &&
	       logargs_devices_differ(table->devices_id, state->devices_id) &&
	       !regionlog_others_have_devices(state, engine->settings.node) &&
	       !legs_of_table(engine, log->uuid, table).are_outdated;
}

bool rejoin_needs_attach(const struct engine *engine, const struct locallog *log)
{
	return log->active &&
	       (rejoin_is_outdated(engine, log) || brings_other_devices(engine, log));
}

/* The others use other devices by now: they only keep what it names, and take it for out of sync when its table has ended. */
static bool will_be_refused(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return state && regionlog_has_other_devices(state, engine->settings.node,
						    log->active->args.devices_id);
}

/* A refusal ends with the table's suspend. Of a table that reconnects, only an earlier daemon knew. */
static bool was_accepted(const struct instance *table)
{
	return table->refused == ATTACH_OK && (table->was_resumed || table->reconnect);
}

/* A REJOIN is not enough for that: a suspended table sends none, and it is refused while no node is attached. */
void rejoin_hold_devices(struct engine *engine, struct locallog *log)
{
	const struct instance *table = instance_find(log, livetable_luid(engine, log->uuid));
	const struct regionlog_node *own = locallog_own_node(engine, log);
	struct wire_op op = {.kind = OP_HOLD};

	if (!node_waits_for_fencing(engine) || !table || !table->args.devices_id ||
	    !was_accepted(table) || (own && own->holds) ||
	    reconciler_has_stopped_reads(engine, log->uuid) || PLANTED(RETURN_UNSEEN))
		return;
	op.attach.devices_id = table->args.devices_id;
	op.attach.type = table->args.type;
	node_send(engine, log, &op);
}

void rejoin_hold_ordered(struct engine *engine, const char *uuid)
{
	struct locallog *log = locallog_find(engine, uuid);

	if (log && log->instances)
		suspend_next_table_loaded(engine, log);
	else
		node_send_of(engine, uuid, OP_FORGET);
}

void rejoin_cluster(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {.kind = OP_REJOIN};
	struct regionset *before;

	if (!log->active)
		return;
	/* Cut off before the attach was ordered: ask again. */
	if (instance_is_attaching(log->active)) {
		attach_begin(engine, log, log->active);
		return;
	}
	if (brings_other_devices(engine, log)) {
		attach_anew(engine, log);
		return;
	}
	op.ticket = ++log->ticket;
	op.attach = instance_shape(log->active);
	/* The others do not know when that copy ends. Their writes wait for this node's suspend, which waits for the copy. */
	if (recovery_is_copying(log) && copywait_applies(engine, log) && !PLANTED(RETURN_IN_COPY))
		log->tables->opaque = true;
	op.attach.reconnect = log->tables->opaque;
	op.marked = written_now(log);
	op.primary_only = regionset_copy(log->active->one_leg);
	marks_sent_again(log, op.marked, op.ticket);
	/* Given to others meanwhile, a copy or a write of this node may have landed on theirs. */
	before = written_before(log);
	regionset_add_all(op.marked, before);
	keep_to_table(&op);
	node_send(engine, log, &op);
	if (!will_be_refused(engine, log))
		clear_written_before(engine, log, before);
	regionset_free(before);
	recovery_rejoin(engine, log);
	if (instance_is_releasing(log->active))
		suspend_begin(engine, log, log->active);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What can be seen of the engine. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/commands/commands.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/engine.h"
#include "cluster/engine/hangs/hang_text.h"
#include "cluster/engine/hangs/hangs.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_status.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/receipts.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/refusal.h"
#include "cluster/engine/trend.h"
#include "common/memory.h"

static const char *const counter_names[COUNTER_COUNT] = {
	[COUNTER_REQUESTS] = "requests",
	[COUNTER_MARKS] = "marks",
	[COUNTER_MARKS_RETAINED] = "marks_retained",
	[COUNTER_CLEARS] = "clears",
	[COUNTER_FLUSHES] = "flushes",
	[COUNTER_FLUSHES_AT_ONCE] = "flushes_at_once",
	[COUNTER_OPERATIONS] = "operations_sent",
	[COUNTER_DISK_WRITES] = "log_device_writes",
	[COUNTER_DISK_ERRORS] = "log_device_errors",
	[COUNTER_RECOVERED] = "regions_recovered",
	[COUNTER_QUEUED] = "requests_held",
	[COUNTER_LEG_FLUSHES] = "leg_flushes",
	[COUNTER_SLOT_WRITES] = "slot_writes",
};

void engine_status(const struct engine *engine, struct engine_status *status)
{
	static struct engine_counter counter;

	counter = (struct engine_counter){"malformed_messages", engine->malformed_messages};
	*status = (struct engine_status){
		.node = engine->settings.node,
		.protocol = membership_version(engine->membership),
		.quorate = engine->quorum == QUORUM_YES,
		.joined = membership_is_live(engine->membership),
		.other_half = split_brain_other_half(engine),
		.ring = engine->quorum_ring,
		.fenced = fenced_list(engine),
		.unfenced = nodes_list(&engine->nodes, NODE_UNFENCED, 0),
		.dropped_out = nodes_list(&engine->nodes, NODE_DROPPED_OUT, NODE_IN_RING),
		.fencing_on = nodes_list(&engine->nodes, NODE_FENCING_ON, 0),
		.too_old = membership_list_refused(engine->membership),
		.counters = &counter,
		.counter_count = 1,
		.settings = &engine->settings,
	};
	status->members = membership_members(engine->membership, &status->member_count);
	status->fencings = commands_list_fencings(engine, &status->fencing_count);
	status->now_ms = engine->now_ms;
}

static const char *log_state(const struct engine *engine, const char *uuid,
			     const struct locallog *log, const struct regionlog *state)
{
	if (log && log->active && instance_is_attaching(log->active))
		return "joining";
	if (!(log && log->active) &&
	    ((log && locallog_refused_table(log)) || outdated_reason(engine, uuid)))
		return "refused";
	if (!log || (!log->active && !(pending_has_resume(log) && node_is_frozen(engine))))
		return "suspended";
	if (!membership_is_live(engine->membership) && engine->quorum == QUORUM_YES)
		return "joining";
	if (node_is_frozen(engine))
		return "frozen";
	return state && state->failed ? "failed" : "active";
}

static const char *frozen_reason(const struct engine *engine)
{
	size_t members;

	(void)membership_members(engine->membership, &members);
	if (members == 0)
		return "Corosync does not answer; writes wait until it does";
	if (engine->quorum == QUORUM_NO)
		return "the cluster has no quorum; writes wait until it has";
	if (engine->quorum != engine->quorum_said)
		return "the other half may be quorate too; writes wait until it is fenced";
	if (engine->quorum == QUORUM_UNSURE)
		return "the membership has changed; writes wait until quorum is known";
	if (fenced_awaits_daemons(engine))
		return "this node may have been fenced while it had no quorum; writes wait until "
		       "clogd runs on most nodes";
	return "this node is joining the cluster; requests wait";
}

static const char *suspended_reason(const struct engine *engine, const char *uuid,
				    const struct locallog *log)
{
	/* A suspended kernel has no reason to contact a new daemon. */
	if (!log && livetable_luid(engine, uuid) && reconciler_is_changing(engine, uuid))
		return "its table is being changed on this node";
	if (!log)
		return "not in use on this node";
	for (const struct instance *table = log->instances; table; table = table->next)
		if (table->state == INSTANCE_OPENING)
			return "a table is being loaded, and waits until its log device answers or "
			       "fails";
	return "the device is suspended on this node";
}

static const char *state_reason(const struct engine *engine, const char *uuid,
				const struct locallog *log, const struct regionlog *state)
{
	const char *name = log_state(engine, uuid, log, state);
	const char *outdated = outdated_reason(engine, uuid);

	if (strcmp(name, "active") == 0)
		return log && locallog_refused_table(log)
			       ? refusal_reason(engine, log->uuid, locallog_refused_table(log))
			       : "";
	if (strcmp(name, "failed") == 0 && legs_have_log(engine, uuid))
		return legs_are_handled(engine, uuid)
			       ? "the log cannot be written to all legs; clogd is taking the "
				 "failed one out of use"
			       : "the log cannot be written to all legs; repair the disk, or set "
				 "'replace-legs = on'";
	if (strcmp(name, "failed") == 0)
		return legs_are_handled(engine, uuid)
			       ? "the log device cannot be written; clogd is moving the log to "
				 "memory"
			       : "the log device cannot be written; reload the table with a "
				 "working one";
	if (strcmp(name, "refused") == 0 && outdated)
		return outdated;
	if (strcmp(name, "refused") == 0)
		return refusal_reason(engine, log->uuid, locallog_refused_table(log));
	if (strcmp(name, "suspended") == 0)
		return suspended_reason(engine, uuid, log);
	if (node_is_frozen(engine))
		return frozen_reason(engine);
	return "reading the state of the regions";
}

static const char *instance_state(const struct instance *instance)
{
	switch (instance->state) {
	case INSTANCE_OPENING:
	case INSTANCE_INACTIVE:
		return "inactive";
	case INSTANCE_RESUMING:
	case INSTANCE_REATTACHING:
		return "resuming";
	case INSTANCE_ACTIVE:
		return "active";
	case INSTANCE_RELEASING:
	case INSTANCE_RELEASED:
	case INSTANCE_DETACHING:
	case INSTANCE_SUSPENDED:
		return "suspended";
	}
	return "?";
}

/* The lists of one log, for the time of one visit. */
struct lists {
	uint32_t attached[VIEW_NODES_MAX];
	uint32_t lost[VIEW_NODES_MAX];
	uint32_t unheard[VIEW_NODES_MAX];
	struct engine_marks marked[VIEW_NODES_MAX];
	struct engine_recovering recovering[VIEW_NODES_MAX];
	struct engine_instance_status instances[16];
	struct engine_counter counters[COUNTER_COUNT];
	struct engine_leg_status legs[LEGS_MAX];
	uint32_t changing[VIEW_NODES_MAX];
	uint32_t log_failing_on[VIEW_NODES_MAX];
	char legs_reason[160];
	char hang_reason[HANG_TEXT_SIZE];
	char waiting_reason[ENGINE_REASON_SIZE];
	char change_waits_for[512];
};

static void add_lost(struct lists *lists, struct engine_log_status *status, uint32_t node)
{
	size_t at = 0;

	while (at < status->lost_count && lists->lost[at] < node)
		at++;
	if ((at < status->lost_count && lists->lost[at] == node) ||
	    status->lost_count == VIEW_NODES_MAX)
		return;
	memmove(&lists->lost[at + 1], &lists->lost[at],
		(status->lost_count - at) * sizeof(lists->lost[0]));
	lists->lost[at] = node;
	status->lost_count++;
}

/* Beside the dead whose marks it has: those without whose fencing nothing goes on. */
static void list_other_half(const struct engine *engine, struct lists *lists,
			    struct engine_log_status *status)
{
	const struct nodelist other_half = split_brain_other_half(engine);

	for (uint32_t i = 0; i < other_half.count; i++)
		add_lost(lists, status, other_half.nodes[i]);
	status->waits_for_fencing = status->lost_count > 0;
	status->lost = lists->lost;
}

/* It is back, and only its daemon can say what it has written since. */
static bool is_unheard(const struct engine *engine, const struct regionlog_node *node)
{
	if (!node->lost)
		return node->opaque;
	return !node_waits_for_fencing(engine) && node_sees(engine, node->node) &&
	       replica_is_unheard(engine->replica, node->node);
}

static void list_nodes(const struct engine *engine, const struct regionlog *state,
		       struct lists *lists, struct engine_log_status *status)
{
	for (size_t i = 0; i < state->node_count && i < VIEW_NODES_MAX; i++) {
		const struct regionlog_node *node = &state->nodes[i];

		if (node->lost && !is_unheard(engine, node))
			lists->lost[status->lost_count++] = node->node;
		else if (is_unheard(engine, node))
			lists->unheard[status->unheard_count++] = node->node;
		if (!regionset_is_empty(node->marked))
			lists->marked[status->marked_count++] =
				(struct engine_marks){node->node, regionset_count(node->marked)};
		if (!node->attached)
			continue;
		lists->attached[status->attached_count++] = node->node;
		if (state->devices_id && node->region_count &&
		    node->region_count != state->region_count)
			status->sizes_differ = true;
		if (regionset_is_empty(node->working))
			continue;
		lists->recovering[status->recovering_count++] =
			(struct engine_recovering){node->node, regionset_next(node->working, 0)};
	}
	status->attached = lists->attached;
	status->unheard = lists->unheard;
	status->marked = lists->marked;
	status->recovering = lists->recovering;
}

static void describe_state(const struct engine *engine, const struct regionlog *state,
			   struct lists *lists, struct engine_log_status *status)
{
	status->type = state->type;
	status->region_size_sectors = state->region_size_sectors;
	status->devices_id = state->devices_id;
	status->regions = state->region_count;
	status->in_sync = regionlog_sync_count(state, state->region_count);
	status->has_write_map = state->unwritten;
	status->unwritten = state->unwritten ? regionset_count(state->unwritten) : 0;
	status->dirty = regionlog_dirty_count(state);
	status->writer = state->type == LOG_TYPE_DISK ? state->writer : 0;
	status->changeovers = state->changeovers;
	status->health = state->failed ? 'D' : 'A';
	status->sizes_differ = legs_are_partly_used(engine, state);
	list_nodes(engine, state, lists, status);
}

static void describe_local(const struct engine *engine, const struct locallog *log,
			   struct lists *lists, struct engine_log_status *status)
{
	for (const struct instance *instance = log->instances;
	     instance && status->instance_count < 16; instance = instance->next) {
		lists->instances[status->instance_count++] =
			(struct engine_instance_status){instance->luid, instance_state(instance)};
		status->device = instance->args.device;
		status->reserved_regions = instance->args.has_reserve;
		if (status->regions == 0) {
			status->type = instance->args.type;
			status->region_size_sectors = instance->args.region_size_sectors;
			status->regions = instance->args.region_count;
		}
	}
	status->retained = marks_retained_count(log);
	status->window_regions = marks_window_regions(log);
	status->resting = log->resting;
	status->repairs_sectors = recovery_repairs_sectors(engine, log);
	status->lost_sectors = recovery_lost_sectors(engine, log);
	status->log_lacks_backup = logdisk_lacks_backup(engine, log);
	status->resync_rate = trend_bytes_per_second(engine, log);
	status->would_gain_by_module = trend_would_gain_by_module(log);
	status->changing_ms = trend_changing_ms(engine, log);
	status->log_in_memory_ms = trend_in_memory_ms(engine, log);
	for (size_t i = 0; i < COUNTER_COUNT; i++)
		if (counter_names[i])
			lists->counters[status->counter_count++] =
				(struct engine_counter){counter_names[i], log->counters[i]};
	status->instances = lists->instances;
	status->counters = lists->counters;
	if (log->active)
		status->device = log->active->args.device;
}

/* A mirror that works, but not on all its legs: which, where, and what comes next. */
static void describe_legs(const struct engine *engine, struct lists *lists,
			  struct engine_log_status *status)
{
	struct legs_flaws flaws;

	status->leg_count = legs_status(engine, status->uuid, lists->legs, &status->missed);
	identity_describe_legs(engine, status->uuid, lists->legs, status->leg_count);
	preference_describe(engine, status->uuid, lists->legs, status->leg_count);
	status->spreads_reads = preference_is_spread(engine, status->uuid);
	status->log_id = identity_of_log_device(engine, status->uuid, &status->log_verified);
	status->legs = lists->legs;
	status->resync_finishing = legs_resync_is_finishing(engine, status->uuid);
	status->left_alone = legs_are_left_alone(engine);
	status->changing_count = reconciler_changing_nodes(engine, status->uuid, lists->changing);
	status->changing = lists->changing;
	flaws = legs_find_flaws(lists->legs, status->leg_count);
	status->log_on_legs = legs_have_log(engine, status->uuid);
	status->log_in_memory = legs_log_is_in_memory(engine, status->uuid);
	if (status->log_in_memory)
		status->log_failing_count =
			legs_log_fails_on(engine, status->uuid, lists->log_failing_on);
	status->log_failing_on = lists->log_failing_on;
	status->degraded =
		flaws.unused || flaws.is_copying || status->log_in_memory || flaws.bad_spare;
	if (strcmp(status->state, "active") != 0 || !status->degraded)
		return;
	if (status->left_alone && (flaws.unused || flaws.is_copying || status->log_in_memory))
		(void)snprintf(lists->legs_reason, sizeof(lists->legs_reason),
			       "%s, and stays so while a node has 'replace-legs = off'",
			       flaws.unused       ? "a leg is not in use"
			       : flaws.is_copying ? "a leg is listed as incomplete"
						  : "the log device is not in use");
	else if (flaws.unused && lists->legs[flaws.unused - 1].offline)
		(void)snprintf(lists->legs_reason, sizeof(lists->legs_reason),
			       "leg %zu of %zu was taken out of use: the mirror continues without "
			       "it until 'clogctl leg' returns it",
			       flaws.unused, status->leg_count);
	else if (flaws.unused)
		(void)snprintf(lists->legs_reason, sizeof(lists->legs_reason),
			       "leg %zu of %zu %s: the mirror continues without it, and uses it "
			       "again when it works on all nodes",
			       flaws.unused, status->leg_count,
			       lists->legs[flaws.unused - 1].failing_count ? "failed"
									   : "is not in use");
	else if (flaws.bad_spare && !flaws.is_copying && !status->log_in_memory)
		(void)snprintf(lists->legs_reason, sizeof(lists->legs_reason),
			       "leg %zu of %zu, a spare, failed: it cannot replace another one",
			       flaws.bad_spare, status->leg_count);
	else
		(void)snprintf(
			lists->legs_reason, sizeof(lists->legs_reason), "%s",
			flaws.is_copying ? "a leg is incomplete, and being resynced"
			: status->log_on_legs
				? "the log could not be kept on the legs, and is in memory"
				: "the log device failed: the daemons keep the log in memory, "
				  "and use the device again when it works");
	status->reason = lists->legs_reason;
}

static bool is_changing_legs(const struct engine *engine, const struct engine_log_status *status)
{
	for (size_t i = 0; i < status->changing_count; i++)
		if (status->changing[i] == engine->settings.node)
			return true;
	return reconciler_has_next_table(engine, status->uuid);
}

static bool has_failure(const struct engine_log_status *status)
{
	for (size_t i = 0; i < status->leg_count; i++)
		if (status->legs[i].failing_count)
			return true;
	return status->health == 'D';
}

static void say_stuck(const struct engine_log_status *status, enum legs_reason stuck, uint32_t node,
		      char *text, size_t size)
{
	if (stuck == LEGS_NONE_WORKS)
		(void)snprintf(text, size,
			       "no leg with all data works on this node: reads fail, and writes "
			       "fail or wait, until one works again");
	else
		(void)snprintf(text, size,
			       "the %s failed and stays in use, because node %u cannot save which "
			       "devices are in use: writes wait",
			       status->health == 'D' ? "log device" : "first leg", node);
}

/* False: no write waits for another node's daemon. */
static bool say_awaited_node(const struct engine *engine, const struct locallog *log, char *text,
			     size_t size)
{
	uint32_t copier = copywait_missing_node(engine, log);
	uint32_t silent = receipts_missing_node(engine, log);

	if (copier)
		(void)snprintf(text, size,
			       "writes wait for node %u, which may still be resyncing the same "
			       "region: start clogd there, or power it off and run 'clogctl "
			       "fenced %u'",
			       copier, copier);
	else if (silent)
		(void)snprintf(
			text, size,
			"writes wait for node %u, whose clogd does not answer: if that lasts, "
			"kill it and start it again",
			silent);
	return copier || silent;
}

/* Nothing else than a leg, or the log device, that works again helps, or another table where clogd does not change it. */
static void describe_waiting(const struct engine *engine, const struct locallog *log,
			     struct lists *lists, struct engine_log_status *status)
{
	enum legs_reason stuck;
	uint32_t node = 0;

	if (strcmp(status->state, "suspended") == 0 && !is_changing_legs(engine, status))
		return;
	if (log && recovery_holds_writes(engine, log)) {
		status->reason = "a leg failed on this node: writes can wait until it works again "
				 "or the mirror has another table";
		status->writes_wait = true;
		return;
	}
	if (log &&
	    say_awaited_node(engine, log, lists->waiting_reason, sizeof(lists->waiting_reason))) {
		status->reason = lists->waiting_reason;
		status->writes_wait = true;
		return;
	}
	if (!has_failure(status))
		return;
	stuck = legs_stuck(engine, status->uuid, status->changing, status->changing_count, &node);
	if (stuck == LEGS_STAY)
		return;
	say_stuck(status, stuck, node, lists->waiting_reason, sizeof(lists->waiting_reason));
	status->reason = lists->waiting_reason;
	status->writes_wait = true;
}

static void describe_change(const struct engine *engine, const struct locallog *log,
			    struct lists *lists, struct engine_log_status *status)
{
	const char *refusal = reconciler_refusal(engine, status->uuid);

	if (refusal) {
		status->reason = refusal;
		status->writes_wait |= !(log && log->active);
	} else if (reconciler_describe_unreadable(engine, status->uuid, lists->waiting_reason,
						  sizeof(lists->waiting_reason))) {
		status->reason = lists->waiting_reason;
		status->writes_wait = true;
	}
}

static void describe_reconnect(const struct locallog *log, struct engine_log_status *status)
{
	for (const struct instance *table = log ? log->instances : NULL; table;
	     table = table->next) {
		if (!table->lacks_guard)
			continue;
		status->reason = "I/O waits because clogd cannot start clogd-anchor or write to "
				 "/run/clogd: its log says why, and it keeps trying";
		status->writes_wait = true;
	}
}

/* Whatever else waits is likely to wait for this. */
static void describe_hangs(const struct engine *engine, struct lists *lists,
			   struct engine_log_status *status)
{
	bool holds_writes = hangs_hold_writes(engine, status->uuid);

	if ((holds_writes || !status->writes_wait) &&
	    hangs_describe(engine, status->uuid, lists->hang_reason, sizeof(lists->hang_reason)))
		status->reason = lists->hang_reason;
	status->writes_wait |= holds_writes;
}

/* A later reason replaces an earlier one. None matters while the node is frozen, and only the next table ends a refusal. */
static void explain_waits(const struct engine *engine, const struct locallog *log,
			  struct lists *lists, struct engine_log_status *status)
{
	status->writes_wait =
		strcmp(status->state, "suspended") != 0 && strcmp(status->state, "active") != 0;
	if (reconciler_describe_wait(engine, status->uuid, lists->change_waits_for,
				     sizeof(lists->change_waits_for)))
		status->change_waits_for = lists->change_waits_for;
	if (strcmp(status->state, "refused") == 0) {
		describe_change(engine, log, lists, status);
	} else if (strcmp(status->state, "frozen") != 0) {
		describe_waiting(engine, log, lists, status);
		describe_change(engine, log, lists, status);
		describe_reconnect(log, status);
		describe_hangs(engine, lists, status);
	}
}

size_t engine_hanging_nodes(const struct engine *engine, const char *uuid, uint8_t place,
			    uint32_t nodes[VIEW_NODES_MAX])
{
	return hangs_nodes(engine, uuid, place, nodes);
}

static void visit_log(const struct engine *engine, const char *uuid, const struct locallog *log,
		      const struct regionlog *state, void *context,
		      void (*visit)(void *context, const struct engine_log_status *log))
{
	struct lists *lists = memory_new(1, sizeof(*lists));
	struct engine_log_status status = {
		.uuid = uuid,
		.state = log_state(engine, uuid, log, state),
		.reason = state_reason(engine, uuid, log, state),
		.device = "",
		.health = 'A',
		.resync_limit = recovery_limit(engine, log),
	};

	if (state)
		describe_state(engine, state, lists, &status);
	status.devices_id = legs_configured_id(engine, status.uuid, status.devices_id);
	if (log)
		describe_local(engine, log, lists, &status);
	status.comparison = comparisons_find(engine, status.uuid);
	list_other_half(engine, lists, &status);
	describe_legs(engine, lists, &status);
	explain_waits(engine, log, lists, &status);
	visit(context, &status);
	free(lists);
}

/* NULL stands for the end of a list. */
static const char *earlier_uuid(const char *one, const char *other)
{
	return !other || (one && strcmp(one, other) <= 0) ? one : other;
}

/* Merges three sorted lists. A mirror that was suspended when this daemon started may only be among the failed changes. */
void engine_status_logs(const struct engine *engine, void *context,
			void (*visit)(void *context, const struct engine_log_status *log))
{
	const struct locallog *log = engine->logs;
	size_t count = replica_log_count(engine->replica);
	size_t next = 0;
	size_t next_failed = 0;
	const char *failed = reconciler_next_failed(engine, &next_failed);

	while (log || next < count || failed) {
		const struct regionlog *state =
			next < count ? replica_log(engine->replica, next) : NULL;
		const char *uuid = earlier_uuid(
			earlier_uuid(log ? log->uuid : NULL, state ? state->uuid : NULL), failed);
		bool has_log = log && strcmp(log->uuid, uuid) == 0;
		bool has_state = state && strcmp(state->uuid, uuid) == 0;

		visit_log(engine, uuid, has_log ? log : NULL, has_state ? state : NULL, context,
			  visit);
		if (has_log)
			log = log->next;
		if (has_state)
			next++;
		if (failed && strcmp(failed, uuid) == 0)
			failed = reconciler_next_failed(engine, &next_failed);
	}
}

bool engine_has_table(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return log && log->instances;
}

uint64_t engine_position(const struct engine *engine)
{
	return replica_position(engine->replica);
}

uint64_t engine_log_digest(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct bytes_buffer buffer = {0};
	uint64_t digest;

	if (!state)
		return 0;
	regionlog_encode(state, &buffer);
	digest = bytes_hash(BYTES_HASH_START, buffer.data, buffer.size);
	bytes_free(&buffer);
	return digest;
}

uint64_t engine_digest(const struct engine *engine, uint64_t *position)
{
	*position = replica_position(engine->replica);
	return replica_digest(engine->replica);
}

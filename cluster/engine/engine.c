/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's door: inputs, time, and the wiring of its parts. */
#include "cluster/engine/engine.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/commands/commands.h"
#include "cluster/engine/completions.h"
#include "cluster/engine/deadline.h"
#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/disk/logprobe.h"
#include "cluster/engine/disk/lost_writes.h"
#include "cluster/engine/engine_membership.h"
#include "cluster/engine/hangs/hangs.h"
#include "cluster/engine/housekeeping.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/copywait.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/marks/unflushed.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/node/regionwatch.h"
#include "cluster/engine/node/reports.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/fencing_setting.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/progress.h"
#include "cluster/engine/proposals/proposals.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/requests.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/errors/silentfailure.h"
#include "cluster/engine/tables/errors/synccount.h"
#include "cluster/engine/tables/in_place.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/othermirror.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/restart/carried.h"
#include "cluster/engine/tables/restart/interrupted.h"
#include "cluster/engine/tables/restart/orphan.h"
#include "cluster/engine/tables/suspend.h"
#include "cluster/engine/tables/tables.h"
#include "cluster/engine/trend.h"
#include "common/memory.h"

void engine_settings_init(struct engine_settings *settings)
{
	*settings = (struct engine_settings){
		.window_regions = 1024,
		.window_adapts = true,
		.hold_ms = 5000,
		.mark_ahead_regions = 384,
		/* 64 MiB, the smallest chunk that mdadm chooses for a bitmap. */
		.extent_sectors = 64 * 2048,
		.widen_after_writes = 32,
		/* Taking it and giving it up costs about as much as three first writes. */
		.slot_after_writes = 8,
		.recovery_batch = 256,
		.return_after_ms = 30 * 1000,
		/* Most disks that come back at all are back by then. A spare is copied whole. */
		.spare_after_ms = 60 * 1000,
		/* Longer than most failovers within an array, shorter than what guests and cluster managers tolerate. */
		.disk_timeout_ms = 20 * 1000,
		.fence_timeout_ms = 60 * 1000,
		.state_piece_bytes = 32 * 1024,
		.snapshot_piece_bytes = 64 * 1024,
	};
}

/* --- life --- */

void engine_settings_take_votes(struct engine_settings *settings, const struct group_votes *votes)
{
	settings->configured_nodes = votes->nodes;
	settings->configured.count = 0;
	for (uint32_t i = 0; i < VIEW_NODES_MAX; i++)
		if (votes->ids[i])
			nodelist_add(&settings->configured, votes->ids[i]);
	settings->half_may_be_quorate = votes->half_suffices;
	settings->minority_may_be_quorate = votes->minority_suffices;
	settings->breaks_ties = votes->breaks_ties;
	settings->loss_notice_ms = votes->loss_notice_ms;
}

struct engine *engine_new(const struct engine_settings *settings, const struct engine_ports *ports,
			  uint64_t now_ms)
{
	struct engine *engine = memory_new(1, sizeof(*engine));
	struct membership_ports membership_ports;

	engine->settings = *settings;
	engine->ports = *ports;
	engine->now_ms = now_ms;
	engine->logs_deadline_ms = UINT64_MAX;
	engine->last_watch = settings->join_seed >> 1;
	diskjob_rest_slots(engine);
	commands_init(engine);
	engine->replica = replica_new();
	engine->outbox = outbox_new();
	membership_ports = engine_membership_ports(engine);
	engine->membership = membership_new(settings->node, settings->join_seed, &membership_ports);
	membership_configure(engine->membership, settings->configured.count);
	return engine;
}

void engine_free(struct engine *engine)
{
	if (!engine)
		return;
	tables_free_all(engine);
	diskjob_free_all(engine);
	carried_free(engine);
	oneleg_free(engine);
	orphan_free_all(engine);
	regionwatch_free(engine);
	proposals_free(engine);
	commands_free(engine);
	identity_free(engine);
	hangs_free(engine);
	legs_free(engine);
	mirror_free_all(engine);
	membership_free(engine->membership);
	outbox_free(engine->outbox);
	replica_free(engine->replica);
	free(engine);
}

/* --- after each input --- */

static void finish(struct engine *engine)
{
	if (split_brain_follow(engine))
		progress_all_logs(engine);
	fenced_note_serving(engine);
	if (engine->carried)
		carried_settle(engine);
	identity_follow(engine);
	proposals_follow(engine);
	if (engine->any_queued)
		requests_start_over(engine);
	reconciler_follow(engine);
	logprobe_follow(engine);
	commands_follow(engine);
	if (outbox_is_empty(engine->outbox))
		membership_pump(engine->membership);
	engine->send_refused =
		engine->now_ms >= outbox_due_ms(engine->outbox) &&
		outbox_flush(engine->outbox, engine->ports.send, engine->ports.context);
	deadline_settle(engine);
	mirror_tidy(engine);
}

/* A removed node must not count as known, or the next outage would wait for it to be fenced. */
static void forget_removed_nodes(struct engine *engine)
{
	const struct nodelist removed = peers_list_removed(engine);

	for (uint32_t i = 0; i < removed.count; i++) {
		if (nodes_has(&engine->nodes, removed.nodes[i], NODE_KNOWN))
			peers_fenced(engine, removed.nodes[i]);
		identity_forget_node(engine, removed.nodes[i]);
		fencing_setting_forget(engine, removed.nodes[i]);
	}
}

/* Of inputs that may concern any log. */
static void finish_all(struct engine *engine)
{
	forget_removed_nodes(engine);
	node_touch_all(engine);
	commands_wake(engine);
	finish(engine);
}

/* --- inputs --- */

/* After such a time the others may have taken this node for dead, and gone on. */
#define STALL_MS 1000

/*
 * With a log there is an input twice a second, unless this daemon stands still. A machine that was paused with its clock shows
 * no such gap, but its messages do not come back until Corosync has made a new ring. One wait is enough: what is sent during it
 * is delivered behind the change of the membership.
 */
static bool notices_stall(const struct engine *engine, uint64_t now_ms)
{
	return now_ms >= engine->now_ms + STALL_MS ||
	       (!engine->has_stalled && now_ms >= engine->awaited_ms + STALL_MS);
}

static void arrive(struct engine *engine, uint64_t now_ms)
{
	/* How long something took is a difference of unsigned numbers. */
	assert(now_ms >= engine->now_ms);
	if (outbox_in_flight(engine->outbox) == 0)
		engine->awaited_ms = now_ms;
	if (notices_stall(engine, now_ms)) {
		engine->has_stalled = true;
		engine->sent_before = outbox_in_flight(engine->outbox);
	}
	engine->now_ms = now_ms;
}

/* One that was sent after the stall proves that this node is in the ring now. */
static void own_message_came_back(struct engine *engine)
{
	outbox_delivered(engine->outbox);
	engine->awaited_ms = engine->now_ms;
	if (engine->sent_before > 0)
		engine->sent_before--;
	else
		engine->has_stalled = false;
}

void engine_request(struct engine *engine, uint64_t now_ms, const struct ulog_request *request)
{
	arrive(engine, now_ms);
	engine->asked_ms = now_ms;
	requests_receive(engine, request);
	finish(engine);
}

static int take_message(struct engine *engine, uint32_t node, const void *bytes, size_t size)
{
	struct bytes_reader reader;
	enum wire_kind kind;
	struct wire_hello hello;
	struct wire_snapshot_begin begin;
	struct wire_snapshot_data data;
	uint64_t exchange;
	int result;

	bytes_reader_init(&reader, bytes, size);
	result = wire_open(&reader, &kind);
	if (result < 0)
		return result;
	if (kind != WIRE_OPS)
		node_touch_all(engine);
	switch (kind) {
	case WIRE_HELLO:
		result = wire_hello_decode(&reader, &hello);
		if (result == 0)
			membership_hello(engine->membership, node, &hello);
		return result;
	case WIRE_EXCHANGE:
		result = wire_exchange_decode(&reader, &exchange);
		if (result == 0)
			membership_exchange(engine->membership, exchange);
		return result;
	case WIRE_SNAPSHOT_BEGIN:
		result = wire_snapshot_begin_decode(&reader, &begin);
		if (result == 0)
			membership_snapshot_begin(engine->membership, node, &begin);
		return result;
	case WIRE_SNAPSHOT_DATA:
		result = wire_snapshot_data_decode(&reader, &data);
		if (result == 0)
			membership_snapshot_data(engine->membership, node, &data);
		return result;
	case WIRE_OPS:
		if (node == engine->settings.node)
			own_message_came_back(engine);
		membership_ops(engine->membership, node, reader.at, bytes_left(&reader));
		return 0;
	}
	return -EBADMSG;
}

void engine_message(struct engine *engine, uint64_t now_ms, uint32_t node, const void *bytes,
		    size_t size)
{
	arrive(engine, now_ms);
	if (take_message(engine, node, bytes, size) < 0) {
		engine->malformed_messages++;
		node_report(
			engine, REPORT_ERROR,
			"message from node %u rejected: not a clogd message, or an unknown version",
			node);
	}
	finish(engine);
}

void engine_view(struct engine *engine, uint64_t now_ms, const struct view *view)
{
	arrive(engine, now_ms);
	identity_begin(engine);
	proposals_cancel_all(engine);
	regionwatch_doubt(engine);
	split_brain_view(engine, view);
	commands_view(engine, view);
	membership_view(engine->membership, view);
	peers_add_members(engine);
	housekeeping_run(engine);
	finish_all(engine);
}

void engine_quorum(struct engine *engine, uint64_t now_ms, enum quorum quorum, uint64_t ring,
		   const uint32_t *nodes, size_t node_count)
{
	arrive(engine, now_ms);
	regionwatch_doubt(engine);
	if (quorum == QUORUM_NO && engine->quorum != QUORUM_NO)
		reports_quorum_lost(engine);
	commands_ring_changes(engine, quorum, nodes, node_count);
	split_brain_add_nodes(engine, ring, nodes, node_count);
	legs_nodes_change(engine, nodes, node_count);
	if (node_count > node_ring_size(engine))
		engine->ring_grew_ms = now_ms;
	nodes_assign(&engine->nodes, NODE_IN_RING, nodes, node_count);
	if (quorum == QUORUM_YES)
		reconciler_follow_nodes(engine);
	if (split_brain_quorum(engine, quorum, ring))
		progress_all_logs(engine);
	preference_follow_all(engine);
	housekeeping_run(engine);
	finish_all(engine);
}

void engine_arrived(struct engine *engine, uint64_t ring, const uint32_t *nodes, size_t node_count)
{
	membership_arrived(engine->membership, ring, nodes, node_count);
}

void engine_reconfigure(struct engine *engine, uint64_t now_ms, const struct group_votes *votes)
{
	arrive(engine, now_ms);
	engine_settings_take_votes(&engine->settings, votes);
	membership_configure(engine->membership, engine->settings.configured.count);
	finish_all(engine);
}

void engine_disconnected(struct engine *engine, uint64_t now_ms)
{
	arrive(engine, now_ms);
	regionwatch_doubt(engine);
	engine->quorum = engine->quorum_said = QUORUM_NO;
	nodes_assign(&engine->nodes, NODE_IN_RING, NULL, 0);
	split_brain_disconnected(engine);
	proposals_cancel_all(engine);
	commands_lost_track(engine);
	outbox_reset(engine->outbox);
	membership_disconnected(engine->membership);
	preference_follow_all(engine);
	node_touch_all(engine);
}

void engine_disk_done(struct engine *engine, uint64_t now_ms, const struct disk_result *result)
{
	arrive(engine, now_ms);
	completions_take(engine, result);
	finish(engine);
}

static void pass_on_answer(struct engine *engine, const char *uuid, enum device_change_kind kind,
			   int result)
{
	struct locallog *log = locallog_find(engine, uuid);

	if (device_change_is_lasting(kind))
		outdated_answered(engine, uuid, kind, result);
	else if (log && log->instances) /* a log without a table only has requests that wait */
		recovery_cycled(engine, log, result);
	else if (result == DEVICE_GONE)
		peers_device_gone(engine, uuid);
}

void engine_device_changed(struct engine *engine, uint64_t now_ms, const char *uuid,
			   enum device_change_kind kind, int result)
{
	arrive(engine, now_ms);
	if (reconciler_device_changed(engine, uuid, kind))
		pass_on_answer(engine, uuid, kind, result);
	finish_all(engine);
}

void engine_legs_flushed(struct engine *engine, uint64_t now_ms, const char *uuid, uint64_t serial,
			 int result)
{
	struct locallog *log = locallog_find(engine, uuid);

	arrive(engine, now_ms);
	orphan_flushed(engine, serial, result);
	if (log && unflushed_awaits(log, serial)) {
		node_touch_log(engine, log);
		retained_legs_flushed(engine, log, result);
		unflushed_follow_resync(engine, log);
		suspend_advance(engine, log);
	}
	finish(engine);
}

void engine_label_read(struct engine *engine, uint64_t now_ms,
		       const struct label_read_result *result)
{
	struct locallog *log = locallog_find(engine, result->uuid);

	arrive(engine, now_ms);
	label_check_take_read(engine, result);
	orphan_follow(engine);
	if (log)
		recovery_follow_source(engine, log);
	if (log && retained_follow_labels(engine, log)) {
		node_touch_log(engine, log);
		unflushed_follow_resync(engine, log);
		suspend_advance(engine, log);
	}
	finish(engine);
}

void engine_disk_event(struct engine *engine, uint64_t now_ms, const char *id,
		       bool may_have_lost_cache)
{
	arrive(engine, now_ms);
	for (struct locallog *log = engine->logs; log; log = log->next) {
		if (!legs_use_disk(engine, log->uuid, id))
			continue;
		if (may_have_lost_cache)
			lost_writes_found(engine, log->uuid, legs_place_of(engine, log->uuid, id),
					  LOSS_OF_CACHE);
		(void)label_check_begin(engine, log->uuid);
	}
	finish(engine);
}

void engine_errors_read(struct engine *engine, uint64_t now_ms, const char *uuid, int result)
{
	struct locallog *log = locallog_find(engine, uuid);

	arrive(engine, now_ms);
	if (log) {
		node_touch_log(engine, log);
		synccount_errors_read(engine, log, result);
	}
	finish(engine);
}

void engine_region_repaired(struct engine *engine, uint64_t now_ms, const char *uuid,
			    const struct repair_result *result)
{
	struct locallog *log = locallog_find(engine, uuid);

	arrive(engine, now_ms);
	if (log) {
		node_touch_log(engine, log);
		recovery_repaired(engine, log, result);
	}
	finish(engine);
}

void engine_live_found(struct engine *engine, uint64_t now_ms, const char *uuid, int result)
{
	arrive(engine, now_ms);
	othermirror_found(engine, uuid, result);
	if (reconciler_live_found(engine, uuid, result))
		suspend_unheard(engine, uuid);
	finish(engine);
}

void engine_legs_seen(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
		      const struct legs_sight *sight)
{
	struct legs_sight judged = {0};

	arrive(engine, now_ms);
	if (result == 0) {
		judged = *sight;
		identity_judge_sight(engine, uuid, &judged);
	}
	if (judged.changed && locallog_find(engine, uuid)) {
		label_check_take_sight(engine, uuid, &judged);
		recovery_follow_source(engine, locallog_find(engine, uuid));
	}
	reconciler_seen(engine, uuid, result, &judged);
	legs_seen(engine, uuid, result, &judged);
	finish(engine);
}

void engine_disks_identified(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
			     const struct disk_list *list)
{
	arrive(engine, now_ms);
	identity_identified(engine, uuid, result, list);
	finish(engine);
}

void engine_start_mirror(struct engine *engine, uint64_t now_ms, const char *uuid,
			 uint32_t devices_id, uint16_t absent, bool force,
			 struct engine_start *answer)
{
	arrive(engine, now_ms);
	identity_start(engine, uuid, devices_id, absent, force, answer);
	finish(engine);
}

void engine_learn_label(struct engine *engine, uint64_t now_ms, const char *uuid,
			const struct disk_set *set, const struct legs_entry *entry, bool is_proof)
{
	arrive(engine, now_ms);
	identity_learn_label(engine, uuid, set, entry, is_proof);
	finish(engine);
}

void engine_learn_generations(struct engine *engine, uint64_t now_ms, const char *uuid,
			      const struct label_generations *generations)
{
	arrive(engine, now_ms);
	identity_learn_generations(engine, uuid, generations);
	finish(engine);
}

void engine_trust_labels(struct engine *engine, const char *uuid)
{
	identity_trust_generations(engine, uuid);
}

void engine_propose(struct engine *engine, uint64_t now_ms, const char *uuid,
		    const struct proposal *proposal, struct proposal_status *answer)
{
	arrive(engine, now_ms);
	proposals_propose(engine, uuid, proposal, answer);
	finish(engine);
}

void engine_proposal_status(const struct engine *engine, const char *uuid, uint64_t serial,
			    struct proposal_status *status)
{
	proposals_status(engine, uuid, serial, status);
}

void engine_prepared(struct engine *engine, uint64_t now_ms, const char *uuid, uint64_t serial,
		     const struct vote *vote)
{
	arrive(engine, now_ms);
	proposals_prepared(engine, uuid, serial, vote);
	finish(engine);
}

void engine_legs_changed(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
			 uint32_t ready_id)
{
	arrive(engine, now_ms);
	reconciler_changed(engine, uuid, result, ready_id);
	finish(engine);
}

bool engine_is_hurried(const struct engine *engine)
{
	return legs_are_any_hurried(engine);
}

void engine_saves_ended(struct engine *engine, uint64_t now_ms, const char *uuid)
{
	arrive(engine, now_ms);
	in_place_saves_ended(engine, uuid);
	finish(engine);
}

void engine_labels_secured(struct engine *engine, uint64_t now_ms, const char *uuid,
			   uint32_t devices_id, int result)
{
	arrive(engine, now_ms);
	in_place_labels_secured(engine, uuid, devices_id, result);
	finish(engine);
}

void engine_note_change_cause(struct engine *engine, const char *uuid, const char *cause)
{
	reconciler_note_cause(engine, uuid, cause);
}

void engine_note_replaced_legs(struct engine *engine, const char *uuid, uint32_t devices_id,
			       uint16_t places)
{
	legs_note_replaced(engine, uuid, devices_id, places);
}

enum engine_offline engine_set_leg_offline(struct engine *engine, uint64_t now_ms, const char *uuid,
					   unsigned int place, bool offline)
{
	enum engine_offline result;

	arrive(engine, now_ms);
	result = legs_set_offline(engine, uuid, place, offline);
	finish(engine);
	return result;
}

void engine_prefer_disk(struct engine *engine, uint64_t now_ms, const char *uuid, const char *id)
{
	arrive(engine, now_ms);
	preference_set(engine, uuid, id);
	finish(engine);
}

void engine_spread_reads(struct engine *engine, uint64_t now_ms, const char *uuid, bool is_spread)
{
	arrive(engine, now_ms);
	preference_spread(engine, uuid, is_spread);
	finish(engine);
}

enum engine_limit engine_limit_resync(struct engine *engine, uint64_t now_ms, const char *uuid,
				      uint64_t bytes_per_second)
{
	struct wire_op op = {.kind = OP_LIMIT, .rate = bytes_per_second};
	bool is_heard = !node_is_frozen(engine) && membership_is_settled(engine->membership);

	arrive(engine, now_ms);
	if (*uuid && !locallog_find(engine, uuid) && !replica_find(engine->replica, uuid))
		return ENGINE_LIMIT_NO_LOG;
	/* Here it holds at once. */
	recovery_set_limit(engine, uuid, bytes_per_second);
	ulog_uuid_copy(op.uuid, uuid);
	if (is_heard)
		node_send(engine, NULL, &op);
	finish(engine);
	return is_heard ? ENGINE_LIMIT_EVERYWHERE : ENGINE_LIMIT_HERE;
}

void engine_leg_failed(struct engine *engine, uint64_t now_ms, const char *uuid)
{
	arrive(engine, now_ms);
	legs_had_error(engine, uuid);
	finish(engine);
}

void engine_disks_surveyed(struct engine *engine, uint64_t now_ms, struct hang_survey *survey)
{
	arrive(engine, now_ms);
	for (size_t i = 0; i < survey->mirror_count; i++)
		survey->mirrors[i].can_leave_io =
			in_place_can_leave_io(engine, survey->mirrors[i].uuid);
	hangs_surveyed(engine, survey);
	finish(engine);
}

int engine_fenced(struct engine *engine, uint64_t now_ms, uint32_t node)
{
	int error;

	arrive(engine, now_ms);
	error = split_brain_awaits_fencing(engine, node) ? fenced_confirm(engine, node) : -ENOENT;
	if (!error)
		finish_all(engine);
	return error;
}

void engine_fence_history_read(struct engine *engine, uint64_t now_ms, uint32_t node,
			       uint64_t fenced_ms)
{
	arrive(engine, now_ms);
	commands_history_read(engine, node, fenced_ms);
	finish(engine);
}

void engine_report_trouble(struct engine *engine, uint64_t now_ms, const struct uuidmap *critical,
			   bool is_mute)
{
	arrive(engine, now_ms);
	commands_mute_events(engine, is_mute);
	commands_tell_critical(engine, critical);
	finish(engine);
}

void engine_command_ended(struct engine *engine, uint64_t now_ms, uint64_t serial,
			  bool has_succeeded, const char *words)
{
	arrive(engine, now_ms);
	commands_ended(engine, serial, has_succeeded, words);
	finish(engine);
}

int engine_watch_region(struct engine *engine, uint64_t now_ms, const char *uuid, uint32_t region,
			uint64_t *watch)
{
	const struct locallog *log = locallog_find(engine, uuid);

	arrive(engine, now_ms);
	if (log && log->active && legs_may_lack(engine, uuid, region))
		return -ENODATA;
	/* The caller takes the legs from the table. */
	if (log && instance_shows_dropped(log->active))
		return -EAGAIN;
	return regionwatch_begin(engine, uuid, region, watch);
}

int engine_end_watch(struct engine *engine, uint64_t now_ms, uint64_t watch, uint64_t call)
{
	int result;

	arrive(engine, now_ms);
	result = regionwatch_end(engine, watch, call);
	finish(engine);
	return result;
}

/* As a new log writer orders what it finds on the device. */
static int order_resync(struct engine *engine, const char *uuid, const struct regionset *regions)
{
	struct locallog *log = locallog_find(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct regionset *found;

	if (!log || !log->active)
		return -ENOENT;
	if (node_is_frozen(engine) || !state)
		return -EAGAIN;
	found = regionset_part(regions, 0, state->region_count);
	node_report(engine, REPORT_NOTICE, "%s: %llu regions whose legs differ are resynced",
		    node_log_name(uuid), (unsigned long long)regionset_count(found));
	(void)logdisk_order_found(engine, log, found, state->region_count);
	return 0;
}

int engine_resync_regions(struct engine *engine, uint64_t now_ms, const char *uuid,
			  const struct regionset *regions)
{
	int result;

	arrive(engine, now_ms);
	result = order_resync(engine, uuid, regions);
	finish(engine);
	return result;
}

int engine_compared(struct engine *engine, uint64_t now_ms, const char *uuid,
		    const struct comparison *comparison)
{
	int result;

	arrive(engine, now_ms);
	result = comparisons_add(engine, uuid, comparison);
	finish(engine);
	return result;
}

/* --- time --- */

static void tick_log(struct engine *engine, struct locallog *log)
{
	bool due = housekeeping_is_due(engine);

	if (retained_deadline(engine, log) <= engine->now_ms || due)
		retained_let_go(engine, log, engine->quiescing);
	if (activity_follow_device(engine, log))
		progress_table(engine, log);
	recovery_tick(engine, log);
	synccount_follow(engine, log);
	if (suspend_deadline(engine, log) != UINT64_MAX)
		suspend_advance(engine, log);
	if (!due)
		return;
	/* A MARK may have waited long enough for a resync, or for receipts. */
	if (log->pending)
		activity_settle(engine, log);
	logdisk_tell_written(engine, log);
	silentfailure_follow(engine, log);
	in_place_follow(engine, log);
	orders_follow(engine, log);
	progress_table(engine, log);
	log->resting = !trend_follow(engine, log) && deadline_log_may_rest(engine, log);
}

void engine_tick(struct engine *engine, uint64_t now_ms)
{
	arrive(engine, now_ms);
	for (struct locallog *log = engine->logs; log; log = log->next)
		if (!log->resting)
			tick_log(engine, log);
	orphan_follow(engine);
	hangs_follow_time(engine);
	if (housekeeping_is_due(engine)) {
		housekeeping_run(engine);
		forget_removed_nodes(engine);
		outdated_follow(engine);
		tables_follow(engine);
		unmarked_follow(engine);
		identity_advance_labels(engine);
		label_check_follow_time(engine);
	}
	deadline_recount(engine);
	finish(engine);
}

bool engine_quiesce(struct engine *engine, uint64_t now_ms)
{
	bool quiet = true;

	arrive(engine, now_ms);
	engine->quiescing = true;
	for (struct locallog *log = engine->logs; log; log = log->next) {
		retained_let_go(engine, log, true);
		recovery_yield(engine, log);
		logdisk_hurry(log);
		if (activity_follow_device(engine, log))
			progress_table(engine, log);
		if ((logdisk_is_writer(engine, log) && !logdisk_is_written(log)) ||
		    marks_await_flush(log) ||
		    (recovery_is_copying(log) && copywait_applies(engine, log)))
			quiet = false;
	}
	finish_all(engine);
	return (quiet && outbox_is_idle(engine->outbox)) || node_is_frozen(engine);
}

void engine_hand_back(struct engine *engine, uint64_t now_ms)
{
	arrive(engine, now_ms);
	requests_hand_back(engine);
}

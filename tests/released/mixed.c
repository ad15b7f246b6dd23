/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The simulator with daemons of two versions in one cluster: each start of a daemon takes today's core or the released
 * one (make-core), so nodes are upgraded and downgraded all the time, whatever else happens to them. The
 * simulator calls engine_*() as ever; the linker leads these calls here (--wrap, sources.am), and those for a released
 * daemon go on to it. All checkers stay: replicas of both versions must be equal after each message.
 *
 * A new port, setting or status of today's engine needs nothing here; a released daemon does without.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/engine.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/wire.h"
#include "common/memory.h"
#include "tests/released/door.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/settings.h"
#include "tests/sim/world.h"

/* The simulator holds it as a struct engine *, with the lowest bit set. */
struct released {
	struct released_engine *engine;
	struct engine_ports ports; /* their context is the simulator's daemon */
	uint32_t node;
	uint64_t lineage; /* in its last HELLO */
	struct nodelist
		merged; /* came from another partition, and have not answered a census since */
};

static struct released *released_of(const struct engine *engine)
{
	return (uintptr_t)engine & 1 ? (struct released *)((uintptr_t)engine - 1) : NULL;
}

#define SAME(today, released) \
	static_assert((int)(today) == (int)(released), "numbers differ: translate them")
SAME(QUORUM_UNSURE, RELEASED_QUORUM_UNSURE);
SAME(QUORUM_YES, RELEASED_QUORUM_YES);
SAME(VIEW_NODEDOWN, RELEASED_VIEW_NODEDOWN);
SAME(VIEW_PROCDOWN, RELEASED_VIEW_PROCDOWN);
SAME(DISK_CLOSE, RELEASED_DISK_CLOSE);
SAME(DISK_WRITE, RELEASED_DISK_WRITE);
SAME(VIEW_NODES_MAX, RELEASED_VIEW_NODES_MAX);
SAME(ULOG_REPLY_DATA_MAX, RELEASED_ULOG_REPLY_DATA_MAX);
SAME(ULOG_REGIONS_MAX, RELEASED_ULOG_REGIONS_MAX);

/* What the released core does not survive is not drawn: faults that it answers wrongly, and disks that it does not know. */
void __real_settings_draw(struct settings *settings, uint64_t seed);
void __wrap_settings_draw(struct settings *settings, uint64_t seed);

/* Its kernel meets another daemon, or one that has lost requests. */
static const enum fault_kind reconnects[] = {FAULT_DAEMON_KILL, FAULT_DAEMON_STOP,
					     FAULT_ALL_DAEMONS, FAULT_JOIN_STORM,
					     FAULT_OVERRUN,     FAULT_NETLINK_LOSS};

/*
 * A table with other legs that is resumed while no daemon hears it: the next one, of the released version, never says that
 * its node has given up the old ones, and two such nodes refuse each other for ever. And a mark that waits for a reconnect
 * is answered with success when the log device cannot be read.
 */
static void spare_reconnects(struct settings *settings)
{
	for (size_t i = 0; i < sizeof(reconnects) / sizeof(reconnects[0]); i++) {
		uint32_t *weight = &settings->fault_weights[reconnects[i]];

		if (settings->fault_weights[FAULT_REPLACE] > 0)
			*weight = 0;
		if (*weight > 0)
			settings->fault_weights[FAULT_BAD_DISK] = 0;
	}
}

void __wrap_settings_draw(struct settings *settings, uint64_t seed)
{
	__real_settings_draw(settings, seed);
	settings->fault_weights[FAULT_SEGMENT] = 0;
	settings->fault_weights[FAULT_TWIN] = 0;
	settings->fault_weights[FAULT_VOTES] = 0;
	/* A cache flush fails there too: it does not notice, and the kernel writes to one leg only from then on. */
	if (settings->fault_weights[FAULT_BAD_PATH] > 0)
		settings->sync_per_mille = 0;
	settings->fault_weights[FAULT_BAD_FLUSH] = 0;
	settings->volatile_legs = false;
	settings->quorum_device = false;
	settings->late_join_us = 0;
	settings->absent_member = false;
	settings->plants = false; /* there may be only released daemons in the end */
	/* What released daemons cannot read must not reach them. */
	settings->tells_comparisons = true;
	/* Beside them today's daemons leave the legs alone as well. */
	settings->replaces_legs = false;
	settings->fault_weights[FAULT_LEG] = 0;
	spare_reconnects(settings);
}

/* --- ports: from the released daemon into today's world --- */

static void port_reply(void *context, const struct released_ulog_reply *from)
{
	const struct released *released = context;
	struct ulog_reply reply = {
		.luid = from->luid,
		.version = from->version,
		.seq = from->seq,
		.type = (enum ulog_type)from->type,
		.error = from->error,
		.data_size = from->data_size,
	};

	memcpy(reply.uuid, from->uuid, sizeof(reply.uuid));
	memcpy(reply.data, from->data, sizeof(reply.data));
	released->ports.reply(released->ports.context, &reply);
}

static int port_send(void *context, const void *bytes, size_t size)
{
	const struct released *released = context;

	return released->ports.send(released->ports.context, bytes, size);
}

static void port_disk(void *context, const struct released_disk_job *from)
{
	const struct released *released = context;

	released->ports.disk(released->ports.context,
			     &(struct disk_job){
				     .id = from->id,
				     .kind = (enum disk_job_kind)from->kind,
				     .handle = from->handle,
				     .device = from->device,
				     .offset_bytes = from->offset_bytes,
				     .length_bytes = from->length_bytes,
				     .data = from->data,
			     });
}

static void port_cycle_device(void *context, const char *uuid)
{
	const struct released *released = context;

	released->ports.cycle_device(released->ports.context, uuid);
}

static void port_wake_device(void *context, const char *uuid)
{
	const struct released *released = context;

	released->ports.wake_device(released->ports.context, uuid);
}

static void port_report(void *context, enum released_report_level level, const char *text)
{
	const struct released *released = context;

	released->ports.report(released->ports.context, (enum report_level)level, text);
}

static void port_remember(void *context, const char *uuid, const uint32_t *nodes, size_t count)
{
	const struct released *released = context;

	released->ports.remember(released->ports.context, uuid, nodes, count);
}

static void port_remember_one_leg(void *context, const char *uuid, uint64_t luid,
				  const uint32_t *regions, size_t count)
{
	const struct released *released = context;

	released->ports.remember_one_leg(released->ports.context, uuid, luid, regions, count);
}

static void port_met(void *context, const uint32_t *nodes, size_t count)
{
	const struct released *released = context;

	released->ports.met(released->ports.context, nodes, count);
}

/* --- the door --- */

/* What the linker calls the two ends of a wrapped function. */
#define WRAP(result, name, ...)            \
	result __real_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__); \
	result __wrap_##name(__VA_ARGS__)

static struct engine *start_released(const struct engine_settings *from,
				     const struct engine_ports *ports, uint64_t now_ms)
{
	struct released *released = memory_new(1, sizeof(*released));
	struct released_engine_ports released_ports = {
		.context = released,
		.reply = port_reply,
		.send = port_send,
		.disk = port_disk,
		.cycle_device = port_cycle_device,
		.wake_device = port_wake_device,
		.report = port_report,
		.remember = port_remember,
		.remember_one_leg = port_remember_one_leg,
		.met = port_met,
	};
	struct released_engine_settings settings;

	released_engine_settings_init(&settings);
	settings.node = from->node;
	settings.join_seed = from->join_seed;
	settings.window_regions = from->window_regions;
	settings.hold_ms = from->hold_ms;
	settings.mark_ahead_regions = from->mark_ahead_regions;
	settings.recovery_batch = from->recovery_batch;
	settings.fencing = from->fencing;
	settings.state_piece_bytes = from->state_piece_bytes;
	settings.snapshot_piece_bytes = from->snapshot_piece_bytes;
	released->ports = *ports;
	released->node = from->node;
	released->engine = released_engine_new(&settings, &released_ports, now_ms);
	ports->report(ports->context, REPORT_INFO, "this daemon is of the released version");
	return (struct engine *)((uintptr_t)released + 1);
}

WRAP(struct engine *, engine_new, const struct engine_settings *settings,
     const struct engine_ports *ports, uint64_t now_ms)
{
	/* The seed is drawn for each start, from what the run's seed gives. */
	if (settings->join_seed & 1)
		return start_released(settings, ports, now_ms);
	return __real_engine_new(settings, ports, now_ms);
}

WRAP(void, engine_free, struct engine *engine)
{
	struct released *released = released_of(engine);

	if (!released) {
		__real_engine_free(engine);
		return;
	}
	released_engine_free(released->engine);
	free(released);
}

/* A call that both versions take alike. */
#define FORWARD(result, name, parameters, arguments)                              \
	WRAP(result, name, struct engine *engine, EACH parameters)                \
	{                                                                         \
		struct released *released = released_of(engine);                  \
                                                                                  \
		if (released)                                                     \
			return released_##name(released->engine, EACH arguments); \
		return __real_##name(engine, EACH arguments);                     \
	}
#define EACH(...) __VA_ARGS__

FORWARD(void, engine_recall, (const char *uuid, const uint32_t *nodes, size_t count),
	(uuid, nodes, count))
FORWARD(void, engine_recall_one_leg,
	(const char *uuid, uint64_t luid, const uint32_t *regions, size_t count),
	(uuid, luid, regions, count))
WRAP(void, engine_recall_table, struct engine *engine, const char *uuid, uint64_t luid)
{
	if (!released_of(engine))
		__real_engine_recall_table(engine, uuid, luid);
}

/* A released daemon leaves no device suspended. */
WRAP(void, engine_recall_held, struct engine *engine, const char *uuid, uint32_t devices_id)
{
	if (!released_of(engine))
		__real_engine_recall_held(engine, uuid, devices_id);
}

WRAP(void, engine_recall_devices, struct engine *engine, const char *uuid, uint32_t devices_id,
     uint64_t changeovers)
{
	if (!released_of(engine))
		__real_engine_recall_devices(engine, uuid, devices_id, changeovers);
}

/* A released daemon watches nothing. */
WRAP(int, engine_watch_region, struct engine *engine, uint64_t now_ms, const char *uuid,
     uint32_t region, uint64_t *watch)
{
	return released_of(engine)
		       ? -EAGAIN
		       : __real_engine_watch_region(engine, now_ms, uuid, region, watch);
}

WRAP(int, engine_end_watch, struct engine *engine, uint64_t now_ms, uint64_t watch, uint64_t call)
{
	return released_of(engine) ? -ENOENT : __real_engine_end_watch(engine, now_ms, watch, call);
}

WRAP(int, engine_compared, struct engine *engine, uint64_t now_ms, const char *uuid,
     const struct comparison *comparison)
{
	return released_of(engine) ? -ENOSPC
				   : __real_engine_compared(engine, now_ms, uuid, comparison);
}

WRAP(void, engine_recall_comparison, struct engine *engine, const char *uuid,
     const struct comparison *comparison)
{
	if (!released_of(engine))
		__real_engine_recall_comparison(engine, uuid, comparison);
}

/* Never called: nothing is planted here. */
WRAP(int, engine_resync_regions, struct engine *engine, uint64_t now_ms, const char *uuid,
     const struct regionset *regions)
{
	return released_of(engine) ? -ENOENT
				   : __real_engine_resync_regions(engine, now_ms, uuid, regions);
}

FORWARD(void, engine_recall_met, (const uint32_t *nodes, size_t count), (nodes, count))

struct rejoined {
	uint32_t node;
	const struct wire_op *op;
	bool is_attached_to_others_legs;
};

static void compare_legs(void *context, const struct released_engine_log_status *log)
{
	struct rejoined *rejoined = context;

	if (strcmp(log->uuid, rejoined->op->uuid) != 0 ||
	    !logargs_devices_differ(log->devices_id, rejoined->op->attach.devices_id))
		return;
	for (size_t i = 0; i < log->attached_count; i++)
		if (log->attached[i] == rejoined->node)
			rejoined->is_attached_to_others_legs = true;
}

/*
 * A released daemon that was partitioned rejoins with the legs of its table. If the state speaks of
 * others, which no node has any more, it goes on speaking of these: nodes with the same legs are
 * refused, and one with the others is not. Only an ATTACH changes that, and today's daemon sends one
 * (tables/rejoin.c). Nobody can send it for another node, so the run ends there.
 */
static void end_at_wrong_legs(const struct released *released, const void *bytes, size_t size)
{
	const struct daemon *daemon = released->ports.context;
	struct bytes_reader reader;
	enum wire_kind kind;
	struct wire_op op;

	bytes_reader_init(&reader, bytes, size);
	if (wire_open(&reader, &kind) < 0 || kind != WIRE_OPS)
		return;
	while (bytes_left(&reader) > 0 && wire_op_decode(&reader, &op) == 0) {
		struct rejoined rejoined = {.node = released->node, .op = &op};

		if (op.kind == OP_REJOIN)
			released_engine_status_logs(released->engine, &rejoined, compare_legs);
		if (rejoined.is_attached_to_others_legs)
			check_spoil(daemon->world);
		wire_op_free(&op);
	}
}

/*
 * Two released daemons whose partitions were quorate in turn both keep their state when they meet. Today's daemon gives its
 * own up (census.c), but cannot make them do so. So the run ends there.
 */
static void end_at_two_states(struct released *released, uint32_t node, const void *bytes,
			      size_t size)
{
	struct world *world = ((const struct daemon *)released->ports.context)->world;
	const struct daemon *other = world->nodes[node]->daemon;
	struct released_engine_status status;
	struct bytes_reader reader;
	struct wire_hello hello;
	enum wire_kind kind;

	bytes_reader_init(&reader, bytes, size);
	if (wire_open(&reader, &kind) < 0 || kind != WIRE_HELLO ||
	    wire_hello_decode(&reader, &hello) < 0)
		return;
	if (node == released->node)
		released->lineage = hello.lineage;
	if (hello.unasked || !nodelist_has(&released->merged, node))
		return;
	nodelist_drop(&released->merged, node);
	released_engine_status(released->engine, &status);
	if (status.joined && hello.state == HELLO_LIVE && hello.lineage == released->lineage &&
	    other && released_of(other->engine))
		check_spoil(world);
}

WRAP(void, engine_message, struct engine *engine, uint64_t now_ms, uint32_t node, const void *bytes,
     size_t size)
{
	struct released *released = released_of(engine);

	if (!released) {
		__real_engine_message(engine, now_ms, node, bytes, size);
		return;
	}
	end_at_two_states(released, node, bytes, size);
	released_engine_message(released->engine, now_ms, node, bytes, size);
	if (node == released->node)
		end_at_wrong_legs(released, bytes, size);
}

FORWARD(void, engine_disconnected, (uint64_t now_ms), (now_ms))
FORWARD(void, engine_device_cycled, (uint64_t now_ms, const char *uuid, int result),
	(now_ms, uuid, result))
FORWARD(int, engine_fenced, (uint64_t now_ms, uint32_t node), (now_ms, node))
FORWARD(void, engine_tick, (uint64_t now_ms), (now_ms))
FORWARD(bool, engine_quiesce, (uint64_t now_ms), (now_ms))
FORWARD(void, engine_hand_back, (uint64_t now_ms), (now_ms))

WRAP(void, engine_request, struct engine *engine, uint64_t now_ms, const struct ulog_request *from)
{
	struct released *released = released_of(engine);
	struct released_ulog_request request = {
		.luid = from->luid,
		.version = from->version,
		.seq = from->seq,
		.type = (enum released_ulog_type)from->type,
		.region_count = from->region_count,
		.in_sync = from->in_sync,
		.reconnect = from->reconnect,
	};

	if (!released) {
		__real_engine_request(engine, now_ms, from);
		return;
	}
	memcpy(request.uuid, from->uuid, sizeof(request.uuid));
	memcpy(request.regions, from->regions, sizeof(request.regions));
	memcpy(request.constructor, from->constructor, sizeof(request.constructor));
	released_engine_request(released->engine, now_ms, &request);
}

WRAP(void, engine_view, struct engine *engine, uint64_t now_ms, const struct view *from)
{
	struct released *released = released_of(engine);
	struct released_view view = {.member_count = from->member_count,
				     .change_count = from->change_count};

	if (!released) {
		__real_engine_view(engine, now_ms, from);
		return;
	}
	memcpy(view.members, from->members, sizeof(view.members));
	for (size_t i = 0; i < from->change_count; i++) {
		view.changes[i].node = from->changes[i].node;
		view.changes[i].change = (enum released_view_change)from->changes[i].change;
		view.changes[i].with_ring = from->changes[i].with_ring;
		if (from->changes[i].change == VIEW_JOINED && from->changes[i].with_ring)
			nodelist_add(&released->merged, from->changes[i].node);
	}
	released_engine_view(released->engine, now_ms, &view);
}

WRAP(void, engine_quorum, struct engine *engine, uint64_t now_ms, enum quorum quorum, uint64_t ring,
     const uint32_t *nodes, size_t node_count)
{
	struct released *released = released_of(engine);

	if (released)
		released_engine_quorum(released->engine, now_ms, (enum released_quorum)quorum, ring,
				       nodes, node_count);
	else
		__real_engine_quorum(engine, now_ms, quorum, ring, nodes, node_count);
}

WRAP(void, engine_disk_done, struct engine *engine, uint64_t now_ms, const struct disk_result *from)
{
	struct released *released = released_of(engine);

	if (released)
		released_engine_disk_done(released->engine, now_ms,
					  &(struct released_disk_result){
						  .id = from->id,
						  .result = from->result,
						  .data = from->data,
						  .size_bytes = from->size_bytes,
						  .block_bytes = from->block_bytes,
						  .major = from->major,
						  .minor = from->minor,
					  });
	else
		__real_engine_disk_done(engine, now_ms, from);
}

/* --- what can be seen --- */

WRAP(uint64_t, engine_deadline_ms, const struct engine *engine)
{
	struct released *released = released_of(engine);

	return released ? released_engine_deadline_ms(released->engine)
			: __real_engine_deadline_ms(engine);
}

WRAP(uint64_t, engine_digest, const struct engine *engine, uint64_t *position)
{
	struct released *released = released_of(engine);

	return released ? released_engine_digest(released->engine, position)
			: __real_engine_digest(engine, position);
}

/* Without counters and settings, which the simulator does not look at. */
WRAP(void, engine_status, const struct engine *engine, struct engine_status *status)
{
	struct released *released = released_of(engine);
	struct released_engine_status from;

	if (!released) {
		__real_engine_status(engine, status);
		return;
	}
	released_engine_status(released->engine, &from);
	*status = (struct engine_status){
		.node = from.node,
		.protocol = from.protocol,
		.quorate = from.quorate,
		.joined = from.joined,
		.members = from.members,
		.member_count = from.member_count,
	};
}

struct visit {
	void *context;
	void (*log)(void *context, const struct engine_log_status *log);
};

#define INSTANCES_MAX 64

static void visit_released(void *context, const struct released_engine_log_status *from)
{
	const struct visit *visit = context;
	struct engine_instance_status instances[INSTANCES_MAX];
	struct engine_log_status log = {
		.uuid = from->uuid,
		.type = (enum log_type)from->type,
		.state = from->state,
		.reason = from->reason,
		.region_size_sectors = from->region_size_sectors,
		.regions = from->regions,
		.in_sync = from->in_sync,
		.dirty = from->dirty,
		.retained = from->retained,
		.attached = from->attached,
		.attached_count = from->attached_count,
		.writer = from->writer,
		.devices_id = from->devices_id,
		.changeovers = from->changeovers,
		.recovering_count = from->recovering_count,
		.device = from->device,
		.health = from->health,
		.instances = instances,
		.instance_count = from->instance_count,
		.waits_for_fencing = from->waits_for_fencing,
		.lost = from->lost,
		.lost_count = from->lost_count,
		.unheard = from->unheard,
		.unheard_count = from->unheard_count,
		.resting = from->resting,
	};

	assert(from->instance_count <= INSTANCES_MAX);
	for (size_t i = 0; i < from->instance_count; i++)
		instances[i] = (struct engine_instance_status){from->instances[i].luid,
							       from->instances[i].state};
	visit->log(visit->context, &log);
}

WRAP(void, engine_status_logs, const struct engine *engine, void *context,
     void (*visit)(void *context, const struct engine_log_status *log))
{
	struct released *released = released_of(engine);

	if (released)
		released_engine_status_logs(released->engine, &(struct visit){context, visit},
					    visit_released);
	else
		__real_engine_status_logs(engine, context, visit);
}

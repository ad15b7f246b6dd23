/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/node.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/planted.h"

bool node_is_frozen(const struct engine *engine)
{
	bool doubtful = engine->quorum == QUORUM_UNSURE && !PLANTED(UNSURE_IS_QUORATE);

	return engine->quorum == QUORUM_NO || doubtful || !membership_is_live(engine->membership) ||
	       replica_is_unproven(engine->replica) || engine->was_fenced;
}

bool node_waits_for_fencing(const struct engine *engine)
{
	return engine->settings.fencing || nodes_count(&engine->nodes, NODE_FENCING_ON) > 0;
}

bool node_sees(const struct engine *engine, uint32_t node)
{
	return nodes_has(&engine->nodes, node, NODE_IN_RING);
}

uint32_t node_ring_size(const struct engine *engine)
{
	return nodes_count(&engine->nodes, NODE_IN_RING);
}

bool node_may_be_partitioned(const struct engine *engine, uint32_t node)
{
	return !nodes_has(&engine->nodes, node, NODE_IN_RING | NODE_DAEMON_ENDED);
}

bool node_is_configured(const struct engine *engine, uint32_t node)
{
	const struct nodelist *configured = &engine->settings.configured;

	return configured->count == 0 || nodelist_has(configured, node);
}

struct nodelist node_list_known(const struct engine *engine)
{
	struct nodelist known = nodes_list(&engine->nodes, NODE_KNOWN, 0);

	for (uint32_t i = known.count; i-- > 0;)
		if (!node_is_configured(engine, known.nodes[i]))
			nodelist_drop(&known, known.nodes[i]);
	return known;
}

/* A fenced node no longer counts as known, but it may have been part of that quorum. */
bool node_is_majority(const struct engine *engine, uint32_t count)
{
	return 2 * count > nodes_count(&engine->nodes, NODE_KNOWN) &&
	       2 * count > engine->settings.configured_nodes;
}

void node_report(struct engine *engine, enum report_level level, const char *format, ...)
{
	char text[512];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	engine->ports.report(engine->ports.context, level, text);
}

const struct regionlog_node *node_own_part(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state ? regionlog_find_node(state, engine->settings.node) : NULL;
}

bool node_some_cannot_read(const struct engine *engine, enum wire_op_kind kind)
{
	return !membership_is_in_exchange(engine->membership) &&
	       (wire_capability(kind) & ~membership_capabilities(engine->membership));
}

void node_send_by(struct engine *engine, struct locallog *log, struct wire_op *op, uint64_t due_ms)
{
	if (node_some_cannot_read(engine, op->kind)) {
		wire_op_free(op);
		return;
	}
	if (log) {
		ulog_uuid_copy(op->uuid, log->uuid);
		log->counters[COUNTER_OPERATIONS]++;
	}
	/* Wide marks would fill many packets at once. If one with the token is lost then, all messages wait for a second. */
	if (op->kind == OP_UPDATE && wire_op_is_shorter_in_runs(op))
		op->kind = OP_UPDATE_RUNS;
	outbox_operation(engine->outbox, op, membership_version(engine->membership), due_ms);
	/* If the state exchange finds a member that cannot read it, all drop it, and what follows it in its message. */
	if (membership_is_in_exchange(engine->membership) &&
	    (wire_capability(op->kind) & ~WIRE_REQUIRED_CAPABILITIES))
		outbox_end_message(engine->outbox);
	wire_op_free(op);
}

void node_send(struct engine *engine, struct locallog *log, struct wire_op *op)
{
	node_send_by(engine, log, op, 0);
}

void node_send_simple(struct engine *engine, struct locallog *log, enum wire_op_kind kind,
		      uint64_t ticket)
{
	struct wire_op op = {.kind = kind, .ticket = ticket};

	node_send(engine, log, &op);
}

void node_send_of(struct engine *engine, const char *uuid, enum wire_op_kind kind)
{
	struct wire_op op = {.kind = kind};

	ulog_uuid_copy(op.uuid, uuid);
	node_send(engine, NULL, &op);
}

void node_send_bytes(struct engine *engine, const char *uuid, enum wire_op_kind kind,
		     struct bytes_buffer *body)
{
	struct wire_op op = {.kind = kind, .bytes = body->data, .byte_count = (uint32_t)body->size};

	*body = (struct bytes_buffer){0};
	ulog_uuid_copy(op.uuid, uuid);
	node_send(engine, NULL, &op);
}

void node_send_disks(struct engine *engine, const char *uuid, const struct disks_message *message)
{
	struct bytes_buffer buffer = {0};

	disks_message_encode(message, &buffer);
	node_send_bytes(engine, uuid, OP_DISKS, &buffer);
}

void node_send_unsynced(struct engine *engine, struct locallog *log, const char *uuid,
			const struct regionset *regions)
{
	for (uint64_t from = 0;;) {
		struct wire_op op = {.kind = OP_UNSYNC};

		op.regions = wire_op_regions(regions, from, &op.region_count);
		if (op.region_count == 0)
			return;
		from = op.regions[op.region_count - 1] + UINT64_C(1);
		ulog_uuid_copy(op.uuid, uuid);
		node_send(engine, log, &op);
	}
}

const char *node_log_name(const char *uuid)
{
	size_t length = strlen(uuid);

	return length > 16 && strncmp(uuid, "LVM-", strlen("LVM-")) == 0 ? uuid + length - 16
									 : uuid;
}

void node_touch_log(struct engine *engine, struct locallog *log)
{
	log->resting = false;
	if (engine->touched && engine->touched != log)
		engine->touched_all = true;
	engine->touched = log;
}

void node_touch_all(struct engine *engine)
{
	engine->touched_all = true;
}

void node_log_is_gone(struct engine *engine, const struct locallog *log)
{
	if (engine->touched == log)
		engine->touched = NULL;
	engine->touched_all = true;
}

uint64_t node_flush_legs(struct engine *engine, const char *uuid)
{
	engine->ports.flush_legs(engine->ports.context, uuid, ++engine->last_flush);
	return engine->last_flush;
}

void node_save(const struct engine *engine, struct saved saved)
{
	if (engine->ports.save)
		engine->ports.save(engine->ports.context, &saved);
}

void node_save_bytes(const struct engine *engine, enum saved_kind kind, const char *uuid,
		     struct bytes_buffer *buffer)
{
	node_save(engine, (struct saved){kind, uuid, .bytes = buffer->data, .size = buffer->size});
	bytes_free(buffer);
}

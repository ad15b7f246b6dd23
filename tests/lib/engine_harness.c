/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes, daemons and their ports. */
#include "tests/lib/engine_harness.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/wire/wire.h"
#include "common/memory.h"
#include "tests/unit/unit.h"

/* --- ports --- */

static void port_reply(void *context, const struct ulog_reply *reply)
{
	harness_reply(context, reply);
}

static int port_send(void *context, const void *bytes, size_t size)
{
	struct harness_node *node = context;

	if (node->refuses_sends)
		return -EAGAIN;
	if (!node->member)
		return -ENOTCONN;
	node->messages++;
	node->message_bytes += size;
	harness_bus_send(node->harness, node->id, bytes, size);
	return 0;
}

static void port_disk(void *context, const struct disk_job *job)
{
	harness_disk_submit(context, job);
}

void harness_change_device(void *context, const char *uuid, struct device_change change)
{
	struct harness_node *node = context;

	node->is_changing = true;
	node->change = change.kind;
	if (change.kind == DEVICE_RELOAD) {
		node->renewals++;
	} else if (change.kind == DEVICE_SUSPEND_RESUME) {
		node->cycles++;
		strcpy(node->cycle_uuid, uuid);
	}
}

static void port_wake_device(void *context, const char *uuid)
{
	struct harness_node *node = context;

	(void)uuid;
	node->wakes++;
}

static void port_report(void *context, enum report_level level, const char *text)
{
	struct harness_node *node = context;
	size_t length;

	if (level == REPORT_ERROR)
		node->errors_reported++;
	strcpy(node->last_report, text);
	length = strlen(node->reports);
	(void)snprintf(node->reports + length, sizeof(node->reports) - length, "%s\n", text);
	if (getenv("CLOGD_TEST_VERBOSE"))
		print_message("%8llu node %u: %s\n", (unsigned long long)node->harness->now_ms,
			      node->id, text);
}

static void port_watched(void *context, uint64_t call, bool quiet)
{
	struct harness_node *node = context;

	node->watch_call = call;
	node->watch_quiet = quiet;
}

static void save_attached(void *context, const char *uuid, const uint32_t *nodes, size_t count)
{
	struct harness_node *node = context;
	struct harness_memory *memory = node->memory;

	while (memory->uuid[0] && strcmp(memory->uuid, uuid) != 0)
		memory++;
	assert_true(memory < node->memory + ARRAY_SIZE(node->memory));
	strcpy(memory->uuid, uuid);
	memcpy(memory->nodes, nodes, count * sizeof(*nodes));
	memory->count = count;
}

static void save_one_leg(void *context, const char *uuid, uint64_t luid, const uint32_t *regions,
			 size_t count)
{
	struct harness_one_leg *one_leg = &((struct harness_node *)context)->one_leg;

	assert_true(count <= ARRAY_SIZE(one_leg->regions));
	strcpy(one_leg->uuid, uuid);
	one_leg->luid = luid;
	if (count)
		memcpy(one_leg->regions, regions, count * sizeof(*regions));
	one_leg->count = count;
}

static bool port_guard_reconnect(void *context, const char *uuid, bool is_open)
{
	struct harness_node *node = context;

	if (!node->cannot_guard)
		strcpy(node->reconnecting, is_open ? uuid : "");
	return !node->cannot_guard;
}

void harness_save(void *context, const struct saved *saved)
{
	struct harness_node *node = context;

	if (saved->kind == SAVED_ATTACHED) {
		save_attached(node, saved->uuid, saved->numbers, saved->count);
	} else if (saved->kind == SAVED_ONE_LEG) {
		save_one_leg(node, saved->uuid, saved->value, saved->numbers, saved->count);
	} else if (saved->kind == SAVED_LIVE) {
		strcpy(node->live_uuid, saved->uuid);
		node->live_table = saved->value;
	} else if (saved->kind == SAVED_LABELLED_TABLE) {
		node->has_labelled_table = saved->count;
	} else if (saved->kind == SAVED_ERROR) {
		node->had_error = saved->count;
	} else if (saved->kind == SAVED_WITNESS) {
		assert_true(saved->size <= sizeof(node->witness));
		memcpy(node->witness, saved->bytes, saved->size);
		node->witness_size = saved->size;
	} else if (saved->kind == SAVED_INTERRUPTED) {
		assert_string_equal(node->interrupted, saved->uuid);
		node->interrupted[0] = '\0';
	}
}

/* --- the cluster --- */

struct harness *harness_new_stopped(size_t node_count, const struct engine_settings *settings)
{
	struct harness *harness = memory_new(1, sizeof(*harness));

	assert_true(node_count <= HARNESS_NODES_MAX);
	harness->now_ms = 1000000;
	harness->uuid = HARNESS_UUID;
	harness->version = 3;
	harness->last_event = &harness->first_event;
	harness->last_job = &harness->first_job;
	harness->node_count = node_count;
	if (settings)
		harness->settings = *settings;
	else
		engine_settings_init(&harness->settings);
	for (size_t i = 0; i < node_count; i++) {
		harness->nodes[i].harness = harness;
		harness->nodes[i].id = (uint32_t)i + 1;
		harness->nodes[i].up = true;
	}
	return harness;
}

struct harness *harness_new(size_t node_count, const struct engine_settings *settings)
{
	return harness_new_with(node_count, settings, NULL);
}

struct harness *harness_new_with(size_t node_count, const struct engine_settings *settings,
				 void (*add_ports)(struct engine_ports *ports))
{
	struct harness *harness = harness_new_stopped(node_count, settings);

	harness->add_ports = add_ports;
	for (uint32_t node = 1; node <= node_count; node++)
		harness_start(harness, node);
	harness_run(harness);
	for (size_t i = 0; i < node_count; i++) {
		struct engine_status status;

		engine_status(harness->nodes[i].engine, &status);
		assert_true(status.joined && status.quorate);
	}
	return harness;
}

void harness_free(struct harness *harness)
{
	for (size_t i = 0; i < harness->node_count; i++) {
		engine_free(harness->nodes[i].engine);
		free(harness->nodes[i].requests);
	}
	harness_event_free_all(harness);
	harness_disk_free_all(harness);
	free(harness);
}

struct harness_node *harness_node(struct harness *harness, uint32_t node)
{
	assert_in_range(node, 1, harness->node_count);
	return &harness->nodes[node - 1];
}

static size_t nodes_up(const struct harness *harness, uint32_t *nodes)
{
	size_t count = 0;

	for (size_t i = 0; i < harness->node_count; i++)
		if (harness->nodes[i].up)
			nodes[count++] = harness->nodes[i].id;
	return count;
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)context, (void)uuid, (void)configured_id, (void)layout, (void)orders;
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)context, (void)uuid, (void)configured_id, (void)layout;
}

void harness_add_silent_legs(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = ports->use_legs = port_change;
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	struct harness_node *node = context;

	(void)devices_id;
	assert_true(node->unidentified_count < ARRAY_SIZE(node->unidentified));
	ulog_uuid_copy(node->unidentified[node->unidentified_count++], uuid);
}

static void port_advance(void *context, const char *uuid)
{
	(void)context, (void)uuid;
}

static void port_prepare(void *context, const char *uuid, uint64_t serial,
			 const struct proposal *proposal)
{
	(void)context, (void)uuid, (void)serial, (void)proposal;
}

static void port_repair(void *context, const char *uuid, const struct repair_task *task)
{
	struct harness_node *node = context;

	(void)task;
	ulog_uuid_copy(node->unrepaired, uuid);
}

static void port_flush_legs(void *context, const char *uuid, uint64_t serial)
{
	struct harness_node *node = context;

	assert_string_equal(uuid, HARNESS_UUID);
	node->flushes++;
	node->last_flush = serial;
}

void harness_add_caches(struct engine_ports *ports)
{
	ports->flush_legs = port_flush_legs;
}

void harness_end_flush(struct harness_node *node, uint64_t serial, int result)
{
	assert_true(node->flushes > 0);
	node->flushes--;
	engine_legs_flushed(node->engine, node->harness->now_ms, HARNESS_UUID, serial, result);
}

void harness_recall(struct engine *engine, struct saved saved)
{
	assert_true(engine_recall(engine, &saved));
}

void harness_recall_bytes(struct engine *engine, enum saved_kind kind, const char *uuid,
			  const void *bytes, size_t size)
{
	harness_recall(engine, (struct saved){kind, uuid, .bytes = bytes, .size = size});
}

void harness_recall_devices(struct engine *engine, const char *uuid, uint32_t devices_id,
			    uint64_t changeovers)
{
	uint8_t bytes[SAVED_DEVICES_BYTES];

	saved_devices_encode((struct saved_devices){devices_id, changeovers}, bytes);
	harness_recall_bytes(engine, SAVED_DEVICES, uuid, bytes, sizeof(bytes));
}

void harness_recall_disk_set(struct engine *engine, const char *uuid, const struct disk_set *set)
{
	struct bytes_buffer buffer = {0};

	disk_set_save(set, 1, &buffer);
	harness_recall_bytes(engine, SAVED_DISK_SET, uuid, buffer.data, buffer.size);
	bytes_free(&buffer);
}

void harness_recall_legs(struct engine *engine, const struct legs_entry *entry)
{
	struct bytes_buffer buffer = {0};

	legs_entry_encode(entry, &buffer);
	harness_recall_bytes(engine, SAVED_LEGS, HARNESS_UUID, buffer.data, buffer.size);
	bytes_free(&buffer);
}

void harness_start(struct harness *harness, uint32_t node)
{
	struct harness_node *it = harness_node(harness, node);
	struct engine_settings settings = harness->settings;
	struct engine_ports ports = {
		.context = it,
		.reply = port_reply,
		.send = port_send,
		.disk = port_disk,
		.change_device = harness_change_device,
		.wake_device = port_wake_device,
		.report = port_report,
		.watched = port_watched,
		.save = harness_save,
		.guard_reconnect = port_guard_reconnect,
		.identify_disks = port_identify,
		.advance_labels = port_advance,
		.prepare = port_prepare,
		.repair_region = port_repair,
	};
	bool was_up = it->up;

	assert_null(it->engine);
	if (harness->add_ports)
		harness->add_ports(&ports);
	if (!ports.look_at_legs) {
		harness_add_silent_legs(&ports);
		settings.leaves_legs_alone = true;
	}
	it->up = true;
	it->is_changing = false;
	it->unidentified_count = 0;
	it->unrepaired[0] = '\0';
	settings.node = node;
	settings.join_seed = 1000 * node + ++it->starts;
	it->engine = engine_new(&settings, &ports, harness->now_ms);
	for (size_t i = 0; i < ARRAY_SIZE(it->memory); i++)
		if (it->memory[i].count > 0)
			harness_recall(it->engine,
				       (struct saved){SAVED_ATTACHED, it->memory[i].uuid,
						      .numbers = it->memory[i].nodes,
						      .count = it->memory[i].count});
	if (it->one_leg.count > 0)
		harness_recall(it->engine, (struct saved){SAVED_ONE_LEG, it->one_leg.uuid,
							  .value = it->one_leg.luid,
							  .numbers = it->one_leg.regions,
							  .count = it->one_leg.count});
	if (it->live_table)
		harness_recall(it->engine,
			       (struct saved){SAVED_LIVE, it->live_uuid, .value = it->live_table});
	if (it->has_labelled_table)
		harness_recall(it->engine, saved_flag(SAVED_LABELLED_TABLE, it->live_uuid, true));
	if (it->had_error)
		harness_recall(it->engine, saved_flag(SAVED_ERROR, it->live_uuid, true));
	if (it->witness_size)
		harness_recall_bytes(it->engine, SAVED_WITNESS, NULL, it->witness,
				     it->witness_size);
	if (harness->recall)
		harness->recall(it);
	it->reconnecting[0] = '\0';
	if (it->interrupted[0])
		harness_recall(it->engine, saved_flag(SAVED_INTERRUPTED, it->interrupted, true));
	if (was_up)
		harness_quorum(harness, node, QUORUM_YES);
	else
		harness_quorum_all(harness, QUORUM_YES);
	harness_order_change(harness, node, VIEW_JOINED);
}

static void lose_daemon(struct harness *harness, uint32_t node, enum view_change change)
{
	struct harness_node *it = harness_node(harness, node);

	assert_non_null(it->engine);
	engine_free(it->engine);
	it->engine = NULL;
	harness_disk_forget(harness, node);
	for (size_t i = 0; i < it->request_count; i++)
		it->requests[i].dropped = it->requests[i].dropped || !it->requests[i].answered;
	harness_order_change(harness, node, (int)change);
}

void harness_kill(struct harness *harness, uint32_t node)
{
	lose_daemon(harness, node, VIEW_PROCDOWN);
}

void harness_leave(struct harness *harness, uint32_t node)
{
	lose_daemon(harness, node, VIEW_LEFT);
}

void harness_node_down(struct harness *harness, uint32_t node)
{
	harness_node(harness, node)->up = false;
	memset(harness_node(harness, node)->memory, 0, sizeof(harness_node(harness, node)->memory));
	harness_node(harness, node)->one_leg.count = 0;
	harness_node(harness, node)->live_table = 0;
	harness_node(harness, node)->had_error = false;
	harness_node(harness, node)->has_labelled_table = false;
	harness_node(harness, node)->interrupted[0] = '\0';
	if (harness_node(harness, node)->engine)
		lose_daemon(harness, node, VIEW_NODEDOWN);
	else
		harness_quorum_all(harness, QUORUM_YES);
}

void harness_quorum(struct harness *harness, uint32_t node, enum quorum quorum)
{
	uint32_t nodes[HARNESS_NODES_MAX];
	size_t count = nodes_up(harness, nodes);

	if (harness_node(harness, node)->engine)
		engine_quorum(harness_node(harness, node)->engine, harness->now_ms, quorum, 0,
			      nodes, count);
}

void harness_quorum_all(struct harness *harness, enum quorum quorum)
{
	for (uint32_t node = 1; node <= harness->node_count; node++)
		harness_quorum(harness, node, quorum);
}

/* --- partitions --- */

/* What a node sees when the sides change: those that it lost, or found. */
static void show_sides(struct harness *harness, struct harness_node *it,
		       const unsigned int *old_sides)
{
	struct view view = {0};

	for (size_t i = 0; i < harness->node_count; i++) {
		const struct harness_node *other = &harness->nodes[i];
		bool was = old_sides[i] == old_sides[it->id - 1];
		bool is = other->side == it->side;

		if (!other->member)
			continue;
		if (is)
			view.members[view.member_count++] = other->id;
		if (was == is)
			continue;
		view.changes[view.change_count].node = other->id;
		view.changes[view.change_count++].change = is ? VIEW_JOINED : VIEW_NODEDOWN;
	}
	engine_view(it->engine, harness->now_ms, &view);
}

static void change_sides(struct harness *harness, const unsigned int *sides)
{
	unsigned int old_sides[HARNESS_NODES_MAX];

	assert_null(harness->first_event);
	harness_quorum_all(harness, QUORUM_UNSURE);
	for (size_t i = 0; i < harness->node_count; i++) {
		old_sides[i] = harness->nodes[i].side;
		harness->nodes[i].side = sides[i];
	}
	for (size_t i = 0; i < harness->node_count; i++)
		if (harness->nodes[i].engine)
			show_sides(harness, &harness->nodes[i], old_sides);
}

static void quorum_of_sides(struct harness *harness)
{
	for (size_t i = 0; i < harness->node_count; i++) {
		struct harness_node *it = &harness->nodes[i];
		uint32_t nodes[HARNESS_NODES_MAX];
		size_t count = 0;

		for (size_t j = 0; j < harness->node_count; j++)
			if (harness->nodes[j].side == it->side && harness->nodes[j].up)
				nodes[count++] = harness->nodes[j].id;
		if (it->engine && !it->quorum_is_late)
			engine_quorum(it->engine, harness->now_ms,
				      it->side == 0 ? QUORUM_YES : QUORUM_NO, 0, nodes, count);
	}
}

void harness_cut_off(struct harness *harness, uint32_t node)
{
	unsigned int sides[HARNESS_NODES_MAX] = {0};

	for (size_t i = 0; i < harness->node_count; i++)
		sides[i] = i + 1 >= node;
	change_sides(harness, sides);
	quorum_of_sides(harness);
}

void harness_heal(struct harness *harness)
{
	const unsigned int sides[HARNESS_NODES_MAX] = {0};

	change_sides(harness, sides);
	quorum_of_sides(harness);
}

void harness_order(struct harness *harness, uint32_t node, struct wire_op *op)
{
	struct bytes_buffer message = {0};

	ulog_uuid_copy(op->uuid, harness->uuid);
	wire_begin(&message, WIRE_OPS, WIRE_VERSION_MIN);
	wire_op_encode(op, &message);
	harness_bus_send(harness, node, message.data, message.size);
	bytes_free(&message);
	wire_op_free(op);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The queues between the world and one daemon's loop. */
#include <errno.h>
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/message_text.h"
#include "tests/sim/node/node.h"
#include "tests/sim/users/in_place_helper.h"
#include "tests/sim/users/verifier.h"
#include "tests/sim/world.h"

static void push(struct daemon *daemon, enum daemon_source source, const struct input *input)
{
	struct input_queue *queue = &daemon->queues[source];
	struct input *copy = arena_copy(&daemon->world->arena, input, sizeof(*input));

	copy->next = NULL;
	*queue->last = copy;
	queue->last = &copy->next;
	queue->count++;
	daemon_wake(daemon);
}

int daemon_push_request(struct daemon *daemon, const uint8_t *bytes, size_t size)
{
	struct world *world = daemon->world;

	if (daemon->stopping)
		return -ESRCH;
	if (daemon->queues[SOURCE_NETLINK].count >= DAEMON_SOCKET_MAX)
		daemon->overrun = true;
	if (daemon->overrun)
		return -ESRCH;
	if (random_chance(&world->random_io, world->netlink_loss_per_mille))
		return -EAGAIN;
	push(daemon, SOURCE_NETLINK,
	     &(struct input){.kind = INPUT_REQUEST,
			     .bytes = arena_copy(&world->arena, bytes, size),
			     .size = size});
	return 0;
}

void daemon_push_message(struct daemon *daemon, const struct bus_entry *entry, uint64_t history)
{
	push(daemon, SOURCE_GROUP,
	     &(struct input){.kind = INPUT_MESSAGE,
			     .entry_id = entry->id,
			     .history = history,
			     .node = entry->node,
			     .bytes = entry->bytes,
			     .size = entry->size});
}

void daemon_push_view(struct daemon *daemon, const struct view *view, uint64_t entry_id)
{
	push(daemon, SOURCE_GROUP,
	     &(struct input){.kind = INPUT_VIEW,
			     .entry_id = entry_id,
			     .view = arena_copy(&daemon->world->arena, view, sizeof(*view))});
}

void daemon_push_quorum(struct daemon *daemon, enum quorum quorum, const struct ring *ring)
{
	push(daemon, SOURCE_GROUP,
	     &(struct input){.kind = INPUT_QUORUM,
			     .quorum = quorum,
			     .ring = ring->number,
			     .nodes = ring->nodes});
}

void daemon_push_arrived(struct daemon *daemon, uint32_t nodes, const struct ring *ring)
{
	push(daemon, SOURCE_GROUP,
	     &(struct input){.kind = INPUT_ARRIVED, .ring = ring->number, .nodes = nodes});
}

void daemon_push_disconnected(struct daemon *daemon)
{
	push(daemon, SOURCE_GROUP, &(struct input){.kind = INPUT_DISCONNECTED});
}

void daemon_push_disk_done(struct daemon *daemon, const struct disk_result *result,
			   size_t data_size)
{
	struct input input = {.kind = INPUT_DISK_DONE, .disk = *result};

	if (result->data)
		input.disk.data = arena_copy(&daemon->world->arena, result->data, data_size);
	push(daemon, SOURCE_DISK, &input);
}

void daemon_push_label_read(struct daemon *daemon, const struct label_read_result *result,
			    size_t size)
{
	struct label_read_result *copy = arena_new(&daemon->world->arena, sizeof(*copy) + size);

	*copy = *result;
	if (result->bytes)
		copy->bytes = memcpy(copy + 1, result->bytes, size);
	push(daemon, SOURCE_DISK,
	     &(struct input){.kind = INPUT_LABEL_READ, .label = copy, .size = size});
}

void daemon_push_device_changed(struct daemon *daemon, const char *uuid,
				enum device_change_kind change, int result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_DEVICE_CHANGED,
			     .uuid = uuid,
			     .change = change,
			     .result = result});
}

void daemon_push_live_found(struct daemon *daemon, const char *uuid, int result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_LIVE_FOUND, .uuid = uuid, .result = result});
}

void daemon_push_errors_read(struct daemon *daemon, const char *uuid, int result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_ERRORS_READ, .uuid = uuid, .result = result});
}

void daemon_push_repaired(struct daemon *daemon, const char *uuid,
			  const struct repair_result *result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_REPAIRED, .uuid = uuid, .repair = *result});
}

void daemon_push_flushed(struct daemon *daemon, const char *uuid, uint64_t serial, int result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){
		     .kind = INPUT_LEGS_FLUSHED, .uuid = uuid, .serial = serial, .result = result});
}

void daemon_push_legs_seen(struct daemon *daemon, const char *uuid, int result,
			   const struct legs_sight *sight)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_LEGS_SEEN,
			     .uuid = uuid,
			     .result = result,
			     .sight = arena_copy(&daemon->world->arena, sight, sizeof(*sight))});
}

void daemon_push_disks_identified(struct daemon *daemon, const char *uuid, int result,
				  const struct disk_list *list)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_DISKS_IDENTIFIED,
			     .uuid = uuid,
			     .result = result,
			     .disks = arena_copy(&daemon->world->arena, list, sizeof(*list))});
}

void daemon_push_legs_changed(struct daemon *daemon, const char *uuid, int result,
			      uint32_t ready_id)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_LEGS_CHANGED,
			     .uuid = uuid,
			     .result = result,
			     .ready_id = ready_id});
}

void daemon_push_saves_ended(struct daemon *daemon, const char *uuid)
{
	push(daemon, SOURCE_ADMIN, &(struct input){.kind = INPUT_SAVES_ENDED, .uuid = uuid});
}

void daemon_push_labels_secured(struct daemon *daemon, const char *uuid, uint32_t devices_id,
				int result)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_LABELS_SECURED,
			     .uuid = uuid,
			     .result = result,
			     .ready_id = devices_id});
}

void daemon_push_prepared(struct daemon *daemon, const char *uuid, uint64_t serial,
			  const struct vote *vote)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_PREPARED,
			     .uuid = uuid,
			     .serial = serial,
			     .vote = arena_copy(&daemon->world->arena, vote, sizeof(*vote))});
}

void daemon_push_leg_failed(struct daemon *daemon, const char *uuid)
{
	push(daemon, SOURCE_ADMIN, &(struct input){.kind = INPUT_LEG_FAILED, .uuid = uuid});
}

void daemon_push_fenced(struct daemon *daemon, uint32_t node)
{
	push(daemon, SOURCE_ADMIN, &(struct input){.kind = INPUT_FENCED, .node = node});
}

void daemon_push_command_ended(struct daemon *daemon, uint64_t serial, bool has_succeeded)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){
		     .kind = INPUT_COMMAND_ENDED, .serial = serial, .result = !has_succeeded});
}

void daemon_push_end_watch(struct daemon *daemon, uint64_t watch, uint64_t call)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_END_WATCH, .watch = watch, .call = call});
}

void daemon_push_resync(struct daemon *daemon, const char *uuid, uint32_t region)
{
	push(daemon, SOURCE_ADMIN,
	     &(struct input){.kind = INPUT_RESYNC, .uuid = uuid, .region = region});
}

struct input *daemon_next_of(struct daemon *daemon, enum daemon_source source)
{
	struct input_queue *queue = &daemon->queues[source];
	struct input *input = queue->first;

	if (!input ||
	    (source == SOURCE_GROUP && daemon->world->clock.now_us < daemon->group_from_us))
		return NULL;
	queue->first = input->next;
	if (!queue->first)
		queue->last = &queue->first;
	queue->count--;
	return input;
}

struct input *daemon_next_input(struct daemon *daemon)
{
	uint32_t start = (uint32_t)random_below(&daemon->world->random_io, SOURCES);
	struct input *input = NULL;

	for (uint32_t i = 0; i < SOURCES && !input; i++)
		input = daemon_next_of(daemon, (enum daemon_source)((start + i) % SOURCES));
	return input;
}

void daemon_drop_input(struct daemon *daemon, struct input *input)
{
	struct arena *arena = &daemon->world->arena;

	/* A message's bytes are the bus's. */
	if (input->kind == INPUT_REQUEST)
		arena_return(arena, (void *)(uintptr_t)input->bytes, input->size);
	if (input->kind == INPUT_LABEL_READ)
		arena_return(arena, input->label, sizeof(*input->label) + input->size);
	arena_return(arena, input, sizeof(*input));
}

static void handle_request(struct daemon *daemon, const struct input *input)
{
	struct ulog_request request;
	int error = ulog_request_decode(input->bytes, input->size, &request);

	if (error)
		check_fail(daemon->world, "a kernel's request is refused by the decoder: %d",
			   error);
	else
		engine_request(daemon->engine, daemon_now_ms(daemon), &request);
}

static void handle_view(struct daemon *daemon, const struct input *input)
{
	static const char *const names[] = {"joined", "left", "procdown", "nodedown"};

	static const enum count counts[] = {COUNT_VIEWS_JOINED, COUNT_VIEWS_PROCDOWN,
					    COUNT_VIEWS_PROCDOWN, COUNT_VIEWS_NODEDOWN};

	for (size_t i = 0; i < input->view->change_count; i++)
		daemon->world->counts.of[counts[input->view->changes[i].change]]++;
	for (size_t i = 0; i < input->view->change_count; i++)
		TRACE(daemon->world, daemon->node->id, "view (%zu members): node %u %s",
		      input->view->member_count, input->view->changes[i].node,
		      names[input->view->changes[i].change]);
	daemon->last_entry = input->entry_id;
	engine_view(daemon->engine, daemon_now_ms(daemon), input->view);
}

static size_t list_nodes(uint32_t bits, uint32_t nodes[NODES_MAX])
{
	size_t count = 0;

	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (bits & NODE_BIT(id))
			nodes[count++] = id;
	return count;
}

static void handle_arrived(struct daemon *daemon, const struct input *input)
{
	uint32_t nodes[NODES_MAX];
	size_t count = list_nodes(input->nodes, nodes);

	TRACE(daemon->world, daemon->node->id, "quorum: nodes %x have arrived", input->nodes >> 1);
	engine_arrived(daemon->engine, input->ring, nodes, count);
}

static void handle_quorum(struct daemon *daemon, const struct input *input)
{
	static const char *const names[] = {"no", "yes", "unsure"};
	uint32_t nodes[NODES_MAX];
	size_t count = list_nodes(input->nodes, nodes);

	if (input->quorum == QUORUM_NO)
		COUNT(daemon->world, FROZEN);
	TRACE(daemon->world, daemon->node->id, "quorum: %s, nodes %x", names[input->quorum],
	      input->nodes >> 1);
	if (daemon->quorum == QUORUM_YES)
		daemon->unsure_since_us = node_now_us(daemon->node);
	daemon->quorum = input->quorum;
	daemon->named |= input->nodes;
	engine_quorum(daemon->engine, daemon_now_ms(daemon), input->quorum, input->ring, nodes,
		      count);
}

static void trace_message(const struct daemon *daemon, const struct input *input)
{
	char text[MESSAGE_TEXT_SIZE];

	if (!daemon->world->trace.out)
		return;
	message_text(input->bytes, input->size, text);
	TRACE(daemon->world, daemon->node->id, "message %llu of node %u: %s",
	      (unsigned long long)input->entry_id, input->node, text);
}

static void handle_resync(struct daemon *daemon, const struct input *input)
{
	struct regionset *regions = regionset_new();

	regionset_add(regions, input->region);
	(void)engine_resync_regions(daemon->engine, daemon_now_ms(daemon), input->uuid, regions);
	regionset_free(regions);
}

static void handle_message(struct daemon *daemon, const struct input *input)
{
	trace_message(daemon, input);
	daemon->last_entry = input->entry_id;
	daemon->last_history = input->history;
	engine_message(daemon->engine, daemon_now_ms(daemon), input->node, input->bytes,
		       input->size);
	in_place_helper_follow(daemon);
	check_position(daemon);
}

void daemon_handle(struct daemon *daemon, const struct input *input)
{
	uint64_t now_ms = daemon_now_ms(daemon);

	switch (input->kind) {
	case INPUT_REQUEST:
		handle_request(daemon, input);
		break;
	case INPUT_MESSAGE:
		handle_message(daemon, input);
		break;
	case INPUT_VIEW:
		handle_view(daemon, input);
		break;
	case INPUT_QUORUM:
		handle_quorum(daemon, input);
		break;
	case INPUT_ARRIVED:
		handle_arrived(daemon, input);
		break;
	case INPUT_DISCONNECTED:
		engine_disconnected(daemon->engine, now_ms);
		break;
	case INPUT_DISK_DONE:
		engine_disk_done(daemon->engine, now_ms, &input->disk);
		break;
	case INPUT_DEVICE_CHANGED:
		engine_device_changed(daemon->engine, now_ms, input->uuid, input->change,
				      input->result);
		break;
	case INPUT_LIVE_FOUND:
		engine_live_found(daemon->engine, now_ms, input->uuid, input->result);
		break;
	case INPUT_ERRORS_READ:
		engine_errors_read(daemon->engine, now_ms, input->uuid, input->result);
		break;
	case INPUT_REPAIRED:
		engine_region_repaired(daemon->engine, now_ms, input->uuid, &input->repair);
		break;
	case INPUT_LABEL_READ:
		engine_label_read(daemon->engine, now_ms, input->label);
		break;
	case INPUT_LEGS_FLUSHED:
		engine_legs_flushed(daemon->engine, now_ms, input->uuid, input->serial,
				    input->result);
		break;
	case INPUT_LEGS_SEEN:
		engine_legs_seen(daemon->engine, now_ms, input->uuid, input->result, input->sight);
		store_share_generations(daemon, input->uuid);
		break;
	case INPUT_DISKS_IDENTIFIED:
		engine_disks_identified(daemon->engine, now_ms, input->uuid, input->result,
					input->disks);
		break;
	case INPUT_LEGS_CHANGED:
		engine_legs_changed(daemon->engine, now_ms, input->uuid, input->result,
				    input->ready_id);
		store_share_generations(daemon, input->uuid);
		break;
	case INPUT_SAVES_ENDED:
		engine_saves_ended(daemon->engine, now_ms, input->uuid);
		break;
	case INPUT_LABELS_SECURED:
		engine_labels_secured(daemon->engine, now_ms, input->uuid, input->ready_id,
				      input->result);
		store_share_generations(daemon, input->uuid);
		break;
	case INPUT_PREPARED:
		engine_prepared(daemon->engine, now_ms, input->uuid, input->serial, input->vote);
		break;
	case INPUT_LEG_FAILED:
		engine_leg_failed(daemon->engine, now_ms, input->uuid);
		break;
	case INPUT_FENCED:
		TRACE(daemon->world, daemon->node->id, "told that node %u is fenced", input->node);
		engine_fenced(daemon->engine, now_ms, input->node);
		break;
	case INPUT_COMMAND_ENDED:
		engine_command_ended(daemon->engine, now_ms, input->serial, !input->result,
				     input->result ? "no answer" : "done");
		break;
	case INPUT_END_WATCH:
		if (engine_end_watch(daemon->engine, now_ms, input->watch, input->call))
			verifier_answer(input->call, false);
		break;
	case INPUT_RESYNC:
		handle_resync(daemon, input);
		break;
	}
	/* A request founds nothing, and most inputs are one. */
	if (input->kind != INPUT_REQUEST)
		check_founding(daemon);
}

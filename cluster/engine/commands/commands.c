/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/commands/commands.h"

#include <stdlib.h>

#include "cluster/engine/commands/commands_internal.h"
#include "cluster/engine/peers/split_brain.h"
#include "common/memory.h"

#define FOLLOW_MS 500
#define INFORM_MS 10000 /* nodes repeat within this time which of their disks hang */

void commands_init(struct engine *engine)
{
	engine->commands = memory_new(1, sizeof(*engine->commands));
	engine->commands->history_counts_from_ms = engine->settings.ring_formed_ms;
}

void commands_free(struct engine *engine)
{
	free(engine->commands->targets);
	free(engine->commands->unsent);
	free(engine->commands);
}

void commands_mute_events(struct engine *engine, bool is_mute)
{
	engine->commands->is_mute = is_mute;
}

static bool reports_events(const struct engine *engine)
{
	return engine->settings.has_event_command && !engine->commands->is_mute;
}

static bool has_any(const struct engine *engine)
{
	return engine->settings.has_fence_command || reports_events(engine) ||
	       engine->ports.ask_fence_history;
}

static void hear(struct engine *engine, uint32_t origin, const char *uuid,
		 const struct command_message *message)
{
	if (message->topic == TOPIC_FENCE)
		fence_hear(engine, origin, message);
	else if (message->topic == TOPIC_CRITICAL_HERE)
		critical_hear(engine, origin, uuid, message);
	else
		events_hear(engine, origin, uuid, message);
}

static void hear_unsent(struct engine *engine)
{
	struct commands *commands = engine->commands;

	/* Hearing one may add another. */
	for (size_t i = 0; i < commands->unsent_count; i++) {
		const struct unsent unsent = commands->unsent[i];

		hear(engine, engine->settings.node, unsent.uuid, &unsent.message);
	}
	commands->unsent_count = 0;
}

static void find_targets(struct engine *engine)
{
	struct nodelist nodes =
		nodes_list(&engine->nodes, NODE_KNOWN | NODE_MAY_RUN | NODE_UNFENCED, 0);

	replica_collect_nodes(engine->replica, &nodes);
	for (uint32_t i = 0; i < nodes.count; i++)
		if (!membership_is_member(engine->membership, nodes.nodes[i]) &&
		    nodes.nodes[i] != engine->settings.node &&
		    split_brain_awaits_fencing(engine, nodes.nodes[i]))
			(void)claims_need_target(engine, nodes.nodes[i]);
}

void commands_follow(struct engine *engine)
{
	struct commands *commands = engine->commands;

	if (has_any(engine) && engine->now_ms >= commands->due_ms) {
		commands->due_ms = engine->now_ms + FOLLOW_MS;
		if (engine->quorum_said == QUORUM_NO)
			commands->quorate_ms = 0;
		else if (engine->quorum_said == QUORUM_YES && !commands->quorate_ms)
			commands->quorate_ms = engine->now_ms + 1;
		if (node_waits_for_fencing(engine))
			find_targets(engine);
		if (engine->settings.has_fence_command)
			fence_follow(engine);
		if (engine->ports.ask_fence_history)
			fence_history_follow(engine);
		if (reports_events(engine))
			events_follow(engine);
	}
	hear_unsent(engine);
}

void commands_wake(struct engine *engine)
{
	engine->commands->due_ms = 0;
}

uint64_t commands_deadline_ms(const struct engine *engine)
{
	return has_any(engine) ? engine->commands->due_ms : UINT64_MAX;
}

void commands_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	struct command_message message;

	if (!*op->uuid)
		commands_wake(engine);
	if (op->kind == OP_PRESENT)
		critical_follow_joiner(engine);
	if (op->kind == OP_PRESENT && origin != engine->settings.node) {
		fence_tell_joiner(engine);
		events_tell_joiner(engine);
	}
	if (op->kind != OP_COMMAND)
		return;
	if (command_message_decode(op->bytes, op->byte_count, &message) == 0 &&
	    (message.node == 0) == (*op->uuid != '\0'))
		hear(engine, origin, op->uuid, &message);
	else
		engine->malformed_messages++;
}

void commands_view(struct engine *engine, const struct view *view)
{
	for (size_t i = 0; i < view->change_count; i++)
		if (view->changes[i].change != VIEW_JOINED) {
			fence_drop_claims(engine, view->changes[i].node);
			events_drop_claims(engine, view->changes[i].node);
		}
}

void commands_lost_track(struct engine *engine)
{
	fence_drop_claims(engine, 0);
	events_drop_claims(engine, 0);
	engine->commands->quorate_ms = 0;
	engine->commands->informed_ms = engine->now_ms + INFORM_MS;
}

void commands_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words)
{
	if (!fence_ended(engine, serial, has_succeeded, words))
		events_ended(engine, serial, has_succeeded, words);
	commands_wake(engine);
}

const struct engine_fencing *commands_list_fencings(const struct engine *engine, size_t *count)
{
	*count = engine->commands->fencing_count;
	return engine->commands->fencings;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the fence-command and the event-command have in common. */
#include "cluster/engine/commands/commands_internal.h"
#include "common/memory.h"

#define CLAIM_AGAIN_MS 2000 /* a message can be lost when the cluster changes */

/* It may be frozen: a half of the cluster stays so until it has fenced the other one. */
bool claims_may_begin(const struct engine *engine)
{
	return engine->quorum_said == QUORUM_YES && !engine->was_fenced && !engine->quiescing &&
	       membership_applies_ops(engine->membership) &&
	       replica_is_present(engine->replica, engine->settings.node);
}

void claims_send(struct engine *engine, const char *uuid, const struct command_message *message)
{
	struct commands *commands = engine->commands;
	struct bytes_buffer body = {0};
	enum wire_op_kind needed =
		message->topic >= TOPIC_CRITICAL ? OP_FENCING_SETTING : OP_COMMAND;
	struct unsent *unsent;

	if (!node_some_cannot_read(engine, needed)) {
		command_message_encode(message, &body);
		node_send_bytes(engine, uuid, OP_COMMAND, &body);
		return;
	}
	commands->unsent =
		memory_resize(commands->unsent, (commands->unsent_count + 1) * sizeof(*unsent));
	unsent = &commands->unsent[commands->unsent_count++];
	ulog_uuid_copy(unsent->uuid, uuid);
	unsent->message = *message;
}

bool claims_try(struct engine *engine, struct claim *claim, const char *uuid,
		const struct command_message *message)
{
	if (claim->runner || engine->now_ms < claim->again_ms || !claims_may_begin(engine))
		return false;
	claim->again_ms = engine->now_ms + CLAIM_AGAIN_MS;
	claims_send(engine, uuid, message);
	return true;
}

void claims_run(struct engine *engine, struct claim *claim, struct engine_command command)
{
	command.serial = claim->serial = ++engine->commands->last_serial;
	engine->ports.run_command(engine->ports.context, &command);
}

struct fence_target *claims_need_target(struct engine *engine, uint32_t node)
{
	struct commands *commands = engine->commands;

	for (size_t i = 0; i < commands->target_count; i++)
		if (commands->targets[i].node == node)
			return &commands->targets[i];
	if (commands->target_count == VIEW_NODES_MAX)
		return NULL;
	commands->targets = memory_resize(commands->targets, (commands->target_count + 1) *
								     sizeof(*commands->targets));
	commands->targets[commands->target_count] = (struct fence_target){.node = node};
	return &commands->targets[commands->target_count++];
}

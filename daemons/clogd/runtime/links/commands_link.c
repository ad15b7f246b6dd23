/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/commands_link.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/pacemaker.h"
#include "daemons/clogd/process/program.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/tasks/fence_task.h"

#define FENCE_NICENESS (-10) /* writes may be waiting for it */
#define EVENT_NICENESS 10

/* In runtime->commands, until it is done. */
struct command_run {
	struct work work; /* first */
	struct lane lane;
	struct command_run *next;
	struct runtime *runtime;
	enum { RUN_FENCE, RUN_EVENT, RUN_CHECK } purpose;
	uint64_t serial;           /* of the command, or of the proposal */
	char uuid[ULOG_UUID_SIZE]; /* of the proposal */
	struct program program;
	const char *refusal; /* static; if not NULL, the program is not run */
	bool lacks_check;    /* the fence-command has no such mode, so it is not run either */
};

static void run(struct work *work)
{
	struct command_run *command = (struct command_run *)work;
	struct program *program = &command->program;

	if (command->purpose != RUN_EVENT && pacemaker_is_running())
		command->refusal = *command->runtime->options->fence_command
					   ? "Pacemaker runs here, and does the fencing: remove "
					     "'fence-command' from clogd.conf"
					   : "Pacemaker runs here, and does the fencing, which "
					     "clogd cannot check";
	if (command->refusal)
		text_append(program->words, sizeof(program->words), "%s", command->refusal);
	else if (command->lacks_check)
		program->has_succeeded = true;
	else
		program_run(program, PROGRAM_SOCKET);
}

static void done(struct work *work)
{
	struct command_run *command = (struct command_run *)work;
	const struct program *program = &command->program;
	struct runtime *runtime = command->runtime;
	struct command_run **link = &runtime->commands;
	struct vote vote = {.agrees = program->has_succeeded && !command->refusal};

	while (*link != command)
		link = &(*link)->next;
	*link = command->next;
	if (!vote.agrees)
		(void)vote_refuse(&vote, "%s", program->words);
	if (command->purpose == RUN_CHECK)
		engine_prepared(runtime->engine, runtime_now_ms(runtime), command->uuid,
				command->serial, &vote);
	else
		engine_command_ended(runtime->engine, runtime_now_ms(runtime), command->serial,
				     vote.agrees, program->words);
	program_free(&command->program);
	free(command);
}

static void submit(struct runtime *runtime, struct command_run *command, uint64_t serial)
{
	command->work = (struct work){.run = run, .done = done};
	command->runtime = runtime;
	command->serial = serial;
	command->next = runtime->commands;
	runtime->commands = command;
	workers_submit(runtime->workers, &command->lane, &command->work);
}

static void add_id(struct program *program, uint32_t node)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%" PRIu32, node);
	program_add_argument(program, id);
}

/* A node that has left Corosync's node list has only its ID. */
static void add_name(struct program *program, const struct group_votes *votes, uint32_t node)
{
	for (size_t i = 0; i < VIEW_NODES_MAX; i++)
		if (votes->ids[i] == node && *votes->names[i]) {
			program_add_argument(program, votes->names[i]);
			return;
		}
	add_id(program, node);
}

void commands_link_run(void *context, const struct engine_command *order)
{
	struct runtime *runtime = context;
	struct command_run *command = memory_new(1, sizeof(*command));
	struct program *program = &command->program;
	const struct group_votes *votes = group_votes(runtime->group);

	command->purpose = order->event ? RUN_EVENT : RUN_FENCE;
	if (!order->event) {
		program_init(program, runtime->options->fence_command, order->limit_ms,
			     FENCE_NICENESS);
		add_name(program, votes, order->node);
		add_id(program, order->node);
	} else {
		program_init(program, runtime->options->event_command, order->limit_ms,
			     EVENT_NICENESS);
		program_add_argument(program, order->event);
		if (order->node)
			add_name(program, votes, order->node);
		else
			program_add_argument(program, log_name(order->uuid));
		program_add_argument(program, order->message);
	}
	submit(runtime, command, order->serial);
}

void commands_link_stop(void *context, uint64_t serial)
{
	const struct runtime *runtime = context;

	for (const struct command_run *at = runtime->commands; at; at = at->next)
		if (at->purpose != RUN_CHECK && at->serial == serial)
			program_stop(&at->program);
}

void commands_link_stop_all(struct runtime *runtime)
{
	for (const struct command_run *at = runtime->commands; at; at = at->next)
		program_stop(&at->program);
}

static bool is_check(const struct proposal *proposal)
{
	struct json_object *json =
		proposal->kind == PROPOSAL_TASK ? json_tokener_parse(proposal->text) : NULL;
	bool is_so = strcmp(json_string(json, "task"), FENCE_TASK_CHECK) == 0;

	json_object_put(json);
	return is_so;
}

/* Otherwise the check would leave out a node. */
static bool knows_all_nodes(const struct group_votes *votes)
{
	for (size_t i = 0; i < votes->nodes; i++)
		if (i == VIEW_NODES_MAX || !votes->ids[i])
			return false;
	return true;
}

static bool is_program(const char *path)
{
	struct stat file;

	return stat(path, &file) == 0 && S_ISREG(file.st_mode) && access(path, X_OK) == 0;
}

bool commands_link_check(struct runtime *runtime, const char *uuid, uint64_t serial,
			 const struct proposal *proposal)
{
	const struct group_votes *votes = group_votes(runtime->group);
	const char *path = runtime->options->fence_command;
	struct command_run *command;

	if (!is_check(proposal))
		return false;
	command = memory_new(1, sizeof(*command));
	command->purpose = RUN_CHECK;
	ulog_uuid_copy(command->uuid, uuid);
	/* The rest of the time is for the vote. */
	program_init(&command->program, path, proposal->timeout_ms / 10 * 9, 0);
	program_add_argument(&command->program, "--check");
	for (size_t i = 0; i < VIEW_NODES_MAX; i++)
		if (votes->ids[i] && votes->ids[i] != group_node(runtime->group))
			add_name(&command->program, votes, votes->ids[i]);
	if (!*path)
		command->refusal = "its clogd has no 'fence-command': set that in clogd.conf, and "
				   "restart clogd";
	else if (!knows_all_nodes(votes))
		command->refusal = "Corosync's node list has a node without a 'nodeid', or more "
				   "nodes than clogd supports";
	else if (!fence_task_can_check(path) && !is_program(path))
		command->refusal = "its 'fence-command' is missing, or not executable";
	else
		command->lacks_check = !fence_task_can_check(path);
	submit(runtime, command, serial);
	return true;
}

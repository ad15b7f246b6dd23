/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the fence-command for each node that something waits for, until one run succeeds or the node is back.
 *
 * A success counts only if the run was never stopped. It is stopped as soon as the node is seen again, or this one may have missed
 * that. So it never stands for a later life of the node: that cannot write before every member has answered its daemon.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "cluster/engine/commands/commands_internal.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/split_brain.h"
#include "common/planted.h"

/* After this node has got quorum. The others may still be booting, or the network may come back for one after the other. */
#define LATECOMERS_MS 20000
/* After a failure. The node on which it failed waits longer each time, so another one gets its chance. */
#define PAUSE_MS     2000
#define PAUSE_MAX_MS 30000
/* Between the turns of two halves. They notice the partition at slightly different times, and a run takes a moment to stop. */
#define TURN_GAP_MS 10000

static bool is_back(const struct engine *engine, uint32_t node)
{
	return node_sees(engine, node) || membership_is_member(engine->membership, node);
}

bool fence_is_due(const struct engine *engine, uint32_t node)
{
	uint64_t quorate_ms = engine->commands->quorate_ms;

	return quorate_ms && engine->now_ms >= quorate_ms + LATECOMERS_MS &&
	       !is_back(engine, node) && split_brain_awaits_fencing(engine, node);
}

/*
 * How long a run may take that begins now; 0: none may begin. Where both halves of a cluster have quorum, they take turns, and a
 * run ends within its turn. The half with the lowest node ID begins.
 */
static uint32_t find_limit(const struct engine *engine)
{
	uint32_t limit_ms = engine->settings.fence_timeout_ms;
	uint64_t turn_ms = (uint64_t)limit_ms + TURN_GAP_MS;
	const struct nodelist others = split_brain_other_half(engine);
	const struct nodelist ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	uint64_t passed_ms;

	if (!others.count || engine->settings.breaks_ties || PLANTED(FENCE_AT_ONCE))
		return limit_ms;
	if (!engine->commands->split_ms || !ring.count)
		return 0;
	passed_ms = engine->now_ms + 1 - engine->commands->split_ms;
	if ((passed_ms / turn_ms % 2 == 0) != (ring.nodes[0] < others.nodes[0]) ||
	    passed_ms % turn_ms > limit_ms / 2)
		return 0;
	return limit_ms - (uint32_t)(passed_ms % turn_ms);
}

/* --- the list of runs --- */

static void note_begin(struct engine *engine, uint32_t node, uint32_t runner)
{
	struct commands *commands = engine->commands;

	if (commands->fencing_count == FENCINGS_KEPT)
		memmove(commands->fencings, commands->fencings + 1,
			--commands->fencing_count * sizeof(commands->fencings[0]));
	commands->fencings[commands->fencing_count++] = (struct engine_fencing){
		.node = node, .runner = runner, .state = COMMAND_BEGUN, .begun_ms = engine->now_ms};
	node_report(engine, REPORT_NOTICE, "fencing node %u: node %u runs the fence-command", node,
		    runner);
}

static void note_end(struct engine *engine, struct fence_target *target, enum command_step state,
		     const char *words)
{
	struct commands *commands = engine->commands;

	for (size_t i = 0; i < commands->fencing_count; i++) {
		struct engine_fencing *fencing = &commands->fencings[i];

		if (fencing->node != target->node || fencing->state != COMMAND_BEGUN)
			continue;
		fencing->state = state;
		fencing->ended_ms = engine->now_ms;
		(void)snprintf(fencing->words, sizeof(fencing->words), "%s", words);
	}
	node_report(engine, state == COMMAND_FAILED ? REPORT_ERROR : REPORT_NOTICE,
		    "fencing node %u: the fence-command on node %u %s%s%s", target->node,
		    target->claim.runner,
		    state == COMMAND_SUCCEEDED ? "has succeeded"
		    : state == COMMAND_FAILED  ? "has failed"
					       : "was stopped",
		    *words ? ": " : "", words);
	target->claim.runner = 0;
}

/* --- this node's run --- */

static bool is_under_way(const struct fence_target *target)
{
	return target->claim.serial || target->has_succeeded;
}

static void cancel(struct engine *engine, struct fence_target *target)
{
	if (target->claim.serial)
		engine->ports.stop_command(engine->ports.context, target->claim.serial);
	target->claim.serial = 0;
	target->has_succeeded = false;
}

/* The claim ends here at once, because the message may be lost. */
static void end(struct engine *engine, struct fence_target *target, enum command_step step,
		const char *words)
{
	struct command_message message = {TOPIC_FENCE, step, .node = target->node};
	uint64_t pause_ms = PAUSE_MS;

	cancel(engine, target);
	target->failures = step == COMMAND_FAILED ? target->failures + 1 : 0;
	for (unsigned int i = 0; i < target->failures && pause_ms < PAUSE_MAX_MS; i++)
		pause_ms *= 2;
	target->claim.again_ms =
		engine->now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
	(void)snprintf(message.text, sizeof(message.text), "%s", words);
	note_end(engine, target, step, message.text);
	claims_send(engine, "", &message);
}

static void begin(struct engine *engine, struct fence_target *target)
{
	uint32_t limit_ms = find_limit(engine);

	/* A claim of the daemon before this one may be ordered late. */
	if (engine->settings.has_fence_command && limit_ms && claims_may_begin(engine) &&
	    fence_is_due(engine, target->node))
		claims_run(engine, &target->claim,
			   (struct engine_command){.node = target->node, .limit_ms = limit_ms});
	else
		end(engine, target, COMMAND_STOPPED, "the cluster has changed");
}

/* While Corosync forms a new ring, nobody can tell what waits. The run goes on, and its success is kept. */
static void follow_run(struct engine *engine, struct fence_target *target)
{
	if (is_back(engine, target->node) && !PLANTED(LATE_FENCING))
		end(engine, target, COMMAND_STOPPED, "the node is back");
	else if (engine->quorum_said == QUORUM_NO)
		end(engine, target, COMMAND_STOPPED, "quorum was lost");
	else if (!claims_may_begin(engine) || is_back(engine, target->node))
		return;
	else if (target->has_succeeded && fenced_confirm(engine, target->node) == 0)
		end(engine, target, COMMAND_SUCCEEDED, target->words);
	else if (!split_brain_awaits_fencing(engine, target->node))
		end(engine, target, COMMAND_STOPPED, "nothing waits for that node any more");
}

void fence_follow(struct engine *engine)
{
	struct commands *commands = engine->commands;

	if (engine->quorum_said != QUORUM_UNSURE && !split_brain_other_half(engine).count)
		commands->split_ms = 0;
	else if (engine->quorum_said == QUORUM_YES && !commands->split_ms)
		commands->split_ms = engine->now_ms + 1;
	for (size_t i = 0; i < commands->target_count; i++) {
		struct fence_target *target = &commands->targets[i];

		if (is_under_way(target))
			follow_run(engine, target);
		else if (is_back(engine, target->node))
			target->failures = 0;
		else if (fence_is_due(engine, target->node) && find_limit(engine))
			(void)claims_try(engine, &target->claim, "",
					 &(struct command_message){TOPIC_FENCE, COMMAND_BEGUN,
								   .node = target->node});
	}
}

bool fence_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words)
{
	for (size_t i = 0; i < engine->commands->target_count; i++) {
		struct fence_target *target = &engine->commands->targets[i];

		if (target->claim.serial != serial)
			continue;
		target->claim.serial = 0;
		target->has_succeeded = has_succeeded;
		(void)snprintf(target->words, sizeof(target->words), "%s", words);
		if (!has_succeeded)
			end(engine, target, COMMAND_FAILED, words);
		return true;
	}
	return false;
}

/* --- all nodes --- */

void fence_hear(struct engine *engine, uint32_t origin, const struct command_message *message)
{
	struct fence_target *target = claims_need_target(engine, message->node);
	bool is_own = origin == engine->settings.node;

	if (!target)
		return;
	if (message->step == COMMAND_BEGUN && !target->claim.runner &&
	    !(is_own && message->value)) {
		target->claim.runner = origin;
		note_begin(engine, target->node, origin);
		if (is_own)
			begin(engine, target);
	} else if (message->step != COMMAND_BEGUN && message->step != COMMAND_KNOWN &&
		   target->claim.runner == origin && !is_own) {
		note_end(engine, target, message->step, message->text);
		if (target->claim.again_ms < engine->now_ms + PAUSE_MS)
			target->claim.again_ms = engine->now_ms + PAUSE_MS;
	}
}

void fence_drop_claims(struct engine *engine, uint32_t runner)
{
	for (size_t i = 0; i < engine->commands->target_count; i++) {
		struct fence_target *target = &engine->commands->targets[i];

		if (!target->claim.runner || (runner && target->claim.runner != runner))
			continue;
		if (is_under_way(target))
			end(engine, target, COMMAND_STOPPED, "its node was out of the cluster");
		else
			note_end(engine, target, COMMAND_STOPPED,
				 "its daemon has left the cluster");
		assert(!is_under_way(target));
	}
}

/* The value tells this repetition from a new claim, should the run have ended when it comes back. */
void fence_tell_joiner(struct engine *engine)
{
	for (size_t i = 0; i < engine->commands->target_count; i++) {
		const struct fence_target *target = &engine->commands->targets[i];

		if (is_under_way(target))
			claims_send(engine, "",
				    &(struct command_message){TOPIC_FENCE, COMMAND_BEGUN,
							      .node = target->node, .value = 1});
	}
}

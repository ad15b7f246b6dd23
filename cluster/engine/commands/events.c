/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the event-command when a trouble begins or ends. Nothing waits for it, and a run that fails is not repeated. */
#include <inttypes.h>
#include <stdio.h>

#include "cluster/engine/commands/commands_internal.h"
#include "cluster/engine/hangs/hangs.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_status.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/peers/split_brain.h"
#include "common/memory.h"
#include "common/text_append.h"

#define LIMIT_MS    60000
#define RUNNING_MAX 8 /* on one node: an array may take a leg of every mirror with it */
/* A node that is up again, and whose daemon does not come, is not fenced. So it needs an administrator. */
#define NO_DAEMON_MS 60000
/* Nodes boot at different times, and a partitioned node is usually fenced before that. */
#define NO_QUORUM_MS 60000

/* The names of the events with which a trouble begins and ends. NULL: that is not reported. */
static const char *const names[TOPICS][2] = {
	[TOPIC_DEGRADED] = {"mirror-degraded", "mirror-whole"},
	[TOPIC_HANG] = {"disk-hangs", NULL},
	[TOPIC_COMPARISON] = {"verify-found", NULL},
	[TOPIC_UNFENCED] = {"fencing-needed", "fencing-ended"},
	[TOPIC_CRITICAL] = {"mirror-critical", "mirror-recovered"},
};

static const enum command_topic mirror_topics[] = {TOPIC_DEGRADED, TOPIC_HANG, TOPIC_COMPARISON,
						   TOPIC_CRITICAL};
#define MIRROR_TOPICS (sizeof(mirror_topics) / sizeof(mirror_topics[0]))

struct mirror_events {
	struct event topics[TOPICS]; /* only those of mirror_topics are used */
};

/* --- how things stand. Each sets the value and the text of the message, or leaves them if it cannot tell --- */

/* A leg that is only being copied, as when it was added, neither begins the trouble nor ends it. */
static void judge_legs(const struct engine *engine, const char *uuid, struct command_message *now)
{
	struct engine_leg_status legs[LEGS_MAX];
	uint64_t missed;
	size_t count = legs_status(engine, uuid, legs, &missed);
	const struct legs_flaws flaws = legs_find_flaws(legs, count);

	if (flaws.unused)
		text_append(now->text, sizeof(now->text), "leg %zu %s", flaws.unused,
			    legs[flaws.unused - 1].offline ? "was taken out of use"
							   : "has failed, and is not in use");
	else if (legs_log_is_in_memory(engine, uuid))
		text_append(now->text, sizeof(now->text),
			    "its log has failed, and is kept in memory");
	else if (flaws.bad_spare)
		text_append(now->text, sizeof(now->text), "leg %zu, a spare, has failed",
			    flaws.bad_spare);
	if (*now->text) {
		now->value = 1;
	} else if (count && !flaws.is_copying && !legs_resync_is_finishing(engine, uuid)) {
		now->value = 0;
		text_append(now->text, sizeof(now->text), "all its legs are in use, with all data");
	}
}

static void judge_comparison(const struct engine *engine, const char *uuid,
			     struct command_message *now)
{
	const struct comparison *last = comparisons_find(engine, uuid);

	if (!last)
		return;
	now->value = last->differing || last->unreadable ? last->said_s | 1ULL << 63 : 0;
	text_append(now->text, sizeof(now->text),
		    "'clogctl verify' has found %" PRIu64
		    " regions in which the legs differ, and %" PRIu64 " with bad sectors",
		    last->differing, last->unreadable);
}

static bool is_in_use(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state && !regionlog_is_unused(state);
}

static void judge_mirror(const struct engine *engine, const char *uuid, struct command_message *now)
{
	if (now->topic == TOPIC_CRITICAL)
		critical_judge(engine, uuid, now);
	else if (!is_in_use(engine, uuid))
		return;
	else if (now->topic == TOPIC_DEGRADED)
		judge_legs(engine, uuid, now);
	else if (now->topic == TOPIC_HANG)
		now->value = hangs_describe(engine, uuid, now->text, sizeof(now->text));
	else
		judge_comparison(engine, uuid, now);
}

static void judge_node(const struct engine *engine, struct fence_target *target,
		       struct command_message *now)
{
	if (!split_brain_awaits_fencing(engine, target->node)) {
		target->awaited_ms = now->value = 0;
		text_append(now->text, sizeof(now->text), "node %u %s", target->node,
			    membership_is_member(engine->membership, target->node)
				    ? "is back in the cluster"
				    : "has been fenced");
		return;
	}
	if (!target->awaited_ms)
		target->awaited_ms = engine->now_ms;
	if (fence_is_due(engine, target->node) ||
	    engine->now_ms >= target->awaited_ms + NO_DAEMON_MS)
		now->value = 1;
	text_append(now->text, sizeof(now->text),
		    node_sees(engine, target->node)
			    ? "node %u is up without clogd: mirrors wait until that runs, or the "
			      "node is fenced"
			    : "node %u has failed: mirrors wait until it is fenced",
		    target->node);
}

/* --- this node --- */

static const char *name_of(const struct command_message *message)
{
	return names[message->topic][message->value == 0];
}

/* Returns whether it has sent a claim. */
static bool follow(struct engine *engine, struct event *event, const char *uuid,
		   const struct command_message *now, bool has_room)
{
	event->is_due = event->is_due || now->value != event->seen;
	event->seen = now->value;
	if (!event->claim.runner && !name_of(now))
		event->reported = 0;
	if (!event->claim.runner && event->seen == event->reported)
		event->is_due = false;
	return event->is_due && has_room && *now->text && name_of(now) &&
	       claims_try(engine, &event->claim, uuid, now);
}

static struct event *need_of_mirror(struct engine *engine, const char *uuid,
				    enum command_topic topic)
{
	struct mirror *mirror = mirror_need(engine, uuid);

	if (!mirror->events)
		mirror->events = memory_new(1, sizeof(*mirror->events));
	return &mirror->events->topics[topic];
}

static bool is_idle(const struct mirror_events *events)
{
	for (size_t i = 0; i < MIRROR_TOPICS; i++) {
		const struct event *event = &events->topics[mirror_topics[i]];

		if (event->claim.runner || event->reported || event->seen)
			return false;
	}
	return true;
}

/* Returns how many claims it has sent. */
static unsigned int follow_mirror(struct engine *engine, const char *uuid, bool has_room)
{
	unsigned int claims = 0;

	for (size_t i = 0; i < MIRROR_TOPICS; i++) {
		enum command_topic topic = mirror_topics[i];
		const struct mirror_events *events = mirror_find(engine, uuid)->events;
		struct command_message now = {topic, COMMAND_BEGUN,
					      .value = events ? events->topics[topic].seen : 0};

		judge_mirror(engine, uuid, &now);
		if (events || now.value)
			claims += follow(engine, need_of_mirror(engine, uuid, topic), uuid, &now,
					 has_room);
	}
	return claims;
}

/* Without quorum nothing can be agreed on, and perhaps no node has quorum. So each node reports that by itself. */
static void follow_quorum(struct engine *engine)
{
	struct commands *commands = engine->commands;
	struct event *event = &commands->quorum;

	if (engine->quorum_said == QUORUM_YES)
		commands->inquorate_ms = event->seen = 0;
	else if (!commands->inquorate_ms)
		commands->inquorate_ms = engine->now_ms + 1;
	else if (engine->now_ms >= commands->inquorate_ms + NO_QUORUM_MS && engine->mirrors.count)
		event->seen = 1;
	if (event->seen == event->reported || event->claim.serial)
		return;
	event->reported = event->seen;
	claims_run(engine, &event->claim,
		   (struct engine_command){
			   .limit_ms = LIMIT_MS,
			   .node = engine->settings.node,
			   .event = event->seen ? "quorum-lost" : "quorum-regained",
			   .uuid = "",
			   .message = event->seen ? "this node has had no quorum for a minute: its "
						    "writes wait, and no mirror starts on it"
						  : "this node has quorum again"});
}

void events_follow(struct engine *engine)
{
	struct commands *commands = engine->commands;
	unsigned int running = commands->running_events;

	follow_quorum(engine);
	if (!claims_may_begin(engine) || engine->now_ms < commands->informed_ms)
		return;
	/* These are few, and urgent. */
	for (size_t i = 0; i < commands->target_count; i++) {
		struct fence_target *target = &commands->targets[i];
		struct command_message now = {TOPIC_UNFENCED, COMMAND_BEGUN, .node = target->node,
					      .value = target->event.seen};

		judge_node(engine, target, &now);
		(void)follow(engine, &target->event, "", &now, true);
	}
	for (size_t i = 0; i < replica_log_count(engine->replica); i++) {
		const struct regionlog *state = replica_log(engine->replica, i);

		if (!regionlog_is_unused(state))
			running += follow_mirror(engine, state->uuid, running < RUNNING_MAX);
	}
	/* A mirror that starts on no node has no state. */
	for (size_t i = 0; i < engine->mirrors.count; i++) {
		const struct mirror *mirror = mirror_at(engine, i);

		if (mirror->critical && !is_in_use(engine, mirror->uuid))
			running += follow_mirror(engine, mirror->uuid, running < RUNNING_MAX);
	}
}

/* --- all nodes --- */

/* `uuid` is "" for a node's. */
typedef void visitor(struct engine *engine, struct event *event, const char *uuid,
		     struct command_message *about, const void *argument);

static void visit_all(struct engine *engine, visitor *visit, const void *argument)
{
	for (size_t i = 0; i < engine->commands->target_count; i++) {
		struct fence_target *target = &engine->commands->targets[i];

		visit(engine, &target->event, "",
		      &(struct command_message){TOPIC_UNFENCED, .node = target->node}, argument);
	}
	for (size_t i = 0; i < engine->mirrors.count; i++) {
		const struct mirror *mirror = mirror_at(engine, i);

		if (!mirror->events)
			continue;
		for (size_t j = 0; j < MIRROR_TOPICS; j++)
			visit(engine, &mirror->events->topics[mirror_topics[j]], mirror->uuid,
			      &(struct command_message){.topic = mirror_topics[j]}, argument);
		if (is_idle(mirror->events))
			MIRROR_FREE_PART(engine, mirror->uuid, events);
	}
}

static void begin(struct engine *engine, struct event *event, const char *uuid,
		  const struct command_message *message)
{
	engine->commands->running_events++;
	event->running = message->value;
	claims_run(engine, &event->claim,
		   (struct engine_command){.limit_ms = LIMIT_MS,
					   .node = message->node,
					   .event = name_of(message),
					   .uuid = uuid,
					   .message = message->text});
}

void events_hear(struct engine *engine, uint32_t origin, const char *uuid,
		 const struct command_message *message)
{
	struct fence_target *target =
		message->node ? claims_need_target(engine, message->node) : NULL;
	bool is_own = origin == engine->settings.node;
	struct event *event;

	if (message->node && !target)
		return;
	event = target ? &target->event : need_of_mirror(engine, uuid, message->topic);
	if (message->step == COMMAND_KNOWN) {
		if (engine->now_ms < engine->commands->informed_ms)
			event->reported = event->seen = message->value;
	} else if (message->step == COMMAND_BEGUN) {
		if (event->claim.runner || event->reported == message->value || !name_of(message) ||
		    (is_own && !engine->settings.has_event_command))
			return;
		event->claim.runner = origin;
		if (is_own)
			begin(engine, event, uuid, message);
	} else if (!is_own) {
		event->reported = message->value;
		if (event->claim.runner == origin)
			event->claim.runner = 0;
	}
}

struct ending {
	uint64_t serial;
	bool has_succeeded;
	const char *words;
};

static void end(struct engine *engine, struct event *event, const char *uuid,
		struct command_message *about, const void *argument)
{
	const struct ending *ending = argument;

	if (event->claim.serial != ending->serial)
		return;
	engine->commands->running_events--;
	event->claim = (struct claim){0};
	about->value = event->reported = event->running;
	about->step = ending->has_succeeded ? COMMAND_SUCCEEDED : COMMAND_FAILED;
	claims_send(engine, uuid, about);
	if (!ending->has_succeeded)
		node_report(engine, REPORT_WARNING, "%s%sthe event-command has failed for %s: %s",
			    node_log_name(uuid), *uuid ? ": " : "", name_of(about), ending->words);
}

void events_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words)
{
	struct claim *quorum = &engine->commands->quorum.claim;

	if (quorum->serial == serial) {
		quorum->serial = 0;
		if (!has_succeeded)
			node_report(engine, REPORT_WARNING, "the event-command has failed: %s",
				    words);
	}
	visit_all(engine, end, &(struct ending){serial, has_succeeded, words});
}

/* This node's own runs go on. */
static void drop_claim(struct engine *engine, struct event *event, const char *uuid,
		       struct command_message *about, const void *argument)
{
	uint32_t runner = *(const uint32_t *)argument;

	(void)engine, (void)uuid, (void)about;
	if (event->claim.serial)
		return;
	if (!runner)
		*event = (struct event){0};
	else if (event->claim.runner == runner)
		event->claim.runner = 0;
}

void events_drop_claims(struct engine *engine, uint32_t runner)
{
	visit_all(engine, drop_claim, &runner);
}

/* What is being reported counts as reported for a joiner. If that run is lost, the nodes that were here repeat it. */
static void tell(struct engine *engine, struct event *event, const char *uuid,
		 struct command_message *about, const void *argument)
{
	(void)argument;
	about->step = COMMAND_KNOWN;
	about->value = event->claim.serial ? event->running : event->reported;
	if (event->claim.serial ||
	    (about->value && !event->claim.runner && membership_is_server(engine->membership)))
		claims_send(engine, uuid, about);
}

void events_tell_joiner(struct engine *engine)
{
	visit_all(engine, tell, NULL);
}

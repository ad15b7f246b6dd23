/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * On which nodes a mirror is critical. Each node tells the others of itself, so that a node without an event-command is heard too,
 * and a mirror that is critical on all nodes is one event.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster/engine/commands/commands.h"
#include "cluster/engine/commands/commands_internal.h"
#include "cluster/engine/node/mirror.h"
#include "common/memory.h"
#include "common/text_append.h"

/* Other nodes may be about to say the same, and an attempt that has failed may be repeated. */
#define GATHER_MS 10000
/* A daemon that has just started takes longer to find out which mirrors are critical. */
#define JOINER_MS 90000

struct critical_nodes {
	struct nodelist nodes;          /* those that have left stay, until they say otherwise */
	uint64_t settled_ms;            /* nothing is concluded before */
	char reason[COMMAND_TEXT_SIZE]; /* of the node that has said so last */
	uint32_t reason_of;
};

static bool is_told(const struct engine *engine, const struct mirror *mirror)
{
	return mirror->critical && nodelist_has(&mirror->critical->nodes, engine->settings.node);
}

/* A message that is lost is sent again at the next call. */
void commands_tell_critical(struct engine *engine, const struct uuidmap *critical)
{
	if (!claims_may_begin(engine))
		return;
	for (size_t i = 0; i < engine->mirrors.count; i++) {
		const struct mirror *mirror = mirror_at(engine, i);

		if (is_told(engine, mirror) && !uuidmap_find(critical, mirror->uuid))
			claims_send(engine, mirror->uuid,
				    &(struct command_message){.topic = TOPIC_CRITICAL_HERE});
		if (mirror->critical && !mirror->critical->nodes.count && !mirror->events)
			MIRROR_FREE_PART(engine, mirror->uuid, critical);
	}
	for (size_t i = 0; i < critical->count; i++) {
		const struct engine_critical *mirror = uuidmap_at(critical, i);
		struct command_message message = {TOPIC_CRITICAL_HERE, .value = 1};

		if (is_told(engine, mirror_find(engine, mirror->uuid)))
			continue;
		text_append(message.text, sizeof(message.text), "%s", mirror->reason);
		claims_send(engine, mirror->uuid, &message);
	}
}

void critical_hear(struct engine *engine, uint32_t origin, const char *uuid,
		   const struct command_message *message)
{
	struct mirror *mirror = mirror_need(engine, uuid);

	if (!mirror->critical)
		mirror->critical = memory_new(1, sizeof(*mirror->critical));
	mirror->critical->settled_ms = engine->now_ms + GATHER_MS;
	if (!message->value) {
		nodelist_drop(&mirror->critical->nodes, origin);
		return;
	}
	nodelist_add(&mirror->critical->nodes, origin);
	mirror->critical->reason_of = origin;
	(void)snprintf(mirror->critical->reason, COMMAND_TEXT_SIZE, "%s", message->text);
}

/* The joiner knows nothing of what was said before. So all nodes forget it, and say again what still holds. */
void critical_follow_joiner(struct engine *engine)
{
	struct critical_nodes *critical;

	FOR_EACH_PART(engine, critical, critical) {
		critical->nodes.count = 0;
		critical->settled_ms = engine->now_ms + JOINER_MS;
	}
}

void critical_judge(const struct engine *engine, const char *uuid, struct command_message *now)
{
	const struct critical_nodes *critical = mirror_find(engine, uuid)->critical;
	size_t member_count;
	const uint32_t *members = membership_members(engine->membership, &member_count);
	char nodes[COMMAND_TEXT_SIZE / 2] = "";
	size_t count = 0;

	if (!critical || engine->now_ms < critical->settled_ms)
		return;
	if (!critical->nodes.count) {
		now->value = 0;
		text_append(now->text, sizeof(now->text),
			    "it works again, or has been stopped, where it was critical");
		return;
	}
	for (size_t i = 0; i < member_count; i++)
		if (nodelist_has(&critical->nodes, members[i]))
			text_append(nodes, sizeof(nodes), "%s%" PRIu32, count++ ? "," : "",
				    members[i]);
	if (!count)
		return;
	/* Other nodes are another event. */
	now->value = bytes_hash(BYTES_HASH_START, nodes, strlen(nodes)) | 1;
	text_append(now->text, sizeof(now->text), "on node%s %s", count > 1 ? "s" : "", nodes);
	if (count > 1 || !nodelist_has(&critical->nodes, critical->reason_of))
		text_append(now->text, sizeof(now->text), "; node %" PRIu32 " said",
			    critical->reason_of);
	text_append(now->text, sizeof(now->text), ": %s", critical->reason);
}

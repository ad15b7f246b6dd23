/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/comparisons.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"

#define TOLD       UINT64_MAX
#define SERVER_MS  2000 /* for the server to say the same */
#define ORDERED_MS 5000 /* what has not come back by then was lost */

struct compared {
	char uuid[ULOG_UUID_SIZE];
	struct comparison last;
	uint64_t tell_ms; /* when this node says it; TOLD: all have heard it */
};

const struct comparison *comparisons_find(const struct engine *engine, const char *uuid)
{
	const struct compared *record = mirror_find(engine, uuid)->compared;

	return record ? &record->last : NULL;
}

bool comparisons_have_differences(const struct engine *engine, const char *uuid)
{
	const struct comparison *last = comparisons_find(engine, uuid);

	return last && last->differing;
}

/* NULL: there are too many. */
static struct compared *need(struct engine *engine, const char *uuid)
{
	struct compared *record = mirror_find(engine, uuid)->compared;

	if (record || engine->compared_count == COMPARISONS_MAX)
		return record;
	engine->compared_count++;
	record = memory_new(1, sizeof(*record));
	ulog_uuid_copy(record->uuid, uuid);
	mirror_need(engine, record->uuid)->compared = record;
	return record;
}

static bool is_later(const struct comparison *one, const struct comparison *other)
{
	return one->said_s != other->said_s ? one->said_s > other->said_s : one->node > other->node;
}

static void take(const struct engine *engine, struct compared *record,
		 const struct comparison *comparison)
{
	struct bytes_buffer buffer = {0};

	record->last = *comparison;
	comparison_encode(comparison, &buffer);
	node_save_bytes(engine, SAVED_COMPARISON, record->uuid, &buffer);
}

void comparisons_recall(struct engine *engine, const char *uuid,
			const struct comparison *comparison)
{
	struct compared *record = need(engine, uuid);

	if (!record || !is_later(comparison, &record->last))
		return;
	record->last = *comparison;
	record->tell_ms = TOLD; /* until this node has the state */
}

int comparisons_add(struct engine *engine, const char *uuid, const struct comparison *comparison)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct compared *record = need(engine, uuid);
	struct comparison said = *comparison;

	if (!record)
		return -ENOSPC;
	said.node = engine->settings.node;
	if (state && said.regions < state->region_count)
		said.ended_s = record->last.ended_s;
	/* It is the latest, whatever the clocks of the nodes say. */
	if (said.said_s <= record->last.said_s)
		said.said_s = record->last.said_s + 1;
	take(engine, record, &said);
	record->tell_ms = engine->now_ms;
	comparisons_follow(engine);
	return 0;
}

void comparisons_forget_findings(struct engine *engine, const char *uuid)
{
	struct compared *record = mirror_find(engine, uuid)->compared;
	struct comparison later;

	if (!record || !(record->last.unreadable || record->last.differing))
		return;
	later = record->last;
	later.unreadable = later.differing = 0;
	later.said_s++;
	take(engine, record, &later);
}

void comparisons_hear(struct engine *engine, const struct wire_op *op)
{
	struct compared *record = need(engine, op->uuid);

	if (!record || is_later(&record->last, &op->comparison))
		return;
	if (is_later(&op->comparison, &record->last))
		take(engine, record, &op->comparison);
	record->tell_ms = TOLD;
}

void comparisons_tell_again(struct engine *engine)
{
	uint64_t tell_ms = engine->now_ms;
	struct compared *record;

	if (!membership_is_server(engine->membership))
		tell_ms += SERVER_MS;
	FOR_EACH_PART(engine, compared, record)
		record->tell_ms = tell_ms;
}

static void tell(struct engine *engine, const struct compared *record)
{
	struct wire_op op = {.kind = OP_COMPARED, .comparison = record->last};

	ulog_uuid_copy(op.uuid, record->uuid);
	node_send(engine, NULL, &op);
}

void comparisons_follow(struct engine *engine)
{
	struct compared *record;

	if (node_is_frozen(engine))
		return;
	FOR_EACH_PART(engine, compared, record) {
		if (engine->now_ms < record->tell_ms)
			continue;
		tell(engine, record);
		record->tell_ms = engine->now_ms + ORDERED_MS;
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/regionwatch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

struct regionwatch {
	uint64_t number; /* 0: the place is free */
	char uuid[ULOG_UUID_SIZE];
	uint32_t region;
	uint64_t begun_ms;
	bool disturbed;  /* the region may have been written */
	uint64_t ticket; /* of the message that ends it; 0: not sent yet */
	uint64_t call;
	/* That message has come back, at this time; and these nodes may still have marks to send. */
	uint64_t ordered_ms;
	uint32_t slot_users;
};

/* For nodes to give up their slots: a daemon may hang. */
#define SLOT_USERS_MS 2000

/* There only while there is a watch. */
struct watches {
	struct regionwatch places[REGIONWATCH_MAX];
};

static struct regionwatch *find(const struct engine *engine, uint64_t number)
{
	for (size_t i = 0; engine->watches && i < REGIONWATCH_MAX; i++)
		if (engine->watches->places[i].number == number)
			return &engine->watches->places[i];
	return NULL;
}

static void free_if_unused(struct engine *engine)
{
	for (size_t i = 0; i < REGIONWATCH_MAX; i++)
		if (engine->watches->places[i].number)
			return;
	regionwatch_free(engine);
}

/* Whoever waits for it gets an answer. */
static void end(const struct engine *engine, struct regionwatch *watch, bool quiet)
{
	uint64_t call = watch->ticket ? watch->call : 0;

	*watch = (struct regionwatch){0};
	if (call)
		engine->ports.watched(engine->ports.context, call, quiet);
}

void regionwatch_free(struct engine *engine)
{
	free(engine->watches);
	engine->watches = NULL;
}

/* --- begin --- */

/* Its kernel may write without a mark that all know of. */
static bool is_unaccountable(const struct regionlog_node *node)
{
	return node->opaque || node->lost;
}

static int judge(const struct engine *engine, const char *uuid, uint32_t region)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct locallog *log = locallog_find(engine, uuid);

	if (!log || !log->active)
		return -ENOENT;
	/* Until it is attached, the table may turn out to have other legs than those that the state describes. */
	if (instance_is_attaching(log->active) || node_is_frozen(engine) || !state ||
	    state->failed || state->unread_slots)
		return -EAGAIN;
	for (size_t i = 0; i < state->node_count; i++)
		if (is_unaccountable(&state->nodes[i]))
			return -EAGAIN;
	if (region >= state->region_count || !regionlog_in_sync(state, region))
		return -ENODATA;
	for (size_t i = 0; i < state->node_count; i++)
		if (regionset_contains(state->nodes[i].primary_only, region))
			return -ENODATA;
	return regionlog_is_marked(state, region) ? -EBUSY : 0;
}

static struct regionwatch *need_place(struct engine *engine)
{
	struct regionwatch *oldest;

	if (!engine->watches)
		engine->watches = memory_new(1, sizeof(*engine->watches));
	oldest = &engine->watches->places[0];
	for (size_t i = 1; i < REGIONWATCH_MAX; i++)
		if (engine->watches->places[i].number < oldest->number)
			oldest = &engine->watches->places[i];
	end(engine, oldest, false);
	return oldest;
}

int regionwatch_begin(struct engine *engine, const char *uuid, uint32_t region, uint64_t *watch)
{
	int error = judge(engine, uuid, region);
	struct regionwatch *place;

	if (error)
		return error;
	place = need_place(engine);
	place->number = *watch = ++engine->last_watch;
	ulog_uuid_copy(place->uuid, uuid);
	place->region = region;
	place->begun_ms = engine->now_ms;
	return 0;
}

/* --- end --- */

int regionwatch_end(struct engine *engine, uint64_t watch, uint64_t call)
{
	struct regionwatch *place = watch ? find(engine, watch) : NULL;
	struct locallog *log = place ? locallog_find(engine, place->uuid) : NULL;

	if (!place || place->ticket)
		return -ENOENT;
	if (!log || place->disturbed) {
		*place = (struct regionwatch){0};
		free_if_unused(engine);
		return -EBUSY;
	}
	place->call = call;
	place->ticket = ++log->ticket;
	if (PLANTED(UNPROVEN_DIFFERENCE)) {
		end(engine, place, true);
		free_if_unused(engine);
		return 0;
	}
	node_send_simple(engine, log, OP_UPDATE, place->ticket);
	return 0;
}

/* These leave a region that is in sync and unmarked as it is. */
static bool spares(const struct wire_op *op, uint32_t region)
{
	if (op->kind == OP_UPDATE && op->slot_news != SLOT_LOST) {
		for (uint32_t i = 0; i < op->region_count; i++)
			if (op->regions[i] == region)
				return false;
		return true;
	}
	return op->kind == OP_WORK || op->kind == OP_WANT || op->kind == OP_SLOT ||
	       replica_ignores(op->kind);
}

bool regionwatch_is_end(const struct wire_op *op)
{
	return op->kind == OP_UPDATE && op->ticket && op->region_count + op->other_count == 0;
}

/* True when all marks that had been answered before the watch ended are ordered. */
static bool has_heard_all(const struct engine *engine, struct regionwatch *watch, uint32_t origin,
			  const struct wire_op *op)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);

	if (origin == engine->settings.node && op->kind == OP_UPDATE && watch->ticket &&
	    op->ticket == watch->ticket) {
		watch->ordered_ms = engine->now_ms;
		watch->slot_users = UINT32_MAX;
	}
	if (!watch->slot_users)
		return false;
	watch->slot_users &= state && !PLANTED(WATCH_BESIDE_SLOTS) ? state->slot_users : 0;
	return !watch->slot_users || watch->disturbed;
}

void regionwatch_hear(struct engine *engine, uint32_t origin, const struct wire_op *op)
{
	for (size_t i = 0; i < REGIONWATCH_MAX; i++) {
		struct regionwatch *watch = &engine->watches->places[i];

		if (!watch->number || (op->uuid[0] && strcmp(op->uuid, watch->uuid) != 0))
			continue;
		watch->disturbed = watch->disturbed || !spares(op, watch->region);
		if (has_heard_all(engine, watch, origin, op))
			end(engine, watch, !watch->disturbed && !node_is_frozen(engine));
		else if (engine->now_ms >= watch->begun_ms + REGIONWATCH_MS)
			end(engine, watch, false);
	}
	free_if_unused(engine);
}

void regionwatch_follow(struct engine *engine)
{
	if (!engine->watches)
		return;
	for (size_t i = 0; i < REGIONWATCH_MAX; i++) {
		struct regionwatch *watch = &engine->watches->places[i];

		if (watch->slot_users && engine->now_ms >= watch->ordered_ms + SLOT_USERS_MS)
			end(engine, watch, false);
	}
	free_if_unused(engine);
}

void regionwatch_doubt(struct engine *engine)
{
	for (size_t i = 0; engine->watches && i < REGIONWATCH_MAX; i++)
		end(engine, &engine->watches->places[i], false);
	regionwatch_free(engine);
}

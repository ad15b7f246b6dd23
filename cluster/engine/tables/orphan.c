/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/orphan.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/newtable.h"
#include "common/memory.h"
#include "common/planted.h"

#define FLUSH_MS 5000

/* Lasts until its flush has ended, so that the answer is not taken for that of a later flush. */
struct orphan {
	struct orphan *next;
	uint64_t give_up_ms; /* UINT64_MAX: the request no longer waits for the flush */
	struct ulog_request request;
};

static struct orphan **find(struct engine *engine, const char *uuid)
{
	struct orphan **at = &engine->orphans;

	while (*at && strcmp((*at)->request.uuid, uuid) != 0)
		at = &(*at)->next;
	return at;
}

static bool is_waiting(const struct orphan *orphan)
{
	return orphan->give_up_ms != UINT64_MAX;
}

static void detach(struct engine *engine, const struct ulog_request *request, bool flushed)
{
	struct locallog *log = locallog_find(engine, request->uuid);

	if (!flushed)
		peers_unsync_own(engine, request->uuid);
	/* Another thread of the kernel has reconnected meanwhile, so the table is suspended like any other. */
	if (log && log->active) {
		node_touch_log(engine, log);
		pending_add(engine, log, request, WAIT_REST, 0);
		return;
	}
	node_send_of(engine, request->uuid, OP_DETACH);
	if (newtable_may_follow_unheard(replica_find(engine->replica, request->uuid), NULL) &&
	    !reconciler_reads_go_on(engine, request->uuid))
		node_send_of(engine, request->uuid, OP_REPLACE);
	reply_error(engine, request, 0);
}

void orphan_end(struct engine *engine, const struct ulog_request *request)
{
	const struct regionlog_node *own = node_own_part(engine, request->uuid);
	const struct locallog *log = locallog_find(engine, request->uuid);
	struct orphan *orphan = *find(engine, request->uuid);

	/* The kernel has repeated the request. */
	if (orphan && is_waiting(orphan) && orphan->request.luid == request->luid) {
		orphan->request = *request;
		return;
	}
	if (!engine->ports.flush_legs || !own || regionset_is_empty(own->marked) ||
	    PLANTED(CLEAN_UNFLUSHED)) {
		detach(engine, request, true);
		return;
	}
	/* Its answer would be taken for that of a later one. */
	if (orphan || (log && marks_is_flushing(log))) {
		detach(engine, request, false);
		return;
	}
	orphan = memory_new(1, sizeof(*orphan));
	orphan->give_up_ms = engine->now_ms + FLUSH_MS;
	orphan->request = *request;
	orphan->next = engine->orphans;
	engine->orphans = orphan;
	engine->ports.flush_legs(engine->ports.context, request->uuid);
}

bool orphan_flushed(struct engine *engine, const char *uuid, int result)
{
	struct orphan **at = find(engine, uuid);
	struct orphan *orphan = *at;

	if (!orphan)
		return false;
	*at = orphan->next;
	if (is_waiting(orphan))
		detach(engine, &orphan->request, result >= 0);
	free(orphan);
	return true;
}

void orphan_follow(struct engine *engine)
{
	for (struct orphan *orphan = engine->orphans; orphan; orphan = orphan->next) {
		if (engine->now_ms < orphan->give_up_ms)
			continue;
		orphan->give_up_ms = UINT64_MAX;
		detach(engine, &orphan->request, false);
	}
}

void orphan_free_all(struct engine *engine)
{
	while (engine->orphans) {
		struct orphan *orphan = engine->orphans;

		engine->orphans = orphan->next;
		free(orphan);
	}
}

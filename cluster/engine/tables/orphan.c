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

struct orphan {
	struct orphan *next;
	uint64_t since_ms;
	struct ulog_request request;
};

static void detach(struct engine *engine, const struct ulog_request *request, bool flushed)
{
	if (!flushed)
		peers_unsync_own(engine, request->uuid);
	node_send_of(engine, request->uuid, OP_DETACH);
	if (newtable_may_follow_unheard(replica_find(engine->replica, request->uuid), NULL) &&
	    !reconciler_reads_go_on(engine, request->uuid))
		node_send_of(engine, request->uuid, OP_REPLACE);
	reply_error(engine, request, 0);
}

static void end(struct engine *engine, struct orphan **at, bool flushed)
{
	struct orphan *orphan = *at;

	*at = orphan->next;
	detach(engine, &orphan->request, flushed);
	free(orphan);
}

void orphan_end(struct engine *engine, const struct ulog_request *request)
{
	const struct regionlog_node *own = node_own_part(engine, request->uuid);
	const struct locallog *log = locallog_find(engine, request->uuid);
	struct orphan *orphan;

	if (!engine->ports.flush_legs || !own || regionset_is_empty(own->marked) ||
	    PLANTED(CLEAN_UNFLUSHED)) {
		detach(engine, request, true);
		return;
	}
	/* Its answer would be taken for that of a later one. */
	if (log && marks_is_flushing(log)) {
		detach(engine, request, false);
		return;
	}
	orphan = memory_new(1, sizeof(*orphan));
	orphan->since_ms = engine->now_ms;
	orphan->request = *request;
	orphan->next = engine->orphans;
	engine->orphans = orphan;
	engine->ports.flush_legs(engine->ports.context, request->uuid);
}

bool orphan_flushed(struct engine *engine, const char *uuid, int result)
{
	for (struct orphan **at = &engine->orphans; *at; at = &(*at)->next)
		if (strcmp((*at)->request.uuid, uuid) == 0) {
			end(engine, at, result >= 0);
			return true;
		}
	return false;
}

void orphan_follow(struct engine *engine)
{
	for (struct orphan **at = &engine->orphans; *at;)
		if (engine->now_ms >= (*at)->since_ms + FLUSH_MS)
			end(engine, at, false);
		else
			at = &(*at)->next;
}

void orphan_free_all(struct engine *engine)
{
	while (engine->orphans) {
		struct orphan *orphan = engine->orphans;

		engine->orphans = orphan->next;
		free(orphan);
	}
}

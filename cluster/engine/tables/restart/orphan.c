/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/restart/orphan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/disk/label_check.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/log/newtable.h"
#include "common/memory.h"
#include "common/planted.h"

#define FLUSH_MS 5000

struct orphan {
	struct orphan *next;
	uint64_t flush; /* the serial number of the one that the request waits for */
	uint64_t check; /* the ticket of the check of the labels that follows; 0: none has begun */
	uint64_t give_up_ms;
	struct ulog_request request;
};

static struct orphan *find(const struct engine *engine, const struct ulog_request *request)
{
	for (struct orphan *orphan = engine->orphans; orphan; orphan = orphan->next)
		if (orphan->request.luid == request->luid &&
		    strcmp(orphan->request.uuid, request->uuid) == 0)
			return orphan;
	return NULL;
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
	struct orphan *orphan = find(engine, request);

	/* The kernel has repeated the request. */
	if (orphan) {
		orphan->request = *request;
		return;
	}
	if (!engine->ports.flush_legs || !own || regionset_is_empty(own->marked) ||
	    PLANTED(CLEAN_UNFLUSHED)) {
		detach(engine, request, true);
		return;
	}
	orphan = memory_new(1, sizeof(*orphan));
	orphan->give_up_ms = engine->now_ms + FLUSH_MS;
	orphan->request = *request;
	orphan->next = engine->orphans;
	engine->orphans = orphan;
	orphan->flush = node_flush_legs(engine, request->uuid);
}

static void end_wait(struct engine *engine, struct orphan **at, bool flushed)
{
	struct orphan *orphan = *at;

	*at = orphan->next;
	if (!locallog_find(engine, orphan->request.uuid))
		label_check_forget(engine, orphan->request.uuid);
	detach(engine, &orphan->request, flushed);
	free(orphan);
}

void orphan_flushed(struct engine *engine, uint64_t serial, int result)
{
	struct orphan **at = &engine->orphans;

	while (*at && (*at)->flush != serial)
		at = &(*at)->next;
	if (*at && result >= 0)
		(*at)->check = label_check_begin(engine, (*at)->request.uuid);
	if (*at && !(*at)->check)
		end_wait(engine, at, result >= 0);
}

/* The check of the labels leaves out a leg that was just dropped, although the table may have written to another disk there. */
static bool has_outdated_legs(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state &&
	       legs_of_table(engine, uuid, &(struct logargs){.devices_id = state->devices_id})
		       .are_outdated;
}

void orphan_follow(struct engine *engine)
{
	for (struct orphan **at = &engine->orphans; *at;) {
		int result = (*at)->check
				     ? label_check_result(engine, (*at)->request.uuid, (*at)->check)
				     : -EINPROGRESS;

		if (result != -EINPROGRESS || engine->now_ms >= (*at)->give_up_ms)
			end_wait(engine, at,
				 result == 0 && !has_outdated_legs(engine, (*at)->request.uuid));
		else
			at = &(*at)->next;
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

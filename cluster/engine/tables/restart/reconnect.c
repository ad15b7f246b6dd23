/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/restart/reconnect.h"

#include <limits.h>
#include <stdlib.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"

/*
 * In rounds of housekeeping, not in time: a daemon that stood still has not read what came meanwhile. The kernel repeats a
 * RESUME that was lost as often as needed, so the first one is awaited for as long as the log has a table. But no RESUME follows
 * an answer that came too late for its CTR, so the wait for further ones ends after 20 s.
 */
#define ROUNDS_UNLIMITED  UINT_MAX
#define ROUNDS_FOR_RESUME 40
/* The request that followed a RESUME may have come from another thread of the kernel. */
#define ROUNDS_AFTER_RESUME 2

struct reconnect {
	char uuid[ULOG_UUID_SIZE];
	unsigned int resumes_due; /* each thread of the kernel reconnects by itself */
	unsigned int rounds_left;
	/*
	 * No request has followed the answer to the latest RESUME. The kernel ignores an answer once it has repeated the request,
	 * and that repetition may be lost. Only its next request shows that the answer has counted.
	 */
	bool is_unconfirmed;
};

static bool guard(const struct engine *engine, const char *uuid, bool is_open)
{
	return !engine->ports.guard_reconnect ||
	       engine->ports.guard_reconnect(engine->ports.context, uuid, is_open);
}

bool reconnect_begin(struct engine *engine, const char *uuid)
{
	struct reconnect *reconnect = mirror_find(engine, uuid)->reconnect;

	if (!reconnect) {
		if (!guard(engine, uuid, true))
			return false;
		engine->reconnect_count++;
		reconnect = memory_new(1, sizeof(*reconnect));
		ulog_uuid_copy(reconnect->uuid, uuid);
		mirror_need(engine, reconnect->uuid)->reconnect = reconnect;
	}
	reconnect->resumes_due++;
	reconnect->rounds_left = ROUNDS_UNLIMITED;
	return true;
}

/* CTR may begin another reconnect. The mirror target never sends IS_CLEAN, nor a request that wants no answer. */
static bool can_confirm(const struct ulog_request *request)
{
	return request->type != ULOG_CTR && request->type != ULOG_IS_CLEAN && !request->unanswered;
}

void reconnect_hear(struct engine *engine, const struct ulog_request *request)
{
	struct reconnect *reconnect = mirror_find(engine, request->uuid)->reconnect;

	if (!reconnect)
		return;
	if (request->type != ULOG_RESUME) {
		if (can_confirm(request) &&
		    !pending_has_resume(locallog_find(engine, request->uuid)))
			reconnect->is_unconfirmed = false;
		return;
	}
	reconnect->is_unconfirmed = true;
	if (reconnect->resumes_due)
		reconnect->resumes_due--;
	reconnect->rounds_left = reconnect->resumes_due ? ROUNDS_FOR_RESUME : ROUNDS_AFTER_RESUME;
}

void reconnect_follow(struct engine *engine)
{
	struct reconnect *reconnect;

	/* A daemon that stops does not listen any more, so it cannot tell. */
	if (engine->quiescing)
		return;
	FOR_EACH_PART(engine, reconnect, reconnect) {
		const struct locallog *log = locallog_find(engine, reconnect->uuid);
		bool has_table = log && log->instances;

		if (reconnect->rounds_left == ROUNDS_UNLIMITED) {
			if (!has_table)
				reconnect->rounds_left = ROUNDS_FOR_RESUME;
		} else if (pending_has_resume(log) || (has_table && reconnect->is_unconfirmed)) {
			if (reconnect->rounds_left < ROUNDS_AFTER_RESUME)
				reconnect->rounds_left = ROUNDS_AFTER_RESUME;
		} else if (--reconnect->rounds_left == 0) {
			(void)guard(engine, reconnect->uuid, false);
			engine->reconnect_count--;
			MIRROR_FREE_PART(engine, reconnect->uuid, reconnect);
		}
	}
}

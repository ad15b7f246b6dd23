/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait for quorum, the cluster's state or their instance: started over when it is there. */
#include <stdlib.h>

#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/requests.h"
#include "cluster/engine/tables/othermirror.h"
#include "cluster/engine/tables/tables.h"

static bool is_ready(const struct engine *engine, const struct pending *pending)
{
	const struct locallog *log = locallog_find(engine, pending->request.uuid);
	const struct instance *instance = log ? instance_find(log, pending->request.luid) : NULL;

	if (pending->request.type == ULOG_CTR)
		return !tables_is_early(engine, &pending->request, pending->since_ms);
	if (node_is_frozen(engine))
		return false;
	if (!instance)
		return true;
	if (pending->request.type == ULOG_RESUME)
		return (legs_may_begin(engine, log->uuid, instance) ||
			identity_is_not_live(engine, log->uuid, instance)) &&
		       !othermirror_is_awaited(engine, instance) &&
		       !identity_is_awaited(engine, instance) &&
		       instance->state != INSTANCE_OPENING && !instance_is_ending(instance) &&
		       (!log->active || log->active == instance ||
			log->active->state == INSTANCE_ACTIVE);
	return instance->state != INSTANCE_OPENING && !instance_is_attaching(instance) &&
	       !instance_is_reconnecting(instance) &&
	       !recovery_awaits_repair(log, &pending->request) &&
	       !resync_barrier_must_wait(engine, log, &pending->request, pending->since_ms);
}

static struct pending *take_ready(struct engine *engine, struct locallog *log)
{
	for (struct pending **at = &log->pending; *at; at = &(*at)->next) {
		struct pending *pending = *at;

		if (pending->wait != WAIT_STATE || !is_ready(engine, pending))
			continue;
		*at = pending->next;
		return pending;
	}
	return NULL;
}

/* One that is started over may end its log or wake another: so each search begins anew. */
void requests_start_over(struct engine *engine)
{
	struct locallog *log = engine->logs;

	engine->any_queued = false;
	while (log) {
		struct pending *pending = take_ready(engine, log);

		if (!pending) {
			engine->any_queued = engine->any_queued || pending_has(log, WAIT_STATE);
			log = log->next;
			continue;
		}
		engine->asked_ms = pending->since_ms;
		requests_dispatch(engine, &pending->request);
		free(pending);
		log = engine->logs;
	}
}

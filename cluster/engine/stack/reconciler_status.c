/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a change of legs is waiting for, in the cluster and on this node. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/stack/reconciler_internal.h"
#include "common/text_append.h"

bool reconciler_has_next_table(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->change.state == CHANGE_SUSPENDED;
}

static size_t list_unattended(const struct engine *engine, const struct mirror_record *record,
			      uint32_t nodes[VIEW_NODES_MAX])
{
	const struct legs_watch *watch = legs_find_watch(engine, record->uuid);
	size_t count = 0;

	if (!watch ||
	    !reconciler_waits_for_unattended(engine, watch, record->entry.layout.devices_id))
		return 0;
	for (; count < watch->unattended.nodes.count; count++)
		nodes[count] = watch->unattended.nodes.nodes[count];
	return count;
}

static size_t list_with_former_legs(const struct regionlog *state, struct nodelist offers,
				    uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < state->node_count && count < VIEW_NODES_MAX; i++)
		if (regionlog_has_its_devices(&state->nodes[i]) &&
		    !nodelist_has(&offers, state->nodes[i].node))
			nodes[count++] = state->nodes[i].node;
	return count;
}

static size_t list_not_resumed(const struct engine *engine, const struct regionlog *state,
			       bool begun, uint32_t nodes[VIEW_NODES_MAX])
{
	const struct legs_watch *watch = legs_find_watch(engine, state->uuid);
	const struct locallog *log = locallog_find(engine, state->uuid);
	const bool writes_already =
		log && log->active && log->active->in_place.step == IN_PLACE_TELLING;
	size_t count = 0;

	for (size_t i = 0; i < state->node_count && count < VIEW_NODES_MAX; i++) {
		const struct regionlog_node *node = &state->nodes[i];

		if ((begun ? node->replaces : node->holds) ||
		    (node->node == engine->settings.node && watch &&
		     !legs_table_is_settled(watch) && !writes_already))
			nodes[count++] = node->node;
	}
	return count;
}

/* The nodes of each list wait for those of the list before, so only the first list that is not empty is to blame. */
size_t reconciler_changing_nodes(const struct engine *engine, const char *uuid,
				 uint32_t nodes[VIEW_NODES_MAX])
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct legs_readers readers = legs_find_readers(engine, uuid);
	size_t count = 0;
	bool begun;

	if (record && state && readers.kind != READERS_UNHEARD)
		count = list_unattended(engine, record, nodes);
	if (count > 0)
		return count;
	memcpy(nodes, readers.nodes.nodes, readers.nodes.count * sizeof(nodes[0]));
	if (readers.kind != READERS_NONE || !record || !state)
		return readers.nodes.count;
	/* The first node that uses the new legs does so only after all others have released the former ones. */
	begun = state->devices_id == record->entry.layout.devices_id;
	if (!begun)
		count = list_with_former_legs(
			state, reconciler_offers(engine, uuid, record->entry.layout.devices_id),
			nodes);
	return count ? count : list_not_resumed(engine, state, begun, nodes);
}

static const char *const waits[] = {
	[CHANGE_WAIT_NONE] = NULL,
	[CHANGE_WAIT_QUORUM] = "this node to be part of a cluster with quorum",
	[CHANGE_WAIT_RESTART] = "clogd, which is stopping, to run again on this node",
	[CHANGE_WAIT_UNHEARD] = ("clogd on other nodes to find out which legs their kernels use: "
				 "start it where it does not run"),
	[CHANGE_WAIT_UNATTENDED] = "clogd to run again on a node where the mirror was suspended",
	[CHANGE_WAIT_FENCING] =
		"a failed node to be fenced, because it may still read the former legs",
	[CHANGE_WAIT_FORMER_LEGS] = "other nodes to stop using the former legs",
	[CHANGE_WAIT_LOOK] = "the disks of this node to be checked",
	[CHANGE_WAIT_FIRST_LEG] = "the leg that all reads use to work on this node",
	[CHANGE_WAIT_CATCH_UP] = "clogd to catch up with the cluster after a stall",
};

/* NULL: nothing in particular. */
static const char *cure_for_error(const struct engine *engine, const struct legs_watch *watch)
{
	const struct legs_heard *own = legs_find_heard(watch, engine->settings.node);

	if (*watch->change.cause && !*watch->change.refusal)
		return NULL;
	if (watch->change.error == -EBUSY)
		return "the mirror to be resumed, or its loaded table cleared: somebody else has "
		       "begun to change it";
	if (watch->change.error == -EAGAIN)
		return "the other nodes to use the same legs as its new table";
	if (watch->change.error == -ENOPKG)
		return "the kernel modules dm-delay and dm-zero to be loaded";
	if (own && own->view.failing & LEGS_CANNOT_KEEP)
		return "this node to save which legs are in use";
	if (watch->change.error == -ENXIO)
		return "a disk that is absent on this node, or is not the right one";
	return *watch->change.refusal ? "clogd to accept the next table" : NULL;
}

/* NULL: nothing in particular. The helper's RESUME may wait for a node that has turned up since the helper was started. */
static const char *describe_helper(const struct engine *engine, const char *uuid)
{
	enum legs_readers_kind readers = legs_find_readers(engine, uuid).kind;

	if (readers != READERS_NONE)
		return waits[readers == READERS_UNHEARD ? CHANGE_WAIT_UNHEARD
							: CHANGE_WAIT_FENCING];
	return engine->ports.describe_change
		       ? engine->ports.describe_change(engine->ports.context, uuid)
		       : NULL;
}

static void describe_error(const struct engine *engine, const struct legs_watch *watch, char *text,
			   size_t size)
{
	const char *cure = cure_for_error(engine, watch);

	if (cure)
		(void)snprintf(text, size, "%s", cure);
	else
		(void)snprintf(text, size, "another attempt, as the last one failed: %s",
			       *watch->change.cause ? watch->change.cause
						    : strerror(-watch->change.error));
}

static bool is_changing(const struct legs_watch *watch)
{
	return watch && watch->change.state != CHANGE_SETTLED;
}

static bool has_failed(const struct legs_watch *watch)
{
	return is_changing(watch) && watch->change.error;
}

const char *reconciler_refusal(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return has_failed(watch) && *watch->change.refusal ? watch->change.refusal : NULL;
}

const char *reconciler_next_failed(const struct engine *engine, size_t *cursor)
{
	const struct legs_watch *watch;

	while (*cursor < engine->mirrors.count)
		if ((watch = mirror_at(engine, (*cursor)++)->legs) && has_failed(watch))
			return watch->uuid;
	return NULL;
}

bool reconciler_is_changing(const struct engine *engine, const char *uuid)
{
	return is_changing(legs_find_watch(engine, uuid));
}

static bool awaits_helper_in_place(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);
	const struct in_place *change = log && log->active ? &log->active->in_place : NULL;

	return change && ((change->step == IN_PLACE_PREPARING && change->awaits_saves) ||
			  (change->step == IN_PLACE_OFFERED && change->awaits_labels));
}

bool reconciler_describe_wait(const struct engine *engine, const char *uuid, char *text,
			      size_t size)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const char *wait;
	bool has_helper;

	if (!is_changing(watch))
		return false;
	has_helper = legs_helper_is_running(watch);
	wait = has_helper || awaits_helper_in_place(engine, uuid) ? describe_helper(engine, uuid)
								  : NULL;
	if (watch->change.error) {
		describe_error(engine, watch, text, size);
		/* The last error may be long over while this attempt hangs. */
		if (wait)
			text_append(text, size, "; the present attempt waits for %s", wait);
		return true;
	}
	if (!wait)
		wait = has_helper ? "device-mapper to change the table"
				  : waits[watch->change.waits_for];
	if (wait)
		(void)snprintf(text, size, "%s", wait);
	return wait;
}

bool reconciler_describe_unreadable(const struct engine *engine, const char *uuid, char *text,
				    size_t size)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!watch || !record || watch->change.waits_for != CHANGE_WAIT_FIRST_LEG)
		return false;
	(void)snprintf(text, size,
		       "leg %u, %s, cannot be read on this node: the mirror stays suspended until "
		       "it works",
		       record->entry.layout.places[0] + 1,
		       record->entry.layout.complete == 1 ? "the only one with all data"
							  : "which reads would use");
	return true;
}

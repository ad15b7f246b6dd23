/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the status: which failures keep writes waiting. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

size_t legs_log_fails_on(const struct engine *engine, const char *uuid,
			 uint32_t nodes[VIEW_NODES_MAX])
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch ? legs_failing_on(engine, watch, LEGS_LOG_PLACE, nodes) : 0;
}

/* What the server would do (legs_propose.c), if these views were all. */
static enum legs_reason decide(const struct engine *engine, const struct legs_watch *watch,
			       const struct legs_view *views, size_t count)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_question question = {
		.configured = record ? record->entry.configured : watch->configured,
		.spares = record ? record->entry.spares : watch->spares,
		.record = record,
		.log_failed = state && state->failed,
		.views = views,
		.view_count = count,
	};
	struct legs_entry ignored;

	return count && question.configured ? legs_decide(&question, &ignored) : LEGS_STAY;
}

/* The change was decided before a node's save failed. That node does not follow, and the others wait for it. */
static bool is_change_unsaved(const struct engine *engine, const struct legs_watch *watch,
			      uint32_t node)
{
	uint32_t changing[VIEW_NODES_MAX];
	size_t count = legs_changing(engine, watch->uuid, changing);

	for (size_t i = 0; i < count; i++)
		if (changing[i] == node)
			return true;
	return false;
}

enum legs_reason legs_stuck(const struct engine *engine, const char *uuid, uint32_t *node)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	struct legs_view views[VIEW_NODES_MAX];
	size_t count = 0;

	for (size_t i = 0; watch && i < watch->heard_count && count < VIEW_NODES_MAX; i++) {
		const struct legs_view *view = &watch->heard[i].view;

		if (view->node == engine->settings.node &&
		    decide(engine, watch, view, 1) == LEGS_NONE_WORKS)
			return LEGS_NONE_WORKS;
		if (!membership_is_member(engine->membership, view->node))
			continue;
		if (view->failing & LEGS_CANNOT_KEEP) {
			*node = view->node;
			if (is_change_unsaved(engine, watch, *node))
				return LEGS_CANNOT_REMEMBER;
		}
		views[count++] = *view;
	}
	return watch && decide(engine, watch, views, count) == LEGS_CANNOT_REMEMBER
		       ? LEGS_CANNOT_REMEMBER
		       : LEGS_STAY;
}

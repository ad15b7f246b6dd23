/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of each leg, and why writes wait, for the status. */
#include "cluster/engine/legs/legs_status.h"

#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

/* A disk that needs a full copy is a spare, unless too few others are left to stand for the legs that are missing. */
static uint16_t missing_places(const struct mirror_record *record)
{
	const struct legs_entry *entry = &record->entry;
	uint16_t in_use = legs_places_in_use(&entry->layout);
	uint16_t missing = entry->offline | (legs_any_missing(record) ? ~entry->stale : 0);

	missing &= (uint16_t)(PLACE_BIT(entry->configured) - 1);
	for (uint8_t place = 0; __builtin_popcount(in_use | missing) < legs_wanted(entry); place++)
		missing |= PLACE_BIT(place);
	return missing;
}

static const char *leg_state(const struct mirror_record *record, uint8_t place)
{
	const struct legs_layout *layout = &record->entry.layout;

	for (uint8_t i = 0; i < layout->count; i++)
		if (layout->places[i] == place)
			return i < layout->complete ? "in use" : "copying";
	return missing_places(record) & PLACE_BIT(place) ? "not in use" : "spare";
}

static uint64_t count_missed(const struct engine *engine, const struct mirror_record *record)
{
	const struct regionlog *state = replica_find(engine->replica, record->uuid);
	uint64_t count = state ? state->region_count : 0;
	uint64_t known = record->missed_from < count ? record->missed_from : count;

	if (!legs_counts_missed(record))
		return 0;
	return regionset_count_range(record->missed, 0, known) + count - known;
}

void legs_note_replaced(struct engine *engine, const char *uuid, uint32_t devices_id,
			uint16_t places)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (!watch)
		return;
	watch->replaced = places;
	watch->replaced_id = devices_id;
}

size_t legs_status(const struct engine *engine, const char *uuid, struct engine_leg_status *legs,
		   uint64_t *missed)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint8_t count = record ? record->entry.configured : watch ? watch->views.configured : 0;

	*missed = record ? count_missed(engine, record) : 0;
	for (uint8_t place = 0; place < count; place++) {
		struct engine_leg_status *leg = &legs[place];

		*leg = (struct engine_leg_status){.state = "in use"};
		if (!record && place >= count - watch->views.spares)
			leg->state = "spare";
		if (record) {
			leg->state = leg_state(record, place);
			leg->offline = record->entry.offline & (1U << place);
			if (!(record->entry.readd & (1U << place)))
				leg->patience_ms = legs_patience_ms(
					engine->settings.return_after_ms, record->entry.returns);
		}
		leg->is_replaced = watch && record && watch->replaced & PLACE_BIT(place) &&
				   watch->replaced_id == record->entry.layout.devices_id;
		if (!watch || leg->offline)
			continue;
		legs_describe_obstacle(engine, watch, place, leg->obstacle, sizeof(leg->obstacle));
		leg->is_formatted = watch->disks[place].obstacle == OBSTACLE_SIGNATURE &&
				    !watch->disks[place].is_erasable;
		leg->failing_count = legs_failing_on(engine, watch, place, leg->failing_on);
	}
	return count;
}

bool legs_resync_is_finishing(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!state || !state->devices_id || !legs_are_handled(engine, uuid) ||
	    !legs_is_in_sync(state))
		return false;
	return !record || (record->entry.only_first_leg_valid && record->entry.layout.complete > 1);
}

void legs_report_dropped(struct engine *engine, const struct legs_watch *watch, uint16_t before,
			 bool seen)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t dropped = before & (uint16_t)~legs_in_use(engine, watch);

	if (!engine->ports.leg_went || !record)
		return;
	for (uint8_t place = 0; place < record->entry.configured; place++) {
		uint32_t nodes[VIEW_NODES_MAX];
		size_t count = record->entry.offline & (1U << place)
				       ? 0
				       : legs_failing_on(engine, watch, place, nodes);

		if (dropped & (1U << place))
			engine->ports.leg_went(engine->ports.context, watch->uuid, place,
					       seen ? nodes : NULL, count);
	}
}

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
		.configured = record ? record->entry.configured : watch->views.configured,
		.spares = record ? record->entry.spares : watch->views.spares,
		.record = record,
		.log_failed = state && state->failed,
		.views = views,
		.view_count = count,
	};
	struct legs_entry ignored;

	return count && question.configured ? legs_decide(&question, &ignored) : LEGS_STAY;
}

static bool contains(const uint32_t *nodes, size_t count, uint32_t node)
{
	for (size_t i = 0; i < count; i++)
		if (nodes[i] == node)
			return true;
	return false;
}

enum legs_reason legs_stuck(const struct engine *engine, const char *uuid, const uint32_t *changing,
			    size_t changing_count, uint32_t *node)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	struct legs_view views[VIEW_NODES_MAX];
	size_t count = 0;

	for (size_t i = 0; watch && i < watch->views.count && count < VIEW_NODES_MAX; i++) {
		const struct legs_view *view = &watch->views.heard[i].view;

		if (view->node == engine->settings.node &&
		    decide(engine, watch, view, 1) == LEGS_NONE_WORKS)
			return LEGS_NONE_WORKS;
		if (!membership_is_member(engine->membership, view->node))
			continue;
		if (view->failing & LEGS_CANNOT_KEEP) {
			*node = view->node;
			/* Its save failed after the change was decided. It does not follow, and the others wait for it. */
			if (contains(changing, changing_count, *node))
				return LEGS_CANNOT_REMEMBER;
		}
		views[count++] = *view;
	}
	return watch && decide(engine, watch, views, count) == LEGS_CANNOT_REMEMBER
		       ? LEGS_CANNOT_REMEMBER
		       : LEGS_STAY;
}

struct legs_flaws legs_find_flaws(const struct engine_leg_status *legs, size_t count)
{
	struct legs_flaws flaws = {0};

	for (size_t i = 0; i < count; i++) {
		flaws.is_copying = flaws.is_copying || strcmp(legs[i].state, "copying") == 0;
		if (strcmp(legs[i].state, "not in use") == 0)
			flaws.unused = i + 1;
		if (strcmp(legs[i].state, "spare") == 0 && legs[i].failing_count)
			flaws.bad_spare = i + 1;
	}
	return flaws;
}

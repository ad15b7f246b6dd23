/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node that is about to start a mirror lacks a disk that is in use. It cannot load a table with that disk, so the disk is
 * taken out of use first: by the server while other nodes use the mirror, else by this node.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"

static struct legs_question ask_alone(const struct engine *engine, const char *uuid,
				      const struct mirror_shape *shape, uint16_t absent,
				      struct legs_view *view)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct mirror_shape known = *shape;

	if (record)
		known.count = record->entry.configured;
	/* Nobody has tried the disks that are out of use on this node. */
	view->failing =
		(absent | ~legs_places_used(engine, uuid, shape)) & mirror_shape_places(&known);
	view->failing |= legs_judge_log_areas(engine, uuid, view->failing) & LEGS_LOG_BIT;
	return (struct legs_question){
		.now_ms = engine->now_ms,
		.present_id = record ? record->entry.layout.devices_id : shape->devices_id,
		.configured_id = shape->devices_id,
		.configured = known.count,
		.spares = record ? record->entry.spares : shape->spares,
		.record = record,
		.log_failed = shape->has_log && view->failing & LEGS_LOG_BIT,
		.views = view,
		.view_count = 1,
	};
}

bool legs_start_without(struct engine *engine, const char *uuid, const struct mirror_shape *shape,
			uint16_t absent)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct legs_watch *watch = legs_need_watch(engine, uuid);
	struct legs_view view = {.node = engine->settings.node};
	struct legs_question question = ask_alone(engine, uuid, shape, absent, &view);
	struct legs_message message = {.kind = LEGS_MESSAGE_CHANGE};
	enum legs_reason reason = legs_decide(&question, &message.entry);

	if (reason != LEGS_DROP && reason != LEGS_LOG_DROP)
		return reason != LEGS_NONE_WORKS;
	if (!legs_can_agree(engine) || node_is_frozen(engine) ||
	    engine->now_ms < watch->start_again_ms)
		return true;
	watch->start_again_ms = engine->now_ms + LEGS_AGAIN_MS;
	/* Also if nobody uses the mirror: older views would have the disks taken back as soon as this node is attached. */
	legs_send_message(engine, uuid,
			  &(struct legs_message){.kind = LEGS_MESSAGE_VIEW,
						 .table_id = question.present_id,
						 .configured = question.configured,
						 .spares = question.spares,
						 .failing = view.failing | LEGS_STARTING});
	if (state && regionlog_others_have_devices(state, 0))
		return true;
	node_report(engine, REPORT_WARNING,
		    "%s: a disk %s: the mirror starts without it (%u of %u legs in use)",
		    node_log_name(uuid),
		    absent & legs_suspects(engine, uuid) ? "may lack writes" : "is missing",
		    message.entry.layout.count, legs_wanted(&message.entry));
	legs_send_message(engine, uuid, &message);
	return true;
}

/* No look finds a mirror that is being removed or is gone, but neither the other nodes nor the next start may trust the leg. */
void legs_drop_suspects_at_stop(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);
	uint16_t failing = legs_failing_suspects(engine, watch, watch->look.failing);

	if (failing && (!log || (log->active && log->active->suspending)))
		(void)legs_start_without(engine, watch->uuid,
					 &legs_known_disks(engine, watch->uuid)->shape,
					 failing | watch->look.failing);
}

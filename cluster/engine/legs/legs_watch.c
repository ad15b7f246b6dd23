/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a struct legs_watch for each mirror, and the times at which something is due for it. */
#include "cluster/engine/legs/legs_internal.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/stack/stack.h"
#include "common/memory.h"

struct legs *legs_need(struct engine *engine)
{
	if (!engine->legs) {
		engine->legs = memory_new(1, sizeof(*engine->legs));
		engine->legs->due_ms = LEGS_NEVER;
	}
	return engine->legs;
}

struct legs_watch *legs_find_watch(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->legs;
}

struct legs_watch *legs_need_watch(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch)
		return watch;
	watch = memory_new(1, sizeof(*watch));
	ulog_uuid_copy(watch->uuid, uuid);
	watch->look_ms = watch->decide_ms = watch->views.alarm_ms = watch->live.ask_ms = LEGS_NEVER;
	(void)legs_need(engine);
	mirror_need(engine, watch->uuid)->legs = watch;
	return watch;
}

void legs_free(struct engine *engine)
{
	struct legs_watch *watch;

	if (!engine->legs)
		return;
	FOR_EACH_PART(engine, legs, watch) {
		free(watch->views.heard);
		free(watch);
	}
	record_table_free(&engine->legs->records);
	free(engine->legs);
	engine->legs = NULL;
}

const struct mirror_record *legs_next_record(const struct engine *engine, size_t *cursor)
{
	return engine->legs ? record_table_next(&engine->legs->records, cursor) : NULL;
}

const struct mirror_record *legs_find_record(const struct engine *engine, const char *uuid)
{
	return engine->legs ? record_table_find(&engine->legs->records, uuid) : NULL;
}

void legs_wake_at(struct engine *engine, uint64_t when_ms)
{
	struct legs *legs = legs_need(engine);

	if (when_ms < legs->due_ms)
		legs->due_ms = when_ms;
}

void legs_wake(struct engine *engine)
{
	legs_need(engine)->due_ms = engine->now_ms;
}

void legs_look_at(struct engine *engine, struct legs_watch *watch, uint64_t when_ms)
{
	if (when_ms < watch->look_ms)
		watch->look_ms = when_ms;
	legs_wake(engine);
}

void legs_decide_now(struct engine *engine, struct legs_watch *watch)
{
	watch->decide_ms = engine->now_ms;
	legs_wake(engine);
}

bool legs_are_switched_on(const struct engine *engine)
{
	return !engine->settings.leaves_legs_alone;
}

bool legs_are_followed(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record;

	if (legs_are_switched_on(engine))
		return true;
	record = legs_find_record(engine, uuid);
	return record &&
	       (!legs_is_as_configured(&record->entry) || legs_need_full_copy(&record->entry));
}

bool legs_are_off_on_any_node(const struct engine *engine)
{
	return membership_is_settled(engine->membership) && node_some_cannot_read(engine, OP_LEGS);
}

bool legs_can_agree(const struct engine *engine)
{
	return membership_is_settled(engine->membership) && !legs_are_off_on_any_node(engine);
}

bool legs_are_left_alone(const struct engine *engine)
{
	return !legs_are_switched_on(engine) ||
	       (membership_is_live(engine->membership) && legs_are_off_on_any_node(engine));
}

bool legs_are_handled(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct locallog *log = locallog_find(engine, uuid);
	/* Labels name the disks before the helper has looked at them. */
	bool is_labelled = log && log->instances && log->instances->args.kind == MIRROR_LABELLED;

	return (is_labelled || (watch && watch->views.configured)) && !legs_are_left_alone(engine);
}

uint16_t legs_in_use(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record ? legs_places_in_use(&record->entry.layout)
		      : (uint16_t)((1U << (watch->views.configured - watch->views.spares)) - 1);
}

const struct legs_heard *legs_find_heard(const struct legs_watch *watch, uint32_t node)
{
	for (size_t i = 0; i < watch->views.count; i++)
		if (watch->views.heard[i].view.node == node)
			return &watch->views.heard[i];
	return NULL;
}

void legs_want_check(struct engine *engine, struct legs_watch *watch)
{
	watch->target.serial++;
	legs_wake(engine);
}

bool legs_may_lack_disk(int error)
{
	return error == -ENXIO || error == -ENODEV || error == -EINVAL;
}

const struct instance *legs_active_table(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return log ? log->active : NULL;
}

bool legs_table_is_agreed(const struct engine *engine, const struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct locallog *log = locallog_find(engine, watch->uuid);

	return record && log && log->active &&
	       log->active->args.devices_id == record->entry.layout.devices_id;
}

void legs_want_layout(struct engine *engine, struct legs_watch *watch)
{
	legs_want_check(engine, watch);
	if (!legs_table_is_agreed(engine, watch))
		watch->target.reload_serial = 0;
}

void legs_want_reads(struct engine *engine, struct legs_watch *watch,
		     const struct legs_entry *entry)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);
	uint8_t before = watch->target.readable_legs;

	watch->target.readable_legs = stack_readable_legs(entry);
	if (watch->target.readable_legs != before && log && log->active &&
	    log->active->args.kind == MIRROR_LABELLED)
		legs_want_check(engine, watch);
}

void legs_want_reload(struct engine *engine, struct legs_watch *watch)
{
	legs_want_check(engine, watch);
	watch->target.reload_serial = watch->target.serial;
}

bool legs_helper_is_running(const struct legs_watch *watch)
{
	return watch->change.state == CHANGE_LOADING || watch->change.state == CHANGE_FINISHING ||
	       watch->change.state == CHANGE_RESUMING;
}

bool legs_table_is_settled(const struct legs_watch *watch)
{
	return watch->change.state == CHANGE_SETTLED &&
	       watch->change.target_serial == watch->target.serial;
}

bool legs_look_is_current(const struct legs_watch *watch)
{
	return watch->look.change_serial == watch->change.serial &&
	       !legs_helper_is_running(watch) && watch->change.state != CHANGE_SUSPENDED;
}

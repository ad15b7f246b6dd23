/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks in use that do not answer. They count as failing only when they are given up, or the legs change anyway. */
#include "cluster/engine/legs/legs_silent.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

void legs_give_up(struct engine *engine, const char *uuid, uint16_t places)
{
	struct legs_watch *watch =
		places ? legs_need_watch(engine, uuid) : legs_find_watch(engine, uuid);

	if (!watch)
		return;
	/* No write may be waiting for them, and then the kernel reports no error. */
	if (places & ~watch->given_up)
		legs_want_quick_look(engine, watch, false);
	watch->given_up = places;
}

void legs_note_hangs(struct engine *engine, const char *uuid, struct legs_hangs hangs)
{
	struct legs_watch *watch =
		hangs.anywhere ? legs_need_watch(engine, uuid) : legs_find_watch(engine, uuid);

	if (watch)
		watch->hangs = hangs;
}

uint16_t legs_hanging(const struct engine *engine, const struct legs_watch *watch)
{
	return watch->given_up |
	       (engine->now_ms < watch->hangs.until_ms ? watch->hangs.anywhere : 0);
}

bool legs_disk_hangs(const struct engine *engine, const char *uuid, const char *id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && legs_hanging(engine, watch) & legs_place_of(engine, uuid, id);
}

bool legs_await_dropped(const struct engine *engine, const struct legs_watch *watch)
{
	return legs_find_record(engine, watch->uuid) &&
	       LEGS_PLACES(legs_hanging(engine, watch)) & ~legs_in_use(engine, watch);
}

/* Each node has to load a table and complete its I/O for a change, so it should drop all bad disks at once. */
static bool is_change_ahead(const struct engine *engine, const struct legs_watch *watch)
{
	uint32_t nodes[VIEW_NODES_MAX];

	return watch->given_up || watch->log.has_failed || !legs_table_is_settled(watch) ||
	       legs_are_failing(engine, watch->uuid) ||
	       (!legs_log_is_in_memory(engine, watch->uuid) &&
		legs_failing_on(engine, watch, LEGS_LOG_PLACE, nodes) > 0);
}

uint16_t legs_still_awaited(const struct engine *engine, const struct legs_watch *watch,
			    const struct legs_sight *sight)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t in_use = record ? legs_places_in_use(&record->entry.layout)
				 : (uint16_t)((1U << (sight->configured - sight->spares)) - 1);

	if (!legs_log_is_in_memory(engine, watch->uuid))
		in_use |= LEGS_LOG_BIT;
	if (sight->errors || sight->is_changing || (sight->failing & in_use & ~sight->silent) ||
	    is_change_ahead(engine, watch))
		return 0;
	return sight->silent & in_use;
}

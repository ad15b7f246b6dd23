/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The own target can drop a leg in milliseconds, and a look by the helper takes much longer than that. So when writes wait for a
 * decision, the daemon first reads the log on each leg (disk/logprobe.h). If that shows which legs fail, it serves as this node's view,
 * and the helper looks afterwards. In all other cases the helper decides.
 *
 * The mirrors of an array fail together. So the helper's work for all of them waits until the last one has dropped its leg.
 */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"

#define HURRY_MS     500  /* after the last step of any mirror */
#define HURRY_MAX_MS 5000 /* after the last step of this one */

void legs_hurry(struct engine *engine, const char *uuid)
{
	legs_need_watch(engine, uuid)->quick.hurried_ms = engine->now_ms;
	engine->legs->hurry_until_ms = engine->now_ms + HURRY_MS;
}

uint64_t legs_after_hurry(const struct engine *engine, const struct legs_watch *watch,
			  uint64_t due_ms)
{
	uint64_t until_ms = watch->quick.hurried_ms ? watch->quick.hurried_ms + HURRY_MAX_MS : 0;

	if (engine->legs->hurry_until_ms < until_ms)
		until_ms = engine->legs->hurry_until_ms;
	return due_ms > until_ms ? due_ms : until_ms;
}

bool legs_are_hurried(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && legs_after_hurry(engine, watch, 0) > engine->now_ms;
}

bool legs_are_any_hurried(const struct engine *engine)
{
	return engine->legs && engine->now_ms < engine->legs->hurry_until_ms;
}

bool legs_may_look_quickly(const struct engine *engine, const struct legs_watch *watch)
{
	const struct instance *table = legs_active_table(engine, watch->uuid);

	return table && table->args.is_own_target && table->state == INSTANCE_ACTIVE &&
	       table->is_on_legs &&
	       table->args.devices_id == legs_known_entry(engine, watch->uuid).layout.devices_id &&
	       legs_find_heard(watch, engine->settings.node) && legs_can_agree(engine) &&
	       legs_labelled_in_use(engine, watch->uuid) == legs_in_use(engine, watch);
}

void legs_want_quick_look(struct engine *engine, struct legs_watch *watch, bool has_failed)
{
	legs_look_at(engine, watch, engine->now_ms);
	if (!legs_may_look_quickly(engine, watch))
		return;
	watch->quick.is_wanted = engine->legs->wants_quick_looks = true;
	watch->quick.has_failed |= has_failed;
	legs_hurry(engine, watch->uuid);
}

void legs_write_failed(struct engine *engine, const char *uuid)
{
	if (legs_are_followed(engine, uuid))
		legs_want_quick_look(engine, legs_need_watch(engine, uuid), true);
}

struct locallog *legs_next_quick_look(struct engine *engine, size_t *cursor)
{
	if (!engine->legs || !engine->legs->wants_quick_looks)
		return NULL;
	while (*cursor < engine->mirrors.count) {
		struct legs_watch *watch = mirror_at(engine, (*cursor)++)->legs;

		if (!watch || !watch->quick.is_wanted)
			continue;
		watch->quick.is_wanted = false;
		if (legs_may_look_quickly(engine, watch))
			return locallog_find(engine, watch->uuid);
	}
	engine->legs->wants_quick_looks = false;
	return NULL;
}

void legs_quick_look_ended(struct engine *engine, struct legs_watch *watch, bool was_conclusive)
{
	watch->quick.has_failed = false;
	if (was_conclusive)
		return;
	watch->quick.hurried_ms = 0;
	legs_wake(engine);
}

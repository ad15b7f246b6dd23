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
#include "cluster/engine/legs/legs_silent.h"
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

/* The rest of the view is taken from the helper's last look. */
static bool may_look_quickly(const struct engine *engine, const struct legs_watch *watch)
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
	if (!may_look_quickly(engine, watch))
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
		if (may_look_quickly(engine, watch))
			return locallog_find(engine, watch->uuid);
	}
	engine->legs->wants_quick_looks = false;
	return NULL;
}

static bool is_conclusive(const struct engine *engine, const struct legs_watch *watch,
			  uint16_t working, uint16_t unreadable)
{
	return (unreadable || !watch->quick.has_failed) &&
	       working & legs_complete_places(engine, watch->uuid) & ~watch->look.sent &&
	       !legs_suspects(engine, watch->uuid) &&
	       engine->ports.can_save(engine->ports.context, watch->uuid);
}

void legs_quickly_seen(struct engine *engine, const char *uuid, uint16_t working)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);
	/* Legs that hang were not read. */
	const uint16_t unknown =
		legs_hanging(engine, watch) & (uint16_t) ~(watch->hangs.here | watch->given_up);
	const uint16_t unreadable = legs_in_use(engine, watch) & (uint16_t) ~(working | unknown);
	const struct legs_entry entry = legs_known_entry(engine, uuid);
	const struct legs_sight sight = {.table_id = entry.layout.devices_id,
					 .configured = entry.configured,
					 .spares = entry.spares};

	/* The other nodes were quicker. */
	if (legs_table_is_outdated(engine, uuid))
		return;
	if (may_look_quickly(engine, watch) && is_conclusive(engine, watch, working, unreadable)) {
		watch->look.failing |= unreadable;
		if (watch->look.must_report || unreadable & ~watch->look.sent)
			legs_send_view(engine, watch, &sight, watch->look.sent | unreadable);
	} else {
		watch->quick.hurried_ms = 0;
		legs_wake(engine);
	}
	watch->quick.has_failed = false;
}

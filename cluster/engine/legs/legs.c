/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When something is due for a mirror's legs, and in which order it is done. */
#include "cluster/engine/legs/legs.h"

#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

static uint64_t earliest(uint64_t one, uint64_t other)
{
	return one < other ? one : other;
}

static uint64_t watch_deadline(const struct legs_watch *watch)
{
	uint64_t deadline = watch->decide_ms;

	if (!watch->looking)
		deadline = earliest(deadline, watch->look_ms);
	if (!watch->changing && watch->change_wanted && !watch->ready_id)
		deadline = earliest(deadline, watch->change_ms);
	if (!watch->changing)
		deadline = earliest(deadline, watch->find_ms);
	return deadline;
}

void legs_follow(struct engine *engine)
{
	struct legs *legs = engine->legs;

	/* This node may be the only one that knows of a change. */
	if (legs && legs->are_untold && membership_is_live(engine->membership))
		legs_tell_all(engine);
	if (!legs || engine->now_ms < legs->due_ms)
		return;
	legs->due_ms = LEGS_NEVER;
	legs_spares_follow(engine);
	for (size_t i = 0; i < legs->watches.count; i++) {
		struct legs_watch *watch = legs_watch_at(engine, i);

		legs_follow_looks(engine, watch);
		if (engine->now_ms >= watch->decide_ms) {
			legs_propose(engine, watch);
			legs_say_missed(engine, watch);
		}
		legs_follow_table(engine, watch);
		legs->due_ms = earliest(legs->due_ms, watch_deadline(watch));
		/* It waits for other nodes, of which operations tell. */
		if (watch->ready_id || legs_must_say_live(engine, watch))
			legs->due_ms = earliest(legs->due_ms, engine->now_ms + 50);
	}
}

uint64_t legs_deadline_ms(const struct engine *engine)
{
	return engine->legs ? engine->legs->due_ms : LEGS_NEVER;
}

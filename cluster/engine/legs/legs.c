/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is done for the legs in a pass over all mirrors, and when. */
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

bool legs_begin_pass(struct engine *engine)
{
	struct legs *legs = engine->legs;

	/* This node may be the only one that knows of a change. */
	if (legs && legs->are_untold && membership_is_live(engine->membership))
		legs_tell_all(engine);
	if (!legs || engine->now_ms < legs->due_ms)
		return false;
	legs->due_ms = LEGS_NEVER;
	legs_spares_follow(engine);
	return true;
}

void legs_follow(struct engine *engine, struct legs_watch *watch)
{
	if (legs_keep_suspects(engine, watch)) {
		legs_drop_suspects_at_stop(engine, watch);
		legs_wake_at(engine, engine->now_ms + LEGS_AGAIN_MS);
	}
	legs_follow_looks(engine, watch);
	if (engine->now_ms < watch->decide_ms)
		return;
	legs_propose(engine, watch);
	legs_queue_resync(engine, watch);
}

uint64_t legs_next_ms(const struct engine *engine, const struct legs_watch *watch)
{
	uint64_t look_ms = legs_after_hurry(engine, watch, watch->look_ms);

	return !watch->look.is_running && look_ms < watch->decide_ms ? look_ms : watch->decide_ms;
}

uint64_t legs_deadline_ms(const struct engine *engine)
{
	return engine->legs ? engine->legs->due_ms : LEGS_NEVER;
}

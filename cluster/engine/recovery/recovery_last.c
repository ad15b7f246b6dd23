/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes to the last region, while others do not wait for a resync. A kernel resyncs only as long as its hint is below the
 * number of regions. So it asks before each write to the last one, at most four times a second
 * (userspace_get_resync_work() and userspace_is_remote_recovering() in dm-log-userspace-base.c).
 *
 * A node that keeps writing there is told to ask no more. The module dm-log-clogd understands that, and resyncs on. A kernel
 * without it asks again, and leaves the resync to the others instead. If all do so, one of them has to resync, and stays slow.
 */
#include "cluster/engine/recovery/recovery_internal.h"

/* Questions that are further apart have delayed no write. */
#define STREAK_MS 1000
#define QUESTIONS 2
/* More for each lower node: by then that one has given its regions back, so that not all leave at once. */
#define QUESTIONS_PER_NODE 4
#define NOBODY_COPIES_MS   3000

enum last_relief recovery_relieve_last(const struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct recovery *recovery = log->recovery;
	uint32_t enough = QUESTIONS;

	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].node < engine->settings.node)
			enough += QUESTIONS_PER_NODE;
	if (engine->now_ms > recovery->last_asked_ms + STREAK_MS)
		recovery->last_questions = 0;
	recovery->last_asked_ms = engine->now_ms;
	recovery->last_questions++;
	if (!regionset_is_empty(log->active->one_leg))
		return LAST_ASKS_ON;
	/* Without the module that answer delays a write: so only once, and not one that is alone, or that a suspend waits for. */
	if (recovery->last_questions >= QUESTIONS && !log->active->may_not_ask &&
	    !log->active->suspending) {
		log->active->may_not_ask = true;
		return LAST_ASKS_NO_MORE;
	}
	if (recovery->last_questions <= enough || !recovery_others_have_work(engine, state))
		return LAST_ASKS_ON;
	recovery->last_questions = 0;
	recovery->others_copied_ms = engine->now_ms;
	log->active->leaves_resync = true;
	return LAST_LEAVES_RESYNC;
}

bool recovery_is_needed_again(const struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (regionset_is_empty(state->unsynced) || recovery_others_have_work(engine, state))
		log->recovery->others_copied_ms = engine->now_ms;
	return engine->now_ms >= log->recovery->others_copied_ms + NOBODY_COPIES_MS;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A leg is back, and needs the regions that it missed. All daemons know them, and the server puts them out of sync with
 * an OP_FOUND. The daemons forget them only when the log device has that, or the regions are copied: after all nodes
 * have stopped, the next one knows only what the device says.
 */
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"
#include "common/planted.h"

/* For the other daemons to send the missed regions. One that does not know them sends nothing. */
#define MISSED_NEWS_MS 2000

void legs_await_missed(struct engine *engine)
{
	size_t members;

	if (!engine->legs)
		return;
	(void)membership_members(engine->membership, &members);
	engine->legs->news_until_ms = members > 1 ? engine->now_ms + MISSED_NEWS_MS : 0;
}

static void send_found(struct engine *engine, const struct regionlog *state,
		       const struct mirror_record *record)
{
	struct wire_op op = {.kind = OP_FOUND, .attach.region_count = state->region_count};

	op.marked = regionset_copy(record->missed);
	if (record->missed_from < state->region_count &&
	    !(record->missed_from && PLANTED(MISS_GROWTH)))
		regionset_add_range(op.marked, record->missed_from, state->region_count);
	regionset_remove_range(op.marked, state->region_count, LOGARGS_REGIONS_MAX);
	if (state->unwritten)
		regionset_remove_all(op.marked, state->unwritten);
	ulog_uuid_copy(op.uuid, record->uuid);
	node_send(engine, NULL, &op);
}

void legs_queue_resync(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_message message = {.kind = LEGS_MESSAGE_RESYNC_QUEUED};
	uint64_t news_until_ms = legs_need(engine)->news_until_ms;
	bool was_found;

	if (!record || !record->entry.returning || !state || !regionlog_any_attached(state) ||
	    state->devices_id != record->entry.layout.devices_id || node_is_frozen(engine) ||
	    !legs_may_propose(engine, watch))
		return;
	was_found = watch->returned.position && watch->returned.generation == state->generation;
	if (was_found && !watch->returned.is_on_log && !legs_is_in_sync(state))
		return;
	if (!was_found && record->missed_from == 0 && engine->now_ms < news_until_ms) {
		if (news_until_ms < watch->decide_ms)
			watch->decide_ms = news_until_ms;
		return;
	}
	legs_proposal_sent(engine, watch);
	if (!was_found) {
		send_found(engine, state, record);
		return;
	}
	message.entry.epoch = record->entry.epoch;
	legs_send_message(engine, watch->uuid, &message);
}

void legs_hear_found(struct engine *engine, struct legs_watch *watch)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);

	if (!state)
		return;
	watch->returned.position = replica_position(engine->replica);
	watch->returned.generation = state->generation;
	watch->returned.is_on_log = state->type != LOG_TYPE_DISK;
	legs_proposal_ordered(watch);
	engine->legs->any_returned = true;
	legs_decide_now(engine, watch);
}

uint64_t legs_awaited_position(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch =
		engine->legs && engine->legs->any_returned ? legs_find_watch(engine, uuid) : NULL;

	return watch && !watch->returned.is_on_log ? watch->returned.position : 0;
}

void legs_are_on_log(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	watch->returned.is_on_log = true;
	legs_decide_now(engine, watch);
}

void legs_forget_found(struct legs_watch *watch)
{
	watch->returned.position = 0;
}

void legs_hear_resync_queued(struct engine *engine, struct legs_watch *watch, uint64_t epoch)
{
	legs_proposal_ordered(watch);
	legs_forget_found(watch);
	legs_apply(engine, watch->uuid,
		   &(struct record_op){.kind = RECORD_RESYNC_QUEUED, .epoch = epoch});
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An administrator takes a leg out of use, for maintenance, and back. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/wire_legs.h"

enum engine_hold legs_hold(struct engine *engine, const char *uuid, unsigned int place, bool held)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct legs_message news = {
		.kind = LEGS_MESSAGE_OFFLINE, .place = (uint8_t)place, .held = held};

	if (!legs_are_switched_on(engine))
		return ENGINE_HOLD_OFF;
	if (node_is_frozen(engine))
		return ENGINE_HOLD_NO_QUORUM;
	if (state && !state->devices_id)
		return ENGINE_HOLD_OTHERS_MIRROR;
	if (!legs_can_agree(engine))
		return ENGINE_HOLD_OFF_ELSEWHERE;
	if (!record)
		return ENGINE_HOLD_FIRST_COPY;
	if (place >= record->entry.configured)
		return ENGINE_HOLD_NO_LEG;
	if (held && legs_is_last_complete(&record->entry, news.place))
		return ENGINE_HOLD_LAST;
	legs_send_message(engine, uuid, &news);
	return ENGINE_HOLD_ORDERED;
}

void legs_hear_held(struct engine *engine, struct legs_watch *watch, uint8_t place, bool held)
{
	struct record_op op = {.kind = held ? RECORD_OFFLINE : RECORD_READD, .place = place};

	if (!legs_apply(engine, watch->uuid, &op))
		return;
	if (!held && legs_lost(&legs_find_record(engine, watch->uuid)->entry))
		watch->shared.vouched_for |= (uint16_t)(1U << place);
	watch->uncounted = true;
	watch->decide_ms = engine->now_ms;
	/* While it was held nobody touched it. */
	if (!held)
		legs_look_at(engine, watch, engine->now_ms);
	legs_wake(engine);
}

void legs_order_count(struct engine *engine, struct legs_watch *watch)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	struct legs_message news = {.kind = LEGS_MESSAGE_CHANGE};

	if (!watch->uncounted || !record)
		return;
	news.entry = record->entry;
	news.entry.epoch = LEGS_EPOCH_COUNTS;
	news.entry.previous_id = record->entry.layout.devices_id;
	watch->sent_ms = engine->now_ms;
	legs_send_message(engine, watch->uuid, &news);
}

void legs_hear_count(struct engine *engine, struct legs_watch *watch,
		     const struct legs_entry *entry)
{
	watch->sent_ms = 0;
	watch->uncounted = false;
	legs_apply(engine, watch->uuid,
		   &(struct record_op){.kind = RECORD_NEXT_EPOCH, .change = entry});
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An administrator takes a leg out of use, for maintenance, and back. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/wire_legs.h"

enum engine_offline legs_set_offline(struct engine *engine, const char *uuid, unsigned int place,
				     bool offline)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct legs_message message = {
		.kind = LEGS_MESSAGE_OFFLINE, .place = (uint8_t)place, .offline = offline};

	if (!legs_are_switched_on(engine))
		return ENGINE_OFFLINE_OFF;
	if (node_is_frozen(engine))
		return ENGINE_OFFLINE_NO_QUORUM;
	if (state && !state->devices_id)
		return ENGINE_OFFLINE_OTHERS_MIRROR;
	if (!legs_can_agree(engine))
		return ENGINE_OFFLINE_OFF_ELSEWHERE;
	if (!record)
		return ENGINE_OFFLINE_FIRST_COPY;
	if (place >= record->entry.configured)
		return ENGINE_OFFLINE_NO_LEG;
	if (offline && legs_is_last_complete(&record->entry, message.place))
		return ENGINE_OFFLINE_LAST;
	legs_send_message(engine, uuid, &message);
	return ENGINE_OFFLINE_ORDERED;
}

void legs_hear_offline(struct engine *engine, struct legs_watch *watch, uint8_t place, bool offline)
{
	struct record_op op = {.kind = offline ? RECORD_OFFLINE : RECORD_READD, .place = place};

	if (!legs_apply(engine, watch->uuid, &op))
		return;
	/* The order gives up only data that was reported. Nobody reads a leg while it is offline or absent. */
	watch->disks[place].is_erasable =
		!offline && watch->disks[place].obstacle == OBSTACLE_SIGNATURE;
	if (!offline && legs_lost(&legs_find_record(engine, watch->uuid)->entry))
		legs_spares_vouch(watch, place);
	legs_set_needs_epoch(watch, true);
	/* While it was offline, looks have skipped it. */
	if (!offline)
		legs_look_at(engine, watch, engine->now_ms);
	legs_decide_now(engine, watch);
}

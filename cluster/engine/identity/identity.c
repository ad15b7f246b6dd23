/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages about disks go to the files that they concern, and all is told to daemons that join. */
#include "cluster/engine/identity/identity_internal.h"

#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"

static void free_mirror(struct identity_mirror *mirror)
{
	identity_drop_offers(mirror);
	free(mirror->table);
	free(mirror->refusal);
	free(mirror);
}

void identity_free(struct engine *engine)
{
	struct identity_mirror *mirror;

	FOR_EACH_PART(engine, identity, mirror)
		free_mirror(mirror);
	free(engine->identity);
	engine->identity = NULL;
}

void identity_tell_all(struct engine *engine)
{
	struct identity *identity = identity_need(engine);
	const struct identity_mirror *mirror;

	identity->is_untold = !membership_is_settled(engine->membership);
	if (identity->is_untold)
		return;
	FOR_EACH_PART(engine, identity, mirror)
		legs_tell_disks(engine, mirror->uuid);
	witness_tell(engine);
}

void identity_follow(struct engine *engine)
{
	if (!engine->identity)
		return;
	if (membership_is_live(engine->membership)) {
		if (engine->identity->is_untold)
			identity_tell_all(engine);
		witness_follow(engine);
	}
	witness_follow_quorum(engine);
}

static void hear_message(struct engine *engine, uint32_t node, const char *uuid,
			 const struct disks_message *message)
{
	switch (message->kind) {
	case DISKS_CHANGE:
	case DISKS_KNOWN:
		identity_hear_set(engine, identity_need_mirror(engine, uuid), node, message);
		if (message->kind == DISKS_CHANGE && node == engine->settings.node)
			identity_change_ordered(engine, uuid);
		break;
	case DISKS_OFFER:
		identity_hear_offer(engine, identity_need_mirror(engine, uuid), node, message);
		break;
	case DISKS_USED:
		identity_note_user(engine, uuid, node);
		break;
	case DISKS_WITNESS:
		witness_hear(engine, node, message);
		break;
	case DISKS_OVERRULE:
		node_report(engine, REPORT_WARNING,
			    "an administrator on node %u starts mirrors without the nodes that are "
			    "away",
			    node);
		witness_become(engine);
		break;
	}
}

void identity_hear(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct disks_message message;

	if (op->kind == OP_PRESENT && node != engine->settings.node) {
		if (membership_is_server(engine->membership))
			identity_tell_all(engine);
		else
			witness_tell(engine);
	}
	witness_note_use(engine, op->uuid);
	if (op->kind == OP_UPDATE || op->kind == OP_ATTACH || op->kind == OP_REJOIN)
		rollback_hear_marks(engine, op->uuid);
	if (op->kind == OP_GENERATIONS)
		rollback_hear_generations(engine, node, op);
	if (op->kind != OP_DISKS)
		return;
	if (disks_message_decode(op->bytes, op->byte_count, *op->uuid != '\0', &message) < 0) {
		node_report(engine, REPORT_ERROR,
			    "malformed message about disks from node %u dropped", node);
		return;
	}
	hear_message(engine, node, op->uuid, &message);
	disks_message_free(&message);
}

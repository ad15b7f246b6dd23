/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk set of each mirror: proposed by any node, changed in the common order, and saved by every daemon. */
#include "cluster/engine/identity/identity_internal.h"

#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"

struct identity *identity_need(struct engine *engine)
{
	if (!engine->identity)
		engine->identity = memory_new(1, sizeof(*engine->identity));
	return engine->identity;
}

struct identity_mirror *identity_find_mirror(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->identity;
}

struct identity_mirror *identity_need_mirror(struct engine *engine, const char *uuid)
{
	struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (mirror)
		return mirror;
	mirror = memory_new(1, sizeof(*mirror));
	ulog_uuid_copy(mirror->uuid, uuid);
	mirror->set = legs_disks(engine, uuid);
	(void)identity_need(engine);
	mirror_need(engine, mirror->uuid)->identity = mirror;
	return mirror;
}

void identity_recall_set(struct engine *engine, const char *uuid, const struct disk_set *set)
{
	if (*uuid && strlen(uuid) < ULOG_UUID_SIZE)
		(void)identity_merge_set(engine, identity_need_mirror(engine, uuid),
					 MERGE_FROM_FILE, set);
}

bool identity_is_in_use(const struct engine *engine, const char *uuid)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state && regionlog_any_attached(state);
}

bool identity_is_used_here(const struct engine *engine, const char *uuid)
{
	const struct regionlog_node *own = node_own_part(engine, uuid);

	return own && own->holds && !own->lost;
}

bool identity_can_agree(const struct engine *engine)
{
	return !node_is_frozen(engine) && membership_is_settled(engine->membership);
}

void identity_propose_set(struct engine *engine, const char *uuid, struct disk_set *next,
			  uint16_t replaced)
{
	node_send_disks(
		engine, uuid,
		&(struct disks_message){.kind = DISKS_CHANGE, .set = *next, .places = replaced});
	disk_set_free(next);
}

bool identity_propose(struct engine *engine, const struct identity_mirror *mirror,
		      const struct disk_list *list, uint16_t replaced, uint16_t trusted)
{
	struct disk_set next;

	if (!identity_can_agree(engine) ||
	    !disk_set_learn(mirror->set, engine->settings.node, list, replaced, trusted, &next))
		return false;
	identity_propose_set(engine, mirror->uuid, &next, 0);
	return true;
}

static void follow_number(struct identity_mirror *mirror, uint32_t former_id)
{
	if (mirror->set->shape.devices_id != former_id)
		mirror->replaced = mirror->verified = 0;
}

bool identity_merge_set(struct engine *engine, struct identity_mirror *mirror,
			enum merge_source source, const struct disk_set *set)
{
	uint32_t former_id = mirror->set->shape.devices_id;
	bool is_adopted = legs_merge_disks(engine, mirror->uuid, source, set);

	follow_number(mirror, former_id);
	return is_adopted;
}

/*
 * A shorter table lowers the size unless the state has a longer one, and the state has none of a node that is still waiting
 * to be attached. So that node objects. Otherwise a leg could count as complete without the end that this table reads.
 */
static void restore_size(struct engine *engine, const struct identity_mirror *mirror,
			 const struct locallog *log)
{
	const struct mirror_shape *shape = &mirror->set->shape;
	struct disk_list list = {.shape = *shape};

	if (!log || node_own_part(engine, mirror->uuid))
		return;
	for (const struct instance *table = log->instances; table; table = table->next)
		if (table->disk_check == DISK_CHECK_PASSED &&
		    table->args.devices_id == shape->devices_id &&
		    table->args.length_sectors > list.shape.size_sectors)
			list.shape.size_sectors = table->args.length_sectors;
	if (list.shape.size_sectors > shape->size_sectors)
		(void)identity_propose(engine, mirror, &list, 0, 0);
}

void identity_hear_set(struct engine *engine, struct identity_mirror *mirror, uint32_t node,
		       const struct disks_message *message)
{
	const struct locallog *log = locallog_find(engine, mirror->uuid);
	uint32_t former_id = mirror->set->shape.devices_id;

	if (!(message->kind == DISKS_CHANGE
		      ? legs_change_disks(engine, mirror->uuid, &message->set)
		      : legs_merge_disks(engine, mirror->uuid, MERGE_FROM_PEER, &message->set)))
		return;
	follow_number(mirror, former_id);
	mirror->replaced |= message->places;
	restore_size(engine, mirror, log);
	if (log && log->active && (node != engine->settings.node || message->places))
		legs_had_error(engine, mirror->uuid);
}

void identity_hide_unused(const struct engine *engine, const struct identity_mirror *mirror,
			  uint16_t replaced, struct disk_list *list)
{
	uint16_t used = legs_places_used(engine, mirror->uuid, &list->shape);

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (!((used | replaced) & (1U << place)) && *disk_set_id_at(mirror->set, place, ""))
			list->ids[place][0] = '\0';
}

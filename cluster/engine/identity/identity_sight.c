/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The identities of the disks of a mirror in use. A foreign disk counts as failing. It takes the place of one that is out of
 * use when it may be overwritten and all nodes have it there: otherwise each node could write to another one.
 */
#include "cluster/engine/identity/identity_internal.h"

#include <stdio.h>
#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

/* A node repeats its offer whenever it has looked at the disks. */
#define OFFER_MS (3 * ENGINE_LOOK_AT_LEGS_MS)

static uint16_t places_with_obstacles(const struct legs_sight *sight)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (sight->obstacles[place] != OBSTACLE_NONE)
			places |= (uint16_t)(1U << place);
	return places;
}

/*
 * Nodes that shrink it at the same time each see a larger table on another. A node that is away may still have one. So may
 * one that has used the mirror: after a partition the state does not know of every suspended table.
 */
static bool have_all_shrunk(const struct engine *engine, const struct identity_mirror *mirror,
			    const struct logargs *table)
{
	const char *uuid = mirror->uuid;
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct nodelist known = nodes_list(&engine->nodes, NODE_EVER_RAN, 0);

	for (uint32_t i = 0; i < known.count; i++) {
		uint32_t node = known.nodes[i];
		const struct regionlog_node *part = regionlog_find_node(state, node);

		if (part ? !part->attached
			 : !replica_is_present(engine->replica, node) ||
				    nodelist_has(&mirror->users, node))
			return false;
	}
	return table->kind != MIRROR_LABELLED && legs_are_partly_used(engine, state) &&
	       legs_of_table(engine, uuid, table).are_agreed;
}

/*
 * A mirror is as large as the longest table in use. Its recorded size may be less, if another node started with a shorter table
 * while this one waited to be attached. `seen_sectors` may be of a table that has been replaced since.
 */
static bool is_new_size(const struct engine *engine, const struct identity_mirror *mirror,
			uint64_t seen_sectors)
{
	const struct logargs *table = &locallog_find(engine, mirror->uuid)->active->args;

	if (seen_sectors > mirror->set->shape.size_sectors)
		return seen_sectors == table->length_sectors;
	return have_all_shrunk(engine, mirror, table);
}

/*
 * A table that was in use before the set existed, as after an upgrade, may have none of the known identities: some
 * hypervisors and gateways give each node other WWIDs.
 */
static uint16_t learn(struct engine *engine, const struct identity_mirror *mirror,
		      const struct legs_sight *sight, uint16_t used)
{
	struct disk_list list = sight->disks;
	uint16_t trusted = 0;

	if (mirror->set->shape.devices_id == list.shape.devices_id) {
		if (!mirror->verified &&
		    !disk_set_matching(mirror->set, engine->settings.node, &list, DISK_MATCHES))
			trusted = used & (uint16_t)~sight->failing;
		list.shape = mirror->set->shape;
		if (is_new_size(engine, mirror, sight->disks.shape.size_sectors))
			list.shape.size_sectors = sight->disks.shape.size_sectors;
		identity_hide_unused(engine, mirror, 0, &list);
	}
	(void)identity_propose(engine, mirror, &list, 0, trusted);
	return trusted;
}

static bool is_attached_with(const struct engine *engine, const char *uuid,
			     const struct legs_sight *sight)
{
	const struct locallog *log = locallog_find(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return log && log->active && log->active->state == INSTANCE_ACTIVE && state &&
	       log->active->args.devices_id == sight->table_id &&
	       state->devices_id == sight->table_id &&
	       legs_configured_id(engine, uuid, sight->table_id) == sight->disks.shape.devices_id;
}

/* This node's table waits for legs that it cannot get, and until it is attached the others do not ask what fails here. */
static void report_absent(struct engine *engine, const struct identity_mirror *mirror,
			  const struct legs_sight *sight, uint16_t used)
{
	const struct locallog *log = locallog_find(engine, mirror->uuid);
	const struct instance *refused = log ? locallog_refused_table(log) : NULL;

	if (refused && refused->refused == ATTACH_OTHER_DEVICES && (sight->failing & used))
		(void)legs_start_without(engine, mirror->uuid, &mirror->set->shape, sight->failing);
}

void identity_judge_sight(struct engine *engine, const char *uuid, struct legs_sight *sight)
{
	const struct disk_list *list = &sight->disks;
	uint32_t node = engine->settings.node;
	struct identity_mirror *mirror;
	uint16_t trusted = 0;
	uint16_t foreign;
	uint16_t used;

	if (!list->shape.devices_id)
		return;
	mirror = identity_need_mirror(engine, uuid);
	used = legs_places_used(engine, uuid, &list->shape);
	/* A table that has to be replaced may have lost its disks, and their names may lead anywhere. */
	if (is_attached_with(engine, uuid, sight) && !sight->is_changing)
		trusted = learn(engine, mirror, sight, used);
	if (mirror->set->shape.devices_id != list->shape.devices_id)
		return;
	foreign = disk_set_matching(mirror->set, node, list, DISK_FOREIGN) & (uint16_t)~trusted;
	mirror->verified = disk_set_matching(mirror->set, node, list, DISK_MATCHES);
	mirror->replaced &= (uint16_t)~used;
	mirror->offered =
		foreign & (uint16_t) ~(used | sight->failing | places_with_obstacles(sight));
	/* A disk with an obstacle counts as failing anyway, and the status names the obstacle. */
	sight->replaced |= LEGS_PLACES((foreign & ~used) | mirror->replaced);
	sight->failing |= (foreign & used) | mirror->offered |
			  disk_set_matching(mirror->set, node, list, DISK_MISPLACED);
	report_absent(engine, mirror, sight, used);
	if (mirror->offered && identity_can_agree(engine))
		node_send_disks(engine, uuid,
				&(struct disks_message){.kind = DISKS_OFFER,
							.places = mirror->offered,
							.list = *list});
}

void identity_drop_offers(struct identity_mirror *mirror)
{
	while (mirror->offers) {
		struct identity_offer *offer = mirror->offers;

		mirror->offers = offer->next;
		free(offer);
	}
}

void identity_redefined(struct engine *engine, const char *uuid)
{
	struct identity_mirror *mirror = identity_need_mirror(engine, uuid);

	mirror->replaced = mirror->verified = mirror->offered = 0;
	identity_drop_offers(mirror);
}

static struct identity_offer *find_offer(const struct identity_mirror *mirror, uint32_t node)
{
	struct identity_offer *offer = mirror->offers;

	while (offer && offer->node != node)
		offer = offer->next;
	return offer;
}

/* The places for which each node that has the mirror offers a disk, and none an evidently different one than `next` has. */
static uint16_t offered_by_all(const struct engine *engine, const struct identity_mirror *mirror,
			       const struct disk_set *next, uint16_t places)
{
	const struct regionlog *state = replica_find(engine->replica, mirror->uuid);

	/* While tables with the former disk may be attached, the new one would count as being in sync in its place. */
	if (!state || !regionlog_any_attached(state) ||
	    !legs_of_table(engine, mirror->uuid, &(struct logargs){.devices_id = state->devices_id})
		     .are_agreed)
		return 0;
	for (size_t i = 0; i < state->node_count; i++) {
		const struct identity_offer *offer = find_offer(mirror, state->nodes[i].node);

		if (!state->nodes[i].holds)
			continue;
		if (!offer || engine->now_ms >= offer->heard_ms + OFFER_MS)
			return 0;
		places &= offer->places &
			  (disk_set_matching(next, offer->node, &offer->list, DISK_MATCHES) |
			   disk_set_matching(next, offer->node, &offer->list, DISK_UNVERIFIED));
	}
	for (size_t i = 0; i < mirror->set->id_count; i++) {
		const struct disk_set_id *known = &mirror->set->ids[i];

		/* That node would go on with the former disk, and nobody could tell. */
		if (disk_set_has_local_ids(mirror->set, known->place) &&
		    !find_offer(mirror, known->node))
			places &= (uint16_t)~PLACE_BIT(known->place);
	}
	return places;
}

static void replace_disk(struct engine *engine, struct identity_mirror *mirror,
			 const struct identity_offer *offer, uint8_t place)
{
	uint16_t bit = (uint16_t)(1U << place);
	struct disk_list list = offer->list;
	struct disk_set next;

	list.shape = mirror->set->shape;
	identity_hide_unused(engine, mirror, bit, &list);
	if (!disk_set_learn(mirror->set, offer->node, &list, bit, 0, &next))
		return;
	if (!offered_by_all(engine, mirror, &next, bit) && !PLANTED(ONE_OFFER)) {
		disk_set_free(&next);
		return;
	}
	node_report(engine, REPORT_NOTICE,
		    "%s: all nodes have another disk (%s) in the place of %s",
		    node_log_name(mirror->uuid), list.ids[place],
		    disk_set_id_at(mirror->set, place, list.ids[place]));
	if (place != LEGS_LOG_PLACE && !PLANTED(TRUST_BLANK))
		legs_forget_missed(engine, mirror->uuid);
	identity_propose_set(engine, mirror->uuid, &next, bit);
	identity_drop_offers(mirror);
}

void identity_hear_offer(struct engine *engine, struct identity_mirror *mirror, uint32_t node,
			 const struct disks_message *message)
{
	struct identity_offer *offer = find_offer(mirror, node);
	uint16_t places;

	if (!membership_is_server(engine->membership) || !identity_can_agree(engine) ||
	    message->list.shape.devices_id != mirror->set->shape.devices_id)
		return;
	if (!offer) {
		offer = memory_new(1, sizeof(*offer));
		*offer = (struct identity_offer){.next = mirror->offers, .node = node};
		mirror->offers = offer;
	}
	offer->heard_ms = engine->now_ms;
	offer->list = message->list;
	/* The set or the legs in use may have changed since it was sent. */
	offer->places = message->places & mirror_shape_places(&mirror->set->shape) &
			disk_set_matching(mirror->set, node, &offer->list, DISK_FOREIGN) &
			(uint16_t)~legs_places_used(engine, mirror->uuid, &mirror->set->shape);
	places = offer->places;
	for (uint8_t place = 0; place < DISK_PLACES && mirror->offers; place++)
		if (places & (1U << place))
			replace_disk(engine, mirror, offer, place);
}

void identity_describe_legs(const struct engine *engine, const char *uuid,
			    struct engine_leg_status *legs, size_t count)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	for (uint8_t place = 0; mirror && place < count; place++) {
		struct engine_leg_status *leg = &legs[place];

		(void)snprintf(leg->id, sizeof(leg->id), "%s",
			       disk_set_id_at(mirror->set, place, ""));
		leg->verified = mirror->verified & (1U << place);
		if (mirror->offered & (1U << place) && !leg->offline)
			(void)snprintf(leg->obstacle, sizeof(leg->obstacle),
				       "another disk is in its place; clogd uses that one when all "
				       "nodes have it there");
	}
}

const char *identity_of_log_device(const struct engine *engine, const char *uuid, bool *verified)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	*verified = mirror && mirror->verified & LEGS_LOG_BIT;
	return mirror ? disk_set_id_at(mirror->set, LEGS_LOG_PLACE, "") : "";
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether the nodes that are here know which legs are the newest.
 *
 * Every daemon of a quorum saves each change of legs, and two quorums have a node in common. That proves nothing if the
 * common node has been reinstalled. So a node that starts without saved state is no witness, until it has heard from all
 * nodes, or from witnesses that are a majority. Where a minority can be quorate, a majority may have missed a change.
 *
 * With two_node or a quorum device, two quorums need not have a node in common. The survivors of a failure are up to date,
 * because the other nodes could not have changed any legs without fencing them. Nodes that start by themselves may not be.
 */
#include "cluster/engine/identity/identity_internal.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unfenced.h"
#include "common/planted.h"

/* After its Corosync. Less than the time for which the loading of a table is held. */
#define DAEMON_START_MS 8000

static struct disks_message own_message(const struct engine *engine)
{
	return (struct disks_message){.kind = DISKS_WITNESS,
				      .is_witness = engine->identity->witness.role == WITNESS_YES,
				      .nodes = nodes_list(&engine->nodes, NODE_EVER_RAN, 0)};
}

static void save(const struct engine *engine)
{
	struct disks_message message = own_message(engine);
	struct bytes_buffer buffer = {0};

	disks_message_encode(&message, &buffer);
	node_save_bytes(engine, SAVED_WITNESS, NULL, &buffer);
}

static void set_ever_ran(struct engine *engine, struct nodelist list)
{
	nodes_assign(&engine->nodes, NODE_EVER_RAN, list.nodes, list.count);
}

void identity_recall_witness(struct engine *engine, const void *bytes, size_t size)
{
	struct identity_witness *witness = &identity_need(engine)->witness;
	struct disks_message message;

	/* A daemon truncates the file when it fails to save a record. */
	witness->role = WITNESS_NO;
	if (disks_message_decode(bytes, size, false, &message) < 0) {
		set_ever_ran(engine, node_list_known(engine));
		legs_distrust_saved(engine);
		rollback_distrust_saved(engine);
		return;
	}
	witness->role = message.is_witness ? WITNESS_YES : WITNESS_NO;
	set_ever_ran(engine, message.nodes);
}

void identity_recall_up_to_date_ring(struct engine *engine, uint64_t ring)
{
	if (ring)
		identity_need(engine)->witness.up_to_date_ring = ring;
}

void identity_begin(struct engine *engine)
{
	struct identity_witness *witness;

	if (engine->identity && engine->identity->witness.role != WITNESS_UNDECIDED)
		return;
	witness = &identity_need(engine)->witness;
	/* Version 0.2.0 has saved records, and nothing about witnesses. Other files do not show that the records have survived. */
	witness->role = legs_know_any(engine) ? WITNESS_YES : WITNESS_NO;
	if (witness->role == WITNESS_YES)
		set_ever_ran(engine, node_list_known(engine));
	save(engine);
}

void identity_note_user(struct engine *engine, const char *uuid, uint32_t node)
{
	if (*uuid && strlen(uuid) < ULOG_UUID_SIZE)
		nodelist_add(&identity_need_mirror(engine, uuid)->users, node);
}

void witness_tell(struct engine *engine)
{
	const struct identity_witness *witness = &identity_need(engine)->witness;
	struct disks_message message = own_message(engine);
	const struct identity_mirror *mirror;

	FOR_EACH_PART(engine, identity, mirror) {
		rollback_tell(engine, mirror);
		if (!mirror->may_lack_generations &&
		    nodelist_has(&mirror->users, engine->settings.node))
			node_send_disks(engine, mirror->uuid,
					&(struct disks_message){.kind = DISKS_USED});
	}
	message.is_up_to_date = message.is_witness && witness->is_up_to_date;
	/* Last, because it tells the others that this node has said all that it remembers. */
	node_send_disks(engine, "", &message);
}

void witness_become(struct engine *engine)
{
	struct identity_witness *witness = &identity_need(engine)->witness;

	witness->is_up_to_date = true;
	if (witness->role == WITNESS_YES)
		return;
	witness->role = WITNESS_YES;
	save(engine);
	witness_tell(engine);
}

void witness_overrule(struct engine *engine)
{
	node_send_disks(engine, "", &(struct disks_message){.kind = DISKS_OVERRULE});
}

void witness_hear(struct engine *engine, uint32_t node, const struct disks_message *message)
{
	struct identity_witness *witness = &identity_need(engine)->witness;
	bool has_grown = nodes_set(&engine->nodes, node, NODE_EVER_RAN);

	(void)nodes_set(&engine->nodes, node, NODE_DECLARED);
	(void)nodes_set(&engine->nodes, node, NODE_EVER_DECLARED);
	if (message->is_up_to_date && node != engine->settings.node)
		witness->is_up_to_date = true;
	(void)nodes_clear(&engine->nodes, node, NODE_WITNESS | NODE_NO_WITNESS);
	(void)nodes_set(&engine->nodes, node,
			message->is_witness || PLANTED(ANY_WITNESS) ? NODE_WITNESS
								    : NODE_NO_WITNESS);
	for (uint32_t i = 0; i < message->nodes.count; i++)
		has_grown |= nodes_set(&engine->nodes, message->nodes.nodes[i], NODE_EVER_RAN);
	if (has_grown)
		save(engine);
}

bool witness_is_any_present(const struct engine *engine)
{
	return nodes_count(&engine->nodes, NODE_WITNESS) > 0;
}

/* A quorum device lets a minority start, which may consist of nodes that have lost their files. */
static bool is_most_of_node_list(const struct engine *engine, size_t count)
{
	return 2 * count > engine->settings.configured_nodes;
}

static bool is_majority(const struct engine *engine, size_t count)
{
	return 2 * count > node_ring_size(engine) && is_most_of_node_list(engine, count);
}

/* A node that boots counts for quorum a moment before its daemon joins. That may be a witness which no member knows. */
static bool may_witness_join(const struct engine *engine, size_t member_count)
{
	return member_count < node_ring_size(engine) &&
	       engine->now_ms < engine->ring_grew_ms + DAEMON_START_MS;
}

/* Such a node counts for quorum, and may be the only one that this quorum shares with the last. Fencing does not change that. */
static bool is_any_up_and_unheard(const struct engine *engine)
{
	const struct nodelist silent =
		nodes_list(&engine->nodes, NODE_EVER_RAN, NODE_EVER_DECLARED);

	for (uint32_t i = 0; i < silent.count; i++)
		if (node_sees(engine, silent.nodes[i]))
			return true;
	return false;
}

/* A log device has shown that a mirror was in use, and no member remembers it. */
static bool has_forgotten_any(const struct engine *engine)
{
	const struct identity_mirror *mirror;

	FOR_EACH_PART(engine, identity, mirror)
		if (mirror->has_history && !mirror->set->generation)
			return true;
	return false;
}

bool witness_are_most_nodes_up(const struct engine *engine)
{
	return is_most_of_node_list(engine, node_ring_size(engine));
}

/* A witness speaks for all mirrors, so a node that may only have lost its files must not become one this way. */
void witness_note_new_mirror(struct engine *engine)
{
	size_t member_count;

	(void)membership_members(engine->membership, &member_count);
	if (!witness_is_any_present(engine) && witness_are_most_nodes_up(engine) &&
	    (is_majority(engine, member_count) ||
	     (!may_witness_join(engine, member_count) && !has_forgotten_any(engine))))
		witness_become(engine);
}

/*
 * Nodes that have lost their memory do not know who else has run clogd, but Corosync knows how many may have. Without any
 * record the cluster may be new, and need not wait for all of them.
 */
static bool are_enough_without_witness(const struct engine *engine, size_t member_count)
{
	return is_majority(engine, member_count) &&
	       (!legs_know_any(engine) || member_count >= engine->settings.configured_nodes);
}

/* Since this node last lacked quorum, so other nodes cannot have changed its legs unnoticed. */
static bool has_kept_running(const struct engine *engine, const struct identity_mirror *mirror)
{
	return mirror->used_ms > engine->identity->witness.inquorate_ms;
}

/*
 * The nodes that are no witnesses could have had quorum by themselves before they lost their files. If they gave up a leg together
 * with the log device then, only labels show that. The doubt stays while their daemons are away.
 */
static bool may_change_be_forgotten(const struct engine *engine)
{
	uint32_t nodes = nodes_count(&engine->nodes, NODE_EVER_RAN);
	uint32_t others = nodes_count(&engine->nodes, NODE_NO_WITNESS);
	const struct identity_mirror *mirror;

	if (!node_waits_for_fencing(engine) || engine->identity->witness.is_up_to_date || !others ||
	    (!engine->settings.minority_may_be_quorate &&
	     2 * others + engine->settings.half_may_be_quorate <= nodes))
		return false;
	FOR_EACH_PART(engine, identity, mirror)
		if (mirror->set->generation && !label_is_on_disks(mirror->set) &&
		    !has_kept_running(engine, mirror) && !identity_is_in_use(engine, mirror->uuid))
			return true;
	return false;
}

enum witness_verdict witness_judge(const struct engine *engine)
{
	uint32_t ever_ran = nodes_count(&engine->nodes, NODE_EVER_RAN);
	uint32_t declared = nodes_count(&engine->nodes, NODE_DECLARED);
	uint32_t witnesses = nodes_count(&engine->nodes, NODE_WITNESS);
	size_t member_count;

	if (!membership_is_live(engine->membership))
		return WITNESS_UNHEARD;
	(void)membership_members(engine->membership, &member_count);
	if (node_is_frozen(engine) || declared < member_count ||
	    (may_witness_join(engine, member_count) && !is_majority(engine, member_count)))
		return WITNESS_UNHEARD;
	if (2 * witnesses > ever_ran &&
	    (!engine->settings.minority_may_be_quorate || PLANTED(TRUST_MAJORITY)))
		return WITNESS_PROVEN;
	/* Without a witness or a record of legs, the cluster may be new. */
	if ((witnesses > 0 || legs_know_any(engine)) && may_change_be_forgotten(engine))
		return WITNESS_LACKING;
	if (declared >= ever_ran &&
	    (witnesses > 0 || are_enough_without_witness(engine, member_count)))
		return WITNESS_PROVEN;
	if (witnesses < member_count)
		return WITNESS_LACKING;
	if ((!is_majority(engine, member_count) || engine->settings.minority_may_be_quorate) &&
	    is_any_up_and_unheard(engine))
		return WITNESS_UNHEARD;
	/* A node that is not fenced yet may still come back, and tell of a change. */
	if (!is_majority(engine, member_count) && unfenced_any(engine))
		return WITNESS_UNHEARD;
	return WITNESS_USUAL;
}

/* A mirror that has kept running cannot have been changed elsewhere: that would have taken the fencing of its nodes. */
void witness_note_use(struct engine *engine, const char *uuid)
{
	struct identity_mirror *mirror;

	if (!engine->identity || engine->identity->witness.is_up_to_date || node_is_frozen(engine))
		return;
	mirror = identity_find_mirror(engine, uuid);
	if (mirror && identity_is_in_use(engine, uuid))
		mirror->used_ms = engine->now_ms;
}

bool witness_may_be_outdated(const struct engine *engine, const char *uuid)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (engine->identity->witness.is_up_to_date || (mirror && has_kept_running(engine, mirror)))
		return false;
	return node_waits_for_fencing(engine) &&
	       (engine->settings.minority_may_be_quorate || !witness_are_most_nodes_up(engine)) &&
	       witness_judge(engine) == WITNESS_USUAL;
}

size_t witness_count_users(const struct engine *engine, const struct identity_mirror *mirror)
{
	if (mirror->may_lack_generations && nodelist_has(&mirror->users, engine->settings.node))
		return mirror->users.count - 1;
	return mirror->users.count;
}

bool witness_knows_mirror(const struct engine *engine, const struct identity_mirror *mirror)
{
	size_t twice = 2 * witness_count_users(engine, mirror);

	return twice > nodes_count(&engine->nodes, NODE_EVER_RAN) && twice > node_ring_size(engine);
}

static void forget_member(struct engine *engine, uint32_t node)
{
	struct identity_mirror *mirror;

	(void)nodes_clear(&engine->nodes, node, NODE_DECLARED | NODE_WITNESS);
	FOR_EACH_PART(engine, identity, mirror)
		if (node != engine->settings.node)
			nodelist_drop(&mirror->users, node);
}

/* A witness knows all that that node knew. If it still counted, a cluster would lose its majority as nodes are replaced. */
void identity_forget_node(struct engine *engine, uint32_t node)
{
	if (engine->identity && engine->identity->witness.role == WITNESS_YES &&
	    nodes_clear(&engine->nodes, node, NODE_EVER_RAN))
		save(engine);
}

void witness_follow(struct engine *engine)
{
	const struct nodelist declared = nodes_list(&engine->nodes, NODE_DECLARED, 0);
	struct identity_witness *witness = &engine->identity->witness;

	for (uint32_t i = 0; i < declared.count; i++)
		if (!membership_is_member(engine->membership, declared.nodes[i]))
			forget_member(engine, declared.nodes[i]);
	if (witness->is_untold && membership_is_settled(engine->membership))
		witness_tell(engine);
	witness->is_untold = !membership_is_settled(engine->membership);
	if (witness->role != WITNESS_YES && witness_judge(engine) == WITNESS_PROVEN)
		witness_become(engine);
}

static void keep_up_to_date_ring(struct engine *engine, uint64_t ring)
{
	struct identity_witness *witness = &engine->identity->witness;

	if (witness->up_to_date_ring != ring)
		node_save(engine, (struct saved){SAVED_UP_TO_DATE_RING, .value = ring});
	witness->up_to_date_ring = ring;
}

/* If the ring is the one that the last daemon left, all nodes that can have made a change since are still here. */
static bool has_caught_up(const struct engine *engine)
{
	uint64_t ring = engine->identity->witness.up_to_date_ring;
	enum witness_verdict verdict = witness_judge(engine);

	return verdict == WITNESS_PROVEN ||
	       (verdict == WITNESS_USUAL && ring && ring == engine->quorum_ring &&
		!is_any_up_and_unheard(engine));
}

void witness_follow_quorum(struct engine *engine)
{
	struct identity_witness *witness = &engine->identity->witness;

	if (engine->quorum == QUORUM_NO) {
		witness->inquorate_ms = engine->now_ms;
		witness->is_up_to_date = false;
		/* A new daemon has neither quorum nor a ring until Corosync has answered. */
		if (engine->quorum_ring)
			keep_up_to_date_ring(engine, 0);
		return;
	}
	witness->is_up_to_date = witness->is_up_to_date || has_caught_up(engine);
	/* While this node is frozen, messages of the last ring may still be waiting. */
	if (witness->is_up_to_date && !node_is_frozen(engine))
		keep_up_to_date_ring(engine, engine->quorum_ring);
}

static int compare_nodes(const void *one, const void *other)
{
	uint32_t first = *(const uint32_t *)one;
	uint32_t second = *(const uint32_t *)other;

	return (first > second) - (first < second);
}

struct nodelist witness_list_missing(const struct engine *engine)
{
	const struct nodelist *configured = &engine->settings.configured;
	struct nodelist missing = nodes_list(&engine->nodes, NODE_EVER_RAN | NODE_IN_RING, 0);

	for (uint32_t i = 0; i < configured->count && !witness_is_any_present(engine); i++)
		nodelist_add(&missing, configured->nodes[i]);
	for (uint32_t i = missing.count; i-- > 0;)
		if (membership_is_member(engine->membership, missing.nodes[i]))
			nodelist_drop(&missing, missing.nodes[i]);
	qsort(missing.nodes, missing.count, sizeof(missing.nodes[0]), compare_nodes);
	return missing;
}

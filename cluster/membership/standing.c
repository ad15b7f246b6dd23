/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether this node has the cluster's state, and how recent that is. Sends nothing. */
#include "cluster/membership/membership_internal.h"

struct member *membership_find(const struct membership *membership, uint32_t node)
{
	for (size_t i = 0; i < membership->member_count; i++)
		if (membership->members[i].node == node)
			return (struct member *)&membership->members[i];
	return NULL;
}

void membership_update_accepted(struct membership *membership)
{
	membership->accepted.count = 0;
	for (size_t i = 0; i < membership->member_count; i++)
		if (!membership->members[i].is_too_old)
			nodelist_add(&membership->accepted, membership->members[i].node);
}

struct nodelist membership_list_refused(const struct membership *membership)
{
	struct nodelist refused = {0};

	for (size_t i = 0; i < membership->member_count; i++)
		if (membership->members[i].is_too_old)
			nodelist_add(&refused, membership->members[i].node);
	return refused;
}

bool membership_is_live(const struct membership *membership)
{
	/* Cut off, it may be the authority yet, but the state exchange has to say so first. */
	return membership->live && !membership->cut_off;
}

bool membership_vouches(const struct membership *membership, uint32_t node)
{
	const struct member *member = membership_find(membership, node);

	return member && member->vouching;
}

/* Whoever has the lineage's state has its count. */
static void adopt_era(struct membership *membership)
{
	for (size_t i = 0; i < membership->member_count; i++)
		if (membership->members[i].era > membership->era)
			membership->era = membership->members[i].era;
}

/*
 * Two quorums have a node in common, so the later one's ring has the higher number. An era that is ahead of its ring would
 * outdo that of the next ring, if all daemons there are new.
 */
void membership_begin_era(struct membership *membership)
{
	if (membership->ring > membership->era)
		membership->era = membership->ring;
	else if (membership->ring == 0)
		membership->era++;
}

uint64_t membership_known_era(const struct membership *membership)
{
	return membership->ports.is_unproven(membership->ports.context) ? membership->proven_era
									: membership->era;
}

void membership_become_live(struct membership *membership)
{
	adopt_era(membership);
	membership->live = true;
	membership->has_state = true;
	membership->cut_off = false;
	/* A state that is still to be proven may be founded again. Holding it does not enable this node to vouch for it then. */
	membership->outdated = membership->ports.is_unproven(membership->ports.context) &&
			       !membership_vouches(membership, membership->node);
	if (membership->quorum == QUORUM_YES && membership->era == 0)
		membership_begin_era(membership);
	membership->ports.live(membership->ports.context);
}

void membership_step_down(struct membership *membership)
{
	if (membership->live)
		membership->ports.outdated(membership->ports.context);
	membership->live = membership->owes_era = false;
}

bool membership_was_in_last_quorum(const struct membership *membership, uint32_t node)
{
	for (size_t i = 0; i < membership->quorate_count; i++)
		if (membership->quorate[i] == node)
			return true;
	return false;
}

/*
 * There are two ways. With a quorum device, several lost nodes may have had quorum first, if no more are left here; a single
 * one has most likely died. Or our last quorum has fallen apart, and nodes come from another ring: there they may have had quorum
 * with any node that has not stayed with us. A node that was paused meanwhile never hears that it was alone. No view tells of a
 * node without a daemon, so only quorum can rule out such an arrival.
 */
bool membership_others_may_have_had_quorum(const struct membership *membership,
					   const uint32_t *nodes, size_t count)
{
	const struct nodelist *lost = &membership->lost;
	const struct nodelist *arrived = &membership->arrived;
	bool has_merged = (membership->quorum == QUORUM_YES ? arrived : lost)->count > 0;
	size_t all = membership->configured_count > membership->named.count
			     ? membership->configured_count
			     : membership->named.count;
	size_t stayed = 0;

	if (lost->count > 1 && lost->count >= count)
		return true;
	for (size_t i = 0; i < count; i++)
		if (nodelist_has(lost, nodes[i]))
			has_merged = true;
		else if (!nodelist_has(arrived, nodes[i]))
			stayed += membership_was_in_last_quorum(membership, nodes[i]);
	return has_merged && stayed < membership->quorate_count && all > stayed + 1 &&
	       all >= 2 * stayed;
}

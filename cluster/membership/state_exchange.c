/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state exchange, which finds out who has the replicated state. Every member says what it knows, and all draw the same
 * conclusion from the answers.
 *
 * The state of a node that never had quorum does not count. Among nodes that were cut off, the one with the highest era has
 * the latest state. An era is the number of the last ring that was quorate after nodes were lost. Only one side of a
 * partition has such a ring, and any two quorums share a node, so a later ring has a higher number even if no daemon
 * remembers the earlier one. A node that has seen others continue without it is outdated for certain.
 */
#include "cluster/membership/membership_internal.h"

static enum hello_state own_state(const struct membership *membership)
{
	if (membership->has_state && membership->live && !membership->cut_off)
		return HELLO_LIVE;
	if (!membership->has_state || membership_known_era(membership) == 0)
		return HELLO_FRESH;
	return membership->outdated ? HELLO_OUTDATED : HELLO_STALE;
}

void exchange_say_hello(struct membership *membership, bool unasked)
{
	struct bytes_buffer message = {0};
	struct wire_hello hello = {
		.version_min = WIRE_VERSION_MIN,
		.version_max = WIRE_VERSION_MAX,
		.state = own_state(membership),
		.join_id = membership->join_id,
		.lineage = membership->has_state
				   ? membership->ports.lineage(membership->ports.context)
				   : 0,
		.era = membership_known_era(membership),
		.position = membership->has_state
				    ? membership->ports.position(membership->ports.context)
				    : 0,
		.exchange = unasked ? membership->decided_id : membership->exchange_id,
		.unasked = unasked,
		.capabilities = membership->ports.capabilities,
	};

	wire_begin(&message, WIRE_HELLO, WIRE_VERSION_MIN);
	wire_hello_encode(&hello, &message);
	membership->ports.send(membership->ports.context, &message);
}

void exchange_count_quorum(struct membership *membership)
{
	if (!membership_is_live(membership) || (!membership->parted && membership->era > 0))
		return;
	membership_begin_era(membership);
	exchange_say_hello(membership, true);
}

uint32_t exchange_lowest_live(const struct membership *membership)
{
	for (size_t i = 0; i < membership->member_count; i++)
		if (membership->members[i].state == HELLO_LIVE)
			return membership->members[i].node;
	return 0;
}

/*
 * Not in a state exchange: it has answered, and what it says then may come after a decision to found another state, of which
 * it is not true. What it said before its answer comes before any decision.
 */
bool membership_is_server(const struct membership *membership)
{
	return !membership->is_exchanging && membership_is_live(membership) &&
	       exchange_lowest_live(membership) == membership->node;
}

void exchange_serve(struct membership *membership)
{
	if (!membership_is_server(membership))
		return;
	for (size_t i = 0; i < membership->member_count; i++) {
		const struct member *member = &membership->members[i];

		if (member->join_id != 0 && member->state != HELLO_LIVE && !member->is_too_old)
			transfer_out_start(membership->outgoing, &membership->ports, member->node,
					   member->join_id);
	}
}

static bool knows_more(const struct member *member, const struct member *other)
{
	if (member->state != other->state)
		return member->state > other->state;
	if (member->era != other->era)
		return member->era > other->era;
	return member->position > other->position;
}

/* Nobody has the live state: the one that knows most, the lowest of equals, founds it. */
static struct member *find_authority(struct membership *membership)
{
	struct member *best = NULL;

	for (size_t i = 0; i < membership->member_count; i++)
		if (!best || knows_more(&membership->members[i], best))
			best = &membership->members[i];
	return best;
}

void exchange_agree(struct membership *membership)
{
	uint8_t version = WIRE_VERSION_MAX;

	membership->capabilities = UINT32_MAX;
	for (size_t i = 0; i < membership->member_count; i++) {
		if (membership->members[i].is_too_old)
			continue;
		if (membership->members[i].version_max < version)
			version = membership->members[i].version_max;
		membership->capabilities &= membership->members[i].capabilities;
	}
	membership->version = version < WIRE_VERSION_MIN ? WIRE_VERSION_MIN : version;
}

/*
 * This node's answer was not "live". It may have become so since, by a snapshot whose end came before the decision.
 * Unsure of that one, it needs another: under its old join it has been served.
 */
static void settle_own_state(struct membership *membership)
{
	if (membership_is_live(membership)) {
		exchange_say_hello(membership, true);
		return;
	}
	if (membership->live)
		membership->join_id++;
	membership_step_down(membership);
	membership->outdated = true;
}

/* A node that was cut off for a moment need not have seen it: with a state of its own it meets those that founded one. */
static bool live_ones_differ(const struct membership *membership)
{
	const struct member *first = membership_find(membership, exchange_lowest_live(membership));

	for (size_t i = 0; first && i < membership->member_count; i++)
		if (membership->members[i].state == HELLO_LIVE &&
		    membership->members[i].lineage != first->lineage)
			return true;
	return false;
}

static void found(struct membership *membership)
{
	struct member *authority = find_authority(membership);
	bool fresh = authority->state == HELLO_FRESH;

	for (size_t i = 0; i < membership->member_count; i++) {
		struct member *member = &membership->members[i];

		member->vouching = member->state == HELLO_STALE;
		if (member->state == HELLO_LIVE)
			member->state = HELLO_OUTDATED;
	}
	authority->state = HELLO_LIVE;
	membership->lost.count = 0;
	/* Snapshots that are under way were taken before. */
	transfer_in_reset(membership->incoming);
	transfer_out_reset(membership->outgoing);
	if (authority->node != membership->node) {
		membership_step_down(membership);
		/* Without quorum the authority cannot go on either. */
		membership->outdated = membership->outdated || membership->quorum != QUORUM_NO;
		return;
	}
	membership->era = membership->proven_era = membership_known_era(membership);
	if (fresh)
		membership->ports.start_empty(membership->ports.context, membership->exchange_id);
	else
		membership->ports.founded(membership->ports.context, membership->exchange_id);
	membership_become_live(membership);
	if (membership->quorum == QUORUM_YES)
		exchange_count_quorum(membership);
	/* Without quorum others may go on still: the next state exchange has to ask again. */
	membership->cut_off = membership->quorum == QUORUM_NO;
}

/*
 * A node without a daemon can give quorum first to one partition and then to the other, and the first need not notice that
 * it has lost it. Then both are live when they meet, with one lineage and different states.
 */
static bool have_both_gone_on(const struct membership *membership)
{
	for (size_t i = 0; i < membership->member_count; i++)
		if (membership->members[i].merged && membership->members[i].state == HELLO_LIVE)
			return true;
	return false;
}

/*
 * This node's answer was "live", and it may have come to doubt that since. All must decide alike, so it takes another state
 * exchange, in which it no longer says so. Without quorum, the next quorum calls that one.
 */
static void withdraw_answer_if_unsure(struct membership *membership)
{
	if (!have_both_gone_on(membership) &&
	    !(membership->cut_off && membership->quorum == QUORUM_YES))
		return;
	membership->cut_off = true;
	exchange_call(membership);
}

/* A daemon that is too old decides by the same rules as this one, and version 1.0 sends a snapshot to any daemon. */
static bool may_too_old_get_state(struct membership *membership, bool founds)
{
	for (size_t i = 0; i < membership->member_count; i++) {
		const struct member *member = &membership->members[i];
		bool gets_state =
			founds ? member == find_authority(membership) : member->state == HELLO_LIVE;
		bool is_1_0 = !(member->capabilities & wire_capability(OP_FENCING_SETTING));

		if (member->is_too_old ? gets_state : is_1_0)
			return true;
	}
	return false;
}

static void judge_too_old(struct membership *membership, bool founds)
{
	const struct nodelist refused = membership_list_refused(membership);

	membership->must_leave = refused.count > 0 && may_too_old_get_state(membership, founds);
	for (uint32_t i = 0; i < refused.count; i++)
		membership->ports.found_too_old(membership->ports.context, refused.nodes[i],
						membership->must_leave);
}

static void decide(struct membership *membership)
{
	const struct member *self = membership_find(membership, membership->node);
	bool founds = !exchange_lowest_live(membership) || live_ones_differ(membership);

	judge_too_old(membership, founds);
	if (membership->must_leave) {
		transfer_in_reset(membership->incoming);
		membership_step_down(membership);
		return;
	}
	membership->is_exchanging = false;
	membership->decided_id = membership->exchange_id;
	exchange_agree(membership);
	if (founds)
		found(membership);
	else if (self->state != HELLO_LIVE)
		settle_own_state(membership);
	else
		withdraw_answer_if_unsure(membership);
	for (size_t i = 0; i < membership->member_count; i++)
		membership->members[i].merged = false;
	if (membership->quorum == QUORUM_YES)
		membership->parted = false;
	/* Its join came to nothing since it answered: nobody has heard of the new one. */
	if (self->join_id != membership->join_id)
		exchange_say_hello(membership, true);
	exchange_serve(membership);
}

static void decide_when_counted(struct membership *membership)
{
	for (size_t i = 0; i < membership->member_count; i++)
		if (!membership->members[i].counted)
			return;
	if (membership->is_exchanging && membership->member_count > 0)
		decide(membership);
}

/* Its number comes of the asker's join id, which is drawn: no two state exchanges share one. */
void exchange_call(struct membership *membership)
{
	struct bytes_buffer message = {0};
	uint64_t mix[2] = {membership->join_id, ++membership->exchange_count};
	uint64_t exchange = bytes_hash(BYTES_HASH_START, mix, sizeof(mix)) | 1;

	wire_begin(&message, WIRE_EXCHANGE, WIRE_VERSION_MIN);
	wire_exchange_encode(exchange, &message);
	membership->ports.send(membership->ports.context, &message);
}

void exchange_start(struct membership *membership)
{
	membership->is_exchanging = true;
	membership->exchange_id = 0;
	if (membership->nodes[0] == membership->node)
		exchange_call(membership);
}

void membership_exchange(struct membership *membership, uint64_t exchange)
{
	membership->is_exchanging = true;
	membership->exchange_id = exchange;
	/* Another one asks because it knows its quorum already: all have to answer alike. */
	if (membership->quorum != QUORUM_YES &&
	    membership_others_may_have_had_quorum(membership, membership->nodes,
						  membership->member_count))
		membership->cut_off = true;
	for (size_t i = 0; i < membership->member_count; i++)
		membership->members[i].counted = false;
	membership->answered_live = own_state(membership) == HELLO_LIVE;
	/* The doubt that they would raise is in this answer already, and must not hit the state that follows from it. */
	if (!membership->answered_live && membership->quorum != QUORUM_YES)
		membership->arrived.count = 0;
	exchange_say_hello(membership, false);
}

void membership_hello(struct membership *membership, uint32_t node, const struct wire_hello *hello)
{
	struct member *member = membership_find(membership, node);

	/* In a state exchange only answers count; what was said before the last decision may be overtaken by it. */
	if (!member || (hello->unasked && membership->is_exchanging) ||
	    hello->exchange != (hello->unasked ? membership->decided_id : membership->exchange_id))
		return;
	member->state = hello->state;
	member->join_id = hello->join_id;
	member->lineage = hello->lineage;
	member->era = hello->era;
	member->position = hello->position;
	member->version_min = hello->version_min;
	member->version_max = hello->version_max;
	member->capabilities = hello->capabilities;
	member->is_too_old = WIRE_REQUIRED_CAPABILITIES & ~hello->capabilities;
	membership_update_accepted(membership);
	if (hello->state == HELLO_LIVE && membership_is_live(membership) && !member->merged &&
	    hello->era > membership->era)
		membership->era = hello->era;
	if (!hello->unasked)
		member->counted = true;
	/* Not only at the decision: that member goes on while another is slow to answer, and may be gone by then. */
	if (!hello->unasked && hello->state == HELLO_LIVE && !membership->answered_live &&
	    !membership_is_live(membership))
		membership->outdated = true;
	/* It has what was sent; should it fall behind once more, that is another transfer. */
	if (hello->state == HELLO_LIVE)
		transfer_out_stop(membership->outgoing, node);
	if (membership->is_exchanging)
		decide_when_counted(membership);
	else
		exchange_serve(membership);
}

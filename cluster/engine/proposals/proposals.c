/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/proposals/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_redefine.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/record/redefine.h"
#include "cluster/state/record/wire_proposal.h"
#include "common/memory.h"
#include "common/planted.h"

#define NEVER    UINT64_MAX
#define AGAIN_MS 100 /* until quorum is known */

#define MEMBERS_CHANGED "nodes have joined or left meanwhile"
#define MIRROR_CHANGED  "the mirror has changed meanwhile"

enum ballot_state {
	BALLOT_OPEN,
	/* A redefinition that this node had agreed to was cancelled, but nodes that were cut off may have seen it accepted. */
	BALLOT_ABANDONED,
};

/* A proposal that was ordered. All members have the same, but for its deadline. */
struct ballot {
	char uuid[ULOG_UUID_SIZE];
	enum ballot_state state;
	struct proposal_message opened;
	struct proposal_status status;
	uint64_t due_ms;
	/* Of a redefinition */
	uint64_t epoch;           /* of this node's record when it was opened */
	struct nodelist prepared; /* the nodes whose helpers have agreed */
	struct disk_set disks;    /* what the record is to have */
};

/* What became of this node's last proposals for a mirror. A command polls for its result, and the daemon may propose meanwhile. */
struct outcome {
	char uuid[ULOG_UUID_SIZE];
	struct proposal_status of_command, of_daemon;
};

struct proposals {
	uint64_t last_serial;
	uint64_t due_ms; /* no ballot is due earlier */
};

static struct proposals *need_proposals(struct engine *engine)
{
	if (!engine->proposals) {
		engine->proposals = memory_new(1, sizeof(*engine->proposals));
		/* Unlike those of other daemons, and within the 53 bits of a number in JSON. */
		engine->proposals->last_serial =
			bytes_hash(engine->settings.join_seed, &engine->settings.node,
				   sizeof(engine->settings.node)) >>
			16;
		engine->proposals->due_ms = NEVER;
	}
	return engine->proposals;
}

static void free_ballot(struct engine *engine, struct ballot *ballot)
{
	if (!ballot)
		return;
	disk_set_free(&ballot->disks);
	MIRROR_FREE_PART(engine, ballot->uuid, ballot);
}

void proposals_free(struct engine *engine)
{
	struct ballot *ballot;

	FOR_EACH_PART(engine, ballot, ballot)
		free_ballot(engine, ballot);
	free(engine->proposals);
	engine->proposals = NULL;
}

/* NULL: the mirror has no open ballot, or one for another proposal. `serial` 0: for any. */
static struct ballot *find_open(const struct engine *engine, const char *uuid, uint64_t serial)
{
	struct ballot *ballot = mirror_find(engine, uuid)->ballot;

	return ballot && ballot->state == BALLOT_OPEN &&
			       (!serial || ballot->opened.serial == serial)
		       ? ballot
		       : NULL;
}

/* NULL: that is not one of this node's last proposals. */
static struct proposal_status *find_outcome(const struct engine *engine, const char *uuid,
					    uint64_t serial)
{
	struct outcome *outcome = mirror_find(engine, uuid)->outcome;

	if (outcome && serial && outcome->of_command.serial == serial)
		return &outcome->of_command;
	return outcome && serial && outcome->of_daemon.serial == serial ? &outcome->of_daemon
									: NULL;
}

/* The proposal of this node that is not decided yet, of which there is one at most; or NULL. */
static struct proposal_status *find_undecided(struct outcome *outcome)
{
	if (outcome && outcome->of_command.state == PROPOSAL_VOTING)
		return &outcome->of_command;
	return outcome && outcome->of_daemon.state == PROPOSAL_VOTING ? &outcome->of_daemon : NULL;
}

static bool redefines(const struct ballot *ballot)
{
	return ballot->opened.proposal.kind == PROPOSAL_REDEFINE;
}

static void set_due(struct engine *engine, struct ballot *ballot, uint64_t due_ms)
{
	ballot->due_ms = due_ms;
	if (due_ms < engine->proposals->due_ms)
		engine->proposals->due_ms = due_ms;
}

static void send_message(struct engine *engine, const char *uuid,
			 const struct proposal_message *message)
{
	struct bytes_buffer buffer = {0};

	proposal_message_encode(message, &buffer);
	node_send_bytes(engine, uuid, OP_PROPOSAL, &buffer);
}

/* The first refusal is the one that is reported. */
static void refuse(struct proposal_status *status, uint32_t node, struct objection objection)
{
	if (status->state == PROPOSAL_REFUSED || !objection.reason)
		return;
	status->state = PROPOSAL_REFUSED;
	status->refused_by = node;
	status->is_transient = objection.is_transient;
	(void)snprintf(status->reason, sizeof(status->reason), "%s", objection.reason);
}

static void refuse_for_now(struct proposal_status *status, const char *reason)
{
	refuse(status, 0, (struct objection){.reason = reason, .is_transient = true});
}

/* --- the node that proposes --- */

static void check_members(const struct engine *engine, struct proposal_status *status)
{
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);

	for (size_t i = 0; i < count; i++)
		if (!replica_is_present(engine->replica, members[i]))
			refuse_for_now(status, "a node is just joining");
}

static void check_cluster(const struct engine *engine, const char *uuid,
			  struct proposal_status *status)
{
	if (engine->quorum == QUORUM_NO)
		refuse(status, 0, (struct objection){.reason = "this node has no quorum"});
	if (node_is_frozen(engine) || membership_is_in_exchange(engine->membership))
		refuse_for_now(status, "nodes are just joining or leaving");
	check_members(engine, status);
	if (find_open(engine, uuid, 0) || find_undecided(mirror_find(engine, uuid)->outcome))
		refuse_for_now(status, "another command is at work on the mirror");
}

/* Only reading the sectors again tells which legs have them, and that is up to "clogctl verify". */
static void check_bad_sectors(struct engine *engine, const char *uuid,
			      const struct redefinition *redefinition,
			      struct proposal_status *status)
{
	const struct comparison *comparison = comparisons_find(engine, uuid);

	if (comparison && comparison->unreadable &&
	    redefinition->shape.count < legs_disks(engine, uuid)->shape.count)
		refuse(status, 0,
		       (struct objection){
			       .reason =
				       "'clogctl verify' has found bad sectors, of which that leg "
				       "may have the only copy: run 'clogctl verify --copy'"});
}

static void keep_outcome(struct engine *engine, const char *uuid, bool is_automatic,
			 const struct proposal_status *status)
{
	struct outcome *outcome = mirror_find(engine, uuid)->outcome;

	if (!outcome) {
		outcome = memory_new(1, sizeof(*outcome));
		ulog_uuid_copy(outcome->uuid, uuid);
		mirror_need(engine, outcome->uuid)->outcome = outcome;
	}
	*(is_automatic ? &outcome->of_daemon : &outcome->of_command) = *status;
}

void proposals_propose(struct engine *engine, const char *uuid, const struct proposal *proposal,
		       struct proposal_status *answer)
{
	struct proposal_message message = {.kind = PROPOSAL_MESSAGE_OPEN, .proposal = *proposal};
	bool is_redefinition = proposal->kind == PROPOSAL_REDEFINE;

	*answer = (struct proposal_status){.state = PROPOSAL_VOTING};
	if (!*uuid || strlen(uuid) >= ULOG_UUID_SIZE ||
	    (is_redefinition ? !redefinition_is_valid(&proposal->redefinition)
			     : proposal->kind != PROPOSAL_TASK)) {
		refuse(answer, 0, (struct objection){.reason = "no mirror can be like that"});
		return;
	}
	check_cluster(engine, uuid, answer);
	if (proposal->is_automatic)
		check_bad_sectors(engine, uuid, &proposal->redefinition, answer);
	if (answer->state == PROPOSAL_VOTING && is_redefinition) {
		refuse(answer, 0,
		       legs_plan_redefinition(engine, uuid, &proposal->redefinition,
					      &message.change));
		message.generation = legs_disks(engine, uuid)->generation;
	}
	if (answer->state != PROPOSAL_VOTING)
		return;
	answer->serial = message.serial = ++need_proposals(engine)->last_serial;
	keep_outcome(engine, uuid, proposal->is_automatic, answer);
	send_message(engine, uuid, &message);
}

void proposals_status(const struct engine *engine, const char *uuid, uint64_t serial,
		      struct proposal_status *status)
{
	const struct proposal_status *outcome = find_outcome(engine, uuid, serial);
	const struct ballot *ballot = find_open(engine, uuid, serial);

	*status = outcome ? *outcome : (struct proposal_status){.state = PROPOSAL_NONE};
	if (outcome && ballot)
		status->waiting = ballot->status.waiting;
}

/* For the command, if that runs on this node. */
static void report_outcome(struct engine *engine, const char *uuid,
			   const struct proposal_status *status)
{
	struct proposal_status *outcome = find_outcome(engine, uuid, status->serial);

	if (outcome)
		*outcome = *status;
}

/* --- voting --- */

static void send_vote(struct engine *engine, const struct ballot *ballot,
		      struct objection objection)
{
	struct proposal_message message = {.kind = PROPOSAL_MESSAGE_VOTE,
					   .serial = ballot->opened.serial,
					   .vote.agrees = !objection.reason,
					   .is_transient = objection.is_transient};

	if (objection.reason)
		(void)snprintf(message.vote.reason, VOTE_REASON_SIZE, "%s", objection.reason);
	send_message(engine, ballot->uuid, &message);
}

/* Nothing that the redefinition is based on has changed. */
static struct objection check_base(struct engine *engine, const struct ballot *ballot)
{
	const struct disk_set *disks = legs_disks(engine, ballot->uuid);
	uint64_t epoch = legs_epoch(engine, ballot->uuid);
	/* A node without a record may learn the proposer's from the labels, outside the order. */
	bool has_caught_up = !ballot->epoch && epoch + 1 == ballot->opened.change.epoch;

	if (disks->generation != ballot->opened.generation ||
	    (epoch != ballot->epoch && !has_caught_up) ||
	    redefinition_misfit(&ballot->opened.proposal.redefinition, disks))
		return (struct objection){.reason = MIRROR_CHANGED, .is_transient = true};
	return legs_check_redefinition(engine, ballot->uuid, &ballot->opened.change);
}

static void vote(struct engine *engine, const struct ballot *ballot)
{
	const struct regionlog_node *own = node_own_part(engine, ballot->uuid);
	const struct proposal *proposal = &ballot->opened.proposal;
	/* The state forgets a node whose daemon ends while the mirror is suspended there. */
	bool takes_part =
		!redefines(ballot) || (own && own->holds) || livetable_luid(engine, ballot->uuid);
	struct objection objection = {0};

	if (node_is_frozen(engine) || !membership_is_settled(engine->membership))
		objection = (struct objection){.reason = MEMBERS_CHANGED, .is_transient = true};
	if (!objection.reason && redefines(ballot))
		objection = check_base(engine, ballot);
	if (!objection.reason && redefines(ballot) && takes_part)
		objection = legs_vote_on_redefinition(engine, ballot->uuid, &proposal->redefinition,
						      &ballot->opened.change);
	if (objection.reason || !takes_part)
		send_vote(engine, ballot, objection);
	else
		engine->ports.prepare(engine->ports.context, ballot->uuid, ballot->opened.serial,
				      proposal);
}

void proposals_prepared(struct engine *engine, const char *uuid, uint64_t serial,
			const struct vote *vote)
{
	if (serial && find_open(engine, uuid, serial))
		send_message(engine, uuid,
			     &(struct proposal_message){.kind = PROPOSAL_MESSAGE_VOTE,
							.serial = serial,
							.vote = *vote,
							.has_prepared = true});
}

static void open_ballot(struct engine *engine, const char *uuid,
			const struct proposal_message *message)
{
	struct proposal_status status = {.state = PROPOSAL_VOTING, .serial = message->serial};
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);
	struct ballot *ballot;

	(void)need_proposals(engine);
	/* A daemon that is not present yet may never get this message. */
	check_members(engine, &status);
	if (find_open(engine, uuid, 0))
		refuse_for_now(&status, "another command is at work on the mirror");
	report_outcome(engine, uuid, &status);
	if (status.state == PROPOSAL_REFUSED)
		return;
	for (size_t i = 0; i < count; i++)
		nodelist_add(&status.waiting, members[i]);
	free_ballot(engine, mirror_find(engine, uuid)->ballot);
	ballot = memory_new(1, sizeof(*ballot));
	*ballot = (struct ballot){
		.opened = *message, .status = status, .epoch = legs_epoch(engine, uuid)};
	ulog_uuid_copy(ballot->uuid, uuid);
	mirror_need(engine, ballot->uuid)->ballot = ballot;
	if (redefines(ballot))
		redefine_disks(legs_disks(engine, uuid), &message->proposal.redefinition,
			       &ballot->disks);
	set_due(engine, ballot, engine->now_ms + message->proposal.timeout_ms);
	vote(engine, ballot);
}

static void commit_redefinition(struct engine *engine, struct ballot *ballot)
{
	const struct redefinition *redefinition = &ballot->opened.proposal.redefinition;
	const struct regionlog *state = replica_find(engine->replica, ballot->uuid);

	refuse(&ballot->status, 0, check_base(engine, ballot));
	for (size_t i = 0; state && i < state->node_count; i++)
		if (state->nodes[i].holds && !nodelist_has(&ballot->prepared, state->nodes[i].node))
			refuse_for_now(&ballot->status, "a node has started the mirror meanwhile");
	if (ballot->status.state == PROPOSAL_REFUSED)
		return;
	if (!legs_redefine(engine, ballot->uuid, redefinition, &ballot->disks,
			   &ballot->opened.change)) {
		refuse_for_now(&ballot->status, MIRROR_CHANGED);
		return;
	}
	if (redefinition->shape.devices_id == redefinition->base_id) {
		node_report(engine, REPORT_NOTICE, "%s: the mirror grows to %llu sectors",
			    node_log_name(ballot->uuid),
			    (unsigned long long)redefinition->shape.size_sectors);
		return;
	}
	identity_redefined(engine, ballot->uuid);
	node_report(engine, REPORT_NOTICE,
		    "%s: the mirror gets other disks, under device-set number %u",
		    node_log_name(ballot->uuid), redefinition->shape.devices_id);
}

static void close_ballot(struct engine *engine, struct ballot *ballot)
{
	if (ballot->status.state == PROPOSAL_VOTING && redefines(ballot))
		commit_redefinition(engine, ballot);
	if (ballot->status.state == PROPOSAL_VOTING)
		ballot->status.state = PROPOSAL_ACCEPTED;
	report_outcome(engine, ballot->uuid, &ballot->status);
	free_ballot(engine, ballot);
}

/* A refusal does not close the ballot, so that no helper is still at work when the command goes on. */
static void count_vote(struct engine *engine, struct ballot *ballot, uint32_t node,
		       const struct proposal_message *message)
{
	uint16_t new_places =
		redefines(ballot) ? redefinition_new_places(&ballot->opened.proposal.redefinition)
				  : 0;

	nodelist_drop(&ballot->status.waiting, node);
	if (!message->vote.agrees && !PLANTED(ANY_VOTE))
		refuse(&ballot->status, node,
		       (struct objection){.reason = message->vote.reason,
					  .is_transient = message->is_transient});
	if (message->has_prepared)
		nodelist_add(&ballot->prepared, node);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (new_places & (1U << place))
			disk_set_add_id(&ballot->disks, place, node, message->vote.ids[place]);
	if (ballot->status.waiting.count == 0)
		close_ballot(engine, ballot);
}

static void hear_abandon(struct engine *engine, const char *uuid,
			 const struct proposal_message *message)
{
	const struct disk_set *disks = legs_disks(engine, uuid);

	/* Each node that was left sends it, and the first one raises the generation. */
	if (disks->generation == message->generation &&
	    disks->shape.devices_id == message->proposal.redefinition.base_id)
		legs_abandon_redefinition(engine, uuid, &message->proposal.redefinition);
}

static void hear_message(struct engine *engine, uint32_t node, const char *uuid,
			 const struct proposal_message *message)
{
	struct ballot *ballot = find_open(engine, uuid, message->serial);

	if (message->kind == PROPOSAL_MESSAGE_OPEN) {
		open_ballot(engine, uuid, message);
	} else if (message->kind == PROPOSAL_MESSAGE_ABANDON) {
		hear_abandon(engine, uuid, message);
	} else if (ballot && message->kind == PROPOSAL_MESSAGE_VOTE) {
		count_vote(engine, ballot, node, message);
	} else if (ballot) {
		refuse(&ballot->status, ballot->status.waiting.nodes[0],
		       (struct objection){
			       .reason = "it has not answered in time: a disk may hang there"});
		close_ballot(engine, ballot);
	}
}

void proposals_hear(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct proposal_message message;
	struct ballot *ballot;

	/* That starts a full copy, so the legs are not as complete as the change says. */
	if (op->kind == OP_ATTACH && op->attach.sync == LOG_SYNC_FORCE &&
	    (ballot = find_open(engine, op->uuid, 0)) && redefines(ballot))
		refuse_for_now(&ballot->status, MIRROR_CHANGED);
	if (op->kind != OP_PROPOSAL)
		return;
	if (proposal_message_decode(op->bytes, op->byte_count, &message) < 0)
		node_report(engine, REPORT_ERROR, "%s: malformed proposal from node %u dropped",
			    node_log_name(op->uuid), node);
	else
		hear_message(engine, node, op->uuid, &message);
}

/* --- ballots that end early --- */

void proposals_cancel_all(struct engine *engine)
{
	struct outcome *outcome;
	struct ballot *ballot;

	FOR_EACH_PART(engine, outcome, outcome)
		if (find_undecided(outcome))
			refuse_for_now(find_undecided(outcome), MEMBERS_CHANGED);
	FOR_EACH_PART(engine, ballot, ballot) {
		if (!redefines(ballot) || ballot->status.state == PROPOSAL_REFUSED) {
			free_ballot(engine, ballot);
			continue;
		}
		ballot->state = BALLOT_ABANDONED;
		set_due(engine, ballot, engine->now_ms);
	}
}

/* False: the ballot is needed no longer. */
static bool follow_ballot(struct engine *engine, struct ballot *ballot)
{
	struct proposal_message message = ballot->opened;

	if (ballot->state == BALLOT_OPEN) {
		message.kind = PROPOSAL_MESSAGE_TIMEOUT;
		send_message(engine, ballot->uuid, &message);
		ballot->due_ms = NEVER;
		return true;
	}
	/* Without quorum, this node is the one that was cut off. */
	if (engine->quorum == QUORUM_NO)
		return false;
	if (node_is_frozen(engine) || membership_is_in_exchange(engine->membership)) {
		ballot->due_ms = engine->now_ms + AGAIN_MS;
		return true;
	}
	message.kind = PROPOSAL_MESSAGE_ABANDON;
	send_message(engine, ballot->uuid, &message);
	return false;
}

void proposals_follow(struct engine *engine)
{
	struct proposals *proposals = engine->proposals;
	struct ballot *ballot;

	if (!proposals || engine->now_ms < proposals->due_ms)
		return;
	proposals->due_ms = NEVER;
	FOR_EACH_PART(engine, ballot, ballot) {
		if (engine->now_ms >= ballot->due_ms && !follow_ballot(engine, ballot)) {
			free_ballot(engine, ballot);
			continue;
		}
		set_due(engine, ballot, ballot->due_ms);
	}
}

uint64_t proposals_deadline_ms(const struct engine *engine)
{
	return engine->proposals ? engine->proposals->due_ms : NEVER;
}

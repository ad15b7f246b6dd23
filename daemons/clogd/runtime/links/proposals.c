/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/proposals.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/control/json_add.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/runtime/links/commands_link.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/files/proposal_line.h"
#include "daemons/shared/tables/next_table.h"

/* --- verbs --- */

static void answer(struct runtime *runtime, uint64_t call, const struct proposal_status *status)
{
	static const char *const states[] = {
		[PROPOSAL_NONE] = "none",
		[PROPOSAL_VOTING] = "voting",
		[PROPOSAL_ACCEPTED] = "accepted",
		[PROPOSAL_REFUSED] = "refused",
	};
	struct json_object *object = json_object_new_object();
	struct bytes_buffer text = {0};

	json_add_string(object, "state", states[status->state]);
	json_add_number(object, "serial", status->serial);
	json_add_ids(object, "waiting", status->waiting.nodes, status->waiting.count);
	json_add_number(object, "refused_by", status->refused_by);
	json_add_string(object, "reason", status->reason);
	json_add_bool(object, "is_transient", status->is_transient);
	json_append(&text, object);
	bytes_put_u8(&text, '\0');
	ctl_server_answer(runtime->ctl, call, CTL_FINE, (char *)text.data);
}

/* "NUMBER UUID": returns the uuid, or NULL. */
static const char *parse_words(const char *words, uint64_t *number)
{
	char *end;

	*number = strtoull(words, &end, 10);
	return end > words && *end == ' ' && end[1] && strlen(end + 1) < ULOG_UUID_SIZE ? end + 1
											: NULL;
}

void proposals_verb_propose(struct runtime *runtime, uint64_t call, const char *words)
{
	struct proposal_status status = {.state = PROPOSAL_REFUSED,
					 .reason = "clogd waits for Corosync"};
	struct proposal proposal;
	uint64_t ticket;
	const char *uuid = parse_words(words, &ticket);

	if (!uuid || !proposal_line_load(uuid, (uint32_t)ticket, &proposal)) {
		ctl_server_answer(runtime->ctl, call, CTL_USAGE,
				  memory_string("propose: the number of a proposal that root has "
						"stored and a uuid are required\n"));
		return;
	}
	proposal_line_remove(uuid, (uint32_t)ticket);
	if (runtime->engine) {
		engine_propose(runtime->engine, runtime_now_ms(runtime), uuid, &proposal, &status);
		runtime_after_input(runtime);
	}
	answer(runtime, call, &status);
}

void proposals_verb_status(struct runtime *runtime, uint64_t call, const char *words)
{
	struct proposal_status status = {.state = PROPOSAL_NONE};
	uint64_t serial;
	const char *uuid = parse_words(words, &serial);

	if (!uuid) {
		ctl_server_answer(runtime->ctl, call, CTL_USAGE,
				  memory_string("proposal: a serial and a uuid are required\n"));
		return;
	}
	if (runtime->engine)
		engine_proposal_status(runtime->engine, uuid, serial, &status);
	answer(runtime, call, &status);
}

/* --- the helper --- */

struct preparation {
	struct work work; /* first */
	struct lane lane;
	struct runtime *runtime;
	struct helper_request request; /* owns its record */
	struct proposal proposal;
	struct helper_vote answer;
};

static void run(struct work *work)
{
	struct preparation *preparation = (struct preparation *)work;
	struct vote *vote = &preparation->answer.vote;
	int error = device_helper_ask_one(&preparation->request, &preparation->answer,
					  sizeof(preparation->answer));

	if (error)
		vote->agrees = vote_refuse(vote, "clogd's helper process has failed: %s",
					   strerror(-error));
}

/* Of two helpers that prepare redefinitions of one mirror, the earlier one's proposal was cancelled. */
struct latest {
	char uuid[ULOG_UUID_SIZE];
	uint64_t serial;
};

static void note_latest(struct runtime *runtime, const char *uuid, uint64_t serial)
{
	struct latest *latest = memory_new(1, sizeof(*latest));

	ulog_uuid_copy(latest->uuid, uuid);
	latest->serial = serial;
	free(uuidmap_remove(&runtime->redefinitions, uuid));
	uuidmap_add(&runtime->redefinitions, latest->uuid, latest);
}

static void adopt_table(struct preparation *preparation)
{
	struct uuidmap *redefinitions = &preparation->runtime->redefinitions;
	const struct latest *latest = uuidmap_find(redefinitions, preparation->request.uuid);
	struct vote *vote = &preparation->answer.vote;
	int error = 0;

	if (latest && latest->serial == preparation->request.serial) {
		free(uuidmap_remove(redefinitions, preparation->request.uuid));
		if (vote->agrees && preparation->answer.has_staged_table)
			error = next_table_adopt(preparation->request.uuid,
						 preparation->request.serial);
	}
	if (error)
		vote->agrees = vote_refuse(vote, "the new table cannot be saved in %s: %s",
					   PROCESS_RUN_DIR, strerror(-error));
	next_table_discard(preparation->request.uuid, preparation->request.serial);
}

static void done(struct work *work)
{
	struct preparation *preparation = (struct preparation *)work;
	struct runtime *runtime = preparation->runtime;

	if (preparation->proposal.kind == PROPOSAL_REDEFINE)
		adopt_table(preparation);
	else /* A task may have created or removed a mirror. */
		devices_changed(runtime->devices);
	engine_prepared(runtime->engine, runtime_now_ms(runtime), preparation->request.uuid,
			preparation->request.serial, &preparation->answer.vote);
	disk_set_free(&preparation->request.record.disks);
	free(preparation);
}

void proposals_prepare(void *context, const char *uuid, uint64_t serial,
		       const struct proposal *proposal)
{
	struct preparation *preparation;

	if (commands_link_check(context, uuid, serial, proposal))
		return;
	preparation = memory_new(1, sizeof(*preparation));
	preparation->work = (struct work){.run = run, .done = done};
	preparation->runtime = context;
	preparation->proposal = *proposal;
	preparation->request = (struct helper_request){
		.action = HELPER_VOTE,
		.serial = serial,
		.proposal = &preparation->proposal,
		.record = own_records_copy(&preparation->runtime->records, uuid),
	};
	ulog_uuid_copy(preparation->request.uuid, uuid);
	if (proposal->kind == PROPOSAL_REDEFINE)
		note_latest(context, uuid, serial);
	workers_submit(preparation->runtime->workers, &preparation->lane, &preparation->work);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/repairs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/tasks/redefine_text.h"

#define VOTE_MS  30000
#define SOON_MS  500 /* while nodes vote, or are only busy */
#define LATER_MS 5000
#define QUIET_MS 15000 /* until then another node may merely have been faster */

/* In runtime->repairs. */
struct checked {
	char uuid[ULOG_UUID_SIZE];
	uint32_t table_id; /* the last one for which a helper was started */
};

/* Each round asks the helper unless a proposal is open, and then pauses unless it was the last. */
struct repair {
	struct work work; /* first */
	struct lane lane;
	struct runtime *runtime;
	struct checked mirror;
	struct helper_request request; /* owns its record while the helper is asked */
	uint64_t warn_ms;              /* 0: it has warned */
	unsigned int pause_ms;
	int error;
	struct helper_auto_repair due;
	struct proposal_status status;
};

static void run_helper(struct work *work)
{
	struct repair *repair = (struct repair *)work;

	repair->due = (struct helper_auto_repair){0};
	repair->error = device_helper_ask_one(&repair->request, &repair->due, sizeof(repair->due));
	disk_set_free(&repair->request.record.disks);
}

static void run_pause(struct work *work)
{
	clock_pause_ms(((struct repair *)work)->pause_ms);
}

static void propose(struct repair *repair)
{
	struct runtime *runtime = repair->runtime;
	struct redefine_text text = {.redefinition = repair->due.repair.redefinition,
				     .switches = repair->due.switches};
	struct proposal proposal = {.kind = PROPOSAL_REDEFINE,
				    .timeout_ms = VOTE_MS,
				    .redefinition = text.redefinition,
				    .is_automatic = true};
	struct json_object *json = redefine_text_encode(&text, NULL);

	(void)snprintf(proposal.text, sizeof(proposal.text), "%s",
		       json_object_to_json_string_ext(json, JSON_C_TO_STRING_PLAIN));
	json_object_put(json);
	engine_propose(runtime->engine, runtime_now_ms(runtime), repair->mirror.uuid, &proposal,
		       &repair->status);
}

static bool is_current(const struct repair *repair)
{
	const struct checked *checked =
		uuidmap_find(&repair->runtime->repairs, repair->mirror.uuid);

	return checked && checked->table_id == repair->mirror.table_id &&
	       !repair->runtime->stopping;
}

/* Returns whether another round is needed. */
static bool follow(struct repair *repair)
{
	const struct auto_repair *due = &repair->due.repair;
	struct engine *engine = repair->runtime->engine;
	struct proposal_status *status = &repair->status;
	const char *uuid = repair->mirror.uuid;

	if (status->state == PROPOSAL_VOTING) {
		engine_proposal_status(engine, uuid, status->serial, status);
		if (status->state != PROPOSAL_ACCEPTED)
			return is_current(repair);
		log_notice("%s: leg %d was replaced, and leaves the mirror", uuid, due->leg + 1);
		return false;
	}
	if (!is_current(repair))
		return false;
	*status = (struct proposal_status){0};
	engine_note_replaced_legs(engine, uuid, repair->mirror.table_id, due->kept);
	if (!repair->error && due->is_due)
		propose(repair);
	return repair->error || due->is_due;
}

static void begin_round(struct work *work);

static void end_round(struct work *work)
{
	struct repair *repair = (struct repair *)work;
	const struct proposal_status *status = &repair->status;
	bool is_voting;

	if (!follow(repair)) {
		free(repair);
		return;
	}
	is_voting = status->state == PROPOSAL_VOTING;
	if (repair->warn_ms && clock_now_ms() >= repair->warn_ms &&
	    (repair->error || *status->reason)) {
		log_warning("%s: cannot remove a replaced leg yet, and keeps trying: %s",
			    repair->mirror.uuid,
			    repair->error ? device_strerror(repair->error) : status->reason);
		repair->warn_ms = 0;
	}
	repair->pause_ms =
		is_voting || (status->is_transient && repair->warn_ms) ? SOON_MS : LATER_MS;
	*work = (struct work){.run = run_pause, .done = begin_round};
	workers_submit(repair->runtime->workers, &repair->lane, work);
}

static void begin_round(struct work *work)
{
	struct repair *repair = (struct repair *)work;

	if (repair->status.state == PROPOSAL_VOTING) {
		end_round(work);
		return;
	}
	repair->request.record = own_records_copy(&repair->runtime->records, repair->mirror.uuid);
	*work = (struct work){.run = run_helper, .done = end_round};
	workers_submit(repair->runtime->workers, &repair->lane, work);
}

/* A leg is being replaced only if there are more than two. */
static bool may_replace_leg(const struct legs_sight *sight)
{
	const struct disk_list *disks = &sight->disks;
	bool has_labels = false;

	for (size_t place = 0; place < DISK_PLACES; place++)
		has_labels |= label_is_id(disks->ids[place]);
	return has_labels && disks->shape.count - disks->shape.spares > 2;
}

void repairs_follow(struct runtime *runtime, const char *uuid, const struct legs_sight *sight)
{
	struct checked *checked = uuidmap_find(&runtime->repairs, uuid);
	struct repair *repair;

	if (sight->is_changing || (checked && checked->table_id == sight->table_id) ||
	    !engine_has_table(runtime->engine, uuid))
		return;
	repairs_forget(runtime, uuid);
	if (!may_replace_leg(sight))
		return;
	repair = memory_new(1, sizeof(*repair));
	*repair = (struct repair){.runtime = runtime,
				  .request = {.action = HELPER_AUTO_REPAIR},
				  .mirror = {.table_id = sight->table_id},
				  .warn_ms = clock_now_ms() + QUIET_MS};
	ulog_uuid_copy(repair->mirror.uuid, uuid);
	ulog_uuid_copy(repair->request.uuid, uuid);
	checked = memory_copy(&repair->mirror, sizeof(*checked));
	uuidmap_add(&runtime->repairs, checked->uuid, checked);
	begin_round(&repair->work);
}

void repairs_forget(struct runtime *runtime, const char *uuid)
{
	free(uuidmap_remove(&runtime->repairs, uuid));
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/helper.h"

#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/shared/labels/label_member.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/store.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/redefine.h"

#include <errno.h>

#define AGAIN_MS 5000
#define POLL_MS  50

static struct legs_request request_for(const struct legs_layout *layout)
{
	return (struct legs_request){.uuid = process_current()->mirror->uuid,
				     .record = process_current()->record,
				     .has_layout = layout && layout->count,
				     .layout = layout ? *layout : (struct legs_layout){0}};
}

int helper_secure_labels(const struct legs_layout *layout)
{
	const struct legs_request request = request_for(layout);

	return leg_labels_secure(&request);
}

void helper_refresh_labels(void)
{
	const struct legs_request request = request_for(NULL);

	leg_labels_refresh(&request);
}

void helper_advance_labels(void)
{
	const struct legs_request request = request_for(NULL);
	int result = leg_labels_advance(&request);
	struct daemon *daemon;

	process_step();
	daemon = node_listening_daemon(process_current()->node);
	if (daemon) {
		if (result == -EUCLEAN)
			engine_leg_failed(daemon->engine, daemon_now_ms(daemon), request.uuid);
		store_share_generations(daemon, request.uuid);
		daemon_settle(daemon);
	}
}

void helper_catch_up(void)
{
	(void)labelled_tell_daemon("learn", process_current()->mirror->uuid);
}

void helper_judge_labels(const struct legs_layout *layout, uint16_t in_use,
			 struct legs_orders orders, bool is_suspended, struct legs_sight *sight)
{
	struct legs_mirror *mirror = process_new(1, sizeof(*mirror));
	struct legs_request request = request_for(layout);
	struct legs_finding findings[DISK_PLACES];
	struct label_findings found;

	request.orders = orders;
	mirror->disks.list = sight->disks;
	mirror->live.devices_id = sight->table_id;
	mirror->state.suspended = is_suspended;
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		findings[place] = (struct legs_finding){
			.works = !(sight->failing & ~orders.offline & PLACE_BIT(place)),
			.obstacle = sight->obstacles[place]};
	found = leg_labels_judge(&request, mirror, in_use, findings);
	sight->replaced = found.replaced;
	sight->changed = found.changed;
	sight->failing = 0;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		sight->failing |= findings[place].works ? 0 : PLACE_BIT(place);
		sight->obstacles[place] = findings[place].obstacle;
	}
	sight->may_be_empty =
		(uint16_t)((1U << sight->configured) - (1U << (sight->configured - sight->spares)));
	process_free(mirror);
}

bool helper_attach(uint32_t disk)
{
	char device[DISK_NUMBER_SIZE];
	struct label_disk found;

	if (disk == SAN_STAND_IN) {
		char id[DISK_ID_SIZE];

		label_make_stand_in(process_current()->mirror->uuid, id);
		return label_member_map("", id, NULL, device) == 0;
	}
	disks_number(san_host_of(disk), found.number, sizeof(found.number));
	label_disk_read(&found, 1, LABEL_DISK_PATIENT_MS);
	return found.label.kind == LABEL_VALID &&
	       label_member_map(found.label.header.name, found.label.header.id, &found, device) ==
		       0;
}

/* False: it has to be tried again. */
static bool try_repair(struct auto_repair *repair)
{
	const struct process *process = process_current();
	const struct proposal_status *status;

	process_renew_record();
	if (members_plan_repair(process->mirror->uuid, &process->record, repair))
		return false;
	if (!repair->is_due)
		return true;
	process_step();
	status = redefine_auto_repair(process->node, process->mirror, repair);
	while (status->state == PROPOSAL_VOTING)
		process_pause_ms(POLL_MS);
	return status->state == PROPOSAL_ACCEPTED;
}

void helper_auto_repair(struct daemon *daemon, const struct legs_sight *sight)
{
	const struct mirror *mirror = process_current()->mirror;
	const struct mirror_shape *shape = &sight->disks.shape;
	uint64_t *checked = &daemon->checked[mirror->index];
	uint64_t question = sight->table_id;
	struct auto_repair repair = {0};

	if (sight->is_changing || *checked == question)
		return;
	*checked = question;
	if (shape->count - shape->spares <= 2)
		return;
	while (daemon->engine && *checked == question && !try_repair(&repair))
		process_pause_ms(AGAIN_MS);
	if (daemon->engine && *checked == question)
		engine_note_replaced_legs(daemon->engine, mirror->uuid, sight->table_id,
					  repair.kept);
}

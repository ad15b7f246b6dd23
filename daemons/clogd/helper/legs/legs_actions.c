/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/legs/legs_actions.h"

#include <errno.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/legs/identify.h"
#include "daemons/clogd/helper/legs/look.h"
#include "daemons/clogd/helper/stack/change.h"
#include "daemons/clogd/helper/stack/find.h"

int legs_actions_run(const struct helper_request *asked)
{
	const struct legs_request request = {
		.uuid = asked->uuid,
		.has_layout = asked->legs.layout.count > 0,
		.configured_id = asked->legs.configured_id,
		.layout = asked->legs.layout,
		.orders = asked->legs.orders,
		.record = asked->record,
	};
	struct helper_legs answer = {.has_answered = true};
	int error;

	if (asked->action == HELPER_LOOK)
		error = look_at_disks(&request, &answer);
	else if (asked->action == HELPER_IDENTIFY)
		error = identify_disks(&request, &answer.disks);
	else if (asked->action == HELPER_CHANGE)
		error = change_prepare(&request, &answer);
	else if (asked->action == HELPER_USE)
		error = change_resume(&request, &answer);
	else if (asked->action == HELPER_SECURE)
		error = leg_labels_secure(&request);
	else
		error = leg_labels_advance(&request);
	if (!error || asked->action == HELPER_CHANGE || asked->action == HELPER_USE)
		helper_answer(&answer, sizeof(answer));
	return error;
}

int legs_actions_plan_repair(const struct helper_request *asked)
{
	struct helper_auto_repair answer = {0};
	struct legs_request request = {.uuid = asked->uuid, .record = asked->record};
	struct legs_mirror mirror;
	int error = members_plan_repair(asked->uuid, &asked->record, &answer.repair);

	request.configured_id = answer.repair.redefinition.base_id;
	if (answer.repair.is_due)
		error = find_mirror(&request, &mirror);
	if (answer.repair.is_due && !error)
		answer.switches = mirror_line_switches(&mirror.configured);
	helper_answer(&answer, sizeof(answer));
	return error;
}

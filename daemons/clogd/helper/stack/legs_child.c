/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/legs_child.h"

#include <errno.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/stack/legs_child_label.h"
#include "daemons/clogd/helper/stack/legs_child_members.h"
#include "daemons/clogd/helper/stack/legs_child_request.h"

int legs_child_act(const struct helper_request *asked)
{
	const struct legs_request request = {
		.uuid = asked->uuid,
		.has_layout = asked->legs.layout.count > 0,
		.configured_id = asked->legs.configured_id,
		.layout = asked->legs.layout,
		.orders = asked->legs.orders,
		.record = asked->record,
	};
	struct helper_legs answer = {0};
	int error;

	if (asked->action == HELPER_LOOK)
		error = legs_child_look(&request, &answer);
	else if (asked->action == HELPER_IDENTIFY)
		error = legs_child_identify(&request, &answer.disks);
	else if (asked->action == HELPER_CHANGE)
		error = legs_child_change(&request, &answer.ready_id);
	else if (asked->action == HELPER_USE)
		error = legs_child_use(&request);
	else
		error = legs_child_advance_labels(&request);
	if (!error)
		helper_answer(&answer, sizeof(answer));
	return error;
}

int legs_child_auto_repair(const struct helper_request *asked)
{
	struct helper_auto_repair answer = {0};
	struct legs_request request = {.uuid = asked->uuid, .record = asked->record};
	struct legs_mirror mirror;
	int error = legs_child_plan_repair(asked->uuid, &asked->record, &answer.repair);

	request.configured_id = answer.repair.redefinition.base_id;
	if (answer.repair.is_due)
		error = legs_child_find(&request, &mirror);
	if (answer.repair.is_due && !error)
		answer.switches = mirror_line_switches(&mirror.configured);
	helper_answer(&answer, sizeof(answer));
	return error;
}

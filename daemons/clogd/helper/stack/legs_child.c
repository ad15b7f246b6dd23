/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/legs_child.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/stack/legs_child_label.h"
#include "daemons/clogd/helper/stack/legs_child_members.h"
#include "daemons/clogd/helper/stack/legs_child_request.h"

static bool parse_layout(const char *word, struct legs_request *request)
{
	unsigned complete;
	int length = 0;

	if (strspn(word, "0123456789") == strlen(word)) {
		request->configured_id = (uint32_t)strtoul(word, NULL, 10);
		return true;
	}
	request->has_layout = true;
	if (sscanf(word, "%" SCNu32 ":%" SCNu32 ":%u:%n", &request->configured_id,
		   &request->layout.devices_id, &complete, &length) != 3 ||
	    length == 0)
		return false;
	request->layout.complete = (uint8_t)complete;
	for (word += length; *word && request->layout.count < LEGS_MAX; word++) {
		char *end;

		request->layout.places[request->layout.count++] = (uint8_t)strtoul(word, &end, 10);
		word = end;
		if (*word != ',')
			break;
	}
	request->layout.log_in_memory = strcmp(word, HELPER_IN_MEMORY) == 0;
	return legs_layout_is_valid(&request->layout, LEGS_MAX);
}

int legs_child_act(char *const *words)
{
	struct legs_request request = {.uuid = words[1]};
	struct helper_legs answer = {0};
	int error;

	(void)sscanf(words[3], "%" SCNu16 ":%" SCNu16, &request.orders.offline,
		     &request.orders.erasable);
	if (!parse_layout(words[2], &request))
		return -EINVAL;
	if (strcmp(words[0], HELPER_LOOK) == 0)
		error = legs_child_look(&request, &answer);
	else if (strcmp(words[0], HELPER_IDENTIFY) == 0)
		error = legs_child_identify(&request, &answer.disks);
	else if (strcmp(words[0], HELPER_CHANGE) == 0)
		error = legs_child_change(&request, &answer.ready_id);
	else if (strcmp(words[0], HELPER_USE) == 0)
		error = legs_child_use(&request);
	else
		error = legs_child_advance_labels(&request);
	if (!error)
		helper_answer(&answer, sizeof(answer));
	return error;
}

int legs_child_auto_repair(char *const *words)
{
	struct helper_auto_repair answer = {0};
	struct legs_request request = {.uuid = words[1]};
	struct legs_mirror mirror;
	int error = legs_child_plan_repair(words[1], &answer.repair);

	request.configured_id = answer.repair.redefinition.base_id;
	if (answer.repair.is_due)
		error = legs_child_find(&request, &mirror);
	if (answer.repair.is_due && !error)
		answer.switches = mirror_line_switches(&mirror.configured);
	helper_answer(&answer, sizeof(answer));
	return error;
}

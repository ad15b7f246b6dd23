/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/helper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/devices/helper_packet.h"
#include "daemons/clogd/helper/hangs/hang_actions.h"
#include "daemons/clogd/helper/legs/legs_actions.h"
#include "daemons/clogd/helper/legs/look.h"
#include "daemons/clogd/helper/legs/repair_io.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/limits.h"
#include "daemons/clogd/helper/vote/prepare.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/process_title.h"

#define HELPER_NAME "clogd-device" /* in lists of processes */

static const struct {
	const char *name; /* in lists of processes */
	int (*run)(const struct helper_request *request);
} actions[HELPER_ACTIONS] = {
	[HELPER_SUSPEND_RESUME] = {"suspend-resume", device_actions_run},
	[HELPER_RELOAD] = {"reload", device_actions_run},
	[HELPER_WAKE] = {"wake", device_actions_run},
	[HELPER_ERRORS] = {"errors", device_actions_run},
	[HELPER_LIVE] = {"live", device_actions_run},
	[HELPER_SUSPEND] = {"suspend", device_actions_run},
	[HELPER_RESUME] = {"resume", device_actions_run},
	[HELPER_FLUSH] = {"flush", device_actions_flush},
	[HELPER_LOOK] = {"legs-look", legs_actions_run},
	[HELPER_IDENTIFY] = {"legs-identify", legs_actions_run},
	[HELPER_CHANGE] = {"legs-change", legs_actions_run},
	[HELPER_USE] = {"legs-use", legs_actions_run},
	[HELPER_SECURE] = {"legs-secure", legs_actions_run},
	[HELPER_ADVANCE] = {"legs-advance", legs_actions_run},
	[HELPER_VOTE] = {"prepare", prepare_vote},
	[HELPER_AUTO_REPAIR] = {"auto-repair", legs_actions_plan_repair},
	[HELPER_REPAIR] = {"legs-repair", repair_io_run},
	[HELPER_LIST] = {"list", device_actions_list},
	[HELPER_LEG_ERRORS] = {"legs-errors", look_list_errors},
	[HELPER_LIMITS] = {"limits", limits_update},
	[HELPER_HANG_SURVEY] = {"hang-survey", hang_actions_survey},
	[HELPER_HANG_RELEASE] = {"hang-release", hang_actions_release},
};

static const struct helper_request *served;

/* The daemon reads the activity from the second word, if the request takes long. */
static void show_activity(const char *activity)
{
	char title[sizeof(HELPER_NAME) + 32 + ULOG_UUID_SIZE + ACTIVITY_SIZE];
	int length = snprintf(title, sizeof(title), HELPER_NAME " %s %s%c%s",
			      actions[served->action].name, served->uuid, '\0', activity);

	process_title_set(title, (size_t)length + 1);
}

static int serve(const struct helper_request *request, struct bytes_buffer *answer)
{
	int error;

	served = request;
	activity_show_with(show_activity);
	activity_end();
	helper_answer_into(answer);
	error = actions[request->action].run(request);
	device_dm_finish();
	device_lock_release_all();
	activity_show_with(NULL);
	served = NULL;
	return error;
}

int helper_run(void *packet, size_t size, struct bytes_buffer *answer)
{
	struct helper_request request = helper_packet_open(packet, size);
	int error = serve(&request, answer);

	free((void *)(uintptr_t)request.names);
	return error;
}

int helper_run_by_name(const char *action, const char *uuid)
{
	struct helper_request request = {0};

	if (snprintf(request.uuid, sizeof(request.uuid), "%s", uuid) >= (int)sizeof(request.uuid))
		return -EINVAL;
	for (; request.action <= HELPER_LIVE; request.action++)
		if (strcmp(action, actions[request.action].name) == 0)
			return serve(&request, NULL);
	return -EINVAL;
}

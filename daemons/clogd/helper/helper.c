/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/helper.h"

#include <limits.h>
#include <string.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/hangs/hang_child.h"
#include "daemons/clogd/helper/stack/device_child.h"
#include "daemons/clogd/helper/stack/legs_child.h"
#include "daemons/clogd/helper/stack/limits_child.h"
#include "daemons/clogd/helper/vote/prepare.h"
#include "daemons/shared/dm/device_lock.h"

#define MANY INT_MAX

static const struct {
	const char *word;
	int least, most; /* further words */
	/* Gets them all, ended by NULL. Returns 0 or a negative errno. */
	int (*run)(char *const *words);
} actions[] = {
	{HELPER_SUSPEND_RESUME, 2, 2, device_child_act},
	{HELPER_RELOAD, 2, 2, device_child_act},
	{HELPER_WAKE, 2, 2, device_child_act},
	{HELPER_ERRORS, 2, 2, device_child_act},
	{HELPER_LIVE, 2, 2, device_child_act},
	{HELPER_SUSPEND, 3, 3, device_child_act},
	{HELPER_RESUME, 3, 3, device_child_act},
	{HELPER_FLUSH, 2, MANY, device_child_flush},
	{HELPER_LIST, 0, 0, device_child_list},
	{HELPER_LEG_ERRORS, 0, MANY, legs_child_errors},
	{HELPER_LIMITS, 1, MANY, limits_child_update},
	{HELPER_LOOK, 3, 3, legs_child_act},
	{HELPER_IDENTIFY, 3, 3, legs_child_act},
	{HELPER_CHANGE, 3, 3, legs_child_act},
	{HELPER_USE, 3, 3, legs_child_act},
	{HELPER_ADVANCE, 3, 3, legs_child_act},
	{HELPER_VOTE, 3, 3, prepare_vote},
	{HELPER_AUTO_REPAIR, 1, 1, legs_child_auto_repair},
	{HELPER_REPAIR, 2, 2, legs_child_repair},
	{HELPER_HANG_SURVEY, 1, 1, hang_child_survey},
	{HELPER_HANG_RELEASE, 1, 1, hang_child_release},
};

int helper_run(int argc, char **argv, struct bytes_buffer *answer)
{
	int count = argc - 3;

	for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
		int error;

		if (count < actions[i].least || count > actions[i].most ||
		    strcmp(argv[2], actions[i].word) != 0)
			continue;
		helper_answer_into(answer);
		error = actions[i].run(argv + 2);
		device_dm_finish();
		device_lock_release_all();
		return error;
	}
	return -EINVAL;
}

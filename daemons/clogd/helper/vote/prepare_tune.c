/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/vote/prepare_tune.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/device_gone.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/reload.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/labels/device_find.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/labelled_list.h"
#include "daemons/shared/start/labelled_node.h"
#include "daemons/shared/tasks/tune_task.h"

/* Other helpers hold a device for a moment now and then. */
#define TRIES    50
#define PAUSE_MS 100

static bool set_reads(const char *uuid, bool is_spread, struct vote *vote)
{
	struct label_update update = {.timeout_ms = LABEL_DISK_HURRIED_MS};
	int error;

	*(is_spread ? &update.options.set : &update.options.cleared[0]) = LABELLED_SPREAD_READS;
	error = label_update(uuid, &update);
	if (error == -ENODATA)
		return vote_refuse(vote, "only a labelled mirror can read another leg than its "
					 "first: see 'clogctl adopt'");
	if (error)
		return vote_refuse(vote, "it cannot write the labels: %s",
				   label_disk_error_text(error));
	return labelled_tell_daemon("keep", uuid) || vote_refuse(vote, "its clogd does not answer");
}

static bool set_module(const struct device_entry *entry, const struct own_record *record,
		       bool is_used, struct vote *vote)
{
	int error = -EBUSY;

	(void)alarm(0);
	device_actions_protect();
	for (int i = 0; i < TRIES && error == -EBUSY; i++) {
		clock_pause_ms(i ? PAUSE_MS : 0);
		error = reload_with_module(entry, record, is_used);
	}
	if (error == -EBUSY)
		return vote_refuse(vote, "the mirror is suspended there, or its legs are being "
					 "changed: try again");
	/* The kernel has tried to load it. */
	if (error && is_used && access(KERNEL_MODULE_PATH, F_OK) != 0 &&
	    access(KERNEL_TARGET_PATH, F_OK) != 0)
		return vote_refuse(vote, "it cannot load the kernel module: install the "
					 "package clogd-dkms there, and the kernel's headers");
	return !error || vote_refuse(vote, "it cannot reload the mirror: %s", strerror(-error));
}

bool prepare_tune(const struct prepare_request *request, struct vote *vote)
{
	struct json_object *task = request->json;
	struct device_entry entry;
	int error = device_dm_find(json_string(task, TUNE_TASK_UUID), &entry);

	if (error)
		return error == DEVICE_GONE ||
		       vote_refuse(vote, "it cannot find the mirror: %s", strerror(-error));
	if (json_member(task, TUNE_TASK_SPREAD) &&
	    !set_reads(entry.uuid, json_flag(task, TUNE_TASK_SPREAD), vote))
		return false;
	return !json_member(task, TUNE_TASK_MODULE) ||
	       set_module(&entry, request->record, json_flag(task, TUNE_TASK_MODULE), vote);
}

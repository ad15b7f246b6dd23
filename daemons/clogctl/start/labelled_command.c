/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/labelled_command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogctl/cli/propose.h"
#include "daemons/clogctl/cli/waiting.h"
#include "daemons/clogctl/disks/disk_token.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/tasks/label_task.h"

#define CHECK_S 60

int labelled_need_root(const struct command *command)
{
	if (geteuid() == 0) {
		waiting_begin();
		activity_begin("find out whether udev runs");
		device_dm_init();
		activity_end();
		return 0;
	}
	(void)command_fail_to(command, "only root can do that");
	return CTL_USAGE;
}

int labelled_resolve(const struct command *command, const char *word, char number[DISK_NUMBER_SIZE])
{
	int error;

	if (disk_scan_resolve(word, number))
		return 0;
	if (access(word, F_OK) == 0)
		return command_fail(command, "'%s' is not a block device", word);
	error = errno;
	if (disk_scan_find_wwid(&DISK_ROOTS, word, number))
		return 0;
	return command_fail(command, "'%s': %s", word, strerror(error));
}

int labelled_need_unused(const struct command *command, const char *path, const char *number,
			 bool asks_all)
{
	/* The check for a new mirror does this, under a name that no device has. */
	struct label_task_check check = {
		.name = "clogctl-unused", .disks[0].has_signature = true, .count = 1};
	char reason[LABELLED_REASON_SIZE];
	struct json_object *task;
	int status;

	if (!new_disk_is_free(path, number, reason, sizeof(reason)))
		return command_fail_to(command, "%s", reason);
	if (!asks_all)
		return CTL_FINE;
	if (!disk_token_describe(path, &check.disks[0].disk))
		return command_fail_to(command, "%s is gone, or its name is too long", path);
	task = label_task_check_encode(&check);
	status = propose_task(command, check.name, task, CHECK_S);
	json_object_put(task);
	return status;
}

enum labelled_use labelled_find_use(const struct label *label)
{
	struct start_answer answer;
	struct disk_set set;
	uint32_t node;
	bool has_left;

	/* Any number will do to ask who uses the mirror. */
	(void)start_ask(label->header.uuid, 1, 0, false, &answer);
	if (answer.verdict == ANSWER_NONE)
		return LABELLED_NO_DAEMON;
	if (!answer.used_here && !answer.used_by_others)
		return answer.verdict == ANSWER_WAITS ? LABELLED_UNDECIDED : LABELLED_UNUSED;
	has_left = disk_set_file_load(label->header.uuid, &set, &node) &&
		   disk_set_place_of(&set, label->header.id) < 0;
	disk_set_free(&set);
	return has_left ? LABELLED_UNUSED : LABELLED_IN_USE;
}

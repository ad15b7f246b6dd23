/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tasks that a command can ask of all nodes. */
#include <string.h>

#include "daemons/clogd/devices/prepare_label.h"
#include "daemons/clogd/devices/prepare_redefine.h"
#include "daemons/shared/label_task.h"
#include "daemons/shared/redefine_text.h"

static const struct {
	const char *name;
	prepare_function *run;
} tasks[] = {
	{REDEFINE_TASK_CHECK, prepare_check_disks},     {REDEFINE_TASK_AWAIT, prepare_await_table},
	{REDEFINE_TASK_RELEASE, prepare_release_disks}, {LABEL_TASK_CLOGCTL, prepare_run_clogctl},
	{LABEL_TASK_CHECK, prepare_check_creation},     {NULL, NULL},
};

prepare_function *prepare_find_task(const char *name)
{
	size_t i = 0;

	while (tasks[i].name && strcmp(tasks[i].name, name) != 0)
		i++;
	return tasks[i].run;
}

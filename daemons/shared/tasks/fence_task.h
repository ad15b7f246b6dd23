/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each node checks its fence-command, and fences nobody. The JSON text of that task has only this name. */
#ifndef CLOGD_DAEMONS_FENCE_TASK_H
#define CLOGD_DAEMONS_FENCE_TASK_H

#include <stdbool.h>
#include <string.h>

#define FENCE_TASK_CHECK "check-fencing"

/* Any other program might ignore an option, and fence. So that is only looked at, and not run. */
static inline bool fence_task_can_check(const char *command)
{
	return strcmp(basename(command), "clogd-fence") == 0;
}

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What replacing a leg or the log device makes of a mirror's table: the same on all nodes. Only computes. */
#ifndef CLOGD_CLOGCTL_REPLACE_PLAN_H
#define CLOGD_CLOGCTL_REPLACE_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/commands/replace_disk.h"
#include "daemons/shared/mirror_line.h"

struct replace_plan {
	size_t place; /* of the leg in the administrator's table, the first being 0; or REPLACE_LOG_PLACE */
	size_t source; /* of the leg that has all data: it is named first, and copied to the others */
	uint32_t devices_id; /* the new device-set number */
};

/* `leg_count`: without spares; `former_id`: of the administrator's table. 0, or -EINVAL with a sentence. */
int replace_plan_make(const struct log_status *log, size_t leg_count, uint32_t former_id,
		      size_t place, struct replace_plan *plan, char *reason, size_t size);
/* Stands for the plan, on that mirror. */
uint64_t replace_plan_hash(const struct replace_plan *plan, const char *uuid);
/* Which leg of the former table is at that place in the new one: the leg that is copied changes places with the first. */
size_t replace_plan_former(const struct replace_plan *plan, size_t place);
/* The parameters of the new table; `device`: MAJOR:MINOR, or the path of a log device. 0, or -ENAMETOOLONG. */
int replace_plan_table(const struct replace_plan *plan, const struct mirror_line *configured,
		       const char *device, char text[MIRROR_LINE_SIZE]);

#endif

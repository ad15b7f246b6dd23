/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the administrator's table that a redefinition would give a mirror on this node, and stages it (next_table.h). */
#ifndef CLOGD_DAEMONS_STAGE_H
#define CLOGD_DAEMONS_STAGE_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"
#include "daemons/shared/tasks/redefine_text.h"

/* `serial`: of the proposal. `found`: the new disks, by their new places. 0 or a negative errno. */
int stage_next_table(uint64_t serial, const struct legs_mirror *mirror,
		     const struct redefine_text *text, const struct disk_devices *found);

#endif

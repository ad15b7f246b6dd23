/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/abandoned.h"

#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/stack/executor.h"

bool abandoned_check(const struct legs_names *names)
{
	struct dm_state write;
	struct dm_state user;

	return dm_table_state(names->write, &write) == 0 && write.has_live &&
	       write.open_count == 0 && dm_table_state(names->user, &user) == 0 &&
	       !(write.suspended && user.exists);
}

/* Without a top device that names them, they are left over from a change of legs. */
void abandoned_remove(const struct legs_names *names)
{
	struct executor executor = {.names = names};

	executor.observed.devices[STACK_WRITE].exists = true;
	executor.observed.devices[STACK_READ].exists = true;
	(void)executor_run(&executor);
}

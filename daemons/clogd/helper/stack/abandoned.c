/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/abandoned.h"

#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/dm_table.h"

static int remove_if_there(const char *name)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	return error || !state.exists ? error : dm_table_remove(name);
}

bool abandoned_check(const struct legs_names *names)
{
	struct dm_state write;
	struct dm_state user;

	return dm_table_state(names->write, &write) == 0 && write.has_live &&
	       write.open_count == 0 && dm_table_state(names->user, &user) == 0 &&
	       !(write.suspended && user.exists);
}

bool abandoned_remove(const char *name)
{
	struct legs_names names;
	bool is_split;

	if (split_names_find(name, &names, &is_split) < 0 || !is_split || !abandoned_check(&names))
		return false;
	(void)remove_if_there(names.write);
	(void)remove_if_there(names.read);
	return true;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_placeholder.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"

static int make(const char *name)
{
	struct dm_table table = {.type = "error", .length_sectors = LEGS_NOTHING_SECTORS};
	int error = dm_table_load_own(name, &table);

	/* Another mirror that starts at the same time has just created it. */
	if (error == -EBUSY)
		error = dm_table_load(name, &table);
	return error ? error : dm_table_resume(name, true);
}

int disk_placeholder(uint8_t place, char number[DISK_NUMBER_SIZE])
{
	char name[32] = DISK_PLACEHOLDER_PREFIX "log";
	struct dm_table table;
	struct dm_state state;
	int error = 0;

	if (place != LEGS_LOG_PLACE)
		(void)snprintf(name, sizeof(name), DISK_PLACEHOLDER_PREFIX "%d", place + 1);
	if (dm_table_read(name, false, &table) < 0)
		error = make(name);
	if (!error)
		error = dm_table_state(name, &state);
	if (error || !state.exists)
		return error ? error : -ENXIO;
	memcpy(number, state.number, DISK_NUMBER_SIZE);
	return 0;
}

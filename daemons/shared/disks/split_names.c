/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/split_names.h"

#include <stdio.h>
#include <string.h>

#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/dm/dm_table.h"

/* The devices of a split mirror, as MAJOR:MINOR. */
struct numbers {
	char top[DM_NUMBER_SIZE], read[DM_NUMBER_SIZE], write[DM_NUMBER_SIZE];
};

static bool read_name(const char *number, char name[DEVICE_NAME_SIZE])
{
	return block_tree_read(number, "dm/name", name, DEVICE_NAME_SIZE);
}

/* False: the live table of that device is not that of a top device. */
static bool read_lower_devices(const char *top, struct numbers *numbers)
{
	struct dm_table table;

	return dm_table_read(top, false, &table) == 0 && strcmp(table.type, "delay") == 0 &&
	       sscanf(table.parameters, "%23s %*s %*s %23s", numbers->read, numbers->write) == 2;
}

static bool take_if_top(void *context, const char *holder)
{
	struct numbers *numbers = context;
	char name[DEVICE_NAME_SIZE];
	struct numbers found;

	if (read_name(holder, name) && read_lower_devices(name, &found) &&
	    strcmp(found.write, numbers->write) == 0) {
		(void)snprintf(found.top, sizeof(found.top), "%s", holder);
		*numbers = found;
	}
	return false;
}

/* A name that is right keeps its spelling, by which the device is locked. */
static void correct_name(char name[DEVICE_NAME_SIZE], const char *number)
{
	char present[DEVICE_NAME_SIZE];
	struct dm_state state;

	if (dm_table_state(name, &state) == 0 && strcmp(state.number, number) != 0 &&
	    read_name(number, present))
		memcpy(name, present, sizeof(present));
}

int split_names_find(const char *mirror, struct legs_names *names, bool *is_split)
{
	struct numbers numbers = {0};
	struct dm_state state;
	int error = legs_names_of(mirror, names, is_split);

	if (error || dm_table_state(mirror, &state) || !state.is_internal)
		return error;
	/* No device has the name that is made from that of a renamed write device, so it can stand for a top device that is gone. */
	if (!*is_split)
		memcpy(names->user, names->write, sizeof(names->user));
	*is_split = true;
	(void)snprintf(names->write, sizeof(names->write), "%s", mirror);
	memcpy(numbers.write, state.number, sizeof(numbers.write));
	block_tree_holders(state.number, &numbers, take_if_top);
	if (*numbers.top) {
		correct_name(names->user, numbers.top);
		correct_name(names->read, numbers.read);
	}
	return 0;
}

int split_names_recall(const char *name, struct legs_names *names)
{
	char write[DEVICE_NAME_SIZE];
	struct numbers numbers;
	struct dm_state state;
	bool is_split;
	int error = legs_names_of(name, names, &is_split);

	if (error)
		return error;
	if (!read_lower_devices(name, &numbers) || !read_name(numbers.write, write) ||
	    dm_table_state(write, &state) || !state.is_internal)
		memcpy(write, names->write, sizeof(write));
	return split_names_find(write, names, &is_split);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the daemon which disks a table has. No disk is read: the table's RESUME waits for the answer. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogd/devices/legs_child.h"
#include "daemons/clogd/devices/legs_child_request.h"
#include "daemons/shared/leg_disk.h"

/* 0 unless all legs are here: an absent one may be the one with the larger sectors. */
static uint32_t find_sector_bytes(const struct disk_devices *disks, uint16_t unusable)
{
	const struct mirror_shape *shape = &disks->list.shape;
	uint32_t largest = 0;

	for (int place = 0; place < shape->count - shape->spares; place++) {
		uint32_t bytes = leg_disk_sector_bytes(LEG_DISK_SYSFS, disks->numbers[place]);

		if (unusable & (1U << place))
			return 0;
		if (bytes > largest)
			largest = bytes;
	}
	return largest;
}

void legs_child_print_disks(const struct disk_devices *disks, uint16_t unusable)
{
	const struct mirror_shape *shape = &disks->list.shape;

	if (!shape->devices_id)
		return;
	printf(LEGS_CHILD_SHAPE " %" PRIu32 " %u %u %d %" PRIu64 " %" PRIu32 "\n",
	       shape->devices_id, shape->count, shape->spares, shape->has_log, shape->size_sectors,
	       find_sector_bytes(disks, unusable));
	for (unsigned place = 0; place < DISK_PLACES; place++)
		if (*disks->numbers[place])
			printf(LEGS_CHILD_DISK " %u %s %s\n", place, disks->numbers[place],
			       disks->list.ids[place]);
}

static bool read_table(const char *name, uint32_t devices_id, struct dm_table *table,
		       struct mirror_line *line)
{
	return dm_table_read(name, false, table) == 0 && strcmp(table->type, "mirror") == 0 &&
	       mirror_line_parse(table->parameters, line) == 0 && line->devices_id == devices_id;
}

/* While the users' device gets a new table, the mirror that clogd has put below it may still have the old one. */
int legs_child_identify(const struct legs_request *request)
{
	struct legs_names names;
	struct dm_table table;
	struct mirror_line line;
	struct disk_devices disks;
	bool is_split;
	int error = legs_child_find_names(request->uuid, &names, &is_split);

	if (error)
		return error;
	if (!read_table(names.user, request->configured_id, &table, &line) &&
	    !read_table(names.write, request->configured_id, &table, &line))
		return -ENODATA;
	mirror_line_put_in_order(&line);
	legs_child_add_spares(&line);
	legs_child_name_disks(&DISK_ROOTS, &line, table.length_sectors, &disks);
	legs_child_print_disks(&disks, disks.list.absent);
	return fflush(stdout) ? -EIO : 0;
}

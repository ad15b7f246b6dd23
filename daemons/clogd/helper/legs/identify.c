/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/legs/identify.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/shared/disks/leg_disk.h"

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

void identify_tell_disks(const struct disk_devices *disks, uint16_t unusable,
			 struct disk_devices *told)
{
	*told = (struct disk_devices){0};
	if (!disks->list.shape.devices_id)
		return;
	told->list.shape = disks->list.shape;
	told->list.shape.sector_bytes = find_sector_bytes(disks, unusable);
	told->list.absent = mirror_shape_places(&told->list.shape);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!*disks->numbers[place])
			continue;
		told->list.absent &= (uint16_t)~PLACE_BIT(place);
		text_append(told->numbers[place], DISK_NUMBER_SIZE, "%s", disks->numbers[place]);
		text_append(told->list.ids[place], DISK_ID_SIZE, "%s", disks->list.ids[place]);
	}
}

static bool read_table(const char *name, uint32_t devices_id, struct dm_table *table,
		       struct mirror_line *line)
{
	return dm_table_read(name, false, table) == 0 && strcmp(table->type, "mirror") == 0 &&
	       mirror_line_parse(table->parameters, line) == 0 && line->devices_id == devices_id;
}

/* While the users' device gets a new table, the mirror that clogd has put below it may still have the old one. */
int identify_disks(const struct legs_request *request, struct disk_devices *told)
{
	struct legs_names names;
	struct dm_table table;
	struct mirror_line line;
	struct disk_devices disks;
	bool is_split;
	int error = find_mirror_names(request->uuid, &names, &is_split);

	if (error)
		return error;
	if (!read_table(names.user, request->configured_id, &table, &line) &&
	    !read_table(names.write, request->configured_id, &table, &line))
		return -ENODATA;
	mirror_line_put_in_order(&line);
	mirror_line_add_spares(&line);
	legs_mirror_name_disks(&DISK_ROOTS, &line, table.length_sectors, &disks);
	identify_tell_disks(&disks, disks.list.absent, told);
	return 0;
}

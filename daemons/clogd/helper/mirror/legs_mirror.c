/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/mirror/legs_mirror.h"

const char **legs_mirror_word_of(struct mirror_line *line, uint8_t place)
{
	const char *log = mirror_line_log_device(line);

	if (place != LEGS_LOG_PLACE)
		return place < line->leg_count ? &line->legs[place].device : NULL;
	for (size_t i = 0; i < line->log_count; i++)
		if (line->log[i] == log)
			return &line->log[i];
	return NULL;
}

void legs_mirror_name_disks(const struct disk_roots *roots, struct mirror_line *line,
			    uint64_t size_sectors, struct disk_devices *disks)
{
	*disks = (struct disk_devices){.list.shape = {
					       .devices_id = line->devices_id,
					       .count = (uint8_t)line->leg_count,
					       .spares = (uint8_t)line->spare_count,
					       .has_log = mirror_line_log_device(line),
					       .size_sectors = size_sectors,
				       }};
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char **word = legs_mirror_word_of(line, place);
		char number[DISK_NUMBER_SIZE];

		if (!word)
			continue;
		(void)disk_scan_resolve(*word, number);
		disk_scan_put(roots, disks, place, number);
	}
}

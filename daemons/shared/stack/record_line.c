/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/stack/record_line.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/logargs.h"

struct record_settings record_settings_of_label(const struct label_record *record,
						const char *log_type)
{
	return (struct record_settings){
		.uuid = record->uuid,
		.region_size_sectors = record->region_size_sectors,
		.switches = {.block_on_error = label_has_option(record, LABELLED_BLOCK_ON_ERROR),
			     .integrated_flush =
				     label_has_option(record, LABELLED_INTEGRATED_FLUSH)},
		.has_reserve = label_has_option(record, LABELLED_RESERVE),
		.log_type = log_type,
	};
}

struct record_settings record_settings_of_table(const struct mirror_line *live)
{
	return (struct record_settings){
		.uuid = live->uuid,
		.region_size_sectors = mirror_line_region_size(live),
		.switches = mirror_line_switches(live),
		.has_reserve = mirror_line_has_word(live, LOGARGS_RESERVE),
		.log_type = live->type,
	};
}

static const char *device_at(const struct disk_devices *disks, size_t place)
{
	return *disks->numbers[place] ? disks->numbers[place] : MIRROR_NO_DEVICE;
}

void record_line_make(const struct record_settings *settings, const struct disk_devices *disks,
		      struct mirror_line *line)
{
	const struct mirror_shape *shape = &disks->list.shape;

	*line = (struct mirror_line){
		.type = settings->log_type,
		.uuid = settings->uuid,
		.log = {log_type_name(LOG_TYPE_CORE), line->text, LOGARGS_LABELLED,
			LOGARGS_RESERVE},
		.log_count = settings->has_reserve ? 4 : 3,
		.leg_count = shape->count,
		.features = {"handle_errors"},
		.feature_count = 1,
		.devices_id = shape->devices_id,
		.spare_count = shape->spares,
	};
	(void)snprintf(line->text, sizeof(line->text), "%" PRIu64, settings->region_size_sectors);
	for (size_t place = 0; place < shape->count; place++)
		line->legs[place] = (struct mirror_leg){device_at(disks, place), "0"};
	for (size_t i = 0; i < shape->spares; i++)
		line->spares[i] = device_at(disks, shape->count - shape->spares + i);
	mirror_line_set_log(line, shape->has_log ? device_at(disks, LEGS_LOG_PLACE) : NULL,
			    settings->switches);
}

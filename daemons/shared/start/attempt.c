/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What one attempt to start a mirror finds out about its disks, and how it says that. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/start/attempt_internal.h"

enum outcome attempt_refuse(struct attempt *attempt, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(attempt->reason, sizeof(attempt->reason), format, values);
	va_end(values);
	return UP_FAILED;
}

void attempt_warn(const struct attempt *attempt, const char *format, ...)
{
	char text[LABELLED_REASON_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	reporter_say(attempt->up->reporter, REPORTER_WARNING, "%s: %s", attempt->mirror->name,
		     text);
}

const struct label_disk *attempt_find_any(const struct label_reading *reading, const char *id)
{
	for (size_t i = 0; i < reading->count; i++)
		if (label_disk_is(&reading->disks[i], id))
			return &reading->disks[i];
	return NULL;
}

/* For a leg that is not among the disks that were read. */
static void look_for_twins(struct attempt *attempt, uint8_t place)
{
	const struct label_disk *twin;
	const struct label_disk *disk = label_scan_find(&attempt->list->scan, attempt->mirror->uuid,
							attempt->record.members[place].id, &twin);

	if (!twin)
		return;
	attempt->places[place].flaw = FLAW_TWINS;
	memcpy(attempt->places[place].number, disk->number, DISK_NUMBER_SIZE);
}

static void look_at_labelled(struct attempt *attempt, uint8_t place)
{
	const struct label_record *record = &attempt->record;
	const struct label_disk *disk =
		attempt_find_any(attempt->reading, record->members[place].id);
	enum flaw flaw = FLAW_NONE;

	if (!disk) {
		look_for_twins(attempt, place);
		return;
	}
	if (label_disk_is_clone(disk))
		flaw = FLAW_CLONE;
	else if (label_judge(record, &disk->label) == LABEL_OVERWRITTEN)
		flaw = FLAW_OVERWRITTEN;
	else if (label_judge(record, &disk->label) == LABEL_ROLLED_BACK)
		flaw = FLAW_ROLLED_BACK;
	else if (label_room_sectors(&disk->label.header, disk->sectors,
				    record->region_size_sectors) < record->shape.size_sectors)
		flaw = FLAW_TOO_SMALL;
	else if (record->shape.sector_bytes && disk->sector_bytes > record->shape.sector_bytes &&
		 !attempt->up->force)
		flaw = FLAW_LARGE_SECTORS;
	else if (disk->is_read_only)
		flaw = FLAW_READ_ONLY;
	attempt->places[place].flaw = flaw;
	attempt->places[place].disk = flaw == FLAW_CLONE ? NULL : disk;
	memcpy(attempt->places[place].number, disk->number, DISK_NUMBER_SIZE);
}

static void look_at_unlabelled(struct attempt *attempt, uint16_t places)
{
	struct disk_devices disks = {.list = {.shape = attempt->record.shape, .absent = places}};
	enum disk_source sources[DISK_PLACES];
	struct disk_set set;
	uint32_t node = 0;

	/* The daemon's set has the identities that all nodes see. */
	if (!disk_set_file_load(attempt->record.uuid, &set, &node) ||
	    set.shape.devices_id != attempt->record.shape.devices_id) {
		disk_set_free(&set);
		label_record_get_set(&attempt->record, &set);
	}
	disk_scan_choose(&DISK_ROOTS, &set, node, &disks, sources);
	disk_set_free(&set);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct label_disk disk;

		if (!(places & PLACE_BIT(place)) || sources[place] != DISK_FOUND)
			continue;
		memcpy(disk.number, disks.numbers[place], DISK_NUMBER_SIZE);
		label_disk_read(&disk, 1, LABEL_DISK_PATIENT_MS);
		/* With a label that was written for it, it has been given to another mirror since. */
		if (disk.error || disk.label.kind != LABEL_NONE)
			continue;
		memcpy(attempt->places[place].number, disk.number, DISK_NUMBER_SIZE);
		attempt->places[place].flaw =
			place != LEGS_LOG_PLACE && disk.sectors < attempt->record.shape.size_sectors
				? FLAW_TOO_SMALL
				: FLAW_NONE;
	}
}

void attempt_look_at_disks(struct attempt *attempt)
{
	const struct label_record *record = &attempt->record;
	uint16_t unlabelled = 0;

	memset(attempt->places, 0, sizeof(attempt->places));
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!(mirror_shape_places(&record->shape) & PLACE_BIT(place)))
			continue;
		attempt->places[place].flaw = FLAW_ABSENT;
		if (label_is_id(record->members[place].id))
			look_at_labelled(attempt, place);
		else
			unlabelled |= PLACE_BIT(place);
	}
	if (label_is_stand_in(record->members[LEGS_LOG_PLACE].id))
		attempt->places[LEGS_LOG_PLACE].flaw = FLAW_NONE;
	if (unlabelled)
		look_at_unlabelled(attempt, unlabelled);
}

uint16_t attempt_places_with(const struct attempt *attempt, enum flaw flaw)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (attempt->places[place].flaw == flaw)
			places |= PLACE_BIT(place);
	return places & mirror_shape_places(&attempt->record.shape);
}

uint16_t attempt_flawed_places(const struct attempt *attempt)
{
	return mirror_shape_places(&attempt->record.shape) &
	       ~attempt_places_with(attempt, FLAW_NONE);
}

static struct disk_text describe_disk(const struct attempt *attempt, uint8_t place)
{
	const char *number = attempt->places[place].number;

	return *number ? disk_name_text(labelled_disk_name(number).text, "", "")
		       : labelled_absent_name(&attempt->record, place);
}

void attempt_describe_flaws(const struct attempt *attempt, uint16_t places, char *text, size_t size)
{
	static const char *const flaws[] = {
		[FLAW_ABSENT] = "is absent or cannot be read",
		[FLAW_CLONE] = "is a clone of the disk that was labelled",
		[FLAW_TWINS] = ("cannot be told from a clone, see 'clogctl examine'"),
		[FLAW_ROLLED_BACK] =
			"was rolled back to an earlier state, or overruled by a repair",
		[FLAW_OVERWRITTEN] = "has been written to by another program",
		[FLAW_LOG_ERASED] = "has lost its log, and so may have lost data",
		[FLAW_TOO_SMALL] = "is smaller than the mirror, and may need a rescan",
		[FLAW_LARGE_SECTORS] = "has larger sectors than the mirror",
		[FLAW_READ_ONLY] = "is read-only",
	};

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = attempt->record.members[place].id;
		struct labelled_name disk;

		if (!(places & attempt_flawed_places(attempt) & PLACE_BIT(place)) ||
		    (place == LEGS_LOG_PLACE && label_is_id(id)))
			continue;
		text_append(text, size, "%s", *text ? "; " : "");
		if (place == LEGS_LOG_PLACE)
			text_append(text, size, "the log device");
		else
			text_append(text, size, "leg %d", place + 1);
		if (attempt->places[place].flaw == FLAW_ABSENT &&
		    labelled_has_lost_label(&attempt->record, place, &disk)) {
			text_append(text, size, " (%s) has lost its label, see 'clogctl examine'",
				    disk.text);
			continue;
		}
		text_append(text, size, " (%s) %s", describe_disk(attempt, place).text,
			    flaws[attempt->places[place].flaw]);
		if (attempt->places[place].disk && *attempt->places[place].disk->signature)
			text_append(text, size, " (%s)", attempt->places[place].disk->signature);
	}
}

/* The signature of the mirror's data on the leg in that place. False: it cannot be read. */
static bool read_signature(const struct attempt *attempt, uint8_t place,
			   struct disk_signature *signature)
{
	const struct label_disk *disk = attempt->places[place].disk;

	return disk_probe_signature(attempt->places[place].number,
				    disk ? disk->label.header.data_offset_bytes / 512 : 0,
				    attempt->record.shape.size_sectors, LABEL_DISK_PATIENT_MS,
				    signature) == 0;
}

uint16_t attempt_find_formatted(const struct attempt *attempt, uint8_t *model)
{
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint16_t legs = legs_places_complete(&layout) & attempt_places_with(attempt, FLAW_NONE);
	uint16_t labelled =
		label_places(&attempt->record, &attempt->reading->group, LABEL_COMPLETE) & legs;
	struct disk_signature expected;
	struct disk_signature found;
	uint16_t formatted = 0;

	if (legs == labelled || __builtin_popcount(legs) < 2)
		return 0;
	*model = (uint8_t)__builtin_ctz(labelled ? labelled : legs);
	if (!read_signature(attempt, *model, &expected))
		return 0;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((legs & ~labelled & ~PLACE_BIT(*model) & PLACE_BIT(place)) &&
		    read_signature(attempt, place, &found) &&
		    (strcmp(found.type, expected.type) != 0 ||
		     strcmp(found.uuid, expected.uuid) != 0))
			formatted |= PLACE_BIT(place);
	return formatted;
}

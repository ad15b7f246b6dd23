/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which legs have a copy of the mirror's log, and what it means for them if that cannot be written. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/label/label_convert.h"
#include "cluster/state/record/redefine.h"

const struct disk_set *legs_known_disks(const struct engine *engine, const char *uuid)
{
	static const struct disk_set none;
	const struct disk_set *disks =
		engine->legs ? record_table_find_disks(&engine->legs->records, uuid) : NULL;

	return disks ? disks : &none;
}

struct legs_entry legs_known_entry(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct mirror_shape *shape = &legs_known_disks(engine, uuid)->shape;

	if (!record)
		return legs_entry_of_shape(shape);
	return record->entry.configured_id == shape->devices_id ? record->entry
								: (struct legs_entry){0};
}

/* Until a drop takes effect, the administrator's table may be resumed, and writes to all legs that it names. */
static bool is_configured_in_use(const struct legs_entry *entry, const struct logargs *table)
{
	return table->devices_id == entry->configured_id && table->devices_id == entry->previous_id;
}

bool legs_are_known(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);

	return !legs_of_table(engine, uuid, table).are_outdated ||
	       is_configured_in_use(&entry, table);
}

size_t legs_with_log(const struct engine *engine, const char *uuid, const struct logargs *table,
		     struct leg_with_log legs[LEGS_MAX])
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);
	/* Nothing tells whether an outdated table has a leg that is returning. That gets its copy from the next table. */
	uint8_t used = entry.returning && table->devices_id != entry.layout.devices_id
			       ? entry.layout.complete
			       : entry.layout.count;
	size_t count = 0;

	for (uint8_t i = 0; i < used; i++) {
		const char *id = disk_set_id_at(legs_known_disks(engine, uuid),
						entry.layout.places[i], LABEL_ID_PREFIX);

		if (label_is_id(id))
			legs[count++] = (struct leg_with_log){id, i < entry.layout.complete};
	}
	if (!is_configured_in_use(&entry, table))
		return count;
	for (uint8_t place = 0; place < entry.configured - entry.spares; place++) {
		const char *id =
			disk_set_id_at(legs_known_disks(engine, uuid), place, LABEL_ID_PREFIX);

		if (label_is_id(id) && !legs_uses(&entry.layout, place))
			legs[count++] = (struct leg_with_log){id, false};
	}
	return count;
}

uint16_t legs_place_of(const struct engine *engine, const char *uuid, const char *id)
{
	int place = disk_set_place_of(legs_known_disks(engine, uuid), id);

	return place < 0 ? 0 : PLACE_BIT(place);
}

bool legs_use_disk(const struct engine *engine, const char *uuid, const char *id)
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);

	return legs_places_in_use(&entry.layout) & legs_place_of(engine, uuid, id);
}

bool legs_have_log(const struct engine *engine, const char *uuid)
{
	return label_has_log_on_legs(legs_known_disks(engine, uuid));
}

/* The last complete leg has to stay, so the log has to do without it. */
static uint16_t find_unwritable(const struct engine *engine, const char *uuid,
				const struct legs_entry *entry)
{
	const struct locallog *log = locallog_find(engine, uuid);
	const struct instance *table = log ? log->active : NULL;
	uint16_t complete = entry->only_first_leg_valid ? PLACE_BIT(entry->layout.places[0])
							: legs_places_complete(&entry->layout);
	uint16_t failed = 0;

	if (!table || table->args.devices_id != entry->layout.devices_id)
		return 0;
	for (size_t i = 0; i < table->area_count; i++)
		if (table->areas[i].has_failed)
			failed |= legs_place_of(engine, uuid, table->areas[i].leg);
	if (failed && complete & ~failed)
		return failed;
	return table->has_failed_round ? LEGS_LOG_BIT | LEGS_LOG_BLOCKS : 0;
}

uint16_t legs_judge_log_areas(const struct engine *engine, const char *uuid, uint16_t failing)
{
	const struct legs_entry entry = legs_known_entry(engine, uuid);
	uint16_t in_use = legs_places_in_use(&entry.layout);
	uint16_t labelled = label_labelled_legs(legs_known_disks(engine, uuid));

	/* Of a mirror that version 1.0 has started, and whose labels are not converted yet (label_convert.h). */
	if (label_is_log_of_one_leg(disk_set_id_at(legs_known_disks(engine, uuid), LEGS_LOG_PLACE,
						   LABEL_ID_PREFIX)))
		return failing | LEGS_LOG_BIT;
	if (!legs_have_log(engine, uuid))
		return failing;
	failing = (failing & (uint16_t)~LEGS_LOG_BIT) | find_unwritable(engine, uuid, &entry);
	/* Only legs without a label work, and these have no room for it. */
	if (in_use & ~failing && !(in_use & labelled & ~failing))
		failing |= LEGS_LOG_BIT;
	return failing;
}

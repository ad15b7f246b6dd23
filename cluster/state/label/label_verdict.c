/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/label_verdict.h"

#include <string.h>

#include "common/planted.h"

/* Beyond any generation that other nodes remember and this one has not seen. */
#define FORCE_GENERATIONS 1000000

static uint16_t complete_places(const struct label_record *record)
{
	struct legs_layout layout = label_record_layout(record);

	return legs_places_complete(&layout);
}

static bool calls_complete(const struct label_record *record, const char *id)
{
	int place = label_record_place_of(record, id);

	return place >= 0 && (complete_places(record) & PLACE_BIT(place));
}

/* --- reading --- */

/* A generation that has reached a disk is a fact, whichever record tells of it. */
static void add_facts(struct label_record *newest, const struct label_record *other)
{
	if (other->generation > newest->generation)
		newest->generation = other->generation;
	if (other->options_serial > newest->options_serial) {
		newest->options_serial = other->options_serial;
		memcpy(newest->options, other->options, sizeof(newest->options));
	}
	for (uint8_t i = 0; i < DISK_PLACES; i++) {
		int place = label_record_place_of(newest, other->members[i].id);

		if (place >= 0 && other->members[i].generation > newest->members[place].generation)
			newest->members[place].generation = other->members[i].generation;
	}
}

/* Its record is not the one that the newest knows it to have, and writes under it went to none of the complete legs. */
static bool has_diverged(const struct label_record *newest, const struct label *label,
			 const struct label_member *member)
{
	const struct label_record *own = &label->record;
	struct legs_layout layout = label_record_layout(own);
	/* Writes go to a leg that is being copied to as well. But after a forced start that leg may lack earlier ones. */
	uint16_t written = member->layout_id ? legs_places_in_use(&layout) : complete_places(own);

	if (!calls_complete(own, label->header.id) || layout.devices_id == member->layout_id)
		return false;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		int own_place = label_record_place_of(own, newest->members[place].id);

		if ((complete_places(newest) & PLACE_BIT(place)) && own_place >= 0 &&
		    (written & PLACE_BIT(own_place)))
			return false;
	}
	return true;
}

/* The newest record knows that disk to have this very layout, and so descends from it. */
static bool is_ancestor(const struct label_record *newest, const struct label *label)
{
	int place = label_record_place_of(newest, label->header.id);

	return place >= 0 &&
	       newest->members[place].layout_id == label_record_layout(&label->record).devices_id;
}

/* The leg that got this disk's last writes too may have left since, after the complete legs were copied from it. */
static bool is_in_history(const struct label_record *newest, const struct label_group *group,
			  const struct label *label, const struct label_member *member)
{
	for (size_t i = 0; i < group->count; i++) {
		const struct label *other = group->labels[i];

		if (other->record.entry.epoch > label->record.entry.epoch &&
		    is_ancestor(newest, other) && !has_diverged(&other->record, label, member))
			return true;
	}
	return false;
}

/* A label may reach a leg that is being dropped, without any other label learning of it. */
static void add_late_layouts(struct label_record *newest, const struct label_group *group)
{
	for (size_t i = 0; i < group->count; i++) {
		const struct label *label = group->labels[i];
		int place = label_record_place_of(newest, label->header.id);
		struct label_member *member = place >= 0 ? &newest->members[place] : NULL;

		if (member && member->layout_id && has_diverged(newest, label, member) &&
		    is_in_history(newest, group, label, member))
			member->layout_id = label_record_layout(&label->record).devices_id;
	}
}

static bool agree_on_size(const struct label_record *one, const struct label_record *other)
{
	return one->set_generation == other->set_generation &&
	       one->shape.size_sectors == other->shape.size_sectors;
}

static size_t count_agreeing(const struct label_group *group, const struct label_record *saved,
			     const struct label_record *record)
{
	size_t count = saved && agree_on_size(saved, record);

	for (size_t i = 0; i < group->count; i++)
		count += agree_on_size(&group->labels[i]->record, record);
	return count;
}

/* Records that are equally new should be equal. If one is damaged in spite of its checksum, the others outvote its size. */
static bool is_better(const struct label_group *group, const struct label_record *saved,
		      const struct label_record *record, const struct label_record *best)
{
	if (label_record_is_newer(best, record) || !record->generation)
		return false;
	return label_record_is_newer(record, best) ||
	       count_agreeing(group, saved, record) > count_agreeing(group, saved, best);
}

bool label_find_newest(const struct label_group *group, const struct label_record *saved,
		       struct label_record *newest)
{
	*newest = saved ? *saved : (struct label_record){0};
	for (size_t i = 0; i < group->count; i++)
		if (is_better(group, saved, &group->labels[i]->record, newest))
			*newest = group->labels[i]->record;
	for (size_t i = 0; i < group->count; i++)
		add_facts(newest, &group->labels[i]->record);
	if (saved)
		add_facts(newest, saved);
	add_late_layouts(newest, group);
	return newest->generation > 0;
}

void label_add_generations(struct label_record *newest, const uint64_t generations[LEGS_MAX])
{
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		if (generations[place] > newest->members[place].generation)
			newest->members[place].generation = generations[place];
		if (generations[place] > newest->generation)
			newest->generation = generations[place];
	}
}

enum label_state label_judge(const struct label_record *newest, const struct label *label)
{
	struct legs_layout layout = label_record_layout(newest);
	int place = label_record_place_of(newest, label->header.id);
	bool is_current;

	if (place < 0)
		return LABEL_NO_MEMBER;
	is_current =
		label_has_had(label, newest->members[place].generation) || PLANTED(MISS_ROLLBACK);
	if (is_current && has_diverged(newest, label, &newest->members[place]))
		return LABEL_DIVERGED;
	if (label->is_overwritten && !PLANTED(MISS_OVERWRITE))
		return LABEL_OVERWRITTEN;
	if (!is_current)
		return LABEL_ROLLED_BACK;
	if (legs_uses(&layout, (uint8_t)place))
		return legs_is_complete(&layout, (uint8_t)place) ? LABEL_COMPLETE : LABEL_SYNCING;
	return place >= newest->shape.count - newest->shape.spares &&
			       !calls_complete(&label->record, label->header.id)
		       ? LABEL_SPARE
		       : LABEL_STALE;
}

uint16_t label_places(const struct label_record *newest, const struct label_group *group,
		      enum label_state state)
{
	uint16_t places = 0;

	for (size_t i = 0; i < group->count; i++) {
		int place = label_record_place_of(newest, group->labels[i]->header.id);

		if (place >= 0 && label_judge(newest, group->labels[i]) == state)
			places |= PLACE_BIT(place);
	}
	return places;
}

bool label_is_clone(const struct label_header *header, const char *hardware_id)
{
	return disk_id_is_global(header->hardware_id) &&
	       strcmp(header->hardware_id, hardware_id) != 0;
}

bool label_has_lost_log(const struct label_record *record, const struct label *label)
{
	return label->has_blank_log && !legs_log_lacks_marks(&record->entry) &&
	       calls_complete(record, label->header.id) &&
	       label_is_stand_in(record->members[LEGS_LOG_PLACE].id);
}

uint16_t label_find_erased_log(const struct label_record *newest, const struct label_group *group)
{
	uint16_t complete = label_places(newest, group, LABEL_COMPLETE);
	uint16_t erased = 0;

	/* A leg may get its first copy of the log with a layout that no node has used yet. */
	if (!legs_entry_was_used(&newest->entry))
		return 0;
	for (size_t i = 0; i < group->count; i++)
		if (label_has_lost_log(newest, group->labels[i]))
			erased |= PLACE_BIT(
				label_record_place_of(newest, group->labels[i]->header.id));
	return complete & ~erased ? complete & erased : 0;
}

/* Also the legs that are being copied to: one of them may have become complete, and have gone on alone. */
bool label_is_proof(const struct label_record *newest, const struct label_group *group)
{
	struct legs_layout layout = label_record_layout(newest);

	if (PLANTED(ANY_LABEL))
		return true;
	return legs_places_in_use(&layout) == (label_places(newest, group, LABEL_COMPLETE) |
					       label_places(newest, group, LABEL_SYNCING));
}

/* --- writing --- */

bool label_follow(struct label_record *record, const struct disk_set *set,
		  const struct legs_entry *entry)
{
	if (!set->shape.devices_id)
		return false;
	if (entry->epoch &&
	    (entry->configured_id != set->shape.devices_id ||
	     entry->configured != set->shape.count || entry->spares != set->shape.spares))
		return false;
	label_record_put_set(record, set);
	record->entry = *entry;
	return true;
}

/* A disk that was rolled back is taken into use only for a full copy. One that was overwritten needs a new label first. */
bool label_is_target(const struct label_record *next, const struct label *label)
{
	struct legs_layout layout = label_record_layout(next);
	int place = label_record_place_of(next, label->header.id);

	if (place < 0 || !legs_uses(&layout, (uint8_t)place) ||
	    (label->is_overwritten && !PLANTED(MISS_OVERWRITE)))
		return false;
	return !legs_is_complete(&layout, (uint8_t)place) ||
	       label_judge(next, label) == LABEL_COMPLETE;
}

bool label_is_up_to_date(const struct label_record *next, const struct label *label)
{
	const struct label_record *own = &label->record;
	int place = label_record_place_of(own, label->header.id);

	if (PLANTED(STALE_LABELS))
		return true;
	return place >= 0 && own->entry.epoch == next->entry.epoch &&
	       label_record_layout(own).devices_id == label_record_layout(next).devices_id &&
	       own->members[place].layout_id == label_record_layout(next).devices_id &&
	       own->set_generation == next->set_generation &&
	       own->options_serial == next->options_serial;
}

void label_next_generation(struct label_record *record, uint16_t places)
{
	bool is_spared[LABEL_EPOCH_BLOCKS] = {false};

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((places & PLACE_BIT(place)) && record->members[place].generation)
			is_spared[record->members[place].generation % LABEL_EPOCH_BLOCKS] = true;
	record->generation++;
	for (size_t i = 0; i < LABEL_EPOCH_BLOCKS; i++)
		record->generation += is_spared[record->generation % LABEL_EPOCH_BLOCKS];
}

void label_note_written(struct label_record *record, uint16_t places)
{
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		if (!(places & PLACE_BIT(place)))
			continue;
		record->members[place].generation = record->generation;
		record->members[place].layout_id = label_record_layout(record).devices_id;
	}
}

/* While a leg without a label is in use, labels prove nothing, and the nodes' saved records decide. */
bool label_is_secured(const struct label_record *record, uint16_t places)
{
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (!label_is_id(record->members[place].id))
			places |= PLACE_BIT(place);
	return complete_places(record) & places;
}

/* --- force --- */

/* The disk that had all data most recently. One without a label does not tell, so it comes last. */
static uint16_t find_best(const struct label_record *newest, const struct label_group *group,
			  uint16_t unlabelled)
{
	const struct label *best = NULL;

	for (size_t i = 0; i < group->count; i++) {
		const struct label *label = group->labels[i];
		enum label_state state = label_judge(newest, label);
		/* A leg that is being synced has a mix of old and new data, unless it has been in use without a break. */
		bool is_mixed =
			state == LABEL_SYNCING && label->record.entry.epoch != newest->entry.epoch;

		if (state != LABEL_NO_MEMBER && !is_mixed && !label->is_overwritten &&
		    calls_complete(&label->record, label->header.id) &&
		    (!best || label_record_is_newer(&label->record, &best->record)))
			best = label;
	}
	if (best)
		return PLACE_BIT(label_record_place_of(newest, best->header.id));
	unlabelled &= (uint16_t) ~(legs_places_in_use(&newest->entry.layout) |
				   legs_places_of_spares(&newest->entry));
	return newest->entry.epoch ? unlabelled & (uint16_t)-unlabelled : 0;
}

/* The log is kept in memory at first, because nobody knows which legs its device speaks of. */
static struct legs_entry make_entry(const struct label_record *newest, uint16_t legs)
{
	uint64_t seed[] = {newest->entry.epoch, newest->generation, legs};
	uint32_t id = legs_layout_number(bytes_hash(BYTES_HASH_START, seed, sizeof(seed)),
					 newest->shape.devices_id, newest->entry.layout.devices_id);
	struct legs_entry entry = {
		.configured_id = newest->shape.devices_id,
		.configured = newest->shape.count,
		.spares = newest->shape.spares,
		.epoch = newest->entry.epoch + 1,
		.layout = {.devices_id = id, .log_in_memory = newest->shape.has_log},
		.offline = newest->entry.offline & (uint16_t)~legs,
	};

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (legs & PLACE_BIT(place))
			entry.layout.places[entry.layout.count++] = place;
	entry.layout.complete = entry.layout.count;
	entry.previous_id = entry.layout.devices_id;
	entry.stale = legs_places_of_spares(&entry) & (uint16_t)~legs;
	return entry;
}

static void force_legs(struct label_record *newest, const struct label_group *group, uint16_t legs)
{
	newest->entry = make_entry(newest, legs);
	newest->generation += FORCE_GENERATIONS;
	/* An absent disk may have writes that these legs lack. Its layout does not lead up to the forced one. */
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		newest->members[place].layout_id = 0;
	for (size_t i = 0; i < group->count; i++) {
		const struct label *label = group->labels[i];
		int place = label_record_place_of(newest, label->header.id);

		if (place < 0 || !label->record.generation)
			continue;
		newest->members[place].generation =
			label->record.generation + !(legs & PLACE_BIT(place));
		newest->members[place].layout_id = label_record_layout(&label->record).devices_id;
	}
}

uint16_t label_force(struct label_record *newest, const struct label_group *group,
		     uint16_t unlabelled)
{
	uint16_t legs = label_places(newest, group, LABEL_COMPLETE) |
			(unlabelled & complete_places(newest));

	if (!legs)
		legs = find_best(newest, group, unlabelled);
	if (legs)
		force_legs(newest, group, legs);
	return legs;
}

void label_force_leg(struct label_record *newest, const struct label_group *group, uint8_t place)
{
	/* Its rings may be empty. */
	newest->members[place].generation = 0;
	force_legs(newest, group, PLACE_BIT(place));
}

bool label_was_complete(const struct label_record *newest, const struct label *label)
{
	return calls_complete(newest, label->header.id) ||
	       calls_complete(&label->record, label->header.id);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/disk_set.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/planted.h"

void disk_set_copy(struct disk_set *to, const struct disk_set *from)
{
	*to = *from;
	to->ids = memory_new(from->id_count + 1, sizeof(*to->ids));
	for (size_t i = 0; i < from->id_count; i++)
		to->ids[i] = from->ids[i];
}

bool disk_set_is_former(const struct disk_set *set, uint32_t devices_id)
{
	for (size_t i = 0; i < DISK_SET_FORMER_MAX && set->former_ids[i]; i++)
		if (set->former_ids[i] == devices_id)
			return true;
	return false;
}

/* --- comparing identities --- */

static bool is_same_kind(const char *one, const char *other)
{
	return strncmp(one, other, strcspn(one, ".") + 1) == 0;
}

bool disk_id_is_global(const char *id)
{
	static const char *const kinds[] = {"naa.", "eui.", "uuid.", "lvm.", "md.", "label."};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (is_same_kind(kinds[i], id))
			return true;
	return false;
}

static bool has_id(const struct disk_set *set, uint8_t place, const char *id)
{
	for (size_t i = 0; i < set->id_count; i++)
		if (set->ids[i].place == place && strcmp(set->ids[i].id, id) == 0)
			return true;
	return false;
}

int disk_set_place_of(const struct disk_set *set, const char *id)
{
	for (size_t i = 0; i < set->id_count; i++)
		if (strcmp(set->ids[i].id, id) == 0)
			return set->ids[i].place;
	return -1;
}

const char *disk_set_id_at(const struct disk_set *set, uint8_t place, const char *like)
{
	const char *any = "";

	for (size_t i = 0; i < set->id_count; i++) {
		if (set->ids[i].place != place)
			continue;
		if (is_same_kind(set->ids[i].id, like))
			return set->ids[i].id;
		if (!*any)
			any = set->ids[i].id;
	}
	return any;
}

static bool are_rivals(const struct disk_set_id *one, const struct disk_set_id *other)
{
	return one != other && one->place == other->place && is_same_kind(one->id, other->id);
}

/* `node` and the one that saw `known` have different identities of that kind for some disk. */
static bool is_apart(const struct disk_set *set, const struct disk_set_id *known, uint32_t node)
{
	for (size_t i = 0; i < set->id_count; i++) {
		if (set->ids[i].node != node || !is_same_kind(set->ids[i].id, known->id))
			continue;
		for (size_t j = 0; j < set->id_count; j++)
			if (set->ids[j].node == known->node &&
			    are_rivals(&set->ids[i], &set->ids[j]))
				return true;
	}
	return false;
}

/* Whether `node` sees the disk under this identity too: it saw it first, or the disk has no other one that `node` can see. */
static bool is_seen_by(const struct disk_set *set, const struct disk_set_id *known, uint32_t node)
{
	if (known->node == node)
		return true;
	for (size_t i = 0; i < set->id_count; i++)
		if (are_rivals(&set->ids[i], known) && !is_apart(set, &set->ids[i], node))
			return false;
	return !is_apart(set, known, node);
}

bool disk_set_has_local_ids(const struct disk_set *set, uint8_t place)
{
	for (size_t i = 0; i < set->id_count; i++)
		if (set->ids[i].place == place && !is_seen_by(set, &set->ids[i], 0))
			return true;
	return false;
}

/* The node of the list and the one that saw `known` have the same identity of that kind for some disk, and so for all. */
static bool is_kind_shared(const struct disk_set *set, const struct disk_list *list,
			   const struct disk_set_id *known)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		for (size_t i = 0; i < set->id_count; i++)
			if (is_same_kind(known->id, list->ids[place]) &&
			    strcmp(set->ids[i].id, list->ids[place]) == 0 &&
			    is_seen_by(set, &set->ids[i], known->node))
				return true;
	return false;
}

enum disk_match disk_set_match(const struct disk_set *set, uint32_t node,
			       const struct disk_list *list, uint8_t place)
{
	const char *id = list->ids[place];

	if (!*id)
		return DISK_UNVERIFIED;
	if (has_id(set, place, id))
		return DISK_MATCHES;
	if (disk_set_place_of(set, id) >= 0)
		return DISK_MISPLACED;
	for (size_t i = 0; i < set->id_count; i++) {
		const struct disk_set_id *known = &set->ids[i];

		if (known->place == place && is_same_kind(known->id, id) &&
		    (disk_id_is_global(id) || known->node == node ||
		     is_kind_shared(set, list, known)))
			return DISK_FOREIGN;
	}
	return DISK_UNVERIFIED;
}

uint16_t disk_set_matching(const struct disk_set *set, uint32_t node, const struct disk_list *list,
			   enum disk_match match)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (disk_set_match(set, node, list, place) == match)
			places |= (uint16_t)(1U << place);
	return places & mirror_shape_places(&list->shape);
}

/* Legs that are parts of one disk have the same identity, which therefore tells neither of them. */
static bool is_id_of(const struct disk_set *set, uint8_t place, const char *id)
{
	for (size_t i = 0; i < set->id_count; i++)
		if (set->ids[i].place != place && strcmp(set->ids[i].id, id) == 0)
			return false;
	return has_id(set, place, id);
}

static bool find_disk(const struct disk_set *set, uint8_t place, const char *const *visible,
		      size_t visible_count, size_t *found)
{
	size_t count = 0;

	for (size_t i = 0; i < visible_count; i++)
		if (is_id_of(set, place, visible[i])) {
			*found = i;
			count++;
		}
	return count == 1 && !PLANTED(NAMES_ONLY);
}

uint16_t disk_set_doubtful(const struct disk_set *set, uint32_t node, const struct disk_list *named)
{
	uint16_t places = disk_set_matching(set, node, named, DISK_UNVERIFIED);

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = named->ids[place];

		if (!*id || !is_same_kind(id, disk_set_id_at(set, place, id)))
			places &= (uint16_t) ~(1U << place);
	}
	return places;
}

bool disk_set_choose(const struct disk_set *set, uint32_t node, const struct disk_list *named,
		     const char *const *visible, size_t visible_count,
		     struct disk_choice choices[DISK_PLACES])
{
	uint16_t foreign = disk_set_matching(set, node, named, DISK_FOREIGN);
	uint16_t doubtful = disk_set_doubtful(set, node, named);
	uint16_t wrong = foreign | disk_set_matching(set, node, named, DISK_MISPLACED) |
			 (named->absent & mirror_shape_places(&named->shape));

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct disk_choice *choice = &choices[place];

		*choice = (struct disk_choice){.source = DISK_AS_NAMED};
		if (!((wrong | doubtful) & (1U << place)))
			continue;
		if (find_disk(set, place, visible, visible_count, &choice->found))
			choice->source = DISK_FOUND;
		else if (wrong & (1U << place))
			choice->source = foreign & (1U << place) ? DISK_STRANGER : DISK_ABSENT;
	}
	return !(wrong | doubtful);
}

struct disk_choice disk_set_choose_log(const struct disk_set *set, uint32_t node,
				       const char *named_id, const char *const *visible,
				       size_t visible_count)
{
	struct disk_list named = {.shape = set->shape,
				  .absent = named_id ? 0 : 1U << LEGS_LOG_PLACE};
	struct disk_choice choices[DISK_PLACES];
	size_t found;

	/* The legs show which kinds of identity this node shares with the others. */
	for (uint8_t place = 0; place < set->shape.count; place++)
		if (find_disk(set, place, visible, visible_count, &found))
			(void)snprintf(named.ids[place], DISK_ID_SIZE, "%s", visible[found]);
	(void)snprintf(named.ids[LEGS_LOG_PLACE], DISK_ID_SIZE, "%s", named_id ? named_id : "");
	(void)disk_set_choose(set, node, &named, visible, visible_count, choices);
	return choices[LEGS_LOG_PLACE];
}

/* --- changes --- */

void disk_set_add_id(struct disk_set *set, uint8_t place, uint32_t node, const char *id)
{
	size_t count = 0;

	assert(strlen(id) < DISK_ID_SIZE);
	for (size_t i = 0; i < set->id_count; i++)
		count += set->ids[i].place == place;
	if (!*id || count == DISK_SET_IDS_MAX || has_id(set, place, id))
		return;
	set->ids = memory_resize(set->ids, (set->id_count + 1) * sizeof(*set->ids));
	set->ids[set->id_count] = (struct disk_set_id){.place = place, .node = node};
	memcpy(set->ids[set->id_count++].id, id, strlen(id));
}

static void drop_ids(struct disk_set *set, uint16_t places)
{
	size_t count = 0;

	for (size_t i = 0; i < set->id_count; i++)
		if (!(places & (1U << set->ids[i].place)))
			set->ids[count++] = set->ids[i];
	set->id_count = count;
}

bool disk_set_knows_number(const struct disk_set *set, uint32_t devices_id)
{
	return devices_id == set->shape.devices_id || disk_set_is_former(set, devices_id);
}

uint32_t disk_set_next_number(const struct disk_set *set, uint32_t present)
{
	uint32_t next = present + 1;

	while (!next || disk_set_is_former(set, next))
		next++;
	return next;
}

void disk_set_add_former(struct disk_set *set, uint32_t devices_id)
{
	uint32_t ids[DISK_SET_FORMER_MAX] = {devices_id};
	size_t count = 1;

	if (devices_id == set->shape.devices_id)
		return;
	for (size_t i = 0; i < DISK_SET_FORMER_MAX && count < DISK_SET_FORMER_MAX; i++)
		if (set->former_ids[i] != devices_id && set->former_ids[i] != set->shape.devices_id)
			ids[count++] = set->former_ids[i];
	memcpy(set->former_ids, ids, sizeof(ids));
}

bool disk_set_learn(const struct disk_set *set, uint32_t node, const struct disk_list *list,
		    uint16_t replaced, uint16_t trusted, struct disk_set *next)
{
	uint16_t places = mirror_shape_places(&list->shape);
	uint16_t added;

	disk_set_copy(next, set);
	next->shape = list->shape;
	if (set->shape.devices_id != list->shape.devices_id) {
		disk_set_add_former(next, set->shape.devices_id);
		replaced = UINT16_MAX;
	}
	drop_ids(next, replaced | (uint16_t)~places);
	added = disk_set_matching(next, node, list, DISK_UNVERIFIED) |
		(disk_set_matching(next, node, list, DISK_FOREIGN) & trusted);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (added & (1U << place))
			disk_set_add_id(next, place, node, list->ids[place]);
	if (disk_set_compare(set, next) == 0) {
		disk_set_free(next);
		return false;
	}
	next->generation++;
	return true;
}

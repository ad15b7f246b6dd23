/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a label's values mean. Its bytes are in label_codec.c. */
#include "cluster/state/label/label.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/disklog.h"
#include "common/diskslots.h"
#include "common/memory.h"
#include "common/text_append.h"

#define MIB (UINT64_C(1) << 20)
/* The log area is laid out for a mirror that is so many times as large. */
#define GROWTH 16

#define ID_LENGTH (sizeof(LABEL_ID_PREFIX) - 1 + LABEL_ID_DIGITS)
/* The other digits are a hash of the UUID, because each device of a node needs an identity of its own. */
#define STAND_IN_PREFIX LABEL_ID_PREFIX "ffffffffffffffff"

bool label_is_id(const char *id)
{
	const size_t skip = strlen(LABEL_ID_PREFIX);

	return strncmp(id, LABEL_ID_PREFIX, skip) == 0 &&
	       strspn(id + skip, "0123456789abcdef") == LABEL_ID_DIGITS &&
	       (!id[ID_LENGTH] || strcmp(id + ID_LENGTH, LABEL_LOG_SUFFIX) == 0);
}

bool label_is_on_disks(const struct disk_set *disks)
{
	return label_is_id(disk_set_id_at(disks, 0, LABEL_ID_PREFIX));
}

void label_list_disks(const struct disk_set *set, struct disk_list *list)
{
	*list = (struct disk_list){.shape = set->shape};
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		(void)snprintf(list->ids[place], DISK_ID_SIZE, "%s",
			       disk_set_id_at(set, place, LABEL_ID_PREFIX));
}

bool label_is_on_all_disks(const struct disk_list *list)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&list->shape) & PLACE_BIT(place) &&
		    !label_is_id(list->ids[place]))
			return false;
	return list->shape.devices_id;
}

void label_make_stand_in(const char *uuid, char id[DISK_ID_SIZE])
{
	(void)snprintf(id, DISK_ID_SIZE, STAND_IN_PREFIX "%016" PRIx64 LABEL_LOG_SUFFIX,
		       bytes_hash(BYTES_HASH_START, uuid, strlen(uuid)));
}

bool label_is_stand_in(const char *id)
{
	return label_is_id(id) && id[ID_LENGTH] &&
	       strncmp(id, STAND_IN_PREFIX, strlen(STAND_IN_PREFIX)) == 0;
}

uint16_t label_labelled_legs(const struct disk_set *set)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (label_is_id(disk_set_id_at(set, place, LABEL_ID_PREFIX)))
			places |= PLACE_BIT(place);
	return places;
}

bool label_has_log_on_legs(const struct disk_set *disks)
{
	return label_is_stand_in(disk_set_id_at(disks, LEGS_LOG_PLACE, LABEL_ID_PREFIX));
}

/* --- sizes --- */

void label_lay_out(uint64_t size_sectors, uint32_t region_size_sectors, struct label_header *header)
{
	uint64_t regions = size_sectors / region_size_sectors + 1;
	uint64_t bytes;

	regions = regions < LOGARGS_REGIONS_MAX / GROWTH ? regions * GROWTH : LOGARGS_REGIONS_MAX;
	bytes = disklog_size_bytes(regions, LABEL_BLOCK_BYTES) + DISKSLOTS_BYTES;
	header->log_offset_bytes = LABEL_LOG_OFFSET;
	header->log_bytes = (bytes + MIB - 1) / MIB * MIB;
	header->data_offset_bytes = header->log_offset_bytes + header->log_bytes;
}

uint64_t label_room_sectors(const struct label_header *header, uint64_t disk_sectors,
			    uint32_t region_size_sectors)
{
	uint64_t offset = header->data_offset_bytes / 512;
	uint64_t data = disk_sectors > offset ? disk_sectors - offset : 0;
	uint64_t regions = (header->log_bytes - DISKSLOTS_BYTES - DISKLOG_BITMAP_OFFSET) * 8;

	if (regions > LOGARGS_REGIONS_MAX)
		regions = LOGARGS_REGIONS_MAX;
	return data < regions * region_size_sectors ? data : regions * region_size_sectors;
}

/* --- records --- */

bool label_record_is_newer(const struct label_record *one, const struct label_record *other)
{
	if (one->entry.epoch != other->entry.epoch)
		return one->entry.epoch > other->entry.epoch;
	return one->generation > other->generation;
}

int label_record_place_of(const struct label_record *record, const char *id)
{
	for (int place = 0; place < DISK_PLACES && *id; place++)
		if (strcmp(record->members[place].id, id) == 0)
			return place;
	return -1;
}

void label_record_get_set(const struct label_record *record, struct disk_set *set)
{
	*set = (struct disk_set){.shape = record->shape,
				 .generation = record->set_generation,
				 .ids = memory_new(DISK_PLACES, sizeof(*set->ids))};
	memcpy(set->former_ids, record->former_ids, sizeof(set->former_ids));
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const struct label_member *member = &record->members[place];

		if (!*member->id)
			continue;
		set->ids[set->id_count] =
			(struct disk_set_id){.place = place, .node = member->node};
		memcpy(set->ids[set->id_count++].id, member->id, DISK_ID_SIZE);
	}
}

void label_record_put_set(struct label_record *record, const struct disk_set *set)
{
	const struct label_record before = *record;

	record->shape = set->shape;
	record->set_generation = set->generation;
	memcpy(record->former_ids, set->former_ids, sizeof(set->former_ids));
	memset(record->members, 0, sizeof(record->members));
	for (size_t i = 0; i < set->id_count; i++) {
		const struct disk_set_id *known = &set->ids[i];
		struct label_member *member = &record->members[known->place];
		int former = label_record_place_of(&before, known->id);

		if (*member->id || label_record_place_of(record, known->id) >= 0)
			continue;
		if (former >= 0)
			*member = before.members[former];
		member->node = known->node;
		memcpy(member->id, known->id, DISK_ID_SIZE);
	}
}

struct legs_layout label_record_layout(const struct label_record *record)
{
	struct legs_layout layout = record->entry.layout;

	if (!record->entry.epoch) {
		layout = (struct legs_layout){.devices_id = record->shape.devices_id,
					      .count = record->shape.count - record->shape.spares};
		for (uint8_t place = 0; place < layout.count; place++)
			layout.places[place] = place;
	}
	if (!record->entry.epoch || record->entry.only_first_leg_valid)
		layout.complete = 1;
	return layout;
}

/* --- options --- */

/* The offset of that word, or that of the end. */
static size_t find_option(const char *options, const char *option)
{
	size_t at = strspn(options, " ");

	while (options[at]) {
		size_t length = strcspn(options + at, " ");

		if (length == strlen(option) && memcmp(options + at, option, length) == 0)
			break;
		at += length;
		at += strspn(options + at, " ");
	}
	return at;
}

bool label_has_option(const struct label_record *record, const char *option)
{
	return record->options[find_option(record->options, option)] != '\0';
}

bool label_find_key(const struct label_record *record, const char *key,
		    char option[LABEL_OPTIONS_SIZE])
{
	for (const char *word = record->options; *word; word += strspn(word, " ")) {
		size_t length = strcspn(word, " ");

		if (strncmp(word, key, strlen(key)) == 0 && word[strlen(key)] == '=') {
			memcpy(option, word, length);
			option[length] = '\0';
			return true;
		}
		word += length;
	}
	return false;
}

bool label_set_option(struct label_record *record, const char *option, bool is_set)
{
	char *word = record->options + find_option(record->options, option);

	if ((*word != '\0') == is_set)
		return true;
	if (is_set) {
		if (strlen(record->options) + 1 + strlen(option) >= LABEL_OPTIONS_SIZE)
			return false;
		text_append(record->options, LABEL_OPTIONS_SIZE, "%s%s",
			    *record->options ? " " : "", option);
	} else {
		const char *rest = word + strlen(option);

		if (word > record->options)
			word--;
		else if (*rest)
			rest++;
		memmove(word, rest, strlen(rest) + 1);
	}
	record->options_serial++;
	return true;
}

/* --- WWIDs --- */

#define WWID_KEY      "wwid."
#define WWID_DIGITS   8
#define WWID_KEY_SIZE (sizeof(WWID_KEY) + WWID_DIGITS + 1) /* with '=' and NUL */
#define WWIDS_END     (LABEL_OPTIONS_SIZE * 3 / 4)

static void make_wwid_key(const char *id, char key[WWID_KEY_SIZE])
{
	(void)snprintf(key, WWID_KEY_SIZE, WWID_KEY "%.*s=", WWID_DIGITS,
		       id + strlen(LABEL_ID_PREFIX));
}

bool label_record_get_wwid(const struct label_record *record, const char *id,
			   char wwid[DISK_ID_SIZE])
{
	char key[WWID_KEY_SIZE];

	if (!label_is_id(id))
		return false;
	make_wwid_key(id, key);
	for (const char *word = record->options; *word; word += strspn(word, " ")) {
		size_t length = strcspn(word, " ");

		if (strncmp(word, key, strlen(key)) == 0) {
			(void)snprintf(wwid, DISK_ID_SIZE, "%.*s", (int)(length - strlen(key)),
				       word + strlen(key));
			return true;
		}
		word += length;
	}
	return false;
}

void label_record_get_options(const struct label_record *record, char options[LABEL_OPTIONS_SIZE])
{
	const char *word = record->options;

	*options = '\0';
	while (*(word += strspn(word, " "))) {
		size_t length = strcspn(word, " ");

		if (strncmp(word, WWID_KEY, strlen(WWID_KEY)) != 0)
			text_append(options, LABEL_OPTIONS_SIZE, "%s%.*s", *options ? " " : "",
				    (int)length, word);
		word += length;
	}
}

/* They are all written anew, which drops those of disks that have left. */
void label_record_put_wwid(struct label_record *record, const struct label_header *header)
{
	char options[LABEL_OPTIONS_SIZE];

	label_record_get_options(record, options);
	for (uint8_t place = 0; place < record->shape.count; place++) {
		const char *id = record->members[place].id;
		char wwid[DISK_ID_SIZE] = "";
		char key[WWID_KEY_SIZE];

		/* Any other identity may mean nothing on another node. */
		if (strcmp(id, header->id) != 0)
			(void)label_record_get_wwid(record, id, wwid);
		else if (disk_id_is_global(header->hardware_id))
			memcpy(wwid, header->hardware_id, sizeof(wwid));
		if (!*wwid || strlen(options) + WWID_KEY_SIZE + strlen(wwid) > WWIDS_END)
			continue;
		make_wwid_key(id, key);
		text_append(options, sizeof(options), "%s%s%s", *options ? " " : "", key, wwid);
	}
	memset(record->options, 0, sizeof(record->options));
	memcpy(record->options, options, strlen(options));
}

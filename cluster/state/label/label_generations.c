/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/label/label_generations.h"

#include <string.h>

static uint64_t hash_of(const char *id)
{
	return bytes_hash(BYTES_HASH_START, id, strlen(id));
}

struct label_generations label_generations_of(const struct label_record *record)
{
	struct label_generations generations = {0};

	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const struct label_member *member = &record->members[place];

		if (member->generation)
			generations.of[generations.count++] =
				(struct label_generation){hash_of(member->id), member->generation};
	}
	return generations;
}

struct label_generations label_generations_of_disk(const char *id, uint64_t generation)
{
	return (struct label_generations){.count = 1, .of = {{hash_of(id), generation}}};
}

uint64_t label_generations_find(const struct label_generations *generations, const char *id)
{
	uint64_t disk = hash_of(id);

	for (uint8_t i = 0; i < generations->count; i++)
		if (generations->of[i].disk == disk)
			return generations->of[i].generation;
	return 0;
}

/* The entry of that disk, else an empty one, else the one with the lowest generation. */
static struct label_generation *entry_for(struct label_generations *generations, uint64_t disk)
{
	struct label_generation *lowest = &generations->of[0];

	for (uint8_t i = 0; i < generations->count; i++) {
		if (generations->of[i].disk == disk)
			return &generations->of[i];
		if (generations->of[i].generation < lowest->generation)
			lowest = &generations->of[i];
	}
	return generations->count < LEGS_MAX ? &generations->of[generations->count++] : lowest;
}

bool label_generations_merge(struct label_generations *ours, const struct label_generations *theirs)
{
	bool has_changed = false;

	for (uint8_t i = 0; i < theirs->count; i++) {
		struct label_generation *entry = entry_for(ours, theirs->of[i].disk);

		if (entry->generation < theirs->of[i].generation) {
			*entry = theirs->of[i];
			has_changed = true;
		}
	}
	return has_changed;
}

void label_generations_encode(const struct label_generations *generations,
			      struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, generations->count);
	for (uint8_t i = 0; i < generations->count; i++) {
		bytes_put_u64(buffer, generations->of[i].disk);
		bytes_put_u64(buffer, generations->of[i].generation);
	}
}

bool label_generations_decode(const void *bytes, size_t size, struct label_generations *generations)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, bytes, size);
	*generations = (struct label_generations){.count = bytes_get_u8(&reader)};
	if (generations->count > LEGS_MAX)
		return false;
	for (uint8_t i = 0; i < generations->count; i++) {
		generations->of[i].disk = bytes_get_u64(&reader);
		generations->of[i].generation = bytes_get_u64(&reader);
		if (!generations->of[i].generation)
			return false;
	}
	return bytes_reader_done(&reader);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/difference.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/memory.h"

/* The same place of each leg. */
struct place {
	const uint8_t *const *legs;
	size_t leg_count;
	size_t offset;
	size_t bytes;
};

static const uint8_t *at(const struct place *place, size_t leg)
{
	return place->legs[leg] + place->offset;
}

static bool are_equal(const struct place *place, size_t one, size_t other)
{
	return one == other || memcmp(at(place, one), at(place, other), place->bytes) == 0;
}

static bool all_are_equal(const struct place *place)
{
	for (size_t leg = 1; leg < place->leg_count; leg++)
		if (!are_equal(place, 0, leg))
			return false;
	return true;
}

static bool is_zero(const struct place *place, size_t leg)
{
	const uint8_t *bytes = at(place, leg);

	return bytes[0] == 0 && memcmp(bytes, bytes + 1, place->bytes - 1) == 0;
}

/* Legs whose blocks are not as that one's. */
static uint16_t others_than(const struct place *place, size_t one)
{
	uint16_t others = 0;

	for (size_t leg = 0; leg < place->leg_count; leg++)
		if (!are_equal(place, one, leg))
			others |= (uint16_t)(1U << leg);
	return others;
}

static uint16_t find_odd_legs(const struct place *place)
{
	uint16_t odd = others_than(place, 0);

	for (size_t leg = 1; leg < place->leg_count; leg++) {
		uint16_t others = others_than(place, leg);

		if (__builtin_popcount(others) < __builtin_popcount(odd))
			odd = others;
	}
	return odd;
}

static uint16_t find_zero_legs(const struct place *place)
{
	uint16_t zero_legs = 0;
	size_t written = 0;

	while (is_zero(place, written))
		written++;
	for (size_t leg = 0; leg < place->leg_count; leg++)
		if (is_zero(place, leg))
			zero_legs |= (uint16_t)(1U << leg);
		else if (!are_equal(place, written, leg))
			return 0;
	return zero_legs;
}

static uint64_t digest(const struct place *place)
{
	uint64_t hash = BYTES_HASH_START;

	for (size_t leg = 0; leg < place->leg_count; leg++)
		hash = bytes_hash(hash, at(place, leg), place->bytes);
	return hash;
}

static void add(struct differences *differences, const struct place *place, uint32_t block)
{
	differences->entries = memory_resize(differences->entries,
					     (differences->count + 1) * sizeof(struct difference));
	differences->entries[differences->count++] = (struct difference){
		.block = block,
		.odd_legs = find_odd_legs(place),
		.zero_legs = find_zero_legs(place),
		.contents = digest(place),
	};
}

void differences_find(struct differences *differences, const uint8_t *const *legs, size_t leg_count,
		      size_t bytes, uint32_t first_block)
{
	struct place all = {.legs = legs, .leg_count = leg_count, .bytes = bytes};

	assert(leg_count > 0 && leg_count <= DIFFERENCE_LEGS_MAX);
	if (all_are_equal(&all))
		return;
	for (size_t offset = 0; offset < bytes; offset += DIFFERENCE_BLOCK_BYTES) {
		size_t left = bytes - offset;
		struct place place = all;

		place.offset = offset;
		place.bytes = left < DIFFERENCE_BLOCK_BYTES ? left : DIFFERENCE_BLOCK_BYTES;
		if (!all_are_equal(&place))
			add(differences, &place,
			    first_block + (uint32_t)(offset / DIFFERENCE_BLOCK_BYTES));
	}
}

void differences_keep_steady(struct differences *differences, const struct differences *again)
{
	size_t kept = 0;
	size_t next = 0;

	for (size_t i = 0; i < differences->count; i++) {
		const struct difference *entry = &differences->entries[i];

		while (next < again->count && again->entries[next].block < entry->block)
			next++;
		if (next < again->count && again->entries[next].block == entry->block &&
		    again->entries[next].contents == entry->contents)
			differences->entries[kept++] = *entry;
	}
	differences->count = kept;
}

uint16_t differences_zero_legs(const struct differences *differences)
{
	uint16_t zero_legs = 0;

	for (size_t i = 0; i < differences->count; i++) {
		if (!differences->entries[i].zero_legs)
			return 0;
		zero_legs |= differences->entries[i].zero_legs;
	}
	return zero_legs;
}

int differences_outvoted(const uint8_t *const *legs, size_t leg_count, uint16_t abstaining,
			 size_t offset, size_t bytes)
{
	const struct place place = {legs, leg_count, offset, bytes};
	unsigned int voters = ((1U << leg_count) - 1) & ~(unsigned int)abstaining;

	for (size_t leg = 0; leg < leg_count; leg++) {
		uint16_t others = others_than(&place, leg);

		if (2 * __builtin_popcount(others & voters) < __builtin_popcount(voters))
			return others;
	}
	return DIFFERENCE_TIED;
}

void differences_free(struct differences *differences)
{
	free(differences->entries);
	*differences = (struct differences){0};
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/discards.h"

#include <string.h>

#define SAMPLES      16
#define SAMPLE_BYTES (64U * 1024U)

/* The legs that have only zeros there, as bits; all of them if it cannot be read. */
static uint16_t sample(struct leg_reader *legs, uint64_t offset, size_t most)
{
	size_t bytes = legs->bytes - offset < most ? (size_t)(legs->bytes - offset) : most;
	const uint8_t *const *contents = leg_reader_read(legs, offset, bytes);
	uint16_t zero_legs = 0;

	for (size_t leg = 0; leg < legs->count; leg++)
		if (!contents ||
		    (!*contents[leg] && memcmp(contents[leg], contents[leg] + 1, bytes - 1) == 0))
			zero_legs |= (uint16_t)(1U << leg);
	return zero_legs;
}

/*
 * Such a leg has nothing at its start, where file systems and volumes keep a header that they never discard, and lacks most
 * of the data in samples from all over the mirror.
 */
static uint16_t find_erased_legs(struct leg_reader *legs)
{
	uint16_t all = (uint16_t)((1U << legs->count) - 1);
	uint16_t blank_start = sample(legs, 0, VERIFIER_PIECE_BYTES);
	unsigned int lacking[MIRROR_LEGS_MAX] = {0};
	unsigned int with_data = 0;
	uint16_t erased = 0;

	if (!blank_start || blank_start == all)
		return 0;
	for (uint64_t i = 0; i < SAMPLES; i++) {
		uint64_t piece = legs->bytes / SAMPLE_BYTES * i / SAMPLES;
		uint16_t zero_legs = sample(legs, piece * SAMPLE_BYTES, SAMPLE_BYTES);

		if (zero_legs == all)
			continue;
		with_data++;
		for (size_t leg = 0; leg < legs->count; leg++)
			lacking[leg] += zero_legs >> leg & 1U;
	}
	for (size_t leg = 0; leg < legs->count; leg++)
		if (2 * lacking[leg] >= with_data)
			erased |= (uint16_t)(1U << leg);
	return erased & blank_start;
}

/*
 * The nodes keep discarding during a comparison, so they are asked again when their last answer is used up. But once it has
 * been too little, the legs are reported anyway, and an erased leg must not cost a question for each region.
 */
static bool were_discarded(struct discards *discards, const struct leg_reader *legs, uint64_t bytes)
{
	if (bytes <= discards->bytes_of_nodes || bytes <= leg_reader_discarded_bytes(legs))
		return true;
	if (discards->is_exhausted)
		return false;
	discards->bytes_of_nodes = discards->ask_nodes(discards->context);
	discards->is_exhausted = bytes > discards->bytes_of_nodes;
	return !discards->is_exhausted;
}

bool discards_explain(struct discards *discards, struct leg_reader *legs,
		      const struct finding *finding, struct result *result)
{
	uint16_t zero_legs = differences_zero_legs(finding->differences);
	uint64_t bytes =
		result->discarded_bytes + finding->differences->count * DIFFERENCE_BLOCK_BYTES;

	if (!regionset_contains(discards->known, finding->region) &&
	    !were_discarded(discards, legs, bytes))
		return false;
	if (!discards->is_sampled)
		discards->erased_legs = find_erased_legs(legs);
	discards->is_sampled = true;
	if (zero_legs & discards->erased_legs)
		return false;
	result->discarded_bytes = bytes;
	(void)regionset_add(result->found[FINDING_DISCARDED], finding->region);
	return true;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/majority.h"

#include "daemons/clogctl/compare/verifier.h"

#define READS_MAX 3 /* of a region without a right leg, which may be due to a write */

/* The legs that cannot read these bytes. Overwrites the reader's buffers. */
static uint16_t find_unable(struct leg_reader *reader, uint64_t offset, size_t bytes)
{
	return leg_reader_read(reader, offset, bytes) ? 0 : reader->failed_legs;
}

static bool add_piece(struct leg_reader *reader, uint64_t offset, size_t bytes,
		      struct majority *majority)
{
	const uint8_t *const *legs = bad_sectors_read(reader, offset, bytes, &majority->bad);
	/* Then a leg has got the data of another one in place of a bad sector, and must not vote with it. */
	bool is_patched = legs != reader->contents;

	for (size_t at = 0; legs && at < bytes; at += DIFFERENCE_BLOCK_BYTES) {
		size_t size =
			bytes - at < DIFFERENCE_BLOCK_BYTES ? bytes - at : DIFFERENCE_BLOCK_BYTES;
		int outvoted = differences_outvoted(legs, reader->count, 0, at, size);

		if (outvoted && is_patched)
			outvoted = differences_outvoted(legs, reader->count,
							find_unable(reader, offset + at, size), at,
							size);
		majority->differs |= outvoted != 0;
		if (outvoted == DIFFERENCE_TIED)
			majority->is_tied = true;
		else
			majority->outvoted_legs |= (uint16_t)outvoted;
	}
	return legs;
}

static bool read_region(struct leg_reader *reader, uint64_t begin, uint64_t end,
			struct majority *majority)
{
	*majority = (struct majority){0};
	for (uint64_t offset = begin; offset < end; offset += VERIFIER_PIECE_BYTES) {
		size_t bytes = end - offset < VERIFIER_PIECE_BYTES ? (size_t)(end - offset)
								   : VERIFIER_PIECE_BYTES;

		if (!add_piece(reader, offset, bytes, majority))
			return false;
	}
	if (!majority->is_tied)
		majority->right_legs = (uint16_t)(((1U << reader->count) - 1) &
						  ~(unsigned)majority->outvoted_legs);
	return true;
}

bool majority_find(struct leg_reader *reader, uint64_t region, uint64_t region_bytes,
		   struct majority *majority)
{
	uint64_t begin = region * region_bytes;
	uint64_t end = begin + region_bytes < reader->bytes ? begin + region_bytes : reader->bytes;
	bool is_read = leg_reader_open(reader) == 0;

	*majority = (struct majority){0};
	for (int reads = 0; is_read && !majority->right_legs && reads < READS_MAX; reads++)
		is_read = read_region(reader, begin, end, majority);
	leg_reader_close(reader);
	return is_read;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/bad_sectors.h"

#include <string.h>

#include "daemons/clogctl/compare/verifier.h"

#define SECTOR         512
#define BLOCK_BYTES    4096
#define BAD_BLOCKS_MAX 64 /* of one read; a disk may take seconds for each */

/* The reader's own buffers hold only one block at a time meanwhile. */
static uint8_t patched[MIRROR_LEGS_MAX][VERIFIER_PIECE_BYTES];

static uint64_t smaller(uint64_t one, uint64_t other)
{
	return one < other ? one : other;
}

static void note_first(uint16_t *legs, uint64_t *sectors, size_t leg, uint64_t sector)
{
	if (!(*legs & (1U << leg)))
		sectors[leg] = sector;
	*legs |= (uint16_t)(1U << leg);
}

static void note(struct bad_sectors *found, const struct leg_reader *reader, uint64_t sector)
{
	unsigned int good = ((1U << reader->count) - 1) & ~(unsigned int)reader->failed_legs;

	for (size_t leg = 0; leg < reader->count; leg++) {
		if (!(good & (1U << leg)))
			note_first(&found->legs, found->first, leg, sector);
		else if (good == 1U << leg)
			note_first(&found->needed_legs, found->only_copy, leg, sector);
	}
	if (!good && !found->any_lost) {
		found->any_lost = true;
		found->lost = sector;
	}
}

/* Takes what the reader has just read. Where no leg could, all get the same meaningless bytes. */
static void patch(const struct leg_reader *reader, size_t at, size_t bytes)
{
	size_t good = 0;

	while (good + 1 < reader->count && reader->failed_legs & (1U << good))
		good++;
	for (size_t leg = 0; leg < reader->count; leg++)
		memcpy(patched[leg] + at,
		       reader->contents[reader->failed_legs & (1U << leg) ? good : leg], bytes);
}

/* `at`: where the block belongs in `patched`. False: it has a bad sector. */
static bool read_block(struct leg_reader *reader, uint64_t offset, size_t at, size_t bytes,
		       struct bad_sectors *found)
{
	size_t unit = (size_t)smaller(reader->sector_bytes, bytes);
	bool is_read = leg_reader_read(reader, offset, bytes);

	if (is_read) {
		patch(reader, at, bytes);
		return true;
	}
	for (size_t done = 0; done < bytes; done += unit) {
		size_t part = (size_t)smaller(unit, bytes - done);

		if (part == bytes || !leg_reader_read(reader, offset + done, part))
			note(found, reader, (offset + done) / SECTOR);
		patch(reader, at + done, part);
	}
	return false;
}

const uint8_t *const *bad_sectors_read(struct leg_reader *reader, uint64_t offset, size_t bytes,
				       struct bad_sectors *found)
{
	static const uint8_t *contents[MIRROR_LEGS_MAX];
	const uint8_t *const *whole = leg_reader_read(reader, offset, bytes);
	uint64_t limit = smaller((bytes + BLOCK_BYTES - 1) / BLOCK_BYTES, BAD_BLOCKS_MAX);
	uint64_t bad_blocks = 0;

	if (whole)
		return whole;
	for (size_t at = 0; at < bytes; at += BLOCK_BYTES)
		if (!read_block(reader, offset + at, at, (size_t)smaller(BLOCK_BYTES, bytes - at),
				found) &&
		    ++bad_blocks == limit)
			return NULL;
	for (size_t leg = 0; leg < reader->count; leg++)
		contents[leg] = patched[leg];
	return contents;
}

bool bad_sectors_find(struct leg_reader *reader, uint64_t region, uint64_t region_bytes,
		      struct bad_sectors *found)
{
	uint64_t end = smaller((region + 1) * region_bytes, reader->bytes);
	bool is_read = leg_reader_open(reader) == 0;

	*found = (struct bad_sectors){0};
	for (uint64_t offset = region * region_bytes; is_read && offset < end;
	     offset += VERIFIER_PIECE_BYTES)
		is_read = bad_sectors_read(
			reader, offset, (size_t)smaller(end - offset, VERIFIER_PIECE_BYTES), found);
	leg_reader_close(reader);
	return is_read;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the sectors that legs cannot read, and reads around them. Legs are those of leg_reader.h, and have a bit each. */
#ifndef CLOGD_CLOGCTL_BAD_SECTORS_H
#define CLOGD_CLOGCTL_BAD_SECTORS_H

#include "daemons/clogctl/compare/leg_reader.h"

/* All zero: none. Sectors are those of the mirror; of each kind, the first one is kept. */
struct bad_sectors {
	uint16_t legs; /* that have any */
	uint64_t first[MIRROR_LEGS_MAX];
	uint16_t needed_legs; /* that can read a sector which no other leg can */
	uint64_t only_copy[MIRROR_LEGS_MAX];
	bool any_lost; /* no leg can read it */
	uint64_t lost;
};

/*
 * As leg_reader_read(), but where a leg has a bad sector it gets the contents of another leg, so that the rest can be compared.
 * Adds these sectors to `found`. NULL: there are so many that the leg seems to have failed as a whole.
 */
const uint8_t *const *bad_sectors_read(struct leg_reader *reader, uint64_t offset, size_t bytes,
				       struct bad_sectors *found);
/* Reads a region in that way, only to fill `found`. The legs must be closed. False: it cannot be read, or the legs not opened. */
bool bad_sectors_find(struct leg_reader *reader, uint64_t region, uint64_t region_bytes,
		      struct bad_sectors *found);

#endif

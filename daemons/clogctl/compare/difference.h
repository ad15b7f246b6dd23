/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the legs of a mirror differ. Bytes in, blocks out. */
#ifndef CLOGD_CLOGCTL_DIFFERENCE_H
#define CLOGD_CLOGCTL_DIFFERENCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DIFFERENCE_BLOCK_BYTES 4096
#define DIFFERENCE_LEGS_MAX    16
#define DIFFERENCE_TIED        (-1)

struct difference {
	uint32_t block; /* of its region; the last of a mirror may be shorter */
	uint16_t
		odd_legs; /* bits: they have something else than most, or than the first of as many */
	/* Bits: the legs that have only zeros there, if all others are equal. Otherwise 0. */
	uint16_t zero_legs;
	uint64_t contents; /* a digest of what all legs have: another write, another digest */
};

/* All zero: none. */
struct differences {
	struct difference *entries; /* ascending by block; owned */
	size_t count;
};

/* Adds the blocks that differ in `bytes` from the same place of each leg; the first of them is `first_block`. */
void differences_find(struct differences *differences, const uint8_t *const *legs, size_t leg_count,
		      size_t bytes, uint32_t first_block);
/* Keeps those that are in `again` with the same contents: the others were written meanwhile, and a write goes to all legs. */
void differences_keep_steady(struct differences *differences, const struct differences *again);
/* The legs that have zeros in place of the others' data, as bits. 0 if there is any other difference, or none at all. */
uint16_t differences_zero_legs(const struct differences *differences);
/*
 * The legs that differ in these bytes from what more than half of the legs have, as bits; or DIFFERENCE_TIED if there is no such
 * majority. The legs `abstaining` are not counted.
 */
int differences_outvoted(const uint8_t *const *legs, size_t leg_count, uint16_t abstaining,
			 size_t offset, size_t bytes);
void differences_free(struct differences *differences);

#endif
